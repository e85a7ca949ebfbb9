//! The leader watches the alarms of all members, and queues a mail to the admins when one is due.
//!
//! The replicated state records which alarms were mailed. How long an alarm has been on or off is kept
//! only in the leader's memory, so a new leader restarts those timers. A change of leader can therefore
//! delay a mail, but never repeats one.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::alarm::{AlarmMails, AlarmText};
use firstcome_domain::command::AlarmReport;
use firstcome_domain::{Action, Command, Millis, Outcome, View as _};
use firstcome_raft::{ClusterStatus, Mode, Node};

use super::{Raised, find};
use crate::after_restore::may_mail_alarms;
use crate::application::has_admin;
use crate::mail::Mailer;

/// How often the leader polls the members' status to check for alarms.
const PERIOD: Duration = Duration::from_secs(1);
/// How long an alarm must stay cleared before the admins get a mail saying that it has ended.
const QUIET_MS: i64 = 30 * 60_000;

/// An alarm's name, and the node that it is about.
type Subject = (String, Option<String>);

/// What the current leader has observed about alarms since it became the leader.
#[derive(Default)]
struct History {
    /// When each alarm that is raised now was first seen.
    raised_since: BTreeMap<Subject, Millis>,
    /// When each mailed alarm was last seen raised, or last could not be checked. The key is the alarm's
    /// number in the stored list of mailed alarms.
    last_seen: BTreeMap<u64, Millis>,
}

/// Polls the members while this node is the leader, and queues the mails that are due about alarms that
/// have begun or ended. Does nothing without a mail transport or an active admin,
/// or in a restored copy of the shop that has not been reopened. Never returns.
pub(crate) async fn mail_alarms(node: Node, mailer: Arc<Mailer>) {
    let mut history = History::default();
    loop {
        tokio::time::sleep(PERIOD).await;
        // Without a recipient or a way to send, an alarm must not count as mailed.
        let can_mail = mailer.has_transport()
            && may_mail_alarms(&node)
            && !node.is_in(Mode::Stale)
            && node.read(has_admin).unwrap_or(false);
        if !can_mail || !node.is_leader() {
            history = History::default();
            continue;
        }
        let cluster = node.poll_members().await;
        let Ok(row) = node.read(|rows| rows.get::<AlarmMails>(())) else { continue };
        let now = node.log_time();
        let raised = find(&node, &cluster, now);
        for report in history.due(&raised, &cluster, &row.unwrap_or_default(), now) {
            let action = Action::AlarmReport(report);
            let command = Command::by_node(action);
            // If the proposal fails, the alarm mail is still due, so the next poll proposes it again.
            let Ok(reply) = node.propose(command).await else { break };
            if let Outcome::Refused(refusal) = reply.outcome {
                tracing::error!(code = refusal.code(), "an alarm cannot be mailed");
            }
        }
    }
}

impl History {
    /// Updates the alarms' timers from those that are `raised` now, and returns the mails that are due.
    /// An alarm that has lasted long enough gets a warning mail, at most once a day. An alarm in
    /// `mailed` that has been gone long enough gets a mail saying that it has ended. The alarms of an
    /// unreachable member do not count as gone.
    fn due(
        &mut self,
        raised: &[Raised],
        cluster: &ClusterStatus,
        mailed: &AlarmMails,
        now: Millis,
    ) -> Vec<AlarmReport> {
        let texts: Vec<AlarmText> = raised.iter().map(Raised::to_text).collect();
        let before = std::mem::take(self);
        let mut due = Vec::new();
        for (alarm, text) in raised.iter().zip(&texts) {
            let subject = (text.name.clone(), text.node.clone());
            let since = before.raised_since.get(&subject).copied().unwrap_or(now);
            let lasted = u64::try_from(now.get() - since.get()).unwrap_or_default();
            let is_first = self.raised_since.insert(subject, since).is_none();
            let has_lasted = Duration::from_millis(lasted) >= alarm.check.mail_after;
            if is_first && has_lasted && mailed.may_mail(text, now) {
                due.push(AlarmReport::Raised(text.clone()));
            }
        }
        for entry in mailed.all.iter().filter(|it| !it.has_ended) {
            // A member that does not answer reports no alarms, although it may still have them.
            let mut silent = cluster.members.iter().filter(|it| !it.is_reachable());
            let may_be_raised = texts.iter().any(|text| entry.is_about(text))
                || silent.any(|it| entry.text.node.as_ref() == Some(&it.name));
            let earlier = if may_be_raised { None } else { before.last_seen.get(&entry.number) };
            let last_seen = earlier.copied().unwrap_or(now);
            self.last_seen.insert(entry.number, last_seen);
            if now >= last_seen.plus(QUIET_MS) {
                due.push(AlarmReport::Ended(entry.number));
            }
        }
        due
    }
}

