//! How often clients should poll a sale: the value of `X-Poll-Interval`.
//!
//! Caches share a response, so each client adds its own jitter, of up to a quarter either way.

use firstcome_domain::Millis;

use crate::app::App;

const SECONDS_MIN: u32 = 2;
/// With jitter and a cached response, a pause or a new opening time still shows within a minute. It
/// is also below the default idle timeout, so a poll finds its connection open.
const SECONDS_MAX: u32 = 45;
/// The target for all of a node's connections together: a few percent of one core.
const POLLS_PER_SECOND: usize = 1000;
/// The seconds added at full load. Behind a proxy, the number of connections says little.
const LOAD_SECONDS: u32 = 20;

/// The interval for a sale with this opening, and this many people in line. A proxy hides the
/// connections of those.
pub(super) fn interval_seconds(app: &App, opens_at: Option<Millis>, in_line: u32) -> u32 {
    let ahead_ms = opens_at.map_or(0, |at| at.get().saturating_sub(app.node.log_time().get()));
    let crowd = app.options.connections.open().max(in_line as usize);
    interval(ahead_ms, crowd, app.options.shedder.load())
}

/// `load` is from 0 to 1000. Halving the time that is left never skips the opening.
fn interval(ahead_ms: i64, crowd: usize, load: u32) -> u32 {
    let early = u32::try_from(ahead_ms.max(0) / 2000).unwrap_or(u32::MAX);
    let crowd = u32::try_from(crowd / POLLS_PER_SECOND).unwrap_or(u32::MAX);
    let busy = crowd.max(SECONDS_MIN).saturating_add(load * LOAD_SECONDS / 1000);
    early.max(busy).min(SECONDS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crowd_a_busy_node_and_a_far_opening_each_lengthen_the_interval() {
        for (ahead_ms, connections, load, seconds) in [
            (-5000, 10, 0, 2),
            (20_000, 10, 0, 10),
            (i64::MAX, 10, 0, 45),
            (0, 15_000, 0, 15),
            (0, 10, 950, 21),
            (0, 500_000, 950, 45),
        ] {
            assert_eq!(interval(ahead_ms, connections, load), seconds);
        }
    }
}
