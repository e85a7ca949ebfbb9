//! Creating an order: runs every check in order, then places the order.

use std::sync::Arc;

use super::command::{OrderCreate, OrderCreateFor, RequestedLine, ShipTo};
use super::destination::{Destination, require_fits, tax_country};
use super::place::{Placement, Terms, place};
use super::row::{Line, LineExtra, Order, ShippingFee, Source};
use super::short_hold::Start;
use super::unpaid;
use crate::access_code::uses;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::{SaleId, UserId};
use crate::kernel::value::{LINE_QUANTITY_MAX, LINES_MAX, Money, Sealed};
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::{Needs, user};
use crate::person::limit::{self as person, Buyer};
use crate::product::row::Product;
use crate::restore::ShopMode;
use crate::rule::{Rule, Touch};
use crate::sale::lookup::product_of;
use crate::sale::row::{Disclosure, Sale, pay_within_ms};
use crate::sale::rules::require_not_over;
use crate::seeded::orders::announce;
use crate::seeded::values as seeded;
use crate::shop::row::Shop;
use crate::stock::day;
use crate::stock::movements::pool_of;
use crate::stock::row::{PoolId, Usage};
use crate::user::row::User;
use crate::waitlist::queue as waitlist;
use crate::waitlist::row::WaitlistEntry;

impl Rule for OrderCreate {
    fn since(&self) -> Level {
        ShipTo::since(self.address.as_ref()).max(Level::second_if(!self.pass.is_empty()))
    }

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn touches(&self) -> Vec<Touch> {
        touches(&self.lines, Touch::OwnHold)
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.address.as_ref().and_then(ShipTo::sealed)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        crate::seeded::values::assert_quantities(self.lines.iter().map(|line| line.quantity));
        create(draft, user(actor)?, self)
    }
}

impl Rule for OrderCreateFor {
    fn since(&self) -> Level {
        self.order.since()
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersCreate)
    }

    fn touches(&self) -> Vec<Touch> {
        touches(&self.order.lines, |sale| Touch::Hold(sale, self.customer))
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.order.sealed()
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        require_active(draft, self.customer)?;
        create(draft, self.customer, &self.order)
    }
}

/// Refuses an order that staff place for a blocked or erased customer.
pub(super) fn require_active(draft: &mut Draft<'_>, customer: UserId) -> Result<(), Refusal> {
    let is_active = draft.get::<User>(customer).is_none_or(|customer| customer.is_active());
    field::require(is_active, "/customer_id", "blocked")
}

/// Lists the sales, unpaid orders and stock whose overdue timers must run before an order for `lines` is
/// placed, so that the order is checked against up-to-date state. The callback `hold` maps a sale to the
/// list item for the customer's unpaid order in that sale.
pub(crate) fn touches(lines: &[RequestedLine], hold: impl Fn(SaleId) -> Touch) -> Vec<Touch> {
    let sums = sums(lines);
    let sales = sums.iter().filter_map(|(pool, _)| match pool {
        PoolId::Sale(id) => Some([Touch::Sale(*id), hold(*id)]),
        PoolId::Product(_) => None,
    });
    let units = sums.iter().map(|(pool, quantity)| Touch::Units(*pool, u64::from(*quantity)));
    sales.flatten().chain(units).collect()
}

/// An order line after validation: a quantity from the stock of one product or sale, together with the
/// product and sale that later checks need.
pub(super) struct ResolvedLine {
    pub(super) pool: PoolId,
    pub(super) quantity: u32,
    pub(super) product: Arc<Product>,
    pub(super) sale: Option<Arc<Sale>>,
}

impl ResolvedLine {
    fn unit_price(&self) -> Money {
        self.sale.as_ref().map_or(self.product.price, |sale| sale.price)
    }
}

/// Places an unpaid order that holds units for the customer, or returns the refusal of the first
/// check that fails.
fn create(draft: &mut Draft<'_>, customer: UserId, command: &OrderCreate) -> Result<Done, Refusal> {
    create_at(draft, customer, command, Source::Direct, None, Start::Binding)
}

/// Validates and places an order that holds units for the customer. If the order was won in a draw,
/// `draw_place` is the winner's position in the drawn order.
pub(crate) fn create_at(
    draft: &mut Draft<'_>,
    customer: UserId,
    command: &OrderCreate,
    source: Source,
    draw_place: Option<u32>,
    start: Start,
) -> Result<Done, Refusal> {
    let (wanted, address) = resolve_lines(draft, customer, command)?;
    announce(draft, command);
    let terms = check(draft, customer, command, &wanted, address.as_ref(), source)?;
    let mut placement = prepare(draft, customer, command, &wanted, address, terms)?;
    placement.lines.iter_mut().for_each(|line| line.extra.draw_place = draw_place);
    Ok(Done::Order(place(draft, Placement { source, start, ..placement })))
}

