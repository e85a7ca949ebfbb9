//! Prometheus metrics of consensus and storage.

use std::sync::atomic::AtomicU64;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use prometheus_client::encoding::EncodeGaugeValue;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;

use crate::core::Core;

/// Registers all current metrics of this node.
pub(crate) fn register(core: &Core, registry: &mut Registry) {
    core.log.register_metrics(registry);
    core.state.register_metrics(registry);
    leadership(core, registry);
    commands(core, registry);
    machine(core, registry);
}

fn gauge<V>(registry: &mut Registry, name: &str, help: &str, value: V)
where
    V: EncodeGaugeValue + std::fmt::Debug + Send + Sync + 'static,
{
    registry.register(name, help, ConstGauge::new(value));
}

fn leadership(core: &Core, registry: &mut Registry) {
    // Clone the metrics, because their watch channel must not be borrowed twice at once.
    let metrics = core.leadership.metrics().borrow_watched().clone();
    let leader = core.leadership.leader();
    let last = metrics.last_log_index.unwrap_or(0);
    let committed = metrics.local_committed.map_or(0, |id| id.index);
    let purged = metrics.purged.map_or(0, |id| id.index);
    let applied = core.applied.get();
    gauge(registry, "raft_term", "Current term", metrics.current_term);
    let leads = u32::from(leader == Some(core.id()));
    gauge(registry, "raft_is_leader", "1 on the leader", leads);
    let help = "1 if this node has recently heard from a leader";
    gauge(registry, "raft_has_leader", help, u32::from(leader.is_some()));
    let help = "Leaders that this node has seen take over";
    registry.register("raft_leader_changes", help, core.counters.leader_changes.clone());
    gauge(registry, "raft_log_index", "Index of the last log entry on this node", last);
    gauge(registry, "raft_committed_index", "Last index known to be committed", committed);
    gauge(registry, "raft_applied_index", "Last applied revision", applied);
    gauge(registry, "raft_purged_index", "Last index that is gone from the log", purged);
    let lags = Family::<[_; 1], Gauge>::default();
    for (id, matched) in metrics.replication.iter().flatten() {
        let member = metrics.membership_config.get_node(id);
        let Some(member) = member else { continue };
        if *id == core.id() {
            continue;
        }
        let lag = last.saturating_sub(matched.as_ref().map_or(0, |matched| matched.index));
        let lag = i64::try_from(lag).unwrap_or(i64::MAX);
        lags.get_or_create(&[("peer", member.name.clone())]).set(lag);
    }
    let help = "Log entries that a member does not have yet, as reported by the leader";
    registry.register("raft_peer_lag_entries", help, lags);
    let round_trips = Family::<[_; 1], Gauge<f64, AtomicU64>>::default();
    for (id, link) in core.links.own() {
        if let Some((member, time)) = metrics.membership_config.get_node(&id).zip(link.round_trip) {
            round_trips.get_or_create(&[("peer", member.name.clone())]).set(time.as_secs_f64());
        }
    }
    registry.register(
        "peer_round_trip_seconds",
        "Round-trip time of a ping to a member",
        round_trips,
    );
    let help = "Snapshots that this node began to send";
    registry.register("snapshots_sent", help, core.transfers.sent.clone());
    let help = "Quorum confirmations requested for linearizable reads";
    registry.register("read_index_rounds", help, core.counters.read_index_rounds.clone());
    let waits = core.applied.waiting();
    gauge(registry, "revision_waits", "Requests waiting for a revision to be applied", waits);
}

fn commands(core: &Core, registry: &mut Registry) {
    let counters = &core.counters;
    for (name, help, counter) in [
        ("commands_proposed", "Commands that this node proposed for clients", &counters.proposed),
        ("commands_forwarded", "Attempts to forward a command to the leader", &counters.forwarded),
        ("commands_encoded", "Commands encoded here", &counters.commands_encoded),
        ("commands_decoded", "Commands decoded here", &counters.commands_decoded),
        ("early_refusals", "Commands refused without a log entry", &counters.early),
        ("commands_unknown", "Commands whose outcome is unknown", &counters.unknown),
        (
            "commands_overloaded",
            "Commands refused because too many were in flight",
            &counters.overloaded,
        ),
        ("commands_no_quorum", "Commands refused because there was no quorum", &counters.no_quorum),
    ] {
        registry.register(name, help, counter.clone());
    }
    let in_flight = core.admission.in_flight();
    gauge(registry, "commands_in_flight", "Commands accepted and not answered yet", in_flight);
    let help = "Limit on commands in flight (admission.queue)";
    gauge(registry, "commands_in_flight_max", help, core.options.admission_queue);
    let help = "Time from a proposal to its decision, on the node that took the request";
    registry.register("command_duration_seconds", help, counters.decisions.clone());
    let help = "Time of a batch of commands until the log has it (queued), and from there until it is \
                on the disk of this node (logged), on those of a majority (committed), and decided \
                (applied)";
    registry.register("command_stage_duration_seconds", help, counters.stages.all.clone());
}

fn machine(core: &Core, registry: &mut Registry) {
    let offset = seconds(core.clock.offset_ms());
    gauge(registry, "clock_offset_seconds", "This clock against the median of the voters", offset);
    let fit = u32::from(core.clock.is_fit());
    gauge(registry, "clock_fit", "1 if this clock is fit to lead", fit);
    let ahead = seconds(core.clock.log_time_ahead_ms());
    gauge(registry, "log_time_ahead_seconds", "Log time ahead of the clocks", ahead);
    let help = "Free space on the disk of the data directory";
    gauge(registry, "disk_free_bytes", help, core.disk_space.free_bytes());
    let low = u32::from(core.disk_space.is_low());
    gauge(registry, "disk_low", "1 if less than disk.low is left", low);
}

fn seconds(ms: i64) -> f64 {
    let length = Duration::from_millis(ms.unsigned_abs()).as_secs_f64();
    if ms < 0 { -length } else { length }
}
