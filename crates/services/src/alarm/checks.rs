//! The table of alarms: the test that raises each, its remedy, its page in the manual, and when it is
//! mailed. An alarm with several causes has an entry for each.
//!
//! `docs/reference/alarms.md` is generated from this table. A new alarm also needs the text
//! `alarm-NAME` in each language, and its page must name it.

use std::time::Duration;

use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;
use firstcome_domain::kernel::version::Level;
use firstcome_raft::status::{
    BELOW_FLOOR, CLOCK_UNDECIDED, CLONED, COMMAND_SKIPPED, DATA_CONFLICT, DATA_DAMAGED, REPAIRING,
    SECOND_SHOP, STALE_DATA,
};
use firstcome_raft::{CertificateUsage, ClusterStatus, Member, NodeReport};
use firstcome_storage::query::ReadView;

use super::{HTTPS_CLOSED, RESTART_LOOP_STARTS, network};
use crate::backup::{BACKUP_DAMAGED, BACKUP_FAILED, BUCKET_FAILING};
use crate::names::NAME_UNREACHABLE;
use crate::payment::REFUNDS_WAITING;
use crate::reminders::REMINDERS_LATE;
use crate::reopening::{ORDERS_LOST, lost_orders_alarm};
use crate::{acme, draws, mail, names, payment, webhook};

/// A certificate raises an alarm this long before it expires: 14 days.
const CERTIFICATE_NOTICE_MS: i64 = 14 * 24 * 3_600_000;
/// A node that starts [`RESTART_LOOP_STARTS`] times within this period is in a restart loop.
const RESTART_WINDOW_MS: i64 = 10 * 60_000;

const AT_ONCE: Duration = Duration::ZERO;
/// How long an alarm about overdue work must last before it is mailed. Work can already be overdue when
/// a leader takes over, as after a restart of the whole shop, or become overdue when the test clock is
/// advanced. This delay lets the leader do or retry such work first. It is short enough that the alarm
/// mail is still queued within 10 s.
const CATCH_UP_TIME: Duration = Duration::from_secs(4);
/// How long an alarm that a restart can cause must last before it is mailed. This is longer than a node
/// takes to restart, or a typical host to reboot.
pub(super) const RESTART_TIME: Duration = Duration::from_mins(2);
/// A delay for alarm mails that outlasts ordinary maintenance, during which a node is drained (taken out
/// of service).
const MAINTENANCE_TIME: Duration = Duration::from_mins(30);
/// A delay for alarm mails that is longer than a rolling upgrade takes.
const UPGRADE_TIME: Duration = Duration::from_hours(1);
/// How long an upgrade may stay unfinalized before that is mailed as an alarm. The manual advises
/// watching a new release for a day before finalizing.
const TRIAL_TIME: Duration = Duration::from_hours(48);

const REPAIR_REMEDY: &str = "Keep the other nodes running until its repair has finished, or give it up with `firstcome cluster remove`";
const LOST_REMEDY: &str =
    "Pause the sales, and find the payments without an order with `firstcome payment reconcile`";
const NAME_REMEDY: &str =
    "Point the name's DNS records at the shop's hosts alone, or open the port";
const NAME_PAGE: &str = "/manual/runbook/https";

pub(super) struct Check {
    pub(super) name: &'static str,
    /// The condition that raises the alarm, written as a sentence without the final full stop.
    #[cfg_attr(not(test), expect(dead_code, reason = "a test writes it into the manual"))]
    pub(super) cause: &'static str,
    pub(super) test: Test,
    /// What the operator should do about the alarm, written as a sentence without the final full stop.
    pub(super) remedy: &'static str,
    pub(super) page: &'static str,
    /// How long the alarm must last before it is mailed. If an ordinary restart or upgrade raises this
    /// alarm, the delay must be longer than the restart or upgrade takes.
    pub(super) mail_after: Duration,
}

