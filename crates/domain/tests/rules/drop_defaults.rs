//! What publishing a sale does by default, and what a draft does not do.

use firstcome_domain::command::*;
use firstcome_domain::draw::Draw;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::reminder::request::NextDropRequest;
use firstcome_domain::sale::Admission;
use firstcome_domain::settings::Settings;
use firstcome_domain::{Millis, ProductId, SaleId, View as _};
use firstcome_testing::fixture;
use firstcome_testing::memory::Lookups as _;

use crate::reminders::{serve_requests, with_requests};
use crate::shop::*;

const HOUR: i64 = 60 * MINUTE;
const NEXT: SaleId = SaleId::new(2);

fn is_sale_only(shop: &Shop) -> bool {
    shop.memory.product(PRODUCT).unwrap().extra.is_sale_only
}

fn draft(mut sale: SaleCreate) -> Action {
    sale.extra.is_draft = true;
    Action::SaleCreate(sale)
}

fn publish(shop: &Shop) -> Action {
    shop.sale_update(SALE, |it| it.extra.is_draft = Some(false))
}

fn draw_at(id: SaleId, opens_at: i64) -> SaleCreate {
    SaleCreate {
        opens_at: Millis::new(opens_at),
        admission: fixture::local_draw(),
        ..sale_of(id, 1)
    }
}

#[test]
fn a_presale_cannot_be_bypassed_through_its_product() {
    let admission = Admission { needs_code: true, ..Admission::default() };
    let presale = SaleCreate { opens_at: Millis::new(DAY), admission, ..sale_of(SALE, 2) };
    for (level, expected) in [(Level::SEVENTH, "done"), (Level::NEWEST, "sale_only")] {
        let mut shop = Shop::at(level).and_product();
        shop.done(STAFF, Action::SaleCreate(presale.clone()));
        assert_eq!(shop.code(customer(1), order_of(1, &[(P, 8)])), expected);
    }
}

#[test]
fn a_draft_makes_its_product_sale_only_when_it_is_published_unless_staff_said_not_to() {
    for (choice, expected) in [(None, true), (Some(true), true), (Some(false), false)] {
        let mut shop = Shop::with_product();
        let mut sale = sale_of(SALE, 2);
        sale.extra.sale_only = choice;
        shop.done(STAFF, draft(sale));
        assert!(!is_sale_only(&shop));
        shop.done(STAFF, publish(&shop));
        assert_eq!(is_sale_only(&shop), expected, "{choice:?}");
    }
}

#[test]
fn staff_must_choose_if_the_product_sells_outside_sales() {
    for choice in [true, false] {
        let mut shop = Shop::with_product();
        shop.order(1, P, 1);
        let mut sale = sale_of(SALE, 2);
        assert_eq!(shop.invalid(Action::SaleCreate(sale.clone())), "/sale_only sold_outside_sales");
        sale.extra.sale_only = Some(choice);
        shop.done(STAFF, Action::SaleCreate(sale));
        assert_eq!(is_sale_only(&shop), choice);
    }
}

#[test]
fn calling_a_sale_off_keeps_its_units_off_sale() {
    let mut shop = Shop::with_sale(2);
    shop.done(ADMIN, call_off(SALE));
    assert_eq!((shop.units(P), is_sale_only(&shop)), ([10, 0, 0], true));
}

#[test]
fn a_winner_gets_twelve_hours_or_the_shops_longer_time_unless_the_sale_has_its_own() {
    for (shop_ms, own, expected) in
        [(PAY_WITHIN, None, 12 * HOUR), (5 * DAY, None, 5 * DAY), (5 * DAY, Some(HOUR), HOUR)]
    {
        let mut shop = Shop::with_product();
        let old = shop.memory.settings();
        let settings = Settings { pay_within_ms: shop_ms, ..old };
        shop.done(
            ADMIN,
            Action::SettingsUpdate(SettingsUpdate { if_version: old.row.version, settings }),
        );
        shop.done(
            STAFF,
            Action::SaleCreate(SaleCreate { pay_within_ms: own, ..draw_at(SALE, DAY) }),
        );
        shop.done(customer(1), enter(1, S, 1, Pass::default()));
        shop.now = DAY;
        shop.tick();
        shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
        shop.tick();
        let order = shop.memory.orders().next().unwrap();
        assert_eq!(order.pay_by, Some(Millis::new(DAY + expected)));
    }
}

#[test]
fn a_draw_that_nobody_could_enter_is_refused_when_it_is_created_or_published() {
    let mut shop = Shop::with_product();
    assert_eq!(
        shop.invalid(Action::SaleCreate(draw_at(SALE, 0))),
        "/opens_at draw_without_entries"
    );
    shop.done(STAFF, draft(draw_at(SALE, HOUR)));
    shop.now = DAY;
    shop.tick();
    assert_eq!(shop.invalid(publish(&shop)), "/opens_at draw_without_entries");

    shop.done(STAFF, shop.sale_update(SALE, |it| it.opens_at = Some(Millis::new(2 * DAY))));
    shop.done(STAFF, publish(&shop));
    assert_eq!(shop.code(customer(1), enter(1, S, 1, Pass::default())), "done");
}

