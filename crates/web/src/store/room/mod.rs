//! The waiting room: the page of a buyer's waitlist entry, in a sale that has a draw (lottery) or admits
//! buyers at a limited rate.
//!
//! The page reads the entry once, from this node's local data. `room.js` then polls the state of the
//! waitlist, a response that all of the sale's buyers share. It reloads the page only when the offer has
//! changed, the draw has happened or the buyer's turn may have come.

mod ended;
mod entry;
mod position;
mod waiting;
mod withdrawn;

use firstcome_api_types::code::Code;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use firstcome_api_types::words::{SaleState, WaitlistEntryStatus};
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Html, html};

pub(super) use self::ended::removal;
use self::entry::Entry;
pub(super) use self::entry::{receipt, receipt_of};
use super::product::gallery;
use super::{buy, load, polling, terms, waitlist};
use crate::error::PageError;
use crate::format::ms_until;
use crate::page::{HtmlPage, Page};
use crate::visit::Visit;
use crate::{assets, form, url};

/// The shortest interval at which a browser without JavaScript reloads the page of a waitlist entry that
/// is still waiting.
const REFRESH_SECONDS: u32 = 30;
/// Entrants in a draw can change their size only until this long before the sale opens. A change leaves
/// one variant's draw and enters another's, and the opening must not fall between those two steps.
const CHANGE_UNTIL_MS: i64 = 10_000;

/// Shows the waiting room page for a waitlist entry, or redirects to the entry that replaced it.
pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    v.catch_up(v.query_param("revision").and_then(|it| it.parse().ok()).unwrap_or(0)).await;
    let entry = match Entry::current(v, id).await {
        Err(error) if error.is_missing() => return withdrawn::show(v, id).await,
        entry => entry?,
    };
    if entry.body.id != id {
        return Ok(Page::Redirect(url::place(&entry.body.id)));
    }
    let product = load::product(v, &entry.sale.product_id).await?;
    let is_waiting = entry.is_waiting();
    let (title, content) = if is_waiting {
        waiting::view(v, &entry, &product).await?
    } else {
        ended::view(v, &entry).await?
    };
    let body = html! {
        article.product.room {
            (gallery::of_line(v, &product, &entry.sale, &entry.line))
            div #room.offer {
                p.subject { a href=(entry.sale_page()) { (entry.name()) } " × " (entry.body.quantity) }
                (notice(v))
                @if is_waiting { (terms::of_entry(v, &entry.body, Some(&entry.sale), Some(&product))) }
                (content)
                (draw_links(v, &entry.body, true))
            }
        }
        @if is_waiting { script type="module" src=(assets::path("room.js")) {} }
    };
    Ok(Page::Html(HtmlPage {
        refresh_seconds: is_waiting
            .then(|| polling::seconds(v, &entry.sale, 0).max(REFRESH_SECONDS)),
        refresh_to: Some(url::place(id)),
        ..HtmlPage::new(title, body)
    }))
}

/// Checks whether an entrant in a draw has missed out so far: the entry is still waiting, no units are
/// available, and its position in the drawn order has not been reached. Returns `false` for an entry
/// outside a draw, or if the sale's waitlists cannot be loaded.
pub(super) async fn was_not_drawn(v: &Visit, entry: &WaitlistEntryBody, sale: &SaleBody) -> bool {
    if entry.status != WaitlistEntryStatus::Waiting || entry.draw.is_none() {
        return false;
    }
    load::lines(v, sale).await.is_ok_and(|all| {
        all.lines.iter().any(|line| line.sale_id == sale.id && position::is_not_drawn(entry, line))
    })
}

/// Renders a link to a draw entry's receipt and, with `has_check`, one to the page that verifies
/// the draw. Renders nothing for other entries.
fn draw_links(v: &Visit, entry: &WaitlistEntryBody, has_check: bool) -> Html {
    html! { @if entry.draw.is_some() {
        p.links {
            @if has_check { a href={ (url::place(&entry.id)) "/check" } { (text!(v, "room-check")) } " " }
            a href={ (url::place(&entry.id)) "/receipt" } { (text!(v, "room-receipt")) }
        }
    } }
}

