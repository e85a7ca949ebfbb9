//! Exchanging a unit that was bought in a sale for a size that the sale does not offer.

use firstcome_domain::command::*;
use firstcome_domain::draw::report::DrawReport;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::order::{Concern, Status};
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::link::{ExternalOrderState, LinkCall, LinkState};
use firstcome_domain::sale::Sale;
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Millis, ProductId, Refusal, SaleId, View as _};
use firstcome_testing::fixture;
use firstcome_testing::memory::Lookups as _;

use crate::shop::*;

/// The size that was bought.
const OLD: ProductId = ProductId::new(41);
/// The size that the buyer wants instead.
const NEW: ProductId = ProductId::new(42);
const OTHER_SALE: SaleId = SaleId::new(2);

/// Returns a shop with 5 units of each size.
fn shop_with_sizes() -> Shop {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
    shop.done(STAFF, variant_of(OLD.get(), 5));
    shop.done(STAFF, variant_of(NEW.get(), 5));
    shop
}

fn sale_of_old_size() -> SaleCreate {
    SaleCreate { variants: vec![(OLD, 1)], ..sale_of(SALE, 0) }
}

/// Returns a shop in which order 1 has paid for the only unit of a sale of the old size.
fn shop_with_paid_order() -> Shop {
    let mut shop = shop_with_sizes();
    shop.done(STAFF, Action::SaleCreate(sale_of_old_size()));
    shop.order(1, size_in(&shop, SALE, 0), 1);
    shop.pay(1);
    shop
}

/// Returns the pool of the size at this position in a sale.
fn size_in(shop: &Shop, sale: SaleId, position: usize) -> PoolId {
    PoolId::Sale(shop.memory.get::<Sale>(sale).unwrap().extra.variants[position])
}

fn exchange(shop: &Shop, from_other_sale: bool) -> Action {
    Action::OrderExchange(OrderExchange {
        id: oid(1),
        from: size_in(shop, SALE, 0),
        to: PoolId::Product(NEW),
        quantity: 1,
        extra: SupplyExtra { from_other_sale },
    })
}

fn refused_target(code: &str) -> Refusal {
    Refusal::InvalidField { pointer: "/to".into(), code: code.into() }
}

#[test]
fn a_paid_order_takes_general_stock_when_it_is_exchanged_for_a_size_that_the_sale_never_had() {
    let mut shop = shop_with_paid_order();
    let order = order_in(shop.done(STAFF, exchange(&shop, false)));
    let [line] = &order.lines[..] else { panic!("one line") };
    assert_eq!((line.pool, line.product), (PoolId::Product(NEW), NEW));
    assert_eq!(line.extra.options, [("Size".to_owned(), "42".to_owned())].into());
    assert_eq!(line.whole_sale(), Some(SALE));
    assert_eq!(shop.units(PoolId::Product(NEW)), [4, 0, 1]);
    assert_eq!(shop.units(size_in(&shop, SALE, 0)), [1, 0, 0]);
}

#[test]
fn a_size_exchange_takes_the_new_size_from_general_stock_in_preference_to_another_sale() {
    let mut shop = shop_with_paid_order();
    let other = SaleCreate { variants: vec![(NEW, 2)], ..sale_of(OTHER_SALE, 0) };
    shop.done(STAFF, Action::SaleCreate(other));
    let order = order_in(shop.done(STAFF, exchange(&shop, true)));
    let added = size_in(&shop, SALE, 1);
    assert_eq!((order.lines[0].pool, order.lines[0].extra.parent_sale), (added, Some(SALE)));
    assert_eq!(shop.units(added), [0, 0, 1]);
    assert_eq!(shop.units(PoolId::Product(NEW)), [2, 0, 0]);
    assert_eq!(shop.units(size_in(&shop, OTHER_SALE, 0)), [2, 0, 0]);
}

#[test]
fn an_exchange_cannot_add_a_size_to_a_sale_with_a_draw() {
    let mut shop = shop_with_sizes();
    let admission = fixture::local_draw();
    let sale = SaleCreate { admission, opens_at: Millis::new(MINUTE), ..sale_of_old_size() };
    shop.done(STAFF, Action::SaleCreate(sale));
    shop.now = MINUTE;
    shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
    shop.order(1, size_in(&shop, SALE, 0), 1);
    shop.pay(1);
    assert_eq!(shop.refused(STAFF, exchange(&shop, true)), refused_target("not_in_sale"));
}

