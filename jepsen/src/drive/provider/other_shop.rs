//! A mock of an external shop that takes the seller's payments, which nodes reach through the
//! bridge API. Until it is healed, it drops, delays and repeats requests. Its buyers pay at random
//! times, even for an order that was closed while they had the payment form open.

use std::collections::BTreeMap;
use std::io::{BufReader, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use aws_lc_rs::hmac;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use crate::drive::http_client::HttpClient;
use crate::record::payment::Charge;
use crate::seed::Seed;

const SECRET: [u8; 24] = [7; 24];
/// The longest time that a buyer takes to pay.
const PAY_WITHIN_MS: u64 = 12_000;

/// A shop that runs until this process ends.
#[derive(Clone, Debug)]
pub struct OtherShop {
    address: SocketAddr,
    books: Arc<Mutex<Books>>,
}

#[derive(Debug)]
struct Books {
    /// The orders, by payment id and link number.
    orders: BTreeMap<(String, u64), Order>,
    seed: Seed,
    is_healed: bool,
}

#[derive(Debug)]
struct Order {
    state: &'static str,
    total: Value,
    pays_at: Option<Instant>,
    is_flagged: bool,
    /// Whether a webhook about its payment must still be delivered.
    is_webhook_due: bool,
}

impl OtherShop {
    /// Starts the mock shop on a free loopback port. `seed` determines its faults and payments.
    pub fn start(seed: Seed) -> anyhow::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let books = Books { orders: BTreeMap::new(), seed, is_healed: false };
        let shop = Self { address: listener.local_addr()?, books: Arc::new(books.into()) };
        let served = shop.clone();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let shop = served.clone();
                thread::spawn(move || shop.serve(stream).unwrap_or_default());
            }
        });
        Ok(shop)
    }

    /// Writes the bridge's secret to `dir`, and returns the settings that connect a node to this
    /// shop.
    pub fn settings(&self, dir: &Path) -> anyhow::Result<Vec<String>> {
        let place = dir.join("bridge.key");
        let mut file =
            std::fs::File::options().write(true).create_new(true).mode(0o600).open(&place)?;
        write!(file, "whsec_{}", STANDARD.encode(SECRET))?;
        let own = [
            format!("url=http://{}/", self.address),
            format!("secret_file={}", place.display()),
            "kind=bridge".into(),
            "rate=0".into(),
            "concurrency=64".into(),
        ];
        let own = own.into_iter().map(|it| format!("payments.external.{it}"));
        Ok(own.chain(["webhooks.private_networks=127.0.0.0/8".to_owned()]).collect())
    }

    /// Spawns a thread that marks orders as paid when they are due, and sends each payment's
    /// webhook to `nodes` in turn until one accepts it.
    pub fn take_payments(&self, nodes: Vec<SocketAddr>) {
        let shop = self.clone();
        thread::spawn(move || {
            let mut client = HttpClient::new(Duration::from_secs(1));
            for node in nodes.iter().cycle() {
                thread::sleep(Duration::from_millis(50));
                let news = shop.books().pay();
                for key in news {
                    if !client.exchange(*node, &webhook(&key.0)).is_ok_and(|it| it.0.status == 200)
                    {
                        break;
                    }
                    let mut books = shop.books();
                    let is_told_twice = !books.is_healed && books.seed.below(5) == 0;
                    books.orders.entry(key).and_modify(|it| it.is_webhook_due = is_told_twice);
                }
            }
        });
    }

    /// Stops injecting faults. Returns whether all planned payments are made and their webhooks
    /// delivered.
    pub fn heal(&self) -> bool {
        let mut books = self.books();
        books.is_healed = true;
        books.orders.values().all(|it| it.pays_at.is_none() && !it.is_webhook_due)
    }

    /// Returns a charge for each paid order. A flagged order counts as refunded, since it is not
    /// shipped.
    pub fn charges(&self) -> Vec<Charge> {
        let charge = |((payment, link), order): (&(String, u64), &Order)| {
            let taken = order.total["amount"].as_u64().unwrap_or_default();
            let refunds = Vec::from_iter(order.is_flagged.then_some(taken));
            Charge {
                attempt: format!("{payment}-{link}"),
                taken,
                declined: false,
                refunds,
                failed_refunds: Vec::new(),
            }
        };
        self.books().orders.iter().filter(|it| it.1.state == "paid").map(charge).collect()
    }

    fn books(&self) -> MutexGuard<'_, Books> {
        self.books.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Serves one bridge request. Until the shop is healed, it may drop, delay or repeat the
    /// request, or drop or delay the response.
    fn serve(&self, stream: TcpStream) -> std::io::Result<()> {
        let mut reader = BufReader::new(stream);
        let Some(request) = super::read(&mut reader)? else { return Ok(()) };
        let fault = Some(self.books()).filter(|it| !it.is_healed).map(|mut it| it.seed.below(25));
        let late = || thread::sleep(Duration::from_millis(700));
        match fault {
            Some(0) => return Ok(()),
            Some(1) => late(),
            Some(2) => drop(self.books().answer(&request.body)),
            _ => {}
        }
        let body = self.books().answer(&request.body).to_string();
        match fault {
            Some(3) => return Ok(()),
            Some(4) => late(),
            _ => {}
        }
        write!(
            reader.get_mut(),
            "HTTP/1.1 200 -\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        )
    }
}

impl Books {
    /// Applies a bridge request (such as `open`, `close` or `flag`), and returns the order's state.
    fn answer(&mut self, ask: &Value) -> Value {
        let key = (
            ask["payment_id"].as_str().unwrap_or_default().to_owned(),
            ask["link"].as_u64().unwrap_or_default(),
        );
        if ask["action"] == "open" {
            let wait = Duration::from_millis(self.seed.below(PAY_WITHIN_MS));
            let pays_at = (self.seed.below(3) > 0).then(|| Instant::now() + wait);
            self.orders.entry(key.clone()).or_insert_with(|| Order {
                state: "open",
                total: ask["total"].clone(),
                pays_at,
                is_flagged: false,
                is_webhook_due: false,
            });
        }
        let Some(order) = self.orders.get_mut(&key) else { return json!({"state": "closed"}) };
        if ask["action"] == "close" && order.state == "open" {
            order.state = "closed";
        }
        order.is_flagged |= ask["action"] == "flag";
        json!({"state": order.state, "url": "https://shop.example/pay", "number": key.1, "total": order.total})
    }

    /// Marks the orders that are due as paid. Returns the payment id and link number of each order
    /// whose webhook is undelivered.
    fn pay(&mut self) -> Vec<(String, u64)> {
        for order in self.orders.values_mut() {
            if order.pays_at.take_if(|at| *at <= Instant::now()).is_some() {
                (order.state, order.is_webhook_due) = ("paid", true);
            }
        }
        self.orders.iter().filter(|it| it.1.is_webhook_due).map(|it| it.0.clone()).collect()
    }
}

/// Builds the signed HTTP request that tells a node that the payment with this id has changed.
fn webhook(payment: &str) -> Vec<u8> {
    let body = json!({"payment_id": payment}).to_string();
    let at = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let signature = STANDARD.encode(hmac::sign(
        &hmac::Key::new(hmac::HMAC_SHA256, &SECRET),
        format!("1.{at}.{body}").as_bytes(),
    ));
    let head = "POST /v1/webhooks/external HTTP/1.1\r\nhost: shop\r\ncontent-type: application/json\r\nwebhook-id: 1";
    format!("{head}\r\nwebhook-timestamp: {at}\r\nwebhook-signature: v1,{signature}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).into()
}
