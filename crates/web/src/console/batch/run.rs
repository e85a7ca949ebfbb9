//! Batch actions that change many orders at once. Staff confirm the batch, it runs as a series of
//! requests (steps) that each show the progress, and the last page shows the result.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::order_batch::{BatchResult, ORDERS_MAX};
use firstcome_api_types::words::BatchAction;
use firstcome_i18n::text;
use maud::{Html, html};

use super::list::{Batch, LeftOut, PATH, links, warnings};
use crate::console::pictures;
use crate::error::PageError;
use crate::form::hidden;
use crate::format::{money, time};
use crate::page::Page;
use crate::visit::{INTERVENE, Visit};
use crate::words::{SLOT, fill, word};

/// How long one request (step) of a batch processes orders before it responds with a progress page. The
/// browser's script then submits the next step.
const STEP_TIME: Duration = Duration::from_secs(1);
/// How long one step of a batch works without JavaScript. It is longer than `STEP_TIME`, because staff
/// must press a button for each step, but stays below the one-minute timeout of proxies.
const UNSCRIPTED_STEP_TIME: Duration = Duration::from_secs(30);
/// The name of the form field that a browser submits only if JavaScript is disabled.
const UNSCRIPTED: &str = "unscripted";

/// Shows what a batch action would do to the selected orders, with the button that starts it.
pub(super) async fn confirmation(v: &Visit, batch: Batch) -> Result<Page, PageError> {
    let results = batch.check(v).await?;
    let count = results.iter().filter(|result| result.left_out.is_none()).count();
    let blocked: BTreeSet<_> =
        results.iter().filter_map(|it| it.blocked_customer_id.as_ref()).collect();
    let causes: BTreeSet<_> = results.iter().flat_map(|result| &result.interventions).collect();
    // If the confirmation page shows an order as excluded from the batch, keep it excluded, even if it
    // becomes eligible before the batch runs.
    let mut confirmed =
        batch.narrowed(&results, |it| it.left_out.is_none() || it.blocked_customer_id.is_some());
    confirmed.is_confirmed = true;
    let mut unsent = LeftOut::default();
    for result in results.iter().filter(|result| result.blocked_customer_id.is_none()) {
        unsent.add(std::slice::from_ref(result));
    }
    let action =
        if causes.is_empty() { PATH.to_owned() } else { format!("{PATH}?{INTERVENE}=true") };
    let body = html! {
        ul.consequences {
            @if count > 0 { li { (promise(v, &batch, count)) } }
            @for sum in refunds(&results) { li { (text!(v, "console-batch-refunds", amount = money(v, &sum))) } }
            @if batch.request.block_buyers { li { (text!(v, "console-batch-will-block", count = blocked.len())) } }
        }
        (warnings(v, &results))
        @if !causes.is_empty() {
            div.refused role="alert" data-code="draw_intervention" {
                p { (text!(v, "console-intervention-intro")) }
                ul.errors { @for cause in causes { li { (word(v, format!("intervention.{cause}"))) } } }
            }
        }
        @if !confirmed.orders.is_empty() {
            form.danger[batch.request.action == BatchAction::Cancel] method="post" action=(action) enctype=(pictures::ENCODING) {
                (progress_fields(&confirmed, 0, &unsent))
                button { (batch.title(v)) }
            }
        }
        @if count > 0 { details open[count <= ORDERS_MAX] { summary { (word(v, "orders")) } p { (links(&results, |_| true)) } } }
        (LeftOut::of(&results).render(v))
    };
    Ok(batch.page(v, &body))
}

fn promise(v: &Visit, batch: &Batch, count: usize) -> Html {
    match &batch.request.pay_by {
        Some(at) => {
            fill(&text!(v, "console-batch-will-extend", count = count, time = SLOT), &time(v, at))
        }
        None if batch.request.action == BatchAction::Ship => {
            html! { (text!(v, "console-batch-will-ship", count = count)) }
        }
        None => html! { (text!(v, "console-batch-will-cancel", count = count)) },
    }
}

/// Returns the total that the batch would refund to buyers, in each currency.
fn refunds(results: &[BatchResult]) -> impl Iterator<Item = MoneyBody> {
    let mut sums = BTreeMap::<String, i64>::new();
    for refund in results.iter().filter_map(|result| result.refund.as_ref()) {
        let sum = sums.entry(refund.currency.clone()).or_default();
        *sum = sum.saturating_add(refund.amount);
    }
    sums.into_iter().map(|(currency, amount)| MoneyBody { amount, currency })
}

/// Processes the batch's orders for a limited time. Shows the progress if orders remain, and otherwise
/// the result.
pub(super) async fn step(v: &Visit, mut batch: Batch) -> Result<Page, PageError> {
    let mut done: usize = v.form_value("done").parse().unwrap_or_default();
    let mut left_out = LeftOut::entered(v);
    let step_time =
        if v.form().contains_key(UNSCRIPTED) { UNSCRIPTED_STEP_TIME } else { STEP_TIME };
    let end = Instant::now() + step_time;
    let mut is_interrupted = false;
    while !batch.orders.is_empty() && Instant::now() < end {
        let count = batch.orders.len().min(ORDERS_MAX);
        match batch.send(v, &batch.orders[..count], false).await {
            Ok(body) => {
                done += body.results.iter().filter(|result| result.left_out.is_none()).count();
                left_out.add(&body.results);
                batch.orders.drain(..count);
            }
            Err(error) if is_passing(&error) => {
                is_interrupted = true;
                break;
            }
            Err(error) => return Err(error),
        }
    }
    if batch.orders.is_empty() {
        let body = html! {
            p.won role="status" { (text!(v, "console-batch-done", count = done)) }
            (left_out.render(v))
        };
        return Ok(batch.page(v, &body));
    }
    let finished = done + left_out.count();
    let total = finished + batch.orders.len();
    let status = text!(v, "console-batch-progress", done = finished, total = total);
    let body = html! {
        progress max=(total) value=(finished) aria-label=(status) {}
        p role="status" { (status) }
        @if is_interrupted { p.waiting { (text!(v, "console-batch-interrupted")) } }
        form method="post" action=(v.uri().to_string()) enctype=(pictures::ENCODING)
            data-at-once[!is_interrupted] data-again=[is_interrupted.then_some(2)] {
            (progress_fields(&batch, done, &left_out))
            button { (text!(v, "console-batch-continue")) }
        }
    };
    Ok(batch.page(v, &body))
}

/// Returns whether the same request may succeed later, for example once there is a leader again.
pub(super) fn is_passing(error: &PageError) -> bool {
    match error {
        PageError::Refused(problem) => problem.retryable || problem.status >= 500,
        PageError::Timeout | PageError::Busy => true,
        _ => false,
    }
}

fn progress_fields(batch: &Batch, done: usize, left_out: &LeftOut) -> Html {
    html! {
        (batch.fields()) (hidden("done", &done.to_string())) (left_out.field())
        noscript { (hidden(UNSCRIPTED, "true")) }
    }
}
