//! Connects to the peer port of a real node with valid and invalid client certificates.

use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, date_time_ymd,
};
use tempfile::TempDir;

use super::*;
use crate::interface::application::Idle;
use crate::interface::fatal::FatalErrorSlot;
use crate::network::addresses::Addresses;
use crate::network::incompatible::IncompatiblePeers;
use crate::network::protocol::Channel;
use crate::network::stream::Connection;
use crate::network::{Dialer, listener::Listener};
use crate::node::stub::{self, DEADLINE};
use crate::{MembershipChange, Node, PeerKeys};

struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    fn new(name: &str) -> Self {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Self(CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap())
    }

    fn sign(&self, names: &[String], [from, to]: [i32; 2]) -> CertifiedKey {
        let mut params = CertificateParams::new(names).unwrap();
        let key = KeyPair::generate().unwrap();
        (params.not_before, params.not_after) =
            (date_time_ymd(from, 1, 1), date_time_ymd(to, 1, 1));
        let chain = vec![params.signed_by(&key, &self.0).unwrap().into()];
        CertifiedKey::from_der(chain, key.into(), &rustls::crypto::aws_lc_rs::default_provider())
            .unwrap()
    }

    /// Returns the TLS identity of a node that trusts this authority and presents `own`.
    fn trusted_by(&self, own: CertifiedKey) -> NodeCertificate {
        let mut roots = RootCertStore::empty();
        roots.add(self.0.der().clone()).unwrap();
        NodeCertificate::new(roots, own).unwrap()
    }

    fn node(&self, id: u64, years: [i32; 2]) -> NodeCertificate {
        self.trusted_by(self.sign(&NodeCertificate::names(id), years))
    }
}

const VALID: [i32; 2] = [2000, 3000];
const EXPIRED: [i32; 2] = [2000, 2001];
const EARLY: [i32; 2] = [2999, 3000];

fn only(certificate: impl Into<Arc<NodeCertificate>>) -> PeerKeys {
    PeerKeys::default().with_certificate(Some(certificate.into()))
}

/// The running node under test, which has the id 1.
struct Server {
    node: Node,
    address: String,
    _folder: TempDir,
}

impl Server {
    async fn start(peer_keys: PeerKeys) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let address = stub::own_address();
        let options = crate::Options { peer_keys, ..stub::options(&folder, &address) };
        Self { node: Node::start(options, Idle).await.unwrap(), address, _folder: folder }
    }

    /// Calls the server as node 2, expecting it to be node `to`.
    async fn call(&self, keys: PeerKeys, to: u64) -> io::Result<Connection> {
        let dialer = Dialer {
            memory: std::sync::Weak::new(),
            cluster_uuid: self.node.cluster_uuid().to_owned(),
            incarnation: 0,
            node_id: 2,
            dial: [].into(),
            addresses: Addresses::default(),
            connect_timeout: DEADLINE,
            silence_max: DEADLINE,
            keys,
            fatal: FatalErrorSlot::default(),
            incompatible_peers: IncompatiblePeers::default(),
            runtime: tokio::runtime::Handle::current(),
        };
        dialer.open(to, "n1", &self.address, Channel::Forward).await
    }

    async fn refuses(&self, keys: PeerKeys, to: u64, why: &str) {
        let error = self.call(keys, to).await.err().expect(why).to_string();
        assert!(error.contains(why), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_peer_certificate_that_is_expired_or_for_another_node_or_cluster_is_rejected() {
    let ours = Authority::new("ours");
    let theirs = Authority::new("theirs");
    let server = Server::start(only(ours.node(1, VALID))).await;
    server.call(only(ours.node(2, VALID)), 1).await.unwrap();
    let foreign = ours.trusted_by(theirs.sign(&NodeCertificate::names(2), VALID));
    for (keys, to, why) in [
        (only(ours.node(3, VALID)), 1, "is for node 3, not for node 2"),
        (only(ours.node(2, VALID)), 4, "the certificate of node 1, not of node 4"),
        (only(theirs.node(2, VALID)), 1, "it belongs to another cluster"),
        (only(foreign), 1, "not in the peer's tls.ca"),
        (only(ours.node(2, EXPIRED)), 1, "by the peer's clock"),
        (only(ours.node(2, EARLY)), 1, "by the peer's clock"),
        (stub::keys(), 1, "only one of the two nodes has a certificate"),
    ] {
        server.refuses(keys, to, why).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_certificate_is_not_accepted_as_a_node_certificate() {
    let ours = Authority::new("ours");
    let server = Server::start(only(ours.node(1, VALID))).await;
    let mut caller = ours.node(2, VALID);
    let shown = Arc::new(SingleCertAndKey::from(ours.sign(&[], VALID)));
    Arc::make_mut(&mut caller.configs.get_mut().0).client_auth_cert_resolver = shown;
    assert!(server.call(only(caller), 1).await.is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_renewed_certificate_is_used_for_the_next_incoming_connection() {
    let ours = Authority::new("ours");
    let own = Arc::new(ours.node(1, EXPIRED));
    let caller = only(ours.node(2, VALID));
    let server = Server::start(only(own.clone())).await;
    server.refuses(caller.clone(), 1, "has expired, or this node's clock is ahead").await;
    own.renew(ours.node(1, EARLY)).unwrap();
    server.refuses(caller.clone(), 1, "not valid yet, or this node's clock is behind").await;
    own.renew(ours.node(1, VALID)).unwrap();
    own.renew(ours.node(3, VALID)).unwrap_err();
    server.call(caller, 1).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_both_a_certificate_and_a_master_key_connects_to_peers_that_have_only_one() {
    let ours = Authority::new("ours");
    let kinds = |id| {
        let own = Arc::new(ours.node(id, VALID));
        [stub::keys(), stub::keys().with_certificate(Some(own.clone())), only(own)]
    };
    for (to, keys) in kinds(1).into_iter().enumerate() {
        let server = Server::start(keys).await;
        for (from, keys) in kinds(2).into_iter().enumerate() {
            if from.abs_diff(to) == 2 {
                server.refuses(keys, 1, "tls.accept_master_key").await;
            } else {
                let (reader, _) = server.call(keys, 1).await.unwrap();
                assert_eq!(reader.certified.is_some(), from.min(to) > 0, "{from} to {to}");
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_node_loses_its_connections_and_gets_no_new_one() {
    let ours = Authority::new("ours");
    let server = Server::start(only(ours.node(1, VALID))).await;
    let keys = only(ours.node(2, VALID));
    let listener = Listener::bind("127.0.0.1:0".parse().unwrap(), keys.clone()).await.unwrap();
    let address = listener.address();
    tokio::spawn(stub::run("n2", listener));
    let leading = async { while server.node.linearize().await.is_err() {} };
    tokio::time::timeout(DEADLINE, leading).await.unwrap();
    server.node.add_member("n2".to_owned(), String::new(), address).await.unwrap();
    let (mut reader, _writer) = server.call(keys.clone(), 1).await.unwrap();

    server.node.change(MembershipChange::Remove(2)).await.unwrap();
    let closed = tokio::time::timeout(DEADLINE, reader.read_bytes()).await;
    assert_eq!(closed.expect("it is closed").unwrap(), None);
    server.refuses(keys, 1, "removed from the cluster").await;
}
