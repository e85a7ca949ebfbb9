//! The public page for verifying a draw, the lottery that decides the order of a sale's buyers. The
//! server renders all the texts and the draw's outcome, so they do not depend on JavaScript.
//! `draw-check.js` then fetches the draw's data, verifies it, and marks the result of each step.
//! `docs/reference/draw-formats.md` has the formats.

use std::sync::Arc;
use std::time::Duration;

use firstcome_api_types::draw::{BeaconBody, DrawBody, WaitlistsBody};
use firstcome_api_types::op;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use firstcome_api_types::words::{DrawState, SaleState};
use firstcome_i18n::text;
use maud::{Html, html};

use super::load;
use super::room::{receipt_of, removal};
use crate::error::PageError;
use crate::format::time;
use crate::outcome::{Outcome, interventions};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{SLOT, fill, word};
use crate::{assets, url};

/// The URL at which drand's public randomness beacon, quicknet, publishes its rounds.
const QUICKNET_ROUNDS: &str =
    "https://api.drand.sh/52db9ba70e0cc0f6eaf7803dd07447a1f5477735fd3f661792ba94600c84e971/public";
/// How many variants' draws are read before pausing between reads. A sale has up to 100 variants, and
/// one IP address may make 50 public reads per second by default.
const UNPACED_READS: usize = 25;
const PACE: Duration = Duration::from_millis(25);
/// The possible outcomes for an entrant in a draw, which the API calls "fates", plus `unreached` for an
/// entrant who has none of them.
const FATES: [&str; 8] =
    ["holding", "paid", "unpaid", "left", "over_limit", "waiting", "removed_by_shop", "unreached"];

/// Renders the public page for verifying a draw. For a sale with variants, it lists their draws.
pub(super) async fn public(v: &Visit, id: &str) -> Result<Page, PageError> {
    let sale = visible_sale(v, id).await?;
    if sale.as_ref().is_some_and(|sale| !sale.opening.is_draw()) {
        return Err(PageError::NotFound);
    }
    let line = if sale.is_some() { load::sale(v, id).await?.id.clone() } else { id.to_owned() };
    let lines = v.get_local(op::get_line(&line)).await?;
    let is_parent = lines.lines.iter().all(|it| it.sale_id != line);
    let content = if is_parent {
        variants(v, sale.as_deref(), &lines).await?
    } else {
        checks(v, &line, None).await?
    };
    Ok(Page::public(text!(v, "room-check"), frame(v, sale.as_deref(), &line, &content)))
}

/// Renders the page for verifying a draw, including the buyer's own entry `id`.
pub(super) async fn own(v: &Visit, id: &str) -> Result<Page, PageError> {
    let entry = v.send(op::get_waitlist_entry(id)).await?;
    let line = entry.sale_id.as_deref().ok_or(PageError::NotFound)?;
    if entry.draw.is_none() {
        return Ok(Page::Redirect(format!("{}/draw", url::page_of(line))));
    }
    let content = checks(v, line, Some(&entry)).await?;
    let sale = visible_sale(v, line).await?;
    Ok(Page::private(text!(v, "room-check"), frame(v, sale.as_deref(), line, &content)))
}

/// Loads a sale or, if `id` is the sale of one variant, the parent sale that groups all variants.
/// Returns `None` if it is not found, for example because staff have unpublished its product.
async fn visible_sale(v: &Visit, id: &str) -> Result<Option<Arc<SaleBody>>, PageError> {
    match load::whole_sale(v, id).await {
        Err(error) if error.is_missing() => Ok(None),
        sale => sale.map(Some),
    }
}

fn frame(v: &Visit, sale: Option<&SaleBody>, line: &str, content: &Html) -> Html {
    html! {
        div.column {
            @if let Some(sale) = sale {
                @let variant = sale.variants.iter().find(|it| it.sale_id == line);
                p.subject.short { a href=(url::page_of(line)) { (sale.title) } }
                @if let Some(variant) = variant { p.subject.short { (options_text(&variant.options)) } }
            }
            h1 { (text!(v, "room-check")) }
            @if sale.is_some_and(|it| it.called_off_at.is_some()) { p { (text!(v, "sale-called-off")) } }
            (content)
        }
    }
}

