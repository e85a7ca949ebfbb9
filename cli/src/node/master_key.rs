//! The master key of a node.

use std::path::Path;

use firstcome_config::Config;
use firstcome_secrets::keys::MasterKey;
use firstcome_terminal::credentials;
use firstcome_terminal::exit::ExitError;

/// Loads the master key from `node.master_key_file`, or else from the environment. Returns `None`
/// if neither is set.
pub(super) fn configured_key(config: &Config) -> Result<Option<MasterKey>, ExitError> {
    match config.settings.master_key_file() {
        Some(file) => credentials::load(file).map(Some),
        None => credentials::from_environment(),
    }
}

/// Loads the configured master key. If there is none, returns `None` for a single node, and fails
/// for a cluster of several nodes, which must share a key.
pub(super) fn shared_key(config: &Config) -> Result<Option<MasterKey>, ExitError> {
    let key = configured_key(config)?;
    if key.is_none() && config.settings.nodes.len() > 1 {
        return Err(ExitError::config(
            "all nodes of a cluster need the same master key: create it with `firstcome keys init \
             FILE`, copy it to every node, and set FIRSTCOME_MASTER_KEY_FILE=FILE",
        ));
    }
    Ok(key)
}

/// Loads `master.key` from a development node's data directory, generating the file on first use.
/// Logs a warning that the key is only for development.
pub(super) fn development_key(data_dir: &Path) -> anyhow::Result<MasterKey> {
    let file = data_dir.join("master.key");
    if !file.exists() {
        credentials::create_key_file(&file, &credentials::generate()?)?;
    }
    tracing::warn!(
        file = %file.display(),
        "using a DEVELOPMENT KEY: anyone who can read this file can sign tokens for any user. \
         Outside of development, run `firstcome keys init FILE` and set \
         FIRSTCOME_MASTER_KEY_FILE=FILE"
    );
    Ok(credentials::load(&file)?)
}