/// Returns a shop with the paid order, and another sale that has all units of the new size.
fn shop_with_other_sale(old_price: i64, new_price: i64) -> Shop {
    let mut shop = shop_with_paid_order();
    let variant_prices = vec![(OLD, won(old_price)), (NEW, won(new_price))];
    let other = SaleCreate {
        variants: vec![(NEW, 5), (OLD, 1)],
        extra: SaleCreateExtra { variant_prices, ..SaleCreateExtra::default() },
        ..sale_of(OTHER_SALE, 0)
    };
    shop.done(STAFF, Action::SaleCreate(other));
    shop
}

#[test]
fn an_exchange_can_use_a_sale_that_prices_both_sizes_equally_or_matches_the_price_paid() {
    for (old_price, new_price) in [(1_500, PRICE), (1_500, 1_500)] {
        let mut shop = shop_with_other_sale(old_price, new_price);
        let order = order_in(shop.done(STAFF, exchange(&shop, true)));
        assert_eq!(order.lines[0].unit_price, won(PRICE));
        assert_eq!(shop.units(size_in(&shop, OTHER_SALE, 0)), [4, 0, 0]);
    }
}

#[test]
fn an_exchange_is_refused_if_the_other_sale_charges_more_or_less_for_only_the_new_size() {
    for new_price in [PRICE + 1, PRICE - 1] {
        let mut shop = shop_with_other_sale(PRICE, new_price);
        assert_eq!(shop.refused(STAFF, exchange(&shop, true)), refused_target("other_price"));
    }
}

const OLD_STOCK: PoolId = PoolId::Product(OLD);
const NEW_STOCK: PoolId = PoolId::Product(NEW);

/// Exchanges one unit of order 1.
fn exchange_one(from: PoolId, to: PoolId) -> Action {
    let extra = SupplyExtra::default();
    Action::OrderExchange(OrderExchange { id: oid(1), from, to, quantity: 1, extra })
}

/// Returns a shop whose unpaid order 1 has three units of the old size from general stock.
fn shop_with_three_ordered() -> Shop {
    let mut shop = shop_with_sizes();
    shop.order(1, OLD_STOCK, 3);
    shop
}

fn set_price(shop: &mut Shop, product: ProductId, price: i64) {
    let update = no_product_update(product, shop.memory.product(product).unwrap().row.version);
    shop.done(STAFF, Action::ProductUpdate(ProductUpdate { price: Some(won(price)), ..update }));
}

#[test]
fn an_exchange_moves_only_the_requested_units_and_leaves_refunded_ones_in_the_old_line() {
    let mut shop = shop_with_three_ordered();
    shop.pay(1);
    let lines = vec![RequestedLine { target: OLD_STOCK, quantity: 1 }];
    shop.done(ADMIN, Action::OrderRefund(OrderRefund { lines, ..OrderRefund::whole(oid(1)) }));
    let order = order_in(shop.done(STAFF, exchange_one(OLD_STOCK, NEW_STOCK)));
    let lines: Vec<_> =
        order.lines.iter().map(|it| (it.product, it.quantity, it.units_left())).collect();
    assert_eq!(lines, [(OLD, 2, 1), (NEW, 1, 1)]);
}

#[test]
fn an_exchanged_unit_has_the_sku_of_its_new_size() {
    let mut shop = shop_with_three_ordered();
    let Action::VariantCreate(size) = variant_of(43, 1) else { panic!("a variant") };
    let stock = PoolId::Product(size.id);
    shop.done(STAFF, Action::VariantCreate(VariantCreate { sku: Some("SHOE-43".into()), ..size }));
    let order = order_in(shop.done(STAFF, exchange_one(OLD_STOCK, stock)));
    assert_eq!(order.lines[1].extra.sku.as_deref(), Some("SHOE-43"));
}

#[test]
fn an_order_keeps_its_lines_as_they_were_paid_for_through_any_number_of_exchanges() {
    let mut shop = shop_with_three_ordered();
    shop.done(STAFF, exchange_one(OLD_STOCK, NEW_STOCK));
    let paid = shop.pay(1);
    assert_eq!(paid.extra.paid_lines, [], "nothing was exchanged after the payment yet");
    for _ in 0..2 {
        let order = order_in(shop.done(STAFF, exchange_one(OLD_STOCK, NEW_STOCK)));
        assert_eq!(order.extra.paid_lines, paid.lines);
    }
}

