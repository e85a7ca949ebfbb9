//! Reconciliation reports, when a payment provider's records have changed without the shop's
//! knowledge.

use std::collections::BTreeMap;
use std::sync::Arc;

use firstcome_api::ApiOptions;
use firstcome_domain::reconciliation::Reconciliation;
use firstcome_services::payment::Providers;
use serde_json::{Value, json};

use crate::clock::advance;
use crate::provider::toss::Toss;
use crate::provider::{Fault, Operation, Provider};
use crate::site::Site;
pub(crate) use crate::support::days::{LIST, next_morning, reconcile, report, text};
use crate::toss::{becomes, cancel, choose, pay, read};

/// Starts a shop at the beginning of a day, so that the test does not cross midnight. Also returns
/// the day.
pub(crate) async fn morning(payments: Providers) -> (Site, u32) {
    let payments = Arc::new(payments);
    let options = ApiOptions { payments, test_clock: true, ..ApiOptions::default() };
    let site = Site::start_with(options).await;
    let day = next_morning(&site).await;
    (site, day)
}

/// When a day begins, in seconds since 1970.
pub(crate) fn seconds(day: u32) -> i64 {
    Reconciliation::start_of(day).get() / 1000
}

/// Returns a report's findings by payment id: the kind of difference, and the provider's amount.
pub(crate) fn findings(report: &Value) -> BTreeMap<&str, (&str, Option<i64>)> {
    let findings = report["findings"].as_array().unwrap().iter();
    let found = findings.map(|it| {
        let payment = it["payment_id"].as_str();
        let difference = it["difference"].as_str();
        (payment.unwrap(), (difference.unwrap(), it["provider_amount"]["amount"].as_i64()))
    });
    found.collect()
}

/// The key of the payment at Toss.
pub(crate) fn key_of(toss: &Toss, payment: &Value) -> String {
    let id = payment["id"].as_str().unwrap();
    toss.payments.iter().find(|(_, it)| it.order_id.starts_with(id)).unwrap().0.clone()
}

#[tokio::test]
async fn reconciliation_detects_every_kind_of_difference_between_provider_and_orders() {
    let toss = Provider::toss().await;
    let (site, day) = morning(Providers::new(&toss.options()).unwrap()).await;
    toss.follow_clock(&site);
    let sale = site.sale(10, 10).await;
    let mut orders = Vec::new();
    for n in 0..7 {
        let order = site.order(1, &format!("o{n}"), &sale, 1).send().await.is(201);
        let payment = choose(&site, &order, &format!("c{n}")).await;
        // A customer must pay before ordering again. The last order stays unpaid.
        if n < 6 {
            pay(&site, &toss, &payment, &format!("p{n}")).await.is(200);
        }
        orders.push((order, payment));
    }
    let payments: Vec<_> = orders.iter().map(|(_, payment)| payment).collect();
    let [fine, gone, more, returned, refunded, back, unheard] = payments[..] else { panic!() };
    for order in [&orders[4].0, &orders[5].0] {
        let cancel = site.post(&crate::buying::path(order, "/v1/orders", "/cancellations"));
        cancel.token(&site.customer(1)).key(order["id"].as_str().unwrap()).send().await.is(201);
    }
    becomes(&site, refunded, "refunded").await;
    becomes(&site, back, "refunded").await;
    let id = |payment: &Value| payment["id"].as_str().unwrap().to_owned();
    let foreign = id(fine).replace("pay_0", "pay_1");
    toss.books(|books| {
        for order_id in [format!("{}-1", id(unheard)), format!("{foreign}-1"), "invoice-7".into()] {
            books.charge(&order_id, 15_000);
        }
        // Toss has this money under another key than the shop recorded. It must not be refunded as
        // a duplicate payment.
        let key = key_of(books, gone);
        books.charge(&format!("{}-1", id(gone)), 15_000);
        books.payments.remove(&key);
        books.transactions.retain(|it| it["paymentKey"] != key);
        let key = key_of(books, more);
        let changed = books.payments.get_mut(&key).unwrap();
        (changed.total, changed.balance) = (15_001, 15_001);
        let moved = books.transactions.iter_mut().find(|it| it["paymentKey"] == key).unwrap();
        moved["amount"] = 15_001.into();
        books.cancel(&key_of(books, returned), 15_000, "In the dashboard");
        let key = key_of(books, back);
        let changed = books.payments.get_mut(&key).unwrap();
        (changed.status, changed.balance) = ("DONE", 15_000);
        changed.cancels.clear();
    });

    let asked = reconcile(&site, &text(day), "toss").send().await.is(201);
    assert_eq!((&asked["day"], &asked["report"]), (&json!(text(day)), &Value::Null));
    let found = report(&site, day).await;
    let expected = [
        (id(unheard), "capture_missing_here", Some(15_000)),
        (id(gone), "capture_missing_there", None),
        (id(more), "amount_differs", Some(15_001)),
        (id(returned), "refunded_there", Some(0)),
        (id(back), "refund_missing_there", Some(15_000)),
        (foreign, "unknown_order", Some(15_000)),
    ];
    let expected: BTreeMap<_, _> =
        expected.iter().map(|(id, what, amount)| (id.as_str(), (*what, *amount))).collect();
    assert_eq!(findings(&found), expected);
    assert_eq!((&found["compared"], &found["more_findings"]), (&json!(9), &json!(0)));
    assert_eq!(read(&site, gone).await["captures"].as_array().unwrap().len(), 1);
    // The capture that only Toss knew about is now recorded, and no longer a finding.
    assert_eq!(read(&site, unheard).await["status"], "paid");
    reconcile(&site, &text(day), "toss").send().await.is(201);
    let found = report(&site, day).await;
    // The refund made in Toss's dashboard is resolved too.
    assert_eq!(findings(&found).len(), expected.len() - 2);
}

