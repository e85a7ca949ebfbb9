//! The request context: URL, form, cookies and language. Also the CSRF check.

mod client;
pub(crate) mod language;
mod refusal;

pub(crate) use self::client::Typed;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};

use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use firstcome_api_types::list::List;
use firstcome_api_types::operation::{self, Operation};
use firstcome_domain::Role;
use firstcome_http::{BareProxy, Host};
use firstcome_http::{PeerAddress, Priority};
use firstcome_i18n::{Locale, text};
use firstcome_input::blank;
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode, Uri, header};
use parking_lot::Mutex;
use tokio::sync::Semaphore;

pub(crate) use self::client::Object;
use crate::cookies::Cookies;
use crate::problem::Problem;
use crate::profile::Profile;
use crate::sealed_form::Form;
use crate::{Pages, multipart, page_cache, sealed_form, url};

/// The size limit for a storefront form. The largest is an address with every field filled in.
const FORM_BYTES_MAX: usize = 16 * 1024;
/// The size limit for a console form: enough for a description of 5000 characters, at up to 12 bytes
/// each.
const LONG_FORM_BYTES_MAX: usize = 96 * 1024;
/// Limits how many large forms are read at once, because a form is read before its sender is
/// authenticated.
static LONG_FORMS: Semaphore = Semaphore::const_new(64);

/// The name of the form field that carries an access code.
pub(super) const ACCESS_CODE: &str = "access_code";
/// The query parameter with which staff confirm an action despite a warning that it can change who wins
/// a draw (lottery) whose list of entrants is already final.
pub(super) const INTERVENE: &str = "intervene";

/// A request for a page.
pub(super) struct Visit {
    pub(super) host: Arc<dyn Host>,
    /// The priority of the API calls made for this page request. `None` means that load shedding has
    /// rejected the request, so it may make no API calls.
    pub(super) priority: Option<Priority>,
    /// Whether the form was submitted before the visitor logged in, and is being replayed after the
    /// login.
    pub(super) is_resumed: bool,
    /// Whether this node's data is known to be at least as recent as what the browser was last shown. If
    /// so, reads can use this node's local data.
    is_caught_up: AtomicBool,
    pub(super) shop: Arc<Profile>,
    /// The visitor's role. It is only looked up for console pages.
    role: Option<Role>,
    peer: Option<PeerAddress>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    /// The fields of the submitted form.
    form: Form,
    /// The form's errors: the names of inputs, each with a message.
    errors: OnceLock<Vec<(String, String)>>,
    /// The body of a form with a file. It may be large, so it is read only for staff.
    upload: Mutex<Option<Body>>,
    pub(super) locale: Locale,
    pub(super) cookies: Mutex<Cookies>,
}

impl Visit {
    /// Builds the context for a page request, with its cookies, language and form. The error is the
    /// response to send, for example for a cross-site form or an unsupported method.
    pub(super) async fn from_request(
        pages: &Pages,
        request: Request<Body>,
    ) -> Result<Self, Response> {
        let (parts, sent) = request.into_parts();
        let is_form = parts.method == Method::POST;
        if !is_form && parts.method != Method::GET && parts.method != Method::HEAD {
            return Err(StatusCode::METHOD_NOT_ALLOWED.into_response());
        }
        let shop = pages.profile.current();
        let peer: Option<PeerAddress> = parts.extensions.get().copied();
        let may_hide_tls = is_form && peer.is_some_and(|peer| peer.bare_proxy == BareProxy::Yes);
        // A page embedded in another site ignores cookies, so that it never renews a session.
        let cookies = if url::is_embedded(parts.uri.path()) {
            Cookies::default()
        } else {
            Cookies::sent(&parts.headers, may_hide_tls)
        };
        let locale = language::of(&shop, &parts.uri, &parts.headers, cookies.language.as_deref());
        if is_form && !is_same_origin(&parts.headers) {
            return Err((StatusCode::FORBIDDEN, text!(locale, "error-other-site")).into_response());
        }
        let is_console = parts.uri.path().starts_with("/console/");
        let long = is_console.then(|| LONG_FORMS.try_acquire().ok()).flatten();
        let bytes_max = if long.is_some() { LONG_FORM_BYTES_MAX } else { FORM_BYTES_MAX };
        let media = parts.headers.get(header::CONTENT_TYPE).map(HeaderValue::as_bytes);
        let has_files = media.is_some_and(|media| media.starts_with(multipart::MEDIA.as_bytes()));
        let is_upload = is_form && is_console && has_files;
        let (sent, upload) = if is_upload { (Body::empty(), Some(sent)) } else { (sent, None) };
        let sent =
            if is_form { pages.host.read_body(sent, bytes_max).await } else { Ok("".into()) };
        let sent = sent.map_err(|status| match status {
            status @ StatusCode::PAYLOAD_TOO_LARGE => {
                let why = text!(locale, "refusal-form-too-large", kib = bytes_max / 1024);
                (status, why).into_response()
            }
            status => status.into_response(),
        })?;
        let form = read_form(&sent);
        let open = |field: &String| {
            sealed_form::open(&*pages.host, parts.uri.path(), field, sealed_form::now())
        };
        let form = form.get(sealed_form::FIELD).and_then(open).unwrap_or(form);
        Ok(Self {
            host: Arc::clone(&pages.host),
            priority: None,
            is_resumed: false,
            is_caught_up: AtomicBool::new(false),
            shop,
            role: None,
            peer,
            method: parts.method,
            uri: parts.uri,
            form,
            errors: OnceLock::new(),
            upload: Mutex::new(upload),
            locale,
            cookies: Mutex::new(cookies),
            headers: parts.headers,
        })
    }

