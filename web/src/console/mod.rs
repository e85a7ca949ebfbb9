//! The console: how a sale is going, and what staff do about it.
//!
//! Who may see and do what is decided by the API, as for every other client. `verb` lists what
//! buttons do and `edit` what can be edited, both in terms of `field`; the other files are pages.

mod audit;
mod catalogue;
mod cluster;
mod delivery;
mod drop;
mod edit;
mod field;
mod ledger;
mod member;
mod orders;
mod outbox;
mod payments;
mod people;
mod story;
mod traffic;
mod verb;

use maud::{Markup, html};
use serde::de::{DeserializeOwned, IgnoredAny};

use crate::model::List;
use crate::visit::{PageError, Visit};
use crate::words::word;
use crate::{Page, look};

/// Every page and form of the console.
pub(super) async fn page(v: &Visit, parts: &[&str], is_form: bool) -> Result<Page, PageError> {
    match (is_form, parts) {
        (false, [] | ["sales"]) => catalogue::sales(v).await,
        (false, ["sales", id]) => drop::show(v, id).await,
        (false, ["products"]) => catalogue::products(v).await,
        (false, ["products", id]) => catalogue::product(v, id).await,
        (false, ["sales" | "products", id, "ledger"]) => ledger::show(v, id).await,
        (false, ["orders"]) => orders::list(v).await,
        (false, ["orders", id]) => orders::show(v, id, None).await,
        (true, ["orders", id, "reveals"]) => orders::reveal(v, id).await,
        (false, ["payments"]) => payments::list(v).await,
        (false, ["outbox"]) => outbox::show(v).await,
        (false, ["webhooks"]) => outbox::webhooks(v).await,
        (false, ["webhooks", id]) => outbox::webhook(v, id).await,
        (false, ["users"]) => people::users(v).await,
        (false, ["users", id]) => people::user(v, id).await,
        (false, ["api-keys"]) => people::api_keys(v).await,
        (false, ["audit"]) => audit::show(v).await,
        (false, ["cluster"]) => cluster::show(v).await,
        (false, ["cluster", "members", id]) => member::show(v, id).await,
        (false, ["cluster", "members", id, change]) => member::plan(v, id, change).await,
        (true, ["cluster", "members", id, change]) => member::change(v, id, change).await,
        (_, object @ ["settings"] | [object @ .., "edit"]) => edit::page(v, object, is_form).await,
        (true, _) => verb::submit(v, &parts.join("/")).await,
        _ => Err(PageError::NoPage),
    }
}

/// For pages that are made of public reads, which would not turn a customer away.
async fn require_staff(v: &Visit) -> Result<(), PageError> {
    v.own("/v1/admin/orders?limit=1&consistency=local").await.map(|IgnoredAny| ())
}

/// Reads a part of a page that not every role may see.
async fn if_allowed<T: DeserializeOwned>(v: &Visit, path: &str) -> Result<Option<T>, PageError> {
    match v.own(path).await {
        Err(PageError::Refused(problem)) if problem.status == 403 => Ok(None),
        answer => answer.map(Some),
    }
}

/// A page under its heading.
fn titled(title: &str, body: &Markup) -> Page {
    Page::own(title, html! { h1 { (title) } (body) })
}

/// A table with these words as its heads. On a phone, each row becomes a card.
fn table<const N: usize>(
    v: &Visit,
    heads: [&str; N],
    rows: impl IntoIterator<Item = [Markup; N]>,
) -> Markup {
    let heads = heads.map(|head| word(v, head));
    let mut rows = rows.into_iter().peekable();
    if rows.peek().is_none() {
        return html! { p.empty { (v.say("Nothing here.", "내역이 없습니다.")) } };
    }
    html! {
        table.records {
            thead { tr { @for head in &heads { th scope="col" { (head) } } } }
            tbody { @for row in rows {
                tr { @for (head, cell) in heads.iter().zip(row) { td data-head=(head) { span { (cell) } } } }
            } }
        }
    }
}

/// A value as the content of a cell.
fn cell(value: impl maud::Render) -> Markup {
    value.render()
}

/// The same for a value that may be missing.
fn or_dash(value: Option<impl maud::Render>) -> Markup {
    value.map_or_else(|| cell("–"), cell)
}

/// An id, shortened, as a link to its page. Anything else is shown as it is.
fn link(id: &str) -> Markup {
    let (prefix, rest) = id.split_once('_').unwrap_or_default();
    let folder = match prefix {
        "ord" => "orders",
        "prd" => "products",
        "sal" => "sales",
        "whk" => "webhooks",
        "usr" => "users",
        _ => return html! { code { (id) } },
    };
    let end = rest.get(rest.len().saturating_sub(6)..).unwrap_or(rest);
    html! { a href={ "/console/" (folder) "/" (id) } title=(id) { code { (prefix) "_…" (end) } } }
}

/// The link to the next page of a list. `kept` are further parameters, each after an `&`.
fn more<T>(v: &Visit, list: &List<T>, kept: &str) -> Markup {
    html! {
        @if let Some(cursor) = &list.next_cursor {
            p { a.button.quiet rel="next" href={ (v.path()) "?cursor=" (look::escaped(cursor)) (kept) } {
                (v.say("Next page", "다음 페이지"))
            } }
        }
    }
}

/// A search box, and a filter by one of some words.
fn search(v: &Visit, (name, label): (&str, &str), (filter, words): (&str, &[&str])) -> Markup {
    let chosen = v.parameter(filter).unwrap_or_default();
    html! {
        form.search role="search" {
            input type="search" name=(name) value=[v.parameter(name)] aria-label=(label) placeholder=(label);
            select name=(filter) aria-label=(word(v, filter)) {
                option value="" { (v.say("All", "전체")) }
                @for name in words { option value=(name) selected[*name == chosen] { (word(v, name)) } }
            }
            button.quiet { (v.say("Search", "검색")) }
        }
    }
}
