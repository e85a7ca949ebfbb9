//! Staff: the orders of all customers, without their addresses.

use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::op;
use firstcome_api_types::order::{
    Acknowledgement, DeliveryReport, NewCancellation, NewExchange, NewLine, OrderBody, PaidOutside,
    Reinstatement, ReturnReceipt, ReturnRejection, Shipment,
};
use firstcome_domain::command::{
    OrderCancel, OrderCancelWithRestock, OrderDeliver, OrderDeliverAt, OrderExchange,
    OrderHandOver, OrderReinstate, OrderShip, OrdersAcknowledge, PaymentSettle, ReceivedLine,
    ReturnReceive, ReturnReceiveExtra, ReturnReject, Settlement, SupplyExtra, TransferRecord,
};
use firstcome_domain::field;
use firstcome_domain::order::Order;
use firstcome_domain::order::actions::Reader;
use firstcome_domain::stock::PoolId;
use firstcome_domain::user::User;
use firstcome_domain::value::NOTE_CHARS_MAX;
use firstcome_domain::{Action, Permission, Role, View as _};
use firstcome_secrets::account::external_name;

use super::order_filter::{FILTERS, OrderSearch};
use super::{interrupted, order_for};
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::{Call, PageRequest};
use crate::problem::{Code, Problem};
use crate::request::fields;
use crate::request::fields::Fields;
use crate::request::paging::ListName;
use crate::response::order::staff_note;
use crate::response::order::{add_actions, add_details};
use crate::response::success::ApiResponse;
use crate::route::shop::order::{
    PLACE_ORDER, answer, current, fresh_id, lines_of_order, read_order,
};
use crate::route::table::routes;

routes! {
    with { tag: "staff: orders", permission: OrdersRead, budget: Admin }

    /// Lists the orders of all customers, sorted by when they were placed, newest first by default.
    list_all_orders { sortable: true, query: &FILTERS } => list;

    with { tag: "staff: orders", permission: OrdersCreate, budget: Admin, ..PLACE_ORDER }

    /// Places an order on behalf of a customer, under the same rules as if they had placed it. With
    /// `lost`, an admin instead re-enters an order that was lost in a restore from backup.
    create_order_for => create;

    with { tag: "staff: orders", permission: OrdersAct, budget: Admin }

    /// Returns any customer's order without its address, and what the caller may do with it.
    get_any_order { permission: OrdersRead } => get;

    /// Records that an unpaid order was paid outside the shop, for example by bank transfer. With
    /// `late`, records money that arrived too late and must be paid back.
    settle_order {
        key: KeyRule::Required,
        body_optional: true,
        codes: &[
            OrderNotPayable,
            AddressRequired,
            AmountDiffers,
            RefundLimitExceeded,
            TooManyRefunds,
            TooManyTransfers,
        ],
    } => settle;

    /// Cancels an unpaid or paid order. This also grants its buyer's request to cancel.
    cancel_any_order {
        key: KeyRule::Required, body_optional: true, codes: &[NotCancelable, RefundLimitExceeded],
    } => cancel;

    /// Exchanges units of an unshipped order for another variant at the same price. That variant must
    /// have available units and nobody on its waitlist.
    exchange_units {
        key: KeyRule::Required,
        codes: &[WrongStatus, SoldOut, SaleClosed, ShopClosed, ProductDiscontinued, WithdrawalOpen, UnitsNotDue],
    } => exchange;

    /// Marks a paid order as shipped, or corrects the tracking number and the carrier of a shipped
    /// one.
    ship_order {
        body_optional: true,
        codes: &[WrongStatus, PaymentUnderReview, WithdrawalOpen],
    } => ship;

    /// Marks a shipped order as delivered, or a paid one that needs no shipping.
    deliver_order {
        body_optional: true, codes: &[WrongStatus, PaymentUnderReview, WithdrawalOpen],
    } => deliver;

    /// Records that the buyer has received the items that are not shipped. An order without a parcel
    /// becomes `delivered`; beside a parcel, those lines get `handed_over`.
    hand_over_order {
        body_optional: true, codes: &[WrongStatus, PaymentUnderReview, WithdrawalOpen],
    } => hand_over;

    /// Records that a returned order has arrived.
    receive_return {
        key: KeyRule::Required, codes: &[WrongStatus, RefundLimitExceeded],
    } => receive;

    /// Acknowledges orders that are flagged for staff as `label_outdated`, `called_off` or `postponed`,
    /// which takes them off those lists. Nothing else changes.
    acknowledge_orders { status: 204, codes: &[NotFound] } => acknowledge;

    /// Rejects a request to return an order. The order gets back the status and deadline that it had
    /// before the request.
    reject_return { codes: &[WrongStatus] } => reject;

    /// Places a new order with the lines, prices and address of an expired one, if the units are
    /// available and nobody is on the waitlist for them. Bank transfers for the expired order that were
    /// not paid back move to the new one, which counts as paid if they cover its total.
    reinstate_order {
        permission: OrdersCreate,
        body_optional: true,
        codes: &[
            WrongStatus, AlreadyReinstated, AccessCodeInvalid, UnitsNotDue, ProductDiscontinued, SalePaused,
            ShopClosed, VariantRequired, AlreadyHolding, TooManyPendingOrders, LimitReached,
            SoldOut, IdInUse,
        ],
    } => reinstate;
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let search = OrderSearch::of(&call).await?;
    let filters: Vec<&str> = FILTERS.iter().map(|parameter| parameter.name).collect();
    let PageRequest { list, direction, after, limit } =
        call.page_of(ListName::new("all orders"), &filters)?;
    let read = call.read(|view| {
        let page = search.page(view, direction, after, limit);
        let orders: Vec<_> = page.items.iter().map(|order| current(view, order)).collect();
        (orders, page.next)
    });
    let read = read.await?;
    let (orders, next) = read.value;
    let items = orders.iter().map(|order| shown(&call, order));
    let items = items.collect::<Result<Vec<_>, _>>()?;
    call.page(&list, &items, next.as_ref(), read.revision)
}

