//! `serve --production`: refuses to start with anything that is for development only.

use firstcome_config::{Config, open_listener};
use firstcome_services::mail::MailTransport;
use firstcome_terminal::credentials::KEY_FILE_VARIABLE;
use firstcome_terminal::exit::ExitError;

use super::Launch;
use super::master_key::configured_key;

/// Fails if a production node has development settings. The error lists all of them, each with its
/// remedy.
pub(crate) fn check(config: &Config, launch: Launch) -> Result<(), ExitError> {
    if !config.settings.is_production() {
        return Ok(());
    }
    let found = development_settings(config, launch);
    if found.is_empty() {
        return Ok(());
    }
    let lines: Vec<String> = found.iter().map(|line| format!("\n  - {line}")).collect();
    Err(ExitError::config(format!("not fit for production:{}", lines.concat())))
}

/// Lists the node's settings that are unfit for production, each with its remedy. Every new
/// development feature needs a check here.
fn development_settings(config: &Config, launch: Launch) -> Vec<String> {
    let settings = &config.settings;
    let mut found = Vec::new();
    match configured_key(config) {
        Ok(Some(_)) => {}
        Ok(None) => found.push(format!(
            "the master key would be generated: run `firstcome keys init FILE` and set \
             {KEY_FILE_VARIABLE}=FILE"
        )),
        Err(unusable) => found.push(unusable.message),
    }
    if let Some((key, address)) = open_listener(settings) {
        found.push(format!(
            "{key}: {address} can be reached from other machines without encryption: set tls.api.cert \
             and tls.api.key. Behind a proxy that speaks TLS, use a loopback address or tls.behind_proxy"
        ));
    }
    for (is_set, line) in [
        (
            settings.mail().transport == MailTransport::File,
            "mail.transport = \"file\" writes codes into files: use \"smtp\", or \"none\" for now",
        ),
        (settings.is_insecure(), "tls.insecure = true: remove it"),
        (launch.bench_routes, "--bench-routes adds routes without rules: remove it"),
        (launch.test_clock, "--test-clock lets admins move the time: remove it"),
        (launch.clock_offset_ms != 0, "--clock-offset-ms makes the clock wrong: remove it"),
        (firstcome_fault::is_installed(), "this build breaks on demand: use a release build"),
    ] {
        if is_set {
            found.push(line.to_owned());
        }
    }
    found
}
