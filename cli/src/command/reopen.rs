//! `firstcome reopen`: opens the shop again after a restore. It first shows what the restore has lost
//! and paused, and asks for confirmation.

use std::time::Duration;

use firstcome_api_types::op;
use firstcome_api_types::reopening::{
    self, DoubtfulDraw, LaterChanges, NewReopening, PlanBody, ReopeningBody, UnknownPayment,
};
use firstcome_domain::{Role, SaleId};
use firstcome_services::reopening::Obstacle;
use firstcome_terminal::client::{Remote, print, show};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self, Format, cells, table_of};

use super::consent::Consent;

/// The timeout for the request to reopen the shop. It is long because the node uploads a backup and may
/// refund many payments.
pub(super) const RESPONSE_TIME: Duration = Duration::from_mins(30);

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome reopen --dry-run            only shows what it finds
  firstcome reopen                      shows that, asks, and opens the shop
  firstcome reopen --refund-unknown     also refunds payments whose orders were lost

It compares the shop with its payment providers and its bucket. It then claims the bucket, which closes
an old host that returns, and resumes the sales and products that the restore stopped. If it is
interrupted, run it again. See `firstcome manual runbook/restore#reopen-the-shop`.")]
pub(crate) struct Args {
    /// Refund the payments whose orders are missing from the restored data, and tell their buyers.
    /// Payments that are only authorised are canceled instead.
    #[arg(long)]
    refund_unknown: bool,
    /// Run this sale's draw even though it may already have run, with other entries, before the restore;
    /// may be repeated.
    #[arg(long, value_name = "sal_...", value_parser = parse_sale)]
    draw: Vec<SaleId>,
    /// Open the shop even if a provider has payments that match no order, payments could not be checked,
    /// or the backup bucket has orders that the restored data lacks. With --refund-unknown, also refund
    /// if the bucket cannot be read, or if this shop is a copy for a rehearsal.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    consent: Consent,
    #[command(flatten)]
    remote: Remote,
}

fn parse_sale(text: &str) -> Result<SaleId, &'static str> {
    text.parse().map_err(|_| "expected the id of a sale, such as sal_01J...")
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let client = args.remote.client(Role::Admin)?.with_min_timeout(RESPONSE_TIME);
    if args.consent.dry_run {
        return show(&client, op::get_reopening_plan(), format, |plan| describe(plan, args.force))
            .await;
    }
    let response = client.send(op::get_reopening_plan()).await?;
    let plan = response.parse_success::<PlanBody>()?;
    let Some(mut plan) = plan.filter(|it| it.restored_to.is_some()) else {
        return print(&response, format, |plan| describe(plan, args.force));
    };
    plan.obstacles.retain(|it| !(args.refund_unknown && it.code == Obstacle::UNKNOWN_PAYMENTS));
    if args.refund_unknown && plan.bucket.as_deref() == Some("unread") {
        let Obstacle { code, detail } = Obstacle::bucket_unread();
        plan.obstacles.push(reopening::Obstacle { code: code.into(), detail });
    }
    let description = describe(&plan, args.force);
    if format.is_json() {
        output::note(description.trim_end());
    } else {
        output::write(&description);
    }
    if !args.force && !plan.obstacles.is_empty() {
        let why = "the shop stays closed: remove what stands in the way, or accept it with --force";
        return Err(ExitError::new(Exit::Refused, why).into());
    }
    let draw_sale_ids = chosen_draws(&args, &plan.draws)?;
    let shown = plan.unknown_payments.iter().chain(&plan.authorized_payments);
    let shown: Vec<_> = shown.map(|payment| payment.provider_ref.clone()).collect();
    args.consent.confirm(&match shown.len() {
        count @ 1.. if args.refund_unknown => {
            format!("Refund the payments above ({count}), and open the shop?")
        }
        _ => "Open the shop?".to_owned(),
    })?;
    let provider_refs = args.refund_unknown.then_some(shown);
    let choices = NewReopening {
        refund_unknown: args.refund_unknown,
        provider_refs,
        force: args.force,
        draw_sale_ids,
    };
    show(&client, op::reopen_shop(&choices), format, |done: &ReopeningBody| summarize(done, &plan))
        .await
}