/// Renders the overview of a sale with a draw per variant: any interventions by staff, then each
/// variant with its outcome and a link to its verification page. Pauses between variants after the
/// first `UNPACED_READS`, to stay within the rate limit.
async fn variants(
    v: &Visit,
    sale: Option<&SaleBody>,
    lines: &WaitlistsBody,
) -> Result<Html, PageError> {
    let mut outcomes = Vec::new();
    for it in &lines.lines {
        if outcomes.len() >= UNPACED_READS {
            tokio::time::sleep(PACE).await;
        }
        outcomes.push(match it.draw {
            Some(DrawState::Drawn) => Outcome::of_drawn(v, &it.sale_id).await?,
            _ if lines.state == SaleState::Closed => {
                Outcome::of(v, &*v.get_local(op::get_draw(&it.sale_id)).await?).await?
            }
            _ => Outcome::Early,
        });
    }
    // Buyers cannot load a draft sale, so its variants are labelled with their ids instead of their
    // names.
    let variants = sale.iter().flat_map(|it| &it.variants);
    let name = |id: &str| {
        variants
            .clone()
            .find(|it| it.sale_id == id)
            .map_or_else(|| id.to_owned(), |it| options_text(&it.options))
    };
    Ok(html! {
        (interventions(v, &outcomes))
        p { (text!(v, "check-choose")) }
        ul.rows { @for (it, outcome) in lines.lines.iter().zip(&outcomes) {
            li {
                a href={ (url::page_of(&it.sale_id)) "/draw" } {
                    span { (name(&it.sale_id)) }
                    @if outcome.signed().is_some_and(|it| it.interventions() > 0) { span.state.is-failed { (text!(v, "intervention-mark")) } }
                }
                span.term.summary { (outcome.summary(v)) }
            }
        } }
    })
}

async fn checks(
    v: &Visit,
    line: &str,
    entry: Option<&WaitlistEntryBody>,
) -> Result<Html, PageError> {
    let draw = &*v.get_local(op::get_draw(line)).await?;
    let outcome = Outcome::of(v, draw).await?;
    Ok(html! {
        div #check data-line=(draw.sale_id) data-receipt=[entry.and_then(receipt_of)]
            data-passed=(text!(v, "check-passed")) data-failed=(text!(v, "check-failed"))
            data-skipped=(text!(v, "check-skipped")) data-running=(text!(v, "check-running"))
            data-unsupported=(text!(v, "check-unsupported")) {
            div role="status" {
                p.won data-verdict="passed" hidden { (text!(v, "check-all-passed")) }
                p.waiting data-verdict="partial" hidden { (text!(v, "check-some-passed")) }
                p.waiting data-verdict="early" hidden { (text!(v, "check-early")) }
                p.waiting data-verdict="no-outcome" hidden { (text!(v, "check-no-outcome")) }
                p.refused data-verdict="failed" hidden { (text!(v, "check-some-failed")) }
                p.refused data-verdict="no-crypto" hidden { (text!(v, "check-needs-crypto")) }
                p.refused data-verdict="unreachable" hidden { (text!(v, "check-unreachable")) }
            }
            div #outcome data-revision=[outcome.signed().map(|it| it.revision)] {
                (interventions(v, std::slice::from_ref(&outcome)))
                p.waiting[outcome.signed().is_none()] hidden[matches!(outcome, Outcome::Early)] { (outcome.summary(v)) }
            }
            (entry.and_then(|entry| removal(v, entry)).unwrap_or_default())
            @for fate in FATES {
                @let may_be_closed = fate == "removed_by_shop" && outcome.signed().is_some_and(|it| it.closed_elsewhere.is_some());
                @let name = if may_be_closed { "removed_or_closed" } else { fate };
                p.intent data-fate=(fate) data-text=(word(v, format!("fate.{name}"))) hidden {}
            }
            noscript { p.waiting { (text!(v, "check-needs-script")) } }
            @if draw.round.is_none() { p.waiting { (text!(v, "check-limit-local")) } }
            @else if !is_quicknet(v, draw) { p.refused { (text!(v, "check-limit-other-chain")) } }
            @if !draw.earlier_openings.is_empty() {
                div #put-off.waiting {
                    p { (text!(v, "draw-check-postponed")) }
                    @for at in &draw.earlier_openings { p { (time(v, at)) } }
                }
            }
            (draw_steps(v, draw))
            (witness_steps(v))
            (entry_steps(v, draw, entry))
        }
        (limits(v, draw, entry.is_some()))
        (numbers(v, draw, outcome.signed().is_some()))
        script type="module" src=(assets::path("draw-check.js")) {}
    })
}

/// Returns whether the draw takes its randomness from quicknet, drand's public beacon. This matters
/// because a shop that runs its own beacon could know every random value in advance.
fn is_quicknet(v: &Visit, draw: &DrawBody) -> bool {
    draw.beacon == Some(BeaconBody::of(&v.host.quicknet()))
}

fn draw_steps(v: &Visit, draw: &DrawBody) -> Html {
    let run = text!(v, "check-list-run", count = "{count}", megabytes = "{megabytes}");
    let list =
        html! { (text!(v, "check-list-how")) button.quiet type="button" data-run=(run) hidden {} };
    html! {
        h2 { (text!(v, "check-draw-heading")) }
        p { (text!(v, "check-intro")) }
        ul.checks {
            (step(v, "signature", &text!(v, "check-signature"), &text!(v, "check-signature-how")))
            (step(v, "list", &text!(v, "check-list"), &list))
            @if let Some(round) = draw.round {
                (step(v, "round", &text!(v, "check-round"), &text!(v, "check-round-how", round = round.to_string())))
                (step(v, "randomness", &text!(v, "check-randomness"), &text!(v, "check-randomness-how")))
            } @else {
                (step(v, "commitment", &text!(v, "check-commitment"), &text!(v, "check-commitment-how")))
            }
            (step(v, "outcome", &text!(v, "check-outcome"), &text!(v, "check-outcome-how")))
            (step(v, "places", &text!(v, "check-places"), &text!(v, "check-places-how")))
        }
    }
}

