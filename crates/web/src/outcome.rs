//! Describes the outcome of a draw in plain words, the same for buyers and for staff.
//!
//! The outcome is what the shop itself reports. In the browser, `draw-check.js` verifies its signature,
//! the entrants' positions and the totals.

use std::collections::BTreeSet;
use std::sync::Arc;

use firstcome_api_types::code::Code;
use firstcome_api_types::draw::DrawBody;
use firstcome_api_types::op;
use firstcome_api_types::outcome::{DrawTermsBody, OutcomeBody};
use firstcome_api_types::words::{DrawActKind, DrawChange, DrawState, OutcomeState};
use firstcome_i18n::{Args, Value, text};
use maud::{Html, html};

use crate::error::PageError;
use crate::format::{money, number};
use crate::url;
use crate::visit::Visit;

/// The maximum number of items in two lists: the successive values of a draw setting that staff changed,
/// and the links to earlier draws. More would not fit a phone's first screen.
const NAMED_MAX: usize = 4;

/// What is known about the outcome of the random draw among one waitlist's entries.
pub(crate) enum Outcome {
    Early,
    ClosedBeforeDraw,
    Undisclosed,
    /// No outcome was recorded, because the cluster was below feature level 3 when the draw's list of
    /// entries was finalised.
    Missing,
    Signed(Arc<OutcomeBody>),
}

impl Outcome {
    pub(crate) async fn of(v: &Visit, draw: &DrawBody) -> Result<Self, PageError> {
        if draw.state != DrawState::Drawn {
            return Ok(if draw.closed_before_draw { Self::ClosedBeforeDraw } else { Self::Early });
        }
        Self::of_drawn(v, &draw.sale_id).await
    }

    pub(crate) async fn of_drawn(v: &Visit, line: &str) -> Result<Self, PageError> {
        match v.get_local(op::get_draw_outcome(line)).await {
            Err(error) if error.code() == Some(Code::NotDisclosed) => Ok(Self::Undisclosed),
            Err(error) if error.code() == Some(Code::NotFound) => Ok(Self::Missing),
            read => Ok(Self::Signed(read?)),
        }
    }

    pub(crate) fn signed(&self) -> Option<&OutcomeBody> {
        if let Self::Signed(body) = self { Some(body) } else { None }
    }

    /// Describes a draw's outcome in the visitor's language: what happened to the units and the
    /// entrants, or why that is unknown. Returns an empty string before the draw.
    pub(crate) fn summary(&self, v: &Visit) -> String {
        let body = match self {
            Self::Early => return String::new(),
            Self::ClosedBeforeDraw => return text!(v, "outcome-closed-before-draw"),
            Self::Undisclosed => return text!(v, "outcome-undisclosed"),
            Self::Missing => return text!(v, "outcome-missing"),
            Self::Signed(body) => &**body,
        };
        let OutcomeBody { state, units, reached, fates, .. } = body;
        let (removed, closed) = body.removed_and_closed();
        let first = text!(
            v,
            "outcome-units",
            units = counted(v, "outcome-unit-count", units.at_freeze.saturating_add(units.added)),
            served = number(v, units.to_the_draw),
            count = *reached,
            number = number(v, *reached),
        );
        let rest = sentences(
            v,
            [
                ("outcome-holding", fates.holding.into()),
                ("outcome-unpaid", fates.unpaid.into()),
                ("outcome-left", fates.left.into()),
                ("outcome-over-limit", fates.over_limit.into()),
                ("outcome-waiting", fates.waiting.into()),
                ("outcome-removed", removed.into()),
                ("outcome-closed-elsewhere", closed.into()),
                ("outcome-added", units.added),
                ("outcome-withdrawn", units.withdrawn),
                ("outcome-to-others", units.to_others),
                ("outcome-free", units.free),
            ],
        );
        let end = match state {
            OutcomeState::Serving => text!(v, "outcome-serving"),
            OutcomeState::CalledOff => text!(v, "outcome-called-off"),
            _ => text!(v, "outcome-closed"),
        };
        [vec![first], rest, vec![end]].concat().join(" ")
    }
}

