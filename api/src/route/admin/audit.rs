//! Staff: revealing personal data for a stated reason, and the audit log.

use std::sync::Arc;

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::audit::{AuditEntryBody, OrderRevealBody, RevealRequest, UserRevealBody};
use firstcome_api_types::audit::{OrderCustomerBody, OrdersRevealBody, OrdersRevealRequest};
use firstcome_api_types::op;
use firstcome_api_types::rfc3339;
use firstcome_api_types::user::UserBody;
use firstcome_domain::audit::AuditEntry;
use firstcome_domain::command::OrdersReveal;
use firstcome_domain::command::{OrderReveal, UserReveal};
use firstcome_domain::field;
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::order::Order;
use firstcome_domain::user::{User, UserStatus};
use firstcome_domain::value::Sealed;
use firstcome_domain::{Action, Done, Outcome, UserId, View as _};
use firstcome_raft::Executed;
use firstcome_secrets::buyer_text::{only_buyer_in, open_reason_about, seal_reason_about};
use firstcome_secrets::seal::{DataKey, seal_reason};
use firstcome_services::order_archive;
use firstcome_storage::query::ReadView;

use crate::openapi::spec::KeyRule;
use crate::pipeline::call::{Call, Customer, PageRequest, Read, unexpected};
use crate::problem::Problem;
use crate::request::address::open_address;
use crate::request::fields;
use crate::request::fields::Fields;
use crate::request::paging::ListName;
use crate::response::success::ApiResponse;
use crate::response::user::user_body;
use crate::route::table::routes;

/// The maximum length of an audit reason, in characters.
pub(crate) const REASON_CHARS_MAX: usize = 200;

routes! {
    with {
        permission: PiiReveal,
        budget: Admin,
        // Ignore idempotency keys: a replayed retry would reveal the data again without an entry in the
        // audit log.
        key: KeyRule::Unused,
    }

    /// Shows the delivery address of an order. The audit log records who asked and why.
    reveal_order { tag: "staff: orders" } => reveal_order;

    /// Shows the customers of up to 100 orders, with one entry in the audit log.
    reveal_orders { tag: "staff: orders" } => reveal_orders;

    /// Shows a user's e-mail address, name and phone number. The audit log records who asked and why.
    reveal_user { tag: "staff: users" } => reveal_user;

    /// Lists what staff did, newest first by default. Each entry has the hash of the previous entry.
    list_audit_log { tag: "staff: audit", permission: AuditRead, sortable: true } => list;
}

fn entry_body(call: &Call, rows: &ReadView, entry: &AuditEntry) -> AuditEntryBody {
    let reason = entry.reason.as_ref();
    AuditEntryBody {
        object: "audit_entry".into(),
        seq: entry.seq,
        revision: entry.stamp.revision.get(),
        at: rfc3339::format(entry.stamp.now),
        actor_id: entry.actor.to_string(),
        api_key_id: entry.api_key.map(|key| key.to_string()),
        action: entry.action.clone(),
        target: entry.target.clone(),
        reason: reason.and_then(|it| open_reason_about(rows, &call.app.keys, &entry.target, it)),
        reason_sealed: reason.map(|reason| hex::encode(&reason.0)),
        previous: hex::encode(entry.previous),
        hash: hex::encode(entry.hash),
    }
}

/// Reads and validates the `reason` in the request body, and encrypts it for the audit entry about
/// `target`.
fn reason(call: &Call, target: &str) -> Result<Sealed, Problem> {
    let RevealRequest { reason } = call.json()?;
    sealed_reason(call, target, &reason, Fields::default())
}

/// Validates a reason and encrypts it for the audit entry about `target`. If that is one buyer, or their
/// orders, it uses their key, so that an erasure removes the reason. Also fails if `fields` already has
/// errors.
pub(crate) fn sealed_reason(
    call: &Call,
    target: &str,
    reason: &str,
    mut fields: Fields,
) -> Result<Sealed, Problem> {
    let reason = fields.text("/reason", reason, REASON_CHARS_MAX, false);
    fields.finish()?;
    let buyer = call.app.node.read(|rows| {
        let id =
            only_buyer_in(rows, target).filter(|_| rows.level().has(Feature::SealedTracking))?;
        Some((id, rows.get::<User>(id).is_some_and(|user| user.status == UserStatus::Erased)))
    })?;
    let key = match buyer {
        None => return Ok(seal_reason(&call.app.keys, target, &reason)?),
        // This key is stored nowhere, so that nothing readable is written about an erased buyer.
        Some((id, true)) => DataKey::draw(&call.app.keys, id)?,
        Some((id, false)) => call.data_key_or_create(Customer { id, name: None })?,
    };
    Ok(seal_reason_about(&key, &reason)?)
}