    /// Returns a copy of the visit for rendering a part of its page in another language. The copy has neither
    /// the form nor the session, and makes no API calls.
    pub(super) fn in_language(&self, locale: Locale) -> Self {
        Self {
            host: Arc::clone(&self.host),
            priority: None,
            is_resumed: false,
            is_caught_up: AtomicBool::new(false),
            shop: Arc::clone(&self.shop),
            role: self.role,
            peer: None,
            method: Method::GET,
            uri: self.uri.clone(),
            headers: HeaderMap::new(),
            form: Form::default(),
            errors: OnceLock::new(),
            upload: Mutex::default(),
            locale,
            cookies: Mutex::default(),
        }
    }

    /// Checks whether the cluster's feature level supports an operation, and the visitor's role may use
    /// it. An unknown role may use any operation.
    pub(super) fn may(&self, operation: &Operation) -> bool {
        operation.missing_feature(self.shop.level, |_| false).is_none()
            && self.role.is_none_or(|role| self.host.allows(role, operation.name))
    }

    /// Returns whether the visitor is known to be an admin.
    pub(super) fn is_admin(&self) -> bool {
        self.role.is_some() && self.may(firstcome_api_types::op::reopen_shop::OPERATION)
    }

    /// Looks up and stores the visitor's role, renewing the session if the access token no longer
    /// works. The role is `None` if there is no working session.
    pub(super) async fn learn_role(&mut self) {
        let tokens = self.tokens();
        self.role = self.host.role(&tokens.access.unwrap_or_default()).await;
        if self.role.is_none()
            && tokens.refresh.is_some()
            && let Ok(token) = self.refresh_session().await
        {
            self.role = self.host.role(&token).await;
        }
    }

    /// Returns whether the visitor's language cookie selects another language than the URL and
    /// headers alone would. A shared cache would then serve the wrong language.
    pub(super) fn has_own_language(&self) -> bool {
        self.cookies.lock().language.is_some()
            && self.locale != language::of(&self.shop, &self.uri, &self.headers, None)
    }

    /// Replaces this request's URI and form with those saved before a login, and marks it as
    /// resumed.
    pub(super) fn resume(&mut self, action: Uri, form: Form) {
        (self.uri, self.form, self.is_resumed) = (action, form, true);
    }

    /// Returns whether the request has the `x-manual-redirect` header. A script cannot see the target of
    /// an ordinary redirect, so it sends this header to get a 204 response with a `Location` that it
    /// follows itself.
    pub(super) fn redirects_by_script(&self) -> bool {
        self.headers.contains_key("x-manual-redirect")
    }

    /// Checks whether the request's headers mark it as a browser prefetch.
    pub(super) fn is_prefetch(&self) -> bool {
        let purpose = self.headers.get("sec-purpose").or_else(|| self.headers.get("purpose"));
        purpose.is_some_and(|it| it.as_bytes().starts_with(b"prefetch"))
    }

    pub(super) const fn method(&self) -> &Method {
        &self.method
    }