/// Builds the staff view of an order. If the customer is managed by an external identity provider, their
/// id there is included only for callers with the permission `pii:reveal`.
pub(super) fn shown(call: &Call, order: &Order) -> Result<OrderBody, Problem> {
    let opened = call.opened(order)?;
    let mut body = OrderBody::of(&opened);
    body.staff_note = staff_note(&opened);
    call.app.node.read(|rows| add_details(rows, order, &mut body))?;
    if !call.caller()?.may(Permission::PiiReveal) {
        return Ok(body);
    }
    let customer = call.app.node.read(|rows| rows.get::<User>(order.customer))?;
    let name = customer.map(|user| external_name(&call.app.keys, &user)).transpose()?.flatten();
    (body.issuer, body.external_subject) = name.map(|name| (name.issuer, name.subject)).unzip();
    Ok(body)
}

async fn create(call: Call) -> Result<ApiResponse, Problem> {
    answer(&call, &order_for::propose(&call).await?, "/v1/admin/orders")
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let read = read_order(&call, id, None).await?;
    let order = read.value;
    let mut body = shown(&call, &order)?;
    let reader = (Reader::Staff, call.caller()?.actor(Role::Admin));
    call.read_applied(|view| add_actions(view, &order, reader, call.now(), &mut body))?;
    Ok(call.shown(&body, read.revision)?.tagged(order.row.version))
}

/// Proposes a staff action on an order to Raft, and responds with the resulting order.
pub(super) async fn act(call: &Call, action: Action) -> Result<ApiResponse, Problem> {
    answer(call, &call.propose(action).await?, "/v1/admin/orders")
}

async fn hand_over(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let EmptyBody {} = call.json()?;
    act(&call, Action::OrderHandOver(OrderHandOver { id })).await
}

async fn reinstate(mut call: Call) -> Result<ApiResponse, Problem> {
    let expired = call.order_id().await?;
    let Reinstatement { from_other_sale } = call.json()?;
    interrupted::read_again(&mut call, expired).await?;
    let command =
        OrderReinstate { expired, id: fresh_id(), extra: SupplyExtra { from_other_sale } };
    let placed = act(&call, Action::OrderReinstate(command)).await;
    placed.map_err(|problem| advise_on_units(problem, from_other_sale))
}

async fn cancel(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let action = match call.json()? {
        NewCancellation { restock: Some(restock) } => {
            Action::OrderCancelWithRestock(OrderCancelWithRestock { id, restock })
        }
        NewCancellation { restock: None } => Action::OrderCancel(OrderCancel { id }),
    };
    act(&call, action).await
}

async fn exchange(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let NewExchange { from, to, quantity, from_other_sale } = call.json()?;
    let mut fields = Fields::default();
    let [from, to] = [("/from", from), ("/to", to)].map(|(pointer, id)| {
        let pool = id.parse().map(PoolId::Sale).or_else(|_| id.parse().map(PoolId::Product)).ok();
        fields.check(pool.is_some(), pointer, "invalid", "must be the ID of a sale or a product");
        pool
    });
    fields.add(field::check().quantity("/quantity", quantity));
    fields.finish()?;
    let (from, to) = from.zip(to).ok_or_else(|| Problem::new(Code::Internal))?;
    let extra = SupplyExtra { from_other_sale };
    let command = OrderExchange { id, from, to, quantity, extra };
    let exchanged = act(&call, Action::OrderExchange(command)).await;
    exchanged.map_err(|problem| advise_on_units(problem, from_other_sale))
}