/// Lists each way in which staff intervened in these draws. States that there was no intervention only
/// if the outcomes of all draws are known.
pub(crate) fn interventions(v: &Visit, lines: &[Outcome]) -> Html {
    let signed: Vec<_> = lines.iter().filter_map(Outcome::signed).collect();
    let removed = signed.iter().map(|it| u64::from(it.removed_and_closed().0)).sum();
    let closed: u64 = signed.iter().map(|it| u64::from(it.removed_and_closed().1)).sum();
    let passed = signed.iter().map(|it| it.units.past_entrants).fold(0, u64::saturating_add);
    let mut named =
        sentences(v, [("intervention-removed", removed), ("intervention-passed", passed)]);
    let change = |what: DrawChange, show: &dyn Fn(&DrawTermsBody) -> String| {
        let line = signed.iter().find(|line| line.changes.iter().any(|it| it.what == what))?;
        let later = line.changes.iter().filter(|it| it.what == what).map(|it| &it.terms);
        let mut values: Vec<_> = [&line.terms].into_iter().chain(later).map(show).collect();
        if values.len() > NAMED_MAX {
            values.splice(NAMED_MAX - 1..values.len() - 1, ["…".to_owned()]);
        }
        Some(values.join(" → "))
    };
    let changes = [
        change(DrawChange::Price, &|it| money(v, &it.price))
            .map(|values| text!(v, "intervention-price", values = values)),
        change(DrawChange::PerCustomerLimit, &|it| number(v, it.per_customer_limit))
            .map(|values| text!(v, "intervention-limit", values = values)),
        change(DrawChange::PayWithinSeconds, &|it| v.locale.span(it.pay_within_seconds))
            .map(|values| text!(v, "intervention-time", values = values)),
        change(DrawChange::Shipping, &|_| String::new()).map(|_| text!(v, "intervention-shipping")),
    ];
    named.extend(changes.into_iter().flatten());
    for kind in DrawActKind::WORDS {
        let acts = signed
            .iter()
            .flat_map(|it| it.acts.iter().flatten())
            .filter(|it| it.kind.as_str() == *kind);
        let count = acts.map(|it| it.count).fold(0, u64::saturating_add);
        named.extend((count > 0).then(|| counted(v, &format!("word-act-{kind}"), count)));
    }
    let earlier: BTreeSet<_> = signed.iter().flat_map(|it| &it.earlier_draws).collect();
    html! {
        @if signed.iter().any(|it| it.interventions() > it.removed_and_closed().1.into()) {
            div #interventions.refused {
                strong { (text!(v, "intervention-heading")) }
                ul.errors {
                    @for text in named { li { (text) } }
                    @if !earlier.is_empty() { li {
                        (counted(v, "intervention-earlier", earlier.len() as u64))
                        @for (id, at) in earlier.iter().take(NAMED_MAX).zip(1_u32..) {
                            " " a href={ (url::page_of(id)) "/draw" } { (text!(v, "intervention-earlier-link", number = at)) }
                        }
                    } }
                }
            }
        } @else if signed.len() == lines.len() && closed == 0 { p { strong { (text!(v, "intervention-none")) } } }
        // These orders were closed in the seller's external shop. It is unknown whether the seller or
        // the buyer closed them, so they are reported separately from interventions by staff.
        @if closed > 0 { p #closed-elsewhere .waiting { (counted(v, "intervention-closed-elsewhere", closed)) } }
    }
}

/// Formats each message id with its count, skipping counts of 0.
fn sentences<const N: usize>(v: &Visit, counts: [(&str, u64); N]) -> Vec<String> {
    counts.into_iter().filter(|it| it.1 > 0).map(|(id, count)| counted(v, id, count)).collect()
}

fn counted(v: &Visit, id: &str, count: u64) -> String {
    let args = [("count", Value::from(count)), ("number", number(v, count).into())];
    v.locale.format(id, Some(&Args::from_iter(args)))
}
