//! Asks each address of the shop's name for the answer to a challenge, as the authority will.
//!
//! The authority picks one address, and allows few failures. A probe costs nothing, and names the
//! address that is wrong.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use futures_util::future::join_all;
use http::Request;
use http_body_util::{BodyExt as _, Limited};

use crate::outbound::{Connection, WebUrl};

/// The path of a challenge, up to its token.
pub const CHALLENGE_PATH: &str = "/.well-known/acme-challenge/";

const ANSWER_TIME: Duration = Duration::from_secs(3);
const ANSWER_BYTES_MAX: usize = 1024;
const TOKEN: &str = "probe";
/// The port that authorities call.
const PORT: u16 = 80;

/// What is wrong with the addresses of a name, with the remedy; `None` if all answer. An answer on
/// `own_port` counts too, because port 80 may be forwarded there only from outside.
pub(super) async fn problem(name: &str, thumbprint: &str, own_port: u16) -> Option<String> {
    let found = tokio::net::lookup_host((name, PORT)).await.into_iter().flatten();
    let addresses: BTreeSet<IpAddr> = found.map(|it| it.ip()).collect();
    if addresses.is_empty() {
        return Some(format!("{name} has no address: add a DNS record for each host"));
    }
    let expected = &format!("{TOKEN}.{thumbprint}");
    let checks = addresses.into_iter().map(async |ip| {
        let is_right = |answer: &Option<String>| answer.as_ref() == Some(expected);
        let answer = ask(name, (ip, PORT).into()).await;
        if is_right(&answer)
            || (own_port != PORT && is_right(&ask(name, (ip, own_port).into()).await))
        {
            return None;
        }
        let what = if answer.is_some() { "is not a node of this shop" } else { "does not answer" };
        Some(format!("{ip} {what} on port {PORT}"))
    });
    let wrong: Vec<String> = join_all(checks).await.into_iter().flatten().collect();
    (!wrong.is_empty()).then(|| {
        let wrong = wrong.join(", and ");
        format!("{wrong}: join that host, open the port, or correct the DNS records of {name}")
    })
}

/// Whether a node with the account of this thumbprint answers challenges for a name at an address.
pub async fn answers_challenges(name: &str, address: SocketAddr, thumbprint: &str) -> bool {
    ask(name, address).await == Some(format!("{TOKEN}.{thumbprint}"))
}

/// The body of the response; `None` without one.
async fn ask(name: &str, address: SocketAddr) -> Option<String> {
    let url = WebUrl::parse(&format!("http://{name}{CHALLENGE_PATH}{TOKEN}"))?;
    let exchange = async {
        let mut connection = Connection::open_at(&[address], &url, None).await.ok()?;
        let body = connection.send(&url, Request::default()).await.ok()?.into_body();
        let body = Limited::new(body, ANSWER_BYTES_MAX).collect().await.unwrap_or_default();
        Some(String::from_utf8_lossy(&body.to_bytes()).into_owned())
    };
    tokio::time::timeout(ANSWER_TIME, exchange).await.ok()?
}
