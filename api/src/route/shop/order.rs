//! The caller's orders. Another customer's order gives the same 404 as one that does not exist.

use std::sync::Arc;

use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::op;
use firstcome_api_types::order::{NewCommitment, NewLine, NewOrder, NewReturn, OrderBody};
use firstcome_api_types::shop::SellerBody;
use firstcome_api_types::words::OrderStatus;
use firstcome_domain::command::{
    CancellationAsk, OrderCancel, OrderCommit, OrderConfirm, OrderCreate, OrderReturn,
    OrderReturnLines, RequestedLine, Reserve, ReturnWithdraw,
};
use firstcome_domain::extension::lazy;
use firstcome_domain::id::OrderId;
use firstcome_domain::order::actions::Reader;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::order_archive::ArchivedOrder;
use firstcome_domain::shop::FormerSeller;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::LINES_MAX;
use firstcome_domain::{Action, Done, Outcome, Role, UserId, View as _, field};
use firstcome_raft::Reply;
use firstcome_secrets::buyer_text;
use firstcome_secrets::keys::Keys;
use firstcome_secrets::seal::DataKey;
use firstcome_storage::query::{Direction, OrderCursor, OrderFilter, ReadView};
use uuid::Uuid;

use super::delivery::Delivery;
use crate::limit::kind::Budget;
use crate::openapi::spec::{Form, KeyRule, Spec, parameter};
use crate::pipeline::call::{Call, Customer, PageRequest, Read, unexpected};
use crate::problem::{Code, Problem};
use crate::request::address::open_address;
use crate::request::fields::Fields;
use crate::request::paging::ListName;
use crate::request::query::Query;
use crate::response::order::{add_actions, add_details};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

/// The base spec shared by all routes that place an order.
pub(crate) const PLACE_ORDER: Spec = Spec {
    is_direct: true,
    tag: "orders",
    budget: Budget::Purchase,
    key: KeyRule::Required,
    codes: &[
        Code::NotFound,
        Code::ProductDiscontinued,
        Code::SalePaused,
        Code::ShopClosed,
        Code::VariantRequired,
        Code::SaleOnly,
        Code::CountryNotServed,
        Code::SaleNotOpen,
        Code::SaleClosed,
        Code::CurrencyMixed,
        Code::AmountOverflow,
        Code::PriceChanged,
        Code::AlreadyHolding,
        Code::TooManyPendingOrders,
        Code::LimitReached,
        Code::AccessCodeInvalid,
        Code::SoldOut,
        Code::IdInUse,
    ],
    ..Spec::POST
};
/// The order status values that filters accept.
pub(crate) const STATUS: Form = Form::Words(OrderStatus::WORDS);

routes! {
    with { ..PLACE_ORDER }

    /// Places an order, and reserves its units until the payment deadline `pay_by`. Either all lines are
    /// reserved or none.
    create_order => create;

    with { tag: "orders" }

    /// Lists the caller's orders, sorted by when they were placed, newest first by default.
    list_orders {
        sortable: true, query: &[parameter("status", STATUS, "Only orders in this status.")],
    } => list;

    /// Returns one of the caller's orders, with its address and what they may do with it.
    get_order => get;

    /// Makes a reservation (an unpaid order that is not binding yet) binding without a payment. A free
    /// order is completed. For any other order, the buyer is asked for a bank transfer, if the shop
    /// accepts those. An order that is already binding stays as it is.
    commit_order {
        body_optional: true,
        codes: &[OrderNotPayable, AddressRequired, PaymentInProgress, PriceChanged],
    } => commit;

    /// Cancels an unpaid or paid order. If the order is being packed, this is refused; request a
    /// cancellation instead.
    cancel_order {
        key: KeyRule::Required, body_optional: true, codes: &[NotCancelable],
    } => cancel;

    /// Cancels an unpaid or paid order. If the order is being packed, asks staff to cancel it instead,
    /// and the response has `cancellation_request`. The storefront's Cancel button does this.
    request_cancellation {
        key: KeyRule::Required, body_optional: true, codes: &[NotCancelable, PaymentInProgress],
    } => |call| step(call, |id| Action::CancellationAsk(CancellationAsk { id }));

    /// Requests the return of an order that is on its way or delivered.
    return_order {
        key: KeyRule::Required, body_optional: true, codes: &[NotReturnable],
    } => request_return;

    with { tag: "orders", body_optional: true, codes: &[WrongStatus] }

    /// Withdraws a request to return an order. The order gets back the status and deadline that it had
    /// before the request.
    withdraw_return => |call| step(call, |id| Action::ReturnWithdraw(ReturnWithdraw { id }));

    /// Confirms a delivered order, after which it can no longer be returned. If the shop offers
    /// withdrawal from the contract, the order stays `delivered` until its return window ends.
    confirm_order => |call| step(call, |id| Action::OrderConfirm(OrderConfirm { id }));
}