/// Builds the `Placement` (the data from which the order is written) for a binding order that has passed
/// all other checks. Also stores the hashed token claim that identifies the buyer across accounts.
/// Refuses if the order's id is in use.
pub(super) fn prepare(
    draft: &mut Draft<'_>,
    customer: UserId,
    command: &OrderCreate,
    wanted: &[ResolvedLine],
    address: Option<Destination>,
    terms: Terms,
) -> Result<Placement, Refusal> {
    if draft.get::<Order>(command.id).is_some() {
        return Err(Refusal::IdInUse);
    }
    person::keep_claim(draft, Buyer { id: customer, claim: command.pass.claim });
    let has_terms = draft.has(Feature::ShopProfile);
    let lines = wanted.iter().map(|line| Line {
        pool: line.pool,
        product: line.product.id,
        name: line.product.name.clone(),
        unit_price: line.unit_price(),
        quantity: line.quantity,
        extra: if has_terms {
            terms_of(draft, &line.product, line.sale.as_deref())
        } else {
            LineExtra::default()
        },
    });
    let id = command.id;
    let mut lines: Vec<_> = lines.collect();
    // If the destination country has its own tax rate, use that rate for every order line that is
    // shipped.
    let rate = address.as_ref().and_then(|address| address.tax(draft));
    for line in &mut lines {
        line.follow_shipping_tax(rate);
    }
    // Only an order with a parcel can be taxed in the country of its address.
    let parcel =
        if lines.iter().any(|line| !line.extra.no_shipping) { address.as_ref() } else { None };
    let tax_country = tax_country(draft, parcel);
    let address = address.map(|address| address.sealed);
    let source = Source::Direct;
    let reinstates = None;
    let start = Start::Binding;
    Ok(Placement {
        id,
        customer,
        lines,
        terms,
        address,
        tax_country,
        source,
        reinstates,
        start,
        is_reentry: false,
    })
}

/// Returns the product's current details that a new order line keeps a copy of, such as the SKU,
/// options, shipping terms and tax rate. The tax rate defaults to the shop's.
pub(super) fn terms_of(draft: &mut Draft<'_>, product: &Product, sale: Option<&Sale>) -> LineExtra {
    let needs_handover = product.no_shipping && draft.has(Feature::Handovers);
    let of_shop = || draft.get::<Shop>(())?.profile.tax_basis_points;
    let mut terms = LineExtra {
        no_shipping: product.no_shipping,
        is_final_sale: product.extra.is_final_sale,
        needs_handover,
        sku: product.extra.sku.clone(),
        tax_basis_points: product.extra.tax_basis_points.or_else(of_shop).unwrap_or(0),
        options: product.extra.options.clone(),
        parent_product: product.extra.parent,
        parent_sale: sale.and_then(|sale| sale.extra.parent),
        cancel_until: product.extra.cancel_until,
        pickup_instructions: match sale {
            Some(sale) if product.no_shipping => sale.extra.pickup_instructions.clone(),
            Some(_) | None => None,
        },
        ..LineExtra::default()
    };
    day::promise(&mut terms, product, sale, sale.is_none(), draft.now());
    terms
}

/// Runs the checks of [`create`] without placing the order. Returns the first refusal, or `None` if
/// they pass.
pub(crate) fn refusal(
    draft: &mut Draft<'_>,
    customer: UserId,
    command: &OrderCreate,
) -> Option<Refusal> {
    let (wanted, address) = match resolve_lines(draft, customer, command) {
        Ok(resolved) => resolved,
        Err(refusal) => return Some(refusal),
    };
    check(draft, customer, command, &wanted, address.as_ref(), Source::Direct).err()
}

/// Sums the requested quantities per product or sale, in order of first appearance. Lines beyond
/// `LINES_MAX` are ignored.
pub(crate) fn sums(lines: &[RequestedLine]) -> Vec<(PoolId, u32)> {
    let mut sums: Vec<(PoolId, u32)> = Vec::with_capacity(lines.len().min(LINES_MAX));
    for line in lines.iter().take(LINES_MAX) {
        match sums.iter_mut().find(|(pool, _)| *pool == line.target) {
            Some((_, sum)) => *sum = sum.saturating_add(line.quantity),
            None => sums.push((line.target, line.quantity)),
        }
    }
    sums
}

