//! Connections: accepted up to a limit, each served by [`connection`], drained at shutdown.
//!
//! A node whose connections are all taken still answers its health checks: a few are kept for those.

use std::collections::HashMap;
use std::io;
use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use socket2::SockRef;
use tokio::io::AsyncWriteExt as _;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio_rustls::TlsAcceptor;

use crate::certificate::Certificates;
use crate::connection::{self, Scope};
use crate::door::Door;
use crate::options::ApiOptions;
use crate::problem::{Code, Problem};
use crate::rate::{RateLimits, network};

const DRAIN_TIME: Duration = Duration::from_secs(10);
const HANDSHAKE_TIME: Duration = Duration::from_secs(5);
/// Connections that are kept for health checks and metrics.
const HEALTH_CONNECTIONS: usize = 64;
/// What the kernel takes of a response before the client has room for it.
const UNSENT_BYTES: u32 = 64 * 1024;
const FULL: &str = "Too many connections are open.";

/// Serves until `shutdown` resolves, then waits up to 10 s for in-flight requests.
pub async fn serve(
    listener: TcpListener,
    door: impl Into<Door>,
    options: ApiOptions,
    shutdown: impl Future<Output = ()>,
) -> io::Result<()> {
    let clients = Clients::new(options.max_connections_ip, options.limits);
    let places = Places::new(options.max_connections, Scope::Everything, Some(clients));
    accept_all(listener, door.into(), places, &options.certificates, shutdown).await
}

/// Serves health checks and metrics alone, on a port that customers do not reach.
pub async fn serve_health(
    listener: TcpListener,
    door: impl Into<Door>,
    shutdown: impl Future<Output = ()>,
) -> io::Result<()> {
    let scope = Scope::Health(Code::NotFound, "This port serves health checks and metrics only.");
    let places = Places::new(HEALTH_CONNECTIONS, scope, None);
    accept_all(listener, door.into(), places, &Certificates::default(), shutdown).await
}

async fn accept_all(
    listener: TcpListener,
    door: Door,
    places: Places,
    tls: &Certificates,
    shutdown: impl Future<Output = ()>,
) -> io::Result<()> {
    let places = Arc::new(places);
    let (stop, stopping) = watch::channel(false);
    let mut shutdown = pin!(shutdown);
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            () = &mut shutdown => break,
        };
        match accepted {
            Ok((stream, peer)) => match places.take(peer.ip()) {
                Some((place, scope)) => {
                    if let Err(error) = configure(&stream) {
                        tracing::debug!(%error, "cannot set the options of a connection");
                    }
                    let (door, stopping) = (door.clone(), stopping.clone());
                    let peer = peer.ip();
                    match tls.acceptor() {
                        None => {
                            let peer = places.clients.is_some().then_some(peer);
                            let served = connection::serve(stream, peer, scope, door, stopping);
                            tokio::spawn(hold(place, served));
                        }
                        Some(tls) => {
                            let (places, door) = (Arc::clone(&places), door.over_tls());
                            let served =
                                encrypted(tls, stream, peer, scope, door, stopping, places);
                            tokio::spawn(hold(place, served));
                        }
                    }
                }
                // A client that expects TLS would not understand a refusal.
                None if tls.has_api() => {}
                None => drop(tokio::spawn(turn_away(stream))),
            },
            // Most likely out of file descriptors: other connections must close first.
            Err(error) if !is_about_one_connection(&error) => {
                tracing::warn!(%error, "cannot accept a connection");
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
            Err(_) => {}
        }
    }
    drop(listener);
    stop.send_replace(true);
    if tokio::time::timeout(DRAIN_TIME, places.all_free()).await.is_err() {
        tracing::warn!("connections were still open after the drain timeout");
    }
    Ok(())
}

/// Without the second option the kernel keeps up to 4 MiB for a client that reads nothing, and slows
/// down every connection of the machine once that is too much.
fn configure(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    SockRef::from(stream).set_tcp_notsent_lowat(UNSENT_BYTES)
}

/// Serves a connection once it is encrypted. A client that does not begin in time is cut off.
async fn encrypted(
    tls: TlsAcceptor,
    stream: TcpStream,
    peer: IpAddr,
    scope: Scope,
    door: Door,
    stopping: watch::Receiver<bool>,
    places: Arc<Places>,
) {
    match tokio::time::timeout(HANDSHAKE_TIME, tls.accept(stream)).await {
        Ok(Ok(stream)) if stream.get_ref().1.alpn_protocol() == Some(b"h2") => {
            let another = move || match places.take(peer)? {
                (place, Scope::Everything) => Some(place),
                (_, Scope::Health(..)) => None,
            };
            Box::pin(connection::http2::serve(stream, peer, scope, door, stopping, another)).await;
        }
        Ok(Ok(stream)) => connection::serve(stream, Some(peer), scope, door, stopping).await,
        Ok(Err(error)) => tracing::debug!(%error, "a client did not speak TLS"),
        Err(_) => tracing::debug!("a client did not begin TLS in time"),
    }
}

async fn hold(place: Place, connection: impl Future<Output = ()>) {
    connection.await;
    drop(place);
}

fn is_about_one_connection(error: &io::Error) -> bool {
    use io::ErrorKind as K;
    matches!(error.kind(), K::ConnectionAborted | K::ConnectionReset | K::ConnectionRefused)
}

