//! Probes whether the shop's DNS names lead to the shop, regularly and whenever an operator asks.
//!
//! Every node probes, so that it knows which IP addresses it can reach before it becomes the leader.
//! Only the leader's regular probes raise and end the alarm about unreachable names. A fault is
//! confirmed, and its alarm mailed at once, when two probes in a row fail while all members are serving.
//! They must all be serving because a host that is merely restarting fails a probe too.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::acme::Acme;
use firstcome_domain::acme::command::PROBLEM_CHARS_MAX;
use firstcome_domain::command::NameReport;
use firstcome_domain::shop_name::{NameFault, ShopNames};
use firstcome_domain::{Action, Command, Millis, Outcome, View as _};
use firstcome_raft::{Member, Node};
use futures_util::future::join_all;
use tokio::time::{Instant, sleep, timeout};

use super::findings::Findings;
use super::lookup::addresses_of;
use super::probe::{NameProbe, Prober, Reply};
use super::site::Site;
use crate::alarm::HTTPS_CLOSED;

const TICK: Duration = Duration::from_secs(1);
const PERIOD_MS: i64 = 2 * 60_000;
/// The interval between the leader's probes of the DNS names while a probe is failing. It is short, so
/// that the alarm ends soon after the problem is fixed.
const FAULT_PERIOD_MS: i64 = 2_000;
/// How long `doctor` waits for its probe of the DNS names, which may be queued behind another probe. It
/// is short enough that `doctor` itself does not time out.
const CHECK_TIME: Duration = Duration::from_secs(8);
/// How long the `doctor` command waits for the results of its DNS name probe to be stored.
const REPORT_TIME: Duration = Duration::from_secs(1);
/// A probe that began this recently is reused for further requests, so that a flood of requests causes
/// only a few probes.
const REUSE_TIME: Duration = Duration::from_millis(250);

impl Site {
    /// Resolves a DNS name, and checks whether each of its addresses answers as this shop. The name
    /// need not be one of the shop's names.
    pub async fn probe(&self, node: &Node, name: &str) -> NameProbe {
        let names = node.read(|rows| rows.get::<ShopNames>(())).ok().flatten().unwrap_or_default();
        let ports = self.options.ports;
        let prober = Prober {
            thumbprint: self.thumbprint().unwrap_or_default(),
            own_ports: [
                ports.and_then(|it| it.http).unwrap_or(80),
                ports.map_or(443, |it| it.https),
            ],
            public_ports: [80, self.port()],
            // No host serves HTTPS before one of the names has a certificate.
            checks_https: names.all.iter().any(|it| it.certificate.is_some()),
        };
        prober.probe(name, addresses_of(name, &member_addresses(node).await).await).await
    }

    /// Returns whether `www.NAME` resolves, and only to addresses that `name` also has. Returns
    /// `false` if `name` itself begins with `www.`.
    pub(super) async fn shares_hosts_with_www(node: &Node, name: &str) -> bool {
        let hosts = member_addresses(node).await;
        let www = format!("www.{name}");
        let (own, of_www) = tokio::join!(addresses_of(name, &hosts), addresses_of(&www, &hosts));
        !name.starts_with("www.") && !of_www.is_empty() && of_www.is_subset(&own)
    }
}

async fn member_addresses(node: &Node) -> Vec<IpAddr> {
    let members = node.cluster(true).await.map_or_default(|it| it.members);
    members.iter().filter_map(|it| it.api.parse::<SocketAddr>().ok()).map(|it| it.ip()).collect()
}

/// Stores the cluster's initial list of the shop's DNS names from this node's settings, unless
/// there is a list or the settings have no name. Also includes the `www.` name if that resolves to
/// the same hosts. Waits for this node to apply the change, and returns whether the list exists
/// afterwards.
pub async fn create_list(site: &Site, node: &Node) -> bool {
    if node.read(|rows| rows.get::<ShopNames>(())).is_ok_and(|it| it.is_some()) {
        return true;
    }
    let Some(name) = site.options.name.clone() else { return false };
    let has_www = Site::shares_hosts_with_www(node, &name).await;
    report(node, NameReport::Created { name, has_www }).await == Some(true)
        && node.linearize().await.is_ok()
}

/// Checks whether each of the shop's DNS names leads to this shop, and returns the results in the
/// list's order. The results are cached, and recent ones for the same names are reused.
pub async fn probe_all(site: &Site, node: &Node, names: &ShopNames) -> Vec<NameProbe> {
    let asked_at = Instant::now();
    let mut latest = site.latest.lock().await;
    if let Some((begun_at, probes)) = &*latest
        && *begun_at + REUSE_TIME >= asked_at
        && probes.iter().map(|it| &it.name).eq(names.all.iter().map(|it| &it.name))
    {
        return probes.clone();
    }
    let begun_at = Instant::now();
    let probes = join_all(names.all.iter().map(|it| site.probe(node, &it.name))).await;
    *latest = Some((begun_at, probes.clone()));
    probes
}

