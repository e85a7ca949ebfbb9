//! The settings of the rehearsal's nodes: those from `--set`, and those that point the nodes at the
//! simulated payment provider and mail server.
//!
//! The nodes must not reach anything outside the rehearsal. So they get no `FIRSTCOME_` environment
//! variables and none of the user's settings files, and `--set` cannot name an address, a key or a
//! directory. The addresses of the simulated services are also passed last, so that they override any
//! earlier value.

use std::fs::OpenOptions;
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use firstcome_config::Config;
use firstcome_terminal::exit::{Exit, ExitError};

use super::plan::Preset;
use super::provider::{stripe, toss};

/// The settings that `--set` may not change, because they say where a node is, what it connects to, or
/// where it writes.
const OWN: &[&str] = &[
    "auth.issuers",
    "backup.",
    "beacon.",
    "cluster.",
    "cors.",
    "network.dial",
    "node.",
    "setup.",
    "tls.",
    "webhooks.",
];
/// Under `payments.` and `mail.`, only keys with these endings may be set.
const TUNABLE: &[&str] = &["concurrency", "connections", "rate", "timeout"];

/// The validated node settings from `--set`.
pub(super) struct NodeSettings {
    assignments: Vec<String>,
    config: Config,
}

impl NodeSettings {
    /// Validates the `--set` assignments. Fails if one is not allowed in a rehearsal, or if a node would
    /// reject it.
    pub(super) fn check(assignments: &[String]) -> Result<Self, ExitError> {
        let mut config = Config::default();
        for assignment in assignments {
            let key = assignment.split('=').next().unwrap_or_default().trim();
            // Let `Config::set` report an unknown key first, because its error suggests the right spelling.
            let exists = config.show().iter().any(|setting| setting.key == key);
            if !exists {
                config.set(assignment)?;
            }
            if let Some(why) = refusal(key) {
                // The message omits the value, which may be a secret.
                return Err(ExitError::new(Exit::Usage, format!("--set {key}: {why}")));
            }
            config.set(assignment)?;
        }
        // Some mail settings pass validation only if an SMTP server is configured, so set a placeholder.
        config.set("mail.transport=smtp")?;
        config.set("mail.smtp.host=127.0.0.1")?;
        config.check()?;
        Ok(Self { assignments: assignments.to_vec(), config })
    }

    /// Whether the nodes serve the storefront.
    pub(super) fn has_store(&self) -> bool {
        self.config.settings.faces().store
    }

    /// Returns the nodes' value of the setting `key`, or `None` if it is unknown or not a number.
    pub(super) fn number(&self, key: &str) -> Option<u32> {
        self.config.show().into_iter().find(|setting| setting.key == key)?.value.parse().ok()
    }

    /// Suggests a higher valid value for the setting `key`: tries `wanted`, and halves the increase
    /// until a node would accept it. `None` if no increase is valid.
    pub(super) fn raised(&self, key: &str, wanted: u32) -> Option<u32> {
        let present = self.number(key)?;
        let steps = std::iter::successors(wanted.checked_sub(present), |step| Some(step / 2));
        steps.take_while(|step| *step > 0).map(|step| present + step).find(|value| {
            let mut config = self.config.clone();
            config.set(&format!("{key}={value}")).and_then(|()| config.check()).is_ok()
        })
    }

    /// Returns the arguments for `serve`, and writes the simulated payment provider's keys to `secrets`.
    pub(super) fn arguments(
        &self,
        preset: Preset,
        provider: SocketAddr,
        mail: SocketAddr,
        secrets: &Path,
    ) -> io::Result<Vec<String>> {
        let secret = |key: &str, value: &str| {
            let file = secrets.join(key);
            let mut opened =
                OpenOptions::new().write(true).create_new(true).mode(0o600).open(&file)?;
            opened.write_all(value.as_bytes())?;
            io::Result::Ok(format!("{key}={}", file.display()))
        };
        let mut all = self.assignments.clone();
        all.extend([
            "beacon.relays=".to_owned(),
            "payments.sandbox=false".to_owned(),
            format!("payments.stripe.url=http://{provider}"),
            format!("payments.toss.url=http://{provider}"),
            "mail.transport=smtp".to_owned(),
            "mail.from=Rehearsal <shop@rehearsal.example>".to_owned(),
            format!("mail.smtp.host={}", mail.ip()),
            format!("mail.smtp.port={}", mail.port()),
            "mail.smtp.tls=none".to_owned(),
        ]);
        match preset {
            Preset::Stripe => all.extend([
                secret("payments.stripe.secret_file", stripe::SECRET_KEY)?,
                secret("payments.stripe.webhook_secret_file", stripe::WEBHOOK_SECRET)?,
                format!("payments.stripe.client_key={}", stripe::CLIENT_KEY),
            ]),
            Preset::Toss => all.extend([
                secret("payments.toss.secret_file", toss::SECRET_KEY)?,
                format!("payments.toss.client_key={}", toss::CLIENT_KEY),
            ]),
        }
        Ok(all.iter().map(|assignment| format!("--set={assignment}")).collect())
    }
}

/// Returns why the setting `key` cannot be changed in a rehearsal, or `None` if it can be changed.
fn refusal(key: &str) -> Option<&'static str> {
    let is_outside = key.starts_with("payments.") || key.starts_with("mail.");
    if is_outside && !TUNABLE.iter().any(|ending| key.ends_with(ending)) {
        Some(
            "a rehearsal talks only to its own stand-ins; under payments and mail, you can set \
             concurrency, connections, rates and timeouts",
        )
    } else if OWN.iter().any(|own| key.starts_with(own)) {
        Some("a rehearsal runs its own throwaway cluster, which uses nothing outside its directory")
    } else if key == "limits.loopback" {
        Some("all buyers of a rehearsal have the same address, so they would share one limit")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Fails when a new setting takes a host, a URL or a path, until it is refused above.
    #[test]
    fn settings_that_take_a_host_url_or_path_cannot_be_overridden() {
        let mut allowed = 0;
        for key in Config::default().show().into_iter().map(|setting| setting.key) {
            if refusal(&key).is_none() {
                allowed += 1;
                for place in ["shop.example", "https://shop.example", "/var/shop"] {
                    assert!(Config::default().set(&format!("{key}={place}")).is_err(), "{key}");
                }
            }
        }
        assert!(allowed > 20, "only {allowed} settings may be set");
        assert!(refusal("mail.smtp.port").is_some());
    }

    #[test]
    fn a_recommended_setting_value_never_exceeds_the_settings_maximum() {
        let raised = |present: u32| {
            let settings = NodeSettings::check(&[format!("runtime.api_workers={present}")]);
            settings.unwrap().raised("runtime.api_workers", 2 * present)
        };
        assert_eq!([16, 800, 1024].map(raised), [Some(32), Some(1000), None]);
    }
}
