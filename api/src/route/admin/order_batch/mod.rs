//! Staff route that applies one action to a fixed list of orders. A list that exceeds the limit takes
//! several requests.
//!
//! The batch itself is neither a command nor a stored record. For each order, this proposes the same
//! command as the single-order route, on the condition that the order still has the version that staff
//! saw.

mod entry;
mod parcels;

use std::collections::{BTreeMap, BTreeSet};

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::order_batch::{NewOrderBatch, ORDERS_MAX, OrderBatchBody, SeenOrder};
use firstcome_api_types::words::BatchAction;
use firstcome_domain::command::{ExtensionTarget, OrderCancel, OrderExtend, OrderShip, UserManage};
use firstcome_domain::extension::ExtensionLength;
use firstcome_domain::order::Status;
use firstcome_domain::user::{User, UserStatus};
use firstcome_domain::{Action, OrderId, Permission, Role, UserId, View as _};
use firstcome_storage::query::ReadView;
use futures_util::future::try_join_all;

use self::entry::{AT_ONCE, Entry};
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::route::table::routes;
use crate::series::{self, Decided};

routes! {
    with {
        tag: "staff: orders", permission: OrdersAct, budget: Admin, key: KeyRule::Required, status: 200,
        time_max: std::time::Duration::from_mins(1),
    }

    /// Prints, exports, ships, extends or cancels up to 100 orders. Each action has the same rules and
    /// needs the same permission as its single-order route. An order that has changed, or that the
    /// action does not apply to, is left out with a reason. If the request fails, send it again with
    /// the same idempotency key: the action is never applied to an order twice.
    run_order_batch => run;
}

async fn run(call: Call) -> Result<ApiResponse, Problem> {
    let request: NewOrderBatch = call.json()?;
    let mut fields = Fields::default();
    let seen = read_orders(&request.orders, &mut fields);
    let pay_by = request.pay_by.as_ref().map(|text| fields.instant("/pay_by", text));
    check_options(&request, &mut fields);
    fields.finish()?;
    require_permissions(&call, &request)?;

    let entry_of = |rows: &ReadView, seen: &(OrderId, u64)| {
        let mut entry = Entry::read(rows, *seen);
        if request.dry_run {
            entry.warn(rows, &request.action);
        }
        entry
    };
    let read = || call.read_current(|rows| seen.iter().map(|it| entry_of(rows, it)).collect());
    let mut entries: Vec<Entry> = series::with_retries(read).await?.value;
    let mut file = None;
    match (&request.action, pay_by) {
        (BatchAction::Print, _) => parcels::print(&call, &request, &mut entries).await?,
        (BatchAction::Export, _) => file = parcels::export(&call, &request, &mut entries).await?,
        (BatchAction::Ship, _) => {
            parcels::leave_out_unshippable(&call, &mut entries, false)?;
            let ship = |id| Action::OrderShip(OrderShip { id, tracking_no: None, carrier: None });
            act(&call, &request, &mut entries, ship).await?;
        }
        (BatchAction::Extend, Some(at)) => {
            let more = ExtensionLength::Until(at);
            let extend =
                |id| Action::OrderExtend(OrderExtend { target: ExtensionTarget::Order(id), more });
            act(&call, &request, &mut entries, extend).await?;
        }
        (BatchAction::Cancel, _) => cancel(&call, &request, &mut entries).await?,
        (BatchAction::Extend | BatchAction::Other(_), _) => {
            return Err(Problem::new(Code::Internal));
        }
    }
    let replies = entries.iter_mut().filter_map(|entry| entry.reply.take());
    // Take the response's revision and replay flag from the batch's newest command. If even that
    // command's result was replayed from an earlier attempt, this request has changed nothing.
    let newest = replies.max_by_key(|reply| reply.decided.revision);
    let results = entries.into_iter().map(|entry| entry.result).collect();
    let body =
        OrderBatchBody { object: "order_batch".into(), dry_run: request.dry_run, results, file };
    match newest {
        Some(reply) => call.wrote(&body, &reply),
        None => ApiResponse::json(call.route, &body),
    }
}

fn read_orders(orders: &[SeenOrder], fields: &mut Fields) -> Vec<(OrderId, u64)> {
    fields.range("/orders", orders.len(), 1..=ORDERS_MAX);
    let mut seen = Vec::new();
    for (at, order) in orders.iter().enumerate().take(ORDERS_MAX) {
        let pointer = format!("/orders/{at}/id");
        match order.id.parse() {
            Ok(id) if seen.iter().any(|(other, _)| *other == id) => {
                fields.wrong(pointer, "duplicate", "is in the list twice");
            }
            Ok(id) => seen.push((id, order.version)),
            Err(_) => fields.wrong(pointer, "invalid", "must be the ID of an order"),
        }
    }
    seen
}

