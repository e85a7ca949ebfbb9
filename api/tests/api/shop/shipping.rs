//! The shipping fee and the tax, from the order to the refund.

use firstcome_domain::address::Address;
use firstcome_domain::command::{AddressAdd, NewCustomer, ShipTo, WaitlistJoin};
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::Sealed;
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::{
    Action, Actor, AddressId, Command, Role, UserId, View as _, WaitlistEntryId,
};
use firstcome_secrets::seal::DataKey;
use serde_json::{Value, json};

use super::{ANN, BO, Sneakers, address, eur, has};
use crate::site::{Reply, path};
use crate::support::shop::{Shop, eventually, won};

impl Sneakers {
    /// Encrypts an address in `country` for a new customer, and proposes the action that `make` builds
    /// from it.
    async fn propose_with_address(
        &self,
        user: u128,
        country: &str,
        make: impl FnOnce(Sealed) -> Action,
    ) {
        let id = UserId::new(user);
        let key = DataKey::draw(&self.site.keys, id).unwrap();
        let action = make(key.seal_address(&address(country)).unwrap());
        let newcomer = Some(Box::new(NewCustomer { id, data_key: key.wrapped, external: None }));
        let actor = Actor::User { id, role: Role::Customer };
        self.site.propose(Command { newcomer, ..Command::new(actor, action) }).await;
    }

    async fn set_rules(&self) {
        let shipping = json!([
            { "countries": ["DE"], "fee": eur(490), "free_from": eur(20_000) },
            { "countries": ["AT", "FR"], "fee": eur(990) },
        ]);
        self.patch("shop", json!({ "shipping": shipping, "tax_basis_points": 1900 })).await.is(200);
    }

    async fn shoe(&self, stock: u64) -> Value {
        let more = json!({ "price": eur(10_000), "no_shipping": false, "waitlist": true });
        self.site.product_of("Runner", stock, &more).await
    }

    async fn order(&self, product: &Value, quantity: u32, mut body: Value) -> Reply {
        body["lines"] = json!([{ "product_id": product["id"], "quantity": quantity }]);
        self.buyer(ANN, "/v1/orders", body).await
    }

    async fn send_to(&self, list: &str, order: &Value, country: &str) -> Reply {
        let token = if list == STAFF { self.site.admin() } else { self.site.customer(ANN) };
        let ask = self.site.ask("PUT", &path(order, list, "/address")).token(&token);
        ask.json(&json!({ "address": address(country) })).send().await
    }
}

const OWN: &str = "/v1/orders";
const STAFF: &str = "/v1/admin/orders";

fn to(country: &str) -> Value {
    json!({ "address": address(country) })
}

#[track_caller]
fn costs(order: &Value, [subtotal, shipping, tax, total]: [i64; 4]) {
    let amounts = ["subtotal", "shipping", "tax", "total"].map(|name| order[name].clone());
    assert_eq!(amounts, [subtotal, shipping, tax, total].map(eur));
}

#[tokio::test]
async fn the_shipping_fee_depends_on_the_country_and_tax_is_rounded_once_per_tax_rate() {
    let shop = Sneakers::start().await;
    let runner = shop.shoe(50).await;
    let paid = async |reply: Reply| {
        let order = reply.is(201);
        shop.staff(&path(&order, STAFF, "/settlements"), json!({})).await.is(201);
        order
    };
    costs(&paid(shop.order(&runner, 1, to("US")).await).await, [10_000, 0, 0, 10_000]);
    shop.set_rules().await;
    costs(&paid(shop.order(&runner, 1, to("DE")).await).await, [10_000, 490, 1_675, 10_490]);
    costs(&paid(shop.order(&runner, 2, to("DE")).await).await, [20_000, 0, 3_193, 20_000]);
    let refused = shop.order(&runner, 1, to("US")).await.is_problem(409, "country_not_served");
    assert_eq!(refused["country"], "US");
    let seen = json!({ "address": address("FR"), "expected_total": eur(10_000) });
    assert_eq!(
        shop.order(&runner, 1, seen).await.is_problem(409, "price_changed")["total"],
        eur(10_990)
    );

    // This product is not shipped, so it has no shipping fee. It also has its own tax rate.
    let more = json!({ "price": eur(1_070), "tax_basis_points": 700 });
    let book = shop.site.product_of("Book", 5, &more).await;
    costs(&paid(shop.order(&book, 1, to("US")).await).await, [1_070, 0, 70, 1_070]);
    let lines = [&runner, &book].map(|it| json!({ "product_id": it["id"], "quantity": 1 }));
    let both = shop.buyer(ANN, OWN, json!({ "lines": lines, "address": address("AT") })).await;
    let taxes = json!([
        { "basis_points": 700, "amount": eur(70) },
        { "basis_points": 1900, "gross": eur(10_990), "amount": eur(1_755) },
    ]);
    has(&paid(both).await["taxes"], &taxes);

    let world = json!([{ "countries": ["*"], "fee": eur(2_500) }]);
    shop.patch("shop", json!({ "shipping": world })).await.is(200);
    costs(&shop.order(&runner, 1, to("US")).await.is(201), [10_000, 2_500, 1_996, 12_500]);
    let in_won = shop.site.product_of("Lamp", 1, &json!({ "no_shipping": false })).await;
    shop.order(&in_won, 1, to("US")).await.is_problem(409, "currency_mixed");
}

