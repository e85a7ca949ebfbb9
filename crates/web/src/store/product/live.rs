//! The parts of a sale's page that depend on the sale's state. A page with an event stream also includes
//! the parts for the other states, so that `sale.js` can switch without a request.

use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::words::SaleState;
use firstcome_i18n::text;
use maud::{Html, html};

use super::checklist::Buyer;
use super::offer::Offer;
use super::{conditions, forms};
use crate::store::{access_code, next_drop, reminder};
use crate::visit::Visit;

/// Which forms a sale's page shows, depending on the sale's state.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Forms {
    Buy,
    Wait,
    /// The sale is over, and buyers can only ask to be notified of the next sale.
    Over,
}

impl Forms {
    const fn name(self) -> &'static str {
        match self {
            Self::Buy => "buy",
            Self::Wait => "wait",
            Self::Over => "over",
        }
    }
}

fn state_text(v: &Visit, state: &SaleState) -> String {
    match state {
        SaleState::Open => text!(v, "catalogue-on-sale"),
        SaleState::Paused => text!(v, "catalogue-paused-for-moment"),
        SaleState::SoldOut => text!(v, "catalogue-sold-out"),
        _ => text!(v, "catalogue-this-sale-is-over"),
    }
}

/// Renders a sale's state as a badge.
pub(super) fn state(v: &Visit, state: &SaleState) -> Html {
    html! { span.state.{ "is-" (state) } { (state_text(v, state)) } }
}

/// Renders the badge that shows a sale's state. Unless the sale has a draw, the badge's data attributes
/// hold the labels of the other states, so that the page's script can update it.
///
/// A scheduled sale's badge already reads "on sale", so the caller must hide it until the sale opens. A
/// sale that staff have called off is labelled as such, whatever its state.
pub(super) fn badge(v: &Visit, sale: &SaleBody) -> Html {
    let shown = if sale.state == SaleState::Scheduled { &SaleState::Open } else { &sale.state };
    let is_live = !sale.opening.is_draw();
    let text = |it| is_live.then(|| state_text(v, &it));
    let called_off = text!(v, "sale-called-off");
    html! {
        span.state.{ "is-" (shown) } data-open=[text(SaleState::Open)] data-sold_out=[text(SaleState::SoldOut)]
            data-paused=[text(SaleState::Paused)] data-closed=[text(SaleState::Closed)]
            data-called_off=[is_live.then_some(&called_off)] {
            @if sale.called_off_at.is_some() { (called_off) } @else { (state_text(v, shown)) }
        }
    }
}

/// Renders a sale's purchase and waitlist forms, and its conditions of purchase. `country` is the
/// shipping destination. A paused or ended sale shows none of these, but one that is paused before it
/// opens shows its opening date.
///
/// Unless the sale is closed or has a draw, the forms for its other states go into `template` elements,
/// so that the page's script can switch to them.
pub(super) fn forms(
    v: &Visit,
    (sale, product): (&SaleBody, &ProductBody),
    offer: &Offer<'_>,
    (buyer, country): (Option<&Buyer>, &str),
) -> Html {
    let render = |forms: Forms, offer: &Offer<'_>| match forms {
        Forms::Buy | Forms::Wait => {
            html! { (forms::all(v, product, offer, country)) (conditions::section(v, product, offer, buyer)) }
        }
        Forms::Over => next_drop::form(v, product, Some(sale), true),
    };
    let shown = match sale.state {
        SaleState::Scheduled | SaleState::Open | SaleState::SoldOut if offer.must_wait() => {
            Some(Forms::Wait)
        }
        SaleState::Scheduled | SaleState::Open | SaleState::SoldOut => Some(Forms::Buy),
        SaleState::Closed => Some(Forms::Over),
        _ => None,
    };
    let current = shown.map_or_else(|| announcement(v, sale, offer), |forms| render(forms, offer));
    if sale.opening.is_draw() {
        return html! {
            @if shown == Some(Forms::Wait) && !offer.is_collecting() { p { (text!(v, "draw-entries-closed")) } }
            (current)
        };
    }
    html! {
        div data-forms=(shown.map_or("none", Forms::name)) { (current) }
        @if sale.state != SaleState::Closed {
            @for forms in [Forms::Buy, Forms::Wait, Forms::Over] {
                template data-part=(forms.name()) {
                    @if shown != Some(forms) { (render(forms, &offer.with_sold_out(forms == Forms::Wait))) }
                }
            }
        }
    }
}

/// Renders the date of a sale that is paused before its opening, with a reminder button if a
/// reminder can be booked. Empty for any other sale.
fn announcement(v: &Visit, sale: &SaleBody, offer: &Offer<'_>) -> Html {
    html! { @if offer.is_paused_early() {
        form method="post" action=(reminder::path(&sale.id)) data-announced data-until-over {
            p { (reminder::opening(v, sale)) }
            (access_code::kept(v))
            @if offer.can_remind { button.big { (reminder::label(v, sale)) } }
        }
    } }
}
