//! Saves a logged-out buyer's action, such as a purchase, through login, sign-up and password reset, and
//! then runs it.
//!
//! The submitted form is [encrypted](sealed_form) in a cookie, with the price that was shown and its own
//! idempotency key, so it takes effect once. Only a form of this site can save an action, and only a
//! login form can run it: a link can do neither.

use firstcome_api_types::money::MoneyBody;
use firstcome_i18n::text;
use http::Uri;
use maud::{Html, html};

use crate::form::{self, hidden};
use crate::format::money;
use crate::page::Page;
use crate::sealed_form::{self, Form};
use crate::visit::{ACCESS_CODE, Visit, price_field_of};
use crate::{picture, url};
use firstcome_api_types::rfc3339;

const LIFE_SECONDS: u32 = 30 * 60;
/// The label under which the action saved for after login is encrypted. Other encrypted forms use their
/// request path as the label. This one is not a path, so the cookie cannot be passed off as one of them.
const PURPOSE: &str = "waiting click";
/// The size limit for the encrypted form that is saved in a cookie, because browsers drop cookies larger
/// than 4096 bytes.
const SEALED_BYTES_MAX: usize = 3900;
/// The form fields that are saved until after the login, besides the price of the chosen variant.
const FIELDS: [&str; 9] =
    ["target", "quantity", "add", "price", "currency", "no_shipping", "room", "next", ACCESS_CODE];
/// The name of a hidden field in login forms. It identifies, by idempotency key, the action (such as a
/// purchase) that was saved to run after the login.
const MARKER: &str = "clicked";
/// The field of a saved action that holds when the buyer submitted it, in Unix milliseconds.
const AT: &str = "clicked_at";

/// The sale or product of a saved action, as the login page shows it.
pub(super) struct Item {
    pub(super) name: String,
    pub(super) picture: Option<String>,
}

/// A buyer's action, such as a purchase, that is saved until they have logged in.
pub(super) struct Intent {
    pub(super) action: Uri,
    pub(super) form: Form,
}

impl Intent {
    fn field(&self, name: &str) -> &str {
        self.form.get(name).map_or("", String::as_str)
    }

    fn unit_price(&self) -> Option<MoneyBody> {
        let own = self.form.get(&price_field_of(self.field("target")));
        let amount = own.or_else(|| self.form.get("price"))?.parse().ok()?;
        Some(MoneyBody { amount, currency: self.field("currency").to_owned() })
    }
}

/// Saves the submitted form in an encrypted cookie, to be resumed after logging in, and redirects
/// to the login.
pub(super) fn record(v: &Visit, item: Item, quantity: u32) -> Page {
    let page = v.next_without_code();
    let own_price = price_field_of(v.form_value("target"));
    let mut form = v.form().clone();
    form.retain(|field, _| FIELDS.contains(&field.as_str()) || *field == own_price);
    let added = [
        ("action", v.path().to_owned()),
        ("key", form::new_key()),
        (AT, now_millis().to_string()),
        ("name", item.name),
        // Keep the picture's URL only for an uploaded picture, because an external URL may be too long
        // for the cookie.
        ("picture", item.picture.filter(|url| url.starts_with('/')).unwrap_or_default()),
        ("page", page.clone()),
        ("quantity", quantity.to_string()),
    ];
    form.extend(added.map(|(field, value)| (field.to_owned(), value)));
    let end = sealed_form::now() + i64::from(LIFE_SECONDS);
    let sealed = sealed_form::seal_until(&*v.host, PURPOSE, &form, end);
    match sealed.filter(|sealed| sealed.len() <= SEALED_BYTES_MAX) {
        Some(sealed) => v.cookies.lock().keep_intent(&sealed, LIFE_SECONDS.into()),
        None => v.cookies.lock().clear_intent(),
    }
    Page::Redirect(url::login(&page))
}

/// Returns the buyer's saved action, such as a purchase, that should run after this login. Returns
/// `None` if there is none or it has expired. Also returns `None` if this login leads to an unrelated
/// page, such as the console or a page in another tab.
fn waiting(v: &Visit) -> Option<Intent> {
    let sealed = v.cookies.lock().intent.clone()?;
    let form = sealed_form::open(&*v.host, PURPOSE, &sealed, sealed_form::now())?;
    let intent = Intent { action: form.get("action")?.parse().ok()?, form };
    let is_meant = ["/", intent.field("page"), intent.field("next")].contains(&v.next().as_str());
    is_meant.then_some(intent)
}