/// Validates line number `at` of an order request and converts it for the command, recording errors
/// in `fields`. Returns `None` unless it has exactly one well-formed sale or product id.
pub(crate) fn requested_line(
    body: &NewLine,
    at: usize,
    fields: &mut Fields,
) -> Option<RequestedLine> {
    fields.add(field::check().quantity(format_args!("/lines/{at}/quantity"), body.quantity));
    let target = match (&body.sale_id, &body.product_id) {
        (Some(id), None) => id.parse().map(PoolId::Sale).ok(),
        (None, Some(id)) => id.parse().map(PoolId::Product).ok(),
        _ => {
            let detail = "must have either sale_id or product_id";
            fields.wrong(format!("/lines/{at}"), "invalid", detail);
            None
        }
    };
    target.map(|target| RequestedLine { target, quantity: body.quantity })
}

/// Builds the command that places an order. Validates what can be checked without stored data, and
/// encrypts the address with the customer's key.
pub(crate) fn order_command(
    body: NewOrder,
    call: &Call,
    customer: Customer,
) -> Result<OrderCreate, Problem> {
    let mut fields = Fields::default();
    fields.range("/lines", body.lines.len(), 1..=LINES_MAX);
    let wanted = body.lines.iter().enumerate();
    let wanted: Vec<_> = wanted.map(|(at, line)| requested_line(line, at, &mut fields)).collect();
    let delivery = Delivery::clean(call, body.address_id, body.address, &mut fields);
    let delivery = delivery.or_later(body.address_later, &mut fields);
    let expected_total = body.expected_total.map(|total| fields.money("/expected_total", &total));
    fields.finish()?;
    // Treat a malformed id as an unknown product or sale.
    let lines = wanted.into_iter().collect::<Option<Vec<_>>>();
    let lines = lines.ok_or_else(no_target)?;
    let pass = call.pass_of(customer.id, body.access_code.as_deref())?;
    let address = delivery.ship_to(call, customer)?;
    Ok(OrderCreate { id: fresh_id(), lines, address, expected_total, pass })
}

/// Returns the 404 problem for an unknown sale or product.
pub(crate) fn no_target() -> Problem {
    Problem::new(Code::NotFound).detail("There is no such sale or product.")
}

/// Returns the 404 problem for an address that is unknown or belongs to another customer.
pub(crate) fn no_address() -> Problem {
    Problem::new(Code::NotFound).detail("There is no such address, or it is not yours.")
}

/// Generates a new, time-ordered order id.
pub(crate) fn fresh_id() -> OrderId {
    OrderId::new(Uuid::now_v7().as_u128())
}

async fn create(call: Call) -> Result<ApiResponse, Problem> {
    let make = || {
        let body: NewOrder = call.json()?;
        let reserves = body.reserve;
        let is_short_hold = body.short_hold;
        let order = order_command(body, &call, Customer::caller(&call)?)?;
        Ok(if reserves || is_short_hold {
            Action::OrderReserve(Reserve::new(order, is_short_hold))
        } else {
            Action::OrderCreate(order)
        })
    };
    answer(&call, &call.propose_sealed(make).await?, "/v1/orders")
}

async fn commit(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let NewCommitment { expected_total } = call.json()?;
    let mut fields = Fields::default();
    let expected_total = expected_total.map(|total| fields.money("/expected_total", &total));
    fields.finish()?;
    let reply = call.propose(Action::OrderCommit(OrderCommit { id, expected_total })).await?;
    answer(&call, &reply, "/v1/orders")
}

/// Builds the response that shows the order which a command has created or changed. Sets its `ETag`, and
/// sets `Location` to the path `list` followed by the order's id.
pub(crate) fn answer(call: &Call, reply: &Reply, list: &str) -> Result<ApiResponse, Problem> {
    let Outcome::Done(Done::Order(order)) = &reply.outcome else { return Err(unexpected(reply)) };
    let body = OrderBody::of(&*call.opened(order)?);
    let location = [list, "/", &body.id].concat();
    Ok(call.typed(body)?.decided(reply).located(location).tagged(order.row.version))
}

async fn request_return(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let NewReturn { lines } = call.json()?;
    let mut fields = Fields::default();
    let action = match lines.map(|lines| lines_of_order(&lines, &mut fields)) {
        Some(lines) => Action::OrderReturnLines(OrderReturnLines { id, lines }),
        None => Action::OrderReturn(OrderReturn { id }),
    };
    fields.finish()?;
    answer(&call, &call.propose(action).await?, "/v1/orders")
}

async fn cancel(call: Call) -> Result<ApiResponse, Problem> {
    step(call, |id| Action::OrderCancel(OrderCancel { id })).await
}

async fn step(call: Call, action: fn(OrderId) -> Action) -> Result<ApiResponse, Problem> {
    let id: OrderId = call.id()?;
    let EmptyBody {} = call.json()?;
    let reply = call.propose(action(id)).await?;
    answer(&call, &reply, "/v1/orders")
}

