//! The terms of an offer as they were shown to buyers who are on its waitlist or have an unpaid order.
//!
//! These terms are compared before and after a command for two purposes: to notify buyers of changes,
//! and to detect staff actions that can affect who wins a draw. Both use this one definition, so add a
//! new term here and nowhere else.

use std::collections::BTreeSet;

use super::people;
use super::row::Detail;
use crate::draw::row::Draw;
use crate::kernel::date::Date;
use crate::kernel::value::{Millis, Money};
use crate::product::row::Options;
use crate::sale::row::pay_within_ms;
use crate::seeded::waitlists as seeded;
use crate::settings::row::SettingsExtra;
use crate::shop::row::ShippingRule;
use crate::stock::row::{Pool, PoolId};
use crate::view::{RowSource, View as _};

/// The terms of an offer, as buyers currently see them.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts about one offer")]
pub(crate) struct Shown {
    opens_at: Option<Millis>,
    options: Options,
    price: Money,
    adds_tax: bool,
    units: Option<u64>,
    limit: Option<u32>,
    pay_within_ms: i64,
    closes_at: Option<Millis>,
    no_shipping: bool,
    is_final_sale: bool,
    cancel_until: Option<Millis>,
    ships_from: Option<Date>,
    shipping: Vec<ShippingRule>,
    is_offered: bool,
}

impl Shown {
    /// Returns the current terms of a pool's offer, as buyers see them, or `None` if there is no
    /// such pool.
    pub(crate) fn of(view: &dyn RowSource, pool: PoolId) -> Option<Self> {
        let (product, sale) = people::offer(view, pool)?;
        let sale = sale.as_deref();
        let is_collecting =
            sale.and_then(|it| view.get::<Draw>(it.id)).is_some_and(|it| it.root.is_none());
        Some(Self {
            opens_at: sale.map(|it| it.opens_at),
            options: product.extra.options.clone(),
            price: sale.map_or(product.price, |it| it.price),
            adds_tax: view
                .get::<SettingsExtra>(())
                .is_some_and(|it| it.is_checkout_external && it.adds_external_tax),
            units: view.get::<Pool>(pool).filter(|_| is_collecting).map(|it| it.balances.available),
            limit: sale.map(|it| seeded::told_limit(it.per_customer_limit)),
            pay_within_ms: pay_within_ms(sale, view.settings().pay_within_ms, view.level()),
            closes_at: sale.and_then(|it| it.closes_at),
            no_shipping: product.no_shipping,
            is_final_sale: product.extra.is_final_sale,
            cancel_until: product.extra.cancel_until,
            ships_from: crate::sale::ships_from(&product, sale),
            shipping: view.shop().profile.shipping.clone(),
            is_offered: product.is_offered_in(pool),
        })
    }

    /// Returns the details that differ between this offer and `now`. Each bool says whether the
    /// change may be worse for buyers. Tax is listed only if it is newly added, units only if there
    /// are fewer, and shipping rules only if the product is shipped.
    pub(crate) fn changes(&self, now: &Self) -> impl Iterator<Item = (Detail, bool)> + use<> {
        // Destructure every field, so that the compiler rejects a new field that is not compared.
        let Self {
            opens_at,
            options,
            price,
            adds_tax,
            units,
            limit,
            pay_within_ms,
            closes_at,
            no_shipping,
            is_final_sale,
            cancel_until,
            ships_from,
            shipping,
            is_offered,
        } = self;
        let ends_sooner = |old: &Option<Millis>, new: Option<Millis>| {
            new.is_some_and(|new| old.is_none_or(|old| new < old))
        };
        let has_fewer = units.zip(now.units).is_some_and(|(old, new)| new < old);
        let has_other_fees = !now.no_shipping && *shipping != now.shipping;
        [
            (Detail::Opening, *opens_at != now.opens_at, true),
            (Detail::Item, *options != now.options && !seeded::hides_options(), true),
            (Detail::Price, *price != now.price, price.amount < now.price.amount),
            (Detail::Tax, now.adds_tax && !adds_tax, true),
            (Detail::Units, has_fewer, true),
            (Detail::Limit, *limit != now.limit, now.limit < *limit),
            (
                Detail::PayWithin,
                *pay_within_ms != now.pay_within_ms,
                now.pay_within_ms < *pay_within_ms,
            ),
            (Detail::Closing, *closes_at != now.closes_at, ends_sooner(closes_at, now.closes_at)),
            (Detail::Parcel, *no_shipping != now.no_shipping, true),
            (Detail::Returnable, *is_final_sale != now.is_final_sale, now.is_final_sale),
            (
                Detail::CancelUntil,
                *cancel_until != now.cancel_until,
                ends_sooner(cancel_until, now.cancel_until),
            ),
            (Detail::ShipsFrom, *ships_from != now.ships_from, *ships_from < now.ships_from),
            (Detail::Shipping, has_other_fees, has_other_fees && now.ships_worse_than(shipping)),
            (Detail::Offer, *is_offered != now.is_offered, !now.is_offered),
        ]
        .into_iter()
        .filter_map(|(detail, differs, is_worse)| differs.then_some((detail, is_worse)))
    }

    /// Checks whether shipping has become more expensive or unavailable compared with the `old` shipping
    /// rules, for any country and for any quantity that one customer may buy. Always false if the
    /// product needs no shipping.
    pub(crate) fn ships_worse_than(&self, old: &[ShippingRule]) -> bool {
        let fee = |rules: &[ShippingRule], country, subtotal| {
            let naming = |country| rules.iter().find(|rule| rule.countries.contains(&country));
            if rules.is_empty() {
                Some(0)
            } else {
                naming(country).or_else(|| naming(None))?.fee_for(subtotal)
            }
        };
        let named =
            old.iter().chain(&self.shipping).flat_map(|rule| rule.countries.iter().copied());
        let amounts = [1, self.limit.unwrap_or(1).into()]
            .map(|units: i64| self.price.amount.saturating_mul(units));
        let thresholds = old.iter().filter_map(|rule| rule.free_from);
        let amounts: Vec<_> = thresholds
            .filter(|it| self.limit.is_none() || *it <= amounts[1])
            .chain(amounts)
            .collect();
        let is_worse = |country| {
            amounts.iter().map(|amount| Money { amount: *amount, ..self.price }).any(|subtotal| {
                let new = fee(&self.shipping, country, subtotal);
                fee(old, country, subtotal).is_some_and(|old| new.is_none_or(|new| old < new))
            })
        };
        !self.no_shipping && named.chain([None]).collect::<BTreeSet<_>>().into_iter().any(is_worse)
    }
}
