//! Imports a bank statement: each incoming payment for an order is recorded as a bank transfer.
//!
//! [`plan`] matches the statement's lines to orders. Only the lines that it accepts become commands,
//! which the domain crate validates again. Nothing is stored about the other lines.

mod assignment;
mod plan;

use std::collections::BTreeMap;

use firstcome_api_types::import::ImportNote;
use firstcome_api_types::statement::StatementBody;
use firstcome_api_types::words::StatementOutcome;
use firstcome_domain::value::Currency;
use firstcome_domain::{Action, Done, Outcome, View as _};
use firstcome_input::sheet::{Mapping, Outline};
use firstcome_input::statement::{self, Context, DateOrder};
use firstcome_raft::Executed;
use firstcome_storage::query::{Direction, OrderFilter, ReadView};
use futures_util::future::try_join_all;

use self::plan::{Line, Planner, summary_of};
use super::step::{self, AT_ONCE};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::query::wrong;
use crate::request::sheet;
use crate::response::success::ApiResponse;
use crate::route::admin::order_filter::today;
use crate::series::{self, Decided};

/// Checks an uploaded bank statement, records the accepted payments as bank transfers unless this is a
/// dry run, and responds with a report.
pub(crate) async fn import(call: Call) -> Result<ApiResponse, Problem> {
    let is_dry_run = step::is_dry_run(&call)?;
    let assignments = assignment::read(&call)?;
    let context = context(&call).await?;
    let read = move |bytes: &[u8], mapping: &Mapping, outline: &mut Outline| {
        statement::read(bytes, mapping, context, outline)
    };
    let (statement, file) = sheet::read_with(&call, statement::LAYOUTS, read).await?;
    assignment::require_credits(&assignments, &statement.credits)?;

    let ring = call.app.keys.ring().ok_or_else(|| Problem::new(Code::NotReady))?;
    let now = call.now();
    let planned = step::check(&call, move |rows| {
        Ok(Planner::new(rows, &ring.own.fairness, now).plan(statement, &assignments))
    });
    let (mut lines, skipped) = planned.await?;
    if !is_dry_run {
        record_all(&call, &mut lines).await?;
    }
    let count = |outcome| lines.iter().filter(|line| line.body.outcome == outcome).count();
    let body = StatementBody {
        object: "statement_import".into(),
        dry_run: is_dry_run,
        recorded: count(StatementOutcome::Recorded),
        known: count(StatementOutcome::Known),
        undecided: count(StatementOutcome::Undecided),
        skipped: skipped.values().map(Vec::len).sum(),
        notes: skipped.into_iter().map(|(code, lines)| note(code, lines)).collect(),
        lines: lines.into_iter().map(|line| line.body).collect(),
        file,
    };
    ApiResponse::json(call.route, &body)
}

async fn context(call: &Call) -> Result<Context, Problem> {
    let date_order = call.query.word("date_order", &DateOrder::ALL)?;
    let currency = match call.query.get("currency") {
        Some(code) => {
            let invalid = |_| wrong("currency", "invalid", "must be a currency such as EUR");
            Some(firstcome_input::price::read_currency(code, None).map_err(invalid)?)
        }
        None => call.read_current(usual_currency).await?.value,
    };
    Ok(Context { currency, date_order, today: today(call)? })
}

/// Returns the currency of the shop's profile, or else that of its newest order.
fn usual_currency(rows: &ReadView) -> Option<Currency> {
    let newest = || rows.orders(OrderFilter::default(), Direction::Descending, None, 1).items.pop();
    rows.shop().profile.currency.or_else(|| Some(newest()?.currency))
}

/// Records the confirmed statement lines as bank transfers. Lines for the same order are recorded
/// sequentially.
async fn record_all(call: &Call, lines: &mut [Line]) -> Result<(), Problem> {
    let mut by_order: BTreeMap<_, Vec<&mut Line>> = BTreeMap::new();
    for line in lines {
        if let Some(order) = line.command.as_ref().map(|command| command.order) {
            by_order.entry(order).or_default().push(line);
        }
    }
    let mut sequences: Vec<_> = by_order.into_values().collect();
    for group in sequences.chunks_mut(AT_ONCE) {
        let recorded = try_join_all(group.iter_mut().map(|sequence| async {
            for line in sequence {
                record(call, line).await?;
            }
            Ok::<_, Problem>(())
        }));
        let advice = "Some lines may be recorded. Send the file again: it goes on from there.";
        recorded.await.map_err(|problem| problem.executed(Executed::Maybe).detail(advice))?;
    }
    Ok(())
}

/// Proposes the command that records a statement line as a bank transfer, and updates `line` with the
/// result.
async fn record(call: &Call, line: &mut Line) -> Result<(), Problem> {
    let Some(command) = line.command.take() else { return Ok(()) };
    match series::decide(call, series::fresh_key(), &Action::StatementRecord(command), None).await?
    {
        Decided::Done(reply) => {
            if let Outcome::Done(Done::Order(order)) = &reply.outcome {
                line.body.order = Some(summary_of(order));
            }
        }
        Decided::Refused(problem) if problem.cause() == "already_recorded" => {
            line.body.outcome = StatementOutcome::Known;
        }
        Decided::Refused(problem) => line.leave(problem.cause()),
    }
    Ok(())
}

fn note(code: &'static str, lines: Vec<usize>) -> ImportNote {
    let detail = match code {
        plan::OUTGOING => "The money has left the account.",
        plan::TAKEN_BACK => {
            "This outgoing line names an order that has received the same amount. If the bank has taken that \
             money back, leave its line out, or reverse the transfer. If you paid it back, mark it as refunded."
        }
        plan::PENDING => "The bank has not booked it.",
        plan::OTHER_CURRENCY => "It is in another currency.",
        _ => "It has no date, or its amount is missing or zero.",
    };
    ImportNote {
        code: code.into(),
        detail: detail.to_owned(),
        lines,
        column: None,
        values: Vec::new(),
    }
}
