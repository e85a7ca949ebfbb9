//! TLS towards clients: the certificate of a node, read again when its files change.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::Millis;
use firstcome_raft::Node;
use parking_lot::RwLock;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::pem::{self, PemObject as _};
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert};
use tokio_rustls::rustls::sign::CertifiedKey;
use tokio_rustls::rustls::{self, ServerConfig};
use yasna::tags::TAG_UTCTIME;
use yasna::{ASN1Error, ASN1ErrorKind, ASN1Result};

use crate::keys::{KeyError, read_secret_file};

/// How often a node looks whether its files have changed.
const LOOK_PERIOD: Duration = Duration::from_secs(2);

/// Why a certificate cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    /// The file of the certificate.
    #[error("no certificate can be read from {path}")]
    Certificate {
        /// Which file.
        path: PathBuf,
        /// Why not.
        #[source]
        source: pem::Error,
    },
    /// The file of the key cannot be read.
    #[error(transparent)]
    KeyFile(#[from] KeyError),
    /// The file of the key has none.
    #[error("no private key can be read from {path}")]
    Key {
        /// Which file.
        path: PathBuf,
        /// Why not.
        #[source]
        source: pem::Error,
    },
    /// They do not belong together.
    #[error("the private key is not that of the certificate")]
    Pair(#[source] rustls::Error),
}

/// The certificate that clients see, and the key for it.
#[derive(Debug)]
pub struct Certificate {
    chain_file: PathBuf,
    key_file: PathBuf,
    /// When the files had last changed before they were first read.
    loaded: ChangedAt,
    current: RwLock<Arc<CertifiedKey>>,
}

impl Certificate {
    /// Reads both files, in PEM. The first certificate is that of the node; those that lead to its
    /// authority follow. Only the process may have access to the key.
    pub fn load(chain_file: &Path, key_file: &Path) -> Result<Self, CertificateError> {
        let loaded = changed_at([chain_file, key_file]);
        let current = RwLock::new(Arc::new(read(chain_file, key_file)?));
        let (chain_file, key_file) = (chain_file.to_owned(), key_file.to_owned());
        Ok(Self { chain_file, key_file, loaded, current })
    }

    /// Reads the files again whenever they change, for as long as the node runs. Files that cannot be
    /// used change nothing: one may have been written before the other.
    pub async fn keep_current(&self, node: &Node) {
        let mut seen = self.loaded;
        loop {
            let expires_at = self.current.read().cert.first().and_then(|own| expires_at(own).ok());
            node.note(|notes| notes.certificate_expires_at = expires_at);
            tokio::time::sleep(LOOK_PERIOD).await;
            let now = changed_at([&self.chain_file, &self.key_file]);
            if now == seen {
                continue;
            }
            match read(&self.chain_file, &self.key_file) {
                Ok(read) => {
                    *self.current.write() = Arc::new(read);
                    tracing::info!("clients see the new certificate");
                }
                Err(error) => {
                    let error = with_causes(&error);
                    tracing::warn!(%error, "the new certificate cannot be used; the old one stays");
                }
            }
            seen = now;
        }
    }

    /// What speaks TLS 1.2 and 1.3 with clients in its name.
    pub(crate) fn acceptor(self: &Arc<Self>) -> TlsAcceptor {
        let mut config =
            ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
                .with_safe_default_protocol_versions()
                .expect("the provider has the default versions")
                .with_no_client_auth()
                .with_cert_resolver(Arc::new(Current(Arc::clone(self))));
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        TlsAcceptor::from(Arc::new(config))
    }
}

/// Seconds and nanoseconds of the last change of each file, to compare.
type ChangedAt = [Option<(i64, i64)>; 2];

fn changed_at(files: [&Path; 2]) -> ChangedAt {
    files.map(|path| std::fs::metadata(path).map(|file| (file.ctime(), file.ctime_nsec())).ok())
}

/// `tbsCertificate.validity.notAfter` of a version 3 certificate (RFC 5280, section 4.1).
fn expires_at(certificate: &[u8]) -> ASN1Result<Millis> {
    let field = |sequence: &[u8], place| {
        #[expect(clippy::redundant_closure_for_method_calls, reason = "needed for its lifetimes")]
        let fields =
            yasna::parse_der(sequence, |all| all.collect_sequence_of(|one| one.read_der()))?;
        fields.into_iter().nth(place).ok_or(ASN1Error::new(ASN1ErrorKind::Eof))
    };
    let not_after = field(&field(&field(certificate, 0)?, 4)?, 1)?;
    yasna::parse_der(&not_after, |time| {
        let at = if time.lookahead_tag()? == TAG_UTCTIME {
            *time.read_utctime()?.datetime()
        } else {
            *time.read_generalized_time()?.datetime()
        };
        Ok(Millis::new(at.unix_timestamp() * 1000))
    })
}

/// An error with its causes.
fn with_causes(error: &dyn std::error::Error) -> String {
    std::iter::successors(error.source(), |cause| cause.source())
        .fold(error.to_string(), |text, cause| format!("{text}: {cause}"))
}

fn read(chain_file: &Path, key_file: &Path) -> Result<CertifiedKey, CertificateError> {
    let unreadable = |source| CertificateError::Certificate { path: chain_file.to_owned(), source };
    let chain: Vec<CertificateDer<'static>> = CertificateDer::pem_file_iter(chain_file)
        .map_err(unreadable)?
        .collect::<Result<_, _>>()
        .map_err(unreadable)?;
    if chain.is_empty() {
        return Err(unreadable(pem::Error::NoItemsFound));
    }
    let key = PrivateKeyDer::from_pem_slice(read_secret_file(key_file)?.as_bytes());
    let key = key.map_err(|source| CertificateError::Key { path: key_file.to_owned(), source })?;
    CertifiedKey::from_der(chain, key, &aws_lc_rs::default_provider())
        .map_err(CertificateError::Pair)
}

#[derive(Debug)]
struct Current(Arc<Certificate>);

impl ResolvesServerCert for Current {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.0.current.read()))
    }
}
