//! Editing and ordering a customer's own wishlist. Nobody else can access it, because commands name only
//! sales and products, never a list's owner.

use super::command::{WishlistClear, WishlistOrder, WishlistRemove, WishlistSet};
use super::row::{Wish, WishlistByCustomer, WishlistItem};
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::Actor;
use crate::kernel::id::{ProductId, SaleId, UserId};
use crate::kernel::row::REVISIONS;
use crate::kernel::value::{LINES_MAX, RowStamp, Sealed, WISHLIST_ITEMS_MAX};
use crate::kernel::version::Level;
use crate::order::command::{OrderCreate, RequestedLine, ShipTo};
use crate::order::create;
use crate::order::row::Source;
use crate::order::short_hold::Start;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::{Needs, user};
use crate::rule::{Rule, Touch};
use crate::stock::movements::pool_of;
use crate::stock::row::PoolId;
use crate::view::View as _;

impl Rule for WishlistSet {
    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        set(draft, user(actor)?, self)
    }
}

impl Rule for WishlistRemove {
    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        remove(draft, user(actor)?, self.target)
    }
}

impl Rule for WishlistClear {
    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        clear(draft, user(actor)?);
        Ok(Done::WishesRemoved)
    }
}

impl Rule for WishlistOrder {
    fn since(&self) -> Level {
        ShipTo::since(self.address.as_ref()).max(Level::second_if(!self.pass.is_empty()))
    }

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::OwnWishlist]
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.address.as_ref().and_then(ShipTo::sealed)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        order(draft, user(actor)?, self, Start::Binding)
    }
}

/// Puts a product or sale on the customer's wishlist, or sets its quantity there. Refuses if the
/// product is discontinued or the list is full, but does not check stock.
fn set(draft: &mut Draft<'_>, customer: UserId, command: &WishlistSet) -> Result<Done, Refusal> {
    let WishlistSet { target, quantity } = *command;
    field::check().quantity("/quantity", quantity).refuse()?;
    let (product, sale) = create::target(draft, target)?;
    if product.discontinued {
        return Err(Refusal::ProductDiscontinued { product: product.id });
    }
    if draft.get::<WishlistItem>((customer, target)).is_none()
        && targets(draft, customer, WISHLIST_ITEMS_MAX).len() == WISHLIST_ITEMS_MAX
    {
        return Err(Refusal::WishlistFull);
    }
    let pool = pool_of(draft, target);
    let row = RowStamp::default(); // The draft sets it.
    let item = draft.put(WishlistItem { customer, target, quantity, row });
    Ok(Done::Wish(Box::new(Wish::of(*item, &product, sale.as_deref(), *pool))))
}

fn remove(draft: &mut Draft<'_>, customer: UserId, target: PoolId) -> Result<Done, Refusal> {
    let key = (customer, target);
    draft.get::<WishlistItem>(key).ok_or(Refusal::NotFound(Kind::WishlistItem))?;
    draft.delete::<WishlistItem>(key);
    Ok(Done::WishesRemoved)
}

/// Takes everything off a wishlist.
pub(crate) fn clear(draft: &mut Draft<'_>, customer: UserId) {
    for target in targets(draft, customer, WISHLIST_ITEMS_MAX) {
        draft.delete::<WishlistItem>((customer, target));
    }
}

/// Places one order for the whole wishlist, except for unpublished (draft) products, with the same
/// checks as any order. The ordered items are taken off the list. Refuses if the list has nothing to
/// order, or more than `LINES_MAX` items.
pub(crate) fn order(
    draft: &mut Draft<'_>,
    customer: UserId,
    command: &WishlistOrder,
    start: Start,
) -> Result<Done, Refusal> {
    let lines = lines(draft, customer);
    if lines.is_empty() {
        return Err(Refusal::WishlistEmpty);
    }
    field::require(lines.len() <= LINES_MAX, "/wishlist", "too_long")?;
    let WishlistOrder { id, address, expected_total, pass } = command.clone();
    let command = OrderCreate { id, lines, address, expected_total, pass };
    create::create_at(draft, customer, &command, Source::Wishlist, None, start)
}

/// Returns the order lines for the whole wishlist, oldest item first. Stops at `LINES_MAX + 1` lines, so
/// that the caller can tell that there are too many. Unpublished (draft) products are left out, as they
/// are when the list is shown.
pub(crate) fn lines(draft: &mut Draft<'_>, customer: UserId) -> Vec<RequestedLine> {
    let targets = targets(draft, customer, WISHLIST_ITEMS_MAX).into_iter();
    let shown =
        targets.filter(|it| !matches!(create::target(draft, *it), Err(Refusal::NotFound(_))));
    let targets: Vec<_> = shown.take(LINES_MAX.saturating_add(1)).collect();
    let keys = targets.into_iter().map(|target| (customer, target));
    let items = keys.filter_map(|key| draft.get::<WishlistItem>(key));
    items.map(|item| RequestedLine { target: item.target, quantity: item.quantity }).collect()
}

/// Returns up to `limit` products and sales on the customer's wishlist, in the order in which they were
/// added. Reads the state from before this log entry. That is up to date, because only timers run before
/// the command, and they never change wishlists.
fn targets(draft: &Draft<'_>, customer: UserId, limit: usize) -> Vec<PoolId> {
    let first = (customer, REVISIONS.0, PoolId::Product(ProductId::new(0)));
    let last = (customer, REVISIONS.1, PoolId::Sale(SaleId::new(u128::MAX)));
    let keys = draft.base().scan::<WishlistByCustomer>(first, last, limit);
    keys.into_iter().map(|(.., target)| target).collect()
}
