//! Serves hosts that want to join the cluster, and connect to the peer port with an invitation instead
//! of the master key.
//!
//! The joining host verifies the member's public key, and may present any key of its own. It then sends
//! one short line, and gets one reply from the application that embeds this crate. That application
//! decides whether the host's key belongs to a valid invitation. The connection is never used for the
//! peer protocol.

use std::io;
use std::net::IpAddr;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;
use tokio_rustls::TlsStream;

use super::socket::TcpStream;

const REQUEST_BYTES_MAX: u64 = 4 << 10;
const REPLY_BYTES_MAX: u64 = 16 << 20;
const REQUEST_TIME: Duration = Duration::from_secs(5);
/// The time limit for replying to a host that joins by invitation. Before it replies, this node must
/// check that host's ports and commit a log entry.
const REPLY_TIME: Duration = Duration::from_secs(30);

/// The request of a joining host, with the channel for its reply.
#[derive(Debug)]
pub struct JoinCall {
    /// The Ed25519 public key for which the joining host has proved that it holds the private key.
    pub key: [u8; 32],
    /// The IP address that the joining host connects from.
    pub from: IpAddr,
    /// The line of text that the joining host sent.
    pub text: String,
    /// The channel for sending the reply to the joining host.
    pub reply: oneshot::Sender<String>,
}

/// Reads a joining host's one-line request, passes it to `requests`, and writes the reply back.
pub(super) async fn serve(
    mut stream: TlsStream<TcpStream>,
    key: [u8; 32],
    requests: &mpsc::Sender<JoinCall>,
) -> io::Result<()> {
    let mut text = String::new();
    let from = stream.get_ref().0.peer_addr()?.ip().to_canonical();
    let mut reader = BufReader::new((&mut stream).take(REQUEST_BYTES_MAX));
    timeout(REQUEST_TIME, reader.read_line(&mut text)).await??;
    let (reply, replied) = oneshot::channel();
    let request = JoinCall { key, from, text, reply };
    requests
        .try_send(request)
        .map_err(|_| io::Error::other("too many joining hosts are waiting"))?;
    let exchange = async {
        stream.write_all(replied.await.map_err(io::Error::other)?.as_bytes()).await?;
        stream.shutdown().await
    };
    timeout(REPLY_TIME, exchange).await?
}

/// Sends a line, and reads the reply until the peer closes the stream, up to `REPLY_BYTES_MAX`.
/// Fails with `TimedOut` if the exchange takes too long.
pub(super) async fn ask(mut stream: TlsStream<TcpStream>, line: &str) -> io::Result<String> {
    let exchange = async {
        stream.write_all(format!("{line}\n").as_bytes()).await?;
        stream.flush().await?;
        let mut reply = String::new();
        stream.take(REPLY_BYTES_MAX).read_to_string(&mut reply).await?;
        Ok(reply)
    };
    timeout(REQUEST_TIME + REPLY_TIME, exchange).await?
}
