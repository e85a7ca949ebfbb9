//! A stand-in for WooCommerce's REST API, on loopback. It follows what WooCommerce 11 was seen to do, and
//! not our driver: it sells what it is asked to, cancels what is paid, and makes an order twice.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde_json::{Value, json};

/// An application password with its user.
pub const LOGIN: &str = "ann:abcd EFGH 1234";
const AUTHORIZATION: &str = "Basic YW5uOmFiY2QgRUZHSCAxMjM0";

/// What goes wrong with a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fault {
    /// Nothing.
    None,
    /// A proxy answers with this status and a page.
    Page(u16),
    /// It is carried out, and never answered.
    Lost,
    /// It is carried out twice.
    Twice,
    /// It is carried out after this many milliseconds.
    Late(u64),
}

/// The shop's database.
#[derive(Default, Debug)]
pub struct Books {
    /// Products and variations.
    pub products: Vec<Value>,
    /// An order's id is its position plus 1. A deleted one is `null`.
    pub orders: Vec<Value>,
    /// The tax that it adds.
    pub tax_basis_points: u32,
    /// The shop's own currency.
    pub currency: String,
    /// The password was revoked.
    pub refuses_key: bool,
    /// The faults of requests, in turn and over and over.
    pub faults: Vec<Fault>,
    /// The order that a gateway pays just before the next change of a status.
    pub pays_before_update: Option<usize>,
    /// The most orders of one payment that could be paid at one time, among those whose page was opened.
    pub most_payable: usize,
    requests: usize,
}

/// The running stand-in.
#[derive(Clone, Debug)]
pub struct WooCommerce {
    /// The shop's address.
    pub url: String,
    books: Arc<Mutex<Books>>,
}

impl WooCommerce {
    /// Starts an empty shop in euros. It runs until the process ends.
    pub fn start() -> std::io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let books = Books { currency: "EUR".into(), ..Books::default() };
        let shop = Self {
            url: format!("http://{}/shop", listener.local_addr()?),
            books: Arc::new(books.into()),
        };
        let served = shop.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let shop = served.clone();
                std::thread::spawn(move || shop.serve(&stream));
            }
        });
        Ok(shop)
    }

    /// Its database, which staff and buyers change.
    pub fn books(&self) -> MutexGuard<'_, Books> {
        self.books.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn serve(&self, mut stream: &TcpStream) -> Option<()> {
        let mut reader = BufReader::new(stream);
        let head: Vec<_> =
            reader.by_ref().lines().map_while(Result::ok).take_while(|it| !it.is_empty()).collect();
        let header = |name: &str| {
            head.iter()
                .find_map(|it| it.split_once(": ").filter(|it| it.0.eq_ignore_ascii_case(name)))
                .map(|it| it.1)
        };
        let mut body =
            vec![0; header("content-length").and_then(|it| it.parse().ok()).unwrap_or(0)];
        reader.read_exact(&mut body).ok()?;
        let body = serde_json::from_slice(&body).unwrap_or_default();
        let (method, target) = head.first()?.rsplit_once(' ')?.0.split_once(' ')?;
        let fault = self.books().next_fault();
        let handle = || {
            let mut books = self.books();
            if books.refuses_key || header("authorization") != Some(AUTHORIZATION) {
                return error(401, "woocommerce_rest_cannot_view");
            }
            books.handle(&self.url, method, target, &body)
        };
        match fault {
            Fault::Late(ms) => std::thread::sleep(Duration::from_millis(ms)),
            Fault::Twice | Fault::Lost => drop(handle()),
            Fault::None | Fault::Page(_) => {}
        }
        let (status, text) = match fault {
            Fault::Lost => return None,
            Fault::Page(status) => (status, "<h1>Sorry</h1>".to_owned()),
            _ => Some(handle()).map(|(status, body)| (status, body.to_string()))?,
        };
        write!(
            stream,
            "HTTP/1.1 {status} -\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{text}",
            text.len()
        )
        .ok()
    }
}

fn error(status: u16, code: &str) -> (u16, Value) {
    (status, json!({ "code": code, "data": { "status": status } }))
}

fn now() -> String {
    jiff::Timestamp::now().strftime("%Y-%m-%dT%H:%M:%S").to_string()
}

impl Books {
    /// Adds a private product, and returns its id.
    pub fn add(&mut self, sku: &str, stock: i64) -> usize {
        let id = 5_000 + self.products.len();
        self.products.push(json!({ "id": id, "parent_id": 0, "sku": sku, "status": "private", "stock_quantity": stock }));
        id
    }

    /// Sets the status of an order, whatever it was.
    pub fn set(&mut self, id: usize, status: &str) {
        let order = &mut self.orders[id - 1];
        (order["status"], order["date_modified_gmt"]) = (status.into(), now().into());
    }