/// Returns the form that was saved to run after the login, and deletes its cookie. Returns `None` if
/// there is none, or if the submitted login form was rendered for a different saved form.
pub(super) fn take(v: &Visit) -> Option<Intent> {
    let announced = v.form().get(MARKER);
    let mut intent = waiting(v).filter(|it| announced.is_none_or(|key| key == it.field("key")))?;
    v.cookies.lock().clear_intent();
    intent.form.retain(|field, _| !["action", "name", "picture", "page"].contains(&field.as_str()));
    Some(intent)
}

/// Checks whether this request resumes an action that was saved to run after login, and the buyer
/// originally submitted that action at or before `time` (RFC 3339).
pub(super) fn was_before(v: &Visit, time: &str) -> bool {
    let times = v.form_value(AT).parse().ok().zip(rfc3339::parse(time));
    times.is_some_and(|(clicked, time): (i64, _)| clicked <= time.get())
}

fn now_millis() -> i128 {
    time::OffsetDateTime::now_utc().unix_timestamp_nanos() / 1_000_000
}

/// Discards the action that was saved to run after the login, and redirects to the login page.
pub(super) fn withdraw(v: &Visit) -> Page {
    v.cookies.lock().clear_intent();
    Page::Redirect(url::login(&v.next()))
}

/// Wraps a login form with a summary of the action that will run after the login, such as a
/// purchase, and a button that cancels it. Without such an action, returns `content` unchanged.
pub(super) fn around(v: &Visit, content: &Html) -> Html {
    let Some(intent) = waiting(v) else { return content.clone() };
    let path = intent.action.path();
    let is_for_next_drop = path.ends_with("/next-drop");
    let is_reminder = is_for_next_drop || path.ends_with("/reminder");
    let (promise, price) = match (path, intent.field("room")) {
        _ if is_for_next_drop => (text!(v, "next-drop-intent"), None),
        _ if is_reminder => (text!(v, "reminder-intent"), None),
        ("/orders", _) => (text!(v, "intent-buy"), intent.unit_price()),
        ("/wishlist", _) => (text!(v, "intent-wish"), None),
        (_, "draw") => (text!(v, "intent-enter"), None),
        _ => (text!(v, "intent-join"), None),
    };
    let picture = intent.field("picture");
    html! {
        div.intent {
            p { (promise) }
            div.item {
                @if !picture.is_empty() { img src=(picture::thumbnail(picture)) alt=""; }
                p {
                    strong { (intent.field("name")) @if !is_reminder { " × " (intent.field("quantity")) } }
                    @if let Some(price) = price { br; (text!(v, "intent-each", price = money(v, &price))) }
                }
                form method="post" action="/login/withdrawal" {
                    (hidden("next", &v.next()))
                    button.quiet aria-label=(text!(v, "intent-withdraw")) title=(text!(v, "intent-withdraw")) { "×" }
                }
            }
        }
        (content)
    }
}

/// Renders a hidden field for login forms that identifies the action saved for after the login, so
/// that [`expired`] can tell if it is gone.
pub(super) fn marker(v: &Visit) -> Html {
    let key = waiting(v).map(|it| it.field("key").to_owned());
    html! { @if let Some(key) = key.or_else(|| v.optional_form_value(MARKER)) { (hidden(MARKER, &key)) } }
}

/// Renders the page which says that the action saved for after the login has expired or was
/// replaced. Returns `None` if the login form named no such action.
pub(super) fn expired(v: &Visit) -> Option<Page> {
    v.form().contains_key(MARKER).then(|| {
        let title = text!(v, "intent-expired");
        let body = html! {
            section.notice {
                h1 { (title) }
                p { (text!(v, "intent-expired-hint")) }
                p { a.button href=(v.next()) { (text!(v, "checkout-continue")) } }
            }
        };
        Page::private(title, body)
    })
}
