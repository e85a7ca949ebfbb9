//! The peer listener: accepts connections and runs their TLS handshakes.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use socket2::SockRef;
use tokio::net::{TcpListener as SystemListener, TcpSocket};
use tokio::task::JoinSet;

use super::HELLO_MAX;
use super::socket::{TcpListener, TcpStream};
use super::stream::{self, Connection};
use super::tls::PeerKeys;
use crate::core::options::Options;
use crate::interface::result::StartError;

/// The most concurrent handshakes from one IPv4 address or IPv6 /64 prefix. A cluster needs a few for
/// each node. Connections beyond the limit are refused, so that strangers cannot use up memory or file
/// descriptors.
const HANDSHAKES_PER_NETWORK_MAX: usize = 64;

/// The limit on concurrent handshakes, for callers from all networks together.
const HANDSHAKES_MAX: usize = 1024;

/// The listen backlog: how many connections may wait to be accepted. It equals the limit on concurrent
/// handshakes.
#[cfg(not(simulation))]
const BACKLOG: u32 = 1024;

/// A pause after `accept` fails: the system may be out of file descriptors.
const REFUSED_PAUSE: Duration = Duration::from_millis(100);

/// Returns the address that identifies a caller's host: an IPv4 address as it is, or the /64 prefix
/// of an IPv6 address, since one host can own a whole /64.
fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => IpAddr::V6((address.to_bits() & !u128::from(u64::MAX)).into()),
        address @ IpAddr::V4(_) => address,
    }
}

/// Binds a TCP port with `SO_REUSEADDR`, and listens on it. `[::]` takes IPv4 as well, whatever
/// `net.ipv6.bindv6only` says.
pub fn bind(address: SocketAddr, backlog: u32) -> io::Result<SystemListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    if address.is_ipv6() {
        SockRef::from(&socket).set_only_v6(false)?;
    }
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(backlog)
}

/// Binds the peer port, if the node has one.
pub(crate) async fn open(options: &Options) -> Result<Option<Listener>, StartError> {
    let Some(address) = options.peer_listen else { return Ok(None) };
    if options.peer_keys.is_empty() {
        let why = "a node with a peer port needs the master key of its cluster";
        return Err(StartError::Settings(why.to_owned()));
    }
    let bound = Listener::bind(address, options.peer_keys.clone()).await;
    let failed = |source| StartError::Listen { address: address.to_string(), source };
    bound.map(Some).map_err(failed)
}

/// A bound peer port.
pub(crate) struct Listener {
    socket: TcpListener,
    keys: PeerKeys,
    handshakes: JoinSet<io::Result<Option<Connection>>>,
    /// Counts the handshakes in progress for each network: every caller holds a clone of its network's
    /// `Arc` during its handshake.
    callers: BTreeMap<IpAddr, Arc<()>>,
}

impl Listener {
    #[cfg_attr(not(simulation), expect(clippy::unused_async, reason = "a simulated port waits"))]
    pub(crate) async fn bind(address: SocketAddr, keys: PeerKeys) -> io::Result<Self> {
        #[cfg(not(simulation))]
        let socket = bind(address, BACKLOG)?;
        #[cfg(simulation)]
        let socket = TcpListener::bind(address).await?;
        Ok(Self { socket, keys, handshakes: JoinSet::new(), callers: BTreeMap::new() })
    }

    #[cfg(test)]
    pub(crate) fn address(&self) -> String {
        self.socket.local_addr().expect("a bound port has an address").to_string()
    }

    /// Waits for the next authenticated connection. Safe to cancel.
    pub(crate) async fn accept(&mut self) -> Connection {
        loop {
            tokio::select! {
                accepted = self.socket.accept() => match accepted {
                    Ok((socket, from)) => self.start_handshake(socket, from.ip()),
                    Err(error) => {
                        tracing::warn!(%error, "cannot take a peer connection");
                        tokio::time::sleep(REFUSED_PAUSE).await;
                    }
                },
                Some(authenticated) = self.handshakes.join_next() => match authenticated {
                    Ok(Ok(Some(connection))) => return connection,
                    Ok(Ok(None)) => {}
                    Ok(Err(error)) => tracing::debug!(%error, "a caller was turned away"),
                    Err(error) => tracing::warn!(%error, "a caller was dropped"),
                },
            }
        }
    }

    fn start_handshake(&mut self, socket: TcpStream, from: IpAddr) {
        self.callers.retain(|_, entry| Arc::strong_count(entry) > 1);
        let entry = Arc::clone(self.callers.entry(network(from)).or_default());
        let is_full = self.handshakes.len() >= HANDSHAKES_MAX;
        if is_full || Arc::strong_count(&entry) - 1 > HANDSHAKES_PER_NETWORK_MAX {
            tracing::debug!(%from, "a caller was turned away: there are too many");
            return;
        }
        let keys = self.keys.clone();
        self.handshakes.spawn(async move {
            let authenticated = stream::accept(socket, &keys, HELLO_MAX).await;
            drop(entry);
            authenticated
        });
    }
}
