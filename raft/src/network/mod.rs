//! The peer transport: persistent TLS connections, one for each channel, to avoid head-of-line
//! blocking.
//!
//! A connection needs the master key or a node certificate, and opens with a [`protocol::Hello`]. A
//! peer of another cluster, incarnation or protocol, or one that was removed, is rejected before
//! any other frame is decoded.

pub(crate) mod addresses;
mod algorithms;
mod append;
pub(crate) mod certificate;
pub(crate) mod client;
pub(crate) mod frame;
#[doc(hidden)]
pub mod fuzz;
pub(crate) mod handshake;
pub(crate) mod incompatible;
pub(crate) mod invited;
pub(crate) mod listener;
pub(crate) mod memory;
pub(crate) mod pool;
pub(crate) mod protocol;
pub(crate) mod rpc;
pub(crate) mod snapshot_transfer;
pub(crate) mod socket;
pub(crate) mod stale_leader;
pub(crate) mod stream;
#[cfg(test)]
mod tests;
pub(crate) mod tls;

use std::collections::BTreeMap;
use std::io;
use std::sync::Weak;
use std::time::Duration;

use tokio::runtime::Handle;

use crate::interface::fatal::{FatalErrorSlot, exit};
use crate::network::memory::PeerMemory;
use crate::network::protocol::{Channel, Hello, Welcome};
use addresses::Addresses;
use handshake::Handshake;
use incompatible::{Incompatibility, IncompatiblePeers};
use stream::{Connection, FrameReader, FrameWriter};
use tls::PeerKeys;

/// The timeout for each step of an incoming connection, until the caller has sent its `Hello`.
pub(crate) const HELLO_MAX: Duration = Duration::from_secs(5);

/// Opens connections to peers on behalf of this node.
#[derive(Clone)]
pub(crate) struct Dialer {
    pub(crate) cluster_uuid: String,
    pub(crate) incarnation: u32,
    pub(crate) node_id: u64,
    /// Maps a member's name to the address to dial instead of the one that it advertises.
    pub(crate) dial: BTreeMap<String, String>,
    /// The current peer addresses of the members, as far as they are known.
    pub(crate) addresses: Addresses,
    pub(crate) connect_timeout: Duration,
    /// How long a connection that carries pings may be silent before this node reconnects.
    pub(crate) silence_max: Duration,
    pub(crate) keys: PeerKeys,
    pub(crate) fatal: FatalErrorSlot,
    /// What this node remembers of its peers. `PeerMemory` also holds the node's log and state, so the
    /// reference is weak: otherwise an open connection would keep their files locked after the node has
    /// stopped.
    pub(crate) memory: Weak<PeerMemory>,
    /// Members that this node cannot talk to.
    pub(crate) incompatible_peers: IncompatiblePeers,
    /// The runtime on which all connections run, regardless of the runtime of the caller that opens
    /// them.
    pub(crate) runtime: Handle,
}

impl Dialer {
    /// Connects to a peer and performs the handshake. Any error means that the peer is unreachable
    /// for now.
    pub(crate) async fn open(
        &self,
        to: u64,
        name: &str,
        address: &str,
        channel: Channel,
    ) -> io::Result<Connection> {
        let now_at = self.addresses.of(to);
        let address = now_at.as_deref().unwrap_or(address);
        let address = self.dial.get(name).map_or(address, String::as_str);
        let mut opened = self.connect(to, name, address, channel).await;
        if opened.is_err()
            && !self.dial.contains_key(name)
            && let Some(other) = self.addresses.other(name, address)
        {
            opened = self.connect(to, name, other, channel).await.or(opened);
        }
        if let Err(error) = &opened {
            self.addresses.log_unreachable(to, name, address, error);
            if let Some(incompatibility) = Incompatibility::of(error) {
                self.incompatible_peers.add(to, incompatibility.clone());
            }
        }
        opened
    }

    async fn connect(
        &self,
        to: u64,
        name: &str,
        address: &str,
        channel: Channel,
    ) -> io::Result<Connection> {
        let opened = stream::connect(address, &self.keys, self.connect_timeout).await;
        let (mut reader, mut writer) = opened?;
        if let Some(id) = reader.certified.filter(|id| *id != to) {
            let why = format!("the peer has the certificate of node {id}, not of node {to}");
            return Err(Incompatibility::Certificate(why).into());
        }
        let hello = Hello {
            cluster_uuid: self.cluster_uuid.clone(),
            incarnation: self.incarnation,
            from: self.node_id,
            to,
            channel,
        };
        match send_hello(hello, &mut reader, &mut writer, self.connect_timeout).await? {
            Welcome::Yes => {
                self.incompatible_peers.remove(to);
                Ok((reader, writer))
            }
            Welcome::Remembers(told) => {
                self.incompatible_peers.remove(to);
                let memory = self.memory.upgrade();
                memory.as_ref().map_or(Ok(()), |it| it.compare(to, &told))?;
                let own = memory.map_or_default(|it| it.peer_state(to));
                writer.write_within(&own, self.connect_timeout).await?;
                Ok((reader, writer))
            }
            Welcome::No(reason) => Err(io::Error::new(io::ErrorKind::ConnectionRefused, reason)),
            Welcome::Superseded => {
                let why = format!(
                    "the cluster was restored or recovered on {name} without this node: move its data directory \
                     away, and run `firstcome cluster join`. A container joins by itself once its volume is empty"
                );
                self.fatal.set(exit::IDENTITY, why.clone());
                Err(io::Error::new(io::ErrorKind::ConnectionRefused, why))
            }
            Welcome::Removed => {
                self.fatal.set(exit::REMOVED, format!("{name} says this node was removed"));
                Err(io::Error::new(io::ErrorKind::ConnectionRefused, "removed from the cluster"))
            }
        }
    }
}

/// Sends the `Hello`, and reads the answer. Fails with an [`Incompatibility`] if the two releases
/// have no protocol in common.
pub(crate) async fn send_hello(
    hello: Hello,
    reader: &mut FrameReader,
    writer: &mut FrameWriter,
    limit: Duration,
) -> io::Result<Welcome> {
    writer.write_within(&Handshake::own(hello), limit).await?;
    // In TLS 1.3, the connecting side learns only on this first read that the peer rejected its
    // certificate.
    let handshake: Handshake<Welcome> = reader.expect(limit).await.map_err(certificate::explain)?;
    Ok(handshake.into_payload()?)
}

/// Reads a caller's `Hello`. If the caller shares no protocol version with this node, tells it so and
/// returns an error.
pub(crate) async fn accept_hello(
    reader: &mut FrameReader,
    writer: &mut FrameWriter,
    limit: Duration,
) -> io::Result<Hello> {
    let handshake: Handshake<Hello> = reader.expect(limit).await?;
    match handshake.into_payload() {
        Ok(hello) => Ok(hello),
        Err(why) => {
            tracing::warn!(%why, "turned a peer away");
            writer.write_within(&Handshake::own(Welcome::No(why.to_string())), limit).await?;
            Err(why.into())
        }
    }
}
