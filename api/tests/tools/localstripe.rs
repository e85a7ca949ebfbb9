//! Paying with `localstripe` from `PyPI`, a stand-in for Stripe that others wrote.
//! `localstripe_server.py` lists what it had to be taught.

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::install::install;
use crate::provider::stripe::WEBHOOK_SECRET;
use crate::site::parse;
use crate::support::shop::{Buyer, PRICE, Shop, won};

const SERVER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/tools/localstripe_server.py");

/// The address of a running `localstripe`.
struct LocalStripe(String);

impl LocalStripe {
    /// Sends a request such as `GET /v1/refunds`, which must succeed.
    async fn send(&self, line: &str, form: &str) -> Value {
        let request = format!(
            "{line} HTTP/1.0\r\nauthorization: Bearer sk_test_1\r\ncontent-length: {}\r\n\
             content-type: application/x-www-form-urlencoded\r\n\r\n{form}",
            form.len()
        );
        let mut stream = TcpStream::connect(&self.0).await.unwrap();
        let mut bytes = Vec::new();
        stream.write_all(request.as_bytes()).await.unwrap();
        stream.read_to_end(&mut bytes).await.unwrap();
        let reply = parse(&bytes);
        assert_eq!(reply.status, 200, "{line}: {}", String::from_utf8_lossy(&reply.body));
        serde_json::from_slice(&reply.body).unwrap_or_default()
    }

    /// A new buyer who has typed in a card that works.
    async fn authorized<'s>(&self, shop: &'s Shop) -> Buyer<'s> {
        let mut buyer = shop.buyer().await;
        buyer.choose("stripe").await.is(201);
        let intent = format!("POST /v1/payment_intents/{}", buyer.reference);
        self.send(&intent, "payment_method=pm_card_visa").await;
        assert_eq!(self.send(&format!("{intent}/confirm"), "").await["status"], "requires_capture");
        buyer
    }

    async fn intent(&self, buyer: &Buyer<'_>) -> Value {
        self.send(&format!("GET /v1/payment_intents/{}", buyer.reference), "").await
    }
}

#[tokio::test]
async fn payments_are_captured_refunded_and_voided_against_the_localstripe_emulator() {
    let here = tempfile::tempdir().unwrap();
    let python = here.path().join("venv/bin/python");
    let pip = "env venv/bin/python -m pip install --quiet --no-compile localstripe==1.15.10";
    for line in ["python3 -m venv venv", pip] {
        install(here.path(), line, "python3 and python3-venv");
    }
    // The server exits when its standard input is closed, even if this test fails.
    let mut command = Command::new(python);
    let command = command.arg(SERVER).current_dir(here.path());
    let mut server = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let port = BufReader::new(server.stdout.take().unwrap()).lines().next().expect("its port");
    let stripe = LocalStripe(format!("127.0.0.1:{}", port.unwrap()));
    let url = format!("http://{}", stripe.0).parse().unwrap();
    let shop = Shop::in_real_time(|options| options.stripe.url = url).await;
    let hook =
        format!("url=http://{}/v1/webhooks/stripe&secret={WEBHOOK_SECRET}", shop.site.address());

    let paid = stripe.authorized(&shop).await;
    assert_eq!(paid.confirm().await.is(200)["status"], "paid");
    let intent = stripe.intent(&paid).await;
    assert_eq!((&intent["status"], &intent["amount"]), (&json!("succeeded"), &json!(PRICE)));
    paid.cancel().await;
    paid.becomes(&json!({ "status": "refunded", "refunded": won(PRICE), "review": null })).await;
    assert_eq!(stripe.intent(&paid).await["latest_charge"]["amount_refunded"], PRICE);

    let canceled = stripe.authorized(&shop).await;
    canceled.cancel().await;
    shop.idle().await;
    assert_eq!(stripe.intent(&canceled).await["status"], "canceled");

    let partial = stripe.authorized(&shop).await;
    partial.confirm().await.is(200);
    let form = format!("payment_intent={}&amount=4000", partial.reference);
    stripe.send("POST /v1/refunds", &form).await;
    partial.staff_payment("/lookups").await.is(201);
    partial.becomes(&json!({ "refunded": won(4_000), "review": "refunded_at_provider" })).await;

    // Only its signed webhook tells the shop of a capture in the dashboard.
    stripe.send("POST /_config/webhooks/shop", &hook).await;
    let unheard = stripe.authorized(&shop).await;
    stripe.send(&format!("POST /v1/payment_intents/{}/capture", unheard.reference), "").await;
    unheard.becomes(&json!({ "status": "paid" })).await;

    drop(server.stdin.take());
    server.wait().unwrap();
}
