//! Formats money, times and addresses in the visitor's language and the shop's time zone.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::country::Country;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::rfc3339;
use maud::{Html, html};

use crate::visit::Visit;
use crate::words::fill;

/// Formats an amount with its currency for the visitor's locale.
pub(super) fn money(v: &Visit, money: &MoneyBody) -> String {
    v.locale.money(money.amount, money.exponent(), &money.currency)
}

/// Formats the lowest and the highest of several prices, or one price if they are equal.
pub(super) fn price_range(v: &Visit, (lowest, highest): (&MoneyBody, &MoneyBody)) -> String {
    if lowest == highest {
        return money(v, lowest);
    }
    format!("{} \u{2013} {}", money(v, lowest), money(v, highest))
}

/// Formats a whole number with the digit grouping of the visitor's locale.
pub(super) fn number(v: &Visit, count: impl Into<u64>) -> String {
    v.locale.amount(i64::try_from(count.into()).unwrap_or(i64::MAX), 0)
}

/// Renders an RFC 3339 time as a `<time>` element in the shop's zone, to the minute.
pub(super) fn time(v: &Visit, at: &str) -> Html {
    instant(at, |ms| v.locale.date_time(ms, &v.shop.zone))
}

/// Renders an RFC 3339 time as a `<time>` element in the shop's zone, to the second.
pub(super) fn exact_time(v: &Visit, at: &str) -> Html {
    instant(at, |ms| v.locale.exact_date_time(ms, &v.shop.zone))
}

/// Renders the last minute before the RFC 3339 time `end`, in the shop's zone. A period that ends
/// at midnight thus shows 23:59, and does not seem to include the next day.
pub(super) fn last_moment(v: &Visit, end: &str) -> Html {
    instant(end, |ms| v.locale.date_time(ms - 1, &v.shop.zone))
}

fn instant(at: &str, write: impl FnOnce(i64) -> String) -> Html {
    let text = rfc3339::parse(at).map_or_else(|| at.to_owned(), |ms| write(ms.get()));
    html! { time datetime=(at) { (text) } }
}

/// Renders a timer element that shows the RFC 3339 time `until` as a date and time. In the browser,
/// the page's script replaces that text with a live countdown.
pub(super) fn countdown(v: &Visit, until: &str) -> Html {
    html! { strong.countdown data-until=(until) role="timer" { (time(v, until)) } }
}

/// Renders a deadline in two versions: the sentence `counting` with a countdown for browsers with
/// JavaScript, and `fixed` with the date and time for others. Each must contain `SLOT`.
pub(super) fn deadline(v: &Visit, until: &str, counting: &str, fixed: &str) -> Html {
    html! {
        span data-scripted hidden { (fill(counting, &countdown(v, until))) }
        noscript { (fill(fixed, &time(v, until))) }
    }
}

/// Returns the milliseconds until an RFC 3339 time by the cluster's clock; negative once it has passed.
pub(super) fn ms_until(v: &Visit, time: &str) -> i64 {
    rfc3339::parse(time).unwrap_or_default().get() - v.host.now().get()
}

/// Returns whether a day such as `2027-03-01` is still in the future. An item that starts shipping on
/// such a day is a pre-order. A day begins at midnight UTC, as it does in the domain rules.
pub(super) fn is_ahead(v: &Visit, day: &str) -> bool {
    ms_until(v, &format!("{day}T00:00:00Z")) > 0
}

/// Renders a postal address in its country's layout, followed by the phone number.
pub(super) fn address_lines(v: &Visit, address: &DeliveryAddress) -> Html {
    let country = address.country.as_deref().map(|code| v.locale.country(code));
    html! {
        address { @for line in address.lines(country.as_deref()) { (line) br; } (address.phone) }
    }
}

/// Returns every country with its name, sorted by name.
pub(super) fn countries(v: &Visit) -> Vec<(Country, String)> {
    let mut all: Vec<_> = Country::all().map(|it| (it, v.locale.country(it.code()))).collect();
    // Sort accented letters like plain ones. By code point, the Åland Islands would come after Zimbabwe.
    all.sort_by_cached_key(|(_, name)| {
        name.replace(['Å', 'Ä'], "A").replace('Ö', "O").replace('ô', "o").replace('é', "e")
    });
    all
}
