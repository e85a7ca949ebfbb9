//! Shows a buyer's waitlist entry: its row on the account page, and the page that confirms a new entry.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::full_name;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use firstcome_api_types::words::WaitlistEntryStatus;
use firstcome_i18n::text;
use maud::{Html, html};

use super::{load, room, terms, waitlist};
use crate::error::PageError;
use crate::page::Page;
use crate::url;
use crate::visit::Visit;

/// Shows the page that confirms a new waitlist entry, and says what happens next. If the entry has already ended,
/// redirects to its order or to the account.
pub(super) async fn confirmation(v: &Visit, id: &str) -> Result<Page, PageError> {
    let place = v.send(op::get_waitlist_entry(id)).await?;
    if place.status != WaitlistEntryStatus::Waiting {
        return Ok(Page::Redirect(
            place.order_id.as_deref().map_or_else(|| "/account#places".to_owned(), url::order),
        ));
    }
    let title = text!(v, "waitlist-joined");
    let body = html! {
        section #places.notice {
            h1 { (title) }
            p { (text!(v, "waitlist-joined-next")) }
            ul.rows { li { (row(v, &place).await) } }
            p { a.button href="/" { (text!(v, "wishlist-keep-shopping")) } }
        }
    };
    Ok(Page::private(title, body))
}

/// Loads a waitlist entry's sale and product, and renders the entry as the content of a list item.
pub(super) async fn row(v: &Visit, place: &WaitlistEntryBody) -> Html {
    let sale = match &place.sale_id {
        Some(id) => load::sale(v, id).await.ok(),
        None => None,
    };
    let product = match sale.as_ref().map(|sale| &sale.product_id).or(place.product_id.as_ref()) {
        Some(id) => load::product(v, id).await.ok(),
        None => None,
    };
    let is_not_drawn = match &sale {
        Some(sale) => room::was_not_drawn(v, place, sale).await,
        None => false,
    };
    render(v, place, sale.as_deref(), product.as_deref(), is_not_drawn)
}

/// Renders a waitlist entry with its position or result and, while it is waiting, a button to leave the
/// waitlist. `sale` and `product` are `None` if they are unpublished, and so hidden from buyers.
/// `is_not_drawn` means that the sale's lottery gave all units to other entrants.
fn render(
    v: &Visit,
    place: &WaitlistEntryBody,
    sale: Option<&SaleBody>,
    product: Option<&ProductBody>,
    is_not_drawn: bool,
) -> Html {
    let name = product.map_or_else(
        || place.name.clone().unwrap_or_else(|| text!(v, "waitlist-unnamed-item")),
        |it| full_name(sale.map_or(&it.name, |sale| &sale.title), &it.options),
    );
    let page = match sale {
        Some(sale) if !waitlist::has_room(sale) => Some(url::page_of(&sale.id)),
        _ if place.sale_id.is_some() => Some(url::place(&place.id)),
        _ => product.map(|it| url::page_of(&it.id)),
    };
    let is_called_off = sale.is_some_and(|sale| sale.called_off_at.is_some());
    let has_draw = sale.is_some_and(|sale| sale.opening.is_draw());
    html! {
        a href=[page] { span { (name) " × " (place.quantity) } }
        @match (place.position, &place.order_id) {
            (_, None) if is_called_off => span.hint { (text!(v, "sale-called-off")) },
            (_, None) if is_not_drawn => span { (text!(v, "room-account-not-drawn")) },
            (Some(0), _) => span { (text!(v, "account-you-are-next")) },
            (Some(ahead), _) => span {
                @if place.position_exact { (text!(v, "account-waitlist-ahead", count = ahead)) }
                @else if has_draw { (text!(v, "room-account-ahead-at-most", count = ahead)) }
                @else { (text!(v, "account-waitlist-ahead-at-least", count = ahead)) }
            },
            (None, Some(order)) => a href={ "/orders/" (order) } { (text!(v, "account-your-order")) },
            (None, None) if place.status == WaitlistEntryStatus::Waiting => span { (text!(v, "room-account-entered")) },
            (None, None) => span.hint { (text!(v, "account-waitlist-over")) },
        }
        (room::removal(v, place).unwrap_or_default())
        @if place.status == WaitlistEntryStatus::Waiting && !is_called_off {
            form method="post" action={ "/places/" (place.id) "/removal" } {
                button.quiet { (text!(v, "account-leave")) }
            }
            (terms::of_entry(v, place, sale, product))
            (waitlist::lower_form(v, place, "/account#places"))
        }
    }
}
