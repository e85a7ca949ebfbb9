//! A relay on each link between two nodes, which a test can break.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use firstcome_raft::Options;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};

use crate::cluster::Cluster;

/// A fault on the connections that one node opens to another.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    /// Nothing passes.
    Silent,
    /// A connection stalls at its first large packet.
    DropsLargePackets,
    /// Each connection carries this many bytes a second.
    Narrow(u32),
}

/// The current faults, by the peer addresses of both nodes. No other test uses these addresses.
static FAULTS: Mutex<BTreeMap<(String, String), Fault>> = Mutex::new(BTreeMap::new());

/// Makes a node dial all others through relays.
pub(crate) fn tune(options: &mut Options) {
    let own = options.peers.iter().position(|peer| peer.name == options.name).expect("a member");
    for peer in options.peers.iter().filter(|peer| peer.name != options.name) {
        let address = peer.peer.replace(":7000", &format!(":{}", 7100 + own));
        tokio::spawn(listen(address.clone(), (options.peer.clone(), peer.peer.clone())));
        options.dial.insert(peer.name.clone(), address);
    }
}

/// Sets or clears the fault on every link from a node in `from` to a node in `to`.
pub(crate) fn set(cluster: &Cluster, from: &[usize], to: &[usize], fault: Option<Fault>) {
    let mut faults = FAULTS.lock().expect("no panic");
    for (from, to) in from.iter().flat_map(|from| to.iter().map(move |to| (*from, *to))) {
        let link = (cluster.peer(from), cluster.peer(to));
        match fault {
            Some(fault) => faults.insert(link, fault),
            None => faults.remove(&link),
        };
    }
}

/// Accepts connections at `address`, and relays them to the second address of `link`.
async fn listen(address: String, link: (String, String)) {
    // After a restart, the relay of the first start is still there.
    let Ok(listener) = TcpListener::bind(address).await else { return };
    while let Ok((caller, _)) = listener.accept().await {
        let Ok(callee) = TcpStream::connect(&link.1).await else { continue };
        caller.set_nodelay(true).and(callee.set_nodelay(true)).expect("a socket");
        let (a_in, a_out) = caller.into_split();
        let (b_in, b_out) = callee.into_split();
        tokio::spawn(pass(a_in, b_out, link.clone()));
        tokio::spawn(pass(b_in, a_out, link.clone()));
    }
}

/// Copies bytes in one direction, applying the link's current fault.
async fn pass(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, link: (String, String)) {
    let mut packet = vec![0; 4096];
    while let Ok(bytes @ 1..) = from.read(&mut packet).await {
        let fault = FAULTS.lock().expect("no panic").get(&link).copied();
        match fault {
            Some(Fault::DropsLargePackets) if bytes <= 1400 => {}
            Some(Fault::Silent | Fault::DropsLargePackets) => return std::future::pending().await,
            Some(Fault::Narrow(rate)) => {
                let bytes = u32::try_from(bytes).expect("a packet");
                tokio::time::sleep(Duration::from_secs(1) * bytes / rate).await;
            }
            None => {}
        }
        if to.write_all(&packet[..bytes]).await.is_err() {
            return;
        }
    }
}
