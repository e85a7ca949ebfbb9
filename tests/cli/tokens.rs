//! Tests tokens from a shop's own issuer: the Rust recipe in docs/integrate/tokens.md, and key
//! rotation.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::sync::{Arc, Mutex};

use rcgen::CertifiedKey;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::{ServerConfig, ServerConnection, StreamOwned};

use crate::support::certs::pem;
use crate::support::issuer::{MASTER_KEY, NODE, SERVE, Shop, settings};
use crate::support::process::{code, firstcome, stderr};

#[path = "../../docs/integrate/tokens/rust.rs"]
#[expect(unreachable_pub, dead_code, reason = "a program for readers, shown as it is")]
mod recipe;

/// An HTTPS server on loopback that answers every request with a key set.
struct KeyServer {
    port: u16,
    set: Arc<Mutex<Option<String>>>,
}

impl KeyServer {
    /// Writes the certificate that a client must trust to `authorities`.
    fn start(authorities: &Path, set: String) -> Self {
        let CertifiedKey { cert, signing_key } =
            rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("a certificate");
        std::fs::write(authorities, pem("CERTIFICATE", cert.der())).expect("the certificate");
        let key = PrivateKeyDer::try_from(signing_key.serialize_der()).expect("a key");
        let provider = Arc::new(aws_lc_rs::default_provider());
        let config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .expect("versions")
            .with_no_client_auth()
            .with_single_cert(vec![cert.der().clone()], key)
            .expect("a key that fits");
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let port = listener.local_addr().expect("its address").port();
        let set = Arc::new(Mutex::new(Some(set)));
        let config = Arc::new(config);
        let shared = Arc::clone(&set);
        std::thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                let set = shared.lock().expect("the key set").clone();
                // Errors are ignored, since the client may disconnect. Without a key set, the
                // server closes the connection.
                drop(set.map(|set| Self::answer(&config, stream, &set)));
            }
        });
        Self { port, set }
    }

    fn answer(config: &Arc<ServerConfig>, stream: TcpStream, set: &str) -> std::io::Result<()> {
        let session = ServerConnection::new(Arc::clone(config)).map_err(std::io::Error::other)?;
        let mut stream = BufReader::new(StreamOwned::new(session, stream));
        let mut line = String::new();
        while stream.read_line(&mut line)? > "\r\n".len() {
            line.clear();
        }
        let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", set.len());
        stream.get_mut().write_all(format!("{head}{set}").as_bytes())?;
        stream.get_mut().flush()
    }

    /// Makes the server close every connection without a response from now on.
    fn break_down(&self) {
        *self.set.lock().expect("the key set") = None;
    }
}

#[test]
fn a_token_signed_by_the_documented_rust_example_is_accepted() {
    let here = tempfile::tempdir().unwrap();
    recipe::keys(here.path()).unwrap();
    let shop = Shop::open(here.path(), "ES256");
    shop.accepts_as_alice(&recipe::token(here.path(), "alice").unwrap());
}

#[test]
fn a_node_picks_up_new_keys_in_the_jwks_file_without_a_restart() {
    let here = tempfile::tempdir().unwrap();
    recipe::keys(here.path()).unwrap();
    let old = recipe::token(here.path(), "alice").unwrap();
    let shop = Shop::open(here.path(), "ES256");
    assert_eq!(shop.orders(&old).status, 200);

    std::fs::remove_file(here.path().join("shop.der")).unwrap();
    recipe::keys(here.path()).unwrap();
    let new = recipe::token(here.path(), "alice").unwrap();
    shop.comes_to_accept(&new);
    assert_eq!(shop.orders(&old).status, 401, "the old key has gone");
}

#[test]
fn a_node_refuses_to_start_with_a_missing_invalid_or_empty_jwks_file() {
    let here = tempfile::tempdir().unwrap();
    let text = format!("{NODE}{}", settings("ES256"));
    std::fs::write(here.path().join("c.toml"), text).unwrap();
    for (keys, expected) in [
        (None, "cannot read jwks.json: No such file"),
        (Some("<html>"), "jwks.json: it is not a JSON Web Key Set"),
        (Some("{\"keys\": []}"), "none of its 0 keys can verify ES256"),
    ] {
        if let Some(text) = keys {
            std::fs::write(here.path().join("jwks.json"), text).unwrap();
        }
        let output = firstcome(here.path(), SERVE).env("FIRSTCOME_MASTER_KEY", MASTER_KEY).output();
        let output = output.expect("the program starts");
        assert_eq!(code(&output), 78, "{}", stderr(&output));
        assert!(stderr(&output).contains(expected), "{}", stderr(&output));
        assert!(!here.path().join("data").exists(), "a refused start must leave no files");
    }
}

#[test]
fn keys_fetched_from_a_url_still_work_after_a_restart_while_its_server_is_down() {
    let here = tempfile::tempdir().unwrap();
    recipe::keys(here.path()).unwrap();
    let token = recipe::token(here.path(), "alice").unwrap();
    let set = std::fs::read_to_string(here.path().join("jwks.json")).unwrap();
    let authorities = here.path().join("authorities.pem");
    let server = KeyServer::start(&authorities, set);
    let settings = format!(
        "auth.issuers = [{{ issuer = \"https://shop.example\", audience = \"firstcome\", \
         algorithms = [\"ES256\"], jwks_url = \"https://localhost:{}/keys\", \
         jwks_private = true }}]\n",
        server.port
    );
    let shop = Shop::start(here.path(), &settings, Some(&authorities));
    shop.comes_to_accept(&token);
    drop(shop);

    server.break_down();
    let shop = Shop::start(here.path(), &settings, Some(&authorities));
    shop.comes_to_accept(&token);
    let unknown = format!("{}x", &token[..token.len() - 8]);
    assert_eq!(shop.orders(&unknown).status, 401);
}

#[test]
fn a_node_with_an_https_jwks_url_refuses_to_start_without_ca_certificates() {
    let here = tempfile::tempdir().unwrap();
    let none = here.path().join("none.pem");
    std::fs::write(&none, "").unwrap();
    let settings = "auth.issuers = [{ issuer = \"a\", audience = \"b\", \
                    algorithms = [\"ES256\"], jwks_url = \"https://shop.example/keys\" }]\n";
    std::fs::write(here.path().join("c.toml"), format!("{NODE}{settings}")).unwrap();
    let mut command = firstcome(here.path(), SERVE);
    command.env("FIRSTCOME_MASTER_KEY", MASTER_KEY).env("SSL_CERT_FILE", &none);
    let output = command.env("SSL_CERT_DIR", here.path()).output().expect("the program starts");
    assert_eq!(code(&output), 78, "{}", stderr(&output));
    assert!(stderr(&output).contains("ca-certificates"), "{}", stderr(&output));
}
