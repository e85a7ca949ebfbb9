//! `firstcome payment ...`: payments, for customers and for staff.

use std::time::Duration;

use clap::{Subcommand, ValueEnum};
use firstcome_api_types::effect::EffectsBody;
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::operation::Request;
use firstcome_api_types::payment::{
    AuditReason, NewResolution, PaymentDetailsBody, ResolutionKind,
};
use firstcome_api_types::payment_method::MethodsBody;
use firstcome_api_types::reconciliation::{NewReconciliation, ReconciliationBody};
use firstcome_api_types::revenue::DayBody;
use firstcome_domain::Role;
use firstcome_terminal::client::{Client, Paging, Remote, next_page, page_table, show};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self, Cell, Format, cells, object, table_of};
use firstcome_terminal::parse;
use serde_json::Value;
use tokio::time::{sleep, timeout};

use super::argument::minor_units;
use super::order::OrderName;
use super::price::Price;

const PAYMENT: &str = "Payment id (pay_...), or the id or number of its order";
/// How long `reconcile` waits for its report, and how long it pauses between polls.
const REPORT_TIME: Duration = Duration::from_mins(10);
const REPORT_PAUSE: Duration = Duration::from_millis(500);

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome payment methods
  firstcome payment show pay_...                      what became of it
  firstcome payment lookup pay_... --reason \"customer called\"
  firstcome payment resolve pay_... --outcome not-captured --reason \"not in the provider's books\"
  firstcome payment list                              to whom money is owed
  firstcome payment list --attention review           what you have to decide
  firstcome payment retry-refund pay_... --reason \"the balance is topped up\"
  firstcome payment calls                             what providers are still to be asked
  firstcome payment reconcile --day 2026-12-21 --provider toss

To pay for an order: firstcome order pay ord_...")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

/// The outcome of a payment according to the provider's records.
#[derive(Clone, Copy, ValueEnum)]
enum Outcome {
    /// The provider took the money.
    Captured,
    /// The provider did not take the money.
    NotCaptured,
    /// The provider refunded all the money that was owed.
    Refunded,
}

/// The payment providers whose transactions can be compared with the shop's orders.
#[derive(Clone, Copy, ValueEnum)]
enum Provider {
    Toss,
    Stripe,
}

/// Why a payment needs attention.
#[derive(Clone, Copy, ValueEnum)]
enum Attention {
    /// Money is owed to the buyer and its refund is not confirmed yet. This includes money paid by bank
    /// transfer.
    Owed,
    /// Staff must review the payment, for example after a failed refund, a dispute, or a mismatch with
    /// the external shop that is used for checkout.
    Review,
}

