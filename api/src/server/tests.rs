//! Tests of the accept loop, on loopback.

use tokio::io::AsyncReadExt as _;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::server::ResolvesServerCertUsingSni;

use super::*;
use crate::limit::connections::SPARE_SLOTS;

fn acceptor_without_certificates() -> TlsAcceptor {
    let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(ResolvesServerCertUsingSni::new()));
    TlsAcceptor::from(Arc::new(config))
}

/// Sends something that is not TLS, and checks whether the node responds with a TLS alert.
async fn is_served(client: &mut TcpStream) -> bool {
    const ALERT: u8 = 21;
    client.write_all(b"hello").await.unwrap();
    client.read_u8().await.is_ok_and(|record| record == ALERT)
}

/// Regression test: a node with no free slot silently closed new TLS connections, which browsers
/// show as an error page.
#[tokio::test]
async fn a_tls_connection_waits_while_all_slots_and_spare_slots_are_taken() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let mut clients = Vec::new();
    for _ in 0..=SPARE_SLOTS {
        clients.push(TcpStream::connect(address).await.unwrap());
    }
    let mut one_too_many = TcpStream::connect(address).await.unwrap();

    let slots = ApiOptions { max_connections: 1, ..ApiOptions::default() }.slots();
    let tls = || Some(acceptor_without_certificates());
    let gate = axum::Router::new().into();
    let server = accept_all(listener, gate, slots, &tls, Box::pin(std::future::pending()));
    let check = async {
        // The failed handshake frees a spare slot.
        assert!(is_served(clients.last_mut().unwrap()).await);
        assert!(is_served(&mut one_too_many).await);
    };
    tokio::select! {
        ended = server => panic!("{ended:?}"),
        () = check => {}
    }
}