fn check_options(request: &NewOrderBatch, fields: &mut Fields) {
    let action = &request.action;
    let words = format!("must be one of {}", BatchAction::WORDS.join(", "));
    fields.check(!matches!(action, BatchAction::Other(_)), "/action", "invalid", &words);
    if *action == BatchAction::Extend {
        fields.required("/pay_by", request.pay_by.as_ref());
    } else {
        fields.check(request.pay_by.is_none(), "/pay_by", "invalid", "is only for extend");
    }
    let may_block = *action == BatchAction::Cancel;
    fields.check(
        may_block || !request.block_buyers,
        "/block_buyers",
        "invalid",
        "is only for cancel",
    );
    let packs = matches!(action, BatchAction::Print | BatchAction::Export);
    fields.check(
        packs || !request.include_packed,
        "/include_packed",
        "invalid",
        "is only for print and export",
    );
}

fn require_permissions(call: &Call, request: &NewOrderBatch) -> Result<(), Problem> {
    let needed: &[Permission] = match request.action {
        BatchAction::Print => &[Permission::PiiReveal],
        BatchAction::Export => &[Permission::PiiReveal, Permission::ExportRun],
        BatchAction::Extend => &[Permission::OrdersCreate],
        BatchAction::Cancel if request.block_buyers => &[Permission::UsersManage],
        BatchAction::Cancel | BatchAction::Ship | BatchAction::Other(_) => &[],
    };
    for permission in needed {
        if !call.caller()?.may(*permission) {
            let detail = format!("This batch needs the permission {}.", permission.as_str());
            return Err(Problem::new(Code::PermissionDenied).detail(detail));
        }
    }
    Ok(())
}

/// Proposes the command for each order that is still in the batch, or only simulates it in a dry run.
async fn act(
    call: &Call,
    request: &NewOrderBatch,
    entries: &mut [Entry],
    command: impl Fn(OrderId) -> Action + Sync,
) -> Result<(), Problem> {
    for group in entries.chunks_mut(AT_ONCE) {
        let decided = group.iter_mut().map(|entry| async {
            if request.dry_run {
                return entry.preview(call, command(entry.id));
            }
            // The order's version differs from the one in the request, but an earlier attempt of this
            // same batch may have caused that. Propose the command anyway: if it has run before, its
            // stored result is returned.
            if entry.is_changed() {
                entry.result.left_out = None;
            }
            let key = call.key.as_deref().unwrap_or_default();
            let part = [
                key,
                request.action.as_str(),
                request.pay_by.as_deref().unwrap_or_default(),
                &entry.result.order_id,
                &entry.version.to_string(),
            ];
            entry.decide(call, series::key_of(&part), command(entry.id)).await
        });
        try_join_all(decided).await?;
        tokio::task::yield_now().await;
    }
    Ok(())
}

async fn cancel(
    call: &Call,
    request: &NewOrderBatch,
    entries: &mut [Entry],
) -> Result<(), Problem> {
    // Block the buyers before canceling, so that the units of a canceled order cannot go back to the
    // same buyer.
    if request.block_buyers {
        block_buyers(call, request.dry_run, entries).await?;
    }
    act(call, request, entries, |id| Action::OrderCancel(OrderCancel { id })).await?;
    for entry in entries {
        if request.dry_run
            && let Some(order) = entry.included()
        {
            // An unpaid order can need a refund too, if part of its total has been received.
            let payment = OrderBody::of(order).payment;
            entry.result.refund = if order.status == Status::Paid {
                Some(payment.refundable)
            } else {
                payment.received
            };
        }
    }
    Ok(())
}

/// Blocks the buyers of the orders that are still in the batch. Never blocks a member of staff.
async fn block_buyers(call: &Call, is_dry_run: bool, entries: &mut [Entry]) -> Result<(), Problem> {
    let buyers: BTreeSet<UserId> =
        entries.iter().filter_map(|it| Some(it.included()?.customer)).collect();
    let mut blocked = BTreeMap::new();
    for id in buyers {
        let user = call.read_applied(|rows| rows.get::<User>(id))?.value;
        if user.as_ref().is_some_and(|user| user.role != Role::Customer || !user.is_active()) {
            continue;
        }
        let if_version = user.map_or(0, |user| user.row.version);
        let block =
            Action::UserManage(UserManage { id, if_version, role: None, blocked: Some(true) });
        if is_dry_run {
            blocked.insert(id, call.preview(block)?);
            continue;
        }
        match series::decide(call, series::fresh_key(), &block, None).await? {
            Decided::Done(_) => _ = blocked.insert(id, BTreeSet::new()),
            // The buyer could not be blocked, so do not cancel their orders. That way the orders are
            // still there to act on when staff repeat the batch.
            Decided::Refused(problem) => {
                let is_intervention = problem.code() == Code::DrawIntervention;
                let reason = if is_intervention { problem.cause() } else { "not_blocked" };
                for entry in entries.iter_mut() {
                    if entry.included().is_some_and(|order| order.customer == id) {
                        entry.leave_out(reason);
                    }
                }
            }
        }
    }
    for entry in entries {
        let Some(id) = entry.order.as_ref().map(|order| order.customer) else { continue };
        let user = call.read_applied(|rows| rows.get::<User>(id))?.value;
        let causes = blocked.get(&id);
        if causes.is_some() || user.is_some_and(|user| user.status == UserStatus::Blocked) {
            entry.result.blocked_customer_id = Some(id.to_string());
        }
        entry.result.interventions.extend(causes.into_iter().flatten().map(|it| (*it).to_owned()));
    }
    Ok(())
}