#[tokio::test]
async fn changing_an_orders_address_changes_its_shipping_fee_only_while_it_is_unpaid() {
    let shop = Sneakers::start().await;
    shop.set_rules().await;
    let order = shop.order(&shop.shoe(5).await, 1, json!({ "address_later": true })).await.is(201);
    costs(&order, [10_000, 0, 1_597, 10_000]);
    shop.send_to(OWN, &order, "US").await.is_problem(409, "country_not_served");
    costs(&shop.send_to(OWN, &order, "FR").await.is(200), [10_000, 990, 1_755, 10_990]);
    shop.staff(&path(&order, STAFF, "/settlements"), json!({})).await.is(201);

    shop.send_to(OWN, &order, "DE").await.is_problem(409, "price_changed");
    shop.send_to(OWN, &order, "AT").await.is(200);
    // The address can still be corrected after the shop's shipping rules have changed.
    let dearer = json!([{ "countries": ["DE"], "fee": eur(1_500) }]);
    shop.patch("shop", json!({ "shipping": dearer })).await.is(200);
    shop.send_to(OWN, &order, "AT").await.is(200);
    costs(&shop.send_to(STAFF, &order, "DE").await.is(200), [10_000, 990, 1_755, 10_990]);
}

#[tokio::test]
async fn an_address_change_that_alters_the_total_voids_the_authorized_payment() {
    let shop = Shop::start().await;
    let rules = [("KR", 3_000), ("JP", 9_000)]
        .map(|(it, fee)| json!({ "countries": [it], "fee": won(fee) }));
    let ask = shop.site.ask("PATCH", "/v1/admin/shop").token(&shop.site.admin());
    ask.header("if-match", "\"0\"").json(&json!({ "shipping": rules })).send().await.is(200);
    let mut buyer = shop.authorized("stripe").await;
    assert_eq!(buyer.order["total"], won(18_000));
    let first = buyer.reference.clone();
    let ask =
        shop.site.ask("PUT", &path(&buyer.order, STAFF, "/address")).token(&shop.site.admin());
    buyer.order = ask.json(&to("JP")).send().await.is(200);
    shop.idle().await;
    assert_eq!(shop.stripe.books(|books| books.intents[&first].status), "canceled");

    buyer.choose("stripe").await.is(201);
    buyer.authorize();
    buyer.confirm().await.is(200);
    assert_eq!(shop.stripe.books(|books| books.intents[&buyer.reference].received), 24_000);
    let lines = json!([{ "product_id": buyer.order["lines"][0]["product_id"], "quantity": 1 }]);
    buyer.staff_refund(&json!({ "lines": lines })).await.is(201);
    buyer.becomes(&json!({ "status": "refunded", "refunded": won(24_000) })).await;
}

#[tokio::test]
async fn an_upgrade_backfills_the_country_of_saved_addresses_without_changing_their_version() {
    let shop = Sneakers::start_at(Level::FIRST).await;
    let runner = shop.shoe(5).await;
    let last = shop.shoe(1).await;
    // Release 0.1.0 stored the country only inside the encrypted address.
    let id = AddressId::new(1);
    let add = |body| Action::AddressAdd(AddressAdd { id, body, country: None });
    shop.propose_with_address(ANN, "FR", add).await;
    let saved = format!("/v1/me/addresses/{id}");
    let saved = shop.site.get(&saved).token(&shop.site.customer(ANN)).send().await.is(200);
    let held = shop.order(&last, 1, json!({ "address_id": saved["id"] })).await.is(201);
    let entry = WaitlistEntryId::new(1);
    let join = |sealed| {
        Action::WaitlistJoin(WaitlistJoin {
            id: entry,
            target: PoolId::Product(last["id"].as_str().unwrap().parse().unwrap()),
            quantity: 1,
            address: Some(ShipTo::Sent(sealed)),
            pass: Pass::default(),
            salt: None,
        })
    };
    shop.propose_with_address(BO, "AT", join).await;
    shop.site.finalize_upgrade().await;
    shop.set_rules().await;
    eventually(async || {
        let known = shop.site.node.read(|rows| {
            let key = (UserId::new(ANN), id);
            rows.get::<Address>(key)?.country.and(rows.get::<WaitlistEntry>(entry)?.country)
        });
        known.unwrap().ok_or_else(|| "no countries".to_owned())
    })
    .await;

    let ask = shop.site.get(&path(&saved, "/v1/me/addresses", "")).token(&shop.site.customer(ANN));
    assert_eq!(ask.send().await.is(200), saved);
    let order = shop.order(&runner, 1, json!({ "address_id": saved["id"] })).await.is(201);
    assert_eq!(order["shipping"], eur(990));
    let canceled = shop.buyer(ANN, &path(&held, OWN, "/cancellations"), json!({})).await.is(201);
    costs(&canceled, [10_000, 0, 0, 10_000]);
    let promoted = shop.site.get(OWN).token(&shop.site.customer(BO)).send().await.is(200);
    has(&promoted["data"], &json!([{ "source": "waitlist", "shipping": eur(990) }]));
}

#[tokio::test]
async fn a_waitlist_entry_still_becomes_an_order_after_the_shop_stops_shipping_to_its_country() {
    let shop = Sneakers::start().await;
    shop.set_rules().await;
    let runner = shop.shoe(1).await;
    let held = shop.order(&runner, 1, to("DE")).await.is(201);
    let line = path(&runner, "/v1/products", "/waitlist-entries");
    let join =
        async |to| shop.buyer(BO, &line, json!({ "quantity": 1, "address": address(to) })).await;
    join("US").await.is_problem(409, "country_not_served");
    join("FR").await.is(201);
    let fewer = json!([{ "countries": ["DE"], "fee": eur(490) }]);
    shop.patch("shop", json!({ "shipping": fewer })).await.is(200);
    shop.buyer(ANN, &path(&held, OWN, "/cancellations"), json!({})).await.is(201);
    let promoted = shop.site.get(OWN).token(&shop.site.customer(BO)).send().await.is(200);
    has(&promoted["data"], &json!([{ "address_required": true, "shipping": eur(0) }]));
}
