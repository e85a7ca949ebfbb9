//! TLS certificates for connections between nodes, created with the product's `certs` commands.

use std::fs;
use std::path::{Path, PathBuf};

use super::Cluster;

/// One certificate authority of a run.
#[derive(Clone, Debug)]
pub struct Authority {
    /// The directory from which the nodes read their certificates.
    shared: PathBuf,
    /// The authority's own files.
    own: PathBuf,
}

/// The settings that make nodes use the certificates of a run.
pub fn settings(run: &Path) -> [String; 3] {
    [("ca", "ca.pem"), ("cert", "{name}.pem"), ("key", "{name}.key")]
        .map(|(key, file)| format!("tls.{key}={}/certs/{file}", run.display()))
}

impl Authority {
    /// Creates an authority that no node trusts yet.
    pub fn create(cluster: &Cluster, run: &Path) -> anyhow::Result<Self> {
        let shared = run.join("certs");
        fs::create_dir_all(&shared)?;
        let own = shared.join(format!("authority-{}", fs::read_dir(&shared)?.count()));
        cluster.run(&["certs", "init", "--dir", &own.to_string_lossy()])?;
        Ok(Self { shared, own })
    }

    /// Makes the nodes trust this authority, and at most one other.
    pub fn trust(&self, other: Option<&Self>) -> anyhow::Result<()> {
        let files = other.into_iter().chain([self]).map(|it| it.own.join("ca.pem"));
        let pem: String = files.map(fs::read_to_string).collect::<Result<_, _>>()?;
        Ok(fs::write(self.shared.join("ca.pem"), pem)?)
    }

    /// Gives a node a certificate for this member id.
    pub fn issue(&self, cluster: &Cluster, at: usize, id: u64) -> anyhow::Result<()> {
        let dir = self.own.to_string_lossy();
        cluster.run(&["certs", "issue", "--dir", &dir, "--node", &id.to_string()])?;
        for extension in ["pem", "key"] {
            let to = self.shared.join(&cluster.node(at)?.name).with_extension(extension);
            fs::rename(self.own.join(format!("node-{id}.{extension}")), to)?;
        }
        Ok(())
    }
}
