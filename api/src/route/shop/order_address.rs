//! Routes with which a customer or staff add or correct the address of an existing order.

use std::sync::Arc;

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::op;
use firstcome_api_types::order::{OrderAddress, OrderBody};
use firstcome_domain::command::{OrderAddressSet, OrderRedirect, PaymentReport, ProviderReport};
use firstcome_domain::order::Order;
use firstcome_domain::payment::Provider;
use firstcome_domain::value::{CountryCode, Sealed};
use firstcome_domain::{Action, Command, Done, OrderId, Outcome, View as _};
use firstcome_services::payment::StripeMethods;

use super::delivery::Delivery;
use super::order::read_order;
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::{Call, Customer, unexpected};
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { key: KeyRule::Accepted, codes: &[WrongStatus, CountryNotServed, CurrencyMixed, PriceChanged, PaymentInProgress] }

    /// Sets or changes an order's address, until it is shipped. For an unpaid order the shipping fee is
    /// recalculated, and if the total changes, the payment that the buyer chose is discarded.
    set_order_address { tag: "orders" } => set_own;

    /// Sets or changes the address of any customer's order, until it is shipped. A paid order keeps
    /// its total.
    set_any_order_address { tag: "staff: orders", permission: OrdersAct, budget: Admin } => |call| set_any(call, Action::OrderAddressSet);

    /// Gives a shipped order a new address, because its parcel could not be delivered. The order keeps its
    /// status and its total. Then correct the shipment with the new tracking number.
    redirect_order {
        tag: "staff: orders", permission: OrdersAct, budget: Admin, codes: &[WrongStatus],
    } => |call| set_any(call, |it| Action::OrderRedirect(OrderRedirect(it)));
}

async fn set_own(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let caller = call.caller()?.id;
    let order = call.read_current(|rows| rows.get::<Order>(id)).await?.value;
    let order = order.filter(|order| order.customer == caller);
    set(&call, id, order.as_deref(), || Customer::caller(&call), Action::OrderAddressSet).await
}

async fn set_any(
    call: Call,
    action: fn(OrderAddressSet) -> Action,
) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let order = match call.read_current(|rows| rows.get::<Order>(id)).await?.value {
        Some(order) => order,
        // The order is either archived or unknown. `read_order` fails with the matching error:
        // `archived`, or 404.
        None => read_order(&call, id, None).await?.value,
    };
    set(&call, id, Some(&order), || Ok(Customer { id: order.customer, name: None }), action).await
}

/// Returns an order's current encrypted address and its country, or `None` if either is missing or
/// unreadable.
fn previous(call: &Call, order: &Order) -> Option<(Sealed, CountryCode)> {
    let sealed = order.address.clone()?;
    let owner = call.data_key(order.customer).ok()??;
    let country = owner.open_address::<DeliveryAddress>(&sealed)?.country_code()?;
    Some((sealed, country))
}

async fn set(
    call: &Call,
    id: OrderId,
    before: Option<&Order>,
    customer: impl Fn() -> Result<Customer, Problem>,
    action: fn(OrderAddressSet) -> Action,
) -> Result<ApiResponse, Problem> {
    let make = || {
        let OrderAddress { address_id, mut address } = call.json()?;
        let previous = before.and_then(|order| previous(call, order));
        // If the corrected address has no country, keep the order's current country.
        if let Some(address) = address.as_mut().filter(|it| it.country.is_none()) {
            address.country = previous.as_ref().map(|(_, country)| country.as_str().to_owned());
        }
        let mut fields = Fields::default();
        let delivery = Delivery::clean(call, address_id, address, &mut fields);
        fields.finish()?;
        let owner = customer()?;
        let customer = owner.id;
        let missing = || Problem::field("/address", "required", "send address or address_id");
        let address = delivery.ship_to(call, owner)?.ok_or_else(missing)?;
        Ok(action(OrderAddressSet { id, customer, address, previous }))
    };
    let reply = call.propose_sealed(make).await?;
    let Outcome::Done(Done::Order(order)) = &reply.outcome else { return Err(unexpected(&reply)) };
    let is_new = !reply.replayed && before.is_some_and(|it| it.address != order.address);
    let newer = if is_new { discard_outdated_payment(call, order).await } else { None };
    let order = newer.as_ref().unwrap_or(order);
    Ok(call.wrote(&OrderBody::of(&*call.opened(order)?), &reply)?.tagged(order.row.version))
}

/// Discards the order's prepared but unused Stripe payment after an address change, if Stripe was sent
/// the old address. A wallet such as `PayPal` would otherwise show the buyer that old address. Returns
/// the updated order, or `None` if nothing was discarded.
async fn discard_outdated_payment(call: &Call, order: &Order) -> Option<Arc<Order>> {
    let provider = Provider::Stripe;
    let has_address = call.app.options.payments.stripe_methods() == StripeMethods::Automatic;
    if !has_address {
        return None;
    }
    let reference = order.unused_reference(provider)?.to_owned();
    let report = ProviderReport::Outdated { reference };
    let action = Action::PaymentReport(PaymentReport { order: order.id, provider, report });
    let reply = call.app.propose(Command::by_node(action)).await.ok()?;
    if let Outcome::Done(Done::Order(order)) = reply.outcome { Some(order) } else { None }
}
