//! The algorithms of TLS between nodes.

use std::sync::Arc;

use tokio_rustls::rustls::crypto::{CryptoProvider, aws_lc_rs};

/// Returns the library's algorithms, with X25519 as the only key exchange. Every release supports it.
///
/// That keeps a handshake within small packets. With a post-quantum key share, a link that drops large
/// packets would accept no connection, and its fault could not be diagnosed.
pub(super) fn crypto_provider() -> Arc<CryptoProvider> {
    let kx_groups = vec![aws_lc_rs::kx_group::X25519];
    Arc::new(CryptoProvider { kx_groups, ..aws_lc_rs::default_provider() })
}
