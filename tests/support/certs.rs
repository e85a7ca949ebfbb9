//! Certificates for nodes.

use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::support::cluster::Cluster;
use crate::support::process::ok;

/// Creates a CA that is valid for `days` days, and issues a certificate to each stopped node.
pub(crate) fn certify_nodes(cluster: &mut Cluster, days: u16) {
    ok(cluster.directory(), &format!("certs init --days {days}"));
    for at in 0..cluster.nodes.len() {
        cluster.nodes[at].extra = certified(cluster.directory(), "certs", at + 1);
    }
}

/// Issues a certificate, and returns the arguments with which its node uses it.
pub(crate) fn certified(here: &Path, dir: &str, id: usize) -> Vec<String> {
    ok(here, &format!("certs issue --dir {dir} --node {id}"));
    let settings = peer_settings(&format!("{dir}/ca"), &format!("{dir}/node-{id}"));
    settings.split(' ').map(ToOwned::to_owned).collect()
}

/// The arguments with which a node uses these files for its peers.
pub(crate) fn peer_settings(ca: &str, own: &str) -> String {
    format!("--set=tls.ca={ca}.pem --set=tls.cert={own}.pem --set=tls.key={own}.key")
}

/// Encodes DER bytes as PEM.
pub(crate) fn pem(label: &str, der: &[u8]) -> String {
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", STANDARD.encode(der))
}
