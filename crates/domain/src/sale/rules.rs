//! Creating, updating, pausing and closing sales, and their timers.

use std::sync::Arc;

use super::admission::{ADMIT_PER_SECOND, Admission, AdmissionChanges};
use super::command::{
    Allotment, NEEDS_ALLOW_PAST, SaleAllot, SaleClose, SaleCreate, SalePause, SaleResume,
    SaleUpdate, SaleUpdateExtra,
};
use super::lookup::product_of;
use super::publishing::{self, Publication};
use super::row::{Sale, SaleExtra};
use super::store::{
    done, load, load_whole, publish, set_timer, store_and_publish, store_closed, store_whole,
};
use super::{advice, postponement, supply, variant};
use crate::draft::Draft;
use crate::draw::list as draw;
use crate::draw::plan::{BEACON_BYTES_MAX, DrawPlan, Randomness};
use crate::draw::report::units;
use crate::field::{self, Errors};
use crate::journal::event::SaleEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::date::Date;
use crate::kernel::feature::Feature;
use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::value::{
    LINE_QUANTITY_MAX, Millis, Money, NOTE_CHARS_MAX, RowStamp, TITLE_CHARS_MAX, VARIANTS_MAX,
};
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::{self, Needs};
use crate::person::limit as person;
use crate::product::draft_variants;
use crate::product::row::Product;
use crate::rule::{Rule, Touch};
use crate::settings::row::{LEVEL_1_HOLD_MS, PAY_WITHIN_MS};
use crate::shop::row::TEXT_CHARS_MAX;
use crate::stock::day;
use crate::stock::movements::{Cause, pool_of, require_units, return_leftover, shift, transfer};
use crate::stock::row::{PoolId, Reason, UnitState};
use crate::waitlist::queue;

/// How far in the past a new sale's opening time may be, unless staff confirm it with `allow_past`.
const OPENED_AGO_MAX_MS: i64 = DAY;
/// How far in the future a new sale's opening time may be, unless staff confirm it with `allow_past`.
const OPENS_AHEAD_MAX_MS: i64 = 5 * 366 * DAY;

/// How often a sale's draw that already has entrants can be postponed.
const POSTPONEMENTS_MAX: usize = 100;

/// Once a log entry has made this many changes, it stops deleting a closed sale's per-person records,
/// such as purchase counts. A later entry continues the work.
const FORGET_CHANGES_MAX: usize = 1_000;

const DAY: i64 = 24 * 60 * 60 * 1000;

impl SaleCreate {
    /// Validates the command's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        let errors = field::check()
            .line("/title", Some(&self.title), TITLE_CHARS_MAX)
            .units("/units", self.units)
            .price("/price", self.price)
            .instant("/opens_at", Some(self.opens_at))
            .instant("/ships_from", self.extra.ships_from.map(Date::start))
            .text(
                "/pickup_instructions",
                self.extra.pickup_instructions.as_deref(),
                TEXT_CHARS_MAX,
                true,
            )
            .require(is_window(self.opens_at, self.closes_at), "/closes_at", "out_of_range");
        let errors = check_holds(errors, Some(self.per_customer_limit), self.pay_within_ms);
        let Admission { per_second, draw, .. } = &self.admission;
        let errors = check_admission(errors, *per_second, draw.as_deref(), Some(self.opens_at));
        self.variants.iter().enumerate().fold(errors, |errors, (at, (product, units))| {
            errors
                .units(&format!("/variants/{at}/units"), *units)
                .price(&format!("/variants/{at}/price"), self.own_price(*product))
        })
    }

    /// Returns the separate price that the command sets for this variant, if any.
    pub(super) fn own_price(&self, variant: ProductId) -> Option<Money> {
        self.extra.variant_prices.iter().find(|it| it.0 == variant).map(|it| it.1)
    }
}

