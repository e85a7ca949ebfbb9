//! A drand chain with a key of its own, and relays on loopback that follow drand's HTTP API.

use std::io::{self, BufRead as _, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::{SystemTime, UNIX_EPOCH};

use blst::min_sig::{SecretKey, Signature};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;
use tokio_rustls::rustls::{ServerConfig, ServerConnection, StreamOwned, crypto};

use crate::support::certs::pem;

const TAG: &[u8] = b"BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_NUL_";

/// What a relay does when it is asked for a round.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Relay {
    Honest,
    /// Sends the previous round's signature.
    Lying,
    /// Sends the correct signature in uncompressed form, which has a different hash.
    Uncompressed,
    /// Sends the correct round after a megabyte of whitespace.
    Bloated,
    /// Never responds.
    Silent,
}

/// A chain with a round every second. Its relays live as long as the process.
pub(crate) struct Beacon {
    key: SecretKey,
    pub(crate) genesis_time: u64,
    /// While it is set, honest relays have no rounds.
    is_late: AtomicBool,
    /// How far the chain's clock is ahead of real time.
    ahead_seconds: AtomicU64,
    /// The number of requests for a round that was not yet due.
    early: AtomicUsize,
}

impl Beacon {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self {
            key: SecretKey::key_gen(&[7; 32], &[]).expect("a key"),
            genesis_time: now_seconds() - 1000,
            is_late: AtomicBool::new(false),
            ahead_seconds: AtomicU64::new(0),
            early: AtomicUsize::new(0),
        })
    }

    /// Starts a relay; returns its URL.
    pub(crate) fn relay(self: &Arc<Self>, relay: Relay) -> String {
        let beacon = Arc::clone(self);
        listen("http", move |stream| beacon.serve(relay, stream))
    }

    /// Starts an honest relay that speaks HTTPS, with a certificate for this name from an authority
    /// of its own. Returns its URL, and the authority's certificate as PEM.
    pub(crate) fn https_relay(self: &Arc<Self>, name: &str) -> (String, String) {
        let [authority_key, key] = [(); 2].map(|()| KeyPair::generate().expect("a key"));
        let mut authority = CertificateParams::default();
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        authority.distinguished_name.push(DnType::CommonName, "Test authority");
        let root = authority.self_signed(&authority_key).expect("a certificate");
        let own = CertificateParams::new([name.to_owned()]).expect("a name");
        let own = own.signed_by(&key, &Issuer::new(authority, authority_key)).expect("one more");
        let key = PrivatePkcs8KeyDer::from(key.serialize_der());
        let config =
            ServerConfig::builder_with_provider(crypto::aws_lc_rs::default_provider().into())
                .with_safe_default_protocol_versions()
                .and_then(|it| {
                    it.with_no_client_auth().with_single_cert(vec![own.into()], key.into())
                });
        let beacon = Arc::clone(self);
        let config = Arc::new(config.expect("a configuration"));
        let url = listen("https", move |stream| {
            let tls = ServerConnection::new(Arc::clone(&config)).map_err(io::Error::other)?;
            beacon.serve(Relay::Honest, StreamOwned::new(tls, stream))
        });
        (url, pem("CERTIFICATE", root.der()))
    }

    /// The arguments of `serve` for this chain and these relays.
    pub(crate) fn arguments(&self, relays: &[String]) -> Vec<String> {
        vec![
            format!("--set=beacon.relays={}", relays.join(",")),
            format!("--set=beacon.chain_hash={}", self.hash()),
            format!("--set=beacon.public_key={}", self.public_key()),
            format!("--set=beacon.genesis_time={}", self.genesis_time),
            "--set=beacon.period=1s".to_owned(),
        ]
    }

    /// Advances the chain's clock. Call this before advancing the nodes' test clock by the same
    /// amount.
    pub(crate) fn advance(&self, seconds: u64) {
        self.ahead_seconds.fetch_add(seconds, Ordering::SeqCst);
    }

    pub(crate) fn set_late(&self, is_late: bool) {
        self.is_late.store(is_late, Ordering::SeqCst);
    }

    pub(crate) fn early_requests(&self) -> usize {
        self.early.load(Ordering::SeqCst)
    }

    /// Returns the chain's public key in hex.
    pub(crate) fn public_key(&self) -> String {
        hex::encode(self.key.sk_to_pk().compress())
    }

    /// Returns the chain hash, by which relays identify the chain, in hex.
    pub(crate) fn hash(&self) -> String {
        hex::encode(Sha256::digest(self.public_key()))
    }

    /// A round as an honest relay sends it: `round`, `randomness` and `signature`.
    pub(crate) fn round(&self, round: u64) -> Value {
        body(round, &self.sign(round).compress())
    }

    fn sign(&self, round: u64) -> Signature {
        self.key.sign(&Sha256::digest(round.to_be_bytes()), TAG, &[])
    }

    fn serve(&self, relay: Relay, mut stream: impl Read + Write) -> io::Result<()> {
        let lines = BufReader::new(&mut stream).lines().map_while(Result::ok);
        let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
        if relay == Relay::Silent {
            return io::copy(&mut stream, &mut io::sink()).map(drop);
        }
        let path = head.first().and_then(|line| line.split([' ', '?']).nth(1));
        let found = path.and_then(|path| self.get(relay, path));
        let (status, body) = found.map_or(("404 Not Found", String::new()), |it| ("200 OK", it));
        let head =
            format!("HTTP/1.1 {status}\r\nconnection: close\r\ncontent-type: application/json");
        stream.write_all(
            format!("{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).as_bytes(),
        )?;
        stream.flush()
    }

    fn get(&self, relay: Relay, path: &str) -> Option<String> {
        let now = now_seconds() + self.ahead_seconds.load(Ordering::SeqCst);
        let latest = now - self.genesis_time + 1;
        let round = match path.strip_prefix(&format!("/{}/", self.hash()))? {
            "info" => return Some(self.info().to_string()),
            "public/latest" => latest,
            other => other.strip_prefix("public/")?.parse().ok()?,
        };
        if round > latest {
            self.early.fetch_add(1, Ordering::SeqCst);
            return None;
        }
        match relay {
            Relay::Lying => Some(body(round, &self.sign(round - 1).compress()).to_string()),
            Relay::Uncompressed => Some(body(round, &self.sign(round).serialize()).to_string()),
            Relay::Bloated => Some(format!("{}{}", " ".repeat(1 << 20), self.round(round))),
            Relay::Honest | Relay::Silent => {
                (!self.is_late.load(Ordering::SeqCst)).then(|| self.round(round).to_string())
            }
        }
    }

    fn info(&self) -> Value {
        json!({
            "public_key": self.public_key(), "period": 1, "genesis_time": self.genesis_time,
            "hash": self.hash(), "groupHash": self.hash(),
            "schemeID": "bls-unchained-g1-rfc9380", "metadata": { "beaconID": "test" },
        })
    }
}

/// Serves each connection to a free port on a thread of its own; returns the URL.
fn listen(
    scheme: &str,
    serve: impl Fn(TcpStream) -> io::Result<()> + Clone + Send + 'static,
) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("{scheme}://{}", listener.local_addr().expect("its address"));
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let serve = serve.clone();
            // An error means that the client has left.
            std::thread::spawn(move || drop(serve(stream)));
        }
    });
    url
}

fn body(round: u64, signature: &[u8]) -> Value {
    let randomness = hex::encode(Sha256::digest(signature));
    json!({ "round": round, "randomness": randomness, "signature": hex::encode(signature) })
}

fn now_seconds() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("a clock").as_secs()
}
