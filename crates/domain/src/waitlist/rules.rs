//! Joining a waitlist, lowering the requested quantity, leaving the waitlist, and being removed from it.

use std::iter::once;
use std::sync::Arc;

use super::command::WaitlistRemove;
use super::command::{WaitlistJoin, WaitlistLeave, WaitlistLower};
use super::queue;
use super::row::EntryRemoval;
use super::row::{EntryEnd, EntryStatus, WaitlistEntry};
use crate::access_code::uses;
use crate::draft::Draft;
use crate::draw::list as draw;
use crate::draw::report::places;
use crate::draw::row::{DrawState, Entrant};
use crate::field;
use crate::field::Errors;
use crate::journal::event::Event;
use crate::kernel::actor::Actor;
use crate::kernel::actor::Permission;
use crate::kernel::feature::Feature;
use crate::kernel::id::UserId;
use crate::kernel::value::{RowStamp, Sealed, WAITLIST_ENTRIES_MAX};
use crate::kernel::version::Level;
use crate::order::command::{RequestedLine, ShipTo};
use crate::order::create;
use crate::order::destination::{Destination, require_fits};
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::{Needs, user};
use crate::person::limit::{self as person, Buyer};
use crate::person::row::PersonUsage;
use crate::product::row::Product;
use crate::restore::ShopMode;
use crate::rule::{Rule, Touch};
use crate::sale::row::Sale;
use crate::seeded::draws as seeded;
use crate::stock::movements::pool_of;

impl Rule for WaitlistJoin {
    fn since(&self) -> Level {
        let is_new = !self.pass.is_empty() || self.salt.is_some();
        ShipTo::since(self.address.as_ref()).max(Level::second_if(is_new))
    }

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    /// Returns the rows whose due timers must run before a customer joins a waitlist. They are the same
    /// as for placing an order, because joining is refused if the customer could buy right now.
    fn touches(&self) -> Vec<Touch> {
        let line = RequestedLine { target: self.target, quantity: self.quantity };
        create::touches(&[line], Touch::OwnHold)
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.address.as_ref().and_then(ShipTo::sealed)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        join(draft, user(actor)?, self)
    }
}

impl Rule for WaitlistLeave {
    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        leave(draft, user(actor)?, *self)
    }
}

impl Rule for WaitlistLower {
    const SINCE: Level = Feature::KeptPlaces.level();

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let Self { id, quantity } = *self;
        let customer = user(actor)?;
        field::check().quantity("/quantity", quantity).refuse()?;
        let entry = draft.get::<WaitlistEntry>(id).filter(|entry| entry.customer == customer);
        let entry = entry.ok_or(Refusal::NotFound(Kind::WaitlistEntry))?;
        if !entry.is_waiting() {
            return Err(Refusal::NotWaiting);
        }
        field::require(quantity <= entry.quantity, "/quantity", "only_lower")?;
        if quantity < entry.quantity {
            queue::rewrite(draft, &entry, WaitlistEntry { quantity, ..(*entry).clone() });
            places::lower(draft, &entry, quantity);
            draft.publish(Event::WaitlistLowered { entry: id, pool: entry.pool, quantity });
        }
        Ok(Done::Noted(id.to_string()))
    }
}

impl WaitlistRemove {
    /// Validates the command's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        field::check().buyer_text("/reason", Some(&self.reason))
    }
}

impl Rule for WaitlistRemove {
    const SINCE: Level = Feature::DrawReports.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        self.check().refuse()?;
        let entry = draft.get::<WaitlistEntry>(self.id);
        let entry = entry.ok_or(Refusal::NotFound(Kind::WaitlistEntry))?;
        if !entry.is_waiting() {
            return Err(Refusal::NotWaiting);
        }
        draft.put(EntryRemoval { entry: self.id, reason: self.reason.clone() });
        queue::end(draft, &entry, EntryEnd::RemovedByShop);
        Ok(Done::Noted(self.id.to_string()))
    }
}

