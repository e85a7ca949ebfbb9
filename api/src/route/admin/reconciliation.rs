//! Staff: reconciliation reports.

use firstcome_api_types::op;
use firstcome_api_types::reconciliation::{NewReconciliation, ReconciliationBody, day_text};
use firstcome_api_types::rfc3339;
use firstcome_domain::command::ReconciliationRequest;
use firstcome_domain::payment::Provider;
use firstcome_domain::reconciliation::Reconciliation;
use firstcome_domain::{Action, Done, Outcome};

use crate::openapi::spec::{Form, parameter};
use crate::pipeline::call::{Call, PageRequest, unexpected};
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::request::paging::ListName;
use crate::request::query::wrong;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "staff: payments", budget: Admin }

    /// Lists the daily reconciliation reports, newest first by default. Each compares a payment
    /// provider's transactions with the orders.
    list_reconciliations {
        permission: PaymentsRead,
        sortable: true,
        query: &[parameter(
            "day",
            Form::Pattern("^[0-9]{4}-[0-9]{2}-[0-9]{2}$"),
            "A day in UTC, such as 2026-12-21; all days by default.",
        )],
    } => list;

    /// Starts reconciling one day of a payment provider's transactions with the orders. The report
    /// is ready when `requested_at` is `null` again.
    reconcile { permission: PaymentsResolve } => create;
}

/// Parses a `YYYY-MM-DD` date into the day number that reconciliations are stored under. Returns
/// `None` for any other format.
fn day_of(text: &str) -> Option<u32> {
    let day = rfc3339::parse(&format!("{text}T00:00:00Z")).map(Reconciliation::day_of)?;
    if day_text(day) != text {
        return None;
    }
    Some(day)
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let day = call.query.get("day").map(|text| {
        day_of(text).ok_or_else(|| wrong("day", "invalid", "must be a date such as 2026-12-21"))
    });
    let day = day.transpose()?;
    let list = ListName::new("reconciliations");
    let PageRequest { list, direction, after, limit } = call.page_of(list, &["day"])?;
    let read = call.read(|rows| rows.reconciliations(day, direction, after, limit)).await?;
    let items: Vec<_> = read.value.items.iter().map(|row| ReconciliationBody::of(row)).collect();
    call.page(&list, &items, read.value.next.as_ref(), read.revision)
}

async fn create(call: Call) -> Result<ApiResponse, Problem> {
    let NewReconciliation { day, provider } = call.json()?;
    let offered = |it: &Provider| {
        it.as_str() == provider
            && matches!(it, Provider::Toss | Provider::Stripe)
            && call.app.options.payments.offers(*it)
    };
    let day = day_of(&day);
    let provider = Provider::ALL.into_iter().find(offered);
    let mut fields = Fields::default();
    fields.check(day.is_some(), "/day", "invalid", "must be a date such as 2026-12-21");
    let detail = "must be toss or stripe, and set up on this node";
    fields.check(provider.is_some(), "/provider", "invalid", detail);
    fields.finish()?;
    let day = day.unwrap_or_default();
    let provider = provider.unwrap_or(Provider::Sandbox);
    let ask = ReconciliationRequest { day, provider };
    let reply = call.propose(Action::ReconciliationRequest(ask)).await?;
    let Outcome::Done(Done::Reconciliation(row)) = &reply.outcome else {
        return Err(unexpected(&reply));
    };
    call.wrote(&ReconciliationBody::of(row), &reply)
}
