//! The nodes that `cluster grow` has added to a local trial cluster.
//!
//! `cluster.toml` lists only the cluster's original nodes. Each added node has its own settings file,
//! and `cluster start` runs the node if that file exists.

use std::path::{Path, PathBuf};

use anyhow::Context as _;

use super::{FIRST_API_PORT, FIRST_PEER_PORT, entry};

/// The highest node number. It keeps the API ports below 8100, and the peer ports below 9110.
const NUMBER_MAX: u16 = 19;

/// Returns the name of node `number`, which counts from 1, and its API and peer ports.
pub(super) fn node(number: u16) -> (String, [u16; 2]) {
    (format!("n{number}"), [FIRST_API_PORT + number - 1, FIRST_PEER_PORT + number - 1])
}

/// Returns the path of an added node's settings.
pub(super) fn settings_of(root: &Path, name: &str) -> PathBuf {
    root.join(format!("{name}.toml"))
}

/// Adds a node to the trial cluster in `root` by writing its settings file, and returns its name and API
/// address. The `cluster start` process that runs this cluster then starts the node. Fails if one of the
/// node's ports is in use.
pub fn add_node(root: &Path) -> anyhow::Result<(String, String)> {
    let is_taken = |name: &str| root.join(name).exists() || settings_of(root, name).exists();
    let free = (1..=NUMBER_MAX).find(|number| !is_taken(&node(*number).0));
    let number = free.with_context(|| {
        format!(
            "this cluster has used all {NUMBER_MAX} node names: start a new one with another --dir"
        )
    })?;
    let (name, ports) = node(number);
    ports.into_iter().try_for_each(super::require_free)?;
    write_settings(root, number)?;
    Ok((name, format!("127.0.0.1:{}", ports[0])))
}

/// Writes the settings file of the added node `number`. It is a copy of `cluster.toml` that lists all
/// nodes up to this one, because the new node may join the cluster through any of them.
pub(super) fn write_settings(root: &Path, number: u16) -> anyhow::Result<()> {
    let shared = root.join("cluster.toml");
    let text = std::fs::read_to_string(&shared)
        .with_context(|| format!("cannot read {}", shared.display()))?;
    let (founders, rest) = text.split_once("\n]\n").context("cluster.toml has no list of nodes")?;
    let entries = (1..=number).map(node).map(|(name, ports)| entry(&name, ports));
    let later: String = entries.filter(|it| !text.contains(it)).collect();
    let note = "# Edit cluster.toml instead: each start copies it here.";
    let file = settings_of(root, &node(number).0);
    std::fs::write(&file, format!("{note}\n{founders}\n{later}]\n{rest}"))
        .with_context(|| format!("cannot write {}", file.display()))
}