/// Adds the customer to a waitlist: as an entrant of the sale's draw if that still takes entries,
/// and otherwise at the end. Refuses if they could order right now, are already waiting, may not
/// buy, or the waitlist is off or full.
fn join(draft: &mut Draft<'_>, customer: UserId, command: &WaitlistJoin) -> Result<Done, Refusal> {
    let WaitlistJoin { id, target, quantity, address, pass, salt } = command;
    let buyer = Buyer { id: customer, claim: pass.claim };
    let target = *target;
    let quantity = *quantity;
    field::check().quantity("/quantity", quantity).refuse()?;
    require_fits(address.as_ref())?;
    let (product, sale) = create::target(draft, target)?;
    field::require(address.is_some() || product.no_shipping, "/address", "required")?;
    let saved_address = match address {
        Some(ShipTo::Saved(id)) if draft.has(Feature::OrderCorrections) => Some(*id),
        _ => None,
    };
    let address = Destination::of(draft, customer, address.as_ref())?;
    if !sale.as_ref().map_or(product.waitlist, |sale| sale.waitlist) {
        return Err(Refusal::WaitlistOff);
    }
    let draw = sale.as_ref().and_then(|sale| draw::of(draft, sale));
    let drawn_sale = if draw.is_some() { sale.as_deref() } else { None };
    let collecting = draw.filter(|draw| draw.state() == DrawState::Collecting);
    require_open(draft, &product, sale.as_deref(), collecting.is_some())?;
    create::require_sale(&product, sale.as_deref())?;
    if let Some(address) = address.as_ref()
        && !product.no_shipping
    {
        address.fee(draft, sale.as_ref().map_or(product.price, |sale| sale.price))?;
    }
    if let Some(sale) = &sale {
        create::require_no_hold(draft, customer, sale)?;
    }
    let own = queue::own(draft, customer);
    let is_same = |entry: &&Arc<WaitlistEntry>| {
        entry.pool == target || drawn_sale.is_some_and(|sale| is_part_of(draft, entry, sale))
    };
    if let Some(entry) = own.iter().find(is_same) {
        return Err(Refusal::AlreadyWaiting { entry: entry.id });
    }
    let mut identities = Vec::new();
    let mut access_code = None;
    if let Some(sale) = drawn_sale {
        identities = person::usages(draft, sale, buyer);
        require_one_chance(draft, sale, customer, &identities, collecting.is_some())?;
    }
    if let Some(sale) = &sale {
        create::require_within_limit(draft, buyer, sale, quantity)?;
        create::require_unblocked_mailbox(draft, customer, sale)?;
        access_code = uses::require(draft, sale, customer, pass.access_code)?;
    }
    let mut pool = *pool_of(draft, target);
    let has_units = u64::from(quantity) <= pool.balances.available;
    if has_units && !queue::is_spoken_for(draft, &pool, sale.as_deref()) {
        return Err(Refusal::NotSoldOut);
    }
    let known = collecting.as_ref().and_then(|draw| draft.get::<Entrant>((draw.sale, customer)));
    if known.as_ref().is_some_and(|it| places::is_removed(draft, it.sale, it.lot)) {
        return Err(Refusal::EntryRemoved);
    }
    let cap = draft.settings().waitlist_cap;
    // For a draw, the cap counts everybody who has entered, including those who have left since.
    let taken = collecting.as_ref().map_or(pool.waiting, |draw| draw.entries);
    if taken >= cap && known.is_none() {
        return Err(Refusal::WaitlistFull { limit: cap });
    }
    if own.len() >= WAITLIST_ENTRIES_MAX {
        let limit = u32::try_from(WAITLIST_ENTRIES_MAX).unwrap_or(u32::MAX);
        return Err(Refusal::WaitlistFull { limit });
    }
    if draft.get::<WaitlistEntry>(*id).is_some() {
        return Err(Refusal::IdInUse);
    }
    let entrant = match (&collecting, known) {
        (None, _) => None,
        (Some(_), Some(known)) => Some(*known),
        // Entering the draw needs a salt, which a node adds to the command only once it knows that the
        // cluster is at feature level 2. Without a salt, refuse the command with a temporary error.
        (Some(draw), None) => {
            Some(draw::add(draft, draw, customer, *id, salt.ok_or(Refusal::Backlog)?))
        }
    };
    if entrant.is_some() {
        draw::count(draft, target, quantity, 1);
    }
    let mut lot = entrant.map(|entrant| entrant.lot);
    if let Some(sale) = drawn_sale
        && lot.is_none()
    {
        seeded::throw_again(draft, sale.id);
        lot = seeded::late_lot(draft, sale.id, *id, quantity);
    }
    for usage in identities {
        draft.put(PersonUsage { entrant: Some(customer), ..usage });
    }
    person::keep_claim(draft, buyer);
    uses::count(draft, access_code, 1);
    if let Some(sale) = drawn_sale {
        uses::keep(draft, sale, customer, access_code, -1);
    }
    let position = pool.waiting;
    pool.waiting = pool.waiting.saturating_add(1);
    draft.put(pool);
    let entry = draft.put(WaitlistEntry {
        id: entrant.map_or(*id, |entrant| entrant.entry),
        pool: target,
        customer,
        quantity,
        country: address.as_ref().and_then(|address| address.country),
        address: address.map(|address| address.sealed),
        status: EntryStatus::Waiting,
        order: None,
        reason: None,
        saved_address,
        lot,
        access_code,
        row: RowStamp::default(), // The draft sets it.
    });
    queue::publish(draft, &entry);
    Ok(Done::WaitlistEntry { entry, position })
}

