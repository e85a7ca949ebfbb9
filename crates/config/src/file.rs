//! `cluster.toml`: parses it into the configuration. Every error names the file and line.

use std::collections::BTreeSet;
use std::path::Path;

use firstcome_input::{blank, text};
use firstcome_terminal::exit::ExitError;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::field::Raw;
use super::layers::Config;
use super::origin::Origin;
use super::settings::NodeEntry;
use super::{issuer, keys};

/// The size limit for `cluster.toml`, far above what all settings with their comments need.
const BYTES_MAX: usize = 1 << 20;

impl Config {
    /// Reads `cluster.toml`, in whichever encoding and with whichever line ends it was saved. Fails
    /// on the first wrong key or value, with its line.
    pub fn read_file(&mut self, path: &Path) -> Result<(), ExitError> {
        let saved = text::read_file(path, BYTES_MAX).map_err(|error| {
            ExitError::config(format!("cannot read {}: {error}", path.display()))
        })?;
        self.read_text(path, &text::lines(&saved).collect::<Vec<_>>().join("\n"))
    }

    /// Parses the text of a `cluster.toml`, and applies its settings. `path` is not read: it is
    /// used in messages and to expand `{dir}`.
    pub fn read_text(&mut self, path: &Path, text: &str) -> Result<(), ExitError> {
        File::read(path, text, self)
    }
}

/// A file being read into a configuration.
struct File<'a> {
    path: &'a Path,
    text: &'a str,
    config: &'a mut Config,
}

impl<'a> File<'a> {
    /// Parses the TOML `text` of the file at `path`, and applies its settings to `config`. Stops at
    /// the first error.
    fn read(path: &'a Path, text: &'a str, config: &'a mut Config) -> Result<(), ExitError> {
        let table = match DeTable::parse(text) {
            Ok(table) => table,
            Err(error) => {
                let at = error.span().map_or(0, |span| span.start);
                let line = line_of(text, at);
                let path = path.display();
                // The error's own display quotes the line, which may hold a secret.
                return Err(ExitError::config(format!("{path}:{line}: {}", error.message())));
            }
        };
        File { path, text, config }.section("", table.get_ref())
    }

    /// Applies the settings in a TOML table and its subtables. `above` is the table's dotted path.
    fn section(&mut self, above: &str, table: &DeTable<'_>) -> Result<(), ExitError> {
        self.require_distinct(table)?;
        // Process the keys in file order, so that the error reported is the first one in the file.
        let mut entries: Vec<_> = table.iter().collect();
        entries.sort_by_key(|(key, _)| key.span().start);
        for (key, value) in entries {
            let name = key.get_ref();
            let path = if above.is_empty() { name.to_string() } else { format!("{above}.{name}") };
            let path = keys::in_lower_case(&path);
            let at = key.span().start;
            match (path.as_str(), value.get_ref()) {
                ("cluster.nodes", DeValue::Array(nodes)) => {
                    let origin = Origin::File(self.path.to_owned(), line_of(self.text, at));
                    for node in nodes {
                        self.node(node, &origin)?;
                    }
                }
                ("auth.issuers", DeValue::Array(issuers)) => {
                    let origin = Origin::File(self.path.to_owned(), line_of(self.text, at));
                    for issuer in issuers {
                        self.issuer(issuer, &origin)?;
                    }
                }
                (list @ ("cluster.nodes" | "auth.issuers"), _) => {
                    return Err(self.error(at, &format!("{list} must be a list")));
                }
                (_, DeValue::Table(table)) if path != "network.dial" && keys::is_section(&path) => {
                    self.section(&path, table)?;
                }
                ("network.dial", DeValue::Table(dial)) => {
                    for (name, address) in dial {
                        let at = name.span().start;
                        let path = format!("network.dial.{}", name.get_ref());
                        self.leaf(&path, at, address.get_ref())?;
                    }
                }
                (path, leaf) => self.leaf(path, at, leaf)?,
            }
        }
        Ok(())
    }

    /// Fails if two keys of the table differ only in letter case, because they would overwrite each
    /// other.
    fn require_distinct(&self, table: &DeTable<'_>) -> Result<(), ExitError> {
        let mut seen = BTreeSet::new();
        match table.keys().find(|key| !seen.insert(key.get_ref().to_ascii_lowercase())) {
            Some(key) => {
                let wrong = format!("{:?} appears twice, in different letter case", key.get_ref());
                Err(self.error(key.span().start, &wrong))
            }
            None => Ok(()),
        }
    }

