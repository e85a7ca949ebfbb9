//! Detects how a staff command has intervened in a draw, by comparing the rows that it wrote with their
//! old values.
//!
//! Whole rows are compared, ignoring only the fields that are known to be harmless. So a new command or
//! field counts as an intervention until somebody declares it harmless.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::act::{Act, ActKind, DrawActs};
use super::act_writes::store;
use super::row::{DrawPlace, DrawReport, EarlyStatus, PlaceStatus, RemovedAhead};
use crate::draft::Draft;
use crate::draw::row::Draw;
use crate::kernel::feature::Feature;
use crate::kernel::id::SaleId;
use crate::kernel::identity::LimitBy;
use crate::mailing::people;
use crate::mailing::row::Detail;
use crate::mailing::shown::Shown;
use crate::order::row::{Line, Order, Source, Status};
use crate::order::unpaid;
use crate::product::row::{Product, ProductExtra};
use crate::sale::row::{Disclosure, Sale, SaleExtra};
use crate::seeded::draws as seeded;
use crate::settings::row::{Settings, SettingsExtra};
use crate::shop::row::Shop;
use crate::stock::row::{Pool, PoolId, Reason, UnitState};
use crate::user::row::{User, UserStatus};
use crate::view::{RowSource, View as _};
use crate::waitlist::queue;

/// The kinds of staff intervention that one command made in one draw, each with its count.
type Found = BTreeMap<ActKind, u64>;

/// Detects whether the current staff command has changed who gets the units of any draw, or on what
/// terms. Records each such change as a staff intervention in that draw's `DrawActs` row.
pub(crate) fn follow(draft: &mut Draft<'_>) {
    if !draft.has(Feature::Acts) {
        return;
    }
    let of_entrants = changed_entrants(draft);
    for id in concerned(draft).into_iter().chain(of_entrants.clone()).collect::<BTreeSet<_>>() {
        let base = draft.base();
        let (Some(draw), Some(sale), Some(pool)) =
            (base.get::<Draw>(id), base.get::<Sale>(id), base.get::<Pool>(PoolId::Sale(id)))
        else {
            continue;
        };
        if draw.entries == 0 {
            continue;
        }
        let before = draft.get::<DrawActs>(id);
        let mut found = Found::new();
        let mut row = before.as_deref().cloned().unwrap_or(DrawActs::new(id));
        let is_waited_for = pool.waiting > 0 || base.get::<RemovedAhead>(id).is_some();
        if !is_shown(draft, id) {
            if !sale.closed || pool.balances.held > 0 {
                find_order_acts(draft, &sale, is_waited_for, &mut found);
                found.extend(of_entrants.contains(&id).then_some((ActKind::Account, 1)));
            }
            if is_waited_for || pool.balances.held > 0 {
                found.extend(
                    offer_acts(draft, &sale, &draw, is_waited_for)
                        .into_iter()
                        .map(|kind| (kind, 1)),
                );
            }
            find_stock_acts(draft, &draw, is_waited_for, &mut found);
        }
        let is_hidden = draft.get::<Sale>(id).is_some_and(|it| it.disclosure != Disclosure::Exact);
        row.was_public |=
            is_hidden && sale.disclosure == Disclosure::Exact && draw.randomness.is_some();
        for (kind, count) in
            found.into_iter().filter(|(kind, count)| *count > 0 && !seeded::overlooks(*kind))
        {
            row.add(Act { at: draft.now(), kind, count });
        }
        if *before.unwrap_or_else(|| Arc::new(DrawActs::new(id))) != row {
            store(draft, row);
        }
    }
}

/// Returns the sales whose draw the current command may have affected, possibly with duplicates. A
/// change of the shop's profile or settings affects every draw. Changes to entrants' accounts are not
/// considered.
fn concerned(draft: &Draft<'_>) -> Vec<SaleId> {
    let base = draft.base();
    if draft.has_written::<Shop>(())
        || draft.has_written::<Settings>(())
        || draft.has_written::<SettingsExtra>(())
    {
        return base.rows::<Draw>(SaleId::new(0), usize::MAX).iter().map(|it| it.sale).collect();
    }
    let sales = draft.written::<Sale>().map(|(_, it)| PoolId::Sale(it.id));
    let products = draft.written::<Product>().map(|(_, it)| PoolId::Product(it.id));
    let lines = || draft.written::<Order>().flat_map(|(_, it)| &it.lines);
    // The limit per customer spans all variants of a sale, so an order for one variant also affects the
    // draws of the others.
    let wholes = lines().filter_map(Line::whole_sale).filter(|_| draft.has(Feature::WholeSaleActs));
    let sales = sales.chain(wholes.map(PoolId::Sale));
    let pools = sales
        .chain(products)
        .filter_map(|it| people::pools_of(base, it))
        .flatten()
        .chain(lines().map(|it| it.pool));
    let pools = pools.chain(draft.movements().iter().map(|it| it.pool));
    pools.filter_map(|pool| if let PoolId::Sale(id) = pool { Some(id) } else { None }).collect()
}

