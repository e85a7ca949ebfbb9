//! Only the final button makes an order binding. These tests cover every path to an order, and what
//! the buyer is told before and after that button.

use std::sync::Arc;

use firstcome_api::ApiOptions;
use firstcome_domain::UserId;
use firstcome_services::payment::{PaymentOptions, Providers};
use firstcome_testing::woocommerce::{LOGIN, WooCommerce};
use serde_json::{Value, json};

use super::{BERLIN, edit, eur, id, nordkick, runner, save_address, set_profile, staff};
use crate::accounts::signed_up;
use crate::clock::advance;
use crate::mail::none_waits;
use crate::order_mails::Mail;
use crate::pages::Browser;
use crate::provider::Provider;
use crate::site::{Site, path};
use crate::support::sign_up::{post, sign_up_body, verified};

const BINDING: &str = "Zahlungspflichtig bestellen";
const IBAN: &str = "IBAN DE02 1203";

/// Where the buyer begins the purchase.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Start {
    Sale,
    SaleWithoutAddress,
    Product,
    Cart,
    Waitlist,
    Draw,
}

/// How the order is paid.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Way {
    Sandbox,
    Stripe,
    Toss,
    TransferAlone,
    TransferBesideCard,
    Free,
    ByArrangement,
    OtherShop,
}

/// A customer with an account.
struct Buyer<'s> {
    browser: Browser<'s>,
    user: u128,
    email: String,
    /// The HTML of every page that the buyer has seen.
    pages: Vec<String>,
}

impl<'s> Buyer<'s> {
    async fn new(site: &'s Site, name: &str) -> Self {
        let email = format!("{}@example.com", name.to_lowercase());
        let user = id(&signed_up(site, &email).await).parse::<UserId>().unwrap().get();
        Self { browser: Browser::of_customer(site, user), user, email, pages: Vec::new() }
    }

    async fn open(&mut self, path: &str) {
        self.browser.open(path).await;
        self.pages.push(self.browser.page.clone());
    }

    async fn submit(&mut self, action: &str, entered: &[(&str, &str)]) {
        self.browser.submit(action, entered).await;
        self.pages.push(self.browser.page.clone());
    }

    /// Waits until the outbox is empty, and returns the buyer's mails as raw messages.
    async fn files(&self) -> Vec<String> {
        none_waits(self.browser.site).await;
        let mut mails = self.browser.site.mails();
        mails.retain(|mail| mail.contains(&format!("To: {}", self.email)));
        mails
    }

    /// Returns the decoded text of all mails to the buyer, concatenated.
    async fn mails(&self) -> String {
        self.files().await.iter().map(|file| Mail::parse(file).0).collect()
    }

    async fn latest_order(&self) -> Value {
        let site = self.browser.site;
        site.get("/v1/orders").token(&site.customer(self.user)).send().await.is(200)["data"][0]
            .clone()
    }

