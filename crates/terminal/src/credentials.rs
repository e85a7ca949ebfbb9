//! Finds, generates and writes the master key, which is used to sign tokens.

use std::error::Error as _;
use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use firstcome_domain::{Role, UserId};
use firstcome_input::{secret, text};
use firstcome_secrets::keys::{KeyError, Keys, MasterKey};

use crate::exit::{Exit, ExitError};

/// Where a development node keeps its generated key.
pub(crate) const DEVELOPMENT_KEY: &str = "data/master.key";
/// Where `init --address` and `join` put the settings and the master key of a host.
pub const HOST_DIR: &str = "/etc/firstcome";
/// Environment variable with the path of the master key file.
pub const KEY_FILE_VARIABLE: &str = "FIRSTCOME_MASTER_KEY_FILE";
/// Environment variable with the master key itself.
pub(crate) const KEY_VARIABLE: &str = "FIRSTCOME_MASTER_KEY";

/// Reads a master key file, and refuses one that other users can read. The error names the file and
/// says what to do.
pub fn load(file: &Path) -> Result<MasterKey, ExitError> {
    MasterKey::load(file).map_err(|error| {
        let advice_on_owner = advice_on_owner(file, &error);
        let file = file.display();
        let cause = error.source().map_or_default(|cause| format!(": {cause}"));
        // Do not suggest creating a new master key if the user can fix the existing file, by saving it
        // again or by restricting its permissions.
        let is_repairable = match &error {
            KeyError::Io { source, .. } => source.kind() == ErrorKind::InvalidData,
            other => matches!(other, KeyError::Copied { .. } | KeyError::ReadableByOthers { .. }),
        };
        let other =
            if is_repairable { "" } else { "; `firstcome keys init FILE` creates a new one" };
        let advice = advice_on_owner.as_deref().unwrap_or(other);
        ExitError::config(format!("master key {file}: {error}{cause}{advice}"))
    })
}

/// Returns advice to run `chown` if `error` suggests that the key file belongs to another user, as
/// happens when root copies it in. Otherwise returns `None`.
fn advice_on_owner(file: &Path, error: &KeyError) -> Option<String> {
    let user = rustix::process::geteuid();
    let is_denied = matches!(error, KeyError::Io { source, .. } if source.kind() == ErrorKind::PermissionDenied);
    let is_foreign = matches!(error, KeyError::ReadableByOthers { .. })
        && !user.is_root()
        && file.metadata().is_ok_and(|it| it.uid() != user.as_raw());
    (is_denied || is_foreign).then(|| {
        let file = file.display();
        format!(
            "; the file must belong to the user that reads it. For the service, run `sudo chown firstcome: \
             {file}` and `sudo chmod 600 {file}`, and restart it; run other commands with sudo"
        )
    })
}

/// Loads the master key from the file that the environment names, or else from the variable that
/// holds the key itself. Returns `None` if neither variable is set.
pub fn from_environment() -> Result<Option<MasterKey>, ExitError> {
    if let Some(file) = std::env::var_os(KEY_FILE_VARIABLE) {
        return load(Path::new(&file)).map(Some);
    }
    let Some(text) = std::env::var_os(KEY_VARIABLE) else { return Ok(None) };
    let text = text.to_string_lossy().into_owned();
    // A key without a version is version 1.
    let text = if text.contains(':') { text } else { format!("1:{text}") };
    let key = MasterKey::parse(&text)
        .map_err(|error| ExitError::config(format!("{KEY_VARIABLE}: {error}")))?;
    Ok(Some(key))
}

/// Returns keys for signing tokens, from the given file, the environment, or the development node
/// in the current directory. `None` if there is no key.
pub fn find(key_file: Option<&PathBuf>) -> Result<Option<Keys>, ExitError> {
    find_master(key_file)?.map(|key| derive(&key)).transpose()
}

/// Loads the master key from `key_file`, or else from the environment, or else from the development
/// key file. Returns `None` if there is none.
pub(crate) fn find_master(key_file: Option<&PathBuf>) -> Result<Option<MasterKey>, ExitError> {
    let key = match key_file {
        Some(file) => Some(load(file)?),
        None => from_environment()?,
    };
    let development = Path::new(DEVELOPMENT_KEY);
    match key {
        None if development.exists() => load(development).map(Some),
        key => Ok(key),
    }
}