/// Parses the optional `status` query parameter of an order list. Fails for an unknown status.
pub(crate) fn status_of(query: &Query) -> Result<Option<Status>, Problem> {
    query.word("status", &Status::ALL.map(|status| (status.as_str(), status)))
}

/// Returns a page of orders, with all extensions of their payment deadlines applied.
pub(crate) fn page_of(
    view: &ReadView,
    keys: &Keys,
    filter: OrderFilter,
    direction: Direction,
    after: Option<OrderCursor>,
    limit: usize,
) -> (Vec<OrderBody>, Option<OrderCursor>) {
    let page = view.orders(filter, direction, after, limit);
    let shown = page.items.iter().map(|order| {
        let mut body = OrderBody::of(&buyer_text::opened(view, keys, &current(view, order)));
        add_details(view, order, &mut body);
        body
    });
    (shown.collect(), page.next)
}

/// Returns an order with all extensions of its payment deadline applied.
pub(crate) fn current(view: &ReadView, order: &Arc<Order>) -> Arc<Order> {
    lazy::extended(view, order).map_or_else(|| Arc::clone(order), Arc::new)
}

/// Reads an order, with any extensions of its payment deadline applied. Fails with `archived` if it
/// was archived, and with 404 if it is unknown. If `customer` is given, anybody else's order counts
/// as unknown.
pub(crate) async fn read_order(
    call: &Call,
    id: OrderId,
    customer: Option<UserId>,
) -> Result<Read<Arc<Order>>, Problem> {
    let may_see = |owner| customer.is_none_or(|customer| customer == owner);
    let find = |view: &ReadView| {
        if let Some(order) = view.get::<Order>(id).filter(|order| may_see(order.customer)) {
            return Ok(current(view, &order));
        }
        let is_archived = view.get::<ArchivedOrder>(id).is_some_and(|it| may_see(it.customer));
        Err(if is_archived { Code::Archived } else { Code::NotFound })
    };
    let Read { value, revision } = call.read(find).await?;
    Ok(Read { value: value.map_err(|code| Problem::new(code).at(revision))?, revision })
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let customer = call.caller()?.id;
    let status = status_of(&call.query)?;
    let list = ListName::new("orders").filter("customer", Some(&customer.to_string()));
    let PageRequest { list, direction, after, limit } = call.page_of(list, &["status"])?;
    let filter = OrderFilter { customer: Some(customer), status, ..OrderFilter::default() };
    let read =
        call.read(|view| page_of(view, &call.app.keys, filter, direction, after, limit)).await?;
    let (items, next) = read.value;
    call.page(&list, &items, next.as_ref(), read.revision)
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let id: OrderId = call.id()?;
    let owner = call.caller()?.id;
    let read = read_order(&call, id, Some(owner)).await?;
    let order = read.value;
    // Staff may backdate a payment to before its order was placed, so use the later of the two times.
    let paid_at = order.paid_at().map(|at| at.max(order.ticket.now));
    let seller = call.read_applied(|rows| FormerSeller::at(rows, paid_at?))?.value;
    let seller = seller.map(|seller| Box::new(SellerBody::of(&seller)));
    let is_personal = order.address.is_some() || !order.extra.withdrawals.is_empty();
    let key = if is_personal { call.data_key(owner)? } else { None };
    let mut shown = OrderBody { seller, ..for_owner(key.as_ref(), &*call.opened(&order)?)? };
    let reader = (Reader::Buyer, call.caller()?.actor(Role::Customer));
    call.read_applied(|view| {
        add_details(view, &order, &mut shown);
        add_actions(view, &order, reader, call.now(), &mut shown);
    })?;
    Ok(call.shown(&shown, read.revision)?.tagged(order.row.version))
}

/// Builds the buyer's view of an order. Uses their `key` to decrypt the address, and the name on each
/// withdrawal from the purchase. Fails if the address cannot be decrypted, but only leaves out a name
/// that cannot be.
pub(crate) fn for_owner(key: Option<&DataKey>, order: &Order) -> Result<OrderBody, Problem> {
    let address = order.address.as_ref().map(|sealed| open_address(key, sealed, order.id));
    let mut body = OrderBody::of(order).with_address(address.transpose()?);
    for (shown, statement) in body.withdrawals.iter_mut().zip(&order.extra.withdrawals) {
        shown.name = key.and_then(|key| key.open_signature(&statement.name));
    }
    Ok(body)
}

/// Parses the lines of a partial return or refund. Records an error for a malformed line, and for
/// an empty list, which would otherwise mean the whole order.
pub(crate) fn lines_of_order(lines: &[NewLine], fields: &mut Fields) -> Vec<RequestedLine> {
    fields.range("/lines", lines.len(), 1..=LINES_MAX);
    let lines = lines.iter().enumerate().filter_map(|(at, line)| {
        let errors = fields.count();
        let line = requested_line(line, at, fields);
        if line.is_none() && fields.count() == errors {
            fields.wrong(format!("/lines/{at}"), "not_in_order", "must name a line of this order");
        }
        line
    });
    lines.collect()
}
