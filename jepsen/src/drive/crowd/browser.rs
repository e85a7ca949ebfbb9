//! The little of a browser that a purchase needs: a cookie, forms, redirects, and the retries of the
//! shop's script. It notes every error page that its user would see.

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
    /// A browser that is signed in.
    pub(super) fn new(api: SocketAddr, token: &str, visit: Visit) -> Self {
        Self { client: HttpClient::new(DEADLINE), api, token: token.to_owned(), visit }
    }

    pub(super) fn open(&mut self, path: &str) -> Result<Page, String> {
        self.insist(path, None, |visit, error| visit.errors.push(error))
    }

    pub(super) fn submit(&mut self, form: &Form) -> Result<Page, String> {
        self.insist(&form.action, Some(&form.body), |visit, error| visit.errors.push(error))
    }

    /// Sends the buy form. The script repeats it with its key, and shows no error page.
    pub(super) fn click(&mut self, form: &Form) -> Result<Page, String> {
        self.insist(&form.action, Some(&form.body), |visit, _| visit.repeated_clicks += 1)
    }

    /// Repeats a request while it gets error pages, as those do by themselves.
    fn insist(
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

    /// Only the cookies of `localhost` work without TLS.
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

    /// The first form whose opening tag contains `mark`.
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

    /// When the page loads itself again, if it does.
    pub(super) fn reloads_after(&self) -> Option<Duration> {
        self.attribute("data-again")?.parse().ok().map(Duration::from_secs)
    }

    /// The complaint about a page that is not the expected one.
    pub(super) fn lacks(&self, what: &str) -> String {
        format!("{} without {what}", self.label())
    }

    /// `/orders/ord_1: 503 no_quorum`.
    fn label(&self) -> String {
        let code = self.attribute("data-code").map(|code| format!(" {code}"));
        format!("{}: {}{}", self.path, self.status, code.unwrap_or_default())
    }
}

fn attribute<'h>(html: &'h str, name: &str) -> Option<&'h str> {
    html.split_once(&format!(" {name}=\""))?.1.split('"').next()
}

fn encoded(value: &str) -> String {
    value.bytes().fold(String::new(), |mut text, byte| {
        // Writing to a string cannot fail.
        _ = write!(text, "%{byte:02X}");
        text
    })
}
