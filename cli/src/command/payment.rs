//! `firstcome payment ...`: payments, for customers and for staff.

use std::time::Duration;

use clap::{Subcommand, ValueEnum};
use firstcome_domain::Role;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use super::argument::{fields, parse_money};
use crate::client::{Client, Remote, Request, more, page, query, rows, show};
use crate::exit::{Exit, Stop};
use crate::output::{self, Form, field, object, table};

const EFFECTS: &str = "/v1/admin/effects";
const RECONCILIATIONS: &str = "/v1/admin/reconciliations";
/// How long `reconcile` waits for the report, and how long between two looks.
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

/// What the provider's books show.
#[derive(Clone, Copy, ValueEnum)]
enum Outcome {
    /// The provider took the money.
    Captured,
    /// It did not.
    NotCaptured,
    /// All money that was to go back went back.
    Refunded,
}

/// Payment providers that keep books.
#[derive(Clone, Copy, ValueEnum)]
enum Books {
    Toss,
    Stripe,
}

/// Why a payment needs attention.
#[derive(Clone, Copy, ValueEnum)]
enum Attention {
    /// Money has to go back and is not confirmed back, also money that was paid by transfer.
    Owed,
    /// A refund failed, the payment is disputed, or money was refunded at the provider.
    Review,
}

#[derive(Subcommand)]
enum Verb {
    /// List the payment providers, and whether each can be used now.
    Methods,
    /// Staff: list the payments that need attention.
    List {
        /// Which ones.
        #[arg(long, default_value = "owed")]
        attention: Attention,
        /// Rows per page, 1 to 100.
        #[arg(long, default_value_t = 20)]
        limit: u32,
        /// Cursor of the next page, as printed with the previous one.
        #[arg(long)]
        cursor: Option<String>,
    },
    /// Staff: make a new refund for the money that a failed one did not give back.
    RetryRefund {
        /// Payment id (pay_...).
        id: String,
        /// Why, for the audit log.
        #[arg(long)]
        reason: String,
    },
    /// Staff: close the review of a payment, so that its order can be shipped.
    Review {
        /// Payment id (pay_...).
        id: String,
        /// What you found, for the audit log.
        #[arg(long)]
        reason: String,
    },
    /// Staff: show a payment.
    Show {
        /// Payment id (pay_...).
        id: String,
    },
    /// Staff: list mails and calls to payment providers that are not done, and circuit breakers.
    Calls {
        /// Rows per page, 1 to 100.
        #[arg(long, default_value_t = 20)]
        limit: u32,
        /// Cursor of the next page, as printed with the previous one.
        #[arg(long)]
        cursor: Option<String>,
    },
    /// Admins: have the provider asked what became of a payment.
    Lookup {
        /// Payment id (pay_...).
        id: String,
        /// Why, for the audit log.
        #[arg(long)]
        reason: String,
    },
    /// Admins: close a payment by hand when no provider can tell what became of it.
    Resolve {
        /// Payment id (pay_...).
        id: String,
        /// What the provider's books show.
        #[arg(long)]
        outcome: Outcome,
        /// Where you know it from, for the audit log.
        #[arg(long)]
        reason: String,
        /// For `captured`: what the provider calls the capture, the paymentKey of Toss Payments or the
        /// PaymentIntent of Stripe (pi_...).
        #[arg(long)]
        provider_ref: Option<String>,
        /// For `captured`: what was taken, such as 12.50EUR.
        #[arg(long, value_parser = parse_money)]
        amount: Option<Value>,
    },
    /// Admins: compare the books of a payment provider with the orders, and wait for the report.
    ///
    /// Each day is also compared by itself, an hour after its end.
    Reconcile {
        /// In UTC, such as 2026-12-21.
        #[arg(long)]
        day: String,
        /// Whose books.
        #[arg(long)]
        provider: Books,
    },
    /// Staff: list what the books of payment providers said about each day.
    Reconciliations {
        /// Rows per page, 1 to 100.
        #[arg(long, default_value_t = 20)]
        limit: u32,
        /// Cursor of the next page, as printed with the previous one.
        #[arg(long)]
        cursor: Option<String>,
    },
}

pub(crate) async fn run(args: Args, form: Form) -> anyhow::Result<Exit> {
    let role = if matches!(args.verb, Verb::Methods) { Role::Customer } else { Role::Admin };
    let client = args.remote.client(role)?;
    let payment = |id: &str, step: &str| format!("/v1/admin/payments/{id}{step}");
    let step = async |id: &str, step: &str, reason: String| {
        let body = json!({"reason": reason});
        show(&client, Request::post(&payment(id, step), &body), form, object).await
    };
    match args.verb {
        Verb::Methods => show(&client, Request::get("/v1/payment-methods"), form, methods).await,
        Verb::Show { id } => show(&client, Request::get(&payment(&id, "")), form, object).await,
        Verb::Calls { limit, cursor } => {
            let path = page(EFFECTS, limit, cursor.as_deref(), &[]);
            show(&client, Request::get(&path), form, calls).await
        }
        Verb::List { attention, limit, cursor } => {
            let attention = match attention {
                Attention::Owed => "owed",
                Attention::Review => "review",
            };
            let filter = [("attention", attention)];
            let path = page("/v1/admin/payments", limit, cursor.as_deref(), &filter);
            show(&client, Request::get(&path), form, payments).await
        }
        Verb::Lookup { id, reason } => step(&id, "/lookups", reason).await,
        Verb::RetryRefund { id, reason } => step(&id, "/refund-retries", reason).await,
        Verb::Review { id, reason } => step(&id, "/reviews", reason).await,
        Verb::Resolve { id, outcome, reason, provider_ref, amount } => {
            let outcome = match outcome {
                Outcome::Captured => "captured",
                Outcome::NotCaptured => "not_captured",
                Outcome::Refunded => "refunded",
            };
            if let Some(amount) = &amount {
                require_currency(&client, &payment(&id, ""), amount).await?;
            }
            let amount = amount.and_then(|money| money.get("amount").cloned());
            let body = fields([
                ("reason", Some(Value::from(reason))),
                ("outcome", Some(Value::from(outcome))),
                ("provider_ref", provider_ref.map(Value::from)),
                ("amount", amount),
            ]);
            show(&client, Request::post(&payment(&id, "/resolutions"), &body), form, object).await
        }
        Verb::Reconcile { day, provider } => {
            let provider = match provider {
                Books::Toss => "toss",
                Books::Stripe => "stripe",
            };
            let found = timeout(REPORT_TIME, reconcile(&client, &day, provider)).await;
            let late = "there is no report yet: ask `firstcome payment reconciliations` later, or \
                        read the log of the leader";
            let row = found.map_err(|_| Stop::new(Exit::Temporary, late))??;
            if form.is_json() {
                output::json(&row);
            } else {
                output::write(&findings(&row));
            }
            Ok(Exit::Done)
        }
        Verb::Reconciliations { limit, cursor } => {
            let path = page(RECONCILIATIONS, limit, cursor.as_deref(), &[]);
            show(&client, Request::get(&path), form, reconciliations).await
        }
    }
}

