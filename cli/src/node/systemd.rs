//! Tells systemd when the node is ready, if it runs as a service with `Type=notify`.
//!
//! systemd then considers the service started only once the node is ready for traffic, so a rolling
//! restart needs no other readiness check. Until then, the status line of `systemctl status` shows what
//! the node is waiting for.

use std::convert::Infallible;
use std::future::pending;
use std::time::Duration;

use sd_notify::NotifyState::{self, Ready, Status, Stopping};

/// The interval between checks of the node's readiness.
const PAUSE: Duration = Duration::from_millis(250);

/// Polls `not_ready`, and notifies systemd whenever the node becomes ready or its reasons for not
/// being ready change. Never returns.
pub(super) async fn tell(not_ready: impl Fn() -> Vec<String>) -> Infallible {
    if std::env::var_os("NOTIFY_SOCKET").is_none() {
        pending::<!>().await;
    }
    let mut told = None;
    loop {
        let failing = not_ready();
        if told.as_ref() != Some(&failing) {
            if failing.is_empty() {
                notify(&[Ready, Status("ready")]);
            } else {
                notify(&[Status(&format!("not ready: {}", failing.join("; ")))]);
            }
            told = Some(failing);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Notifies systemd that the node is shutting down gracefully.
pub(super) fn stopping() {
    notify(&[Stopping, Status("finishing in-flight requests")]);
}

fn notify(states: &[NotifyState<'_>]) {
    if let Err(error) = sd_notify::notify(states) {
        tracing::warn!(%error, "cannot tell systemd how the node is");
    }
}