#[derive(Subcommand)]
enum Verb {
    /// Show the whole shop's payments and refunds for each day.
    Revenue {
        /// How many days, today included; up to 366.
        #[arg(long, default_value_t = 30, value_parser = parse::count::<u16>)]
        days: u16,
    },
    /// List the payment providers, and whether each can be used now.
    Methods,
    /// Staff: list the payments that need attention.
    List {
        /// Only payments that need attention for this reason.
        #[arg(long, default_value = "owed")]
        attention: Attention,
        #[command(flatten)]
        paging: Paging,
    },
    /// Staff: retry a failed refund, for the amount that was not returned.
    RetryRefund {
        #[arg(help = PAYMENT)]
        id: OrderName,
        /// The reason, for the audit log.
        #[arg(long)]
        reason: String,
    },
    /// Staff: close the review of a payment, so that its order can be shipped.
    Review {
        #[arg(help = PAYMENT)]
        id: OrderName,
        /// What you found, for the audit log.
        #[arg(long)]
        reason: String,
    },
    /// Staff: show a payment.
    Show {
        #[arg(help = PAYMENT)]
        id: OrderName,
    },
    /// Staff: list unfinished mails and unfinished calls to payment providers, and show the circuit
    /// breakers.
    Calls(Paging),
    /// Admins: ask the provider for the current status of a payment.
    Lookup {
        #[arg(help = PAYMENT)]
        id: OrderName,
        /// The reason, for the audit log.
        #[arg(long)]
        reason: String,
    },
    /// Admins: resolve a payment manually when its provider cannot report the result.
    Resolve {
        #[arg(help = PAYMENT)]
        id: OrderName,
        /// The outcome of the payment according to the provider's records.
        #[arg(long)]
        outcome: Outcome,
        /// How you know the outcome, for the audit log.
        #[arg(long)]
        reason: String,
        /// For `captured`: the provider's id for the captured payment, which is the paymentKey at Toss
        /// Payments or the PaymentIntent id (pi_...) at Stripe.
        #[arg(long)]
        provider_ref: Option<String>,
        /// For `captured`: the amount that the provider collected, such as 12.50 or 12.50EUR.
        #[arg(long)]
        amount: Option<Price>,
    },
    /// Admins: compare a payment provider's transactions with the orders, and wait for the report.
    ///
    /// Each day is also compared automatically, an hour after it ends.
    Reconcile {
        /// Day to reconcile, in UTC, such as 2026-12-21.
        #[arg(long)]
        day: String,
        /// Payment provider whose transactions are compared.
        #[arg(long)]
        provider: Provider,
    },
    /// Staff: list the daily comparisons of payment providers' transactions with the orders.
    Reconciliations(Paging),
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let role = if matches!(args.verb, Verb::Methods) { Role::Customer } else { Role::Admin };
    let client = args.remote.client(role)?;
    let step = async |id: &OrderName, step: fn(&str, &AuditReason) -> Request<_>, reason| {
        let request = step(&id.payment_id(&client).await?, &AuditReason { reason });
        show(&client, request, format, object).await
    };
    match args.verb {
        Verb::Revenue { days } => {
            let table = |revenue: &Value| {
                let headers = ["DAY", "ORDERS", "PAID", "REFUNDED", "NET"];
                output::object_with_table(revenue, "days", &headers, |it: &DayBody| {
                    cells![it.date, it.orders, it.paid, it.refunded, it.net]
                })
            };
            show(&client, op::get_revenue().query("days", days), format, table).await
        }
        Verb::Methods => show(&client, op::list_payment_methods(), format, methods).await,
        Verb::Show { id } => {
            show(&client, op::get_any_payment(&id.payment_id(&client).await?), format, object).await
        }
        Verb::Calls(paging) => {
            show(&client, op::list_effects().page(paging.limit, paging.cursor), format, calls).await
        }
        Verb::List { attention, paging } => {
            let attention = match attention {
                Attention::Owed => "owed",
                Attention::Review => "review",
            };

            show(
                &client,
                op::list_payments().page(paging.limit, paging.cursor).query("attention", attention),
                format,
                payments,
            )
            .await
        }
        Verb::Lookup { id, reason } => step(&id, op::look_up_payment, reason).await,
        Verb::RetryRefund { id, reason } => step(&id, op::retry_refund, reason).await,
        Verb::Review { id, reason } => step(&id, op::review_payment, reason).await,
        Verb::Resolve { id, outcome, reason, provider_ref, amount } => {
            let outcome = match outcome {
                Outcome::Captured => ResolutionKind::Captured,
                Outcome::NotCaptured => ResolutionKind::NotCaptured,
                Outcome::Refunded => ResolutionKind::Refunded,
            };
            let id = id.payment_id(&client).await?;
            let amount = match &amount {
                Some(amount) => Some(minor_units(
                    amount,
                    &client.get(op::get_any_payment(&id)).await?.payment.amount,
                    format,
                )?),
                None => None,
            };
            let body = NewResolution { reason, outcome, provider_ref, amount };
            show(&client, op::resolve_payment(&id, &body), format, object).await
        }
        Verb::Reconcile { day, provider } => {
            let provider = match provider {
                Provider::Toss => "toss",
                Provider::Stripe => "stripe",
            };
            let day = parse::day(day);
            let found = timeout(REPORT_TIME, reconcile(&client, &day, provider)).await;
            let late = "there is no report yet: ask `firstcome payment reconciliations` later, or \
                        read the log of the leader";
            let (row, raw) = found.map_err(|_| ExitError::new(Exit::Temporary, late))??;
            if format.is_json() {
                output::json(&raw);
            } else {
                output::write(&findings(&row));
            }
            Ok(Exit::Done)
        }
        Verb::Reconciliations(paging) => {
            show(
                &client,
                op::list_reconciliations().page(paging.limit, paging.cursor),
                format,
                reconciliations,
            )
            .await
        }
    }
}

