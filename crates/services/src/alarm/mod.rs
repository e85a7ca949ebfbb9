//! Alarms: what is wrong with a cluster, and what to do about it.
//!
//! They are computed from the reports of the members and from the rows, so each clears when its
//! cause is gone.

mod network;

use std::time::Duration;

use firstcome_api_types::cluster::Alarm;
use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;
use firstcome_raft::{CertificateUsage, ClusterStatus, Member, Node, NodeReport};
use firstcome_storage::query::ReadView;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use crate::{acme, draws, mail, payment};

/// How long before it expires a certificate raises an alarm: 14 days.
const CERTIFICATE_NOTICE_MS: i64 = 14 * 24 * 3_600_000;
/// This many starts within [`RESTART_WINDOW_MS`], with no orderly stop between them, are a loop.
pub const RESTART_LOOP_STARTS: usize = 3;
const RESTART_WINDOW_MS: i64 = 10 * 60_000;
/// How often a node looks for alarms to log.
const LOG_PERIOD: Duration = Duration::from_secs(5);

struct Check {
    name: &'static str,
    test: Test,
    remedy: &'static str,
}

/// Returns the detail if something is wrong at that time.
enum Test {
    Cluster(fn(&ClusterStatus, Millis) -> Option<String>),
    /// For each member that was asked.
    Member(fn(&ClusterStatus, &Member) -> Option<String>),
    /// For each member that answered.
    Report(fn(&NodeReport, Millis) -> Option<String>),
    /// On the rows of the node that is asked.
    Rows(RowsTest),
}

type RowsTest = fn(&ReadView, Millis) -> Option<String>;

