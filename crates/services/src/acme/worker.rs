//! Keeps each node serving the DNS names and certificates that are stored in the replicated state.

use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::View as _;
use firstcome_domain::acme::{Acme, AcmeCertificate};
use firstcome_domain::shop_name::ShopNames;
use firstcome_raft::Node;
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use firstcome_secrets::seal::open_credentials;
use sha2::{Digest as _, Sha256};

use super::client::Client;
use super::options::Authority;
use super::orders::{CERTIFICATE, Orders};
use crate::certificate::{Certificates, Issued};
use crate::names::Site;

const PERIOD: Duration = Duration::from_millis(100);

/// Loads the stored DNS names into `site` at once. Returns a future that keeps this node's TLS
/// certificates for browsers up to date, and orders new ones while the node is the leader. The future
/// never completes.
pub(crate) fn keep_certificates(
    node: Node,
    keys: &Keys,
    Authority { directory, tls }: Authority,
    (site, certificates): (Arc<Site>, Arc<Certificates>),
) -> impl Future<Output = ()> + use<> {
    let keyring = KeyLoader::new(node.clone(), keys);
    // Load the stored DNS names before the ports open, or requests would be redirected to the outdated
    // name in the settings.
    follow_names(&node, &site);
    async move {
        let orders =
            Orders { node: &node, keyring: &keyring, site: &site, directory, client: Client(tls) };
        tokio::join!(follow(&node, &keyring, &site, &certificates), orders.run());
    }
}

/// Keeps the names and certificates that this node serves in sync with the replicated state.
/// Certificates are installed only once the keyring is loaded, and an unusable one is not tried
/// again until the stored certificates change. Never returns.
async fn follow(node: &Node, keyring: &KeyLoader, site: &Site, certificates: &Certificates) {
    let mut served: Vec<AcmeCertificate> = Vec::new();
    loop {
        if let Some(names) = follow_names(node, site) {
            let stored = || names.all.iter().filter_map(|it| it.certificate.as_ref());
            if !stored().eq(&served) && matches!(keyring.follow(), Ok(true)) {
                served = stored().cloned().collect();
                serve(&served, &keyring.keys(), certificates);
            }
        }
        node.pause(PERIOD, |_| false).await;
    }
}

/// Updates `site` with the shop's DNS names and ACME account thumbprint, and returns the names.
/// Without an account, a hash of the cluster's id stands in for the thumbprint. Returns `None` and
/// changes nothing if this node does not use ACME, or the state cannot be read.
fn follow_names(node: &Node, site: &Site) -> Option<Arc<ShopNames>> {
    let (names, acme) = node.read(|rows| (site.names(rows), rows.get::<Acme>(()))).ok()?;
    let thumbprint = acme.and_then(|it| Some(it.account.as_ref()?.thumbprint.clone()));
    // Reachability probes recognize this shop by the thumbprint of its ACME account. If there is no
    // account, as after a restore, use a hash of the cluster's id instead, which is also unique to this
    // shop.
    let of_cluster = || hex::encode(Sha256::digest(node.cluster_uuid()));
    names.inspect(|names| site.serve(names, thumbprint.unwrap_or_else(of_cluster)))
}

/// Decrypts the stored certificates, and installs them for new browser connections. Unusable
/// certificates are logged and skipped. If none is usable, the current ones stay in use.
fn serve(stored: &[AcmeCertificate], keys: &Keys, certificates: &Certificates) {
    let log = |why: &String| tracing::error!("a stored certificate cannot be used: {why}");
    let open = |it: &AcmeCertificate| {
        let pem = open_credentials(keys, CERTIFICATE, &it.sealed).unwrap_or_default();
        Issued::read(&pem, &it.name).inspect_err(log).ok()
    };
    let usable: Vec<Issued> = stored.iter().filter_map(open).collect();
    if !usable.is_empty() {
        drop(certificates.serve(usable).inspect_err(log));
    }
}