/// Requests a reconciliation and waits for it. Returns it with the JSON that the node sent.
async fn reconcile(
    client: &Client,
    day: &str,
    provider: &str,
) -> anyhow::Result<(ReconciliationBody, Value)> {
    let body = NewReconciliation { day: day.to_owned(), provider: provider.to_owned() };
    client.send_ok(op::reconcile(&body)).await?;
    output::note("waiting for the report; it is also made without this command");

    loop {
        let response = client.send_ok(op::list_reconciliations().query("day", day)).await?;
        let page: List<ReconciliationBody> = response.parse()?;
        let raw: List<Value> = response.parse()?;
        let mut rows = page.data.into_iter().zip(raw.data);
        if let Some(done) =
            rows.find(|(row, _)| row.provider.as_str() == provider && row.requested_at.is_none())
        {
            return Ok(done);
        }
        sleep(REPORT_PAUSE).await;
    }
}

fn methods(methods: &MethodsBody) -> String {
    table_of(&methods.data, &["PROVIDER", "AVAILABLE"], |it| cells![it.provider, it.available])
}

fn payments(page: &List<PaymentDetailsBody>) -> String {
    page_table(
        page,
        &["PAYMENT", "ORDER", "ORDER STATUS", "PROVIDER", "STATUS", "OWED", "REVIEW"],
        |it| {
            cells![
                it.payment.id,
                it.order_number,
                it.order_status,
                it.payment.provider,
                it.payment.status,
                it.owed,
                it.review
            ]
        },
    )
}

fn calls(page: &EffectsBody) -> String {
    let headers = ["KIND", "SUBJECT", "ORDER", "STATE", "FAILED ATTEMPTS", "LAST CODE", "NEXT AT"];
    let calls = table_of(&page.data, &headers, |it| {
        cells![it.kind, it.subject, it.order_id, it.state, it.attempts, it.last_code, it.next_at]
    });
    let headers = ["BREAKER", "NODE", "STATE", "FAILURES", "RETRY IN SECONDS"];
    let breakers = table_of(&page.breakers, &headers, |it| {
        cells![it.target, it.node, it.state, it.failures, it.retry_in_seconds]
    });
    format!("{calls}{}\n{breakers}", next_page(page.next_cursor.as_deref()))
}

fn findings(row: &ReconciliationBody) -> String {
    let compared = row.report.as_ref().map(|report| report.compared).cell();
    let Some(report) = row.report.as_ref().filter(|report| !report.findings.is_empty()) else {
        return format!("{compared} payments compared, no difference\n");
    };
    let more = match report.more_findings {
        0 => String::new(),
        more => format!(", and {more} more"),
    };
    let headers = ["DIFFERENCE", "PAYMENT", "PROVIDER REF", "AT THE PROVIDER"];
    let findings = table_of(&report.findings, &headers, |it| {
        cells![it.difference, it.payment_id, it.provider_ref, it.provider_amount]
    });
    let differences = match report.findings.len() {
        1 => "1 difference".to_owned(),
        count => format!("{count} differences"),
    };
    format!("{findings}\n{compared} payments compared, {differences}{more}\n")
}

fn reconciliations(page: &List<ReconciliationBody>) -> String {
    page_table(page, &["DAY", "PROVIDER", "BEGAN AT", "COMPARED", "DIFFERENCES"], |it| {
        let report = it.report.as_ref();
        cells![
            it.day,
            it.provider,
            report.map(|report| &report.began_at),
            report.map(|report| report.compared),
            report.map(|report| report.findings.len() as u64 + report.more_findings)
        ]
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_list_of_reconciliations_also_counts_the_differences_that_a_report_leaves_out() {
        let finding = json!({
            "difference": "unknown_order",
            "provider_ref": "pi_1",
            "payment_id": "pay_1",
            "order_id": "ord_1",
        });
        let report = json!({
            "began_at": "2026-12-22T01:00:00Z",
            "compared": 999,
            "findings": vec![finding; 100],
            "more_findings": 345,
        });
        let page = json!({"data": [{
            "object": "reconciliation",
            "day": "2026-12-21",
            "provider": "stripe",
            "report": report,
        }]});
        let table = reconciliations(&serde_json::from_value(page).unwrap());
        assert_eq!(table.split_whitespace().last(), Some("445"), "{table}");
    }
}
