//! The HTTP server of a stand-in.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;

use crate::request::Request;

/// The largest request body that is accepted. The shop's payment clients never send a larger one.
const BODY_BYTES_MAX: usize = 64 << 10;
/// The pause after a failed accept.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(50);

/// Serves HTTP until the future is dropped, which closes all connections.
///
/// `handler` returns a status and a JSON body, or `None` to close the connection without a
/// response. Its future is dropped if the client hangs up. It need not be `Send`.
pub async fn serve<F>(listener: TcpListener, handler: impl Fn(Request) -> F + Clone)
where
    F: Future<Output = Option<(u16, String)>>,
{
    let mut connections = FuturesUnordered::new();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            Some(_) = connections.next() => continue,
        };
        let Ok((stream, _)) = accepted else {
            tokio::time::sleep(ACCEPT_BACKOFF).await;
            continue;
        };
        let handler = handler.clone();
        let service = service_fn(move |request| respond(request, handler.clone()));
        connections.push(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
    }
}

/// Reads a request, and returns the status and JSON body from `handler` as the response. Fails,
/// which closes the connection, if `handler` returns `None`, or the request's body is too large or
/// not UTF-8.
async fn respond<F>(
    request: http::Request<Incoming>,
    handler: impl Fn(Request) -> F,
) -> io::Result<http::Response<Full<Bytes>>>
where
    F: Future<Output = Option<(u16, String)>>,
{
    let (head, body) = request.into_parts();
    let body = Limited::new(body, BODY_BYTES_MAX).collect().await.map_err(io::Error::other)?;
    let request = Request {
        method: head.method,
        path: head.uri.path().to_owned(),
        query: head.uri.query().unwrap_or_default().to_owned(),
        headers: head.headers,
        body: String::from_utf8(body.to_bytes().into()).map_err(io::Error::other)?,
    };
    let (status, body) = handler(request).await.ok_or(io::ErrorKind::ConnectionAborted)?;
    let response = http::Response::builder().header("content-type", "application/json");
    response.status(status).body(Full::from(body)).map_err(io::Error::other)
}
