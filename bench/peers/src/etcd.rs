//! A purchase in etcd, as one transaction over gRPC.
//!
//! etcd has no counter, and a compare-and-swap on one key would serialise all buyers. So each unit is a
//! key, and this server deals out their numbers: etcd's best case.

use axum::body::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::Request;
use hyper::client::conn::http2::{SendRequest, handshake};
use hyper_util::rt::{TokioExecutor, TokioIo};
use prost::Message;
use tokio::net::TcpStream;

type Error = Box<dyn std::error::Error + Send + Sync>;

/// `Compare.target`: the revision at which a key was created, which is 0 while it does not exist.
const CREATE: i32 = 1;

#[derive(Message)]
struct Txn {
    #[prost(message, repeated, tag = "1")]
    compare: Vec<Compare>,
    #[prost(message, repeated, tag = "2")]
    success: Vec<Operation>,
}

#[derive(Message)]
struct Compare {
    #[prost(int32, tag = "2")]
    target: i32,
    #[prost(string, tag = "3")]
    key: String,
    #[prost(int64, optional, tag = "5")]
    create_revision: Option<i64>,
}

#[derive(Message)]
struct Operation {
    #[prost(message, optional, tag = "2")]
    put: Option<Put>,
}

#[derive(Message)]
struct Put {
    #[prost(string, tag = "1")]
    key: String,
    #[prost(string, tag = "2")]
    value: String,
}

#[derive(Message)]
struct TxnResponse {
    #[prost(bool, tag = "2")]
    succeeded: bool,
}

pub struct Etcd(SendRequest<Full<Bytes>>);

impl Etcd {
    pub async fn connect(address: &str) -> Result<Self, Error> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let (sender, connection) = handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        Ok(Self(sender))
    }

    /// Stores an order in one transaction. Returns false if the unit is taken or the buyer already
    /// has an order.
    pub async fn buy(&self, unit: i64, buyer: i64) -> Result<bool, Error> {
        let keys = [format!("units/1/{unit}"), format!("orders/1/{buyer}")];
        let is_new =
            |key: &String| Compare { target: CREATE, key: key.clone(), create_revision: Some(0) };
        let put = |key: &String| Operation {
            put: Some(Put { key: key.clone(), value: format!("{unit} {buyer}") }),
        };
        let txn = Txn {
            compare: keys.iter().map(is_new).collect(),
            success: keys.iter().map(put).collect(),
        };
        // A gRPC message follows a flag and its length.
        let length = u32::try_from(txn.encoded_len())?.to_be_bytes();
        let body = [&[0], &length[..], &txn.encode_to_vec()].concat();
        let request = Request::post("http://etcd/etcdserverpb.KV/Txn")
            .header("content-type", "application/grpc")
            .header("te", "trailers")
            .body(Full::from(body))?;
        let response = self.0.clone().send_request(request).await?;
        let body = response.into_body().collect().await?.to_bytes();
        Ok(TxnResponse::decode(body.get(5..).ok_or("etcd sent no message")?)?.succeeded)
    }
}