/// Returns whether the report of the sale's draw already shows the current command as a staff
/// intervention, or will show it once the draw reaches the affected entrant. If so, the command need not
/// also be listed in `DrawActs`.
fn is_shown(draft: &Draft<'_>, sale: SaleId) -> bool {
    let count = |it: &DrawReport| {
        (it.count(PlaceStatus::RemovedByShop), it.units.past_entrants, it.changes.len())
    };
    let is_blocked = |it: &DrawPlace| it.is_blocked_by_staff;
    // An `EarlyStatus` of `Waiting` means that the draw skips the entrant because of a staff action. The
    // entrant may still get units later, and then the draw's report would never show that action. So do
    // not assume that the report shows it.
    let may_be_served = |fate| fate == PlaceStatus::Waiting && draft.has(Feature::WholeSaleActs);
    draft
        .written::<DrawReport>()
        .any(|(before, now)| now.sale == sale && before.map_or_default(count) < count(now))
        || draft.written::<DrawPlace>().any(|(before, now)| {
            now.sale == sale && is_blocked(now) && !before.is_some_and(is_blocked)
        })
        || draft.written::<EarlyStatus>().any(|(_, now)| {
            now.sale == sale && now.fate != PlaceStatus::Left && !may_be_served(now.fate)
        })
}

/// Returns the ways in which the current command has made the offer worse for a draw's entrants, by
/// changing the sale, its product, the shipping rules or the settings. The list may have duplicates.
///
/// Changing the terms, pausing and closing count only if entrants are still waiting (`is_waited_for`).
/// Pausing also requires that the list of entrants is frozen. Closing the sale now also requires that
/// unpaid orders still hold units, and that the sale is not called off. A worse price, limit or time to
/// pay is ignored if the same command closes the sale.
fn offer_acts(draft: &Draft<'_>, old: &Sale, draw: &Draw, is_waited_for: bool) -> Vec<ActKind> {
    let base = draft.base();
    let after = draft.after();
    let pool = PoolId::Sale(old.id);
    let Some((new, (was, is))) =
        after.get::<Sale>(old.id).zip(Shown::of(base, pool).zip(Shown::of(&after, pool)))
    else {
        return Vec::new();
    };
    let closes = new.closed && !old.is_over(draft.now());
    // Maps a changed detail of the offer to a kind of staff intervention in the draw. Most changes
    // matter only while entrants are still waiting, because a winner's unpaid order keeps its own copy
    // of the terms.
    let kind = |detail| match detail {
        // Do not count these changes to the offer as staff interventions in the draw. Entrants are
        // notified of a postponed opening, changes of units are detected from stock movements, and tax
        // changes are detected when the settings are compared.
        Detail::Opening | Detail::Units | Detail::Tax => None,
        Detail::Item | Detail::ShipsFrom => Some(ActKind::Item),
        Detail::Shipping => Some(ActKind::Shipping),
        _ if !is_waited_for || closes => None,
        Detail::Price | Detail::Limit | Detail::PayWithin => Some(ActKind::Terms),
        Detail::Closing => Some(ActKind::Closing),
        Detail::Parcel | Detail::Returnable | Detail::CancelUntil => Some(ActKind::Item),
        Detail::Offer => Some(ActKind::Pause),
    };
    let holds = base.get::<Pool>(pool).is_some_and(|it| it.balances.held > 0);
    let products = base.get::<Product>(old.product).zip(after.get::<Product>(old.product));
    let kept_limit = after.level().has(Feature::ShopDefaults).then(|| base.settings().limit_by);
    let others = [
        (ActKind::Pause, is_waited_for && new.paused && !old.paused && draw.root.is_some()),
        // Calling off the sale is not recorded as a staff intervention, because the draw's report
        // already shows which winners lose their orders as a result.
        (ActKind::Closing, is_waited_for && closes && holds && new.extra.called_off_at.is_none()),
        (ActKind::Terms, is_waited_for && mask_harmless_sale_fields(old, &new, kept_limit) != *old),
        (
            ActKind::Item,
            products.is_some_and(|(old, new)| mask_harmless_product_fields(&old, &new) != *old),
        ),
        (ActKind::Settings, has_worse_settings(base, &after, old)),
    ];
    let worse =
        was.changes(&is).filter(|(_, is_worse)| *is_worse).filter_map(|(detail, _)| kind(detail));
    worse.chain(others.into_iter().filter(|it| it.1).map(|it| it.0)).collect()
}

