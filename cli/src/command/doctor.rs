//! `firstcome doctor`: what is wrong with a cluster, and what to do about it.

use firstcome_api_types::cluster::Alarm;
use firstcome_api_types::diagnosis::{
    ChecklistItem, DiagnosisBody, DiskBody, LeaderChangeBody, LinkBody,
};
use firstcome_api_types::op;
use firstcome_terminal::client::{Remote, print};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, labeled};

use super::member::quorum;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  sudo firstcome doctor                           on a host of the shop, without a login
  firstcome doctor --url http://127.0.0.1:8081

It also shows the round trip and the state of each link between members, the latest changes of
leader, and when each node last read all its files from the disk (its scrub).
It works without a leader, and exits with 1 if there is an alarm. Advice, such as on a
timer that reports what nobody saw, does not count, and neither does the checklist for going live.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let client = args.remote.operator_client()?;
    let response = client.send(op::get_diagnosis()).await?;
    let exit = print(&response, format, |found: &DiagnosisBody| {
        let quorum = quorum(&found.quorum);
        let advice = labeled("advice", &found.advice);
        let alarms = alarms(&found.alarms);
        let checklist = checklist(&found.checklist);
        let links: String = found.links.chunk_by(|a, b| a.from == b.from).map(links).collect();
        let changes: String = found.leader_changes.iter().map(leader_change).collect();
        let disks: String = found.disks.iter().map(disk).collect();
        format!("{quorum}\n{alarms}{links}{changes}{disks}{advice}{checklist}")
    })?;
    let found = response.parse_success::<DiagnosisBody>()?;
    Ok(if found.is_none_or(|found| found.alarms.is_empty()) { exit } else { Exit::Refused })
}

/// Formats one cluster member's network links on a single line. Shows each link's round-trip time if it
/// is known, and its state unless the link is up. `links` must not be empty.
fn links(links: &[LinkBody]) -> String {
    let describe = |link: &LinkBody| {
        let time = link.round_trip_us.map(|us| format!("{}.{} ms", us / 1000, us % 1000 / 100));
        let fault = (link.state != "up").then(|| link.state.replace('_', " "));
        let facts: Vec<String> = time.into_iter().chain(fault).collect();
        format!("to {} {}", link.to, facts.join(", "))
    };
    let all: Vec<String> = links.iter().map(describe).collect();
    format!("network: {} {}\n", links[0].from, all.join("; "))
}

/// Formats one line that says when a member last verified its files' checksums (a scrub), and when it
/// repaired itself, if ever.
fn disk(disk: &DiskBody) -> String {
    let scrub = disk.scrubbed_at.as_ref().map_or_else(
        || "has not finished its first scrub".to_owned(),
        |at| format!("finished its last scrub at {at}"),
    );
    let repair = disk.repaired_at.as_ref().map(|at| format!("; it repaired itself at {at}"));
    format!("disk: {} {scrub}{}\n", disk.node, repair.unwrap_or_default())
}

/// Formats a change of leader as a line of `doctor`'s output.
fn leader_change(change: &LeaderChangeBody) -> String {
    let LeaderChangeBody { at, leader, term, transfer } = change;
    let how = if *transfer { "took over" } else { "was elected" };
    format!("leader: {leader} {how} at {at}, in term {term}\n")
}

/// Formats one line with the number of finished checklist items and the names of the open ones.
fn checklist(items: &[ChecklistItem]) -> String {
    let open: Vec<&str> = items.iter().filter(|item| !item.done).map(|item| &*item.name).collect();
    let done = items.len() - open.len();
    let all = items.len();
    let to_do =
        if open.is_empty() { String::new() } else { format!("; to do: {}", open.join(", ")) };
    format!("checklist: {done} of {all} done{to_do}\n")
}

/// Formats each alarm as a headline followed by its indented remedy, or returns "no alarms".
pub(super) fn alarms(alarms: &[Alarm]) -> String {
    if alarms.is_empty() {
        return "no alarms\n".to_owned();
    }
    alarms.iter().map(|alarm| headline(alarm) + "  " + &alarm.remedy + "\n").collect()
}

/// Formats an alarm's name, node and detail as one line.
pub(super) fn headline(alarm: &Alarm) -> String {
    let node = alarm.node.as_ref().map_or_default(|node| format!(" on {node}"));
    format!("alarm {}{node}: {}\n", alarm.name, alarm.detail)
}