    /// Reserves `product` through the pages, beginning at `start`. Returns the reservation's path.
    async fn reserve(&mut self, start: Start, product: &Value) -> String {
        let site = self.browser.site;
        let sale = match start {
            Start::Product | Start::Cart => None,
            Start::Sale | Start::SaleWithoutAddress => Some(json!({})),
            Start::Waitlist => Some(json!({ "waitlist": true })),
            Start::Draw => {
                Some(json!({ "opens_at": site.instant(60_000), "opening": { "mode": "draw" } }))
            }
        };
        let (offer, list) = match sale {
            Some(mut terms) => {
                terms["sale_only"] = true.into();
                (site.sale_of(product, terms).await, "/sales")
            }
            None => (product.clone(), "/products"),
        };
        if start != Start::SaleWithoutAddress {
            save_address(site, self.user, "DE").await;
        }
        let mut rival = None;
        if start == Start::Waitlist {
            let body = json!({ "lines": [{ "sale_id": offer["id"], "quantity": 1 }], "address_later": true });
            rival = Some(
                site.post("/v1/orders")
                    .token(&site.customer(1))
                    .key("k")
                    .json(&body)
                    .send()
                    .await
                    .is(201),
            );
        }
        self.open(&path(&offer, list, "")).await;
        match start {
            Start::Sale | Start::Product => self.submit("/orders", &[]).await,
            Start::SaleWithoutAddress => {
                self.submit("/orders", &[]).await;
                let without_phone =
                    BERLIN.map(|(name, value)| (name, if name == "phone" { "" } else { value }));
                self.submit(&format!("{}/address", self.browser.path), &without_phone).await;
            }
            Start::Cart => {
                self.submit("/wishlist", &[]).await;
                self.submit("/wishlist/orders", &[]).await;
            }
            Start::Waitlist | Start::Draw => {
                self.submit("/places", &[]).await;
                match rival {
                    Some(order) => drop(
                        staff(site, &path(&order, "/orders", "/cancellations"), json!({})).await,
                    ),
                    None => advance(site, 61).await,
                }
                self.browser.open_until(&path(&offer, "/sales", "/place"), "won win").await;
                self.pages.push(self.browser.page.clone());
                self.open(&self.browser.after("class=\"button big\" href=\"")).await;
            }
        }
        self.browser.shows("Sie haben noch nicht bestellt.");
        self.browser.path.clone()
    }

    /// Asserts that the current page has the binding button, that the order is still a reservation,
    /// and that no page or mail has asked for money. `case` labels a failure.
    async fn is_at_the_last_button(&self, button: &str, case: &str) {
        let page = &self.browser.page;
        let at =
            |text: &str| page.find(text).unwrap_or_else(|| panic!("{case}: no {text} in {page}"));
        let positions =
            ["Gesamt</th>", "Lieferzeit: 2 bis 4 Werktage", "data-binding", button].map(at);
        assert!(positions.is_sorted(), "{case}: {page}");
        let order = self.latest_order().await;
        assert_eq!(
            (&order["status"], &order["reservation"]),
            (&json!("payment_pending"), &json!(true)),
            "{case}"
        );
        let told = self.mails().await + &self.pages.concat();
        for demand in [IBAN, "Bitte zahlen Sie", "Bestellung bezahlen", "Vielen Dank"] {
            assert!(!told.contains(demand), "{case}: {demand} in {told}");
        }
    }
}