/// Prepares two versions of a sale for comparison. Returns `new`, but with the values of `old` in the
/// fields that cannot harm a draw's entrants or are checked elsewhere. Any remaining difference counts
/// as a staff intervention in the draw. `kept_limit` is the shop's `limit_by`, if the sale may take it as
/// its own.
fn mask_harmless_sale_fields(old: &Sale, new: &Sale, kept_limit: Option<LimitBy>) -> Sale {
    let Sale {
        opens_at,
        closes_at,
        per_customer_limit,
        pay_within_ms,
        price,
        disclosure,
        paused,
        closed,
        opened,
        due_at,
        row,
        ..
    } = *old;
    let SaleExtra { follows_product, called_off_at, ships_from, stock_day, .. } = old.extra;
    let mut extra = SaleExtra {
        follows_product,
        called_off_at,
        ships_from,
        stock_day,
        earlier_openings: old.extra.earlier_openings.clone(),
        ..new.extra.clone()
    };
    // Ignore changes that cannot harm entrants: access codes are checked only on entering the draw, and
    // a higher admission rate delays nobody.
    let was = &old.extra.admission;
    let admission = &mut extra.admission;
    admission.needs_code = was.needs_code;
    if was.limit_by.is_none() && admission.limit_by == kept_limit {
        admission.limit_by = None;
    }
    if admission.per_second.is_none_or(|new| was.per_second.is_some_and(|old| old < new)) {
        admission.per_second = was.per_second;
    }
    Sale {
        title: old.title.clone(),
        opens_at,
        closes_at,
        per_customer_limit,
        pay_within_ms,
        price,
        disclosure,
        paused,
        closed,
        opened,
        due_at,
        row,
        extra,
        ..new.clone()
    }
}

/// Prepares two versions of a product for comparison. Returns `new`, but with the values of `old` in the
/// fields that cannot harm a draw's entrants or are checked elsewhere. Any remaining difference counts
/// as a staff intervention in the product's draws.
fn mask_harmless_product_fields(old: &Product, new: &Product) -> Product {
    let Product {
        name,
        description,
        image_url,
        no_shipping,
        price,
        discontinued,
        waitlist,
        due_at,
        row,
        extra,
        ..
    } = old.clone();
    let ProductExtra {
        is_final_sale,
        ships_from,
        sku,
        is_draft,
        is_sale_only,
        images,
        tax_basis_points,
        options,
        has_own_price,
        is_discontinued_alone,
        cancel_until,
        has_own_images,
        stock_ships_from,
        is_stock_postponed,
        ..
    } = extra;
    let extra = ProductExtra {
        is_final_sale,
        ships_from,
        sku,
        is_draft,
        is_sale_only,
        images,
        tax_basis_points,
        options,
        has_own_price,
        is_discontinued_alone,
        cancel_until,
        has_own_images,
        stock_ships_from,
        is_stock_postponed,
        ..new.extra.clone()
    };
    Product {
        name,
        description,
        image_url,
        no_shipping,
        price,
        discontinued,
        waitlist,
        due_at,
        row,
        extra,
        ..new.clone()
    }
}