    fn leaf(&mut self, path: &str, at: usize, value: &DeValue<'_>) -> Result<(), ExitError> {
        let (expanded, integer);
        let raw = match value {
            DeValue::String(text) => {
                expanded = self.expand(text);
                if is_escaped_path(&expanded) {
                    let why =
                        "a backslash between double quotes starts an escape: write paths with /";
                    return Err(self.error(at, &format!("{path}: {why}")));
                }
                Raw::Text(&expanded)
            }
            DeValue::Integer(number) => {
                integer = number.to_string();
                Raw::Integer(&integer)
            }
            DeValue::Boolean(flag) => Raw::Boolean(*flag),
            // No setting takes a value of these TOML types, so this is always an error.
            DeValue::Float(_) | DeValue::Datetime(_) | DeValue::Array(_) | DeValue::Table(_) => {
                let wrong = keys::check(path).err();
                let wrong =
                    wrong.unwrap_or_else(|| format!("{path} cannot be {}", value.type_str()));
                return Err(self.error(at, &wrong));
            }
        };
        let origin = Origin::File(self.path.to_owned(), line_of(self.text, at));
        self.config.put(path, &raw, origin).map_err(|wrong| self.error(at, &wrong))
    }

    /// Replaces a leading `{dir}/` in `text` with the directory of the settings file. That directory can
    /// then be moved, and a node can be started from any working directory.
    fn expand(&self, text: &str) -> String {
        match text.strip_prefix("{dir}/") {
            Some(rest) => self.path.with_file_name("").join(rest).to_string_lossy().into_owned(),
            None => text.to_owned(),
        }
    }

    /// Parses one entry of `cluster.nodes`, and adds it to the settings.
    fn node(&mut self, node: &Spanned<DeValue<'_>>, origin: &Origin) -> Result<(), ExitError> {
        let at = node.span().start;
        let DeValue::Table(fields) = node.get_ref() else {
            let wrong = "an entry of cluster.nodes looks like { name = \"...\", api = \"...\", \
                         peer = \"...\" }";
            return Err(self.error(at, wrong));
        };
        self.require_distinct(fields)?;
        let mut entry = NodeEntry::default();
        for (key, value) in fields {
            let at = key.span().start;
            let place = match key.get_ref().to_ascii_lowercase().as_str() {
                "name" => &mut entry.name,
                "api" => &mut entry.api,
                "peer" => &mut entry.peer,
                "zone" => &mut entry.zone,
                other => {
                    let known = ["name", "api", "peer", "zone"];
                    let hint = keys::nearest(other, known.into_iter());
                    return Err(
                        self.error(at, &format!("unknown key {other:?} in cluster.nodes{hint}"))
                    );
                }
            };
            let Some(text) = value.get_ref().as_str() else {
                return Err(self.error(at, "expected a string in quotes"));
            };
            text.clone_into(place);
        }
        for address in [&mut entry.api, &mut entry.peer] {
            *address = blank::trim(address).to_owned();
        }
        if entry.name.is_empty() || entry.api.is_empty() || entry.peer.is_empty() {
            return Err(self.error(at, "a node needs name, api and peer"));
        }
        self.config.add_node(entry, origin.clone()).map_err(|wrong| self.error(at, &wrong))
    }

    /// Parses one entry of `auth.issuers`, and adds it to the settings.
    fn issuer(&mut self, entry: &Spanned<DeValue<'_>>, origin: &Origin) -> Result<(), ExitError> {
        let at = entry.span().start;
        let DeValue::Table(fields) = entry.get_ref() else {
            let wrong = "an entry of auth.issuers looks like { issuer = \"...\", audience = \
                         \"...\", algorithms = [\"RS256\"], jwks_file = \"...\" }";
            return Err(self.error(at, wrong));
        };
        self.require_distinct(fields)?;
        let entry = issuer::parse(fields)
            .map_err(|wrong| self.error(wrong.at.unwrap_or(at), &wrong.what))?;
        self.config.add_issuer(entry, origin.clone()).map_err(|wrong| self.error(at, &wrong))
    }

    fn error(&self, at: usize, what: &str) -> ExitError {
        ExitError::config(format!("{}:{}: {what}", self.path.display(), line_of(self.text, at)))
    }
}

/// Returns the line of a byte offset, counted from 1.
fn line_of(text: &str, at: usize) -> usize {
    text.bytes().take(at).filter(|byte| *byte == b'\n').count() + 1
}

/// Returns whether a parsed string looks like a Windows path whose backslash TOML read as an
/// escape: a drive letter, a colon and a control character, as from `"C:\temp"`.
fn is_escaped_path(value: &str) -> bool {
    matches!(value.as_bytes(), [drive, b':', next, ..]
        if drive.is_ascii_alphabetic() && next.is_ascii_control())
}