/// Asks for a report, and waits until it is there.
async fn reconcile(client: &Client, day: &str, provider: &str) -> anyhow::Result<Value> {
    let body = json!({"day": day, "provider": provider});
    client.send_ok(Request::post(RECONCILIATIONS, &body)).await?;
    output::note("waiting for the report; it is also made without this command");
    let path = query(RECONCILIATIONS, &[("day", day)]);
    loop {
        let page = client.send_ok(Request::get(&path)).await?.body;
        let is_done = |row: &&Value| {
            field(row, "provider") == provider
                && row.get("requested_at").is_some_and(Value::is_null)
        };
        if let Some(row) = rows(&page).find(is_done) {
            return Ok(row.clone());
        }
        sleep(REPORT_PAUSE).await;
    }
}

/// The API takes the amount alone, in the currency of the payment.
async fn require_currency(client: &Client, path: &str, amount: &Value) -> anyhow::Result<()> {
    let payment = client.send_ok(Request::get(path)).await?.body;
    let (wanted, sent) = (field(&payment, "amount.currency"), field(amount, "currency"));
    if wanted == sent {
        return Ok(());
    }
    Err(Stop::new(Exit::Usage, format!("--amount is in {sent}, but the payment in {wanted}"))
        .into())
}

fn methods(answer: &Value) -> String {
    let names = ["provider", "available"];
    let rows: Vec<_> = rows(answer).map(|o| names.map(|name| field(o, name)).to_vec()).collect();
    table(&["PROVIDER", "AVAILABLE"], &rows)
}

fn payments(answer: &Value) -> String {
    let names = ["id", "order_status", "provider", "status", "owed", "review"];
    let rows: Vec<_> = rows(answer).map(|o| names.map(|name| field(o, name)).to_vec()).collect();
    let heads = ["PAYMENT", "ORDER STATUS", "PROVIDER", "STATUS", "OWED", "REVIEW"];
    format!("{}{}", table(&heads, &rows), more(answer))
}

fn calls(answer: &Value) -> String {
    let names = ["kind", "subject", "order_id", "state", "attempts", "last_code", "next_at"];
    let rows: Vec<_> = rows(answer).map(|o| names.map(|name| field(o, name)).to_vec()).collect();
    let heads = ["KIND", "SUBJECT", "ORDER", "STATE", "FAILED ATTEMPTS", "LAST CODE", "NEXT AT"];
    let names = ["target", "node", "state", "failures", "retry_in_seconds"];
    let breakers = answer.get("breakers").and_then(Value::as_array).into_iter().flatten();
    let breakers: Vec<_> = breakers.map(|o| names.map(|name| field(o, name)).to_vec()).collect();
    let breakers = table(&["BREAKER", "NODE", "STATE", "FAILURES", "RETRY IN SECONDS"], &breakers);
    format!("{}{}\n{breakers}", table(&heads, &rows), more(answer))
}

fn findings(row: &Value) -> String {
    let found = row.pointer("/report/findings").and_then(Value::as_array).into_iter().flatten();
    let names = ["difference", "payment_id", "provider_ref", "provider_amount"];
    let rows: Vec<_> = found.map(|it| names.map(|name| field(it, name)).to_vec()).collect();
    let compared = field(row, "report.compared");
    if rows.is_empty() {
        return format!("{compared} payments compared, no difference\n");
    }
    let more = field(row, "report.more_findings");
    let more = if more == "0" { String::new() } else { format!(", and {more} more") };
    let heads = ["DIFFERENCE", "PAYMENT", "PROVIDER REF", "AT THE PROVIDER"];
    format!(
        "{}\n{compared} payments compared, {} differences{more}\n",
        table(&heads, &rows),
        rows.len()
    )
}

fn reconciliations(answer: &Value) -> String {
    let rows: Vec<_> = rows(answer)
        .map(|it| {
            let found = it.pointer("/report/findings").and_then(Value::as_array).map(Vec::len);
            let found = found.map_or_else(|| "-".to_owned(), |count| count.to_string());
            let names = ["day", "provider", "report.began_at", "report.compared"];
            names.map(|name| field(it, name)).into_iter().chain([found]).collect()
        })
        .collect();
    let heads = ["DAY", "PROVIDER", "BEGAN AT", "COMPARED", "DIFFERENCES"];
    format!("{}{}", table(&heads, &rows), more(answer))
}
