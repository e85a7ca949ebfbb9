//! Previews a command's effect on draw reports, to warn staff before they intervene in a draw.
//!
//! The command is run against one node's state, and its writes are discarded. So the warning comes from
//! the same code that would execute the command, and no API route has to know which requests count as
//! interventions.

use std::collections::BTreeSet;

use super::act::DrawActs;
use super::row::{DrawPlace, DrawReport, EarlyStatus, PlaceStatus, ReportState};
use crate::change::Change;
use crate::command::Command;
use crate::decide::decide;
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::id::SaleId;
use crate::kernel::text::BuyerText;
use crate::kernel::value::Stamp;
use crate::registry::Declared;
use crate::stock::row::PoolId;
use crate::user::row::{User, UserStatus};
use crate::view::RowSource;
use crate::view::View as _;
use crate::waitlist::queue;

/// Dry-runs a command to predict whether draw reports would show it as a staff intervention, either now
/// or when the affected entrant's turn comes. Returns each affected sale together with the field of its
/// report that would show the intervention.
pub fn interventions(
    view: &dyn RowSource,
    command: &Command,
    stamp: Stamp,
) -> BTreeSet<(SaleId, &'static str)> {
    // The command's free text about a buyer is encrypted only when it is proposed. Its content does not
    // matter for the dry run, so use a placeholder.
    let mut command = command.clone();
    if let Some((_, text)) = command.action.buyer_text_mut()
        && view.level().has(Feature::SealedTexts)
    {
        *text = BuyerText::Sealed("sample".to_owned());
    }
    let changes = decide(view, &command, stamp).record(|_| Vec::new()).changes;
    let mut found = BTreeSet::new();
    for (before, now) in written::<DrawReport>(&changes) {
        let grows = |count: fn(&DrawReport) -> u64| before.map_or(0, count) < count(now);
        // Calling off a sale cancels its orders over many later log entries, so this dry run may not
        // show the cancellations. Predict them from the number of winners who have an unpaid or paid
        // order.
        let undoes_orders = grows(|it| (it.state == ReportState::CalledOff).into())
            && (now.count(PlaceStatus::Holding), now.count(PlaceStatus::Paid)) != (0, 0);
        let fields = [
            (
                PlaceStatus::RemovedByShop.as_str(),
                undoes_orders || grows(|it| it.count(PlaceStatus::RemovedByShop).into()),
            ),
            ("past_entrants", grows(|it| it.units.past_entrants)),
            ("changes", before.map_or(0, |it| it.changes.len()) < now.changes.len()),
        ];
        found.extend(fields.into_iter().filter(|it| it.1).map(|it| (now.sale, it.0)));
    }
    let acted = written::<DrawActs>(&changes)
        .filter(|(before, now)| before.map_or(0, DrawActs::total) < now.total());
    found.extend(acted.map(|(_, it)| (it.sale, "acts")));
    let blocked = written::<DrawPlace>(&changes).filter(|(before, now)| {
        now.is_blocked_by_staff && !before.is_some_and(|it| it.is_blocked_by_staff)
    });
    found.extend(blocked.map(|(_, place)| (place.sale, PlaceStatus::RemovedByShop.as_str())));
    let early = written::<EarlyStatus>(&changes).filter(|(_, now)| now.fate != PlaceStatus::Left);
    found.extend(early.map(|(_, early)| (early.sale, PlaceStatus::RemovedByShop.as_str())));
    for (before, user) in written::<User>(&changes) {
        if user.status == UserStatus::Blocked && before.is_none_or(User::is_active) {
            for entry in queue::own(&mut Draft::new(view, stamp), user.id) {
                if let (PoolId::Sale(sale), Some(_)) = (entry.pool, entry.lot) {
                    found.insert((sale, PlaceStatus::RemovedByShop.as_str()));
                }
            }
        }
    }
    found
}

/// Returns each written row of type `R` as `(before, after)`. `before` is `None` for a new row, and
/// deleted rows are left out.
fn written<R: Declared>(changes: &[Change]) -> impl Iterator<Item = (Option<&R>, &R)> {
    changes.iter().filter_map(|change| {
        let before = change.before.as_ref().and_then(R::from_any).map(|row| &**row);
        Some((before, &**R::from_any(change.after.as_ref()?)?))
    })
}