/// Renders the verification step that uses the copies of the draw and of the entrant's receipt that this
/// browser saved earlier, with links to download them. It stays hidden unless the page's script finds
/// such copies.
fn witness_steps(v: &Visit) -> Html {
    let how = html! {
        span data-saved="before" hidden { (text!(v, "check-witness-before")) }
        span data-saved="after" hidden { (text!(v, "check-witness-after")) }
    };
    html! {
        ul #witness.checks hidden { (step(v, "witness", &text!(v, "check-witness"), &how)) }
        p.links {
            a data-kept="draw" download="draw.json" hidden { (text!(v, "check-kept-draw")) } " "
            a data-kept="receipt" download="receipt.json" hidden { (text!(v, "check-kept-receipt")) }
        }
    }
}

fn entry_steps(v: &Visit, draw: &DrawBody, entry: Option<&WaitlistEntryBody>) -> Html {
    let place = html! {
        (text!(v, "check-place-how")) " " strong data-found=(text!(v, "check-place-found", place = "{}")) {}
    };
    html! {
        h2 { (text!(v, "check-entry-heading")) }
        @if entry.is_none() {
            p { a href={ (url::page_of(&draw.sale_id)) "/place/check" } { (text!(v, "check-own-entry")) } }
            label data-scripted hidden {
                (text!(v, "check-receipt-file"))
                input type="file" accept=".json,application/json";
                small.error role="alert" hidden { (text!(v, "check-receipt-invalid")) }
            }
        }
        ul #own.checks hidden[entry.is_none()] {
            (step(v, "leaf", &text!(v, "check-leaf"), &text!(v, "check-leaf-how")))
            (step(v, "receipt", &text!(v, "check-receipt"), &text!(v, "check-receipt-how")))
            (step(v, "included", &text!(v, "check-included"), &text!(v, "check-included-how")))
            (step(v, "place", &text!(v, "check-place"), &place))
        }
        @if let Some(entry) = entry {
            p { a href={ (url::place(&entry.id)) "/receipt" } { (text!(v, "room-receipt")) } }
        }
    }
}

fn step(v: &Visit, name: &str, claim: &str, how: &impl maud::ToHtml) -> Html {
    html! {
        li data-step=(name) data-result="skipped" {
            span.name { (claim) } " "
            span.state { (text!(v, "check-skipped")) }
            span.term { (how) }
        }
    }
}

/// Renders the section that explains what the browser cannot verify about a draw, and the command
/// that verifies more.
fn limits(v: &Visit, draw: &DrawBody, has_receipt: bool) -> Html {
    let origin = v.shop.absolute("").unwrap_or_else(|| "https://SHOP".to_owned());
    html! {
        h2 { (text!(v, "check-limits-heading")) }
        ul.limits {
            @if let Some(round) = draw.round {
                li {
                    (text!(v, "check-limit-beacon")) " "
                    @if is_quicknet(v, draw) {
                        @let label = text!(v, "check-limit-drand", round = round.to_string());
                        @let link = html! { a href={ (QUICKNET_ROUNDS) "/" (round) } rel="noreferrer" { (label) } };
                        (fill(&text!(v, "check-limit-compare", section = text!(v, "check-data-heading"), link = SLOT), &link))
                    }
                }
                li { (text!(v, "check-limit-witness")) }
            }
            li { (text!(v, "check-limit-outcome")) }
            li { (text!(v, "check-limit-people")) }
            li { (text!(v, "check-limit-script")) }
        }
        pre.command {
            "firstcome verify draw " span data-origin { (origin) } (url::page_of(&draw.sale_id))
            @if has_receipt { " --receipt receipt.json" }
        }
    }
}

fn numbers(v: &Visit, draw: &DrawBody, has_outcome: bool) -> Html {
    let rows = [
        (text!(v, "check-data-root"), draw.root.as_ref()),
        (text!(v, "check-data-commitment"), draw.commitment.as_ref()),
        (text!(v, "check-data-beacon"), draw.beacon_signature.as_ref()),
        (text!(v, "check-data-randomness"), draw.randomness.as_ref()),
        (text!(v, "check-data-key"), Some(&draw.public_key)),
    ];

    html! {
        h2 { (text!(v, "check-data-heading")) }
        dl.hashes {
            dt { (text!(v, "room-entries")) } dd { (v.locale.amount(draw.entries.into(), 0)) }
            @for (label, value) in rows { @if let Some(value) = value { dt { (label) } dd { code { (value) } } } }
        }
        p.links {
            a href=(op::get_draw(&draw.sale_id).target()) download="draw.json" { (text!(v, "check-file-draw")) } " "
            a href=(op::download_draw_leaves(&draw.sale_id).target()) download="leaves.txt" { (text!(v, "check-file-leaves")) }
            @if has_outcome { " " a href=(op::get_draw_outcome(&draw.sale_id).target()) download="outcome.json" { (text!(v, "check-file-outcome")) } }
        }
    }
}