#[tokio::test]
async fn each_day_is_reconciled_automatically_an_hour_after_it_ends() {
    let stripe = Provider::stripe().await;
    let (site, day) = morning(Providers::new(&stripe.options()).unwrap()).await;
    stripe.follow_clock(&site);
    // The stand-in lists two items per page. The first request for the second page fails.
    stripe.fails(Operation::List, 1, Fault::DropAfter);
    let sale = site.sale(10, 10).await;
    for n in 0..5 {
        let order = site.order(1, &format!("o{n}"), &sale, 1).send().await.is(201);
        let payment = crate::stripe::choose(&site, &order, &format!("c{n}")).await.is(201);
        stripe.authorize(crate::stripe::secret_of(&payment));
        crate::stripe::confirm(&site, &payment, &format!("p{n}")).await.is(200);
        if n == 0 {
            cancel(&site, &order).await;
            becomes(&site, &payment, "refunded").await;
        }
    }
    let lost = stripe.books(|books| {
        let (id, lost) = books.intents.iter().find(|(id, _)| books.refunded(id) == 0).unwrap();
        let id = id.clone();
        let payment = lost.payment.clone();
        books.refund_in_dashboard(&id, 15_000);
        payment
    });
    advance(&site, 24 * 60 * 60).await;
    // Request two reports, one after the other. When the second is done, so is every automatic
    // reconciliation that was due at the time of the first.
    for _ in 0..2 {
        reconcile(&site, &text(day + 1), "stripe").send().await.is(201);
        report(&site, day + 1).await;
    }
    let page = site.get(&format!("{LIST}?day={}", text(day))).token(&site.admin()).send().await;
    assert_eq!(page.is(200)["data"], json!([]), "the day is not settled yet");
    advance(&site, 60 * 60).await;
    let found = report(&site, day).await;
    assert_eq!(findings(&found), BTreeMap::from([(lost.as_str(), ("refunded_there", Some(0)))]));
    assert_eq!(found["compared"], 5);
}

#[tokio::test]
async fn a_reconciliation_request_with_an_invalid_day_or_provider_is_refused() {
    let toss = Provider::toss().await;
    let (site, day) = morning(Providers::new(&toss.options()).unwrap()).await;
    for (day, provider, pointer) in [
        ("2026-02-30", "toss", "/day"),
        ("2026-2-3", "toss", "/day"),
        ("yesterday", "toss", "/day"),
        ("1969-12-31", "toss", "/day"),
        (text(day + 1).as_str(), "toss", "/day"),
        (text(day).as_str(), "sandbox", "/provider"),
        (text(day).as_str(), "stripe", "/provider"),
        (text(day).as_str(), "", "/provider"),
    ] {
        let refused = reconcile(&site, day, provider).send().await;
        let problem = refused.is_problem(422, "validation_failed");
        assert_eq!(problem["errors"][0]["pointer"], pointer, "{day} {provider}");
    }
    let page = site.get(&format!("{LIST}?day=today")).token(&site.admin()).send().await;
    page.is_problem(422, "validation_failed");
    let page = site.get(LIST).token(&site.operator()).send().await.is(200);
    assert_eq!(page["data"], json!([]));
    let ask = site.post(LIST).token(&site.operator());
    let ask = ask.json(&json!({ "day": text(day), "provider": "toss" }));
    ask.send().await.is_problem(403, "permission_denied");
}