/// Chooses which of the sales in `draws` should hold their random draw again, and returns their ids.
/// Each of these draws may already have run before the restore.
///
/// Sales named by `--draw` are always chosen, and the operator is asked about the others. If prompts are
/// off, such a sale is chosen only if repeating its draw is certain to give the same result.
fn chosen_draws(args: &Args, draws: &[DoubtfulDraw]) -> anyhow::Result<Vec<String>> {
    let mut chosen: Vec<String> = args.draw.iter().map(ToString::to_string).collect();
    for DoubtfulDraw { sale_id, title, same_result, .. } in draws {
        let goes_ahead = if chosen.contains(sale_id) {
            continue;
        } else if args.consent.asks() {
            let answer = output::ask(&format!("Draw {title} ({sale_id}) now? [y/N] "))?;
            ["y", "yes"].contains(&answer.trim().to_lowercase().as_str())
        } else {
            *same_result
        };
        chosen.extend(goes_ahead.then(|| sale_id.clone()));
    }
    Ok(chosen)
}

fn describe(plan: &PlanBody, is_forced: bool) -> String {
    let Some(restored_to) = &plan.restored_to else {
        return "The shop is open, so there is nothing to do.\n".to_owned();
    };
    let mut lines = vec![format!("The data was restored to {restored_to}.")];
    lines.extend(plan.later_changes.as_ref().map(describe_later));
    if plan.unknown_payments.is_empty() && plan.authorized_payments.is_empty() {
        lines.push("No payment without an order was found.".to_owned());
    }
    if !plan.unknown_payments.is_empty() {
        lines.push(format!("These payments have no order:\n{}", table(&plan.unknown_payments)));
    }
    if !plan.authorized_payments.is_empty() {
        lines.push(format!(
            "These payments have no order, and are only authorised. --refund-unknown cancels them:\n{}",
            table(&plan.authorized_payments)
        ));
    }
    lines.extend(plan.sales.iter().map(|it| format!("to resume: {} {}", it.sale_id, it.title)));
    lines.extend(plan.products.iter().map(|it| format!("to offer: {} {}", it.product_id, it.name)));
    lines.extend(plan.draws.iter().map(|it| {
        let effect = if it.same_result {
            "No entry is missing, so it would have the same winners again"
        } else {
            "Entries may be missing, so it could have other winners now"
        };
        format!(
            "The draw of {} {} may already have been drawn. {effect} (entries: {}).",
            it.sale_id, it.title, it.entries
        )
    }));
    lines.extend(plan.warnings.iter().map(|it| format!("warning: {it}")));
    let label = if is_forced { "overridden by --force" } else { "in the way" };
    lines.extend(plan.obstacles.iter().map(|it| format!("{label}: {}", it.detail)));
    lines.join("\n") + "\n"
}

fn table(payments: &[UnknownPayment]) -> String {
    let headers = ["PROVIDER", "REFERENCE", "AMOUNT", "BUYER", "ORDER", "PLACED"];
    let row = |it: &UnknownPayment| {
        cells![it.provider, it.provider_ref, it.amount, it.email, it.order_number, it.placed_at]
    };
    table_of(payments, &headers, row).trim_end().to_owned()
}

fn describe_later(later: &LaterChanges) -> String {
    let Some(latest) = &later.latest_at else { return "The bucket has nothing later.".to_owned() };
    let mut lines = vec![format!("The bucket has later changes, until {latest}.")];
    if later.left_out > 0 {
        lines.push(format!(
            "Changes of orders or money that were left out on purpose: {}. See `firstcome manual \
             runbook/lost-orders`.",
            later.left_out
        ));
    } else if later.of_orders == 0 && !later.has_unknown {
        lines.push("They touch no order.".to_owned());
    }
    if later.reopened_elsewhere {
        lines.push(
            "The shop was reopened after that time. If it still runs there, reopening it here closes it."
                .to_owned(),
        );
    }
    lines.join("\n")
}

fn summarize(done: &ReopeningBody, plan: &PlanBody) -> String {
    let ReopeningBody { resumed_sales, offered_products, refunded_payments, .. } = done;
    let mut lines = vec![format!(
        "The shop is open. Sales resumed: {resumed_sales}. Products offered: {offered_products}. \
         Payments refunded: {refunded_payments}."
    )];
    if done.canceled_payments > 0 {
        lines.push(format!("Authorisations canceled: {}.", done.canceled_payments));
    }
    lines.extend(done.held_sale_ids.iter().map(|id| {
        format!("{id} stays paused, and is not drawn before you run: firstcome sale resume {id}")
    }));
    if *refunded_payments + done.canceled_payments > 0 {
        let payments = plan.unknown_payments.iter().chain(&plan.authorized_payments);
        lines.extend(payments.filter(|it| it.email.is_none()).map(|it| {
            format!("warning: the buyer of {} is unknown, and gets no mail", it.provider_ref)
        }));
    }
    let new = done.warnings.iter().filter(|it| !plan.warnings.contains(it));
    lines.extend(new.map(|it| format!("warning: {it}")));
    lines.join("\n") + "\n"
}