/// Loads the product whose stock `pool` names, and also the sale if it is a sale's stock. Refuses if the
/// product or sale does not exist, is an unpublished draft, or only groups variants and so cannot be
/// ordered itself.
pub(crate) fn target(
    draft: &mut Draft<'_>,
    target: PoolId,
) -> Result<(Arc<Product>, Option<Arc<Sale>>), Refusal> {
    let (product, sale, kind) = match target {
        PoolId::Product(id) => {
            (draft.get::<Product>(id).ok_or(Refusal::NotFound(Kind::Product))?, None, Kind::Product)
        }
        PoolId::Sale(id) => {
            let sale = draft.get::<Sale>(id).ok_or(Refusal::NotFound(Kind::Sale))?;
            (product_of(draft, &sale), Some(sale), Kind::Sale)
        }
    };
    if product.extra.is_draft || sale.as_ref().is_some_and(|it| it.extra.is_draft) {
        return Err(Refusal::NotFound(kind));
    }
    if product.is_parent() {
        return Err(Refusal::VariantRequired);
    }
    Ok((product, sale))
}

/// Validates the order request: its fields, the products and sales that it names, and the address.
/// Returns the address to store, and the lines, with those for the same product or sale merged into one.
pub(super) fn resolve_lines(
    draft: &mut Draft<'_>,
    customer: UserId,
    command: &OrderCreate,
) -> Result<(Vec<ResolvedLine>, Option<Destination>), Refusal> {
    field::require(!command.lines.is_empty(), "/lines", "required")?;
    field::require(command.lines.len() <= LINES_MAX, "/lines", "too_long")?;
    for (place, line) in command.lines.iter().enumerate() {
        field::check().quantity(format_args!("/lines/{place}/quantity"), line.quantity).refuse()?;
    }
    require_fits(command.address.as_ref())?;
    let mut wanted = Vec::with_capacity(command.lines.len());
    for (pool, quantity) in sums(&command.lines) {
        let (product, sale) = target(draft, pool)?;
        wanted.push(ResolvedLine { pool, quantity, product, sale });
    }
    let address = Destination::of(draft, customer, command.address.as_ref())?;
    let addressed = command.address.is_some() || wanted.iter().all(|line| line.product.no_shipping);
    field::require(addressed, "/address", "required")?;
    for line in &wanted {
        if line.quantity > LINE_QUANTITY_MAX {
            let place = command.lines.iter().rposition(|asked| asked.target == line.pool);
            let pointer = format!("/lines/{}/quantity", place.unwrap_or(0));
            return Err(field::invalid(pointer, "out_of_range"));
        }
    }
    Ok((wanted, address))
}

/// Checks whether the customer may order these lines now, and returns the order's terms. Each check
/// covers all lines before the next one starts.
fn check(
    draft: &mut Draft<'_>,
    customer: UserId,
    command: &OrderCreate,
    wanted: &[ResolvedLine],
    address: Option<&Destination>,
    source: Source,
) -> Result<Terms, Refusal> {
    let offers = wanted.iter().map(|line| (&*line.product, line.sale.as_deref()));
    require_open(draft, &offers)?;
    offers.clone().try_for_each(|(product, sale)| require_sale(product, sale))?;
    let settings = draft.settings();
    let mut terms = price_with_shipping(draft, command, wanted, address)?;
    let sales = wanted.iter().filter_map(|line| Some((line.sale.as_deref()?, line.quantity)));
    let buyer = Buyer { id: customer, claim: command.pass.claim };
    // Exempt orders from a waitlist from the limit on unpaid orders, so that a buyer does not lose their
    // turn because of other orders.
    let is_exempt = source == Source::Waitlist && draft.has(Feature::KeptPlaces);
    let pending_max = if is_exempt { None } else { Some(settings.max_pending_orders) };
    check_customer(draft, buyer, pending_max, &sales)?;
    if source == Source::Waitlist {
        // An order from a waitlist needs no check of its access code, which was checked when the buyer
        // joined the waitlist.
        terms.access_code = command.pass.access_code;
    } else {
        for (sale, _) in sales {
            require_unblocked_mailbox(draft, customer, sale)?;
            let shown = command.pass.access_code;
            // An access code has a limited number of uses. If the buyer's own waitlist entry has already
            // consumed one use of this code, the order takes over that use instead of consuming another.
            let is_held = |entry: &Arc<WaitlistEntry>| {
                entry.pool == PoolId::Sale(sale.id) && entry.access_code == shown
            };
            let is_own = shown.is_some() && waitlist::own(draft, customer).iter().any(is_held);
            let code = if is_own { shown } else { uses::require(draft, sale, customer, shown)? };
            terms.access_code = terms.access_code.or(code);
        }
    }
    for line in wanted {
        let pool = pool_of(draft, line.pool);
        let mut available = seeded::available(pool.balances.available);
        // Other buyers cannot order the available units as long as those units could fill the request of
        // somebody on the waitlist.
        let is_taken = source != Source::Waitlist
            && waitlist::is_spoken_for(draft, &pool, line.sale.as_deref());
        if is_taken && line.sale.as_ref().is_some_and(|sale| sale.extra.admission.is_managed()) {
            // A draw or a rate-limited waitlist can keep the units reserved for minutes. So report the
            // sale as sold out, which sends the buyer to the waitlist.
            available = 0;
        } else if is_taken && available >= u64::from(line.quantity) {
            // The available units are still being allocated to the waitlist, which takes several log
            // entries. Some may be left over afterwards, so tell the buyer to retry.
            return Err(Refusal::Backlog);
        }
        if available < u64::from(line.quantity) {
            let sale = line.sale.as_ref();
            // Leave the number of available units out of the refusal unless the sale shows exact stock
            // counts.
            let exact = sale.is_none_or(|sale| sale.disclosure == Disclosure::Exact);
            return Err(Refusal::SoldOut {
                pool: line.pool,
                available: if exact { Some(available) } else { None },
                waitlist: sale.map_or(line.product.waitlist, |sale| sale.waitlist),
            });
        }
    }
    Ok(terms)
}