/// Rewords a `sold_out` error if the request set `from_other_sale`. The new message lists the conditions
/// that another sale of the product must meet to supply the units. Returns any other error unchanged.
pub(super) fn advise_on_units(problem: Problem, from_other_sale: bool) -> Problem {
    if !from_other_sale || problem.code() != Code::SoldOut {
        return problem;
    }
    problem.detail(
        "No sale of the product can spare these units. It must be published and open, have no draw and nobody \
         waiting, and ship no later than this order.",
    )
}

async fn settle(call: Call) -> Result<ApiResponse, Problem> {
    let order = call.order_id().await?;
    let PaidOutside { reference, amount, received_at, accept_difference, late } = call.json()?;
    let mut fields = Fields::default();
    let reference =
        fields.optional_text("/reference", reference, NOTE_CHARS_MAX, false).map(Into::into);
    fields.add(field::check().amount(amount));
    let received_at = received_at.map(|text| fields.instant("/received_at", &text));
    fields.finish()?;
    let action = if amount.is_some() || received_at.is_some() || accept_difference || late {
        Action::TransferRecord(TransferRecord {
            order,
            reference,
            amount,
            received_at,
            accept_difference,
            late,
        })
    } else {
        Action::PaymentSettle(PaymentSettle {
            order,
            settlement: Settlement::PaidOutside { reference },
        })
    };
    act(&call, action).await
}

async fn acknowledge(call: Call) -> Result<ApiResponse, Problem> {
    let Acknowledgement { order_ids } = call.json()?;
    fields::require(field::check().range(
        "/order_ids",
        order_ids.len(),
        1..=OrdersAcknowledge::MAX,
    ))?;
    let ids = order_ids.iter().map(|id| id.parse()).collect::<Result<_, _>>();
    let ids = ids.map_err(|_| Problem::field("/order_ids", "invalid", "must be ids of orders"))?;
    call.wrote(&(), &call.propose(Action::OrdersAcknowledge(OrdersAcknowledge { ids })).await?)
}

async fn ship(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let body: Shipment = call.json()?;
    let mut fields = Fields::default();
    let tracking_no = body.tracking_no.and_then(|it| fields.tracking_no("/tracking_no", &it));
    let carrier = fields.tidy_if_any("/carrier", body.carrier, false);
    let command = OrderShip { id, tracking_no: tracking_no.map(Into::into), carrier };
    fields.finish_with(command.check(), "tracking_no carrier")?;
    act(&call, Action::OrderShip(command)).await
}

async fn deliver(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let DeliveryReport { delivered_at } = call.json()?;
    let mut fields = Fields::default();
    let action = match delivered_at.map(|text| fields.instant("/delivered_at", &text)) {
        Some(at) => Action::OrderDeliverAt(OrderDeliverAt { id, at }),
        None => Action::OrderDeliver(OrderDeliver { id }),
    };
    fields.finish()?;
    act(&call, action).await
}

async fn receive(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let ReturnReceipt { restock, lines } = call.json()?;
    let mut fields = Fields::default();
    let mut command = ReturnReceive {
        id,
        restock: restock.unwrap_or_default(),
        extra: ReturnReceiveExtra::default(),
    };
    if let Some(lines) = lines {
        let mut units = Vec::new();
        let mut conditions = Vec::new();
        for (at, line) in lines.into_iter().enumerate() {
            conditions
                .extend(fields.required(&format!("/lines/{at}/restock"), line.restock.or(restock)));
            units.push(NewLine {
                sale_id: line.sale_id,
                product_id: line.product_id,
                quantity: line.quantity,
            });
        }
        let lines = lines_of_order(&units, &mut fields).into_iter().zip(conditions);
        command.extra.lines =
            lines.map(|(units, restock)| ReceivedLine { units, restock }).collect();
    } else {
        fields.required("/restock", restock);
    }
    fields.finish()?;
    act(&call, Action::ReturnReceive(command)).await
}

async fn reject(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let ReturnRejection { reason } = call.json()?;
    let mut fields = Fields::default();
    let command = ReturnReject { id, reason: fields.tidy("/reason", &reason, false).into() };
    fields.finish_with(command.check(), "reason")?;
    act(&call, Action::ReturnReject(command)).await
}
