//! What all pages have in common: the frame around them, money, times and forms.

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use firstcome_api::{Accept, HTML_POLICY};
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::stock::StockBody;
use firstcome_domain::kernel::currency::currencies;
use http::{HeaderMap, HeaderValue, StatusCode, header};
use maud::{DOCTYPE, Markup, html};

use crate::model::Problem;
use crate::visit::Visit;
use crate::words::word;
use crate::{Shown, assets};

/// The pages in the navigation of the console.
const CONSOLE_SECTIONS: [&str; 11] = [
    "sales", "products", "orders", "payments", "outbox", "webhooks", "users", "api-keys", "audit",
    "settings", "cluster",
];

/// The whole page as text.
pub(super) fn document(v: &Visit, shown: &Shown) -> Bytes {
    let language = v.say("en", "ko");
    let is_console = v.path().starts_with("/console");
    let page = html! {
        (DOCTYPE)
        html lang=(language) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (shown.title) " · " (v.shop_name) }
                link rel="icon" href="data:,";
                link rel="stylesheet" href=(assets::path("shop.css"));
                script type="module" src=(assets::path("shop.js")) {}
                @if is_console {
                    link rel="stylesheet" href=(assets::path("console.css"));
                    script type="module" src=(assets::path("charts.js")) {}
                }
                @if let Some(seconds) = shown.again_seconds {
                    noscript { meta http-equiv="refresh" content=(seconds); }
                }
            }
            body {
                a.skip href="#main" { (v.say("Skip to the content", "본문으로 건너뛰기")) }
                header.top {
                    a.brand href=(v.home()) { (v.shop_name) }
                    @if is_console { (console_navigation(v)) } @else { (shop_navigation(v)) }
                    p #offline role="status" hidden { (v.say("No answer yet. Trying again…", "응답이 없어 다시 시도하고 있습니다…")) }
                }
                main #main tabindex="-1" { (shown.body) }
            }
        }
    };
    Bytes::from(page.into_string())
}

fn shop_navigation(v: &Visit) -> Markup {
    let links = [
        ("/wishlist", v.say("Wishlist", "위시리스트")),
        ("/orders", v.say("My orders", "내 주문")),
        ("/account", v.say("Account", "내 계정")),
    ];
    html! {
        nav aria-label=(v.say("Shop", "쇼핑몰")) {
            @for (path, label) in links {
                a href=(path) aria-current=[(path == v.path()).then_some("page")] { (label) }
            }
        }
    }
}

fn console_navigation(v: &Visit) -> Markup {
    let current = v.path().split('/').nth(2).unwrap_or("sales");
    html! {
        nav aria-label=(v.say("Console", "콘솔")) {
            @for name in CONSOLE_SECTIONS {
                a href={ "/console/" (name) } aria-current=[(name == current).then_some("page")] { (word(v, name)) }
            }
        }
        form method="post" action="/logout" {
            (hidden("next", "/console"))
            button.quiet { (v.say("Log out", "로그아웃")) }
        }
    }
}

/// The response with a page.
pub(super) fn response(
    v: &Visit,
    accept: &Accept,
    status: StatusCode,
    page: Bytes,
    is_public: bool,
) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    let control = if is_public { "public, max-age=1" } else { "no-store" };
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(control));
    headers.insert(header::VARY, HeaderValue::from_static("accept-language"));
    protect(v, headers);
    let body = accept.grant(&mut response, page);
    *response.body_mut() = Body::from(body);
    response
}

/// Sends the browser to another page, which it asks for anew.
pub(super) fn moved(v: &Visit, to: &str) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::SEE_OTHER;
    let headers = response.headers_mut();
    let to = HeaderValue::from_str(to).unwrap_or(HeaderValue::from_static("/"));
    headers.insert(header::LOCATION, to);
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    protect(v, headers);
    response
}

fn protect(v: &Visit, headers: &mut HeaderMap) {
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(HTML_POLICY));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    // With no-referrer, browsers would not say where a form was.
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("same-origin"));
    headers.insert("cross-origin-opener-policy", HeaderValue::from_static("same-origin"));
    v.set_cookies(headers);
}

/// Lets a page load the form of a payment provider, which may open the window of a bank.
pub(super) fn admit_provider(headers: &mut HeaderMap, policy: &'static str) {
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(policy));
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("strict-origin"));
    headers
        .insert("cross-origin-opener-policy", HeaderValue::from_static("same-origin-allow-popups"));
}