/// Renders the alert that the `notice` query parameter selects, which explains why joining or
/// changing an entry failed.
fn notice(v: &Visit) -> Html {
    let text = match v.query_param("notice").as_deref() {
        Some("already") => text!(v, "error-already-waiting"),
        Some("late") => text!(v, "room-change-too-late"),
        Some("refused") => text!(v, "room-change-refused"),
        _ => return html! {},
    };
    html! { p.waiting role="alert" { (text) } }
}

/// Redirects to the page of the buyer's waitlist entry in sale `id`, with `rest` appended to the
/// path: nothing, or `/check` for verifying the draw. Shows a 404 page if they have no entry.
pub(super) async fn find(v: &Visit, id: &str, rest: &str) -> Result<Page, PageError> {
    let sale = load::whole_sale(v, id).await?;
    if let Some(entry) = entry::own_in(v, &sale, None).await? {
        let notice = v.query_string(&["notice"]).replacen('&', "?", 1);
        return Ok(Page::Redirect(format!("{}{rest}{notice}", url::place(&entry))));
    }
    let title = text!(v, "draw-no-entry");
    let body = html! {
        section.notice {
            h1 { (title) }
            p { (text!(v, "draw-no-entry-hint")) }
            p { a.button href=(url::page_of(&sale.id)) { (text!(v, "draw-to-sale")) } }
        }
    };
    Ok(Page::Html(HtmlPage { status: StatusCode::NOT_FOUND, ..HtmlPage::new(title, body) }))
}

/// Removes the buyer's entry, or the one that replaced it, from its waitlist. Then redirects to
/// `next` or to the account.
pub(super) async fn leave(v: &Visit, id: &str) -> Result<Page, PageError> {
    match Entry::current(v, id).await {
        Ok(entry) => waitlist::give_up(v, &entry.body.id).await?,
        // This waitlist entry is for a product and not for a sale, so it has no waiting room.
        Err(PageError::NotFound) => waitlist::give_up(v, id).await?,
        // The entry's sale is no longer public and cannot be loaded, but the buyer can still leave its
        // waitlist.
        Err(error) if error.is_missing() => waitlist::give_up(v, id).await?,
        Err(error) => return Err(error),
    }
    let has_next = v.form().contains_key("next");
    Ok(Page::Redirect(if has_next { v.next() } else { "/account#places".to_owned() }))
}

/// Switches a buyer's draw entry to the variant in the submitted form. Each variant has its own draw, so
/// this leaves the old draw and enters the new one. Resubmitting the form finishes an interrupted
/// switch.
///
/// If the new draw refuses the entry, re-enters the old one, where the entry gets the same hash (Merkle
/// leaf) as before. If that fails too, the entry is lost.
pub(super) async fn change(v: &Visit, id: &str) -> Result<Page, PageError> {
    let entry = Entry::current(v, id).await?;
    let target = buy::target(v)?;
    let id = &entry.body.id;
    let back = |notice: &str| Ok(Page::Redirect(format!("{}{notice}", url::place(id))));
    if target == entry.line {
        return back("");
    }
    if !entry.can_change() || entry.sale.variants.iter().all(|it| it.sale_id != target) {
        return back("?notice=refused");
    }
    if entry.is_waiting() {
        let is_late = ms_until(v, &entry.sale.opens_at) < CHANGE_UNTIL_MS;
        if is_late || entry.sale.state != SaleState::Scheduled {
            return back("?notice=late");
        }
        waitlist::give_up(v, id).await?;
    }
    let quantity = entry.body.quantity;
    match waitlist::enter(v, target, quantity, &form::new_key()).await {
        Ok(new) => Ok(Page::Redirect(url::place(&new.id))),
        Err(error) if error.code() == Some(Code::AlreadyWaiting) => find(v, target, "").await,
        Err(PageError::Refused(problem)) if problem.status < 500 && !problem.retryable => {
            match waitlist::enter(v, &entry.line, quantity, &form::new_key()).await {
                Ok(old) => Ok(Page::Redirect(format!("{}?notice=refused", url::place(&old.id)))),
                // Re-entering the original draw failed too. The entry's page tells the buyer that their
                // place is lost.
                Err(_) => back(""),
            }
        }
        Err(error) => Err(error),
    }
}
