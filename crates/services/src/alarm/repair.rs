//! Mails the admins after this node has repaired its damaged data. They might not hear of the damage
//! otherwise, because the `data_damaged` alarm can end before the leader sees it. If the leader did mail
//! that alarm, this mail is dropped as a duplicate.

use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::alarm::command::AlarmReport;
use firstcome_domain::{Action, Command};
use firstcome_raft::Node;
use firstcome_raft::status::DATA_DAMAGED;

use super::Raised;
use super::checks::CHECKS;
use crate::mail::Mailer;

const PERIOD: Duration = Duration::from_secs(1);
const REMEDY: &str =
    "Look for disk errors on that host with `sudo dmesg`, and replace it if its disk is failing";

/// Waits until this node has repaired its damaged data, queues a mail about that for the admins, and
/// deletes the record of the repair. Never returns.
pub(crate) async fn report_repair(node: Node, mailer: Arc<Mailer>) {
    let check = CHECKS.iter().find(|it| it.name == DATA_DAMAGED).expect("it is in the table");
    loop {
        let finished = node.finished_repair();
        // Give the mailer a moment to load its SMTP settings from the data that this node has just
        // received in the repair.
        tokio::time::sleep(PERIOD).await;
        let Some(reason) = finished else { continue };
        let detail = format!("it has repaired itself, after it found this: {reason}");
        let mut text = Raised { check, node: Some(node.name().to_owned()), detail }.to_text();
        REMEDY.clone_into(&mut text.remedy);
        let command = Command::by_node(Action::AlarmReport(AlarmReport::Raised(text)));
        if mailer.has_transport() && node.propose(command).await.is_err() {
            continue;
        }
        let node = node.clone();
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || node.close_repair()).await {
            tracing::warn!(%error, "cannot delete the record of a finished repair");
        }
    }
}
