//! Reopens a shop that was restored or recovered, and releases refunds that are held back until the
//! backup bucket responds.

use std::time::Duration;

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::reopening::{
    DoubtfulDraw, LaterChanges, NewReopening, Obstacle, PlanBody, ReopeningBody, StoppedProduct,
    StoppedSale, UnknownPayment,
};
use firstcome_api_types::variant::full_name;
use firstcome_api_types::{op, rfc3339};
use firstcome_domain::command::{ClusterChange, ClusterRequest, EffectsRelease};
use firstcome_domain::{Action, Role, SaleId};
use firstcome_raft::{Mode, Reply};
use firstcome_services::backup;
use firstcome_services::payment;
use firstcome_services::reopening::{
    BucketState, Choices, Findings, Prepared, ReopenError, Reopener,
};

use super::{CHANGE, rejected};
use crate::openapi::spec::{IfMatch, Reads};
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

/// The time limit for reopening a restored shop, which uploads a backup and may refund many payments.
const TIME_MAX: Duration = Duration::from_mins(30);
/// How long a request waits for the leader to reconcile the payments.
const RECONCILE_TIME: Duration = Duration::from_secs(15);
/// The maximum size of a reopening request: enough for the references of tens of thousands of payments.
const BODY_BYTES_MAX: usize = 4 << 20;

routes! {
    with { tag: "cluster", permission: ClusterAdmin, budget: Admin, time_max: TIME_MAX }

    /// Checks the payment providers and the backup bucket, and returns what reopening the restored shop
    /// would do. Changes nothing.
    get_reopening_plan { reads: Reads::None, codes: &[ClusterChangeRejected] } => plan;

    with { tag: "cluster", permission: ClusterAdmin, budget: Admin }

    /// Releases the automatic refunds that are held back because the backup bucket has not responded
    /// since the shop started.
    clear_refunds_alarm { if_match: IfMatch::Unused } => release_refunds;

    with { status: 200, time_max: TIME_MAX, body_bytes_max: BODY_BYTES_MAX, budget: Admin, ..CHANGE }

    /// Opens the shop after a restore or a recovery, and resumes the sales and products that were
    /// stopped. Does nothing if the shop is open.
    reopen_shop => reopen;
}

fn reopener(call: &Call) -> Reopener<'_> {
    let app = &call.app;
    Reopener {
        node: &app.node,
        keys: &app.keys,
        providers: &app.options.payments,
        backups: &app.options.backups,
    }
}

fn require_current_data(call: &Call) -> Result<(), Problem> {
    if call.app.node.is_in(Mode::Stale) {
        let why = "the shop is closed because its data is out of date, so it must be restored or \
                   recovered first: see `firstcome manual runbook/damaged-data#the-shop-is-out-of-date`";
        return Err(rejected(why.to_owned()));
    }
    Ok(())
}

/// Reopens a shop that was restored from a backup. Checks the shop, takes ownership of its backup
/// bucket, applies the operator's `choices`, and lifts the pause on sales, mail and calls to payment
/// providers.
async fn open(call: &Call, choices: &Choices) -> Result<(Prepared, Reply), Problem> {
    require_current_data(call)?;
    let actor = call.caller()?.actor(Role::Admin);
    let was_on_hold = call.app.node.is_in(Mode::OnHold);
    let prepared = Box::pin(reopener(call).prepare(choices, actor, RECONCILE_TIME)).await;
    let mut prepared = prepared.map_err(|error| match error {
        ReopenError::Obstacles(all) => {
            rejected(all.into_iter().map(|it| it.detail).collect::<Vec<_>>().join("; "))
        }
        ReopenError::Interrupted => {
            rejected("the reopening was interrupted: run it again".to_owned())
        }
        ReopenError::Node(failure) => failure.into(),
    })?;
    if was_on_hold && prepared.was_open {
        prepared.warnings.push("another reopening was faster, and has done the work".to_owned());
    }
    prepared.warnings.iter().for_each(|warning| tracing::warn!("reopening: {warning}"));
    let release = EffectsRelease { is_forced: choices.is_forced };
    Ok((prepared, call.propose(Action::EffectsRelease(release)).await?))
}

