//! The caller's waitlist entries: for sold-out stock, or in a draw.

use firstcome_api_types::draw::EntryDrawBody;
use firstcome_api_types::op;
use firstcome_api_types::rfc3339;
use firstcome_api_types::variant::full_name;
use firstcome_api_types::waitlist::{
    NewWaitlistEntry, POSITION_MAX, WaitlistEntryBody, WaitlistEntryChange,
};
use firstcome_domain::address::Address;
use firstcome_domain::command::{Reserve, WaitlistJoin, WaitlistLeave, WaitlistLower};
use firstcome_domain::draw::tree::{self, Tree as _};
use firstcome_domain::draw::{Draw, Lot, tree_of};
use firstcome_domain::field;
use firstcome_domain::mailing::people;
use firstcome_domain::sale::Sale;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::Sealed;
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::waitlist::position::{Ahead, ahead_in_draw, position};
use firstcome_domain::waitlist::row::{EntryEnd, EntryRemoval};
use firstcome_domain::{Action, Done, Outcome, SaleId, View as _, WaitlistEntryId};
use firstcome_secrets::buyer_text::TextReader;
use firstcome_secrets::fairness::Statement;
use firstcome_storage::query::ReadView;
use uuid::Uuid;

use super::delivery::Delivery;
use super::order::no_target;
use crate::openapi::spec::{Form, IfMatch, parameter};
use crate::pipeline::call::{Call, Customer, PageRequest, unexpected};
use crate::problem::{Code, Problem};
use crate::request::address::open_address;
use crate::request::fields::{self, Fields};
use crate::request::paging::ListName;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

const TAG: &str = "waitlists";

routes! {
    with { tag: TAG, budget: Purchase, is_direct: true }

    /// Enters a sale's draw before the opening, or joins its waitlist. When the entry's turn comes, it
    /// becomes an unpaid order.
    join_sale_waitlist {
        codes: &[
            WaitlistOff, CurrencyMixed, VariantRequired, SaleOnly, CountryNotServed,
            ProductDiscontinued, SalePaused, ShopClosed, SaleNotOpen, SaleClosed, AlreadyHolding,
            AlreadyWaiting, LimitReached, AccessCodeInvalid, EntryRemoved, NotSoldOut, WaitlistFull,
            IdInUse,
        ],
    } => |call| join(call, |id| id.parse().ok().map(PoolId::Sale));

    /// Joins the waitlist for a product whose general stock is sold out.
    join_product_waitlist {
        codes: &[
            WaitlistOff, CurrencyMixed, VariantRequired, SaleOnly, CountryNotServed,
            ProductDiscontinued, AlreadyWaiting, NotSoldOut, WaitlistFull, IdInUse,
        ],
    } => |call| join(call, |id| id.parse().ok().map(PoolId::Product));

    with { tag: TAG, if_match: IfMatch::Unused }

    /// Returns one of the caller's waitlist entries with its position and address. After a draw, the
    /// entry also has its position in the drawn order, and a Merkle proof that it took part. Ended
    /// entries are kept for 30 days.
    get_waitlist_entry { is_direct: true } => get;

    /// Lowers the quantity of a waitlist entry. The entry keeps its position on the waitlist.
    update_waitlist_entry { codes: &[NotWaiting] } => update;

    /// Removes one of the caller's entries from its waitlist.
    leave_waitlist => leave;

    /// Lists the caller's waitlist entries, newest first by default.
    list_waitlist_entries {
        sortable: true,
        query: &[parameter(
            "status",
            Form::Words(&["waiting", "ended"]),
            "`waiting` for places in line only, `ended` for all others.",
        )],
    } => list;
}

