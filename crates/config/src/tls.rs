//! The settings `tls.*`.

use std::path::PathBuf;

use firstcome_services::acme::AcmeOptions;
use firstcome_services::certificate::TlsFiles;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Tls {
    pub(super) insecure: bool,
    pub(super) behind_proxy: bool,
    pub(super) accept_master_key: bool,
    pub(super) peers: Paths,
    pub(super) api: Paths,
    pub(super) acme: AcmeOptions,
}

/// The paths of the TLS files for one listener. A path that is not set is empty.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Paths {
    pub(super) ca: String,
    pub(super) cert: String,
    pub(super) key: String,
}

impl Paths {
    /// Returns the TLS file paths with `{name}` replaced by `node`, so that nodes can share a
    /// settings file. Returns `None` if no path is set.
    pub(super) fn files(&self, node: &str) -> Option<TlsFiles> {
        let path = |text: &str| PathBuf::from(text.replace("{name}", node));
        (*self != Self::default()).then(|| TlsFiles {
            ca: (!self.ca.is_empty()).then(|| path(&self.ca)),
            cert: path(&self.cert),
            key: path(&self.key),
        })
    }
}

impl Tls {
    /// Returns the key of the first TLS setting that is missing, conflicting or ineffective, and
    /// the reason. Returns `None` if there is none.
    pub(super) fn contradiction(&self) -> Option<(&'static str, &'static str)> {
        if !self.acme.name.is_empty() && !self.api.cert.is_empty() {
            return Some(("tls.acme.name", "it excludes tls.api.cert: remove one of them"));
        }
        if let Some(wrong) = self.acme.contradiction() {
            return Some(wrong);
        }
        if !self.api.ca.is_empty() && self.api.cert.is_empty() {
            return Some(("tls.api.client_ca", "it needs tls.api.cert and tls.api.key"));
        }
        if self.peers == Paths::default() {
            let idle = ("tls.accept_master_key", "it has no effect without tls.cert");
            return self.accept_master_key.then_some(idle);
        }
        let Paths { ca, cert, key } = &self.peers;
        let all = [("tls.ca", ca), ("tls.cert", cert), ("tls.key", key)];
        let (missing, _) = all.into_iter().find(|(_, path)| path.is_empty())?;
        Some((missing, "set all of tls.ca, tls.cert and tls.key, or none"))
    }
}
