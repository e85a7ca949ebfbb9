//! The host settings that are attached to each backup, so that `init --from` can restore without the old
//! `cluster.toml`.
//!
//! These are the same settings that `join` gives a new host, including the secrets that they refer to.
//! In the backup, they are encrypted with the master key. This JSON is a stored format, so a new field
//! needs a default.

use firstcome_config::Config;
use firstcome_raft::BackupAttachment;
use firstcome_services::names::BrowserPorts;
use serde::{Deserialize, Serialize};

use super::settings::{SettingsFile, browser_ports};

#[derive(Serialize, Deserialize)]
pub(crate) struct SavedHost {
    pub(crate) settings: SettingsFile,
    pub(crate) ports: Option<BrowserPorts>,
}

impl SavedHost {
    /// Serializes the host's shared settings, the contents of the secret files that they name, and
    /// its ports for browsers, to be attached to its backups. Logs a warning and returns `None` if
    /// such a file cannot be read.
    pub(crate) fn attachment(config: &Config) -> Option<BackupAttachment> {
        let settings = SettingsFile::shared(config).inspect_err(|why| {
            tracing::warn!("backups will lack the settings of this host: {}", why.message);
        });
        let saved = Self { settings: settings.ok()?, ports: browser_ports(&config.settings) };
        Some(BackupAttachment(serde_json::to_vec(&saved).ok()?.into()))
    }
}
