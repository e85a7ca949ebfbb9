//! Keeps the UTC offsets of the shop's time zone in the log, because rules may not read a time zone database.

use std::time::Duration;

use firstcome_domain::command::ZoneOffsetsSet;
use firstcome_domain::shop::zone::{OFFSETS_MAX, ZoneOffsets};
use firstcome_domain::{Action, Command, Feature, Millis, View as _};
use firstcome_i18n::Zone;
use firstcome_raft::Node;
use jiff::Timestamp;

const PERIOD: Duration = Duration::from_secs(1);
const YEAR_MS: i64 = 365 * 24 * 3_600_000;

/// Keeps the stored UTC offsets of the shop's time zone up to date while this node is the leader.
/// Never returns.
pub(crate) async fn keep(node: Node) {
    loop {
        if node.is_leader() {
            store(&node).await;
        }
        tokio::time::sleep(PERIOD).await;
    }
}

/// Proposes the UTC offsets of the shop's time zone, unless the stored ones are the same. Does
/// nothing if the shop has no time zone, or the cluster lacks `Feature::LegalPeriods`. A failed
/// proposal is only logged.
pub async fn store(node: &Node) {
    let Ok((shop, stored)) = node.read(|rows| (rows.shop(), rows.get::<ZoneOffsets>(()))) else {
        return;
    };
    let name =
        shop.profile.time_zone.as_deref().filter(|_| node.level().has(Feature::LegalPeriods));
    let wanted = name.and_then(|name| offsets_of(name, node.log_time()));
    if let Some(wanted) = wanted.filter(|it| stored.as_deref() != Some(it)) {
        let action = Action::ZoneOffsetsSet(ZoneOffsetsSet(wanted));
        let command = Command::by_node(action);
        if let Err(failure) = node.propose(command).await {
            tracing::debug!(?failure, "the offsets of the time zone were not stored");
        }
    }
}

/// Returns up to `OFFSETS_MAX` of a time zone's UTC offsets and their start times, beginning at
/// least a year before `now`. The beginning moves once a year, so the stored row rarely changes. An
/// unknown zone gets the offset of UTC. Returns `None` if the beginning is outside the range of a
/// `Timestamp`.
fn offsets_of(name: &str, now: Millis) -> Option<ZoneOffsets> {
    let zone = Zone::named(Some(name));
    let start = Timestamp::from_millisecond((now.get().div_euclid(YEAR_MS) - 1) * YEAR_MS).ok()?;
    let changes = zone.jiff().following(start).map(|it| (it.timestamp(), it.offset()));
    let offsets =
        std::iter::once((start, zone.jiff().to_offset(start))).chain(changes).take(OFFSETS_MAX);
    let offsets =
        offsets.map(|(from, offset)| (Millis::new(from.as_millisecond()), offset.seconds()));
    Some(ZoneOffsets { zone: name.to_owned(), offsets: offsets.collect() })
}
