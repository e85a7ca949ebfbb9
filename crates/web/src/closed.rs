//! The pages that buyers see while the shop is closed because its data was restored or is out of date. A
//! closed shop may have wrong stock figures and sends no mail to buyers, so no page shows stock or
//! offers to mail a sign-in code.

use firstcome_i18n::text;
use maud::{Html, html};

use crate::page::{HtmlPage, Page};
use crate::visit::Visit;

/// How often the "shop is closed" page reloads itself, so that it disappears once the shop reopens.
const REFRESH_SECONDS: u32 = 30;

/// Returns whether the page at this path is hidden while the shop is closed, because it shows stock or
/// mails a code or a link.
pub(crate) fn hides(parts: &[&str]) -> bool {
    matches!(
        parts,
        ["" | "wishlist" | "sign-up" | "password"]
            | ["sales" | "products", _]
            | ["sales" | "products", _, "embed" | "ready"]
            | ["login" | "withdrawal", "code"]
            | ["account", "email"]
    )
}

/// Returns the "shop is closed" page, which replaces the pages that show stock or send mail.
pub(crate) fn page(v: &Visit) -> Page {
    let title = text!(v, "closed-title");
    let body = html! {
        div.notice {
            h1 { (title) }
            p { (text!(v, "closed-text")) }
            p { a href="/orders" { (text!(v, "common-my-orders")) } }
        }
    };
    Page::Html(HtmlPage { refresh_seconds: Some(REFRESH_SECONDS), ..HtmlPage::new(title, body) })
}

/// Renders the "shop is closed" banner for the storefront pages that stay available while the shop is
/// closed. Renders nothing while it is open.
pub(crate) fn note(v: &Visit) -> Html {
    let is_due = v.shop.is_closed
        && v.home() != "/console"
        && !hides(&v.path().trim_matches('/').split('/').collect::<Vec<_>>());
    html! {
        @if is_due {
            div.waiting role="status" { p { strong { (text!(v, "closed-title")) } } p { (text!(v, "closed-text")) } }
        }
    }
}
