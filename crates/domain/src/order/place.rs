//! Placing an order that has passed its checks: holds the units and writes the row.

use std::sync::Arc;

use super::lifecycle::pay_if_free;
use super::number::OrderNumber;
use super::row::{Line, Order, OrderExtra, ShippingFee, Source, Status};
use super::short_hold::Start;
use crate::access_code::uses;
use crate::draft::Draft;
use crate::draw::report::places;
use crate::effect::row::{Notice, OrderNotice};
use crate::effect::rules::notify_customer;
use crate::journal::event::{Event, EventLine};
use crate::kernel::feature::Feature;
use crate::kernel::id::{OrderId, UserId};
use crate::kernel::identity::Digest;
use crate::kernel::value::{CountryCode, Currency, RowStamp, Sealed};
use crate::payment::link::External;
use crate::payment::row::Payment;
use crate::payment::transfer;
use crate::person::limit as person;
use crate::sale::row::Sale;
use crate::settings::row::SettingsExtra;
use crate::shop::row::Shop;
use crate::stock::movements::{Cause, shift};
use crate::stock::row::{Reason, Usage};
use crate::waitlist::queue as waitlist;
use crate::waitlist::reentry;
use crate::wishlist::row::WishlistItem;

/// What an order costs, and how long it may stay unpaid.
pub(super) struct Terms {
    /// The total in minor units, including the shipping fee.
    pub(super) total: i64,
    pub(super) shipping: ShippingFee,
    pub(super) currency: Currency,
    pub(super) pay_within_ms: i64,
    /// The access code that the order uses.
    pub(super) access_code: Option<Digest>,
}

/// An order to be placed.
pub(super) struct Placement {
    pub(super) id: OrderId,
    pub(super) customer: UserId,
    pub(super) lines: Vec<Line>,
    pub(super) terms: Terms,
    pub(super) address: Option<Sealed>,
    pub(super) tax_country: Option<CountryCode>,
    pub(super) source: Source,
    pub(super) reinstates: Option<OrderId>,
    pub(super) start: Start,
    /// Whether staff are re-entering an order that was lost when the shop was restored from a backup.
    pub(super) is_reentry: bool,
}