    /// A buyer opens the pay page of a link. Returns the order's id if the page has its form.
    pub fn open(&mut self, url: &str) -> Option<usize> {
        let at = self.orders.iter().position(|it| it["payment_url"] == url)?;
        self.orders[at]["was_opened"] = true.into();
        let payment = |order: &Value| {
            order["created_via"]
                .as_str()
                .and_then(|it| it.rsplit_once(':'))
                .map(|it| it.0.to_owned())
        };
        let is_payable =
            |order: &Value| order["status"] == "pending" || order["status"] == "failed";
        let same = self.orders.iter().filter(|it| {
            it["was_opened"] == true && is_payable(it) && payment(it) == payment(&self.orders[at])
        });
        self.most_payable = self.most_payable.max(same.count());
        is_payable(&self.orders[at]).then_some(at + 1)
    }

    /// The gateway reports the money of a form that was sent. That revives a canceled order, and ignores stock.
    pub fn pay(&mut self, id: usize) {
        self.set(id, "processing");
        self.orders[id - 1]["date_paid"] = now().into();
    }

    /// The orders that the warehouse would ship.
    pub fn to_ship(&self) -> impl Iterator<Item = &Value> {
        self.orders.iter().filter(|it| it["status"] == "processing" || it["status"] == "completed")
    }

    fn next_fault(&mut self) -> Fault {
        self.requests += 1;
        self.requests.checked_rem(self.faults.len()).map_or(Fault::None, |at| self.faults[at])
    }

    fn handle(&mut self, url: &str, method: &str, target: &str, body: &Value) -> (u16, Value) {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let query: BTreeMap<_, _> = form_urlencoded::parse(query.as_bytes()).into_owned().collect();
        let path: Vec<_> =
            path.strip_prefix("/shop/wp-json/wc/v3/").unwrap_or_default().split('/').collect();
        let id: usize = path.get(1).and_then(|it| it.parse().ok()).unwrap_or(0);
        let exists =
            id.checked_sub(1).and_then(|at| self.orders.get(at)).is_some_and(Value::is_object);
        match (method, &path[..]) {
            ("GET", ["settings", "general", "woocommerce_currency"]) => {
                (200, json!({ "value": self.currency }))
            }
            ("GET", ["products"]) => {
                let is_asked = |it: &&Value| {
                    query.get("sku").is_none_or(|all| {
                        all.is_empty() || all.split(',').any(|sku| it["sku"] == sku)
                    })
                };
                (200, self.products.iter().filter(is_asked).cloned().collect())
            }
            ("GET", ["products", _]) => self.products.iter().find(|it| it["id"] == id).map_or_else(
                || error(404, "woocommerce_rest_product_invalid_id"),
                |it| (200, it.clone()),
            ),
            ("GET", ["orders"]) => (200, self.list(&query)),
            ("POST", ["orders"]) => (201, self.create(url, body)),
            (_, ["orders", ..]) if !exists => error(404, "woocommerce_rest_shop_order_invalid_id"),
            ("GET", ["orders", _]) => (200, self.orders[id - 1].clone()),
            ("PUT", ["orders", _]) => {
                if let Some(id) = self.pays_before_update.take() {
                    self.pay(id);
                }
                self.set(id, body["status"].as_str().unwrap_or_default());
                (200, self.orders[id - 1].clone())
            }
            ("POST", ["orders", _, "notes"]) => {
                self.orders[id - 1]["note"] = body["note"].clone();
                (201, body.clone())
            }
            _ => error(404, "rest_no_route"),
        }
    }

    fn list(&self, query: &BTreeMap<String, String>) -> Value {
        let number =
            |name: &str, default| query.get(name).and_then(|it| it.parse().ok()).unwrap_or(default);
        let is_asked = |it: &&Value| {
            it.is_object()
                && it["status"] != "trash"
                && query.get("created_via").is_none_or(|via| it["created_via"] == **via)
                && query
                    .get("modified_after")
                    .is_none_or(|at| it["date_modified_gmt"].as_str() > Some(at))
        };
        let mut all: Vec<_> = self.orders.iter().filter(is_asked).collect();
        if query.get("order").is_none_or(|it| it != "asc") {
            all.reverse();
        }
        all.chunks(number("per_page", 10))
            .nth(number("page", 1) - 1)
            .into_iter()
            .flatten()
            .map(|it| (*it).clone())
            .collect()
    }

    /// It takes any currency, and a line without a known product. Amounts are net.
    fn create(&mut self, url: &str, body: &Value) -> Value {
        let (mut order, id) = (body.clone(), self.orders.len() + 1);
        let is_known = |line: &&Value| {
            self.products
                .iter()
                .any(|it| it["id"] == line["product_id"] || it["id"] == line["variation_id"])
        };
        let lines = body["line_items"].as_array().into_iter().flatten().filter(is_known);
        let lines = lines.chain(body["shipping_lines"].as_array().into_iter().flatten());
        let net: f64 = lines.filter_map(|it| it["total"].as_str()?.parse::<f64>().ok()).sum();
        order["total"] =
            format!("{:.2}", net * (1.0 + f64::from(self.tax_basis_points) / 10_000.0)).into();
        (order["id"], order["number"], order["date_paid"]) =
            (id.into(), format!("W{id}").into(), Value::Null);
        order["payment_url"] =
            format!("{url}/checkout/order-pay/{id}/?pay_for_order=true&key=wc_order_{id}").into();
        order["date_modified_gmt"] = now().into();
        self.orders.push(order.clone());
        order
    }
}