/// Refuses if any product is discontinued, any sale is paused, not yet open or over, or the shop is
/// closed, checked in that order. Every new waitlist entry or order passes this check, except a lost
/// order that staff re-enter after a restore.
pub(crate) fn require_open<'a>(
    draft: &mut Draft<'_>,
    offers: &(impl Iterator<Item = (&'a Product, Option<&'a Sale>)> + Clone),
) -> Result<(), Refusal> {
    let now = draft.now();
    if let Some((product, _)) = offers.clone().find(|(product, _)| product.discontinued) {
        return Err(Refusal::ProductDiscontinued { product: product.id });
    }
    let sales = || offers.clone().filter_map(|(_, sale)| sale);
    if sales().any(|sale| sale.paused) {
        return Err(Refusal::SalePaused);
    }
    // A sale that was closed before it opened is reported as closed, not as not yet open.
    if let Some(sale) = sales().find(|sale| now < sale.opens_at && !sale.is_over(now)) {
        return Err(Refusal::SaleNotOpen { opens_at: sale.opens_at });
    }
    sales().try_for_each(|sale| require_not_over(sale, now))?;
    if ShopMode::after(draft).sells() { Ok(()) } else { Err(Refusal::ShopClosed) }
}

/// Refuses with `sale_only` if the product is sold only in sales, but is ordered outside one.
pub(crate) const fn require_sale(product: &Product, sale: Option<&Sale>) -> Result<(), Refusal> {
    if product.extra.is_sale_only && sale.is_none() { Err(Refusal::SaleOnly) } else { Ok(()) }
}

/// Computes an order's total and its time to pay. Refuses if the shop does not ship to the address, or
/// the buyer expects a different total.
pub(super) fn price_with_shipping(
    draft: &mut Draft<'_>,
    command: &OrderCreate,
    wanted: &[ResolvedLine],
    address: Option<&Destination>,
) -> Result<Terms, Refusal> {
    let mut terms = price(wanted, draft.settings().pay_within_ms, draft.level())?;
    if let Some(address) = address
        && wanted.iter().any(|it| !it.product.no_shipping)
    {
        terms.shipping =
            address.fee(draft, Money { amount: terms.total, currency: terms.currency })?;
        terms.total = terms.shipping.added_to(terms.total)?;
    }
    let total = Money { amount: terms.total, currency: terms.currency };
    if command.expected_total.is_some_and(|seen| seen != total) {
        return Err(Refusal::PriceChanged { total });
    }
    Ok(terms)
}

