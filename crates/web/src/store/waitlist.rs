//! The forms with which a buyer joins a waitlist, lowers their quantity, or leaves it. Before a sale
//! opens, joining its waitlist means entering its draw (lottery).

use std::sync::Arc;

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::waitlist::{NewWaitlistEntry, WaitlistEntryBody, WaitlistEntryChange};
use firstcome_domain::value::LINE_QUANTITY_MAX;
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Html, html};

use super::access_code;
use super::buy::{ask_for_address, default_address, key, post_with_address, quantity, target};
use super::buy::{price_changed, shown_subtotal};
use super::load;
use crate::error::PageError;
use crate::form::hidden;
use crate::page::{HtmlPage, Page};
use crate::visit::Visit;
use crate::{form, url};

/// The name of the form field which says that joining this waitlist takes the buyer to a waiting room.
/// Its value is `draw` before the sale opens, and `line` afterwards.
pub(super) const ROOM_FIELD: &str = "room";

/// Returns whether a sale has a waiting room, where buyers queue even while units are free. A draw
/// has one, and so does a waitlist that admits buyers at a limited rate.
pub(super) fn has_room(sale: &SaleBody) -> bool {
    sale.opening.is_draw() || (sale.waitlist && sale.admit_per_second.is_some())
}

/// Handles the form that joins a waitlist or enters a draw.
pub(super) async fn join(v: &Visit) -> Result<Page, PageError> {
    let target = target(v)?;
    let room = v.form_value(ROOM_FIELD);
    if v.is_resumed
        && url::is_sale(target)
        && let Some(shown) = shown_subtotal(v, 1)?
    {
        let price = &load::sale(v, target).await?.price;
        if *price != shown {
            return Err(price_changed(v, &shown, price));
        }
    }
    // For a draw, use a new idempotency key instead of the form's. That is safe, because a draw allows
    // only one entry per buyer anyway. The key from a cached page may have been used already, so a buyer
    // who leaves and enters again would only get the first response replayed. A form that is replayed
    // after a login already has its own key.
    let key = if room == "draw" && !v.is_resumed { form::new_key() } else { key(v) };
    let error = match enter(v, target, quantity(v)?, &key).await {
        Ok(entry) if entry.draw.is_some() || !room.is_empty() => {
            return Ok(Page::Redirect(url::place(&entry.id)));
        }
        Ok(entry) => return Ok(Page::Redirect(format!("{}/confirmation", url::place(&entry.id)))),
        Err(error) => error,
    };
    match error.code() {
        Some(Code::AlreadyWaiting) if !room.is_empty() => {
            Ok(Page::Redirect(format!("{}/place?notice=already", url::page_of(target))))
        }
        Some(Code::NotSoldOut) if v.form().contains_key("price") => Ok(buy_instead(v)),
        _ => ask_for_address(v, error),
    }
}

/// Adds the buyer to the waitlist or draw of `target`, with their default address or one to be
/// given later.
pub(super) async fn enter(
    v: &Visit,
    target: &str,
    quantity: u32,
    key: &str,
) -> Result<Arc<WaitlistEntryBody>, PageError> {
    let join =
        if url::is_sale(target) { op::join_sale_waitlist } else { op::join_product_waitlist };
    let address = default_address(v).await?;
    let body = |address_id, address_later| NewWaitlistEntry {
        quantity,
        address_id,
        address: None,
        address_later,
        reserve: true,
        short_hold: true,
        access_code: v.access_code(),
    };
    let request = |id, later| join(target, &body(id, later));
    Ok(post_with_address(v, key, address.as_ref(), request).await?.object)
}

/// Renders the page that offers to order instead of joining the waitlist, because units have become
/// available.
fn buy_instead(v: &Visit) -> Page {
    let title = text!(v, "draw-units-free");
    let body = html! {
        section.notice data-code="not_sold_out" {
            h1 { (title) }
            p { (text!(v, "draw-units-free-hint")) }
            form.buy method="post" action="/orders" {
                @for (name, value) in v.form() { @if name != "key" { (hidden(name, value)) } }
                (form::key())
                button.big data-buy { (text!(v, "catalogue-buy-now")) }
            }
            p { a href=(v.next()) { (text!(v, "error-back")) } }
        }
    };
    Page::Html(HtmlPage { status: StatusCode::CONFLICT, ..HtmlPage::new(title, body) })
}

/// Renders the form that lowers a waitlist entry's quantity and then goes to the page `next`.
/// Renders nothing if the quantity is 1.
pub(super) fn lower_form(v: &Visit, entry: &WaitlistEntryBody, next: &str) -> Html {
    html! { @if entry.quantity > 1 {
        details.lower {
            summary { (text!(v, "waitlist-lower")) }
            p.hint { (text!(v, "waitlist-lower-hint")) }
            form.search method="post" action={ (url::place(&entry.id)) "/quantity" } {
                (hidden("next", next))
                select name="quantity" aria-label=(text!(v, "common-quantity")) {
                    @for count in (1..entry.quantity).rev() { option value=(count) { (count) } }
                }
                button.quiet { (text!(v, "waitlist-lower-save")) }
            }
        }
    } }
}

/// Handles the form that lowers the quantity of waitlist entry `id`, and redirects to the next page.
/// Does not fail if the entry has already ended, because that page shows its status.
pub(super) async fn lower(v: &Visit, id: &str) -> Result<Page, PageError> {
    let quantity = form::count(v, v.form_value("quantity"), 1..=LINE_QUANTITY_MAX);
    let quantity = quantity.map_err(|why| form::invalid(v, "quantity", why))?;
    match v.send(op::update_waitlist_entry(id, &WaitlistEntryChange { quantity })).await {
        Err(error) if error.code() != Some(Code::NotWaiting) => Err(error),
        _ => Ok(Page::Redirect(v.next())),
    }
}

/// Removes the buyer's entry `id` from its waitlist.
pub(super) async fn give_up(v: &Visit, id: &str) -> Result<(), PageError> {
    v.send(op::leave_waitlist(id)).await
}

/// Renders the form that joins the waitlist of the sale or product `target`. With `asks_for_code`,
/// it has an input for an access code; otherwise it passes on this request's code.
pub(crate) fn waitlist_form(v: &Visit, target: &str, asks_for_code: bool) -> Html {
    html! {
        form method="post" action="/places" {
            input type="hidden" name="target" value=(target);
            input type="hidden" name="quantity" value="1";
            input type="hidden" name="next" value=(url::page_of(target));
            (form::key())
            @if asks_for_code { (access_code::field(v)) } @else { (access_code::kept(v)) }
            button.big { (text!(v, "waitlist-join-waitlist")) }
            p.hint { (text!(v, "waitlist-hint")) }
        }
    }
}