impl Rule for SaleCreate {
    fn since(&self) -> Level {
        Level::second_if(
            needs_level_2(self.price, self.pay_within_ms)
                || !self.variants.is_empty()
                || self.admission != Admission::default(),
        )
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SalesWrite)
    }

    fn touches(&self) -> Vec<Touch> {
        let named = self.variants.iter().take(VARIANTS_MAX).copied();
        let units = named.chain([(self.product, self.units)]);
        units.map(|(product, units)| Touch::Units(PoolId::Product(product), units)).collect()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        if self.extra.restocks && !permission::may(actor, Permission::StockAdjust) {
            return Err(Refusal::PermissionDenied);
        }
        if !self.extra.new_variants.is_empty() && !permission::may(actor, Permission::ProductsWrite)
        {
            return Err(Refusal::PermissionDenied);
        }
        create(draft, self)
    }
}

impl SaleUpdate {
    /// Validates the command's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        let pickup = self.extra.pickup_instructions.as_ref().and_then(Option::as_deref);
        let errors = field::check()
            .line("/title", self.title.as_deref(), TITLE_CHARS_MAX)
            .text("/pickup_instructions", pickup, TEXT_CHARS_MAX, true)
            .price("/price", self.price)
            .instant("/opens_at", self.opens_at)
            .instant("/closes_at", self.closes_at.flatten())
            .instant("/ships_from", self.extra.ships_from.flatten().map(Date::start));
        let errors = check_holds(errors, self.per_customer_limit, self.pay_within_ms.flatten());
        let draw = self.admission.draw.as_ref().and_then(Option::as_deref);
        let has_line = draw.is_none() || self.waitlist != Some(false);
        let errors =
            check_admission(errors, self.admission.per_second.flatten(), draw, self.opens_at);
        errors.require(has_line, "/waitlist", "needed_by_draw")
    }

    /// Returns whether the update sets only the price, which is the only field that a variant's sale
    /// does not inherit.
    fn has_only_price(&self) -> bool {
        self.price.is_some() && self.extra == SaleUpdateExtra::default() && self.keeps_other_terms()
    }

    /// Returns whether the update sets only what still matters for the orders of a closed sale: the first
    /// day of shipping and, from feature level 8 on, the pick-up instructions.
    fn is_only_for_orders(&self, level: Level) -> bool {
        let has_pick_up = self.extra.pickup_instructions.is_some();
        (self.extra.ships_from.is_some() || has_pick_up)
            && (!has_pick_up || level.has(Feature::Handovers))
            && (self.price, self.extra.is_draft, self.extra.sale_only) == (None, None, None)
            && self.keeps_other_terms()
    }

    /// Returns whether the update changes nothing but the price and the optional fields in `extra`.
    fn keeps_other_terms(&self) -> bool {
        (&self.title, self.opens_at, self.closes_at) == (&None, None, None)
            && (self.per_customer_limit, self.pay_within_ms) == (None, None)
            && (self.disclosure, self.waitlist) == (None, None)
            && self.admission == AdmissionChanges::default()
    }
}

impl Rule for SaleUpdate {
    fn since(&self) -> Level {
        Level::second_if(
            needs_level_2(self.price, self.pay_within_ms.flatten())
                || self.admission != AdmissionChanges::default(),
        )
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SalesWrite)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Sale(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let done = update(draft, self)?;
        postponement::follow_sale(draft, self.id);
        Ok(done)
    }
}

impl SaleAllot {
    /// Validates the command's fields. The errors use the field names of the API request.
    pub fn check(&self) -> Errors {
        self.check_as("/delta", "/reason")
    }

    fn check_as(&self, quantity: &str, note: &str) -> Errors {
        let errors = field::check().delta(quantity, self.quantity);
        errors.line(note, self.note.as_deref(), NOTE_CHARS_MAX)
    }
}

impl Rule for SaleAllot {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::StockAdjust)
    }

    fn touches(&self) -> Vec<Touch> {
        let mut touches = vec![Touch::Sale(self.id)];
        match self.allotment {
            Allotment::UpFromNew => {}
            Allotment::UpFromGeneral => {
                touches.push(Touch::GeneralUnits(self.id, self.quantity));
            }
            Allotment::Down => touches.push(Touch::Units(PoolId::Sale(self.id), self.quantity)),
        }
        touches
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        allot(draft, self)
    }
}

impl Rule for SalePause {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SalesWrite)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Sale(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        set_paused(draft, self.id, self.if_version, true)
    }
}

