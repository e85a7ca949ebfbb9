//! A mock of WooCommerce's REST API, on loopback. It imitates the observed behavior of WooCommerce
//! 11 and 9.8, not what our driver expects: it accepts any order, cancels paid orders, and creates
//! a duplicate order if a request is repeated.
//!
//! This file is the web server with its faults. `books` holds the data and the actions of staff and
//! buyers, and `routes` is the API.

mod books;
mod routes;

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde_json::Value;

pub use self::books::{Books, Gateway};
use self::routes::{Query, error};

/// An application password with its user.
pub const LOGIN: &str = "ann:abcd EFGH 1234";
const AUTHORIZATION: &str = "Basic YW5uOmFiY2QgRUZHSCAxMjM0";

/// A fault to inject into a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fault {
    /// The request is served normally.
    None,
    /// A proxy answers with this status and a page.
    Page(u16),
    /// The request is executed, but gets no response.
    Lost,
    /// The request is executed twice.
    Twice,
    /// The request is executed after this many milliseconds.
    Late(u64),
    /// A read shows each order as it was before its last change.
    Stale,
    /// The request is executed, but only the first half of the response is sent.
    Garbled,
}

/// The running stand-in.
#[derive(Clone, Debug)]
pub struct WooCommerce {
    /// The shop's address.
    pub url: String,
    books: Arc<Mutex<Books>>,
}

struct Request<'a> {
    method: &'a str,
    target: &'a str,
    has_key: bool,
    body: Value,
}

/// The status, the `Location` header (empty if there is none), and the body.
type Response = (u16, String, String);

impl WooCommerce {
    /// Starts an empty shop in euros. It runs until the process ends.
    pub fn start() -> std::io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let url = format!("http://{}/shop", listener.local_addr()?);
        let shop = Self { books: Arc::new(Books::new(&url).into()), url };
        let served = shop.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let shop = served.clone();
                std::thread::spawn(move || shop.serve(&stream));
            }
        });
        Ok(shop)
    }

    /// Locks and returns the stand-in's database, so that a test can read or change it.
    pub fn books(&self) -> MutexGuard<'_, Books> {
        self.books.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Keeps a request in flight for this long.
    fn take_time(&self, time: Duration) {
        let mut books = self.books();
        let (now, most) = books.in_flight;
        books.in_flight = (now + 1, most.max(now + 1));
        drop(books);
        std::thread::sleep(time);
        self.books().in_flight.0 -= 1;
    }

    /// Serves one HTTP request with the next configured fault. Returns `None` if no response was
    /// sent.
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
        let has_key = header("authorization") == Some(AUTHORIZATION);
        let request = Request { method, target, has_key, body };
        let fault = self.books().next_fault(format!("{method} {target}"));
        let handle = || through_cache(&mut self.books(), &request, fault == Fault::Stale);
        match fault {
            Fault::Late(ms) => self.take_time(Duration::from_millis(ms)),
            Fault::Twice | Fault::Lost => drop(handle()),
            Fault::None | Fault::Page(_) | Fault::Stale | Fault::Garbled => {}
        }
        let (status, location, text) = match fault {
            Fault::Lost => return None,
            Fault::Page(status) => (status, String::new(), "<h1>Sorry</h1>".to_owned()),
            _ => handle(),
        };
        let text = &text.as_bytes()[..text.len() / if fault == Fault::Garbled { 2 } else { 1 }];
        let head = format!(
            "HTTP/1.1 {status} -\r\nconnection: close\r\ncontent-length: {}\r\n",
            text.len()
        );
        let location =
            if location.is_empty() { location } else { format!("location: {location}\r\n") };
        stream.write_all(&[head.as_bytes(), location.as_bytes(), b"\r\n", text].concat()).ok()
    }
}

/// Handles a request behind a simulated page cache that ignores `no-store`: it keeps every
/// successful `GET` without a query, and serves it to anybody.
fn through_cache(books: &mut Books, request: &Request<'_>, is_stale: bool) -> Response {
    if request.method != "GET" {
        return wordpress(books, request, false);
    }
    books.reads.push(request.target.to_owned());
    if let Some(text) = books.page_cache.get(request.target) {
        return (200, String::new(), text.clone());
    }
    let response = wordpress(books, request, is_stale);
    if response.0 == 200 && !request.target.contains('?') {
        books.page_cache.insert(request.target.to_owned(), response.2.clone());
    }
    response
}

/// Routes a request to a redirect, a payment page or, after checking its key, the REST API. With
/// `is_stale`, reads show each order as it was before its last change.
fn wordpress(books: &mut Books, request: &Request<'_>, is_stale: bool) -> Response {
    if let Some(host) = &books.redirects_to {
        return (301, format!("{host}{}", request.target), String::new());
    }
    let whole = format!("{} {} {}", request.method, request.target, request.body);
    if books.blocked.iter().any(|it| whole.contains(it)) {
        return (403, String::new(), "<h1>Forbidden</h1>".to_owned());
    }
    let (path, text) = request.target.split_once('?').unwrap_or((request.target, ""));
    let query: Query = form_urlencoded::parse(text.as_bytes()).into_owned().collect();
    let route = match (path.strip_prefix("/shop/wp-json"), query.get("rest_route")) {
        (Some(route), _) if books.has_plain_permalinks => {
            return (301, format!("{}/wp-json{route}/?{text}", books.url), String::new());
        }
        (Some(route), _) => route,
        (None, Some(route)) if path == "/shop/" => route,
        _ => {
            let (status, page) = books.page(request.target);
            return (status, String::new(), page.to_owned());
        }
    };
    let method = query.get("_method").map_or(request.method, String::as_str);
    let explained = |(status, mut body): (u16, Value), message: &str| {
        body["message"] = message.into();
        (status, body)
    };
    let (status, body) = if books.refuses_key || books.drops_authorization || !request.has_key {
        explained(error(401, "woocommerce_rest_cannot_view"), "Sorry, you cannot list resources.")
    } else if books.is_key_read_only && method != "GET" {
        let message = "The API key provided does not have write permissions.";
        explained(error(401, "woocommerce_rest_authentication_error"), message)
    } else if books.crashes_on.is_some_and(|it| whole.contains(it)) {
        explained(
            error(500, "internal_server_error"),
            "<p>There has been a critical error on this website.</p>",
        )
    } else {
        books.handle((method, route), &query, &request.body, is_stale)
    };
    (status, String::new(), format!("{}{body}", books.output_of_plugins))
}