#[test]
fn the_new_size_must_cost_what_the_buyer_paid_or_what_the_old_size_costs_now() {
    for (new_price, is_accepted) in [(PRICE, true), (1_500, true), (1_200, false)] {
        let mut shop = shop_with_three_ordered();
        set_price(&mut shop, OLD, 1_500);
        set_price(&mut shop, NEW, new_price);
        let exchange = exchange_one(OLD_STOCK, NEW_STOCK);
        if is_accepted {
            assert_eq!(order_in(shop.done(STAFF, exchange)).lines[1].unit_price, won(PRICE));
        } else {
            assert_eq!(shop.refused(STAFF, exchange), refused_target("other_price"));
        }
    }
}

#[test]
fn an_exchange_flags_the_shipping_label_of_an_order_that_is_being_packed_as_outdated() {
    let mut shop = shop_with_paid_order();
    shop.done(STAFF, Action::OrdersPack(OrdersPack { ids: vec![oid(1)] }));
    let order = order_in(shop.done(STAFF, exchange(&shop, false)));
    assert_eq!(order.concerns().collect::<Vec<_>>(), [Concern::LabelOutdated]);
}

#[test]
fn a_pre_order_that_is_exchanged_for_a_size_from_general_stock_still_waits_for_its_shipping_date() {
    let mut shop = shop_with_sizes();
    let mut sale = sale_of_old_size();
    sale.extra.ships_from = Some(Date::of(Millis::new(10 * DAY)));
    shop.done(STAFF, Action::SaleCreate(sale));
    shop.order(1, size_in(&shop, SALE, 0), 1);
    shop.pay(1);
    shop.done(STAFF, exchange(&shop, false));
    for (day, status) in [(9, Status::Paid), (10, Status::Shipping)] {
        shop.now = day * DAY;
        shop.tick();
        assert_eq!(shop.row(1).status, status, "day {day}");
    }
}

#[test]
fn an_exchange_is_refused_while_the_buyer_can_pay_for_the_old_size_in_the_external_shop() {
    let mut shop = shop_with_sizes();
    let settings = shop.memory.settings();
    let update = SettingsUpdate { if_version: settings.row.version, settings };
    let extra = SettingsExtra { is_checkout_external: true, ..SettingsExtra::default() };
    shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
    shop.order(1, OLD_STOCK, 1);
    shop.done(STAFF, exchange_one(OLD_STOCK, NEW_STOCK));

    let provider = Provider::External;
    let select = PaymentSelect {
        order: oid(1),
        provider,
        two_phase: false,
        reference: None,
        extra: PaymentSelectExtra::default(),
    };
    shop.done(customer(1), Action::PaymentSelect(select));
    let state = LinkState::Open;
    let total = Some(PRICE);
    let seen = ExternalOrderState { state, reference: "1".into(), number: None, total, shop: None };
    let url = Some(Sealed(vec![1; 40]));
    let report = LinkReport { order: oid(1), link: 1, call: LinkCall::Open, seen, url };
    shop.done(Actor::Node, Action::LinkReport(report));
    assert_eq!(shop.refused(STAFF, exchange_one(NEW_STOCK, OLD_STOCK)), Refusal::PaymentInProgress);
}

#[test]
fn a_draw_report_counts_a_size_that_a_winner_got_by_exchange_as_sold_outside_the_draw() {
    let mut shop = shop_with_sizes();
    let sale = SaleCreate {
        variants: vec![(OLD, 2), (NEW, 2)],
        admission: fixture::local_draw(),
        opens_at: Millis::new(MINUTE),
        per_customer_limit: 2,
        ..sale_of(SALE, 0)
    };
    shop.done(STAFF, Action::SaleCreate(sale));
    let sizes = shop.sale().extra.variants;
    let [old, new] = [0, 1].map(|position| size_in(&shop, SALE, position));
    shop.sign_up(1);
    shop.done(customer(1), enter(1, old, 2, Pass::default()));
    shop.now = MINUTE;
    shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
    shop.tick();
    let id = shop.memory.orders().next().unwrap().id;
    let exchange =
        OrderExchange { id, from: old, to: new, quantity: 1, extra: SupplyExtra::default() };
    shop.done(STAFF, Action::OrderExchange(exchange));
    let sold = |size| {
        let units = shop.memory.get::<DrawReport>(size).unwrap().units;
        (units.to_the_draw, units.to_others)
    };
    assert_eq!([sold(sizes[0]), sold(sizes[1])], [(1, 0), (0, 1)]);
}