/// The function or condition that detects an alarm. It yields the alarm's detail text if something
/// is wrong.
pub(super) enum Test {
    Cluster(fn(&ClusterStatus, Millis) -> Option<String>),
    /// A test that runs for each member that was polled.
    Member(fn(&ClusterStatus, &Member) -> Option<String>),
    /// A test that runs on the status report of each member that responded.
    Report(fn(&NodeReport, Millis) -> Option<String>),
    /// Raises the alarm for each member that reports the condition with this name.
    Condition(&'static str),
    /// Raises the alarm for each node that has left the cluster to replace its damaged data, and has not
    /// rejoined yet.
    Rejoining,
    /// A test that runs on this node's copy of the replicated state.
    Rows(RowsTest),
}

pub(super) type RowsTest = fn(&ReadView, Millis) -> Option<String>;

/// All alarm checks, the most urgent first.
pub(super) const CHECKS: &[Check] = &[
    Check {
        name: "cloned",
        cause: "The only member of a shop finds itself running on another machine, or a clone has uploaded to the bucket first. This copy serves nobody",
        test: Test::Condition(CLONED),
        remedy: "Stop this node, and check which machine has the latest orders. To add a copy's machine to the shop, move its data and settings away, and run `firstcome join`",
        page: "/manual/runbook/cloned-host",
        mail_after: AT_ONCE,
    },
    Check {
        name: SECOND_SHOP,
        cause: "In containers, a node of `cluster.nodes` runs with other data, such as a volume from before a restore",
        test: Test::Condition(SECOND_SHOP),
        remedy: "Stop the side that is not the real shop, and delete its volumes",
        page: "/manual/runbook/cloned-host",
        mail_after: AT_ONCE,
    },
    Check {
        name: STALE_DATA,
        cause: "The shop is behind its bucket or a backup, or was reopened on another host, so it is closed",
        test: Test::Condition(STALE_DATA),
        remedy: "Unless the shop already runs elsewhere, restore it from the bucket or the newest backup, or give up what is missing with `firstcome recover`. If the bucket was failing, this host may have paid orders that a restore leaves out, so read the manual's page first",
        page: "/manual/runbook/damaged-data#the-shop-is-out-of-date",
        mail_after: AT_ONCE,
    },
    Check {
        name: DATA_CONFLICT,
        cause: "A node has stopped, because it has confirmed changes that the others have lost",
        test: Test::Condition(DATA_CONFLICT),
        remedy: "Keep that node's data, pause the sales, and compare the orders of both sides",
        page: "/manual/runbook/damaged-data#a-node-has-orders-that-the-others-have-lost",
        mail_after: AT_ONCE,
    },
    Check {
        name: DATA_DAMAGED,
        cause: "A node takes no part, because its data is damaged or out of date",
        test: Test::Condition(DATA_DAMAGED),
        remedy: "Keep the other nodes running, and check that host's disk. Replace the node's data unless it repairs itself; if no majority can return, use `firstcome recover`",
        page: "/manual/runbook/damaged-data",
        mail_after: AT_ONCE,
    },
    Check {
        name: DATA_DAMAGED,
        cause: "A node has left the cluster to repair itself, and has not joined again",
        test: Test::Rejoining,
        remedy: REPAIR_REMEDY,
        page: "/manual/runbook/damaged-data",
        mail_after: RESTART_TIME,
    },
    Check {
        name: DATA_DAMAGED,
        cause: "A node is repairing itself. A finished repair is mailed under this name too",
        test: Test::Condition(REPAIRING),
        remedy: REPAIR_REMEDY,
        page: "/manual/runbook/damaged-data",
        mail_after: RESTART_TIME,
    },
    Check {
        name: "no_quorum",
        cause: "The node knows no leader that can commit changes, so nobody can buy through it",
        test: Test::Cluster(|cluster, now| {
            // Raise nothing here if a member cannot verify its clock, or if a host is a clone. Those two
            // causes have their own entries in this table, each with its own remedy.
            if have_undecided_clock(cluster) || is_clone(cluster) {
                return None;
            }
            network::no_quorum(cluster, now)
        }),
        remedy: "Start the missing nodes, or repair the network",
        page: "/manual/runbook/no-leader",
        mail_after: RESTART_TIME,
    },
    Check {
        name: "no_quorum",
        cause: "There is no leader, because the voters cannot agree on whose clock is right",
        test: Test::Cluster(|cluster, now| {
            if !have_undecided_clock(cluster) {
                return None;
            }
            let what = network::no_quorum(cluster, now)?;
            Some(format!("{what}, because the voters cannot agree on whose clock is right"))
        }),
        remedy: "Set the clocks right, as the alarm clock_skew says",
        page: "/manual/runbook/no-leader",
        mail_after: RESTART_TIME,
    },
    Check {
        name: "hash_mismatch",
        cause: "The nodes' copies of the data differ. A node that differs from a majority exits with 65. If no hash has a majority, writes stop",
        test: Test::Report(|report, _| {
            let effect =
                if report.is_disputed { "; none has a majority, so writes stop" } else { "" };
            let revision = report.differs_at?;
            Some(format!("a voter has another state hash at revision {revision}{effect}"))
        }),
        remedy: "Find the odd node with `firstcome verify hash`",
        page: "/manual/runbook/damaged-data",
        mail_after: AT_ONCE,
    },
    Check {
        name: "restored",
        cause: "The shop is closed after a restore or a recovery",
        test: Test::Cluster(|cluster, _| {
            let to = rfc3339::format(cluster.restored_to?);
            Some(format!("changes after {to} may be missing; payments, mail and webhooks are held"))
        }),
        remedy: "Reconcile and open the shop with `firstcome reopen`",
        page: "/manual/runbook/restore#reopen-the-shop",
        mail_after: AT_ONCE,
    },
    Check {
        name: "https_closed",
        cause: "A node could sell, but its port for browsers is closed, because there is no certificate or another program has the port",
        test: Test::Condition(HTTPS_CLOSED),
        remedy: "Ask `firstcome certs status` why there is no certificate, or stop the program that has the port",
        page: "/manual/runbook/https",
        mail_after: AT_ONCE,
    },
    Check {
        name: "member_down",
        cause: "A member does not answer within 500 ms",
        test: Test::Member(network::member_down),
        remedy: "Start it, or replace it if its disk is lost",
        page: "/manual/runbook/node-down",
        mail_after: RESTART_TIME,
    },
    Check {
        name: "member_down",
        cause: "A member takes no part, because its data is damaged",
        test: Test::Member(network::member_left),
        remedy: "Deal with the alarm data_damaged first",
        page: "/manual/runbook/node-down",
        mail_after: RESTART_TIME,
    },
    Check {
        name: "link_blocked",
        cause: "A member runs, but another cannot call it",
        test: Test::Member(network::link_blocked),
        remedy: "Open that port in the firewalls between them",
        page: "/manual/runbook/network",
        mail_after: RESTART_TIME,
    },
    Check {
        name: "link_mtu",
        cause: "Large packets do not reach a member",
        test: Test::Member(network::link_mtu),
        remedy: "Lower the MTU to what the path carries",
        page: "/manual/runbook/network",
        mail_after: RESTART_TIME,
    },
    Check {
        name: NAME_UNREACHABLE,
        cause: "A DNS record of one of the shop's names leads to an address that does not answer as this shop",
        test: Test::Rows(|rows, _| names::fault(rows, true)),
        remedy: NAME_REMEDY,
        page: NAME_PAGE,
        mail_after: AT_ONCE,
    },
    Check {
        name: NAME_UNREACHABLE,
        cause: "A DNS record leads to an address that does not answer, while a member is down or drained",
        // This check matches only if a DNS record's address does not answer and the fault is not
        // confirmed. The address may just belong to a node that is down or out of service, which raises
        // a separate alarm.
        test: Test::Rows(|rows, _| names::fault(rows, false)),
        remedy: NAME_REMEDY,
        page: NAME_PAGE,
        mail_after: UPGRADE_TIME,
    },
    Check {
        name: "leader_changes",
        cause: "There were 3 elections in 10 minutes, not counting planned handovers",
        test: Test::Cluster(network::leader_changes),
        remedy: "Check the disks, the CPU and the network",
        page: "/manual/runbook/leader-changes",
        mail_after: AT_ONCE,
    },
    Check {
        name: "draw_late",
        cause: "A draw's randomness is 10 s late, so that sale sells nothing",
        test: Test::Rows(draws::late),
        remedy: "Let the leader reach one of beacon.relays; its log says what fails",
        page: "/manual/runbook/draw-late",
        mail_after: CATCH_UP_TIME,
    },
    Check {
        name: "payment_provider",
        cause: "A provider refuses the account, or sends what cannot be verified or read",
        test: Test::Rows(payment::alarms::provider),
        remedy: "Correct the setting that the cause names, at the provider or in the other shop",
        page: "/manual/sell/payments#when-a-provider-fails",
        mail_after: AT_ONCE,
    },
    Check {
        name: "mail_held",
        cause: "The mail server refuses the account, or has been unusable for a minute, so nobody can sign up",
        test: Test::Rows(mail::alarms::held),
        remedy: "Repair the account or the server; held mail then leaves",
        page: "/manual/runbook/mail-held",
        mail_after: CATCH_UP_TIME,
    },
    Check {
        name: "mail_delayed",
        cause: "A code or a waitlist mail has waited for more than a minute, unless the relay deferred its recipient",
        test: Test::Rows(mail::alarms::delayed),
        remedy: "Raise mail.connections, or the limits of the account",
        page: "/manual/runbook/mail-held",
        mail_after: CATCH_UP_TIME,
    },
    Check {
        name: "payment_review",
        cause: "A refund failed, a payment is disputed, money was refunded at the provider, or your other shop disagrees about an order. The order is not shipped until staff decide",
        test: Test::Rows(payment::alarms::review),
        remedy: "Decide about each of `firstcome payment list --attention review`",
        page: "/manual/sell/payments#reviews",
        mail_after: AT_ONCE,
    },
    Check {
        name: "refund_held",
        cause: "The provider holds a refund until you top up your balance there",
        test: Test::Rows(payment::alarms::refund_held),
        remedy: "Top up the balance at the provider; the refunds then leave",
        page: "/manual/sell/payments#money-that-is-owed",
        mail_after: AT_ONCE,
    },
    Check {
        name: "links_backlog",
        cause: "A payment link of your other shop has waited five minutes for the first attempt to close it, so its units stay reserved",
        test: Test::Rows(payment::backlog_alarm),
        remedy: "Make the other shop respond faster, or raise payments.external.concurrency; their orders keep their units meanwhile",
        page: "/manual/sell/other-shop#during-the-drop",
        mail_after: CATCH_UP_TIME,
    },
    Check {
        name: ORDERS_LOST,
        cause: "The shop was reopened while its bucket did not answer, and lacks changes that the bucket has",
        test: Test::Rows(lost_orders_alarm),
        remedy: LOST_REMEDY,
        page: "/manual/runbook/lost-orders",
        mail_after: AT_ONCE,
    },
    Check {
        name: REFUNDS_WAITING,
        cause: "Refunds that nobody asked for wait, because the bucket has not answered since the shop started",
        test: Test::Condition(REFUNDS_WAITING),
        remedy: "Repair the bucket. If you are sure that the shop was not restored elsewhere, run `firstcome alarm clear refunds_waiting`",
        page: "/manual/runbook/backups-fail",
        mail_after: CATCH_UP_TIME,
    },
    Check {
        name: REMINDERS_LATE,
        cause: "A sale's reminders exceed `mail.notices_per_day`, or the relay is too slow for them",
        test: Test::Condition(REMINDERS_LATE),
        remedy: "Raise the limit with `firstcome connection set smtp --notices-per-day N` (or in `cluster.toml`, if the relay is set there), connect a faster relay, or postpone the sale",
        page: "/manual/sell/waitlists#when-they-do-not-fit",
        mail_after: AT_ONCE,
    },
    Check {
        name: "webhook_failing",
        cause: "A webhook has failed for an hour, or was disabled by failures or a 410",
        test: Test::Rows(webhook::alarm::failing),
        remedy: "See why with `firstcome webhook deliveries`, repair the server, and enable the webhook; or disable or remove it",
        page: "/manual/integrate/events",
        mail_after: CATCH_UP_TIME,
    },
    Check {
        name: "member_behind",
        cause: "A member is not ready while others are, or is more than 10 000 entries behind",
        test: Test::Member(network::member_behind),
        remedy: "Wait if the number falls. If not, ask its /readyz, and check its disk and network",
        page: "/manual/runbook/node-behind",
        mail_after: RESTART_TIME,
    },
    Check {
        name: "snapshot_stuck",
        cause: "Sending a full copy of the data to a member has started over three times",
        test: Test::Report(|report, _| {
            let names = report.stuck_snapshots.join(", ");
            if names.is_empty() {
                None
            } else {
                Some(format!("its snapshot for {names} begins again and again"))
            }
        }),
        remedy: "Check the receiver's log, free disk and network; raise network.timeout.chunk",
        page: "/manual/runbook/node-behind",
        mail_after: AT_ONCE,
    },
    Check {
        name: "restart_loop",
        cause: "A node came up 3 times in 10 minutes without a clean stop",
        test: Test::Report(|report, now| {
            let starts = report.notes.starts.iter().filter(|at| now < at.plus(RESTART_WINDOW_MS));
            (starts.count() >= RESTART_LOOP_STARTS).then(|| {
                format!("{RESTART_LOOP_STARTS} starts in 10 minutes, without a clean stop")
            })
        }),
        remedy: "Read its last log line before each start",
        page: "/manual/runbook/restart-loop",
        mail_after: AT_ONCE,
    },
    Check {
        name: COMMAND_SKIPPED,
        cause: "Since it started, a node has skipped a command because of a bug",
        test: Test::Condition(COMMAND_SKIPPED),
        remedy: "Take a backup, and report the bug with the node's log",
        page: "/manual/runbook/restart-loop",
        mail_after: AT_ONCE,
    },
    Check {
        name: BACKUP_DAMAGED,
        cause: "A node's latest backup was not intact, and was discarded",
        test: Test::Condition(BACKUP_DAMAGED),
        remedy: "Check the disks of that host; the older backups are kept",
        page: "/manual/runbook/backups-fail",
        mail_after: AT_ONCE,
    },
    Check {
        name: "disk_low",
        cause: "Less than `disk.low` is free",
        test: Test::Report(|report, _| {
            if report.is_disk_low {
                Some(format!("{} MiB are free", report.disk_free_bytes >> 20))
            } else {
                None
            }
        }),
        remedy: "Make room, or grow the disk",
        page: "/manual/runbook/disk-low",
        mail_after: AT_ONCE,
    },
    Check {
        name: "slow_disk",
        cause: "Disk syncs take longer than `disk.slow` on average. A leader hands over to a voter whose disk is twice as fast",
        test: Test::Report(|report, _| {
            if report.is_disk_slow {
                Some(format!("a sync takes {:.1?}", report.sync_time))
            } else {
                None
            }
        }),
        remedy: "Measure it with `firstcome bench disk`",
        page: "/manual/runbook/leader-changes",
        mail_after: AT_ONCE,
    },
    Check {
        name: "clock_skew",
        cause: "A clock is more than `clock.max` off, so that node does not lead. Or the voters cannot tell whose clock is right, so none can be elected after a restart",
        test: Test::Member(|_, member| {
            let report = member.report.as_ref()?;
            let offset = report.clock_offset_ms;
            let is_off = !report.is_clock_fit && offset != 0;
            let undecided = member.conditions.get(CLOCK_UNDECIDED).cloned();
            undecided.or_else(|| is_off.then(|| format!("its clock is {offset:+} ms off")))
        }),
        remedy: "Repair time synchronization on that machine",
        page: "/manual/runbook/clock-skew",
        mail_after: AT_ONCE,
    },
    Check {
        name: "test_clock",
        cause: "A production node has data whose test clock was advanced",
        test: Test::Cluster(|cluster, _| {
            let seconds = cluster.ignored_ahead_ms / 1000;
            if cluster.ignored_ahead_ms > 0 {
                Some(format!("the test clock of this data was advanced by {seconds} s"))
            } else {
                None
            }
        }),
        remedy: "Start over, or run `firstcome alarm clear test_clock`",
        page: "/manual/runbook/clock-skew",
        mail_after: AT_ONCE,
    },
    Check {
        name: "log_time_ahead",
        cause: "A clock was wrong, so the log's time is ahead and sales open early",
        test: Test::Cluster(|cluster, _| {
            let ahead = reports(cluster).map(|report| report.log_time_ahead_ms).max()?;
            if ahead > 0 {
                Some(format!("log time is {} s ahead of the clocks", (ahead + 999) / 1000))
            } else {
                None
            }
        }),
        remedy: "Pause the sales that must not open early",
        page: "/manual/runbook/clock-skew",
        mail_after: AT_ONCE,
    },
    Check {
        name: "backup_stale",
        cause: "No node has made a backup for twice `backup.every`, in the directory or in the bucket, and the last attempt failed",
        test: Test::Cluster(|cluster, now| {
            Some(format!("{}; {}", stale_backups(cluster, now)?, backup_failure(cluster)?))
        }),
        remedy: "Repair the directory or the bucket; the nodes try again by themselves",
        page: "/manual/runbook/backups-fail",
        mail_after: AT_ONCE,
    },
    Check {
        name: "backup_stale",
        cause: "No node has made a backup for twice `backup.every`, although none has reported a failure",
        // This check raises the alarm if backups are overdue but no member reports a failed backup. That
        // can be harmless: the nodes may have just started, with a backup still running.
        test: Test::Cluster(|cluster, now| {
            if backup_failure(cluster).is_some() {
                return None;
            }
            stale_backups(cluster, now)
        }),
        remedy: "Check that the nodes run, and look for \"backup\" in their logs",
        page: "/manual/runbook/backups-fail",
        mail_after: RESTART_TIME,
    },
    Check {
        name: BUCKET_FAILING,
        cause: "For 15 seconds, the leader's uploads to the bucket have failed or taken more than three seconds",
        test: Test::Condition(BUCKET_FAILING),
        remedy: "Repair the bucket or its key; the upload then catches up by itself",
        page: "/manual/runbook/backups-fail",
        mail_after: RESTART_TIME,
    },
    Check {
        name: "order_archive_incomplete",
        cause: "A node lacks an intact copy of a file of the order archive",
        test: Test::Report(|report, _| {
            let missing = report.order_archive.missing;
            if missing > 0 { Some(format!("files missing or damaged: {missing}")) } else { None }
        }),
        remedy: "Wait if the number falls. If not, run `firstcome archive verify`",
        page: "/manual/operate/backup#if-a-file-is-missing",
        mail_after: RESTART_TIME,
    },
    Check {
        name: "archive_stale",
        cause: "A node cannot write to `backup.archive_dir`, or a write hangs for a minute",
        test: Test::Report(|report, _| report.archive_error.clone()),
        remedy: "Repair backup.archive_dir on that machine, then take a backup",
        page: "/manual/runbook/backups-fail",
        mail_after: AT_ONCE,
    },
    Check {
        name: "cert_renewal",
        cause: "Three attempts to get a certificate have failed. One is enough if the certificate is missing, or expires within a day of the next attempt",
        test: Test::Rows(acme::alarm),
        remedy: "Repair the cause, then run `firstcome certs renew`",
        page: "/manual/runbook/https",
        mail_after: AT_ONCE,
    },
    Check {
        name: "cert_expiring",
        cause: "A certificate or an authority expires within 14 days",
        test: Test::Report(|report, now| {
            // Skip an ACME certificate until it has expired:
            // it renews itself, and its lifetime may be shorter than the warning period.
            let all = report.tls.certificates.iter();
            let all = all.filter(|it| it.usage != CertificateUsage::Acme || it.expires_at < now);
            let first = all.min_by_key(|it| it.expires_at)?;
            let setting = first.usage.setting();
            let end = first.expires_at;
            let ends = if end < now { "expired" } else { "expires" };
            if end < now.plus(CERTIFICATE_NOTICE_MS) {
                Some(format!("{setting} {ends} at {}", rfc3339::format(end)))
            } else {
                None
            }
        }),
        remedy: "Renew it; the node needs no restart",
        page: "/manual/runbook/https",
        mail_after: AT_ONCE,
    },
    Check {
        name: "cert_unusable",
        cause: "A shared certificate lacks a member's address. Or changed `tls.*` files cannot be used: the node keeps the old ones, but would not start again",
        test: Test::Report(|report, _| report.tls.errors.first().cloned()),
        remedy: "Repair the files before the node restarts",
        page: "/manual/runbook/certificates",
        mail_after: AT_ONCE,
    },
    Check {
        name: "cert_untrusted",
        cause: "A member does not trust the authority of another, so their next connection fails",
        test: Test::Cluster(|cluster, _| distrust(cluster)),
        remedy: "Put both authorities into tls.ca on every node",
        page: "/manual/runbook/certificates",
        mail_after: AT_ONCE,
    },
    Check {
        name: "version_skew",
        cause: "Members run different releases",
        test: Test::Cluster(|cluster, _| {
            let first = reports(cluster).next()?;
            let other = reports(cluster).find(|other| other.release != first.release)?;
            Some(format!("members run {} and {}", first.release, other.release))
        }),
        remedy: "Finish the upgrade; `firstcome upgrade status` shows what is left",
        page: "/manual/operate/upgrade",
        mail_after: UPGRADE_TIME,
    },
    Check {
        name: "version_skew",
        cause: "The shop's feature level is too old for this release to sell",
        test: Test::Condition(BELOW_FLOOR),
        remedy: "Run this release on a majority of the nodes, and stop those of older releases. The level then rises by itself, which cannot be undone",
        page: "/manual/operate/upgrade#from-an-older-release",
        mail_after: UPGRADE_TIME,
    },
    Check {
        name: "version_skew",
        cause: "All members run the new release, but the upgrade is not finalized",
        test: Test::Cluster(|cluster, _| {
            let first = reports(cluster).next()?;
            let is_alike = reports(cluster).all(|other| other.release == first.release);
            if is_alike && (Level::FLOOR.0..first.level_max).contains(&cluster.level) {
                Some(format!("the upgrade to {} is not finalized", first.release))
            } else {
                None
            }
        }),
        remedy: "Finish the upgrade; `firstcome upgrade status` shows what is left",
        page: "/manual/operate/upgrade",
        mail_after: TRIAL_TIME,
    },
    Check {
        name: "drained",
        cause: "A node was taken out of service, so it fails `/readyz` and does not lead",
        test: Test::Report(|report, _| {
            if report.is_drained {
                Some("load balancers send it no requests".to_owned())
            } else {
                None
            }
        }),
        remedy: "When the maintenance is over, restart it or run `firstcome node undrain`",
        page: "/manual/runbook/maintenance",
        mail_after: MAINTENANCE_TIME,
    },
];

fn reports(cluster: &ClusterStatus) -> impl Iterator<Item = &NodeReport> {
    cluster.members.iter().filter_map(|member| member.report.as_ref())
}

/// Returns an alarm text if one member does not trust the authority of another's certificate. Their
/// open connections still work, but they could not reconnect.
fn distrust(cluster: &ClusterStatus) -> Option<String> {
    let certified = cluster.members.iter().filter_map(|member| {
        let tls = &member.report.as_ref()?.tls;
        Some((&member.name, tls, tls.of(CertificateUsage::Node).next()?.issuer.as_ref()?))
    });
    certified.clone().find_map(|(name, tls, _)| {
        let trusts = |issuer| tls.of(CertificateUsage::Ca).any(|it| &it.fingerprint == issuer);
        let (other, ..) = certified.clone().find(|(.., issuer)| !trusts(*issuer))?;
        Some(format!("{name} does not trust the authority of {other}'s certificate"))
    })
}

/// Returns whether a member cannot verify its clock against those of the other voters. Such a
/// member does not stand for election after a restart.
fn have_undecided_clock(cluster: &ClusterStatus) -> bool {
    cluster.members.iter().any(|it| it.conditions.contains_key(CLOCK_UNDECIDED))
}

/// Returns whether any member reports that it runs on a cloned host.
fn is_clone(cluster: &ClusterStatus) -> bool {
    cluster.members.iter().any(|it| it.conditions.contains_key(CLONED))
}

/// Returns an alarm text if the last two scheduled backups were missed by all nodes. Returns `None` if
/// no backups are scheduled. Also returns `None` if the cluster has other members that were not polled:
/// this node's report alone is not enough, because a leader leaves backups to its followers.
fn stale_backups(cluster: &ClusterStatus, now: Millis) -> Option<String> {
    let stale_at = reports(cluster).filter_map(|report| report.notes.backup_stale_at).max()?;
    let knows = !cluster.is_local || cluster.members.len() == 1;
    if knows && now > stale_at {
        Some("no node has made the last two backups".to_owned())
    } else {
        None
    }
}

/// Returns the name and error of the first member whose latest backup has failed, as one text.
/// Returns `None` if no member reports a failure.
fn backup_failure(cluster: &ClusterStatus) -> Option<String> {
    let mut members = cluster.members.iter();
    members.find_map(|it| Some(format!("{} {}", it.name, it.conditions.get(BACKUP_FAILED)?)))
}
