//! Cleans up and validates a node's URL and an access token, which users often paste with stray
//! characters.

use firstcome_input::{blank, code};
use http::Uri;

use crate::exit::{Exit, ExitError};

/// Normalises a `--url` value: trims white space and trailing slashes, and lowercases the scheme.
/// Fails unless it is a valid HTTP or HTTPS URL without a query or fragment.
pub(super) fn node_url(text: &str) -> Result<String, ExitError> {
    let wrong = |why: &str| ExitError::new(Exit::Usage, format!("--url {text}: {why}"));
    let invalid = || wrong("use http://HOST:PORT or https://HOST:PORT");
    let (scheme, rest) = blank::trim(text).split_once("://").ok_or_else(invalid)?;
    let url = format!("{}://{}", scheme.to_ascii_lowercase(), rest.trim_end_matches('/'));
    let uri: Uri = url.parse().map_err(|_| invalid())?;
    let host = uri.host().filter(|host| !host.is_empty()).ok_or_else(invalid)?;
    if !matches!(uri.scheme_str(), Some("http" | "https")) || url.contains(['?', '#']) {
        return Err(invalid());
    }
    // Reject an invalid port here, because the HTTP connector would silently use the scheme's default
    // port instead.
    let has_port = uri.authority().is_some_and(|it| !it.as_str().ends_with(host));
    if has_port && uri.port_u16().is_none() {
        return Err(wrong("use a port from 1 to 65535"));
    }
    Ok(url)
}

/// Cleans up a pasted access token by removing blanks, line ends and a leading `Bearer`. Fails if
/// anything but printable ASCII remains. The error does not show the token.
pub(super) fn access_token(text: &str) -> Result<String, ExitError> {
    let text = blank::trim(text);
    let token = code::tidy(text.strip_prefix("Bearer ").unwrap_or(text));
    if token.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Ok(token.into_owned());
    }
    Err(ExitError::new(Exit::Usage, "the token has a character that no token has: copy it again"))
}
