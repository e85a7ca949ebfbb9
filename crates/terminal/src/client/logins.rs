//! The URLs and TLS certificates that `firstcome login` stores as defaults for later commands.

use std::path::Path;
use std::sync::OnceLock;

use super::http::proof::named_by_login;
use super::tls::ClientTls;
use crate::credentials::DEVELOPMENT_KEY;
use crate::session::{SessionFile, StoredSession};

/// The URL of a local development node.
pub(super) const DEFAULT_URL: &str = "http://127.0.0.1:7400";

/// Returns the stored logins that have TLS options, newest first. The session file is read only once per
/// process. An unreadable file is treated as empty here, because only commands that need a session
/// should fail on it.
fn all() -> &'static [StoredSession] {
    static ALL: OnceLock<Vec<StoredSession>> = OnceLock::new();
    ALL.get_or_init(|| {
        let all = SessionFile::locate().ok().and_then(|file| file.all().ok());
        all.into_iter().flatten().filter(|stored| stored.session.tls.is_some()).collect()
    })
}

/// Returns the URLs to use without `--url`: those of the last login, or else that of a development
/// node. In a development node's directory, the last login is ignored.
pub fn default_urls() -> Vec<String> {
    last_urls().unwrap_or_else(|| vec![DEFAULT_URL.to_owned()])
}

/// Returns the URLs of the last login, or `None` if there is no login. Also returns `None` if the
/// current directory belongs to a development node, because a script that runs there is meant to talk to
/// that node.
pub(super) fn last_urls() -> Option<Vec<String>> {
    let login = all().first().filter(|_| !Path::new(DEVELOPMENT_KEY).exists())?;
    Some([&login.url].into_iter().chain(&login.session.other_urls).cloned().collect())
}

/// Returns the `given` TLS options, with any missing ones taken from a stored login to one of the HTTPS
/// URLs in `urls`. Returns `None` if there is no such login.
pub(super) fn tls_if_named(given: &ClientTls, urls: &[String]) -> Option<ClientTls> {
    let at = encrypted(urls).find_map(|url| named_by_login(all(), url))?;
    Some(given.or(all().get(at)?.session.tls.as_deref()?))
}

/// Returns the `given` TLS options, with any missing ones taken from a stored login to one of `urls`. If
/// there is no such login, they are taken from all stored logins. Returns `given` unchanged if no URL
/// uses HTTPS.
pub(super) fn tls(given: &ClientTls, urls: &[String]) -> ClientTls {
    if encrypted(urls).next().is_none() {
        return given.clone();
    }
    let remembered = all().iter().filter_map(|login| login.session.tls.as_deref());
    tls_if_named(given, urls).unwrap_or_else(|| given.beside(remembered))
}

/// Returns only the HTTPS URLs.
fn encrypted(urls: &[String]) -> impl Iterator<Item = &String> {
    urls.iter().filter(|url| url.starts_with("https://"))
}
