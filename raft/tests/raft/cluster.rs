//! Three real nodes on loopback addresses that no other test uses.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use firstcome_domain::command::{OrderCreate, ProductCreate, RequestedLine};
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::receipt::{ReceiptKey, ReceiptScope};
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_domain::value::{Currency, Money};
use firstcome_domain::{
    Action, Actor, Command, Done, OrderId, Outcome, ProductId, Revision, Role, SaleId, UserId,
};
use firstcome_raft::{Failure, Member, Node, Options, Peer, PeerKeys, Reply};
use firstcome_testing::fixture;
use prometheus_client::encoding::prometheus_text;
use prometheus_client::registry::Registry;
use tempfile::TempDir;
use tokio::runtime::Handle;

use crate::shop::Shop;

/// Longest wait for anything in these tests; a healthy run needs a fraction of it.
pub(crate) const DEADLINE: Duration = Duration::from_secs(30);

static NEXT: AtomicU16 = AtomicU16::new(1);

/// Polls `ready` until it returns `Some`, or fails with `what`.
pub(crate) async fn eventually<T, F: Future<Output = Option<T>>>(
    what: &str,
    mut ready: impl FnMut() -> F,
) -> T {
    let end = tokio::time::Instant::now() + DEADLINE;
    loop {
        match tokio::time::timeout_at(end, ready()).await {
            Ok(Some(value)) => return value,
            Ok(None) => assert!(tokio::time::Instant::now() < end, "not in time: {what}"),
            Err(elapsed) => panic!("not in time ({elapsed}): {what}"),
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

pub(crate) struct Cluster {
    folder: TempDir,
    peers: Vec<Peer>,
    pub(crate) nodes: Vec<Option<Node>>,
    pub(crate) tune: fn(&mut Options),
}

/// A loopback address of this test alone: 127.pid.pid.n.
fn address() -> String {
    let pid = std::process::id();
    let n = NEXT.fetch_add(1, Ordering::Relaxed);
    format!("127.{}.{}.{}", 1 + (pid >> 8) % 250, pid & 0xff, 1 + n % 250)
}

impl Cluster {
    pub(crate) async fn start(size: usize, tune: fn(&mut Options)) -> Self {
        Self::start_on(&vec![Handle::current(); size], tune).await
    }

    /// Starts each node on its own runtime, so that one can be paused while the others run.
    pub(crate) async fn start_on(runtimes: &[Handle], tune: fn(&mut Options)) -> Self {
        let size = runtimes.len();
        let peers = (1..=size)
            .map(|n| Peer {
                name: format!("n{n}"),
                api: format!("127.0.0.1:{}", 20_000 + n),
                peer: format!("{}:7000", address()),
            })
            .collect();
        let folder = tempfile::tempdir().expect("a temporary folder");
        let mut cluster = Self { folder, peers, nodes: Vec::new(), tune };
        let starting: Vec<_> = runtimes
            .iter()
            .enumerate()
            .map(|(i, runtime)| runtime.spawn(Node::start(cluster.options(i), Shop)))
            .collect();
        for node in starting {
            let node = node.await.expect("no panic").expect("a node");
            cluster.nodes.push(Some(node));
        }
        cluster.leader().await;
        // The first raise of the feature level needs every node, so wait for it.
        eventually("the cluster has its first feature level", || async {
            cluster.running().iter().all(|node| node.not_ready().is_empty()).then_some(())
        })
        .await;
        cluster
    }

    pub(crate) fn data_dir(&self, i: usize) -> PathBuf {
        self.folder.path().join(format!("n{}", i + 1))
    }

    pub(crate) fn options(&self, i: usize) -> Options {
        let own = &self.peers[i];
        let mut options = Options::new(&own.name, self.data_dir(i));
        options.api.clone_from(&own.api);
        options.peer.clone_from(&own.peer);
        options.peer_listen = Some(own.peer.parse().expect("an address"));
        options.peer_keys = PeerKeys::new(&[(1, [7; 32])].into());
        options.peers.clone_from(&self.peers);
        options.bootstrap = true;
        options.state_cache_bytes = 4 << 20;
        options.log_cache_bytes = 4 << 20;
        options.log_segment_bytes = 64 << 10;
        (self.tune)(&mut options);
        options
    }

    /// A node that is configured, but not in the list of the first start.
    pub(crate) fn newcomer(&mut self) -> (Options, Peer) {
        let n = self.peers.len() + 1;
        let peer = Peer {
            name: format!("n{n}"),
            api: format!("127.0.0.1:{}", 20_000 + n),
            peer: format!("{}:7000", address()),
        };
        self.peers.push(peer.clone());
        let mut options = self.options(n - 1);
        options.bootstrap = false;
        (options, peer)
    }

    /// Gives node `i` a new address in the settings of all nodes that start from now on.
    pub(crate) fn relocate(&mut self, i: usize) {
        self.peers[i].peer = format!("{}:7000", address());
    }

    pub(crate) fn peer(&self, i: usize) -> String {
        self.peers[i].peer.clone()
    }

    pub(crate) fn node(&self, i: usize) -> Node {
        self.nodes[i].clone().expect("a running node")
    }

    pub(crate) fn running(&self) -> Vec<Node> {
        self.nodes.iter().flatten().cloned().collect()
    }

    /// The index of the node that every running node takes for the leader.
    pub(crate) async fn leader(&self) -> usize {
        let name = eventually("one leader that all agree on", || async {
            let names: Vec<_> = self.running().iter().map(Node::leader_name).collect();
            let first = names.first().cloned().flatten()?;
            let alive = self.running().iter().any(|n| n.name() == first);
            (alive && names.iter().all(|n| n.as_ref() == Some(&first))).then_some(first)
        })
        .await;
        self.peers.iter().position(|p| p.name == name).expect("a configured name")
    }

    /// Shuts a node down cleanly, and keeps its directory.
    pub(crate) async fn stop(&mut self, i: usize) {
        self.nodes[i].take().expect("a running node").shutdown().await;
    }

    /// Stops all nodes but the leader, and waits until the leader has noticed that it has no
    /// majority.
    ///
    /// Stopping the leader instead would hand its role to the last node. That node reports no
    /// leader for a moment, and then accepts writes once its first acknowledgement has arrived.
    pub(crate) async fn stop_followers_of(&mut self, leader: usize) {
        let node = self.node(leader);
        for follower in (0..self.nodes.len()).filter(|it| *it != leader) {
            self.stop(follower).await;
        }
        eventually("the lone node knows that nobody leads", || async {
            node.leader_name().is_none().then_some(())
        })
        .await;
    }

    pub(crate) async fn restart(&mut self, i: usize) {
        let options = self.options(i);
        let node = eventually("the directory is free again", || async {
            Node::start(options.clone(), Shop).await.ok()
        })
        .await;
        self.nodes[i] = Some(node);
    }

    /// Waits until every member is reachable at its configured address.
    pub(crate) async fn settled(&self) {
        eventually("every member is where the settings have it", || async {
            let status = self.running().first()?.cluster(false).await.ok()?;
            let at = |name: &str| self.peers.iter().find(|p| p.name == name).map(|p| &p.peer);
            let is_there = |m: &Member| m.is_reachable() && Some(&m.peer) == at(&m.name);
            status.members.iter().all(is_there).then_some(())
        })
        .await;
    }

    /// Waits until all running nodes have applied the same and asserts equal hashes.
    pub(crate) async fn assert_equal_hashes(&self) {
        let running = self.running();
        let (revision, hashes) = running[0].hashes(None).await.expect("hashes");
        let known: Vec<_> = hashes.iter().filter_map(|h| h.hash.clone()).collect();
        assert_eq!(known.len(), running.len(), "at {revision}: {hashes:?}");
        assert!(known.iter().all(|h| *h == known[0]), "at {revision}: {hashes:?}");
    }
}

pub(crate) fn staff() -> Actor {
    Actor::User { id: UserId::new(1), role: Role::Operator }
}

pub(crate) fn customer(n: u128) -> Actor {
    Actor::User { id: UserId::new(1000 + n), role: Role::Customer }
}

pub(crate) fn command(actor: Actor, action: Action) -> Command {
    Command::new(actor, action)
}

pub(crate) const SALE: SaleId = SaleId::new(77);
pub(crate) const PRODUCT: ProductId = ProductId::new(7);

/// Creates one product and one sale of `units`, open from 1970 on.
pub(crate) async fn open_sale(node: &Node, units: u64) {
    let price = Money { amount: 15_000, currency: Currency::new("KRW").expect("three letters") };
    let product = Action::ProductCreate(ProductCreate {
        name: "cup".to_owned(),
        no_shipping: true,
        price,
        ..fixture::product(PRODUCT, units)
    });
    let sale = Action::SaleCreate(fixture::sale(SALE, PRODUCT, units));
    for action in [product, sale] {
        let mut command = command(staff(), action);
        command.receipt = Some(key(command.action.name().len() as u128));
        let reply = insist(node, command).await;
        assert!(matches!(reply.outcome, Outcome::Done(_)), "{reply:?}");
    }
}

pub(crate) fn key(n: u128) -> ReceiptKey {
    let mut scope = [0; 32];
    scope[..16].copy_from_slice(&n.to_be_bytes());
    ReceiptKey { scope: ReceiptScope(scope), fingerprint: scope }
}

/// One unit for customer `n`, with a receipt key of its own.
pub(crate) fn order(n: u128) -> Command {
    let mut command = command(
        customer(n),
        Action::OrderCreate(OrderCreate {
            id: OrderId::new(1_000_000 + n),
            lines: vec![RequestedLine { target: PoolId::Sale(SALE), quantity: 1 }],
            address: None,
            expected_total: None,
            pass: Pass::default(),
        }),
    );
    command.receipt = Some(key(1_000_000 + n));
    command
}

/// Repeats a keyed command until there is an outcome.
pub(crate) async fn insist(node: &Node, command: Command) -> Reply {
    assert!(command.receipt.is_some(), "only a keyed command may be repeated");
    eventually("an outcome", || async { node.propose(command.clone()).await.ok() }).await
}

pub(crate) fn is_order(reply: &Result<Reply, Failure>) -> bool {
    matches!(reply, Ok(Reply { outcome: Outcome::Done(Done::Order(_)), .. }))
}

/// The accounts of the sale's pool as this node has applied them.
pub(crate) fn balances(node: &Node) -> firstcome_domain::stock::Balances {
    use firstcome_domain::View;
    node.read(|view| view.get::<Pool>(PoolId::Sale(SALE)))
        .expect("readable")
        .expect("a pool")
        .balances
}

pub(crate) fn revision(node: &Node) -> Revision {
    node.applied().revision
}

/// A metric without labels, as monitoring gets it.
pub(crate) fn metric(node: &Node, name: &str) -> u64 {
    let mut registry = Registry::default();
    let mut text = String::new();
    node.register_metrics(&mut registry);
    prometheus_text::encode(&mut text, &registry).expect("a string");
    let value = text.lines().find_map(|line| line.strip_prefix(&format!("{name} ")));
    value.and_then(|value| value.parse().ok()).expect("a number")
}
