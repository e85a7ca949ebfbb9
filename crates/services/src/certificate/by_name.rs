//! The certificates from ACME. A browser gets the one for the name that it asks for.

use std::sync::Arc;

use firstcome_raft::CertificateInfo;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert, WebPkiClientVerifier};
use tokio_rustls::rustls::sign::CertifiedKey;

use super::files::{Issued, server_config};

/// The certificates that a node shows to browsers.
#[derive(Debug)]
pub(super) struct BrowserCertificates {
    pub(super) config: Arc<ServerConfig>,
    pub(super) infos: Vec<CertificateInfo>,
}

impl BrowserCertificates {
    /// Indexes the certificates by name. A client that asks for no name, or for an unknown one,
    /// gets the first certificate. Fails if no key for session tickets can be generated.
    pub(super) fn new(all: Vec<Issued>) -> Result<Self, String> {
        let infos = all.iter().map(|it| it.info.clone()).collect();
        let config = server_config(Arc::new(ByName(all)), WebPkiClientVerifier::no_client_auth())?;
        Ok(Self { config, infos })
    }
}

#[derive(Debug)]
struct ByName(Vec<Issued>);

impl ResolvesServerCert for ByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let wanted = hello.server_name().unwrap_or_default();
        let found = self.0.iter().find(|it| it.name.eq_ignore_ascii_case(wanted));
        found.or_else(|| self.0.first()).map(|it| Arc::clone(&it.key))
    }
}
