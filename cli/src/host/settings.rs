//! The `cluster.toml` of one host, and the part of it that all hosts share.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use firstcome_config::settings::Settings;
use firstcome_config::value::quote;
use firstcome_config::{Config, EffectiveSetting};
use firstcome_input::secret;
use firstcome_services::join::SettingsSource;
use firstcome_services::names::{BrowserPorts, Site};
use firstcome_terminal::exit::ExitError;
use serde::{Deserialize, Serialize};

/// The default API and peer ports. Other commands connect to these unless told otherwise.
pub(crate) const API_PORT: u16 = 7400;
pub(crate) const PEER_PORT: u16 = 7410;

pub(crate) const KEY_FILE: &str = "master.key";
/// `SYSTEM_BACKUPS` is the default backup directory of a system-wide installation. An installation with
/// `--dir` uses `BACKUP_DIR` inside its own directory instead.
pub(crate) const SYSTEM_BACKUPS: &str = "/var/backups/firstcome";
pub(crate) const BACKUP_DIR: &str = "backups";
/// How long a host keeps its backups.
const RETENTION_DAYS: u64 = 14;
const HEAD: &str = "\
# The settings of this host. After a change, restart its node; a host that joins later gets them too.
# {dir} is the directory of this file. To see every setting, add --print-config to `serve`.
";
/// The prefixes of the setting keys that are specific to one host.
const OWN: [&str; 5] =
    ["node.name", "node.data_dir", "node.master_key_file", "node.listen.", "network.dial."];

/// The settings of a `cluster.toml` except the list of nodes, with the contents of the files that they
/// refer to.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct SettingsFile {
    /// The TOML text of each value, by key.
    values: BTreeMap<String, String>,
    /// The content of each file beside `cluster.toml`, by file name.
    pub(crate) files: BTreeMap<String, String>,
}

/// Returns the node's HTTPS and HTTP ports for browsers; `None` if it has no HTTPS listener.
pub(crate) fn browser_ports(settings: &Settings) -> Option<BrowserPorts> {
    let port = |address: Option<&str>| address?.rsplit_once(':')?.1.parse().ok();
    Some(BrowserPorts { https: port(settings.https_listen())?, http: port(settings.http_listen()) })
}

/// The node of this host.
pub(crate) struct OwnNode<'a> {
    pub(crate) name: &'a str,
    pub(crate) address: IpAddr,
    pub(crate) api_port: u16,
    pub(crate) peer_port: u16,
    pub(crate) browsers: Option<BrowserPorts>,
}

pub(crate) fn parse_address(text: &str) -> Result<IpAddr, &'static str> {
    let address = text.trim().trim_matches(['[', ']']).parse::<IpAddr>().ok();
    let address = address.filter(|it| !it.is_unspecified() && !it.is_multicast());
    address.ok_or("use the IP address of this host, such as 203.0.113.1, without a port")
}

/// Returns the `ip:port` to listen on. If `address` is a loopback address, it is used as it is, so that
/// several nodes can share a machine. Otherwise the IP is `[::]` (all interfaces), because `address` may
/// be a public address that is only forwarded to this machine.
pub(crate) fn listening_at(address: Option<IpAddr>, port: u16) -> String {
    let ip = address.filter(IpAddr::is_loopback).unwrap_or(Ipv6Addr::UNSPECIFIED.into());
    SocketAddr::new(ip, port).to_string()
}

impl SettingsFile {
    /// Collects the explicitly set settings, and the contents of the files that they name. `known`
    /// supplies the text of a file that is not on disk.
    pub(crate) fn of(
        config: &Config,
        known: impl Fn(&str) -> Option<String>,
    ) -> Result<Self, ExitError> {
        let mut all = Self::default();
        let mut issuers = Vec::new();
        for EffectiveSetting { key, value, .. } in config.changed() {
            match key.as_str() {
                "cluster.nodes" => {}
                "auth.issuers" => issuers.push(value),
                _ => drop(all.values.insert(key, value)),
            }
        }
        if !issuers.is_empty() {
            all.values.insert("auth.issuers".to_owned(), format!("[{}]", issuers.join(", ")));
        }
        for (key, path) in config.files().into_iter().filter(|(key, _)| !is_host_specific(key)) {
            let read = if key.ends_with("ca_file") { secret::read_pem } else { secret::read_file };
            let read = || read(Path::new(&path)).map(|text| text.as_str().to_owned());
            let text = known(&path).map_or_else(read, Ok);
            let text =
                text.map_err(|why| ExitError::config(format!("{key}: cannot read {path}: {why}")))?;
            let name = key.trim_end_matches("_file");
            all.files.insert(name.to_owned(), text);
            all.set(key, &format!("{{dir}}/{name}"));
        }
        Ok(all)
    }

    /// Returns the explicitly set settings that other hosts share with this one, and the files that
    /// they name. The list of nodes, host-specific settings and the default backup settings are
    /// left out.
    pub(crate) fn shared(config: &Config) -> Result<Self, ExitError> {
        let mut all = Self::of(config, |_| None)?;
        let backups = config.settings.backups();
        let beside_key = config.settings.master_key_file().map(|it| it.with_file_name(BACKUP_DIR));
        let is_usual_dir = backups.dir == SYSTEM_BACKUPS || beside_key == Some(backups.dir.into());
        all.retain(|key| match key {
            "backup.dir" => !is_usual_dir,
            "backup.retention" => backups.retention != Duration::from_hours(24 * RETENTION_DAYS),
            _ => !is_host_specific(key),
        });
        Ok(all)
    }

