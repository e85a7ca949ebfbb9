//! Adapts the files in `deploy/` by editing their lines, so that their text is not duplicated in the
//! code. Also checks that paths are safe to insert into them.

use std::path::{self, Path, PathBuf};

use anyhow::Context as _;
use firstcome_terminal::exit::{Exit, ExitError};

/// The text of a template file.
pub(crate) struct Template(String);

impl Template {
    pub(crate) fn new(text: &str) -> Self {
        Self(text.to_owned())
    }

    /// Returns the template of the systemd unit.
    pub(crate) fn unit() -> Self {
        Self::new(include_str!("../../../deploy/firstcome@.service"))
    }

    /// Replaces each line that begins with `start` by the lines of `new`, at the same indentation. A
    /// line of `new` that is just `&` stands for the original line. Fails if no line matches, so that a
    /// change in `deploy/` cannot go unnoticed.
    pub(crate) fn replace(&mut self, start: &str, new: &str) -> anyhow::Result<&mut Self> {
        let mut text = String::new();
        let mut is_found = false;
        for line in self.0.lines() {
            let old = line.trim_start();
            if !old.starts_with(start) {
                text.extend([line, "\n"]);
                continue;
            }
            is_found = true;
            let indentation = line.strip_suffix(old).unwrap_or_default();
            for new in new.lines() {
                text.extend([indentation, if new == "&" { old } else { new }, "\n"]);
            }
        }
        anyhow::ensure!(is_found, "no line of a file in deploy/ begins with {start:?}");
        self.0 = text;
        Ok(self)
    }

    /// Removes the lines that begin with any of `starts`. Fails if a prefix matches no line.
    pub(crate) fn remove(&mut self, starts: &[&str]) -> anyhow::Result<&mut Self> {
        starts.iter().try_fold(self, |template, start| template.replace(start, ""))
    }

    pub(crate) fn into_text(self) -> String {
        self.0
    }
}

/// Makes a path absolute for use in a systemd unit, and resolves symbolic links in the part that
/// exists. Fails if it is not UTF-8, has characters that systemd would interpret, or has an
/// unresolved `..` before its last component.
pub(crate) fn absolute(path: &Path) -> Result<String, ExitError> {
    let unusable =
        |why: &str| ExitError::new(Exit::Usage, format!("cannot use {}: {why}", path.display()));
    let full = path::absolute(path).map_err(|error| unusable(&error.to_string()))?;
    let mut existing = full
        .ancestors()
        .filter_map(|above| Some(above.canonicalize().ok()?.join(full.strip_prefix(above).ok()?)));
    let full: PathBuf = existing.next().as_ref().unwrap_or(&full).components().collect();
    let is_special = |c: char| c.is_control() || "\"'\\%$:{".contains(c);
    let text = full.to_str().filter(|text| !text.contains(is_special) && !text.contains("/../"));
    text.map(str::to_owned).ok_or_else(|| unusable("choose a path without \" ' \\ % $ : { and .."))
}

/// Returns the absolute path of this program. Fails if the path has characters that systemd would
/// interpret.
pub(crate) fn program() -> anyhow::Result<String> {
    Ok(absolute(&std::env::current_exe().context("cannot find the path of this program")?)?)
}

/// Quotes a path for a systemd unit if it contains a space. [`absolute`] has rejected all other
/// special characters.
pub(crate) fn quoted(path: &str) -> String {
    if path.contains(' ') { format!("\"{path}\"") } else { path.to_owned() }
}