/// Refuses unless the waitlist can be joined now, which normally requires that the product or sale takes
/// orders. If the sale's draw is taking entries (`is_collecting`), customers may also join before the
/// sale opens, from `entries_open_at` on.
fn require_open(
    draft: &mut Draft<'_>,
    product: &Product,
    sale: Option<&Sale>,
    is_collecting: bool,
) -> Result<(), Refusal> {
    let open = create::require_open(draft, &once((product, sale)));
    if !is_collecting || !matches!(open, Err(Refusal::SaleNotOpen { .. })) {
        return open;
    }
    let from = sale.and_then(|sale| sale.extra.admission.draw.as_ref()?.entries_open_at);
    if let Some(opens_at) = from.filter(|from| draft.now() < *from) {
        return Err(Refusal::SaleNotOpen { opens_at });
    }
    if ShopMode::after(draft).sells() { Ok(()) } else { Err(Refusal::ShopClosed) }
}

/// Returns whether a waitlist entry is for `sale`, or for another variant of the same sale.
fn is_part_of(draft: &mut Draft<'_>, entry: &WaitlistEntry, sale: &Sale) -> bool {
    queue::sale_of(draft, entry).is_some_and(|own| own.whole() == sale.whole())
}

/// Gives each person only one chance in a sale. Refuses with `limit_reached` if another of their
/// accounts has entered the sale's draw or, once the sale has opened, is still on its waitlist.
fn require_one_chance(
    draft: &mut Draft<'_>,
    sale: &Sale,
    customer: UserId,
    identities: &[PersonUsage],
    is_collecting: bool,
) -> Result<(), Refusal> {
    for other in identities.iter().filter_map(|it| it.entrant).filter(|id| *id != customer) {
        if is_collecting || queue::own(draft, other).iter().any(|it| is_part_of(draft, it, sale)) {
            return Err(Refusal::LimitReached { limit: sale.per_customer_limit, used: 0 });
        }
    }
    Ok(())
}

/// Leaves a waitlist. Doing so twice changes nothing.
fn leave(draft: &mut Draft<'_>, customer: UserId, command: WaitlistLeave) -> Result<Done, Refusal> {
    let entry = draft.get::<WaitlistEntry>(command.id).filter(|entry| entry.customer == customer);
    let entry: Arc<WaitlistEntry> = entry.ok_or(Refusal::NotFound(Kind::WaitlistEntry))?;
    if entry.is_waiting() {
        queue::end(draft, &entry, EntryEnd::ByCustomer);
    }
    Ok(Done::Accepted)
}
