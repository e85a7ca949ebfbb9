//! Links from the console into the manual, which is in English whatever the console's language.

use firstcome_i18n::text;
use maud::{Html, html};

use crate::visit::Visit;

/// Renders the link to the page of the manual that explains the console page being shown. The link
/// opens a new tab, and leads to the manual's index if no page fits.
pub(super) fn help_link(v: &Visit) -> Html {
    let parts: Vec<_> = v.path().split('/').skip(2).collect();
    let page = match parts[..] {
        [] => "/manual/sell/shop#the-console",
        ["drops", ..] | ["sales", "new"] if v.query_param("product_id").is_some() => {
            "/manual/sell/shop#the-next-drop"
        }
        ["drops", ..] | ["sales", "new"] => "/manual/sell/first-drop#2-create-the-drop",
        ["messages", ..] | ["sales" | "products", _, "messages"] => {
            "/manual/sell/shop#write-to-buyers"
        }
        ["sales", _, "cancellations"] => "/manual/sell/shop#calling-a-sale-off",
        ["sales" | "products", _, "edit"] => "/manual/sell/shop#when-plans-change",
        ["sales", _] | ["sales" | "products", _, "ledger"] => {
            "/manual/sell/shop#while-the-sale-runs"
        }
        ["shop", "delivery"] => "/manual/sell/shop#shipping",
        ["shop", "payment"] => "/manual/sell/payments#bank-transfers",
        ["sales", _, "entries"] => "/manual/sell/waitlists",
        ["pictures", ..] | ["products", _, "pictures"] => "/manual/sell/shop#pictures",
        ["sales" | "products" | "shop", ..] => "/manual/sell/shop",
        ["orders", _, "refunds" | "return-receipts", ..] => "/manual/sell/orders#refund-an-order",
        ["orders", _, "transfers" | "transfer-reversals"] => {
            "/manual/sell/payments#record-a-transfer"
        }
        ["imports", "statements"] => "/manual/sell/payments#import-a-bank-statement",
        ["month"] => "/manual/sell/csv#transactions-and-the-month",
        ["orders" | "batches", ..] => "/manual/sell/orders",
        ["payments"] if v.query_param("attention").is_some_and(|it| it == "owed") => {
            "/manual/sell/payments#money-that-is-owed"
        }
        ["payments"] if v.query_param("attention").is_some() => "/manual/sell/payments#reviews",
        ["payments", ..] => "/manual/sell/payments",
        ["files" | "imports" | "exports", ..] => "/manual/sell/csv",
        ["outbox", ..] => "/manual/sell/mail",
        ["settings" | "system-settings", ..] => "/manual/reference/settings",
        ["second-factor", ..] => "/manual/operate/accounts#second-factor",
        ["api-keys", ..] => "/manual/operate/accounts#api-keys",
        ["audit", ..] => "/manual/operate/accounts#the-audit-log",
        ["users", ..] => "/manual/operate/accounts",
        ["checklist"] => "/manual/operate/going-live#work-through-the-checklist",
        ["connections", ..] => "/manual/operate/going-live#connect-relay-provider-and-bucket",
        ["cluster", "members", ..] => "/manual/operate/setup#members",
        ["cluster", ..] => "/manual/operate/monitoring",
        ["names", ..] => "/manual/operate/setup#names",
        ["webhooks", ..] => "/manual/integrate/events#webhooks",
        _ => "/manual",
    };
    // Open the manual in a new tab, so that staff do not lose what they have typed into a form.
    html! { a.help href=(page) hreflang="en" target="_blank" { (text!(v, "console-help")) } }
}

/// Renders the remedy of an alarm. Advice that ends with a colon and the path of a manual page
/// becomes a link to that page. Any other text is shown as it is.
pub(super) fn remedy(text: &str) -> Html {
    let linked = text.rsplit_once(": ").filter(|(_, page)| page.starts_with("/manual/"));
    html! { @if let Some((advice, page)) = linked { a href=(page) { (advice) } } @else { (text) } }
}
