//! The draw and waitlist sections of a sale's live page in the console.
//!
//! The page reloads every second and each variant has its own draw, so fetching every draw would take
//! too many requests. One request reads all waitlists, and two more read the draw and its outcome for a
//! single variant: the one in `?variant=`, or else the first.

use firstcome_api_types::draw::{DrawBody, WaitlistBody};
use firstcome_api_types::op;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::words::{DrawState, SaleAccess};
use firstcome_i18n::text;
use maud::{Html, html};

use super::parts::{cell, table};
use crate::format::time;
use crate::outcome::{Outcome, interventions};
use crate::url;
use crate::visit::Visit;
use crate::words::word;

/// Renders the settings that restrict how a sale admits buyers: a draw, a limit per second, or an access
/// code. Renders nothing for a plain first-come, first-served sale that is open to everybody.
pub(super) fn terms(v: &Visit, sale: &SaleBody) -> Html {
    let opening = &sale.opening;
    html! {
        @if let Some(randomness) = &opening.randomness { span { (word(v, format!("line.{randomness}"))) } }
        @if let Some(at) = &opening.entries_open_at { span { (word(v, "opening.entries_open_at")) ": " (time(v, at)) } }
        @if let Some(pace) = sale.admit_per_second { span { (word(v, "admit_per_second")) ": " (pace) } }
        @if sale.access == SaleAccess::Code { span { (word(v, "access.code")) } }
    }
}

/// Renders the draw section of a sale's live view, or nothing if the sale has no draw. Errors are
/// ignored, so that they cannot break the view.
pub(super) async fn section(v: &Visit, sale: &SaleBody) -> Html {
    let is_never_drawn = sale.called_off_at.as_ref().is_some_and(|at| *at < sale.opens_at);
    if !sale.opening.is_draw() || is_never_drawn {
        return html! {};
    }
    let line = v.send(op::get_line(&sale.id).local()).await;
    let lines = line.map_or_default(|line| line.lines);
    let named = v.query_param("variant");
    let chosen = lines.iter().find(|line| Some(&line.sale_id) == named.as_ref()).or(lines.first());
    let draw: Option<DrawBody> = match chosen {
        Some(line) => v.send(op::get_draw(&line.sale_id).local()).await.ok(),
        None => None,
    };
    let outcome = match &draw {
        Some(draw) => Outcome::of(v, draw).await.ok(),
        None => None,
    };
    html! {
        h2 { (text!(v, "console-line-draw-title")) }
        @match (sale.variants.is_empty(), chosen) {
            (_, None) => { p.hint { (text!(v, "console-line-unavailable")) } }
            (true, Some(only)) => { (figures(v, only)) }
            (false, Some(_)) => { (rows(v, sale, &lines)) }
        }
        @if let Some(draw) = &draw { (proof(v, sale, draw, outcome)) }
    }
}

/// Renders a draw's state, its number of entries, and the position in the drawn order that is served
/// next.
fn figures(v: &Visit, line: &WaitlistBody) -> Html {
    html! {
        dl.figures {
            div { dt { (word(v, "line.draw")) } dd { (state(v, line)) } }
            div { dt { (word(v, "line.entries")) } dd { (line.entries) } }
            div { dt { (word(v, "line.cursor")) } dd { (line.cursor) } }
        }
    }
}

/// Renders a table with the draw and waitlist figures of each variant.
fn rows(v: &Visit, sale: &SaleBody, lines: &[WaitlistBody]) -> Html {
    let rows = lines.iter().map(|line| {
        let page = url::with_variant(v.path(), Some(&line.sale_id));
        [
            cell(variant_name(sale, &line.sale_id).unwrap_or_default()),
            cell(state(v, line)),
            cell(line.entries),
            cell(line.cursor),
            cell(line.waiting),
            html! { a href={ (page) "#line" } { (text!(v, "console-line-show-draw")) } },
        ]
    });
    table(v, ["variant", "line.draw", "line.entries", "line.cursor", "waiting", "details"], rows)
}

/// Renders a draw's outcome, any interventions by staff, notes on its source of randomness, and a
/// link to the public verification page, which has the hashes.
fn proof(v: &Visit, sale: &SaleBody, draw: &DrawBody, outcome: Option<Outcome>) -> Html {
    html! {
        @if let Some(name) = variant_name(sale, &draw.sale_id) { h3 { (text!(v, "console-line-of-variant", variant = name)) } }
        @if let Some(outcome) = outcome.filter(|it| !matches!(it, Outcome::Early)) {
            p.hint { (text!(v, "console-line-outcome")) }
            (interventions(v, std::slice::from_ref(&outcome)))
            p { (outcome.summary(v)) }
        }
        @if draw.round.is_none() { p.waiting { (text!(v, "console-line-local")) } }
        @if let Some(round) = draw.round.filter(|_| draw.state == DrawState::Frozen && !draw.closed_before_draw) {
            p.waiting { (text!(v, "console-line-awaits-beacon", round = round.to_string())) }
        }
        p { a href={ (url::page_of(&draw.sale_id)) "/draw" } { (text!(v, "console-line-check")) } }
    }
}

/// Returns the translated state of a waitlist's draw, or an empty string if it has no draw.
fn state(v: &Visit, line: &WaitlistBody) -> String {
    line.draw.as_ref().map_or_default(|state| word(v, format!("line.{state}")))
}

fn variant_name(sale: &SaleBody, id: &str) -> Option<String> {
    sale.variants.iter().find(|it| it.sale_id == id).map(|it| options_text(&it.options))
}