/// Probes all of the shop's DNS names for the `doctor` command, and returns the findings. Returns `None`
/// if the shop has no names, this node should not probe (see `is_active`), or the probes time out.
///
/// If there is a leader, also stores the IP addresses that this node
/// reached for the first time, and any new fault, so that the leader rechecks it at once. The leader
/// also clears a stored fault that is gone.
pub async fn check_now(site: &Site, node: &Node) -> Option<Findings> {
    let names = node.read(|rows| site.names(rows)).ok().flatten()?;
    if !is_active(site, node) {
        return None;
    }
    let probes = timeout(CHECK_TIME, probe_all(site, node, &names)).await.ok()?;
    let findings = Findings::of(&probes, &names, node.id());
    let problem = findings.fault.as_deref().map(one_line);
    let store = async {
        record_reached(node, &probes).await;
        match (&names.fault, problem) {
            (None, Some(problem)) => {
                let fault = NameFault { problem, is_confirmed: false };
                report(node, NameReport::Fault(Some(fault))).await;
            }
            (Some(_), None) if node.is_leader() => {
                report(node, NameReport::Fault(None)).await;
            }
            _ => {}
        }
    };
    if node.leader_name().is_some() {
        drop(timeout(REPORT_TIME, store).await);
    }
    Some(findings)
}

/// Returns whether this node should probe the shop's DNS names: it can answer ACME challenges, and the
/// ordering of TLS certificates is not paused. Ordering is paused in a copy that was restored from a
/// backup, because the names still point to the original shop.
fn is_active(site: &Site, node: &Node) -> bool {
    let is_paused = node.read(|rows| rows.get::<Acme>(()).is_some_and(|it| it.is_paused));
    site.thumbprint().is_some() && is_paused.is_ok_and(|it| !it)
}

/// Periodically checks that the shop's DNS names lead to this shop, and stores newly reached
/// addresses. The leader also stores a fault after repeated failures, and clears it on recovery.
/// While `is_active` is false, nothing is probed, and the leader clears any fault. Does nothing
/// until the list of names is stored. Never returns.
pub(crate) async fn watch_names(site: Arc<Site>, node: Node) {
    let mut probed_at = Millis::default();
    let mut probed_for = None;
    // Whether the previous probe failed, and whether all members were serving at that time.
    let mut has_failed = false;
    let mut were_serving = true;
    loop {
        sleep(TICK).await;
        let Ok(Some(names)) = node.read(|rows| rows.get::<ShopNames>(())) else { continue };
        if !is_active(&site, &node) {
            if names.fault.is_some() && node.is_leader() {
                report(&node, NameReport::Fault(None)).await;
            }
            continue;
        }
        let is_suspect = node.is_leader() && (has_failed || names.fault.is_some());
        let period = if is_suspect { FAULT_PERIOD_MS } else { PERIOD_MS };
        // Probe at once, without waiting for the next interval, if the shop has a new DNS name, a name
        // has got its first certificate, or the cluster has a new member.
        let listed: Vec<_> =
            names.all.iter().map(|it| (it.name.clone(), it.certificate.is_some())).collect();
        let subject = Some((listed, member_addresses(&node).await));
        if subject == probed_for && node.log_time() < probed_at.plus(period) {
            continue;
        }
        (probed_at, probed_for) = (node.log_time(), subject);

        let served_before = node.is_leader() && all_members_serve(&node).await;
        let probes = probe_all(&site, &node, &names).await;
        record_reached(&node, &probes).await;
        let problem = Findings::of(&probes, &names, node.id()).fault;
        has_failed = problem.is_some();
        if !node.is_leader() {
            continue;
        }
        let are_serving = served_before && (!has_failed || all_members_serve(&node).await);
        let is_confirmed = std::mem::replace(&mut were_serving, are_serving) && are_serving;
        // Report a fault only after repeated failures. A single one may be a lost packet, or a port that
        // opens a moment later.
        let fault = problem
            .filter(|_| is_suspect)
            .map(|it| NameFault { problem: one_line(&it), is_confirmed });
        if fault != names.fault {
            report(&node, NameReport::Fault(fault)).await;
        }
    }
}

/// Polls the members, and returns whether each is ready, is not drained, and has its HTTPS port
/// open.
async fn all_members_serve(node: &Node) -> bool {
    let serves = |it: &Member| {
        it.report.as_ref().is_some_and(|report| !report.is_drained)
            && !it.is_unready()
            && !it.conditions.contains_key(HTTPS_CLOSED)
    };
    node.poll_members().await.members.iter().all(serves)
}

/// Stores the addresses at which this node has reached the shop for the first time. Does nothing
/// until the list of the shop's names is stored.
pub(crate) async fn record_reached(node: &Node, probes: &[NameProbe]) {
    let Ok(Some(names)) = node.read(|rows| rows.get::<ShopNames>(())) else { return };
    let answered = probes.iter().flat_map(|it| &it.addresses).filter(|it| it.best() == Reply::Shop);
    let addresses: Vec<String> = answered
        .map(|it| it.ip.to_string())
        .filter(|it| !names.was_reached(node.id(), it))
        .collect();
    if !addresses.is_empty() {
        report(node, NameReport::Reached { node: node.id(), addresses }).await;
    }
}

/// Proposes a report about the shop's names. Returns whether it was accepted, or `None` if the
/// proposal failed.
async fn report(node: &Node, report: NameReport) -> Option<bool> {
    propose(node, Action::NameReport(report)).await
}

/// Proposes an action as this node. Returns whether it was accepted, or `None` if the proposal
/// failed.
pub(crate) async fn propose(node: &Node, action: Action) -> Option<bool> {
    Some(matches!(node.propose(Command::by_node(action)).await.ok()?.outcome, Outcome::Done(_)))
}

/// Shortens untrusted text to a single line that is safe to store and to log. Every character that
/// is not printable ASCII becomes a space.
pub(crate) fn one_line(text: &str) -> String {
    let plain = |c: char| if c.is_ascii_graphic() { c } else { ' ' };
    text.chars().map(plain).take(PROBLEM_CHARS_MAX).collect::<String>().trim().to_owned()
}
