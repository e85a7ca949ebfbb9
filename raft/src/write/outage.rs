//! Tracks outages in which the cluster has no quorum. Nobody can pay during an outage, so the
//! application is told how long it lasted, and can respond with a command that extends deadlines. The
//! leader admits no other command until that one has been applied.
//!
//! Every node records when it last saw a quorum. While an outage would matter to the application, the
//! node also saves that time to disk, in case all nodes go down. A running node measures with its
//! monotonic clock, so a change of the wall clock is not mistaken for an outage.

use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::Millis;

use crate::core::Core;
use crate::core::files;
use crate::core::outage::OUTAGE_MIN;
use crate::interface::mode::Mode;
use crate::write::propose;

/// How often a node checks whether there is a quorum.
const PERIOD: Duration = Duration::from_millis(50);

/// How often a node checks for a quorum as long as it has one.
const HEALTHY_PERIOD: Duration = Duration::from_millis(200);

/// Tracks when this node last had contact with a quorum. After an outage, the leader reports it to
/// the application.
pub(crate) async fn run(core: Arc<Core>) {
    loop {
        let outage = &core.outage;
        core.next_period(if outage.time_without_quorum() < HEALTHY_PERIOD {
            HEALTHY_PERIOD
        } else {
            PERIOD
        })
        .await;
        // Treat a leader that cannot commit entries as having no quorum. A majority that answers
        // heartbeats but stores nothing is of no use.
        if core.is_leader_stalled() {
            continue;
        }
        let Some(ago) = core.leadership.since_quorum_contact() else { continue };
        if ago >= OUTAGE_MIN {
            continue;
        }
        if outage.time_without_quorum().saturating_sub(ago) <= OUTAGE_MIN {
            outage.record_quorum(ago);
            if outage.is_save_due() && save(&core).await.is_err() {
                return;
            }
        } else if !core.leadership.is_leader() {
            if outage.is_over_for_follower() {
                outage.record_quorum(ago);
            }
        } else if core.is_in(Mode::Stale) {
            outage.record_quorum(Duration::ZERO);
        } else if core.leadership.has_quorum() && core.clock.is_fit() {
            let now = core.clock.now();
            let silence_ms =
                i64::try_from(outage.time_without_quorum().as_millis()).unwrap_or(i64::MAX);
            let since = Millis::new(now.get().saturating_sub(silence_ms));
            let since = since.max(core.state.applied().now);
            let Ok(command) = core.read(|rows| core.application.after_outage(rows, since, now))
            else {
                return;
            };
            // If the whole cluster was down, its data may be stale. So do not propose the command that
            // reports the outage until the data has been compared with the backup bucket: like every
            // command, it would run the timers that are due.
            let was_shop_down = outage.time_without_quorum() > core.started.elapsed();
            let is_reported = match command {
                Some(_) if was_shop_down && core.is_in(Mode::Comparing) => false,
                Some(command) => propose::propose_first(&core, &command).await,
                None => true,
            };
            if is_reported {
                outage.record_quorum(Duration::ZERO);
            }
        }
    }
}

/// Writes the current time to disk as the last contact with a quorum. Skips this if the application
/// would do nothing after an outage.
async fn save(core: &Arc<Core>) -> Result<(), ()> {
    let ever = Millis::new(0);
    let now = core.clock.now();
    let matters = core.read(|rows| core.application.after_outage(rows, ever, now).is_some());
    if matters.map_err(drop)? {
        let at = Millis::new(core.clock.wall());
        let core = Arc::clone(core);
        files::spawn_blocking(move || core.outage.file.write(at)).await.map_err(drop)?;
    }
    Ok(())
}