async fn reopen(call: Call) -> Result<ApiResponse, Problem> {
    let NewReopening { refund_unknown, provider_refs, force, draw_sale_ids } = call.json()?;
    if provider_refs.is_some() && !refund_unknown {
        return Err(Problem::field("/provider_refs", "invalid", "needs refund_unknown"));
    }
    let draws = draw_sale_ids.iter().map(|id| id.parse::<SaleId>()).collect::<Result<_, _>>();
    let draws =
        draws.map_err(|_| Problem::field("/draw_sale_ids", "invalid", "must be ids of sales"))?;
    let choices =
        Choices { is_forced: force, refunds_unknown: refund_unknown, provider_refs, draws };
    let (done, reply) = open(&call, &choices).await?;
    call.await_applied(&reply).await?;
    let body = ReopeningBody {
        object: "reopening".into(),
        resumed_sales: done.resumed.len() as u64,
        offered_products: done.offered.len() as u64,
        refunded_payments: done.refunded,
        canceled_payments: done.canceled,
        held_sale_ids: done.held.iter().map(ToString::to_string).collect(),
        warnings: done.warnings,
    };
    call.wrote(&body, &reply)
}

async fn plan(call: Call) -> Result<ApiResponse, Problem> {
    require_current_data(&call)?;
    let found = Box::pin(reopener(&call).plan(RECONCILE_TIME)).await?;
    let body = found.as_ref().map_or_default(plan_body);
    ApiResponse::json(call.route, &PlanBody { object: "reopening_plan".into(), ..body })
}

fn plan_body(found: &Findings) -> PlanBody {
    let obstacles = found.obstacles().into_iter();
    let sales = found
        .sales
        .iter()
        .map(|it| StoppedSale { sale_id: it.id.to_string(), title: it.title.clone() });
    let products = found.products.iter().map(|it| StoppedProduct {
        product_id: it.id.to_string(),
        name: full_name(&it.name, &it.extra.options),
    });
    let draws = found.draws.iter().map(|it| DoubtfulDraw {
        sale_id: it.sale.id.to_string(),
        title: it.sale.title.clone(),
        entries: it.entries,
        same_result: it.is_list_final,
    });
    let payment = |it: &payment::UnknownPayment| UnknownPayment {
        provider: it.provider.as_str().into(),
        provider_ref: it.provider_ref.clone(),
        amount: MoneyBody::of(it.kept.amount, it.kept.currency),
        email: it.email.clone(),
        order_number: it.order_number.clone(),
        placed_at: it.placed_at().map(rfc3339::format),
    };
    let (bucket, later) = match &found.bucket {
        BucketState::Absent => ("none", None),
        BucketState::Unread(_) => ("unread", None),
        BucketState::Read(later) => ("read", Some(later)),
    };
    PlanBody {
        restored_to: Some(rfc3339::format(found.restored_to)),
        sales: sales.collect(),
        products: products.collect(),
        draws: draws.collect(),
        unknown_payments: found.unknown_payments.iter().map(payment).collect(),
        authorized_payments: found.authorized_payments.iter().map(payment).collect(),
        bucket: Some(bucket.into()),
        later_changes: later.map(|it| LaterChanges {
            latest_at: it.until.map(rfc3339::format),
            of_orders: it.of_orders,
            left_out: it.left_out,
            reopened_elsewhere: it.is_reopened_elsewhere,
            has_unknown: it.has_unknown,
        }),
        obstacles: obstacles
            .map(|it| Obstacle { code: it.code.into(), detail: it.detail })
            .collect(),
        warnings: found.warnings(),
        ..PlanBody::default()
    }
}

async fn release_refunds(call: Call) -> Result<ApiResponse, Problem> {
    let release = Action::ClusterChange(ClusterChange { request: ClusterRequest::ReleaseRefunds });
    let reply = call.propose(release).await?;
    if !reply.replayed {
        backup::release_refunds(&call.app.node);
    }
    call.wrote(&(), &reply)
}
