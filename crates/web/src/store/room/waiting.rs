//! The page of a buyer's entry that is still waiting, for a draw (lottery) or on a waitlist. The page's
//! script reveals its hidden parts when they apply.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::words::{DrawRandomness, DrawState, SaleState};
use firstcome_i18n::text;
use maud::{Html, html};

use super::entry::{Entry, receipt_of};
use super::position;
use crate::error::PageError;
use crate::form::{self, hidden};
use crate::format::{money, number};
use crate::store::product;
use crate::store::product::draw::timing;
use crate::store::{load, polling, waitlist};
use crate::url;
use crate::visit::Visit;

/// Renders the waiting room for an entry that is still waiting in a draw or on a waitlist. Returns
/// the page's title and content. Fails with `NotFound` if the entry's waitlist is not among the
/// sale's.
pub(super) async fn view(
    v: &Visit,
    entry: &Entry,
    product: &ProductBody,
) -> Result<(String, Html), PageError> {
    let path = op::get_line(&entry.sale.id).local().target();
    let lines = load::lines(v, &entry.sale).await?;
    let line = lines.lines.iter().find(|it| it.sale_id == entry.line).ok_or(PageError::NotFound)?;
    let place = entry.body.draw.as_ref().and_then(|draw| draw.place);
    let is_undrawn = entry.body.draw.is_some() && place.is_none();
    let is_collecting = is_undrawn && line.draw == Some(DrawState::Collecting);
    let title = if is_undrawn { text!(v, "room-entered") } else { text!(v, "room-in-line") };
    let has_beacon = entry.sale.opening.randomness == Some(DrawRandomness::Beacon);
    let is_frozen = if is_undrawn { !is_collecting } else { line.draw == Some(DrawState::Frozen) };
    let lost = text!(v, "room-lost");
    let has_lost = !is_undrawn
        && line.stock.numbers.is_some_and(|it| it.available + it.held == 0 && it.sold > 0);
    let not_drawn = text!(v, "room-not-drawn");
    let is_not_drawn = !has_lost && position::is_not_drawn(&entry.body, line);
    let heading = match (has_lost, is_not_drawn) {
        (true, _) => &lost,
        (false, true) => &not_drawn,
        (false, false) => &title,
    };
    // The buyer is notified by e-mail when it is their turn. That needs their e-mail address, which this
    // shop lacks for a customer who logs in through an external token issuer.
    let gets_mail =
        !is_undrawn && v.send(op::get_me().local()).await.is_ok_and(|it| it.email.is_some());
    let content = html! {
        div data-follow=(path) data-line=(entry.line) data-opens-at=(entry.sale.opens_at)
            data-receipt=[receipt_of(&entry.body).filter(|_| is_undrawn)]
            data-undrawn[is_undrawn] data-poll=(polling::seconds(v, &entry.sale, lines.waiting()))
            data-version=(polling::version(v, &entry.sale, product)) data-place=[place]
            data-hoping=(title) data-lost=(lost) data-not-drawn=(not_drawn) {
            h1 { (heading) }
            div data-when="lost" hidden[!has_lost] { p { (text!(v, "room-lost-hint")) } }
            p data-when="not-drawn" hidden[!is_not_drawn] { (text!(v, "room-not-drawn-hint")) }
            div data-when="none-left" hidden[!has_lost && !is_not_drawn] {
                p { @if gets_mail { (text!(v, "room-comes-back-mail")) } @else { (text!(v, "room-comes-back")) } }
                p { a.button.big href="/" { (text!(v, "wishlist-keep-shopping")) } }
            }
            @if entry.body.on_offer {
                p.waiting data-when="paused" hidden[lines.state != SaleState::Paused] { (text!(v, "room-paused")) }
            }
            @if is_collecting { div data-when="collecting" { (timing(v, &entry.sale)) } }
            @if entry.sale.opening.is_draw() {
                div.waiting data-when="frozen" hidden[!is_frozen] {
                    p { strong { (text!(v, "room-frozen")) } }
                    p {
                        @if has_beacon { (text!(v, "room-frozen-beacon")) }
                        @else { (text!(v, "room-frozen-local")) }
                    }
                }
            }
            @if let Some(place) = place {
                p.place {
                    (text!(v, "room-place")) br;
                    strong { (number(v, place.saturating_add(1))) } " "
                    (text!(v, "room-place-of", count = number(v, line.entries)))
                }
            }
            div data-when="hoping" hidden[has_lost || is_not_drawn] {
                @if is_undrawn { (position::before_draw(v, line)) }
                @else { (position::in_line(v, entry, line, lines.admit_per_second)) }
                p.won { (text!(v, "room-leave-page")) }
            }
            (waitlist::lower_form(v, &entry.body, &url::place(&entry.body.id)))
            @if is_collecting { div data-when="collecting" { (early_steps(v, entry)) } }
            details data-when="closed-list" hidden[is_collecting] { (leave_for_good(v, &entry.body.id)) }
        }
    };
    Ok((heading.clone(), content))
}

/// Renders the forms that a draw's entrant can use before the sale opens: one to switch variants, if
/// that is possible, and one to leave the draw.
fn early_steps(v: &Visit, entry: &Entry) -> Html {
    let page = url::place(&entry.body.id);
    let variants = &entry.sale.variants;
    html! {
        @if entry.can_change() {
            details {
                summary { (text!(v, "room-change")) }
                form.search method="post" action={ (page) "/change" } {
                    (hidden("next", &page)) (form::key())
                    select name="target" aria-label=(text!(v, "room-change")) {
                        @for it in variants.iter().filter(|it| it.state != SaleState::Discontinued) {
                            option value=(it.sale_id) selected[it.sale_id == entry.line] disabled[it.sale_id != entry.line && product::is_empty(&it.stock)] {
                                (options_text(&it.options)) " · " (money(v, &it.price))
                            }
                        }
                    }
                    button.quiet { (text!(v, "room-change-save")) }
                }
            }
        } @else if variants.len() > 1 { p.hint { (text!(v, "room-change-with-code")) } }
        (leave_form(&entry.body.id, &text!(v, "room-leave-draw")))
    }
}

/// Renders the content of a `<details>` element for leaving a waitlist: a warning that this is
/// final, and a confirmation button.
pub(super) fn leave_for_good(v: &Visit, id: &str) -> Html {
    html! {
        summary { (text!(v, "room-leave-line")) }
        p { (text!(v, "room-leave-final")) }
        (leave_form(id, &text!(v, "room-leave-confirm")))
    }
}

fn leave_form(id: &str, label: &str) -> Html {
    let page = url::place(id);
    html! {
        form method="post" action={ (page) "/removal" } {
            (hidden("next", &page))
            button.quiet { (label) }
        }
    }
}