#[test]
fn a_draft_neither_opens_nor_closes_and_all_its_terms_can_be_edited() {
    let mut shop = Shop::with_product();
    shop.done(STAFF, draft(SaleCreate { closes_at: Some(Millis::new(HOUR)), ..sale_of(SALE, 2) }));
    shop.now = DAY;
    shop.tick();
    assert!(!shop.sale().opened && !shop.sale().closed);
    assert_eq!(shop.invalid(publish(&shop)), "/closes_at out_of_range");
    let edit = shop.sale_update(SALE, |it| {
        (it.opens_at, it.closes_at) = (Some(Millis::new(2 * DAY)), Some(None));
        it.price = Some(won(5));
        it.admission.draw = Some(fixture::local_draw().draw);
    });
    shop.done(STAFF, edit);
    shop.done(STAFF, publish(&shop));
    assert_eq!((shop.sale().price, shop.sale().due_at), (won(5), Some(Millis::new(2 * DAY))));
}

#[test]
fn the_sale_of_a_draft_product_begins_when_the_product_is_published() {
    let mut shop = Shop::empty();
    let mut product = product_of(PRODUCT, 10);
    product.extra.is_draft = true;
    shop.done(STAFF, Action::ProductCreate(product));
    shop.done(STAFF, Action::SaleCreate(draw_at(SALE, HOUR)));
    shop.now = DAY;
    shop.tick();
    let publish = |shop: &Shop| shop.product_update(PRODUCT, |it| it.extra.is_draft = Some(false));
    assert_eq!(shop.invalid(publish(&shop)), "/draft sale_time_passed");
    shop.done(STAFF, shop.sale_update(SALE, |it| it.opens_at = Some(Millis::new(2 * DAY))));
    shop.done(STAFF, publish(&shop));
    assert_eq!(shop.sale().due_at, Some(Millis::new(2 * DAY)));
}

#[test]
fn the_upgrade_to_level_8_takes_back_the_opening_of_a_draft_draw() {
    let mut shop = Shop::at(Level::SEVENTH).and_product();
    shop.done(STAFF, draft(draw_at(SALE, HOUR)));
    shop.now = DAY;
    shop.tick();
    shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
    shop.done(ADMIN, raise_to(8));
    assert_eq!(shop.memory.get::<Draw>(SALE).unwrap().root, None);
    assert_eq!(shop.invalid(publish(&shop)), "/opens_at draw_without_entries");
}

#[test]
fn a_variant_that_a_draft_adds_is_listed_only_if_the_draft_is_published() {
    let [old, new] = [41, 42].map(ProductId::new);
    for (is_published, expected) in [(true, vec![old, new]), (false, vec![old])] {
        let mut shop = Shop::empty();
        shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
        shop.done(STAFF, variant_of(41, 1));
        let before = shop.memory.product(PRODUCT).unwrap();
        let mut sale = SaleCreate { variants: vec![(new, 3)], ..sale_of(SALE, 0) };
        let options = [("Size".to_owned(), "42".to_owned())].into();
        sale.extra.new_variants = vec![NewVariant { id: new, options, images: Vec::new() }];
        sale.extra.restocks = true;
        shop.done(STAFF, draft(sale));
        let product = shop.memory.product(PRODUCT).unwrap();
        assert_eq!((&product.extra.variants, product.row), (&vec![old], before.row));

        shop.done(STAFF, if is_published { publish(&shop) } else { close(SALE) });
        assert_eq!(shop.memory.product(PRODUCT).unwrap().extra.variants, expected);
        assert_eq!(shop.memory.product(new).unwrap().is_offered(), is_published);
    }
}

#[test]
fn a_request_to_hear_of_the_next_drop_outlasts_a_drop_that_never_opens() {
    let mut shop = with_requests(1);
    shop.done(
        STAFF,
        Action::SaleCreate(SaleCreate { opens_at: Millis::new(DAY), ..sale_of(NEXT, 1) }),
    );
    assert!(serve_requests(&mut shop, None).is_empty());
    shop.done(STAFF, close(NEXT));
    shop.done(STAFF, Action::SaleCreate(sale_of(SaleId::new(3), 1)));
    assert_eq!(serve_requests(&mut shop, None), [1]);
    assert_eq!(shop.memory.all::<NextDropRequest>().count(), 0);
}

#[test]
fn a_buyer_who_has_entered_is_not_invited_to_the_draw() {
    let mut shop = with_requests(2);
    shop.done(STAFF, Action::SaleCreate(draw_at(NEXT, DAY)));
    let pool = firstcome_domain::stock::PoolId::Sale(NEXT);
    shop.done(customer(1), enter(1, pool, 1, Pass::default()));
    assert_eq!(serve_requests(&mut shop, None), [2]);
}

#[test]
fn the_mail_about_the_next_draw_comes_when_its_entries_open() {
    let mut shop = with_requests(1);
    let mut sale = draw_at(NEXT, 4 * DAY);
    sale.admission.draw.as_mut().unwrap().entries_open_at = Some(Millis::new(DAY));
    shop.done(STAFF, Action::SaleCreate(sale));
    assert!(serve_requests(&mut shop, None).is_empty());
    shop.now = DAY;
    assert_eq!(serve_requests(&mut shop, None), [1]);
    assert_eq!(shop.memory.all::<NextDropRequest>().count(), 0);
}

#[test]
fn a_reinstated_order_keeps_the_staff_note() {
    let mut shop = Shop::with_product();
    shop.order(1, P, 1);
    shop.done(STAFF, Action::StaffNoteSet(StaffNoteSet { id: oid(1), note: Some("Gift".into()) }));
    shop.now = DAY;
    shop.tick();
    let again = OrderReinstate { expired: oid(1), id: oid(2), extra: SupplyExtra::default() };
    let order = order_in(shop.done(ADMIN, Action::OrderReinstate(again)));
    assert!(order.extra.staff_note.is_some());
    assert_eq!(order.extra.staff_note, shop.row(1).extra.staff_note);
}
