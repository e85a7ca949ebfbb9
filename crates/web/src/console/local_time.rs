//! Times typed in the shop's zone. A time that daylight saving skips or repeats is ambiguous, so
//! the form asks which instant is meant.

use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;
use firstcome_i18n::LocalTimeError::{Invalid, Repeated, Skipped};
use firstcome_i18n::text;
use firstcome_input::blank;
use maud::{Html, html};

use crate::visit::Visit;

/// Parses the form field `name` as a time in the shop's zone, or as RFC 3339. A time that a clock
/// change skips or repeats is an error until the form says which instant is meant. The error is
/// shown to the user.
pub(super) fn entered(v: &Visit, name: &str) -> Result<Millis, String> {
    let typed = &blank::fold(v.form_value(name));
    if let Some(at) = rfc3339::parse(typed) {
        return Ok(at);
    }
    let zone = v.shop.zone.name();
    let (candidates, question) = match v.shop.zone.parse_local(typed) {
        Ok(ms) => return Ok(Millis::new(ms)),
        Err(Invalid) => return Err(text!(v, "console-time-invalid")),
        Err(Skipped { earlier, later }) => {
            ([earlier, later], text!(v, "console-time-skipped", zone = zone))
        }
        Err(Repeated { earlier, later }) => {
            ([earlier, later], text!(v, "console-time-repeated", zone = zone))
        }
    };
    answer(v, name).filter(|at| candidates.contains(&at.get())).ok_or(question)
}

/// Converts an RFC 3339 time to the value of a `datetime-local` input in the shop's zone. Other
/// text is returned unchanged.
pub(super) fn input_text(v: &Visit, text: &str) -> String {
    let Some(at) = rfc3339::parse(text) else { return text.to_owned() };
    let minute = v.shop.zone.local_input(at.get());
    match at.get() / 1000 % 60 {
        0 => minute,
        second => format!("{minute}:{second:02}"),
    }
}

/// Renders radio buttons for the two possible instants if a clock change skips or repeats the local
/// time in `text`. Otherwise renders nothing.
pub(super) fn question(v: &Visit, name: &str, text: &str) -> Html {
    let Err(Skipped { earlier, later } | Repeated { earlier, later }) =
        v.shop.zone.parse_local(&input_text(v, text))
    else {
        return html! {};
    };
    let chosen = rfc3339::parse(text).or_else(|| answer(v, name)).map(Millis::get);
    html! {
        fieldset.instants { legend { (text!(v, "console-time-which")) }
            @for (ms, side) in [(earlier, text!(v, "console-time-before")), (later, text!(v, "console-time-after"))] { label.check {
                input type="radio" name=(answer_field(name)) value=(rfc3339::format(Millis::new(ms))) checked[chosen == Some(ms)];
                span { (v.locale.date_time(ms, &v.shop.zone)) small { (side) } }
            } }
        }
    }
}

fn answer(v: &Visit, name: &str) -> Option<Millis> {
    rfc3339::parse(v.form_value(&answer_field(name)))
}

fn answer_field(name: &str) -> String {
    format!("{name}_instant")
}
