//! The figures in the waiting room, such as the buyer's position and the units left. `room.js` updates
//! them in the browser with the same logic.

use std::cmp::Ordering;

use firstcome_api_types::draw::WaitlistBody;
use firstcome_api_types::stock::StockBody;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use firstcome_api_types::words::{SaleState, StockLevel};
use firstcome_i18n::text;
use maud::{Html, html};

use super::entry::Entry;
use crate::format::number;
use crate::visit::Visit;

/// Renders the number of entries in a draw and the available units. If the sale hides that figure,
/// shows its stock level instead, or says that it is hidden.
pub(super) fn before_draw(v: &Visit, line: &WaitlistBody) -> Html {
    html! {
        dl.facts {
            div { dt { (text!(v, "room-entries")) } dd data-entries { (number(v, line.entries)) } }
            (units(v, &line.stock))
        }
    }
}

/// Checks whether an entrant in a draw has missed out so far: no units are available, and their position
/// in the drawn order has not been reached. Returns `false` if they have no position yet, or if the
/// sale's public stock figures do not show that it has no units left.
pub(super) fn is_not_drawn(entry: &WaitlistEntryBody, line: &WaitlistBody) -> bool {
    let place = entry.draw.as_ref().and_then(|draw| draw.place);
    place.is_some_and(|place| place >= line.cursor) && available(&line.stock) == Some(0)
}

/// Renders how many people are ahead of the buyer on the waitlist, how many units are left, how fast the
/// waitlist moves, and the buyer's chances.
pub(super) fn in_line(
    v: &Visit,
    entry: &Entry,
    line: &WaitlistBody,
    per_second: Option<u32>,
) -> Html {
    let body = &entry.body;
    let has_draw = entry.sale.opening.is_draw();
    // Without a draw, ignore the buyer's position unless `position_exact` is set, because it is
    // otherwise only a lower bound.
    let position = body.position.filter(|_| body.position_exact || has_draw);
    let ahead = position.unwrap_or_else(|| line.waiting.saturating_sub(1));
    let place = body.draw.as_ref().and_then(|draw| draw.place);
    let was_passed = place.is_some_and(|place| place < line.cursor);
    let outlook = available(&line.stock).map(|units| u64::from(ahead).cmp(&units));
    let outlooks = [
        (Ordering::Greater, "short", text!(v, "room-outlook-short")),
        (Ordering::Equal, "close", text!(v, "room-outlook-close")),
        (Ordering::Less, "good", text!(v, "room-outlook-good")),
    ];
    html! {
        @if has_draw && place.is_none() { p { (text!(v, "room-late")) } }
        @if was_passed && body.quantity > 1 { p { (text!(v, "room-passed")) } }
        @else if was_passed { p { (text!(v, "waitlist-passed-holding")) } }
        dl.facts data-passed[was_passed] data-revision=(line.stock.revision) {
            div {
                dt { (text!(v, "room-ahead")) }
                dd data-ahead=(ahead) data-at-most=(text!(v, "room-at-most", count = "{}")) {
                    @if body.position_exact { (number(v, ahead)) }
                    @else { (text!(v, "room-at-most", count = number(v, ahead))) }
                }
            }
            (units(v, &line.stock))
            @if let Some(numbers) = line.stock.numbers {
                div { dt { (text!(v, "room-held")) } dd data-held { (number(v, numbers.held)) } }
            }
            div {
                dt { (text!(v, "room-speed")) }
                dd data-speed=(text!(v, "room-speed-measured", count = "{}")) data-still=(text!(v, "room-speed-still")) {
                    @if let Some(most) = per_second { (text!(v, "room-speed-paced", count = number(v, most))) }
                    @else { (text!(v, "room-speed-unpaced")) }
                }
            }
        }
        div role="status" hidden[!body.on_offer] {
            @for (order, name, text) in outlooks {
                p data-when=(name) hidden[outlook != Some(order)] { strong { (text) } }
            }
        }
    }
}

/// Renders how many units are left, as far as the sale discloses it: a number, a rough level, or a
/// note that it is hidden.
fn units(v: &Visit, stock: &StockBody) -> Html {
    let plenty = text!(v, "stock-in-stock");
    let low = text!(v, "stock-almost-gone");
    let unknown = text!(v, "room-units-hidden");
    html! {
        div {
            dt { (text!(v, "room-units")) }
            dd data-units=(unknown) data-plenty=(plenty) data-low=(low) {
                @match (available(stock), &stock.level) {
                    (Some(units), _) => (number(v, units)),
                    (None, Some(StockLevel::Low)) => (low),
                    (None, Some(_)) => (plenty),
                    (None, None) => (unknown),
                }
            }
        }
    }
}

/// Returns the number of available units, or `None` if the sale hides it. A sold-out sale always
/// gives 0.
fn available(stock: &StockBody) -> Option<u64> {
    let is_empty = stock.level == Some(StockLevel::None) || stock.state == Some(SaleState::SoldOut);
    stock.numbers.map(|it| it.available).or_else(|| is_empty.then_some(0))
}
