//! A minimal browser for purchases: a cookie, forms, redirects, and the retries of the shop's
//! script. It records every error page that its user would see.

use std::fmt::Write as _;
use std::net::SocketAddr;
use std::thread;
use std::time::{Duration, Instant};

use crate::drive::http_client::HttpClient;
use crate::record::visit::Visit;

/// How long a buyer waits for one response.
const DEADLINE: Duration = Duration::from_secs(10);
/// How often a request is sent while it gets error pages, and the pause in between.
const SENDS_MAX: usize = 10;
const PAUSE: Duration = Duration::from_secs(1);
const REDIRECTS_MAX: usize = 5;

pub(super) struct Browser {
    client: HttpClient,
    api: SocketAddr,
    token: String,
    pub(super) visit: Visit,
}

/// A page, after all redirects.
pub(super) struct Page {
    status: u16,
    pub(super) path: String,
    text: String,
}

/// A form, with its hidden fields encoded.
pub(super) struct Form {
    action: String,
    body: String,
}

impl Browser {
    /// Creates a browser that is logged in with `token` and records what it sees in `visit`.
    pub(super) fn new(api: SocketAddr, token: &str, visit: Visit) -> Self {
        Self { client: HttpClient::new(DEADLINE), api, token: token.to_owned(), visit }
    }

    pub(super) fn open(&mut self, path: &str) -> Result<Page, String> {
        self.load_with_retries(path, None, |visit, error| visit.errors.push(error))
    }

    pub(super) fn submit(&mut self, form: &Form) -> Result<Page, String> {
        self.load_with_retries(&form.action, Some(&form.body), |visit, error| {
            visit.errors.push(error);
        })
    }

    /// Submits the buy form. Failures count as repeated clicks instead of error pages, because the
    /// shop's script retries them invisibly with the same idempotency key.
    pub(super) fn click(&mut self, form: &Form) -> Result<Page, String> {
        self.load_with_retries(&form.action, Some(&form.body), |visit, _| {
            visit.repeated_clicks += 1;
        })
    }

    /// Loads a page, and retries on a 5xx or 429 status, up to `SENDS_MAX` attempts. Calls
    /// `on_error` for each error page.
    fn load_with_retries(
        &mut self,
        path: &str,
        body: Option<&str>,
        on_error: fn(&mut Visit, String),
    ) -> Result<Page, String> {
        let began = Instant::now();
        for _ in 0..SENDS_MAX {
            let page = self.load(path, body)?;
            if page.status < 500 && page.status != 429 {
                let waited = began.elapsed().as_millis().try_into().unwrap_or(u64::MAX);
                self.visit.wait_ms_max = self.visit.wait_ms_max.max(waited);
                return Ok(page);
            }
            on_error(&mut self.visit, page.label());
            thread::sleep(PAUSE);
        }
        Err(format!("{path}: gave up"))
    }

    /// Requests `path` and follows redirects. Sends a POST if there is a `body`, and otherwise a
    /// GET.
    fn load(&mut self, path: &str, mut body: Option<&str>) -> Result<Page, String> {
        let mut path = path.to_owned();
        for _ in 0..REDIRECTS_MAX {
            let request = self.request(&path, body.take());
            let response = self.client.exchange(self.api, request.as_bytes());
            let (response, text) = response.map_err(|lost| format!("{path}: {lost:?}"))?;
            let Some(to) = response.headers.get("location") else {
                let text = String::from_utf8_lossy(&text).into_owned();
                return Ok(Page { status: response.status, path, text });
            };
            to.split('#').next().unwrap_or(to).clone_into(&mut path);
        }
        Err(format!("{path}: too many redirects"))
    }

    /// Builds the text of an HTTP request: a form POST if there is a `body`, and otherwise a GET.
    /// The host is `localhost`, because only its cookies work without TLS.
    fn request(&self, path: &str, body: Option<&str>) -> String {
        let head = format!(
            "HTTP/1.1\r\nhost: localhost\r\nsec-fetch-site: same-origin\r\ncookie: fc_at={}\r\n",
            self.token
        );
        let Some(body) = body else { return format!("GET {path} {head}\r\n") };
        format!(
            "POST {path} {head}content-type: application/x-www-form-urlencoded\r\n\
             content-length: {}\r\n\r\n{body}",
            body.len()
        )
    }
}

impl Page {
    /// The value of the first attribute with this name.
    pub(super) fn attribute(&self, name: &str) -> Option<&str> {
        attribute(&self.text, name)
    }

    /// Parses the first form whose opening tag contains `mark`. Fails if there is none.
    pub(super) fn form(&self, mark: &str) -> Result<Form, String> {
        let mut forms = self.text.split("<form").skip(1).filter_map(|rest| rest.split_once('>'));
        let (tag, rest) =
            forms.find(|(tag, _)| tag.contains(mark)).ok_or_else(|| self.lacks("its form"))?;
        let inside = rest.split("</form>").next().unwrap_or(rest);
        let field = |input| {
            Some(format!("{}={}", attribute(input, "name")?, encoded(attribute(input, "value")?)))
        };
        let fields: Vec<_> =
            inside.split("<input type=\"hidden\"").skip(1).filter_map(field).collect();
        let action = attribute(tag, "action").unwrap_or(&self.path).to_owned();
        Ok(Form { action, body: fields.join("&") })
    }

    pub(super) fn says_sold_out(&self) -> bool {
        self.status == 200 && self.text.contains("Sold out")
    }

    /// Returns the delay after which the page reloads itself, or `None` if it does not reload.
    pub(super) fn reloads_after(&self) -> Option<Duration> {
        self.attribute("data-again")?.parse().ok().map(Duration::from_secs)
    }

    /// Returns an error message which says that this page lacks `what`.
    pub(super) fn lacks(&self, what: &str) -> String {
        format!("{} without {what}", self.label())
    }

    /// Describes the page by its path, status and error code: `/orders/ord_1: 503 no_quorum`.
    fn label(&self) -> String {
        let code = self.attribute("data-code").map(|code| format!(" {code}"));
        format!("{}: {}{}", self.path, self.status, code.unwrap_or_default())
    }
}

/// Returns the value of the first attribute called `name` in `html`.
fn attribute<'h>(html: &'h str, name: &str) -> Option<&'h str> {
    html.split_once(&format!(" {name}=\""))?.1.split('"').next()
}

/// Percent-encodes every byte of `value`.
fn encoded(value: &str) -> String {
    value.bytes().fold(String::new(), |mut text, byte| {
        // Writing to a string cannot fail.
        _ = write!(text, "%{byte:02X}");
        text
    })
}