impl Rule for SaleResume {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SalesWrite)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Sale(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        set_paused(draft, self.id, self.if_version, false)
    }
}

impl Rule for SaleClose {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SalesWrite)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Sale(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        close(draft, self)
    }
}

/// Creates a sale; its units leave the product's available stock.
fn create(draft: &mut Draft<'_>, command: &SaleCreate) -> Result<Done, Refusal> {
    let errors = command.check();
    errors.refuse_except(&["/per_customer", "/pay_within", "/admit", "/opening", "/variants"])?;
    if !command.allow_past {
        require_likely(command, draft.now())?;
    }
    errors.refuse_except(&["/variants"])?;
    let product = draft_variants::listed(draft, command.product);
    let product = product.ok_or(Refusal::NotFound(Kind::Product))?;
    if draft.get::<Sale>(command.id).is_some() {
        return Err(Refusal::IdInUse);
    }
    require_currency(command.price.unwrap_or(product.price), product.price)?;
    if product.discontinued {
        return Err(Refusal::ProductDiscontinued { product: product.id });
    }
    let added = draft_variants::build(draft, &product, command)?;
    let variants = variant::named(draft, command, &product, &added, &errors)?;
    supply::require(draft, product.id, command.units, &command.extra)?;
    let mut sale = build(draft, command, &product);
    let taken = command.variants.iter().copied().chain([(product.id, command.units)]);
    day::inherit(draft, &mut sale, taken)?;
    publishing::require_time_to_enter(draft, &sale)?;
    let publication = if sale.extra.is_draft {
        None
    } else {
        let named = command.variants.iter().map(|it| it.0).collect();
        Some(Publication::check(draft, &sale, named, command.extra.sale_only)?)
    };

    draft_variants::add(draft, product.id, added);
    if let Some(publication) = publication {
        publication.apply(draft);
    }
    for (id, (product, units)) in sale.extra.variants.iter().zip(variants) {
        let own_price = command.own_price(product.id);
        let mut own = variant::new(*id, &sale, &product, own_price.or(command.price));
        own.extra.follows_product &= own_price.is_none();
        supply::stock(draft, &mut own, units);
        store_and_publish(draft, own, SaleEvent::Created);
    }
    supply::stock(draft, &mut sale, command.units);
    let mut sale = store_and_publish(draft, sale, SaleEvent::Created);
    if draft.has(Feature::NextDrop) {
        let mut warned = Arc::unwrap_or_clone(sale);
        warned.extra.first_warnings = advice::first_warnings(draft, &warned);
        sale = draft.put_unstamped(warned);
    }
    Ok(done(draft, &sale))
}

/// Builds the row of a new sale, with fresh ids for the sales of its variants.
fn build(draft: &mut Draft<'_>, command: &SaleCreate, product: &Product) -> Sale {
    let ids = command.variants.iter().map(|_| SaleId::new(draft.new_id())).collect();
    let is_draft = command.extra.is_draft;
    Sale {
        id: command.id,
        product: command.product,
        title: command.title.clone(),
        opens_at: command.opens_at,
        closes_at: command.closes_at,
        per_customer_limit: command.per_customer_limit,
        pay_within_ms: command.pay_within_ms,
        price: command.price.unwrap_or(product.price),
        disclosure: command.disclosure,
        paused: false,
        waitlist: command.waitlist || command.admission.draw.is_some(),
        closed: false,
        opened: false,
        due_at: None,
        row: RowStamp::default(), // The draft sets it.
        extra: SaleExtra {
            variants: ids,
            admission: command.admission.clone(),
            follows_product: command.price.is_none() && draft.has(Feature::SaleCorrections),
            ships_from: command.extra.ships_from,
            is_draft,
            pickup_instructions: command.extra.pickup_instructions.clone(),
            is_unpublished: (is_draft || product.extra.is_draft) && draft.has(Feature::Unpublished),
            sale_only: command.extra.sale_only.filter(|_| is_draft),
            ..SaleExtra::default()
        },
    }
}