/// Computes the total of the lines without shipping, and the shortest of their times to pay.
/// Refuses mixed currencies and a total that overflows.
fn price(wanted: &[ResolvedLine], shop_ms: i64, level: Level) -> Result<Terms, Refusal> {
    let first = wanted.first().map(ResolvedLine::unit_price);
    let currency = first.ok_or_else(|| field::invalid("/lines", "required"))?.currency;
    if wanted.iter().any(|line| line.unit_price().currency != currency) {
        return Err(Refusal::CurrencyMixed);
    }
    let total = wanted.iter().try_fold(0i64, |total, line| {
        total.checked_add(line.unit_price().amount.checked_mul(i64::from(line.quantity))?)
    });
    let total = total.ok_or(Refusal::AmountOverflow)?;
    let holds = wanted.iter().map(|line| pay_within_ms(line.sale.as_deref(), shop_ms, level));
    // With several lines, the shortest time to pay applies to the whole order.
    let pay_within_ms = holds.min().unwrap_or(shop_ms);
    Ok(Terms {
        total,
        shipping: ShippingFee::default(),
        currency,
        pay_within_ms,
        access_code: None,
    })
}

/// Refuses if the buyer already has an unpaid order on one of `sales`, has `pending_max` unpaid
/// orders (`None` is no limit), or would exceed a sale's limit per customer. Each sale comes with
/// the quantity ordered.
pub(super) fn check_customer<'a>(
    draft: &mut Draft<'_>,
    buyer: Buyer,
    pending_max: Option<u32>,
    sales: &(impl Iterator<Item = (&'a Sale, u32)> + Clone),
) -> Result<(), Refusal> {
    for (sale, _) in sales.clone() {
        require_no_hold(draft, buyer.id, sale)?;
    }
    if let Some(limit) = pending_max.filter(|limit| unpaid::has_at_least(draft, buyer.id, *limit)) {
        return Err(Refusal::TooManyPendingOrders { limit });
    }
    sales.clone().try_for_each(|(sale, _)| {
        let of_whole = sales.clone().filter(|(other, _)| other.whole() == sale.whole());
        let quantity = of_whole.map(|(_, quantity)| quantity).fold(0, u32::saturating_add);
        require_within_limit(draft, buyer, sale, quantity)
    })
}

/// Refuses with `already_holding` if the customer has an unpaid order on the sale.
pub(crate) fn require_no_hold(
    draft: &mut Draft<'_>,
    customer: UserId,
    sale: &Sale,
) -> Result<(), Refusal> {
    let holding = draft.get::<Usage>((sale.whole(), customer)).and_then(|usage| usage.holding);
    let Some(order) = holding.and_then(|id| draft.get::<Order>(id)) else { return Ok(()) };
    let pay_by = order.pay_by.unwrap_or(order.entered_at);
    Err(Refusal::AlreadyHolding { order: order.id, pay_by })
}

/// Refuses with `limit_reached` if `quantity` more units would exceed the sale's limit per customer,
/// counted for the buyer's account or for anything that identifies them across accounts, such as an
/// e-mail address. The refusal reveals only the count for their own account.
pub(crate) fn require_within_limit(
    draft: &mut Draft<'_>,
    buyer: Buyer,
    sale: &Sale,
    quantity: u32,
) -> Result<(), Refusal> {
    if quantity > allowance(draft, buyer, sale) {
        let limit = sale.per_customer_limit;
        return Err(Refusal::LimitReached { limit, used: used(draft, buyer.id, sale) });
    }
    Ok(())
}

/// Refuses a new order or waitlist entry if an account with another spelling of the customer's e-mail
/// address is blocked. The refusal is `LimitReached`, which a purchase by that other account could also
/// cause, so it does not reveal the block.
pub(crate) fn require_unblocked_mailbox(
    draft: &mut Draft<'_>,
    customer: UserId,
    sale: &Sale,
) -> Result<(), Refusal> {
    if person::has_blocked_mailbox(draft, sale, customer) {
        let limit = sale.per_customer_limit;
        return Err(Refusal::LimitReached { limit, used: used(draft, customer, sale) });
    }
    Ok(())
}

/// Returns how many more units a buyer may order under the sale's limit per customer. Units are counted
/// for their account, and for each identity that they share with other accounts, such as an e-mail
/// address. The highest count applies.
pub(crate) fn allowance(draft: &mut Draft<'_>, buyer: Buyer, sale: &Sale) -> u32 {
    let own = used(draft, buyer.id, sale);
    let most = person::usages(draft, sale, buyer).iter().map(|it| it.used).fold(own, u64::max);
    sale.per_customer_limit.saturating_sub(most.try_into().unwrap_or(u32::MAX))
}

fn used(draft: &mut Draft<'_>, customer: UserId, sale: &Sale) -> u64 {
    draft.get::<Usage>((sale.whole(), customer)).map_or(0, |usage| usage.used)
}