#[cfg(test)]
mod tests {
    use firstcome_domain::alarm::MailedAlarm;
    use firstcome_raft::{Member, NodeReport};

    use super::*;
    use crate::alarm::{CHECKS, run_checks};

    /// A leader with one other member, n2, and the row that its reports lead to.
    #[derive(Default)]
    struct Leader {
        history: History,
        mailed: AlarmMails,
    }

    impl Leader {
        /// Returns the mails that are sent at this minute if n2 gives this report.
        fn at(&mut self, minute: i64, report: Option<NodeReport>) -> Vec<String> {
            let members = vec![Member { name: "n2".to_owned(), report, ..Member::default() }];
            let cluster = ClusterStatus {
                leader: Some("n1".to_owned()),
                members,
                ..ClusterStatus::default()
            };
            let now = Millis::new(minute * 60_000);
            let raised = run_checks(&cluster, now, |_| None);
            let due = self.history.due(&raised, &cluster, &self.mailed, now);
            let apply = |report| match report {
                AlarmReport::Raised(text) => {
                    let number = self.mailed.all.len() as u64;
                    let name = text.name.clone();
                    self.mailed.all.push(MailedAlarm {
                        number,
                        text,
                        mailed_at: now,
                        has_ended: false,
                    });
                    name
                }
                AlarmReport::Ended(number) => {
                    let entry = &mut self.mailed.all[usize::try_from(number).unwrap()];
                    entry.has_ended = true;
                    format!("{} has ended", entry.text.name)
                }
            };
            due.into_iter().map(apply).collect()
        }
    }

    fn report(is_disk_low: bool) -> NodeReport {
        NodeReport { is_disk_low, ..NodeReport::default() }
    }

    #[test]
    fn brief_member_restarts_send_no_alarm_mail_but_a_lasting_outage_sends_one() {
        let mut leader = Leader::default();
        for (minute, is_up) in [(0, false), (1, false), (2, true), (3, false), (4, false)] {
            assert!(leader.at(minute, is_up.then(|| report(false))).is_empty(), "{minute}");
        }
        assert_eq!(leader.at(5, None), ["member_down"]);
        assert!(leader.at(600, None).is_empty());
    }

    /// Regression test: work that became due while the shop was stopped, or when the test clock was
    /// advanced, was reported as late just before the leader did it.
    #[test]
    fn an_alarm_about_overdue_work_is_mailed_only_if_it_persists_for_several_seconds() {
        for name in ["draw_late", "mail_delayed", "mail_held", "webhook_failing"] {
            let check = CHECKS.iter().find(|it| it.name == name).unwrap();
            let overdue = [Raised { check, node: None, detail: "it has waited".to_owned() }];
            let mut history = History::default();
            let mut mails_at = |second: i64, raised: &[Raised]| {
                let now = Millis::new(second * 1000);
                history.due(raised, &ClusterStatus::default(), &AlarmMails::default(), now).len()
            };
            assert_eq!(mails_at(0, &overdue), 0, "{name}");
            assert_eq!(mails_at(2, &overdue), 0, "{name}");
            assert_eq!(mails_at(3, &[]), 0, "{name}");
            assert_eq!(mails_at(60, &overdue), 0, "{name}");
            assert_eq!(mails_at(65, &overdue), 1, "{name}");
        }
    }

    #[test]
    fn the_all_clear_is_sent_once_a_reachable_member_has_had_no_alarm_for_thirty_minutes() {
        let mut leader = Leader::default();
        assert_eq!(leader.at(0, Some(report(true))), ["disk_low"]);
        assert!(leader.at(29, Some(report(false))).is_empty());
        assert!(leader.at(30, Some(report(true))).is_empty(), "it came back");
        assert!(leader.at(61, None).is_empty(), "nothing is known of its disk");
        assert!(leader.at(90, Some(report(false))).is_empty());
        assert_eq!(leader.at(91, Some(report(false))), ["disk_low has ended"]);
        assert!(leader.at(200, Some(report(false))).is_empty());
    }
}