/// Checks whether the settings changed from `base` to `after` in a way that may disadvantage the
/// sale's entrants.
fn has_worse_settings(base: &dyn RowSource, after: &dyn RowSource, sale: &Sale) -> bool {
    let old = base.settings();
    let new = after.settings();
    let Settings {
        pay_within_ms,
        refund_limit,
        max_pending_orders,
        waitlist_cap,
        ship_after_ms,
        deliver_after_ms,
        return_after_ms,
        receipt_retention_ms,
        event_retention_ms,
        access_token_ms,
        refresh_idle_ms,
        refresh_absolute_ms,
        order_retention_ms,
        ledger_retention_ms,
        require_second_factor,
        second_factor_since,
        row,
        ..
    } = old;
    let keeps_limit = after.level().has(Feature::ShopDefaults)
        && after
            .get::<Sale>(sale.id)
            .is_some_and(|it| it.extra.admission.limit_by == Some(old.limit_by));
    let has_own_limit = sale.extra.admission.limit_by.is_some() || keeps_limit;
    let rest = Settings {
        // Ignore changes to these settings that favour buyers. For the comparison, each takes its old
        // value unless the new one is worse for buyers.
        confirm_grace_ms: new.confirm_grace_ms.min(old.confirm_grace_ms),
        pay_attempts: new.pay_attempts.min(old.pay_attempts),
        outage_grace_min_ms: new.outage_grace_min_ms.max(old.outage_grace_min_ms),
        outage_grace_max_ms: new.outage_grace_max_ms.min(old.outage_grace_max_ms),
        return_window_ms: new.return_window_ms.min(old.return_window_ms),
        limit_by: if has_own_limit { old.limit_by } else { new.limit_by },
        pay_within_ms,
        refund_limit,
        max_pending_orders,
        waitlist_cap,
        ship_after_ms,
        deliver_after_ms,
        return_after_ms,
        receipt_retention_ms,
        event_retention_ms,
        access_token_ms,
        refresh_idle_ms,
        refresh_absolute_ms,
        order_retention_ms,
        ledger_retention_ms,
        require_second_factor,
        second_factor_since,
        row,
    };
    let [was, is] = [base.get::<SettingsExtra>(()), after.get(())].map(Option::unwrap_or_default);
    let SettingsExtra {
        line_mails: _,
        show_customers: _,
        buyer_mails_per_day: _,
        is_daily_mail_off: _,
        // This setting cannot affect a draw's entrants. It shortens the payment deadline of reservations
        // (non-binding orders), but never that of an order won in a draw.
        commit_within_ms: _,
        code_login,
        is_checkout_external,
        adds_external_tax,
        transfer_within_ms: _,
        is_transfer_time_off: _,
    } = *is;
    let level = base.level();
    let has_worse_transfer_time = if level.has(Feature::TransferTime) {
        is.transfer_ms(level) < was.transfer_ms(level)
    } else {
        is_checkout_external && was.transfer_ms(level) != is.transfer_ms(level)
    };
    rest != old
        || (was.code_login && !code_login)
        || was.is_checkout_external != is_checkout_external
        || (is_checkout_external && adds_external_tax && !was.adds_external_tax)
        || has_worse_transfer_time
}

/// Records one intervention (`ActKind::Order`) in `found` if staff have interfered with the sale's draw
/// through an order. That happens in two cases. Staff ordered the sale's units while entrants were
/// still waiting (`is_waited_for`). Or they gave a winner's order less time to pay, another address,
/// another customer or a higher total.
///
/// With `Feature::WholeSaleActs`, the first case also covers the sale's other variants, and units added
/// to an existing order.
fn find_order_acts(draft: &Draft<'_>, sale: &Sale, is_waited_for: bool, found: &mut Found) {
    let is_act = |(before, now): (Option<&Order>, &Order)| {
        let units = |order: &Order| -> u32 {
            let lines = order.lines.iter().filter(|it| it.whole_sale() == Some(sale.whole()));
            lines.map(|it| order.units_of(it)).fold(0, u32::saturating_add)
        };
        let takes_more = (before.is_some() || now.source != Source::Waitlist)
            && before.map_or(0, units) < units(now);
        if takes_more && is_waited_for && draft.has(Feature::WholeSaleActs) {
            return true;
        }
        let Some(old) = before else {
            let is_of_sale = now.lines.iter().any(|it| it.pool == PoolId::Sale(sale.id));
            return is_waited_for && is_of_sale && now.source != Source::Waitlist;
        };
        let has_less_time = now.status == Status::PaymentPending && now.pay_by < old.pay_by;
        let is_redirected =
            old.address.is_some() && now.address.is_some() && old.address != now.address;
        won_line(old, sale.id).is_some()
            && draft.is_staff_act_on(old.customer)
            && (has_less_time
                || is_redirected
                || now.customer != old.customer
                || old.total < now.total)
    };
    found.extend(draft.written::<Order>().any(is_act).then_some((ActKind::Order, 1)));
}