/// Starts a German shop with the payment method `way`. Returns the site and its only product.
async fn shop_for(way: Way, options: &PaymentOptions) -> (Site, Value) {
    let payments = Arc::new(Providers::new(options).unwrap());
    let site =
        Site::start_with(ApiOptions { payments, test_clock: true, ..ApiOptions::default() }).await;
    let mut profile = json!({
        "languages": ["de"], "country": "DE", "url": "https://shop.example", "tax_basis_points": 1900,
        "delivery_time": "2 bis 4 Werktage", "withdrawal": true,
        "pages": { "terms": "Our terms", "returns": "Our returns policy" },
    });
    if !matches!(way, Way::ByArrangement) {
        profile["payment_instructions"] = IBAN.into();
    }
    set_profile(&site, profile).await;
    if way == Way::OtherShop {
        edit(&site, "/v1/admin/settings", json!({ "checkout": "external" })).await;
    }
    let price = match way {
        Way::Free => eur(0),
        Way::Toss => json!({ "amount": 15_000, "currency": "KRW" }),
        _ => eur(11_900),
    };
    let product = site
        .product_of("Hoodie", 10, &json!({ "price": price, "no_shipping": false, "sku": "H-1" }))
        .await;
    (site, product)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_checkout_flow_has_exactly_one_button_that_makes_the_order_binding() {
    use Start::{Cart, Draw, Product, Sale, SaleWithoutAddress, Waitlist};
    use Way::{
        ByArrangement, Free, OtherShop, Sandbox, Stripe, Toss, TransferAlone, TransferBesideCard,
    };

    let stripe = Provider::stripe().await;
    let toss = Provider::toss().await;
    let woo = WooCommerce::start().unwrap();
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, LOGIN).unwrap();
    woo.books().add("H-1", 10);
    woo.books().tax_basis_points = 1900;
    for way in
        [Sandbox, Stripe, Toss, TransferAlone, TransferBesideCard, Free, ByArrangement, OtherShop]
    {
        let mut options = match way {
            Stripe | TransferBesideCard => stripe.options(),
            Toss => toss.options(),
            _ => PaymentOptions::default(),
        };
        options.sandbox = way == Sandbox;
        if way == OtherShop {
            let it = &mut options.external;
            (it.url, it.secret_file, it.limits.rate) =
                (woo.url.clone(), secret.path().display().to_string(), 0);
            it.private_networks = vec!["127.0.0.0/8".parse().unwrap()];
        }
        let (site, product) = shop_for(way, &options).await;
        for start in [Product, Cart, Sale, SaleWithoutAddress, Waitlist, Draw] {
            let case = format!("{start:?}, {way:?}");
            let mut buyer = Buyer::new(&site, &format!("{start:?}")).await;
            let order = buyer.reserve(start, &product).await;
            let step = |name: &str| format!("{order}/{name}");
            match way {
                Stripe | Toss | OtherShop => buyer.submit(&step("payments"), &[]).await,
                TransferBesideCard => {
                    buyer.browser.shows(&format!("href=\"{}\"", step("transfer")));
                    buyer.open(&step("transfer")).await;
                }
                Sandbox | TransferAlone | Free | ByArrangement => {}
            }
            let button = if way == Free { "Kostenlos bestellen" } else { BINDING };
            buyer.is_at_the_last_button(button, &case).await;

            let mut done = buyer
                .browser
                .page
                .contains("data-done")
                .then(|| buyer.browser.after("data-done=\""));
            match way {
                Sandbox => buyer.submit(&step("payments"), &[]).await,
                TransferAlone | TransferBesideCard | Free | ByArrangement => {
                    buyer.submit(&step("commitments"), &[]).await;
                }
                Stripe => stripe.authorize(&buyer.browser.after("data-client-secret=\"")),
                Toss => {
                    let id = buyer.browser.after("data-order-id=\"");
                    let key = toss.authenticate(&id, 15_000);
                    done = done.map(|url| format!("{url}?paymentKey={key}&orderId={id}"));
                }
                OtherShop => {
                    let link = buyer.browser.after("class=\"button big\" href=\"");
                    let there = woo.books().open(&link).unwrap();
                    woo.books().pay(there);
                    let lookups = path(
                        &buyer.latest_order().await["payment"],
                        "/v1/admin/payments",
                        "/lookups",
                    );
                    site.post(&lookups)
                        .token(&site.admin())
                        .json(&json!({ "reason": "A test." }))
                        .send()
                        .await;
                    buyer.browser.open_until(&order, "<h1>Bezahlt</h1>").await;
                    buyer.open(&order).await;
                }
            }
            if let Some(url) = done {
                buyer.open(&url).await;
                buyer.submit(&step("confirmations"), &[]).await;
            }
            buyer.browser.shows(match way {
                Sandbox | Stripe | Toss | OtherShop => "<h1>Bezahlt</h1>",
                TransferAlone | TransferBesideCard => IBAN,
                Free => "<h1>Bestellt</h1>",
                ByArrangement => "<h1>Bestellung bezahlen</h1>",
            });
            if way == TransferBesideCard {
                // The order is already binding, so switching to a card shows only a pay button.
                buyer.submit(&step("payments"), &[]).await;
                buyer.browser.shows("Jetzt bezahlen");
            }
            let seen = buyer.pages.concat();
            assert_eq!(
                [button, "data-binding"].map(|it| seen.matches(it).count()),
                [1, 1],
                "{case}"
            );

            let is_transfer = matches!(way, TransferAlone | TransferBesideCard);
            assert_eq!(
                buyer.mails().await.matches(IBAN).count(),
                usize::from(is_transfer),
                "{case}"
            );
            // The other shop sends its own confirmation, and an order by arrangement gets one once it is paid.
            let attached = [
                "\"AGB.txt\"",
                "Our terms",
                "\"Widerruf-und-Rueckgabe.txt\"",
                "Our returns policy",
            ];
            let files = buyer.files().await;
            let confirmations =
                files.iter().filter(|file| attached.iter().all(|it| file.contains(it)));
            assert_eq!(
                confirmations.count(),
                usize::from(!matches!(way, OtherShop | ByArrangement)),
                "{case}"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_must_confirm_the_order_again_if_its_total_changed_after_the_page_was_loaded() {
    let site = nordkick().await;
    set_profile(&site, json!({ "payment_instructions": IBAN, "delivery_time": "2 to 4 days" }))
        .await;
    let mut ann = Buyer::new(&site, "ann").await;
    save_address(&site, ann.user, "DE").await;
    ann.open(&path(&runner(&site, 1, json!({})).await, "/products", "")).await;
    ann.submit("/orders", &[]).await;
    let order = ann.browser.path.clone();
    let [address, transfer, commit] =
        ["address", "transfer", "commitments"].map(|it| format!("{order}/{it}"));
    let mut old_tab = Browser::of_customer(&site, ann.user);
    old_tab.open(&transfer).await;
    let double_click = old_tab.page.clone();
    for _ in 0..2 {
        old_tab.page.clone_from(&double_click);
        old_tab.submit(&commit, &[]).await;
        old_tab.shows(IBAN);
    }
    let confirmation = ann.mails().await;
    assert_eq!(confirmation.matches("send €104.90").count(), 1);
    Mail(confirmation).says(&["Delivery address", "Delivery time: 2 to 4 days"]);

    ann.open(&order).await;
    ann.submit(&address, &super::VIENNA).await;
    ann.browser.lacks(IBAN);
    ann.browser.shows("Please check it, and order again.");
    Mail(ann.mails().await).says(&["This replaces our earlier mail", "This is only a reservation"]);
    old_tab.page = double_click.replace("name=\"key\" value=\"", "name=\"key\" value=\"0");
    old_tab.submit(&commit, &[]).await;
    old_tab.shows("The total has changed");
    assert!(!ann.mails().await.contains("send €109.90"));
    old_tab.submit(&commit, &[]).await;
    assert!(ann.mails().await.contains("send €109.90"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_expired_or_reinstated_reservation_shows_no_payment_instructions() {
    let site = nordkick().await;
    set_profile(&site, json!({ "payment_instructions": IBAN })).await;
    let mut ann = Buyer::new(&site, "ann").await;
    save_address(&site, ann.user, "DE").await;
    ann.open(&path(&runner(&site, 1, json!({})).await, "/products", "")).await;
    ann.submit("/orders", &[]).await;
    let order = ann.browser.path.clone();
    advance(&site, 901).await;
    ann.browser.open_until(&order, "data-status=\"expired\"").await;
    ann.browser.shows("Reservation expired");
    ann.browser.lacks("bank transfer");
    staff(&site, &format!("{order}/reinstatements"), json!({})).await;
    assert_eq!(ann.latest_order().await["reservation"], true);
    Mail(ann.mails().await)
        .says(&["was not completed in time", "This is only a reservation"])
        .lacks(&[IBAN, "Please pay"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_who_paid_by_transfer_before_giving_an_address_is_asked_only_for_the_address() {
    let site = nordkick().await;
    set_profile(&site, json!({ "payment_instructions": IBAN })).await;
    let mut ann = Buyer::new(&site, "ann").await;
    let sale = site.sale_of(&runner(&site, 1, json!({})).await, json!({})).await;
    ann.open(&path(&sale, "/sales", "")).await;
    ann.submit("/orders", &[]).await;
    let order = ann.browser.path.clone();
    staff(&site, &format!("{order}/transfers"), json!({ "amount": 10_490 })).await;
    ann.open(&order).await;
    ann.browser.shows("Your transfer has arrived.");
    Mail(ann.mails().await)
        .says(&["we have received €104.90", "Please add it by"])
        .lacks(&["Please pay", "not fully paid"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_page_offers_cancellation_or_legal_withdrawal_but_never_both() {
    let site = nordkick().await;
    set_profile(&site, json!({ "withdrawal": true })).await;
    save_address(&site, 1, "DE").await;
    let mut ann = Browser::of_customer(&site, 1);
    let offered = |ann: &Browser<'_>| {
        let steps = ["cancellations", "returns", "withdrawals"].into_iter();
        steps.filter(|it| ann.page.contains(&format!("{}/{it}\"", ann.path))).collect::<Vec<_>>()
    };
    for (returnable, once_paid) in [(true, "withdrawals"), (false, "cancellations")] {
        ann.open(&path(
            &runner(&site, 1, json!({ "returnable": returnable })).await,
            "/products",
            "",
        ))
        .await;
        ann.submit("/orders", &[]).await;
        let order = ann.path.clone();
        assert_eq!(offered(&ann), ["cancellations"]);
        ann.submit(&format!("{order}/payments"), &[]).await;
        assert_eq!(offered(&ann), [once_paid]);
        staff(&site, &format!("{order}/shipments"), json!({})).await;
        ann.open(&order).await;
        assert_eq!(offered(&ann), ["withdrawals"]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_draw_loser_is_mailed_as_promised_when_a_winners_unit_becomes_available() {
    let site = nordkick().await;
    let draw = json!({ "opens_at": site.instant(60_000), "opening": { "mode": "draw" }, "disclosure": "hidden" });
    let sale = site.sale_of(&runner(&site, 1, json!({})).await, draw).await;
    let mut entrants = [Buyer::new(&site, "ann").await, Buyer::new(&site, "bo").await];
    for it in &mut entrants {
        it.open(&path(&sale, "/sales", "")).await;
        it.submit("/places", &[]).await;
    }
    advance(&site, 61).await;
    site.mailed(|mail| mail.contains("You won the draw").then_some(())).await;
    if entrants[0].latest_order().await.is_null() {
        entrants.reverse();
    }
    let [winner, loser] = &mut entrants;
    loser.browser.open_until(&path(&sale, "/sales", "/place"), "<h1>You were not drawn</h1>").await;
    loser.browser.shows("data-when=\"none-left\"><p>You keep your place. If one comes back and it is your turn, we will mail you.");
    loser.open("/account").await;
    loser.browser.shows("Not drawn");
    loser.browser.lacks("You are next");

    staff(&site, &path(&winner.latest_order().await, "/orders", "/cancellations"), json!({})).await;
    assert!(loser.mails().await.contains("We are holding this for you"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_phone_number_is_optional_and_can_be_removed() {
    let site = nordkick().await;
    let mut account = sign_up_body("bo@example.com", &verified(&site, "bo@example.com").await);
    account.as_object_mut().unwrap().remove("phone");
    assert_eq!(
        post(&site, "/v1/auth/sign-up", &account).send().await.is(201)["phone"],
        Value::Null
    );

    let mut ann = Buyer::new(&site, "ann").await;
    ann.open("/account/name").await;
    ann.submit("/account/name", &[("name", "Ann"), ("phone", "")]).await;
    let me = site.get("/v1/me").token(&site.customer(ann.user)).send().await.is(200);
    assert_eq!((&me["name"], &me["phone"]), (&json!("Ann"), &Value::Null));

    ann.open(&path(&runner(&site, 1, json!({})).await, "/products", "")).await;
    ann.submit("/orders", &[]).await;
    ann.browser.shows("autocomplete=\"tel\">");
    let order = ann.browser.path.clone();
    let without_phone: Vec<_> = BERLIN.into_iter().filter(|(name, _)| *name != "phone").collect();
    ann.submit(&format!("{order}/address"), &without_phone).await;
    ann.submit(&format!("{order}/payments"), &[]).await;
    Mail(ann.mails().await).says(&["is paid", "Torstr. 1"]).lacks(&["Phone:"]);
    let parcels = crate::files::table(&site, "parcels?reason=courier").await;
    assert_eq!((&parcels[0]["recipient"], &parcels[0]["phone"]), (&json!("Ann"), &json!("")));
}