/// The most urgent first.
const CHECKS: &[Check] = &[
    Check {
        name: "no_quorum",
        test: Test::Cluster(network::no_quorum),
        remedy: "Start the missing nodes, or repair the network: docs/runbook/no-leader.md",
    },
    Check {
        name: "hash_mismatch",
        test: Test::Report(|report, _| {
            let effect =
                if report.is_disputed { "; none has a majority, so writes stop" } else { "" };
            let revision = report.differs_at?;
            Some(format!("a voter has another state hash at revision {revision}{effect}"))
        }),
        remedy: "Find the odd node with `firstcome verify hash`: docs/runbook/damaged-data.md",
    },
    Check {
        name: "restored",
        test: Test::Cluster(|cluster, _| {
            let to = rfc3339::format(cluster.restored_to?);
            Some(format!("changes after {to} may be missing; payments, mail and webhooks are held"))
        }),
        remedy: "Reconcile, then open the shop with `firstcome alarm clear restored`: docs/runbook/wrong-data.md",
    },
    Check {
        name: "member_down",
        test: Test::Member(network::member_down),
        remedy: "Start it, or replace it if its disk is lost: docs/runbook/node-down.md",
    },
    Check {
        name: "link_blocked",
        test: Test::Member(network::link_blocked),
        remedy: "Open that port in the firewalls between them: docs/runbook/network.md",
    },
    Check {
        name: "link_mtu",
        test: Test::Member(network::link_mtu),
        remedy: "Lower the MTU to what the path carries: docs/runbook/network.md",
    },
    Check {
        name: "leader_changes",
        test: Test::Cluster(network::leader_changes),
        remedy: "Check the disks, the CPU and the network: docs/runbook/leader-changes.md",
    },
    Check {
        name: "draw_late",
        test: Test::Rows(draws::late),
        remedy: "Let the leader reach one of beacon.relays; its log says what fails: docs/runbook/draw-late.md",
    },
    Check {
        name: "payment_provider",
        test: Test::Rows(payment::alarms::provider),
        remedy: "Repair the key, the account or the webhook at the provider: docs/sell/payments.md",
    },
    Check {
        name: "mail_held",
        test: Test::Rows(mail::alarms::held),
        remedy: "Repair the account or the server; held mail then leaves: docs/runbook/mail-held.md",
    },
    Check {
        name: "mail_delayed",
        test: Test::Rows(mail::alarms::delayed),
        remedy: "Raise mail.connections, or the limits of the account: docs/runbook/mail-held.md",
    },
    Check {
        name: "payment_review",
        test: Test::Rows(payment::alarms::review),
        remedy: "Decide about each of `firstcome payment list --attention review`: docs/sell/payments.md",
    },
    Check {
        name: "refund_held",
        test: Test::Rows(payment::alarms::refund_held),
        remedy: "Top up the balance at the provider; the refunds then leave: docs/sell/payments.md",
    },
    Check {
        name: "member_behind",
        test: Test::Member(network::member_behind),
        remedy: "Wait if the number falls. If not, ask its /readyz, and check its disk and network.",
    },
    Check {
        name: "snapshot_stuck",
        test: Test::Report(|report, _| {
            let names = report.stuck_snapshots.join(", ");
            (!names.is_empty()).then(|| format!("its snapshot for {names} begins again and again"))
        }),
        remedy: "Check the receiver's log, free disk and network; raise network.timeout.chunk.",
    },
    Check {
        name: "restart_loop",
        test: Test::Report(|report, now| {
            let starts = report.notes.starts.iter().filter(|at| now < at.plus(RESTART_WINDOW_MS));
            (starts.count() >= RESTART_LOOP_STARTS).then(|| {
                format!("{RESTART_LOOP_STARTS} starts in 10 minutes, without a clean stop")
            })
        }),
        remedy: "Read its last log line before each start: docs/runbook/restart-loop.md",
    },
    Check {
        name: "disk_low",
        test: Test::Report(|report, _| {
            report.is_disk_low.then(|| format!("{} MiB are free", report.disk_free_bytes >> 20))
        }),
        remedy: "Make room, or grow the disk: docs/runbook/disk-low.md",
    },
    Check {
        name: "slow_disk",
        test: Test::Report(|report, _| {
            report.is_disk_slow.then(|| format!("a sync takes {:.1?}", report.sync_time))
        }),
        remedy: "Measure it with `firstcome bench disk`: docs/runbook/leader-changes.md",
    },
    Check {
        name: "clock_skew",
        test: Test::Report(|report, _| {
            let offset = report.clock_offset_ms;
            (!report.is_clock_fit && offset != 0).then(|| format!("its clock is {offset:+} ms off"))
        }),
        remedy: "Repair time synchronization on that machine: docs/runbook/clock-skew.md",
    },
    Check {
        name: "test_clock",
        test: Test::Cluster(|cluster, _| {
            let seconds = cluster.ignored_ahead_ms / 1000;
            (cluster.ignored_ahead_ms > 0)
                .then(|| format!("the test clock of this data was advanced by {seconds} s"))
        }),
        remedy: "Start over, or run `firstcome alarm clear test_clock`: docs/runbook/clock-skew.md",
    },
    Check {
        name: "log_time_ahead",
        test: Test::Cluster(|cluster, _| {
            let ahead = reports(cluster).map(|report| report.log_time_ahead_ms).max()?;
            (ahead > 0)
                .then(|| format!("log time is {} s ahead of the clocks", (ahead + 999) / 1000))
        }),
        remedy: "Pause the sales that must not open early: docs/runbook/clock-skew.md",
    },
    Check {
        name: "backup_stale",
        // Needs the reports of all members, because the leader leaves backups to the followers.
        test: Test::Cluster(|cluster, now| {
            let stale_at =
                reports(cluster).filter_map(|report| report.notes.backup_stale_at).max()?;
            let knows = !cluster.is_local || cluster.members.len() == 1;
            (knows && now > stale_at).then(|| "no node has made the last two backups".to_owned())
        }),
        remedy: "Look for \"cannot make a backup\" in the logs of the followers.",
    },
    Check {
        name: "order_archive_incomplete",
        test: Test::Report(|report, _| {
            let missing = report.order_archive.missing;
            (missing > 0).then(|| format!("files missing or damaged: {missing}"))
        }),
        remedy: "Wait if the number falls. If not, run `firstcome archive verify`: docs/operate/order-archive.md",
    },
    Check {
        name: "archive_stale",
        test: Test::Report(|report, _| report.archive_error.clone()),
        remedy: "Repair backup.archive_dir on that machine, then take a backup.",
    },
    Check {
        name: "cert_renewal",
        test: Test::Rows(acme::alarm),
        remedy: "Repair the cause, then run `firstcome certs renew`: docs/runbook/certificates.md",
    },
    Check {
        name: "cert_expiring",
        test: Test::Report(|report, now| {
            // The cluster renews its own certificate, which may never last as long as the notice.
            let all = report.tls.certificates.iter();
            let all = all.filter(|it| it.usage != CertificateUsage::Acme || it.expires_at < now);
            let first = all.min_by_key(|it| it.expires_at)?;
            let (setting, end) = (first.usage.setting(), first.expires_at);
            let ends = if end < now { "expired" } else { "expires" };
            (end < now.plus(CERTIFICATE_NOTICE_MS))
                .then(|| format!("{setting} {ends} at {}", rfc3339::format(end)))
        }),
        remedy: "Renew it; the node needs no restart: docs/runbook/certificates.md",
    },
    Check {
        name: "cert_unusable",
        test: Test::Report(|report, _| report.tls.errors.first().cloned()),
        remedy: "Repair the files before the node restarts: docs/runbook/certificates.md",
    },
    Check {
        name: "cert_untrusted",
        test: Test::Cluster(|cluster, _| distrust(cluster)),
        remedy: "Put both authorities into tls.ca on every node: docs/runbook/certificates.md",
    },
    Check {
        name: "version_skew",
        test: Test::Cluster(|cluster, _| {
            let first = reports(cluster).next()?;
            if let Some(other) = reports(cluster).find(|other| other.release != first.release) {
                return Some(format!("members run {} and {}", first.release, other.release));
            }
            (first.level_max > cluster.level)
                .then(|| format!("the upgrade to {} is not finalized", first.release))
        }),
        remedy: "Finish the upgrade: `firstcome upgrade status` shows what is left.",
    },
    Check {
        name: "drained",
        test: Test::Report(|report, _| {
            report.is_drained.then(|| "load balancers send it no requests".to_owned())
        }),
        remedy: "When the maintenance is over, restart it or run `firstcome node undrain`.",
    },
];

