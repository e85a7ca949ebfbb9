//! The page of a waitlist entry whose sale is hidden from buyers, because staff have unpublished its
//! product.

use firstcome_api_types::op;
use firstcome_api_types::words::WaitlistEntryStatus;
use firstcome_i18n::text;
use maud::html;

use super::{REFRESH_SECONDS, draw_links, removal, waiting};
use crate::error::PageError;
use crate::page::{HtmlPage, Page};
use crate::store::waitlist;
use crate::url;
use crate::visit::Visit;

pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let entry = v.send(op::get_waitlist_entry(id)).await?;
    let is_waiting = entry.status == WaitlistEntryStatus::Waiting;
    let title =
        if is_waiting { text!(v, "room-in-line") } else { text!(v, "waitlist-item-withdrawn") };
    // While the product is a draft, buyers can see the sale's draw only if it has already taken place.
    let is_drawn = entry.draw.as_ref().is_some_and(|draw| draw.place.is_some());
    let body = html! {
        section #room.notice {
            @if let Some(name) = &entry.name { p.subject { (name) " × " (entry.quantity) } }
            h1 { (title) }
            (removal(v, &entry).unwrap_or_default())
            @if is_waiting {
                p.waiting data-again=(REFRESH_SECONDS) { (text!(v, "waitlist-not-on-offer")) }
                (waitlist::lower_form(v, &entry, &url::place(id)))
                details { (waiting::leave_for_good(v, id)) }
            } @else if let Some(order) = &entry.order_id {
                p { a.button.big href=(url::order(order)) { (text!(v, "account-your-order")) } }
            }
            (draw_links(v, &entry, is_drawn))
            p { a href="/account#places" { (text!(v, "common-account")) } }
        }
    };
    let refresh_seconds = is_waiting.then_some(REFRESH_SECONDS);
    Ok(Page::Html(HtmlPage { refresh_seconds, ..HtmlPage::new(title, body) }))
}
