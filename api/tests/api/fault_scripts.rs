//! Tests that money and stock add up whatever the payment providers do. Each buyer's provider calls
//! follow a different script of faults.

use std::fmt::Write as _;
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::View as _;
use firstcome_domain::id::SaleId;
use firstcome_domain::order::{Order, PaymentStatus, Status};
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_services::payment::{PaymentOptions, Providers, attempt_of};
use firstcome_storage::query::{Direction, OrderFilter};
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use crate::buying::path;
use crate::clock::{advance, hurry};
use crate::provider::stripe::{Stripe, intent_of};
use crate::provider::toss::Toss;
use crate::provider::{Fault, Operation, Provider};
use crate::reconciliation::{morning, reconcile, report, seconds, text};
use crate::site::{Reply, Site};

/// The faults to choose from. `Late` is listed several times, because it is the hardest to handle.
const FAULTS: [Fault; 12] = [
    Fault::Delay(20),
    Fault::DropBefore,
    Fault::DropAfter,
    Fault::Late(5),
    Fault::Late(1_500),
    Fault::Late(1_500),
    Fault::FailBefore,
    Fault::FailAfter,
    Fault::TooMany,
    Fault::Malformed,
    Fault::WrongAmount,
    Fault::Decline,
];
const OPERATIONS: [Operation; 5] =
    [Operation::Create, Operation::Confirm, Operation::Look, Operation::Void, Operation::Refund];

/// What one buyer does, and what goes wrong with the calls about their payment.
struct Script {
    provider: &'static str,
    faults: Vec<(Operation, usize, Fault)>,
    /// How often they try to pay.
    attempts: u32,
    cancels: bool,
}

impl Script {
    fn new(random: &mut StdRng) -> Self {
        let mut faults = Vec::new();
        for operation in OPERATIONS {
            for (nth, odds) in [(0, 2), (1, 3), (2, 4)] {
                if random.random_ratio(1, odds) {
                    faults.push((operation, nth, *FAULTS.choose(random).unwrap()));
                }
            }
        }
        Self {
            provider: ["toss", "stripe"].choose(random).unwrap(),
            faults,
            attempts: random.random_range(0..4),
            cancels: random.random_ratio(1, 4),
        }
    }
}

struct Shop {
    site: Site,
    toss: Provider<Toss>,
    stripe: Provider<Stripe>,
    sale: Value,
}

impl Shop {
    /// Runs one buyer's script. Returns the payment's id, or `None` if the sale was sold out.
    async fn play(&self, buyer: u128, script: &Script) -> Option<String> {
        let ordered = self.site.order(buyer, "order", &self.sale, 1).send().await;
        if ordered.status == 409 {
            return None;
        }
        let order = ordered.is(201);
        let payment = order["id"].as_str().unwrap().replace("ord_", "pay_");
        for (operation, nth, fault) in &script.faults {
            match script.provider {
                "toss" => self.toss.fails_for(&payment, *operation, *nth, *fault),
                _ => self.stripe.fails_for(&payment, *operation, *nth, *fault),
            }
        }
        for attempt in 0..script.attempts {
            if self.pay(buyer, &order, script.provider, attempt).await.status == 200 {
                break;
            }
        }
        if script.cancels {
            let path = path(&order, "/v1/orders", "/cancellations");
            self.ask(buyer, &path, "cancel", &json!({})).await;
        }
        Some(payment)
    }

    async fn pay(&self, buyer: u128, order: &Value, provider: &str, attempt: u32) -> Reply {
        let choice = json!({ "provider": provider });
        let path = path(order, "/v1/orders", "/payments");
        let chosen = self.ask(buyer, &path, &format!("choose{attempt}"), &choice).await;
        if chosen.status != 201 {
            return chosen;
        }
        let payment = chosen.json();
        let checkout = &payment["checkout"];
        let amount = &payment["amount"]["amount"];
        let mut body = json!({ "amount": amount });
        if let Some(order_id) = checkout["provider_order_id"].as_str() {
            body["payment_key"] = self.toss.authenticate(order_id, amount.as_i64().unwrap()).into();
            body["provider_order_id"] = order_id.into();
        }
        if let Some(secret) = checkout["client_secret"].as_str() {
            self.stripe.books(|books| books.authorize(intent_of(secret)));
        }
        let path = crate::buying::path(&payment, "/v1/payments", "/confirmations");
        self.ask(buyer, &path, &format!("pay{attempt}"), &body).await
    }

