//! Records in a draw's report each change to the sale's terms that is made while entrants wait,
//! whichever command made it.

use super::row::{DrawReport, DrawTerms, LISTED_MAX, ReportState, Term, TermsChange};
use crate::draft::Draft;
use crate::draw::row::Draw;
use crate::kernel::feature::Feature;
use crate::kernel::id::{SaleId, WaitlistEntryId};
use crate::kernel::row::REVISIONS;
use crate::product::row::Product;
use crate::sale::row::Sale;
use crate::settings::row::Settings;
use crate::shop::row::Shop;
use crate::stock::row::PoolId;
use crate::view::{RowSource, View as _};
use crate::waitlist::queue;
use crate::waitlist::row::WaitingByTicket;

/// Records this decision's changes to a sale's terms in the report of each affected draw whose list of
/// entrants is frozen.
pub(crate) fn follow(draft: &mut Draft<'_>) {
    if draft.changes() == 0 || !draft.has(Feature::DrawReports) {
        return;
    }
    let has_new_shipping = draft.written::<Shop>().any(|(before, now)| {
        before.map_or(&[][..], |it| &it.profile.shipping) != now.profile.shipping
    });
    let sales = draft.written::<Sale>().map(|(_, sale)| sale);
    let sales = sales.filter(|sale| sale.extra.admission.draw.is_some());
    let mut pools: Vec<_> = sales.map(|sale| PoolId::Sale(sale.id)).collect();
    if has_new_shipping || draft.has_written::<Settings>(()) {
        pools = queue::pools(draft);
    }
    for pool in pools {
        if let PoolId::Sale(sale) = pool {
            compare(draft, sale, has_new_shipping);
        }
    }
}

fn compare(draft: &mut Draft<'_>, id: SaleId, has_new_shipping: bool) {
    let outcome = DrawReport::of(draft, id).filter(|it| it.state == ReportState::Serving);
    let Some((mut outcome, sale)) = outcome.zip(draft.get::<Sale>(id)) else { return };
    let before = outcome.changes.last().map_or(outcome.terms, |change| change.terms);
    let at = draft.now();
    let terms = DrawTerms::of(draft, &sale);
    let ships = !draft.has(Feature::Acts)
        || draft.get::<Product>(sale.product).is_some_and(|it| !it.no_shipping);
    let compared = [
        (Term::Price, before.price != terms.price),
        (Term::Limit, before.per_customer_limit != terms.per_customer_limit),
        (Term::PayWithin, before.pay_within_ms != terms.pay_within_ms),
        (Term::Shipping, has_new_shipping && ships),
    ];
    let listed = outcome.changes.len();
    let changed = compared.into_iter().filter(|it| it.1).take(LISTED_MAX.saturating_sub(listed));
    outcome.changes.extend(changed.map(|(what, _)| TermsChange { at, what, terms }));
    if outcome.changes.len() > listed && had_entrants(draft.base(), id) {
        outcome.store(draft);
    }
}

/// Returns whether any entrant of the sale's draw was waiting in `view`, the state before the current
/// command. The state after it cannot tell, because the command may already have served the entrant on
/// the changed terms.
fn had_entrants(view: &dyn RowSource, sale: SaleId) -> bool {
    let pool = PoolId::Sale(sale);
    let draw = view.get::<Draw>(sale);
    let last = (pool, REVISIONS.1, WaitlistEntryId::new(u128::MAX));
    let first =
        |rank| view.scan::<WaitingByTicket>((pool, rank, WaitlistEntryId::new(0)), last, 1).pop();
    first(REVISIONS.1).is_some()
        || first(REVISIONS.0).zip(draw).is_some_and(|(key, draw)| draw.has_passed(key.1))
}
