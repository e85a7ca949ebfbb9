//! Simulates a wide-area network: one network namespace per node, and a relay that delays the
//! packets between them. Needs root, `ip` and a kernel with VXLAN.
//!
//! Each node routes what it sends to other nodes into a VXLAN tunnel that ends at the [`relay`]. So
//! every packet is delayed, including those of TCP and TLS handshakes, and the kernel needs no
//! `netem`. Clients reach the nodes over the bridge, without delay.

pub mod relay;

use std::net::{SocketAddr, UdpSocket};
use std::path::Path;
use std::process::Command;

use anyhow::bail;

use self::relay::Relay;
use super::netns::Netns;
use super::network::{Addresses, CutMode, Network, Shape, Traffic};

/// The hosts of one run; dropping it removes them.
#[derive(Debug)]
pub struct Wan {
    /// The relay that delays and drops packets between the hosts.
    pub relay: Relay,
    hosts: Netns,
}

impl Wan {
    /// Downcasts `network` to a `Wan`. Returns `None` for any other kind of network.
    pub fn of(network: &dyn Network) -> Option<&Self> {
        (network as &dyn std::any::Any).downcast_ref()
    }

    /// Creates a network namespace and a tunnel for every node, and starts the relay with no delay.
    pub fn new(nodes: usize) -> anyhow::Result<Self> {
        let hosts = Netns::new(nodes)?;
        let socket = UdpSocket::bind((hosts.bridge_address(), 0))?;
        let remote = socket.local_addr()?.ip();
        let port = socket.local_addr()?.port();
        let addresses: Vec<_> = hosts.addresses().iter().map(|it| it.peer.ip()).collect();
        for at in 0..nodes {
            // The relay must see single packets, as on a wire. It gets them before anything has
            // filled in their checksums, so the receiver does that (`remcsum`).
            let tunnel = format!(
                "link add wan0 up address {} mtu 1450 gso_max_segs 1 type vxlan id 1 \
                 remote {remote} dstport {port} nolearning udpcsum remcsumtx remcsumrx",
                mac(at)
            );
            hosts.ip(at, &tunnel)?;
            for (other, address) in addresses.iter().enumerate().filter(|(other, _)| *other != at) {
                hosts.ip(at, &format!("route add {address} dev wan0"))?;
                hosts.ip(at, &format!("neigh add {address} lladdr {} dev wan0", mac(other)))?;
            }
        }
        let tunnels: Vec<_> = addresses.iter().map(|ip| SocketAddr::new(*ip, port)).collect();
        Ok(Self { relay: Relay::start(socket, &tunnels)?, hosts })
    }

    /// Connects the host `at` to the bridge, or disconnects it so that even clients cannot reach
    /// it.
    pub fn set_plugged(&self, at: usize, is_plugged: bool) -> anyhow::Result<()> {
        self.hosts.set_plugged(at, is_plugged)
    }
}

/// Returns the MAC address of the node `at`. The relay reads the node's index from the last byte.
fn mac(at: usize) -> String {
    format!("02:00:00:00:00:{at:02x}")
}

impl Network for Wan {
    fn addresses(&self) -> Vec<Addresses> {
        self.hosts.addresses()
    }

    fn dial(&self, _: usize, _: usize) -> Option<SocketAddr> {
        None
    }

    fn command(&self, at: usize, program: &Path) -> Command {
        self.hosts.command(at, program)
    }

    fn cut(&mut self, _: usize, _: usize, _: CutMode) -> anyhow::Result<()> {
        bail!("distant hosts have faults of their own: no single link can be cut")
    }

    fn shape(&mut self, _: usize, _: usize, _: Shape) -> anyhow::Result<()> {
        bail!("distant hosts have faults of their own: no single link can be degraded")
    }

    fn heal_all(&mut self) -> anyhow::Result<()> {
        self.relay.set_fault(None);
        Ok(())
    }

    fn traffic(&mut self, _: usize, _: usize) -> anyhow::Result<Traffic> {
        Ok(self.relay.traffic())
    }
}