async fn turn_away(mut stream: TcpStream) {
    let write = async {
        let full = Problem::new(Code::Overloaded).detail(FULL);
        stream.write_all(&connection::whole_refusal(&full)).await?;
        stream.shutdown().await
    };
    let written = tokio::time::timeout(Duration::from_secs(1), write).await;
    if !matches!(written, Ok(Ok(()))) {
        tracing::debug!("a connection beyond the limit was closed before it got its response");
    }
}

/// How many connections there may be, in all and of one client.
struct Places {
    usual: Arc<Semaphore>,
    usual_max: usize,
    scope: Scope,
    health: Arc<Semaphore>,
    /// `None` on a port that customers do not reach.
    clients: Option<Arc<Clients>>,
}

/// An open connection; it counts until this is dropped.
struct Place {
    _permit: OwnedSemaphorePermit,
    _client: Option<ClientPlace>,
}

impl Places {
    fn new(usual_max: usize, scope: Scope, clients: Option<Clients>) -> Self {
        let usual_max = usual_max.min(Semaphore::MAX_PERMITS);
        Self {
            usual: Arc::new(Semaphore::new(usual_max)),
            usual_max,
            scope,
            health: Arc::new(Semaphore::new(HEALTH_CONNECTIONS)),
            clients: clients.map(Arc::new),
        }
    }

    /// A place for a new connection of `peer`, and what it may be used for.
    fn take(&self, peer: IpAddr) -> Option<(Place, Scope)> {
        let client = match &self.clients {
            Some(clients) => ClientPlace::take(clients, peer).map(Some),
            None => Some(None),
        };
        if let Some(client) = client
            && let Ok(permit) = Arc::clone(&self.usual).try_acquire_owned()
        {
            return Some((Place { _permit: permit, _client: client }, self.scope));
        }
        let permit = Arc::clone(&self.health).try_acquire_owned().ok()?;
        let place = Place { _permit: permit, _client: None };
        Some((place, Scope::Health(Code::Overloaded, FULL)))
    }

    async fn all_free(&self) {
        let count = |places: usize| u32::try_from(places).unwrap_or(u32::MAX);
        drop(self.usual.acquire_many(count(self.usual_max)).await);
        drop(self.health.acquire_many(count(HEALTH_CONNECTIONS)).await);
    }
}

/// The connections of each client, by network. Without a limit, as for requests:
/// clients on this machine, unless `limits.loopback` is set, and proxies.
struct Clients {
    open: Mutex<HashMap<IpAddr, usize>>,
    most: usize,
    limits: RateLimits,
}

impl Clients {
    fn new(most: usize, limits: RateLimits) -> Self {
        Self { open: Mutex::default(), most, limits }
    }

    fn is_limited(&self, peer: IpAddr) -> bool {
        let is_proxy = self.limits.trusted_proxies.iter().any(|net| net.contains(&peer));
        !is_proxy && (self.limits.loopback || !peer.is_loopback())
    }
}

struct ClientPlace(Option<(Arc<Clients>, IpAddr)>);

impl ClientPlace {
    fn take(clients: &Arc<Clients>, peer: IpAddr) -> Option<Self> {
        let peer = peer.to_canonical();
        if !clients.is_limited(peer) {
            return Some(Self(None));
        }
        let client = network(peer);
        let mut open = clients.open.lock();
        let count = open.entry(client).or_default();
        if *count >= clients.most {
            return None;
        }
        *count = count.saturating_add(1);
        drop(open);
        Some(Self(Some((Arc::clone(clients), client))))
    }
}

impl Drop for ClientPlace {
    fn drop(&mut self) {
        let Some((clients, client)) = &self.0 else { return };
        let mut open = clients.open.lock();
        if let Some(count) = open.get_mut(client) {
            *count = count.saturating_sub(1);
            if *count == 0 {
                open.remove(client);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scope_of(place: Option<&(Place, Scope)>) -> &'static str {
        match place {
            Some((_, Scope::Everything)) => "everything",
            Some((_, Scope::Health(..))) => "health",
            None => "none",
        }
    }

    /// Story: a node whose connections were all taken failed its health checks, and was restarted.
    #[test]
    fn a_full_node_has_places_for_health_checks() {
        let places = Places::new(2, Scope::Everything, None);
        let peer = IpAddr::from([192, 0, 2, 1]);
        let taken: Vec<_> = (0..=2 + HEALTH_CONNECTIONS).map(|_| places.take(peer)).collect();
        assert_eq!(scope_of(taken[1].as_ref()), "everything");
        assert_eq!(scope_of(taken[2].as_ref()), "health");
        assert_eq!(scope_of(taken.last().unwrap().as_ref()), "none");
    }

    #[test]
    fn one_client_cannot_take_all_places() {
        let limits = RateLimits {
            trusted_proxies: vec!["198.51.100.0/24".parse().unwrap()],
            ..RateLimits::default()
        };
        let places = Places::new(10, Scope::Everything, Some(Clients::new(1, limits)));
        let take = |peer: &str| places.take(peer.parse().unwrap());
        let first = take("2001:db8::1");
        assert_eq!(scope_of(first.as_ref()), "everything");
        assert_eq!(scope_of(take("2001:db8::2").as_ref()), "health", "one network, one client");
        assert_eq!(scope_of(take("2001:db8:1::1").as_ref()), "everything");
        for many in ["127.0.0.1", "::ffff:127.0.0.1", "198.51.100.7"] {
            let both = [take(many), take(many)];
            assert_eq!(both.each_ref().map(|place| scope_of(place.as_ref())), ["everything"; 2]);
        }
        drop(first);
        assert_eq!(scope_of(take("2001:db8::2").as_ref()), "everything");
    }
}