    /// Returns a closure that produces the shared settings for a joining host, with the shop's
    /// current name and URL.
    pub(crate) fn for_joining_hosts(config: Config, site: Arc<Site>) -> SettingsSource {
        Box::new(move || {
            let mut all = Self::shared(&config).map_err(|why| why.message)?.with_repair();
            if let Some((name, url)) = site.address().zip(site.url()) {
                all.rename(&name, &url);
            }
            serde_json::to_value(all).map_err(|why| why.to_string())
        })
    }

    /// Sets `tls.acme.name` to `name`, and `setup.url` to `url`. Each of the two is changed only if it
    /// already has a non-empty value.
    pub(crate) fn rename(&mut self, name: &str, url: &str) {
        for (key, value) in [("tls.acme.name", name), ("setup.url", url)] {
            if self.get(key).is_some_and(|it| !it.is_empty()) {
                self.set(key, value);
            }
        }
    }

    /// Keeps only the settings whose keys satisfy `is_kept`, and the files that they name.
    pub(crate) fn retain(&mut self, is_kept: impl Fn(&str) -> bool) {
        self.values.retain(|key, _| is_kept(key));
        self.files.retain(|name, _| is_kept(&format!("{name}_file")));
    }

    /// Returns the value of a plain text setting, such as a name or a URL, without its quotes.
    /// Returns `None` if `key` is not set here, even if it has a default.
    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        Some(self.values.get(key)?.trim_matches('"'))
    }

    /// Adds default backup settings, without overriding existing ones: the retention period and,
    /// unless an S3 bucket is set, `dir` as the directory for scheduled backups.
    pub(crate) fn with_backups(self, dir: &str) -> Self {
        let mut usual = Self::default();
        if self.get("backup.s3.url").is_none_or(str::is_empty) {
            usual.set("backup.dir", dir);
        }
        usual.set("backup.retention", &format!("{RETENTION_DAYS}d"));
        self.over(usual)
    }

    /// Turns `storage.repair` on unless it is already set.
    pub(crate) fn with_repair(mut self) -> Self {
        self.values.entry("storage.repair".to_owned()).or_insert_with(|| true.to_string());
        self
    }

    /// Compares the settings in `self` with `config`, and returns the key of the first one that differs,
    /// or `None` if all match. Secret and certificate files are compared by their trimmed contents.
    /// `dir` is the directory of the file that `config` was read from.
    pub(crate) fn first_difference(
        &self,
        config: &Config,
        dir: &Path,
    ) -> Result<Option<String>, ExitError> {
        let current = config.show();
        let files = Self::of(config, |_| None)?.files;
        let differs = |(key, value): &(&String, &String)| {
            let name = key.trim_end_matches("_file");
            if let Some(text) = self.files.get(name) {
                return files.get(name).map(|it| it.trim()) != Some(text.trim());
            }
            let value = value.replacen("{dir}", &dir.to_string_lossy(), 1);
            !current.iter().any(|it| it.key == **key && it.value == value)
        };
        Ok(self.values.iter().find(differs).map(|(key, _)| key.clone()))
    }

    /// Merges these settings over `below`. On a conflict, `self` wins.
    pub(crate) fn over(self, mut below: Self) -> Self {
        below.values.extend(self.values);
        below.files.extend(self.files);
        below
    }

    pub(crate) fn set(&mut self, key: &str, text: &str) {
        self.values.insert(key.to_owned(), quote(text));
    }

    /// Renders `cluster.toml` for this host's node, `own`. `others` holds the name, REST address and
    /// peer address of each other cluster member, and `data` is the parent of the data directory. If the
    /// node has separate ports for browsers, its API port listens only on loopback. Settings in `self`
    /// override those derived from `own` and `data`.
    pub(crate) fn text(&self, own: &OwnNode<'_>, others: &[[String; 3]], data: &str) -> String {
        let OwnNode { name, address, api_port, peer_port, browsers } = *own;
        let at = |port| SocketAddr::new(address, port).to_string();
        let mut host = Self::default();
        host.set("node.name", name);
        host.set("node.data_dir", &format!("{data}/{{name}}"));
        host.set("node.master_key_file", &format!("{{dir}}/{KEY_FILE}"));
        host.set("node.listen.peer", &listening_at(Some(address), peer_port));
        if let Some(BrowserPorts { https, http }) = browsers {
            let local = if address.is_loopback() { address } else { Ipv4Addr::LOCALHOST.into() };
            host.set("node.listen.api", &listening_at(Some(local), api_port));
            host.set("node.listen.https", &listening_at(Some(address), https));
            if let Some(http) = http {
                host.set("node.listen.http", &listening_at(Some(address), http));
            }
        } else {
            host.set("node.listen.api", &listening_at(Some(address), api_port));
        }
        let entry = [name.to_owned(), at(browsers.map_or(api_port, |it| it.https)), at(peer_port)];
        let mut lines = vec![HEAD.to_owned(), "cluster.nodes = [".to_owned()];
        lines.extend(others.iter().chain([&entry]).map(|entry| {
            let [name, api, peer] = entry.each_ref().map(|it| quote(it));
            format!("  {{ name = {name}, api = {api}, peer = {peer} }},")
        }));
        lines.push("]\n".to_owned());
        lines
            .extend(self.clone().over(host).values.iter().map(|(key, it)| format!("{key} = {it}")));
        lines.join("\n") + "\n"
    }
}

/// Returns whether a setting is specific to one host: the node's name, data directory or master key
/// file, or a key under `node.listen` or `network.dial`.
fn is_host_specific(key: &str) -> bool {
    OWN.iter().any(|start| key.starts_with(start))
}
