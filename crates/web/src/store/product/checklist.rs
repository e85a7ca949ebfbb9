//! The checklist of what a buyer can prepare before a sale opens, so that buying then takes only one
//! click.

use firstcome_api_types::product::ProductBody;
use firstcome_domain::Millis;
use firstcome_i18n::text;
use maud::{Html, html};

use super::offer::{Offer, Variant};
use crate::store::reminder;
use crate::url;
use crate::visit::Visit;

/// The placeholder for the chosen variant in a link. The script replaces it whenever the choice changes.
const CHOICE: &str = "CHOICE";

/// What the checklist for an upcoming sale needs to know about a logged-in buyer.
pub(super) struct Buyer {
    /// The country of the default address, if the shop delivers there.
    pub(super) country: Option<String>,
    /// The country of the default address, if the shop does not deliver there.
    pub(super) unserved: Option<String>,
    /// Whether the buyer has booked a reminder for this sale.
    pub(super) has_reminder: bool,
}

/// Returns the URL of the buyer's personal page for an upcoming sale, with a variant chosen.
fn ready_url(v: &Visit, offer: &Offer<'_>, variant: Option<&str>) -> String {
    v.offer_url(&format!("{}/ready", url::page_of(offer.id)), variant)
}

/// Renders the button that lets a buyer log in before a sale opens. In the last hour before the opening,
/// it is too late to mail a reminder, so callers show this button instead of the reminder button.
pub(super) fn login_button(v: &Visit, offer: &Offer<'_>) -> Html {
    html! {
        a.button.big data-prepare href=(ready_url(v, offer, offer.chosen().map(|it| it.id)))
            data-choice=(ready_url(v, offer, Some(CHOICE))) { (text!(v, "reminder-log-in")) }
    }
}

/// Renders the buyer's checklist for an upcoming sale, and the calendar link. `buyer` is `None` on the
/// cached version of the sale's page, which all visitors share. On that version, the login link leads to
/// the personalized version, and the page's script also fetches the buyer's own checklist from there.
pub(super) fn section(
    v: &Visit,
    product: &ProductBody,
    offer: &Offer<'_>,
    buyer: Option<&Buyer>,
) -> Html {
    let page = url::page_of(offer.id);
    let chosen = offer.chosen();
    let ready = |variant: Option<&str>| ready_url(v, offer, variant);
    let account =
        |variant: Option<&str>| format!("/account?next={}#address", url::encode(&ready(variant)));
    let link = |to: &dyn Fn(Option<&str>) -> String, label: String| {
        html! { a href=(to(chosen.map(|it| it.id))) data-choice=(to(Some(CHOICE))) { (label) } }
    };
    let has_address = buyer.is_some_and(|it| it.country.is_some());
    let has_reminder = buyer.is_some_and(|it| it.has_reminder);
    let is_prepared = has_reminder || (buyer.is_some() && !offer.can_remind);
    let names = offer.option_names();
    let chosen_text = |value: &str| format!("{names}: {value}");
    html! {
        section #ready data-prepared[is_prepared] data-login-ends=[buyer.and_then(|_| v.login_ends_at()).map(Millis::get)] {
            h2 { (text!(v, "ready-heading")) }
            ul {
                li.done[buyer.is_some()] data-step="login" {
                    @if buyer.is_some() { (text!(v, "ready-logged-in")) }
                    @else {
                        (link(&ready, text!(v, "ready-log-in")))
                        noscript { span.term { (text!(v, "ready-check")) } }
                    }
                }
                @if has_reminder {
                    li.done data-step="reminder" {
                        a href=(v.offer_url(&reminder::path(offer.id), None)) { (text!(v, "reminder-yours")) }
                    }
                }
                @if !product.no_shipping {
                    li.done[has_address] data-step="address" {
                        @if has_address { (text!(v, "ready-address-saved")) }
                        @else { (link(&account, text!(v, "ready-save-address"))) }
                    }
                }
                @if !offer.variants.is_empty() {
                    li.done[chosen.is_some()] data-step="size" data-chosen=(chosen_text("{}")) {
                        @if let Some(label) = chosen.map(Variant::label) { (chosen_text(&label)) }
                        @else { (text!(v, "ready-choose", option = &names)) }
                    }
                }
            }
            a href={ (page) "/calendar.ics" } { (text!(v, "ready-calendar")) }
        }
    }
}