/// Loads the master key from `key_file`, the environment, the development key file or, if readable,
/// this host's `master.key`, in that order. Returns `None` if there is none.
pub(crate) fn find_on_host(key_file: Option<&PathBuf>) -> Result<Option<MasterKey>, ExitError> {
    let own = Path::new(HOST_DIR).join("master.key");
    match find_master(key_file)? {
        None if File::open(&own).is_ok() => load(&own).map(Some),
        key => Ok(key),
    }
}

/// Loads the master key from the given file, the environment, a development node or this host.
/// Fails if there is none.
pub fn require_master(key_file: Option<&PathBuf>) -> Result<MasterKey, ExitError> {
    find_on_host(key_file)?.ok_or_else(|| {
        ExitError::config(
            "no master key: pass --key-file FILE, set FIRSTCOME_MASTER_KEY_FILE, or run this with \
             sudo on a host of the shop, or in the directory of a development node (with ./data)",
        )
    })
}

/// Derives the signing and encryption keys from the master key.
pub fn derive(master: &MasterKey) -> Result<Keys, ExitError> {
    Keys::new(master).map_err(|error| ExitError::new(Exit::Bug, error.to_string()))
}

/// Generates a new master key.
pub fn generate() -> Result<MasterKey, ExitError> {
    MasterKey::generate().map_err(|error| ExitError::new(Exit::Io, error.to_string()))
}

/// Writes and syncs a key file readable only by its owner. Never overwrites a file: without the
/// old key, every token and every encrypted field becomes unreadable.
pub fn create_key_file(file: &Path, key: &MasterKey) -> anyhow::Result<()> {
    let opened = OpenOptions::new().write(true).create_new(true).mode(0o600).open(file);
    let mut opened = match opened {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            let message = format!(
                "{} already exists and was not overwritten; choose another file, or keep using this one",
                file.display()
            );
            return Err(ExitError::new(Exit::Refused, message).into());
        }
        other => other.with_context(|| format!("cannot create {}", file.display()))?,
    };
    opened
        .write_all(key.to_file_text().as_bytes())
        .and_then(|()| opened.sync_all())
        .with_context(|| format!("cannot write {}", file.display()))
}

/// Appends a new version to a master key file, and returns its number.
pub fn add_version(file: &Path) -> anyhow::Result<u32> {
    let (version, lines) = load(file)?
        .next_lines()
        .map_err(|error| ExitError::new(Exit::Refused, error.to_string()))?;
    let cannot_read = || format!("cannot read {}", file.display());
    let bytes = File::open(file).and_then(|opened| secret::read(opened, secret::BYTES_MAX));
    let bytes = bytes.with_context(cannot_read)?;
    // Append in the file's own encoding: adding UTF-8 to a UTF-16 file would make it unreadable.
    let (text, encoding) =
        text::detect(&bytes).map_err(io::Error::other).with_context(cannot_read)?;
    let lines = if text.ends_with('\n') { lines } else { format!("\n{lines}") };
    let lines = encoding.encode_ascii(&lines);
    OpenOptions::new()
        .append(true)
        .open(file)
        .and_then(|mut opened| {
            // Truncate an odd trailing byte of a UTF-16 file first, because it would misalign all the
            // appended text.
            opened
                .set_len((bytes.len() - bytes.len() % encoding.encode_ascii(" ").len()) as u64)?;
            opened.write_all(&lines)?;
            opened.sync_all()
        })
        .with_context(|| format!("cannot write {}", file.display()))?;
    Ok(version)
}

/// Returns a new user id, which is a time-ordered UUID (version 7).
pub fn fresh_user() -> UserId {
    UserId::new(uuid::Uuid::now_v7().as_u128())
}

/// Parses `customer`, `support`, `operator` or `admin`, ignoring case and surrounding spaces.
pub fn parse_role(text: &str) -> Result<Role, String> {
    match text.trim().to_ascii_lowercase().as_str() {
        "customer" => Ok(Role::Customer),
        "support" => Ok(Role::Support),
        "operator" => Ok(Role::Operator),
        "admin" => Ok(Role::Admin),
        _ => Err("unknown role: use customer, support, operator or admin".to_owned()),
    }
}