fn reports(cluster: &ClusterStatus) -> impl Iterator<Item = &NodeReport> {
    cluster.members.iter().filter_map(|member| member.report.as_ref())
}

/// Finds two members that could not reconnect because one distrusts the other's certificate,
/// although their open connections still work.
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

/// The alarms of the cluster, and of the members that were asked.
pub fn raised(node: &Node, cluster: &ClusterStatus, now: Millis) -> Vec<Alarm> {
    run_checks(cluster, now, |test| node.read(|rows| test(rows, now)).ok().flatten())
}

fn run_checks(
    cluster: &ClusterStatus,
    now: Millis,
    on_rows: impl Fn(RowsTest) -> Option<String>,
) -> Vec<Alarm> {
    let asked = cluster.members.iter().filter(|it| !cluster.is_local || it.id == cluster.node_id);
    let mut alarms = Vec::new();
    for &Check { name, ref test, remedy } in CHECKS {
        let mut raise = |member: Option<&Member>, detail: Option<String>| {
            let node = member.map(|member| member.name.clone());
            alarms.extend(detail.map(|detail| Alarm {
                name: name.into(),
                node,
                detail,
                remedy: remedy.into(),
            }));
        };
        match test {
            Test::Cluster(test) => raise(None, test(cluster, now)),
            Test::Rows(test) => raise(None, on_rows(*test)),
            Test::Member(test) => asked.clone().for_each(|it| raise(Some(it), test(cluster, it))),
            Test::Report(test) => asked.clone().for_each(|it| {
                raise(Some(it), it.report.as_ref().and_then(|report| test(report, now)));
            }),
        }
    }
    alarms
}