/// Returns the line of the order that was won in this sale's draw, if any.
fn won_line(order: &Order, sale: SaleId) -> Option<&Line> {
    order.lines.iter().find(|it| it.pool == PoolId::Sale(sale) && it.extra.draw_place.is_some())
}

/// Finds the current command's stock movements that may change who wins `draw`, and adds their units to
/// `found` as staff interventions of these kinds:
///
/// - `UnitsWithdrawn`: units taken out of the sale while entrants wait (`is_waited_for`).
/// - `UnitsTakenBack`: units taken from a winner who did not ask to return them.
/// - `UnitsHeldBack`: scrapped units that were restocked after the list of entrants was frozen, and
///   units added to a draw that had none, after its waiting entrants were shuffled.
fn find_stock_acts(draft: &Draft<'_>, draw: &Draw, is_waited_for: bool, found: &mut Found) {
    let base = draft.base();
    let sale = draw.sale;
    // Adding a draw's first units only after its entrants were shuffled counts as a staff intervention.
    // By then, staff know who would win, and could have closed the sale unnoticed instead of adding the
    // units.
    let units = base.get::<DrawReport>(sale).map(|it| it.units);
    let is_empty = units.is_some_and(|it| it.at_freeze.saturating_add(it.added) == it.withdrawn);
    let is_untouched = draw.randomness.is_some() && draw.cursor == 0 && is_empty;
    for entry in draft.movements().iter().filter(|it| it.pool == PoolId::Sale(sale) && !it.by_node)
    {
        let it = entry.movement;
        let order = entry.order.and_then(|id| base.get::<Order>(id));
        let (kind, count) = match (it.from, it.to, order) {
            (UnitState::Sold, UnitState::Available, Some(order))
                if it.reason == Reason::Restock =>
            {
                let asked = |line: &Line| {
                    if order.status == Status::ReturnRequested { line.returning_units() } else { 0 }
                };
                (
                    ActKind::UnitsTakenBack,
                    won_line(&order, sale)
                        .map_or(0, |line| it.quantity.saturating_sub(asked(line).into())),
                )
            }
            // Restocking scrapped units is the only way to return units to a sale without involving an
            // order, so record it as a staff intervention in the draw.
            (UnitState::Scrapped, UnitState::Available, _) if draw.root.is_some() => {
                (ActKind::UnitsHeldBack, it.quantity)
            }
            _ if entry.order.is_some() || it.reason == Reason::Leftover || !is_waited_for => {
                continue;
            }
            (UnitState::Available, ..) => (ActKind::UnitsWithdrawn, it.quantity),
            (_, UnitState::Available, _) if is_untouched => (ActKind::UnitsHeldBack, it.quantity),
            _ => continue,
        };
        let sum = found.entry(kind).or_default();
        *sum = sum.saturating_add(count);
    }
}

/// Returns the sales in whose draw staff have just changed the account of a waiting entrant, or of a
/// winner who has not paid. If the account was blocked or is now blocked, only a change of its role
/// counts, because the draw's report already shows blocking.
fn changed_entrants(draft: &mut Draft<'_>) -> BTreeSet<SaleId> {
    let is_changed = |old: &User, new: &User| {
        let is_block =
            [old.status, new.status].contains(&UserStatus::Blocked) && old.role == new.role;
        let data_key = old.data_key.clone().or_else(|| new.data_key.clone());
        let row = new.row;
        !is_block && User { data_key, row, ..old.clone() } != *new
    };
    let users =
        draft.written::<User>().filter(|(old, new)| old.is_some_and(|old| is_changed(old, new)));
    let users: Vec<_> =
        users.map(|(_, it)| it.id).filter(|id| draft.is_staff_act_on(*id)).collect();
    let mut pools = Vec::new();
    for user in users {
        pools
            .extend(queue::own(draft, user).iter().filter(|it| it.lot.is_some()).map(|it| it.pool));
        for order in unpaid::of_customer(draft, user) {
            pools.extend(
                order.lines.iter().filter(|it| it.extra.draw_place.is_some()).map(|it| it.pool),
            );
        }
    }
    pools
        .into_iter()
        .filter_map(|pool| if let PoolId::Sale(id) = pool { Some(id) } else { None })
        .collect()
}