/// Writes a validated order and reserves its units, which must be available. Counts one use of its
/// access code, and removes the buyer's matching wishlist items and waitlist entries. A free order may
/// be marked as paid at once. If the shop accepts bank transfers, the buyer may be mailed payment
/// instructions.
pub(super) fn place(draft: &mut Draft<'_>, placement: Placement) -> Arc<Order> {
    let Placement {
        id,
        customer,
        lines,
        terms,
        address,
        tax_country,
        source,
        reinstates,
        start,
        is_reentry,
    } = placement;
    let Terms { total, shipping, currency, pay_within_ms, access_code } = terms;
    uses::count(draft, access_code, 1);
    let is_reservation = start != Start::Binding;
    let hold_ms =
        if let Start::ShortHold(ms) = start { ms.min(pay_within_ms) } else { pay_within_ms };
    let shop = draft.get::<Shop>(());
    let external = draft.get::<SettingsExtra>(()).filter(|it| it.is_checkout_external);
    let has_account = external.is_none()
        && shop.as_ref().is_some_and(|it| it.profile.payment_instructions.is_some());
    let excludes_transfer = has_account && transfer::is_excluded(draft.base(), &lines);
    let takes_transfers = has_account && !excludes_transfer;
    let is_transfer_asked =
        takes_transfers && total > 0 && !is_reservation && draft.has(Feature::Transfers);
    let for_transfer =
        is_transfer_asked.then(|| transfer::deadline(draft.base(), &lines, draft.now()));
    let pay_by = draft.now().plus(hold_ms).max(for_transfer.flatten().unwrap_or_default());
    let full_pay_by =
        if hold_ms < pay_within_ms { Some(draft.now().plus(pay_within_ms)) } else { None };
    for line in &lines {
        hold(draft, id, customer, line);
        if is_reentry && draft.has(Feature::ReenteredPlaces) {
            reentry::note(draft, customer, line.pool, id);
        } else if source != Source::Waitlist {
            waitlist::leave_by_buying(draft, customer, line.pool);
        }
        // Remove the ordered items from the customer's wishlist.
        if draft.get::<WishlistItem>((customer, line.pool)).is_some() {
            draft.delete::<WishlistItem>((customer, line.pool));
        }
    }
    let shown = lines.iter().map(|line| EventLine::of(line, line.quantity)).collect();
    draft.publish(Event::OrderCreated { order: id, lines: shown, total, currency, pay_by, source });
    let placed = draft.written::<Order>().filter(|(before, _)| before.is_none()).count();
    let position = if draft.has(Feature::OrderDetails) { u16::try_from(placed).ok() } else { None };
    let position = position.map(|it| OrderNumber::position_at(draft.level(), it));
    let return_window_ms = if draft.has(Feature::KeptReturnWindow) {
        Some(draft.settings().return_window_ms)
    } else {
        None
    };
    let is_fee_split = shipping.amount > 0 && draft.has(Feature::ExactTax);
    let mut payment = Payment::default();
    payment.extra.external = external
        .map(|it| External { adds_tax: it.adds_external_tax, ..External::default() }.into());
    let order = draft.put(Order {
        id,
        customer,
        lines,
        total,
        currency,
        address,
        source,
        status: Status::PaymentPending,
        entered_at: draft.now(),
        pay_by: Some(pay_by),
        pay_by_max: None,
        extended: None,
        due_at: Some(pay_by),
        payment,
        tracking_no: None,
        reason: None,
        ticket: draft.stamp(),
        row: RowStamp::default(), // The draft sets it.
        extra: OrderExtra {
            position,
            reinstates,
            shipping,
            access_code,
            return_window_ms,
            is_fee_split,
            tax_country,
            is_transfer_asked,
            excludes_transfer,
            is_reservation,
            full_pay_by,
            offers_withdrawal: shop.is_some_and(|it| it.profile.withdrawal),
            ..OrderExtra::default()
        },
    });
    let order = pay_if_free(draft, order);
    // A buyer who pays by bank transfer needs the instructions by mail. The mails about an order from a
    // waitlist and about a reinstated order already include them.
    let has_own_mail =
        source == Source::Waitlist || (reinstates.is_some() && draft.has(Feature::Reservations));
    let status = order.status;
    if !has_own_mail && status == Status::PaymentPending && takes_transfers {
        // Without an address the total is not final, so the bank details follow later.
        if order.lacks_address() && draft.has(Feature::Transfers) {
            let change = OrderNotice::AddressWanted;
            notify_customer(draft, customer, Notice::OrderChanged { order: id, change });
        } else if !is_reservation {
            notify_customer(draft, customer, Notice::Order { order: id, status });
        }
    }
    order
}

/// Moves an order line's units from available to held (reserved). If the line is from a sale, also
/// counts the units towards the customer's purchase limit, and records `order` as the customer's unpaid
/// order in that sale.
fn hold(draft: &mut Draft<'_>, order: OrderId, customer: UserId, line: &Line) {
    let quantity = u64::from(line.quantity);
    shift(draft, line.pool, Reason::Hold, quantity, Cause::line(order, line));
    places::hold(draft, line);
    if let Some(sale) = line.whole_sale() {
        let usage = draft.get::<Usage>((sale, customer));
        let row = RowStamp::default(); // The draft sets it.
        let empty = Usage { sale, customer, used: 0, holding: None, row };
        let mut usage = usage.map_or(empty, |row| *row);
        usage.used = usage.used.checked_add(quantity).expect("S5: at most the limit, 100");
        usage.holding = Some(order);
        draft.put(usage);
        waitlist::follow_hold(draft, customer, line, true);
    }
    if let Some(id) = line.sale()
        && let Some(sale) = draft.get::<Sale>(id)
    {
        person::charge(draft, &sale, order, customer, quantity);
    }
}
