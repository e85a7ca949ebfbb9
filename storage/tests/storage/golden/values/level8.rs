//! The values that feature level 8 added.

use firstcome_domain::ProductId;
use firstcome_domain::event::OrderEvent;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::mailing::row::Content;
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::facts::Review;
use firstcome_domain::payment::ways::PaymentWays;
use firstcome_domain::sale::SaleExtra;

use super::*;

/// Every value with its name, encoded.
pub(crate) fn all(level: Level) -> Values {
    let mut values = level7::all(level);
    let all = &mut values;
    let extra = SaleExtra {
        is_unpublished: true,
        sale_only: Some(false),
        told_until: Some(Revision::new(605)),
        stock_day: Some(day(604)),
        ..SaleExtra::default()
    };
    add(all, "level8.sale", &Sale { extra, ..sale() });
    let extra = ProductExtra {
        stock_ships_from: Some(day(606)),
        draft_variants: vec![ProductId::new(607)],
        is_stock_postponed: true,
        ..ProductExtra::default()
    };
    add(all, "level8.product", &Product { extra, ..product() });
    let mut order = order();
    order.lines[0].extra = LineExtra {
        has_stock_day: true,
        bought_in: Some(SALE),
        needs_handover: true,
        is_handed_over: true,
        ..LineExtra::default()
    };
    (order.extra.excludes_transfer, order.extra.is_unpaid_again) = (true, true);
    (order.payment.extra.has_test_keys, order.payment.extra.claimed_surplus) = (true, 609);
    (order.payment.extra.set_off, order.extra.tax_moved_at) = (612, Some(Millis::new(613)));
    order.payment.extra.review = Some(Review::AccountMoved);
    add(all, "level8.order", &order);
    let paused = vec![(Provider::Stripe, Millis::new(611))];
    add_row(all, &PaymentWays { has_provider: true, paused });
    let changed = |what| Event::OrderChanged { order: ORDER, status: Status::Paid, what };
    add_facts(all, order_events().into_iter().map(changed).collect());
    for (number, content) in contents().into_iter().enumerate() {
        add(all, format!("level8.mailing.{number}"), &level3::mailing(content));
    }
    add_actions(all, "level8.", level_8_actions());
    add_outcomes(all, "level8.", Vec::new(), refusals());
    values
}

fn day(number: i64) -> Date {
    Date::of(Millis::new(number * 86_400_000))
}

pub(crate) fn refusals() -> Vec<Refusal> {
    vec![Refusal::UnitsNotDue { ships_from: day(608) }]
}

pub(crate) fn order_events() -> Vec<OrderEvent> {
    vec![OrderEvent::HandedOver]
}

pub(crate) fn contents() -> Vec<Content> {
    vec![Content::PickUp]
}