/// Validates the quantity and delivery address, adds the caller to a waitlist or draw, and responds with
/// the new entry. With `reserve` in the body, the order that the entry later turns into is a non-binding
/// reservation. `target` parses the id in the path as a sale or a product. Fails with `outcome_unknown`
/// if the entry was created but the response cannot be built.
async fn join(call: Call, target: fn(&str) -> Option<PoolId>) -> Result<ApiResponse, Problem> {
    let target = target(&call.path_id);
    let make = || {
        let NewWaitlistEntry {
            quantity,
            address_id,
            address,
            address_later,
            reserve,
            short_hold,
            access_code,
        } = call.json()?;
        let mut fields = Fields::default();
        fields.add(field::check().quantity("/quantity", quantity));
        let delivery = Delivery::clean(&call, address_id, address, &mut fields);
        let delivery = delivery.or_later(address_later, &mut fields);
        fields.finish()?;
        let target = target.ok_or_else(no_target)?;
        let pass = call.pass(access_code.as_deref())?;
        // An entry in a draw needs a random salt. Generate one for every sale, because this node's copy
        // of the sale may be too stale to show a draw that was just added.
        let salt = matches!(target, PoolId::Sale(_)).then(rand::random::<[u8; 32]>);
        let id = WaitlistEntryId::new(Uuid::now_v7().as_u128());
        let address = delivery.ship_to(&call, Customer::caller(&call)?)?;
        let join = WaitlistJoin { id, target, quantity, address, pass, salt };
        Ok(if reserve || short_hold {
            Action::WaitlistReserve(Reserve::new(join, short_hold))
        } else {
            Action::WaitlistJoin(join)
        })
    };
    let reply = call.propose_sealed(make).await?;
    let Outcome::Done(Done::WaitlistEntry { entry, position }) = &reply.outcome else {
        return Err(unexpected(&reply));
    };
    // The caller has already joined the waitlist. If building the response fails, report
    // `outcome_unknown`, so that the client does not assume that the request had no effect.
    let shown = joined(&call, entry, *position).await.map_err(|_| Problem::outcome_unknown())?;
    Ok(call.typed(shown)?.decided(&reply).located(format!("/v1/waitlist-entries/{}", entry.id)))
}

/// Builds the response for a new waitlist entry that has `position` entries ahead of it. For an entry in
/// a draw, includes a signed receipt as proof of entry. An idempotent retry gets the same response.
async fn joined(
    call: &Call,
    entry: &WaitlistEntry,
    position: u32,
) -> Result<WaitlistEntryBody, Problem> {
    if let PoolId::Sale(sale) = entry.pool {
        if let Some(lot) = entry.lot {
            let receipt = receipt(call, sale, entry, lot)?;
            return Ok(WaitlistEntryBody::in_draw(entry, None, Some(receipt)));
        }
        if position > POSITION_MAX && opened_with_draw(call, sale).await? {
            let ahead = Ahead { at_most: position, is_exact: true };
            return Ok(WaitlistEntryBody::in_draw(entry, Some(ahead), None));
        }
    }
    Ok(WaitlistEntryBody::of(entry, Some(position)))
}

/// Returns whether a sale uses a draw. Call it only for a sale that has opened. The setting cannot
/// change after the opening, so this skips the linearizable read if this node's copy already shows the
/// sale as opened.
async fn opened_with_draw(call: &Call, id: SaleId) -> Result<bool, Problem> {
    let mut sale = call.read_applied(|view| view.get::<Sale>(id))?.value;
    if !sale.as_ref().is_some_and(|sale| sale.opened) {
        sale = call.read_current(|view| view.get::<Sale>(id)).await?.value;
    }
    Ok(sale.is_some_and(|sale| sale.extra.admission.draw.is_some()))
}

/// Signs and returns the receipt that proves a waitlist entry's index and hash in a sale's draw. It
/// is available as soon as the entry has joined.
fn receipt(
    call: &Call,
    sale: SaleId,
    entry: &WaitlistEntry,
    lot: Lot,
) -> Result<EntryDrawBody, Problem> {
    let index = lot.index;
    let leaf = tree::leaf(entry.id, &lot.salt);
    let signature = call.ring()?.own.fairness.sign(&Statement::Entry { sale, index, leaf });
    Ok(EntryDrawBody::of(lot, leaf, &signature))
}

/// Builds the API object for a waitlist entry, with its position and whether its sale or product is
/// still on offer.
pub(crate) fn show(
    call: &Call,
    view: &ReadView,
    entry: &WaitlistEntry,
) -> Result<WaitlistEntryBody, Problem> {
    let mut body = positioned(call, view, entry)?;
    body.removal_reason = removal_reason(call, view, entry);
    if entry.is_waiting() {
        let withdrawn =
            people::offer(view, entry.pool).filter(|(it, _)| !it.is_offered_in(entry.pool));
        body.name = withdrawn.map(|(product, sale)| {
            full_name(sale.as_ref().map_or(&product.name, |it| &it.title), &product.extra.options)
        });
        body.on_offer = body.name.is_none();
        body.terms_changed_at = people::terms_changed_at(view, entry).map(rfc3339::format);
    }
    Ok(body)
}

