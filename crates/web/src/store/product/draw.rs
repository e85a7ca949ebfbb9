//! The parts of a sale's page that describe its draw (lottery).

use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::words::SaleState;
use firstcome_i18n::text;
use maud::{Html, html};

use crate::format::{countdown, time};
use crate::url;
use crate::visit::Visit;
use crate::words::{SLOT, fill};

/// Renders the time at which a sale's draw (lottery) stops accepting entries. The page's script adds a
/// countdown, and the buyer's local time if that differs from the shop's.
pub(in crate::store) fn timing(v: &Visit, sale: &SaleBody) -> Html {
    html! {
        div.timing {
            p data-scripted hidden {
                (fill(&text!(v, "draw-in", countdown = SLOT), &countdown(v, &sale.opens_at)))
                br; (time(v, &sale.opens_at))
            }
            noscript { p { (fill(&text!(v, "draw-at", time = SLOT), &time(v, &sale.opens_at))) } }
            p.hint hidden data-local=(text!(v, "catalogue-your-time", time = "{}"))
                data-at=(sale.opens_at) data-zone=(v.shop.zone.name()) {}
        }
    }
}

/// Renders a link to the visitor's own waitlist entry, which the sale's page cannot show because it is
/// cached for all visitors. Also links to the calendar file if the sale is scheduled, and to the
/// verification page if it has a draw.
pub(super) fn links(v: &Visit, sale: &SaleBody) -> Html {
    let page = url::page_of(&sale.id);
    html! {
        p.links {
            a href={ (page) "/place" } { (text!(v, "draw-own-place")) } " "
            @if sale.state == SaleState::Scheduled { a href={ (page) "/calendar.ics" } { (text!(v, "ready-calendar")) } " " }
            @if sale.opening.is_draw() { a href={ (page) "/draw" } { (text!(v, "room-check")) } }
        }
    }
}