/// Text as part of an address.
pub(super) fn escaped(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

/// A new key for a form, so that it counts once however often it is sent.
pub(super) fn key() -> Markup {
    hidden("key", &new_key())
}

pub(super) fn new_key() -> String {
    format!("{:032x}", rand::random::<u128>())
}

pub(super) fn hidden(name: &str, value: &str) -> Markup {
    html! { input type="hidden" name=(name) value=(value); }
}

/// An amount with its currency, as people write it: `15,000 KRW`, `12.50 EUR`, `15,000원`.
pub(super) fn money(v: &Visit, money: &MoneyBody) -> String {
    match money.currency.as_str() {
        "KRW" if v.is_korean => format!("{}원", amount(money)),
        currency => format!("{} {currency}", amount(money)),
    }
}

/// The same without the currency.
pub(super) fn amount(money: &MoneyBody) -> String {
    let MoneyBody { amount, currency } = money;
    let places = currencies().find(|(code, _)| code == currency).map_or(0, |(_, places)| places);
    let digits = format!("{:0width$}", amount.unsigned_abs(), width = usize::from(places) + 1);
    let (whole, rest) = digits.split_at(digits.len() - usize::from(places));
    let mut text = String::from(if *amount < 0 { "-" } else { "" });
    for (at, digit) in whole.chars().enumerate() {
        if at > 0 && (whole.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    if !rest.is_empty() {
        text.push('.');
        text.push_str(rest);
    }
    text
}

/// An instant. The script shows it in the visitor's time zone.
pub(super) fn time(at: &str) -> Markup {
    let plain = at.get(..16).unwrap_or(at).replace('T', " ");
    html! { time datetime=(at) { (plain) " UTC" } }
}

/// The same to the second.
pub(super) fn exact_time(at: &str) -> Markup {
    let plain = at.get(..19).unwrap_or(at).replace('T', " ");
    html! { time.exact datetime=(at) { (plain) " UTC" } }
}

/// Time that is left until an instant, which the script counts down.
pub(super) fn countdown(until: &str) -> Markup {
    html! { strong.countdown data-until=(until) role="timer" { (time(until)) } }
}

/// How much is left, as far as that is told.
pub(super) fn stock(v: &Visit, stock: &StockBody) -> Markup {
    let text = match (stock.numbers.map(|it| it.available), stock.level.as_deref()) {
        (Some(left), _) => format!("{left}{}", v.say(" left", "개 남음")),
        (None, Some("plenty")) => v.say("In stock", "재고 있음").to_owned(),
        (None, Some("low")) => v.say("Almost gone", "품절 임박").to_owned(),
        (None, Some(_)) => v.say("None left", "재고 없음").to_owned(),
        (None, None) => return html! {},
    };
    html! {
        span.stock aria-live="polite" data-stock data-left=(v.say("{} left", "{}개 남음"))
            data-plenty=(v.say("In stock", "재고 있음")) data-low=(v.say("Almost gone", "품절 임박"))
            data-none=(v.say("None left", "재고 없음")) { (text) }
    }
}

/// What is wrong with a form.
pub(super) fn errors(problem: &Problem) -> Markup {
    html! {
        @if !problem.errors.is_empty() {
            ul.errors {
                @for error in &problem.errors {
                    li { @let name = error.pointer.rsplit('/').next().unwrap_or_default();
                        @if !name.is_empty() { strong { (name.replace('_', " ")) } ": " } (error.detail) }
                }
            }
        }
    }
}

/// The same above a form that is shown again.
pub(super) fn refusal(problem: Option<&Problem>) -> Markup {
    html! {
        @if let Some(problem) = problem {
            div.refused role="alert" {
                strong { (problem.title) }
                @if let (Some(detail), []) = (&problem.detail, &*problem.errors) { p { (detail) } }
                (errors(problem))
            }
        }
    }
}

/// A labelled field. `kind` is that of the input.
pub(super) fn field(label: &str, name: &str, kind: &str, value: &str, complete: &str) -> Markup {
    html! {
        label { (label)
            input type=(kind) name=(name) value=(value) autocomplete=(complete) required;
        }
    }
}

/// The same for something that may stay empty.
pub(super) fn optional_field(label: &str, name: &str, value: &str, complete: &str) -> Markup {
    html! { label { (label) input name=(name) value=(value) autocomplete=(complete); } }
}

/// Asks for a place in the line for a sale or product.
pub(super) fn waitlist_form(v: &Visit, target: &str) -> Markup {
    html! {
        form method="post" action="/places" {
            input type="hidden" name="target" value=(target);
            input type="hidden" name="quantity" value="1";
            input type="hidden" name="next" value=(page_of(target));
            (key())
            button { (v.say("Join the waitlist", "대기 신청")) }
            p.hint { (v.say(
                "If units become free, those who waited longest get an order to pay for.",
                "재고가 생기면 먼저 신청한 순서대로 주문이 만들어집니다.",
            )) }
        }
    }
}

/// The page of a sale or product.
pub(super) fn page_of(target: &str) -> String {
    let folder = if is_sale(target) { "sales" } else { "products" };
    format!("/{folder}/{}", escaped(target))
}

/// Whether this is the id of a sale, and not of a product.
pub(super) fn is_sale(target: &str) -> bool {
    target.starts_with("sal_")
}