/// Updates a sale. Once it is open, its opening time cannot change, and its price can change only while
/// it is paused.
fn update(draft: &mut Draft<'_>, command: &SaleUpdate) -> Result<Done, Refusal> {
    // The admission fields are validated below, after they are merged with the sale's current values.
    command.check().refuse_except(&["/admit", "/opening", "/waitlist"])?;
    let mut sale = load(draft, command.id)?;
    let corrects = draft.has(Feature::SaleCorrections);
    if !(corrects && command.has_only_price()) {
        variant::require_whole(&sale)?;
    }
    field::version(sale.row, Some(command.if_version))?;
    if let Some(day) = command.extra.ships_from.filter(|day| *day != sale.extra.ships_from) {
        sale.extra.ships_from = day;
        day::require_kept(draft, &sale)?;
    }
    field::set(&mut sale.extra.pickup_instructions, &command.extra.pickup_instructions);
    if sale.closed && command.is_only_for_orders(draft.level()) {
        return Ok(store_closed(draft, sale));
    }
    require_not_over(&sale, draft.now())?;
    let had_begun = sale.has_begun(draft.now());
    let was_draft = sale.extra.is_draft;
    let is_draft = command.extra.is_draft.unwrap_or(was_draft);
    field::require(was_draft || !is_draft, "/draft", "already_published")?;
    let sale_only = command.extra.sale_only;
    field::require(was_draft || sale_only.is_none(), "/sale_only", "already_published")?;
    sale.extra.sale_only = sale_only.or(sale.extra.sale_only);
    sale.extra.is_draft = is_draft;
    sale.extra.is_unpublished &= is_draft || product_of(draft, &sale).extra.is_draft;
    let fixed = command.opens_at.is_some()
        || (command.price.is_some() && !(corrects && sale.paused))
        || (command.pay_within_ms.is_some() && !corrects);
    let admission = sale.extra.admission.clone().with(command.admission.clone());
    let is_new_draw = admission.draw != sale.extra.admission.draw;
    if (fixed || is_new_draw) && had_begun {
        return Err(Refusal::SaleOpen);
    }
    let price = command.price.unwrap_or(sale.price);
    require_currency(price, sale.price)?;
    let opens_at = command.opens_at.unwrap_or(sale.opens_at);
    let closes_at = command.closes_at.unwrap_or(sale.closes_at);
    if (is_new_draw || opens_at != sale.opens_at) && draw::is_entered(draft, &sale) {
        if is_new_draw || opens_at < sale.opens_at || !corrects {
            return Err(Refusal::DrawEntered);
        }
        let earlier = &mut sale.extra.earlier_openings;
        field::require(earlier.len() < POSTPONEMENTS_MAX, "/opens_at", "postponed_too_often")?;
        earlier.push(sale.opens_at);
    }
    let plan = admission.draw.as_deref();
    check_admission(field::check(), admission.per_second, plan, Some(opens_at)).refuse()?;
    let has_draw = plan.is_some();
    field::require(!has_draw || command.waitlist != Some(false), "/waitlist", "needed_by_draw")?;
    let start = if sale.extra.is_unpublished { opens_at } else { opens_at.max(draft.now()) };
    field::require(is_window(start, closes_at), "/closes_at", "out_of_range")?;
    field::set(&mut sale.title, &command.title);
    sale.price = price;
    sale.extra.follows_product &= command.price.is_none();
    sale.opens_at = opens_at;
    sale.closes_at = closes_at;
    sale.per_customer_limit = command.per_customer_limit.unwrap_or(sale.per_customer_limit);
    sale.pay_within_ms = command.pay_within_ms.unwrap_or(sale.pay_within_ms);
    sale.disclosure = command.disclosure.unwrap_or(sale.disclosure);
    sale.waitlist = has_draw || command.waitlist.unwrap_or(sale.waitlist);
    sale.extra.admission = admission;
    if !had_begun {
        publishing::require_time_to_enter(draft, &sale)?;
    }
    if was_draft && !is_draft {
        publish_draft(draft, &mut sale)?;
    }
    Ok(store_whole(draft, sale, command.price, SaleEvent::Updated))
}