    pub(super) fn path(&self) -> &str {
        self.uri.path()
    }

    pub(super) const fn uri(&self) -> &Uri {
        &self.uri
    }

    /// Returns the path of the console's home page for a console request, and otherwise that of the
    /// shop's.
    pub(super) fn home(&self) -> &'static str {
        if self.path().starts_with("/console") { "/console" } else { "/" }
    }

    /// Returns the key under which this page is cached if it is public, or `None` for a POST, for a
    /// request with an access code, or while the shop is closed. The key omits unknown query parameters,
    /// such as those that other sites add to their links.
    pub(super) fn cache_key(&self) -> Option<page_cache::Key> {
        let takes_query = !url::ignores_query(self.path());
        let known = ["q", "cursor", "variant"];
        let known = known.map(|name| self.query_param(name).filter(|_| takes_query));
        let version = self.shop.details.version;
        let is_shared =
            self.method != Method::POST && self.access_code().is_none() && !self.shop.is_closed;
        is_shared.then(|| (self.path().to_owned(), known, self.locale, version))
    }

    /// Returns a form field's trimmed value, or an empty string if there is no such field.
    pub(super) fn form_value(&self, field: &str) -> &str {
        self.form.get(field).map_or("", |text| blank::trim(text))
    }

    /// Returns a form field's trimmed value, or `None` if it is missing or blank.
    pub(super) fn optional_form_value(&self, field: &str) -> Option<String> {
        Some(self.form_value(field)).filter(|text| !text.is_empty()).map(str::to_owned)
    }

    /// Records why this request's form was refused. Call it before the form is rendered again.
    pub(super) fn mark(&self, problem: &Problem) {
        self.errors.get_or_init(|| problem.inputs());
    }

    /// Returns the recorded error messages for one form input.
    pub(super) fn errors_of<'v>(&'v self, input: &'v str) -> impl Iterator<Item = &'v str> {
        let all = self.errors.get().into_iter().flatten();
        all.filter(move |(name, _)| name == input).map(|(_, why)| why.as_str())
    }

    /// The form as it was sent.
    pub(super) const fn form(&self) -> &Form {
        &self.form
    }

    /// Returns the form, to fill in the fields of a multipart body.
    pub(super) const fn form_mut(&mut self) -> &mut Form {
        &mut self.form
    }

    /// Returns the id of the variant chosen in the submitted form's size picker, or `None` if the
    /// form has no picker.
    pub(super) fn chosen_variant(&self) -> Option<&str> {
        Some(self.form_value("target")).filter(|id| self.form.contains_key(&price_field_of(id)))
    }

    /// Returns the presale access code from the submitted form, or else from the URL of a sale's or
    /// product's page.
    pub(super) fn access_code(&self) -> Option<String> {
        let is_offer = ["/sales/", "/products/"].iter().any(|it| self.path().starts_with(it));
        self.optional_form_value(ACCESS_CODE)
            .or_else(|| is_offer.then(|| self.query_param("code"))?)
    }

    /// Adds the chosen variant and this request's access code, if any, to the URL of a sale's or
    /// product's page.
    pub(super) fn offer_url(&self, page: &str, variant: Option<&str>) -> String {
        url::with_code(url::with_variant(page, variant), self.access_code().as_deref())
    }

    /// Takes the unread body of a file upload, with its content type. Returns `None` if there is
    /// none or it was already taken.
    pub(super) fn take_upload(&self) -> Option<(Body, &str)> {
        let media = self.headers.get(header::CONTENT_TYPE)?.to_str().ok()?;
        Some((self.upload.lock().take()?, media))
    }

    /// Returns a query parameter's trimmed value, or `None` if it is missing or blank.
    pub(super) fn query_param(&self, name: &str) -> Option<String> {
        let query = self.uri.query().unwrap_or_default();
        let mut pairs = form_urlencoded::parse(query.as_bytes()).filter(|(key, _)| key == name);
        pairs.find_map(|(_, value)| blank::filled(&value).map(str::to_owned))
    }

    /// Adds `limit` to an API list request, along with the cursor and the named `filters` from this
    /// page's URL.
    pub(super) fn page<T>(
        &self,
        list: operation::Request<List<T>>,
        limit: u32,
        filters: &[&'static str],
    ) -> operation::Request<List<T>> {
        let page = list.page(limit, self.query_param("cursor"));
        filters.iter().fold(page, |page, name| page.filter(name, self.query_param(name)))
    }

    /// Returns those of the named query parameters that the URL has, each formatted as
    /// `&name=value`.
    pub(super) fn query_string(&self, names: &[&str]) -> String {
        let pair = |name: &&str| {
            let value = self.query_param(name)?;
            let escaped: String = form_urlencoded::byte_serialize(value.as_bytes()).collect();
            Some(format!("&{name}={escaped}"))
        };
        names.iter().filter_map(pair).collect()
    }

    /// Returns the page of this site to go to after an intermediate step, such as a login.
    pub(super) fn next(&self) -> String {
        url::with_code(self.next_without_code(), self.access_code().as_deref())
    }

    /// Returns the page of this site that the `next` form field or query parameter names, or else the
    /// home page. Adds the chosen variant to its URL, but not the access code.
    pub(super) fn next_without_code(&self) -> String {
        let next = self.form.get("next").cloned().or_else(|| self.query_param("next"));
        let next = next.filter(|next| is_local_path(next));
        url::with_variant(next.as_deref().unwrap_or_else(|| self.home()), self.chosen_variant())
    }
}