/// Returns the reason that staff gave for removing a waitlist entry, or `None` if they did not
/// remove it.
pub(crate) fn removal_reason(
    call: &Call,
    view: &ReadView,
    entry: &WaitlistEntry,
) -> Option<String> {
    entry.reason.filter(|why| *why == EntryEnd::RemovedByShop)?;
    TextReader::of(view, &call.app.keys, entry.customer)
        .open(&view.get::<EntryRemoval>(entry.id)?.reason)
}

fn positioned(
    call: &Call,
    view: &ReadView,
    entry: &WaitlistEntry,
) -> Result<WaitlistEntryBody, Problem> {
    // Count the entry's position up to one past `POSITION_MAX`, to detect a position beyond that
    // maximum.
    let most = usize::try_from(POSITION_MAX).unwrap_or(usize::MAX).saturating_add(1);
    let draw = if let PoolId::Sale(sale) = entry.pool { view.get::<Draw>(sale) } else { None };
    let Some(draw) = draw else {
        return Ok(WaitlistEntryBody::of(entry, position(view, entry, most)));
    };
    let place = entry.lot.and_then(|lot| Some(draw.shuffle()?.place_of(lot.index)));
    let with_proof = |lot: Lot| {
        let path = place.and_then(|_| tree_of(view, draw.sale).path(lot.index, draw.entries));
        let path = path.map(|path| path.iter().map(hex::encode).collect());
        receipt(call, draw.sale, entry, lot).map(|it| EntryDrawBody { place, path, ..it })
    };
    let ahead = ahead_in_draw(view, &draw, entry, place, most);
    Ok(WaitlistEntryBody::in_draw(entry, ahead, entry.lot.map(with_proof).transpose()?))
}

/// Returns a waitlist entry's encrypted delivery address: the current version of the saved address
/// that it refers to, or else its own copy.
pub(crate) fn address_of(view: &ReadView, entry: &WaitlistEntry) -> Option<Sealed> {
    let saved = entry.saved_address.and_then(|id| view.get::<Address>((entry.customer, id)));
    saved.map(|saved| saved.body.clone()).or_else(|| entry.address.clone())
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let id: WaitlistEntryId = call.id()?;
    let owner = call.caller()?.id;
    let read = call.read(|view| {
        let entry = view.get::<WaitlistEntry>(id).filter(|entry| entry.customer == owner)?;
        Some((show(&call, view, &entry), address_of(view, &entry)))
    });
    let read = read.await?;
    let (shown, address) =
        read.value.ok_or_else(|| Problem::new(Code::NotFound).at(read.revision))?;
    let address = match &address {
        Some(sealed) => Some(open_address(call.data_key(owner)?.as_ref(), sealed, id)?),
        None => None,
    };
    Ok(call.typed(shown?.with_address(address))?.at(read.revision))
}

/// Lowers a waitlist entry's quantity, and responds with its new state: it may have become an
/// order.
async fn update(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let WaitlistEntryChange { quantity } = call.json()?;
    fields::require(field::check().quantity("/quantity", quantity))?;
    let reply = call.propose(Action::WaitlistLower(WaitlistLower { id, quantity })).await?;
    let read = call.read_current(|view| show(&call, view, &*view.get::<WaitlistEntry>(id)?).ok());
    let shown = read.await.ok().and_then(|read| read.value);
    call.wrote(&shown.ok_or_else(Problem::outcome_unknown)?, &reply)
}

async fn leave(call: Call) -> Result<ApiResponse, Problem> {
    let id: WaitlistEntryId = call.id()?;
    let reply = call.propose(Action::WaitlistLeave(WaitlistLeave { id })).await?;
    call.wrote(&(), &reply)
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let customer = call.caller()?.id;
    let ended = call.query.word("status", &[("waiting", false), ("ended", true)])?;
    let list = ListName::new("waitlist entries").filter("customer", Some(&customer.to_string()));
    let PageRequest { list, direction, after, limit } = call.page_of(list, &["status"])?;
    let read = call.read(|view| {
        let page = view.waitlist_entries(customer, ended, direction, after, limit);
        let shown: Result<Vec<_>, _> =
            page.items.iter().map(|entry| show(&call, view, entry)).collect();
        (shown, page.next)
    });
    let read = read.await?;
    let (items, next) = read.value;
    call.page(&list, &items?, next.as_ref(), read.revision)
}