/// Publishes a draft sale, unless that is refused. The caller stores the sale, which moves the units that
/// it has yet to take from general stock.
fn publish_draft(draft: &mut Draft<'_>, sale: &mut Sale) -> Result<(), Refusal> {
    let variants = variant::rows(draft, sale);
    let parts = variants.iter().map(Arc::as_ref).chain([&*sale]);
    let taken: Vec<_> = parts.map(|it| (it.product, it.extra.units_to_take)).collect();
    day::inherit(draft, sale, taken)?;
    let sale_only = sale.extra.sale_only.take();
    let products = variants.iter().map(|it| it.product).collect();
    Publication::check(draft, sale, products, sale_only)?.apply(draft);
    Ok(())
}

/// Moves units between a sale and its product's general stock, or adds new units to the sale.
fn allot(draft: &mut Draft<'_>, command: &SaleAllot) -> Result<Done, Refusal> {
    // Validation errors must use the command's field names here, not those of the API request, because a
    // refusal may be stored and replayed when the client retries.
    command.check_as("/quantity", "/note").refuse()?;
    let mut sale = load(draft, command.id)?;
    if sale.is_parent() {
        return Err(Refusal::VariantRequired);
    }
    require_not_over(&sale, draft.now())?;
    let general = PoolId::Product(sale.product);
    let allotted = PoolId::Sale(sale.id);
    let (from, to) = match command.allotment {
        Allotment::UpFromGeneral | Allotment::UpFromNew => (general, allotted),
        Allotment::Down => (allotted, general),
    };
    let cause = Cause::note(command.note.clone());
    if command.allotment == Allotment::UpFromNew {
        shift(draft, general, Reason::StockIn, command.quantity, cause.clone());
        supply::note_added(draft, &sale, Reason::StockIn, command.quantity);
    } else {
        require_units(&pool_of(draft, from), UnitState::Available, command.quantity)?;
    }
    if command.allotment == Allotment::UpFromGeneral {
        let mut whole = load(draft, sale.whole())?;
        if day::inherit(draft, &mut whole, [(sale.product, command.quantity)])? {
            store_whole(draft, whole, None, SaleEvent::Updated);
            sale = load(draft, sale.id)?;
        }
    } else if command.allotment == Allotment::Down {
        day::note_return(draft, &sale);
    }
    transfer(draft, (from, to), Reason::Allot, command.quantity, cause);
    Ok(done(draft, &sale))
}

/// Pauses or resumes new orders. Payments and timers are never paused.
fn set_paused(
    draft: &mut Draft<'_>,
    id: SaleId,
    if_version: Option<u64>,
    paused: bool,
) -> Result<Done, Refusal> {
    let mut sale = load_whole(draft, id)?;
    field::version(sale.row, if_version)?;
    require_not_over(&sale, draft.now())?;
    if sale.paused == paused {
        return Ok(done(draft, &sale));
    }
    sale.paused = paused;
    let what = if paused { SaleEvent::Paused } else { SaleEvent::Resumed };
    Ok(store_whole(draft, sale, None, what))
}

/// Ends a sale now, as if `closes_at` were now.
fn close(draft: &mut Draft<'_>, command: &SaleClose) -> Result<Done, Refusal> {
    let mut sale = load_whole(draft, command.id)?;
    field::version(sale.row, command.if_version)?;
    require_not_over(&sale, draft.now())?;
    sale.closes_at = Some(draft.now());
    let sale = end_whole(draft, sale);
    Ok(done(draft, &sale))
}

/// Closes a sale and the sales of its variants, and returns the closed sale. Their leftover units
/// go back to general stock, and their waitlist entries are ended.
pub(super) fn end_whole(draft: &mut Draft<'_>, sale: Sale) -> Sale {
    for own in variant::rows(draft, &sale) {
        end(draft, variant::inheriting(&own, &sale, None));
    }
    end(draft, sale)
}

