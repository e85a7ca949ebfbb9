//! The configuration, built from layers in which later ones override earlier ones. Each value is kept
//! with a record of where it came from.

use std::collections::BTreeMap;

use firstcome_services::issuer::IssuerOptions;
use firstcome_terminal::exit::ExitError;

use super::field::{Field, Raw};
use super::origin::Origin;
use super::settings::{NodeEntry, SETTINGS, Settings};
use super::value::quote;
use super::{issuer, keys, listeners};

/// Prefix of the environment variables that are settings: `FIRSTCOME_RAFT__HEARTBEAT`.
const VARIABLE_PREFIX: &str = "FIRSTCOME_";

/// One line of `serve --print-config`.
pub struct EffectiveSetting {
    /// The setting.
    pub key: String,
    /// The setting's value, in the TOML syntax of `cluster.toml`.
    pub value: String,
    /// Where the value came from.
    pub origin: Origin,
}

/// Settings and their origins.
#[derive(Clone, Debug, Default)]
pub struct Config {
    /// The values.
    pub settings: Settings,
    origins: BTreeMap<String, Origin>,
}

impl Config {
    /// Returns the settings that were set explicitly, even if to their default value.
    pub fn changed(&self) -> impl Iterator<Item = EffectiveSetting> {
        self.show().into_iter().filter(|shown| shown.origin != Origin::Default)
    }

    /// Returns the key and the path of each non-empty setting whose key ends in `_file`.
    pub fn files(&self) -> Vec<(&'static str, String)> {
        let mut settings = self.settings.clone();
        let all = SETTINGS.iter().filter(|setting| setting.key.ends_with("_file"));
        let named = all.filter_map(|setting| match (setting.field)(&mut settings) {
            Field::Text(path) if !path.is_empty() => Some((setting.key, path.clone())),
            _ => None,
        });
        named.collect()
    }

    /// Applies the settings among the environment variables; other variables are ignored.
    pub fn read_variables(
        &mut self,
        variables: impl Iterator<Item = (String, String)>,
    ) -> Result<(), ExitError> {
        for (name, value) in variables {
            let Some(path) = name.strip_prefix(VARIABLE_PREFIX).filter(|rest| rest.contains("__"))
            else {
                continue;
            };
            let path = path.to_lowercase().replace("__", ".");
            let origin = Origin::Variable(name.clone());
            self.put(&path, &Raw::Bare(&value), origin).map_err(|wrong| {
                ExitError::config(format!("environment variable {name}: {wrong}"))
            })?;
        }
        Ok(())
    }

    /// Applies a `--set` argument of the form `section.key=value`.
    pub fn set(&mut self, assignment: &str) -> Result<(), ExitError> {
        let Some((path, value)) = assignment.split_once('=') else {
            return Err(ExitError::config(format!("--set {assignment}: use section.key=value")));
        };
        self.argument("--set", &keys::in_lower_case(path.trim()), value.trim())
            .map_err(|stop| ExitError::config(format!("--set {assignment}: {}", stop.message)))
    }

    /// Sets the setting with the key `path` to `value`, and records the command line argument
    /// `name` as its origin.
    pub fn argument(
        &mut self,
        name: &'static str,
        path: &str,
        value: &str,
    ) -> Result<(), ExitError> {
        self.put(path, &Raw::Bare(value), Origin::Argument(name)).map_err(ExitError::config)
    }

    /// Fails on the first setting that is invalid or conflicts with another. Call this after the
    /// file, the environment and the arguments have been applied.
    pub fn check(&self) -> Result<(), ExitError> {
        let settings = &self.settings;
        let wrong = settings.contradiction().or_else(|| settings.mail().contradiction());
        let wrong = wrong.or_else(|| settings.payments().contradiction());
        let wrong = wrong.or_else(|| settings.beacon().contradiction());
        let Some((key, wrong)) = wrong.or_else(|| listeners::contradiction(settings)) else {
            return Ok(());
        };
        let origin = match self.origin(key) {
            Origin::Default => String::new(),
            origin => format!("{origin}: "),
        };
        Err(ExitError::config(format!("{origin}{key}: {wrong}")))
    }

    /// Returns every setting with its value in TOML syntax and its origin.
    pub fn show(&self) -> Vec<EffectiveSetting> {
        let mut settings = self.settings.clone();
        let mut lines = Vec::new();
        for node in &self.settings.nodes {
            let value = format!(
                "{{ name = {}, api = {}, peer = {}, zone = {} }}",
                quote(&node.name),
                quote(&node.api),
                quote(&node.peer),
                quote(&node.zone)
            );
            let key = "cluster.nodes".to_owned();
            lines.push(EffectiveSetting { origin: self.origin(&key), key, value });
        }
        for (name, address) in &self.settings.dial {
            let key = format!("network.dial.{name}");
            lines.push(EffectiveSetting { origin: self.origin(&key), key, value: quote(address) });
        }
        for issuer in &self.settings.issuers {
            let key = "auth.issuers".to_owned();
            lines.push(EffectiveSetting {
                origin: self.origin(&key),
                key,
                value: issuer::show(issuer),
            });
        }
        for setting in SETTINGS {
            let key = setting.key.to_owned();
            let value = (setting.field)(&mut settings).show();
            lines.push(EffectiveSetting { origin: self.origin(&key), key, value });
        }
        lines
    }

    /// Returns where the value of a setting came from.
    pub fn origin(&self, key: &str) -> Origin {
        self.origins.get(key).cloned().unwrap_or(Origin::Default)
    }

    /// Parses `raw` into the setting with the key `path`, and records its origin. Fails if the key
    /// is unknown or the value is invalid.
    pub(super) fn put(&mut self, path: &str, raw: &Raw<'_>, origin: Origin) -> Result<(), String> {
        if let Some(name) = path.strip_prefix("network.dial.") {
            let (Raw::Text(address) | Raw::Bare(address)) = raw else {
                return Err("expected \"host:port\" in quotes".to_owned());
            };
            self.settings.dial.insert(name.to_owned(), (*address).to_owned());
        } else {
            keys::check(path)?;
            let Some(setting) = SETTINGS.iter().find(|setting| setting.key == path) else {
                return Err(format!("{path} can only be set in the file"));
            };
            (setting.field)(&mut self.settings)
                .put(raw)
                .map_err(|wrong| format!("{path}: {wrong}"))?;
        }
        self.origins.insert(path.to_owned(), origin);
        Ok(())
    }

    /// Adds an entry to `cluster.nodes`. Fails if another one has the same name.
    pub(super) fn add_node(&mut self, entry: NodeEntry, origin: Origin) -> Result<(), String> {
        if self.settings.nodes.iter().any(|other| other.name == entry.name) {
            return Err(format!("two nodes are named {:?}", entry.name));
        }
        self.settings.nodes.push(entry);
        self.origins.insert("cluster.nodes".to_owned(), origin);
        Ok(())
    }
    /// Adds an entry to `auth.issuers`. Fails if another one has the same issuer, or the list is
    /// full.
    pub(super) fn add_issuer(
        &mut self,
        entry: IssuerOptions,
        origin: Origin,
    ) -> Result<(), String> {
        if let Some(wrong) = issuer::conflict(&self.settings.issuers, &entry) {
            return Err(wrong);
        }
        self.settings.issuers.push(entry);
        self.origins.insert("auth.issuers".to_owned(), origin);
        Ok(())
    }
}