/// Adds a gauge for each kind of alarm.
pub fn register_metrics(alarms: &[Alarm], registry: &mut Registry) {
    let gauges = Family::<[_; 1], Gauge>::default();
    for check in CHECKS {
        let is_raised = alarms.iter().any(|alarm| alarm.name == check.name);
        gauges.get_or_create(&[("name", check.name)]).set(is_raised.into());
    }
    registry.register("alarm", "1 while this node sees the alarm without asking others", gauges);
}

/// Logs the alarms of this node when they begin and end, for as long as it runs.
pub async fn log_alarms(node: Node) {
    let mut before: Vec<Alarm> = Vec::new();
    loop {
        tokio::time::sleep(LOG_PERIOD).await;
        let Ok(cluster) = node.cluster(true).await else { continue };
        let now = raised(&node, &cluster, node.log_time());
        let lacks = |all: &[Alarm], one: &Alarm| all.iter().all(|alarm| alarm.name != one.name);
        for alarm in now.iter().filter(|alarm| lacks(&before, alarm)) {
            tracing::warn!(
                alarm = &*alarm.name,
                remedy = &*alarm.remedy,
                "alarm: {}",
                alarm.detail
            );
        }
        for alarm in before.iter().filter(|alarm| lacks(&now, alarm)) {
            tracing::info!(alarm = &*alarm.name, "the alarm has ended");
        }
        before = now;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Millis = Millis::new(1_800_000_000_000);

    /// The alarms that the leader of two healthy members sees after a change of their reports.
    fn names(is_local: bool, change: impl FnOnce(&mut [NodeReport; 2])) -> Vec<String> {
        let mut reports = Default::default();
        change(&mut reports);
        let members = (0..).zip(reports).map(|(id, report)| Member {
            id,
            report: (!is_local || id == 0).then_some(report),
            ..Member::default()
        });
        let (leader, members) = (Some("n1".to_owned()), members.collect());
        let cluster = ClusterStatus { leader, is_local, members, ..ClusterStatus::default() };
        run_checks(&cluster, NOW, |_| None)
            .into_iter()
            .map(|alarm| alarm.name.into_owned())
            .collect()
    }

    #[test]
    fn a_member_that_was_not_asked_is_not_down() {
        assert!(names(true, |_| ()).is_empty());
    }

    #[test]
    fn a_leader_sees_a_stuck_snapshot_without_asking() {
        let seen = names(true, |[it, _]| it.stuck_snapshots = vec!["n2".to_owned()]);
        assert_eq!(seen, ["snapshot_stuck"]);
    }

    #[test]
    fn one_fresh_backup_is_enough() {
        let stale_in = |ms: [i64; 2]| {
            move |reports: &mut [NodeReport; 2]| {
                for (report, ms) in reports.iter_mut().zip(ms) {
                    report.notes.backup_stale_at = Some(NOW.plus(ms));
                }
            }
        };
        assert!(names(false, stale_in([-1, 1])).is_empty());
        assert!(names(true, stale_in([-1, 1])).is_empty());
        assert_eq!(names(false, stale_in([-1, -1])), ["backup_stale"]);
    }

    #[test]
    fn a_restart_loop_ends_after_ten_quiet_minutes() {
        let since = |ms| names(false, |[_, it]| it.notes.starts = vec![NOW.plus(ms), NOW, NOW]);
        assert_eq!(since(-599_999), ["restart_loop"]);
        assert!(since(-600_000).is_empty());
    }

    #[test]
    fn every_alarm_is_documented_and_its_page_exists() {
        let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let page = std::fs::read_to_string(root.join("docs/operate/monitoring.md")).unwrap();
        for Check { name, remedy, .. } in CHECKS {
            assert!(page.contains(&format!("\n| `{name}` |")), "{name}");
            let mut pages = remedy.split(' ').filter(|word| word.starts_with("docs/"));
            assert!(pages.all(|path| root.join(path).exists()), "{remedy}");
        }
    }
}