async fn reveal_order(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let reason = reason(&call, &id.to_string())?;
    let reply = call.propose(Action::OrderReveal(OrderReveal { id, reason })).await?;
    let order = if let Outcome::Done(Done::Order(order)) = &reply.outcome {
        Arc::clone(order)
    } else {
        let archived = async {
            call.app.linearize().await?;
            order_archive::read_order(&call.app.node, id).await
        };
        let archived =
            archived.await.map_err(|error| Problem::from(error).executed(Executed::Maybe));
        archived?.ok_or_else(|| unexpected(&reply))?.0
    };
    // Read the customer linearizably, because this node may not yet have applied the log entry that
    // stored their encryption key, or one that erased them.
    let customer = call.read_current(|rows| rows.get::<User>(order.customer)).await;
    let customer = customer.map_err(|problem| problem.executed(Executed::Maybe))?.value;
    let body = OrderRevealBody {
        object: "order_reveal".into(),
        order_id: order.id.to_string(),
        customer_id: order.customer.to_string(),
        address: address_of(&call, &order, customer.as_deref())?,
    };
    call.wrote(&body, &reply)
}

async fn reveal_orders(call: Call) -> Result<ApiResponse, Problem> {
    let OrdersRevealRequest { order_ids, reason } = call.json()?;
    fields::require(field::check().range("/order_ids", order_ids.len(), 1..=100))?;
    let ids = order_ids.iter().map(|id| id.parse()).collect::<Result<Vec<_>, _>>();
    let ids = ids.map_err(|_| Problem::field("/order_ids", "invalid", "must be ids of orders"))?;
    let mut reveal = OrdersReveal { ids: ids.clone(), reason: None };
    let seal = |reason: String| sealed_reason(&call, &reveal.target(), &reason, Fields::default());
    reveal.reason = reason.map(seal).transpose()?;
    let reply = call.propose(Action::OrdersReveal(reveal)).await?;
    let read = call.read_current(|rows| {
        let orders = ids.iter().filter_map(|id| rows.get::<Order>(*id));
        orders
            .map(|order| customer_of(&call, &order, rows.get::<User>(order.customer).as_deref()))
            .collect()
    });
    let data: Result<_, _> = read.await.map_err(|problem| problem.executed(Executed::Maybe))?.value;
    call.wrote(&OrdersRevealBody { object: "orders_reveal".into(), data: data? }, &reply)
}

/// Returns the customer and the delivery address of an order.
pub(super) fn customer_of(
    call: &Call,
    order: &Order,
    user: Option<&User>,
) -> Result<OrderCustomerBody, Problem> {
    let shown = user.map(|user| user_body(&call.app.keys, user)).transpose()?;
    let (name, email, language) = shown.map_or_default(|it| (it.name, it.email, it.language));
    let address = address_of(call, order, user)?;
    Ok(OrderCustomerBody {
        order_id: order.id.to_string(),
        customer_id: order.customer.to_string(),
        name: name.or_else(|| address.as_ref().map(|it| it.recipient.clone())),
        email,
        language,
        address,
    })
}

/// Decrypts an order's delivery address. Returns `None` if the order has none, or its customer was
/// erased.
pub(crate) fn address_of(
    call: &Call,
    order: &Order,
    customer: Option<&User>,
) -> Result<Option<DeliveryAddress>, Problem> {
    let is_erased = customer.is_some_and(|user| user.status == UserStatus::Erased);
    let owner = DataKey::of(&call.app.keys, customer)?;
    let sealed = if is_erased { None } else { order.address.as_ref() };
    sealed.map(|sealed| open_address(owner.as_ref(), sealed, order.id)).transpose()
}

async fn reveal_user(call: Call) -> Result<ApiResponse, Problem> {
    let id: UserId = call.id()?;
    let reason = reason(&call, &id.to_string())?;
    let reply = call.propose(Action::UserReveal(UserReveal { id, reason })).await?;
    let user = call.decided_user(&reply).await?;
    let UserBody { id: user_id, email, name, phone, .. } = user_body(&call.app.keys, &user)?;
    let body = UserRevealBody { object: "user_reveal".into(), user_id, email, name, phone };
    call.wrote(&body, &reply)
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let PageRequest { list, direction, after, limit } =
        call.page_of(ListName::new("audit_log"), &[])?;
    let read = call.read(|rows| {
        let page = rows.audit(direction, after, limit);
        (Vec::from_iter(page.items.iter().map(|entry| entry_body(&call, rows, entry))), page.next)
    });
    let Read { value: (items, next), revision } = read.await?;
    call.page(&list, &items, next.as_ref(), revision)
}