    /// Sends a request, and retries it with the same idempotency key while the status is 5xx.
    async fn ask(&self, buyer: u128, path: &str, key: &str, body: &Value) -> Reply {
        loop {
            let ask = self.site.post(path).token(&self.site.customer(buyer)).key(key);
            let reply = ask.json(body).send().await;
            if reply.status < 500 {
                return reply;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Expires the unconfirmed Toss payments of orders that have ended. The real Toss expires a
    /// payment after 10 minutes, and the shop waits for that before it gives up an attempt. The
    /// stand-in's clock is stopped, so it would never do so by itself.
    fn expire_at_toss(&self) {
        let has_ended = |order_id: &str| {
            let (payment, _) = attempt_of(order_id).unwrap();
            let order = self.site.node.read(|rows| rows.get::<Order>(payment.order())).unwrap();
            order.unwrap().status.is_terminal()
        };
        self.toss.books(|books| {
            let open = books.payments.iter().filter(|(_, it)| it.status == "IN_PROGRESS");
            let over = open.filter(|(_, it)| has_ended(&it.order_id)).map(|(key, _)| key.clone());
            for key in over.collect::<Vec<_>>() {
                books.set_status(&key, "EXPIRED");
            }
        });
    }

    /// Lets time pass until nothing is left to do.
    async fn rest(&self) {
        let wait = async {
            loop {
                let effects =
                    self.site.node.read(|rows| rows.effects(None, Direction::Ascending, None, 1));
                let all = self.orders();
                let is_open = |order: &&Arc<Order>| order.status == Status::PaymentPending;
                let is_asked = !effects.unwrap().items.is_empty();
                let is_at_rest = self.toss.running() + self.stripe.running() == 0;
                if is_at_rest && !is_asked && !all.iter().any(|order| is_open(&order)) {
                    return;
                }
                advance(&self.site, 600).await;
                self.expire_at_toss();
            }
        };
        let waited = tokio::time::timeout(Duration::from_mins(5), wait).await;
        let left =
            self.site.node.read(|rows| rows.effects(None, Direction::Ascending, None, 10).items);
        waited.unwrap_or_else(|_| panic!("still to do: {left:#?}"));
    }

    fn orders(&self) -> Vec<Arc<Order>> {
        let mut all = Vec::new();
        let mut after = None;
        loop {
            let read = |rows: &firstcome_storage::query::ReadView| {
                rows.orders(OrderFilter::default(), Direction::Ascending, after, 500)
            };
            let page = self.site.node.read(read).unwrap();
            all.extend(page.items);
            after = page.next;
            if after.is_none() {
                return all;
            }
        }
    }

    /// Returns how much money the providers hold for a payment, whether authorized or captured.
    fn kept(&self, payment: &str) -> i64 {
        let at_toss = self.toss.books(|books| {
            let all = books.payments.values().filter(|it| it.order_id.starts_with(payment));
            let taken = all.filter(|it| matches!(it.status, "DONE" | "PARTIAL_CANCELED"));
            taken.map(|it| it.balance).sum::<i64>()
        });
        let at_stripe = self.stripe.books(|books| {
            let all = books.intents.iter().filter(|(_, it)| it.payment == payment);
            let kept = all.map(|(id, it)| match it.status {
                "requires_capture" => 1,
                _ => it.received - books.refunded(id),
            });
            kept.sum::<i64>()
        });
        at_toss + at_stripe
    }
}

#[tokio::test]
async fn money_and_stock_stay_consistent_under_random_provider_faults() {
    let scripts = std::env::var("PROPTEST_CASES").map_or(256_u32, |count| count.parse().unwrap());
    let toss = Provider::toss().await;
    let stripe = Provider::stripe().await;
    let options = PaymentOptions { stripe: stripe.options().stripe, ..toss.options() };
    let payments = Providers::new(&options).unwrap().pausing(Duration::from_millis(20));
    let (site, day) = morning(payments).await;
    toss.stop_clock(seconds(day));
    stripe.stop_clock(seconds(day));
    // Not enough for everybody, so that units that come back are sold again.
    let units = u64::from(scripts) * 3 / 4;
    let sale = site.sale(units, 1).await;
    let shop = Shop { site, toss, stripe, sale };

    let mut played = Vec::new();
    let play_all = async {
        let play = |seed: u32| {
            let shop = &shop;
            async move {
                let script = Script::new(&mut StdRng::seed_from_u64(seed.into()));
                (seed, shop.play(u128::from(seed) + 1, &script).await, script)
            }
        };
        let mut seeds = 0..scripts;
        let mut playing: FuturesUnordered<_> = seeds.by_ref().take(32).map(play).collect();
        while let Some(done) = playing.next().await {
            played.push(done);
            playing.extend(seeds.next().map(play));
        }
    };
    let expire = async {
        loop {
            tokio::time::sleep(Duration::from_millis(200)).await;
            shop.expire_at_toss();
        }
    };
    tokio::select! {
        () = hurry(&shop.site) => {}
        () = expire => {}
        ended = tokio::time::timeout(Duration::from_mins(5), play_all) => {
            let mut stuck = shop.orders();
            stuck.retain(|order| order.payment.status == PaymentStatus::Confirming);
            assert!(ended.is_ok(), "a buyer has no answer: {stuck:#?}");
        }
    }
    shop.rest().await;
    // Reconciliation finds money that was captured after the shop stopped polling for it.
    shop.toss.works();
    shop.stripe.works();
    for provider in ["toss", "stripe"] {
        reconcile(&shop.site, &text(day), provider).send().await.is(201);
    }
    report(&shop.site, day).await;
    shop.rest().await;

    let mut wrong = String::new();
    let orders = shop.orders();
    for order in &orders {
        let payment = order.payment_id().to_string();
        let is_paid = order.payment.status == PaymentStatus::Paid;
        let kept = shop.kept(&payment);
        let due = if is_paid { order.total } else { 0 };
        if kept != due {
            let (seed, _, script) =
                played.iter().find(|(_, it, _)| it.as_ref() == Some(&payment)).unwrap();
            let what = (script.provider, &script.faults, script.attempts, script.cancels);
            writeln!(wrong, "seed {seed}: kept {kept}, due {due}; {what:?}; {order:?}").unwrap();
        }
    }
    assert_eq!(wrong, "");
    let sold = orders.iter().filter(|it| it.payment.status == PaymentStatus::Paid).count();
    let sale: SaleId = shop.sale["id"].as_str().unwrap().parse().unwrap();
    let pool = shop.site.node.read(|rows| rows.get::<Pool>(PoolId::Sale(sale))).unwrap().unwrap();
    let balances = pool.balances;
    assert_eq!((balances.held, balances.sold), (0, u64::try_from(sold).unwrap()));
    assert_eq!(balances.stocked(), units);
    assert!(sold > 0, "somebody paid");
}