impl From<&Visit> for Locale {
    fn from(visit: &Visit) -> Self {
        visit.locale
    }
}

/// Parses a URL-encoded form. In a cart form, a `quantity` field that follows an `item` field is renamed
/// with [`quantity_field_of`], so that each item keeps its own quantity.
fn read_form(sent: &[u8]) -> Form {
    let mut item = None;
    let pairs = form_urlencoded::parse(sent).into_owned().map(|(name, value)| {
        if name == "item" {
            item = Some(quantity_field_of(&value));
        }
        (item.take_if(|_| name == "quantity").unwrap_or(name), value)
    });
    pairs.collect()
}

/// Returns the name of the form field with a cart item's quantity.
pub(super) fn quantity_field_of(item: &str) -> String {
    format!("quantity-{item}")
}

/// Returns the name of the form field in which a size picker sends this variant's price.
pub(super) fn price_field_of(variant: &str) -> String {
    format!("price-{variant}")
}

/// Guards against CSRF: checks by `Sec-Fetch-Site`, or else `Origin`, that a form came from this
/// site. Returns `true` without either header: every browser sends one, and only browsers have
/// cookies that another site could abuse.
fn is_same_origin(headers: &HeaderMap) -> bool {
    let text = |name| headers.get(name).and_then(|value: &HeaderValue| value.to_str().ok());
    if let Some(site) = text("sec-fetch-site") {
        return site == "same-origin";
    }
    let Some(origin) = headers.get(header::ORIGIN) else { return true };
    let origin = origin.to_str().ok().and_then(|text| text.split_once("://"));
    origin.is_some_and(|(_, from)| text("host") == Some(from))
}

/// Returns whether `next` is a path on this site, and not a URL such as `//another.example`.
fn is_local_path(next: &str) -> bool {
    next.starts_with('/')
        && !next.starts_with("//")
        && !next.contains(|c: char| c == '\\' || c.is_control())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cross_origin_form_submission_is_detected() {
        for (headers, ours) in [
            (&[("sec-fetch-site", "same-origin"), ("host", "shop.example")][..], true),
            (&[("sec-fetch-site", "same-site"), ("host", "shop.example")], false),
            (&[("sec-fetch-site", "cross-site"), ("origin", "https://shop.example")], false),
            (&[("origin", "https://shop.example"), ("host", "shop.example")], true),
            (&[("origin", "https://shop.example.evil"), ("host", "shop.example")], false),
            (&[("origin", "null"), ("host", "shop.example")], false),
            (&[("host", "shop.example")], true),
        ] {
            let pairs = headers.iter().map(|(name, value)| {
                (http::HeaderName::from_static(name), HeaderValue::from_static(value))
            });
            assert_eq!(is_same_origin(&pairs.collect()), ours, "{headers:?}");
        }
    }

    #[test]
    fn a_redirect_target_must_be_a_local_path() {
        for (next, ours) in [
            ("/sales/sal_1?x=1", true),
            ("//evil.example", false),
            ("/\\evil.example", false),
            // Browsers drop the tab.
            ("/\t/evil.example", false),
            ("https://evil.example", false),
            ("", false),
        ] {
            assert_eq!(is_local_path(next), ours, "{next}");
        }
    }
}
