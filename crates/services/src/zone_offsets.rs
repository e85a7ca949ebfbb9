//! Stores the UTC offsets of the shop's time zone in the replicated log. The state machine must be
//! deterministic, so it cannot read them from a time zone database.

use firstcome_domain::command::ZoneOffsetsSet;
use firstcome_domain::shop::zone::{OFFSETS_MAX, ZoneOffsets};
use firstcome_domain::{Action, Millis, View as _};
use firstcome_i18n::Zone;
use firstcome_raft::Node;
use jiff::Timestamp;

use crate::leader_job::{JobError, LeaderJob, Progress, propose};

const YEAR_MS: i64 = 365 * 24 * 3_600_000;

/// Keeps the stored UTC offsets of the shop's time zone up to date.
pub(crate) struct StoreZoneOffsets;

impl LeaderJob for StoreZoneOffsets {
    const NAME: &'static str = "zone offsets";

    async fn step(&mut self, node: &Node) -> Result<Progress, JobError> {
        store(node).await?;
        Ok(Progress::Idle)
    }
}

/// Proposes the UTC offsets of the shop's time zone, unless the stored ones are the same. Does
/// nothing if the shop has no time zone.
pub async fn store(node: &Node) -> Result<(), JobError> {
    let (shop, stored) = node.read(|rows| (rows.shop(), rows.get::<ZoneOffsets>(())))?;
    let Some(name) = &shop.profile.time_zone else { return Ok(()) };
    let Some(wanted) = offsets_of(name, node.log_time()) else { return Ok(()) };
    if stored.as_deref() == Some(&wanted) {
        return Ok(());
    }
    propose(node, Action::ZoneOffsetsSet(ZoneOffsetsSet(wanted))).await
}

/// Returns up to `OFFSETS_MAX` of a time zone's UTC offsets, each with the time at which it takes
/// effect. The list starts at least a year before `now`. That start advances only once a year, so the
/// stored list rarely changes. An unknown zone is treated as UTC. Returns `None` if the start is outside
/// the range of a `Timestamp`.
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
