//! The caller's wishlist: what they keep for later, at the prices of now.

use firstcome_api_types::op;
use firstcome_api_types::wishlist::{NewQuantity, NewWishlistOrder, WishBody};
use firstcome_api_types::words;
use firstcome_domain::command::{WishlistClear, WishlistOrder, WishlistRemove, WishlistSet};
use firstcome_domain::field;
use firstcome_domain::product::Product;
use firstcome_domain::sale::Sale;
use firstcome_domain::stock::PoolId;
use firstcome_domain::wishlist::{Wish, WishlistItem};
use firstcome_domain::{Action, Done, Outcome, View as _};
use firstcome_storage::query::ReadView;

use super::catalogue::{is_staff, pool_of};
use super::delivery::Delivery;
use super::order::{self, fresh_id};
use crate::limit::budget::Budget;
use crate::openapi::spec::{IfMatch, KeyRule, Spec};
use crate::pipeline::call::{Call, Customer, PageRequest, unexpected};
use crate::problem::{Code, Problem};
use crate::request::fields::{self, Fields};
use crate::request::paging::ListName;
use crate::response::success::ApiResponse;
use crate::route::routes::Routes;

const TAG: &str = "wishlist";

const LIST: Spec = Spec {
    operation: op::list_wishlist::OPERATION,
    tag: TAG,
    summary: "Lists what is on the wishlist with current prices and stock, newest first by default.",
    sortable: true,
    ..Spec::GET
};
const SET: Spec = Spec {
    operation: op::set_wishlist_item::OPERATION,
    tag: TAG,
    summary: "Puts a sale or product on the wishlist, or changes its quantity. Stock is not checked.",
    codes: &[Code::ProductDiscontinued, Code::VariantRequired, Code::WishlistFull],
    ..Spec::PUT
};
const REMOVE: Spec = Spec {
    operation: op::remove_wishlist_item::OPERATION,
    tag: TAG,
    summary: "Removes a sale or product from the wishlist.",
    if_match: IfMatch::Unused,
    ..Spec::DELETE
};
const CLEAR: Spec = Spec {
    operation: op::clear_wishlist::OPERATION,
    summary: "Removes everything from the wishlist.",
    ..REMOVE
};
const ORDER: Spec = Spec {
    operation: op::order_wishlist::OPERATION,
    tag: TAG,
    summary: "Orders everything on the wishlist at its current prices, or nothing; at most 20 items. What was bought leaves the wishlist.",
    budget: Budget::Purchase,
    key: KeyRule::Required,
    body_optional: true,
    codes: &ORDER_CODES,
    ..Spec::POST
};
/// Those of any order, and one more.
const ORDER_CODES: [Code; order::CREATE.codes.len() + 1] = {
    let mut codes = [Code::WishlistEmpty; order::CREATE.codes.len() + 1];
    let (_, of_orders) = codes.split_at_mut(1);
    of_orders.copy_from_slice(order::CREATE.codes);
    codes
};

/// Adds the routes of this file.
pub(crate) fn register(routes: Routes) -> Routes {
    routes
        .with(&LIST, list)
        .with(&SET, set)
        .with(&REMOVE, remove)
        .with(&CLEAR, |call: Call| take_off(call, Action::WishlistClear(WishlistClear)))
        .with(&ORDER, order)
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let customer = call.caller()?.id;
    let list = ListName::new("wishlist").filter("customer", Some(&customer.to_string()));
    let PageRequest { list, direction, after, limit } = call.page_of(list, &[])?;
    let (now, staff) = (call.now(), is_staff(&call));
    let read = call.read(|view| {
        let page = view.wishlist(customer, direction, after, limit);
        let wishes = page.items.iter().filter_map(|item| wish(view, item));
        let shown: Vec<_> = wishes.map(|wish| WishBody::of(&wish, now, staff)).collect();
        (shown, page.next)
    });
    let read = read.await?;
    let (items, next) = read.value;
    call.page(&list, &items, next.as_ref(), read.revision)
}

/// An item with the rows of its target, which are never deleted; `None` while that is a draft.
fn wish(view: &ReadView, item: &WishlistItem) -> Option<Wish> {
    let (product, sale) = match item.target {
        PoolId::Product(id) => (id, None),
        PoolId::Sale(id) => {
            let sale = view.get::<Sale>(id)?;
            (sale.product, Some(sale))
        }
    };
    let product = view.get::<Product>(product).filter(|product| !product.extra.is_draft)?;
    Some(Wish::of(*item, &product, sale.as_deref(), pool_of(view, item.target)))
}

/// The sale or product of the path. Text that is not an id names none.
fn target(call: &Call) -> Result<PoolId, Problem> {
    words::pool_of(&call.path_id).ok_or_else(order::no_target)
}

async fn set(call: Call) -> Result<ApiResponse, Problem> {
    let target = target(&call)?;
    let NewQuantity { quantity } = call.json()?;
    fields::require(field::check().quantity("/quantity", quantity))?;
    let reply = call.propose(Action::WishlistSet(WishlistSet { target, quantity })).await?;
    let Outcome::Done(Done::Wish(wish)) = &reply.outcome else { return Err(unexpected(&reply)) };
    // Without a tag: what is shown changes with stock, and nobody else edits the list.
    call.wrote(&WishBody::of(wish, reply.decided.now, is_staff(&call)), &reply)
}

async fn remove(call: Call) -> Result<ApiResponse, Problem> {
    let target = target(&call)?;
    take_off(call, Action::WishlistRemove(WishlistRemove { target })).await
}

async fn take_off(call: Call, action: Action) -> Result<ApiResponse, Problem> {
    let reply = call.propose(action).await?;
    let Outcome::Done(Done::WishesRemoved) = reply.outcome else { return Err(unexpected(&reply)) };
    call.wrote(&(), &reply)
}

async fn order(call: Call) -> Result<ApiResponse, Problem> {
    let make = || {
        let NewWishlistOrder { address_id, address, address_later, expected_total, access_code } =
            call.json()?;
        let mut fields = Fields::default();
        let delivery = Delivery::clean(&call, address_id, address, &mut fields);
        let delivery = delivery.or_later(address_later, &mut fields);
        let expected_total = expected_total.map(|total| fields.money("/expected_total", &total));
        fields.finish()?;
        let address = delivery.ship_to(&call, Customer::caller(&call)?)?;
        let pass = call.pass(access_code.as_deref())?;
        Ok(Action::WishlistOrder(WishlistOrder { id: fresh_id(), address, expected_total, pass }))
    };
    order::answer(&call, &call.propose_sealed(make).await?, "/v1/orders")
}