/// Runs the sale's timer: publishes its opening, or ends it at its closing time.
pub(crate) fn when_due(draft: &mut Draft<'_>, id: SaleId) {
    let Some(mut sale) = draft.get::<Sale>(id).map(|row| (*row).clone()) else { return };
    let opens = !sale.opened && sale.has_begun(draft.now());
    if opens {
        sale.opened = true;
        draw::follow(draft, &sale);
        publish(draft, &sale, SaleEvent::Opened);
    }
    if sale.is_over(draft.now()) {
        end(draft, sale);
    } else {
        let due_at = sale.next_timer();
        if opens {
            draft.put(Sale { due_at, ..sale });
        } else {
            set_timer(draft, sale, due_at);
        }
    }
}

fn end(draft: &mut Draft<'_>, mut sale: Sale) -> Sale {
    let was_closed = sale.closed;
    sale.closed = true;
    let pool = pool_of(draft, PoolId::Sale(sale.id));
    units::close(draft, &sale, &pool);
    let is_line_empty = queue::close(draft, PoolId::Sale(sale.id));
    let has_room = draft.changes() < FORGET_CHANGES_MAX;
    let is_forgotten = person::forget(draft, sale.id, has_room);
    sale.due_at = if !is_line_empty || !is_forgotten { Some(draft.now()) } else { None };
    let sale = (*draft.put(sale)).clone();
    if !was_closed {
        supply::discard(draft, &sale);
        return_leftover(draft, &sale, None);
        if sale.extra.is_draft {
            draft_variants::discard(draft, sale.product);
        }
        publish(draft, &sale, SaleEvent::Closed);
    }
    sale
}

/// Refuses with `sale_closed` if the sale was closed, or has reached its closing time.
pub(crate) fn require_not_over(sale: &Sale, now: Millis) -> Result<(), Refusal> {
    if sale.is_over(now) {
        return Err(Refusal::SaleClosed { closes_at: sale.closes_at });
    }
    Ok(())
}

pub(super) fn require_currency(price: Money, kept: Money) -> Result<(), Refusal> {
    field::require(price.currency == kept.currency, "/price/currency", "invalid")
}

fn is_window(opens_at: Millis, closes_at: Option<Millis>) -> bool {
    closes_at.is_none_or(|end| opens_at < end && end.is_valid())
}

/// Refuses a new sale whose closing time has passed, or whose opening is so far in the past or
/// future that it is most likely a typo.
fn require_likely(command: &SaleCreate, now: Millis) -> Result<(), Refusal> {
    let is_over = command.closes_at.is_some_and(|end| end <= now);
    field::require(!is_over, "/closes_at", NEEDS_ALLOW_PAST)?;
    let likely = now.plus(OPENED_AGO_MAX_MS.saturating_neg())..=now.plus(OPENS_AHEAD_MAX_MS);
    field::require(likely.contains(&command.opens_at), "/opens_at", NEEDS_ALLOW_PAST)
}

fn check_admission(
    errors: Errors,
    per_second: Option<u32>,
    draw: Option<&DrawPlan>,
    opens_at: Option<Millis>,
) -> Errors {
    let mut errors = errors.range("/admit_per_second", per_second, ADMIT_PER_SECOND);
    let Some(plan) = draw else { return errors };
    if let Randomness::Beacon(chain) = &plan.randomness {
        let fits = chain.public_key.len() <= BEACON_BYTES_MAX && chain.period_seconds > 0;
        errors = errors.require(fits, "/opening/randomness", "invalid");
    }
    let entries = plan.entries_open_at.zip(opens_at);
    let is_earlier = entries.is_none_or(|(from, until)| from.is_valid() && from < until);
    errors.require(is_earlier, "/opening/entries_open_at", "after_opening")
}

fn check_holds(errors: Errors, limit: Option<u32>, pay_within_ms: Option<i64>) -> Errors {
    let errors = errors.range("/per_customer_limit", limit, 1..=LINE_QUANTITY_MAX);
    errors.span("/pay_within_seconds", pay_within_ms, PAY_WITHIN_MS)
}

/// Returns whether a sale needs feature level 2, because its price is 0 or it allows more than a
/// day for payment.
fn needs_level_2(price: Option<Money>, pay_within_ms: Option<i64>) -> bool {
    price.is_some_and(|price| price.amount == 0) || pay_within_ms > Some(LEVEL_1_HOLD_MS)
}
