//! A sale: a limited offer on one product, with its own stock, opening and closing times, and purchase
//! limit.

use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use super::admission::Admission;
use crate::kernel::date::Date;
use crate::kernel::extra::optional_fields;
use crate::kernel::feature::Feature;
use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::row::{IndexKind, IndexRows, LiveRows, Row, TableId, indexes, stamped};
use crate::kernel::value::{Millis, Money, Revision, RowStamp};
use crate::kernel::version::Level;
use crate::product::row::Product;
use crate::seeded::values as seeded;

/// The least time to pay in a draw that has none of its own. Winners may be offline, and half a day
/// gives them time to sleep and read their mail.
const DRAW_PAY_WITHIN_MS: i64 = 12 * 3_600_000;

/// How much of a sale's stock the public sees.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub enum Disclosure {
    /// Buyers see the exact numbers of units.
    #[default]
    Exact,
    /// Buyers see only a rough level of stock: none, low or plenty.
    Bucketed,
    /// Buyers see no numbers, only the sale's phase, such as open or sold out.
    Hidden,
}

/// The phase of a sale; derived, never stored.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Phase {
    /// Over: closed by staff or by time.
    Closed,
    /// The sale's product is discontinued.
    Discontinued,
    /// Stopped by staff for now.
    Paused,
    /// Opens later.
    Scheduled,
    /// Open, but nothing is left.
    SoldOut,
    /// Open.
    Open,
}

/// One sale row.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "four independent facts about one row")]
pub struct Sale {
    /// `sal_...`
    pub id: SaleId,
    /// The product on sale.
    pub product: ProductId,
    /// The sale's title, 1..=100 characters.
    pub title: String,
    /// The first instant at which buyers can order from the sale.
    pub opens_at: Millis,
    /// The first instant at which buyers can no longer order from the sale; `None` keeps it open until
    /// staff close it.
    pub closes_at: Option<Millis>,
    /// Units one customer may hold or own, 1..=100.
    pub per_customer_limit: u32,
    /// How long an order may stay unpaid, in ms; `None` uses the shop's setting.
    pub pay_within_ms: Option<i64>,
    /// Price of one unit, in the product's currency.
    pub price: Money,
    /// What the public sees of the stock.
    pub disclosure: Disclosure,
    /// Stopped by staff for now.
    pub paused: bool,
    /// Whether customers may join a waitlist when it is sold out.
    pub waitlist: bool,
    /// Whether the sale has closed for good. Its leftover units went back to the product's general
    /// stock.
    pub closed: bool,
    /// Whether the event `sale.opened` was published.
    pub opened: bool,
    /// When its next timer is due: to open it, close it, or serve its waitlist.
    pub due_at: Option<Millis>,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
    /// The sale's optional fields.
    pub extra: SaleExtra,
}

optional_fields! {
    /// The optional fields of a sale, from level 2 on.
    pub struct SaleExtra {
        /// For a parent sale: the sale of each variant, in the order in which staff named them.
        pub variants: Vec<SaleId>,
        /// For the sale of a single variant: the parent sale, from which it copies its opening and
        /// closing times, paused state and purchase limit.
        pub parent: Option<SaleId>,
        /// How the sale admits buyers.
        pub admission: Admission,
        /// Whether the sale's price follows the product's price until the sale opens. From feature level
        /// 3 on.
        pub follows_product: bool,
        /// The sale's earlier opening times, oldest first. An opening time is listed only if it was
        /// postponed after somebody had entered the sale's draw.
        pub earlier_openings: Vec<Millis>,
        /// When staff canceled the sale.
        pub called_off_at: Option<Millis>,
        /// The first day of shipping for this sale's orders, which overrides the product's. This field
        /// and the ones after it need at least feature level 6.
        pub ships_from: Option<Date>,
        /// Whether the sale is visible only to staff.
        pub is_draft: bool,
        /// For a draft sale: the number of units to take from the product's general stock when the sale
        /// is published. Until then, buyers can still order those units outside the sale.
        pub units_to_take: u64,
        /// For a draft sale: the number of units that were newly added to stock for it. They are removed
        /// again if the sale is never published.
        pub units_added: u64,
        /// The warnings that were returned when the sale was created. They are stored so that a retry of
        /// the create request gets the same response.
        pub first_warnings: Vec<Warning>,
        /// Where and when the sale's buyers collect an item that is not shipped. Overrides the shop's
        /// pickup instructions. From feature level 7 on.
        pub pickup_instructions: Option<String>,
        /// Whether the sale's times stand still, because it or its product has yet to be
        /// [published](super::publishing). This field and the ones after it need feature level 8.
        pub is_unpublished: bool,
        /// For a draft sale: whether publishing it makes its product sale-only, if staff have said so.
        pub sale_only: Option<bool>,
        /// Buyers who asked to hear of the product's next sale before this log index were told of this
        /// one.
        pub told_until: Option<Revision>,
        /// If the sale has taken leftovers of a pre-order from general stock: their day.
        pub stock_day: Option<Date>,
    }
}

/// Something about a sale that its seller has probably not intended. Only those in
/// [`Warning::CURRENT`] are shown. Sales from before feature level 8 have also stored the others.
#[derive(IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Warning {
    /// The winners of the sale's draw have less than an hour to pay.
    DrawPayTime,
    /// Buyers are offered a bank transfer, but have less than a day to pay.
    TransferTime,
    /// Anybody can buy the same product outside the sale, from the product's general stock.
    GeneralStock,
    /// Another public sale of the same product offers units at the same time.
    OtherSale,
    /// One of the sale's variants has no units.
    VariantWithoutUnits,
    /// The sale has no units at all.
    NoUnits,
    /// The sale's draw took place as soon as the sale was created, so nobody could enter.
    DrawWithoutEntries,
    /// The first day of shipping that is set on the sale was already past when the sale was created.
    ShipsFromPast,
    /// The sale has no first day of shipping, although its product's previous sale is a pre-order that
    /// has not begun to ship.
    LastSalePreOrder,
}

impl Warning {
    /// The warnings that staff are shown.
    pub const CURRENT: [Self; 4] =
        [Self::OtherSale, Self::VariantWithoutUnits, Self::NoUnits, Self::ShipsFromPast];

    /// Returns the string that stands for this warning in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// Returns the first day of shipping of a pre-order. In a sale, that is the sale's own day, or else its
/// product's. Outside a sale, it is the later of the product's day and that of its general stock.
pub fn ships_from(product: &Product, sale: Option<&Sale>) -> Option<Date> {
    match sale {
        Some(sale) => sale.extra.ships_from.or(product.extra.ships_from),
        None => product.extra.ships_from.max(product.extra.stock_ships_from),
    }
}

/// Returns the time to pay in a sale that has none of its own, given the shop's time.
pub fn default_pay_within_ms(is_draw: bool, shop_ms: i64, level: Level) -> i64 {
    if is_draw && level.has(Feature::DropDefaults) {
        shop_ms.max(DRAW_PAY_WITHIN_MS)
    } else {
        shop_ms
    }
}

/// Returns how long an order from `sale`, or from general stock, may stay unpaid.
pub fn pay_within_ms(sale: Option<&Sale>, shop_ms: i64, level: Level) -> i64 {
    let is_draw = sale.is_some_and(|it| it.extra.admission.draw.is_some());
    let own = sale.and_then(|it| it.pay_within_ms);
    own.unwrap_or_else(|| default_pay_within_ms(is_draw, shop_ms, level))
}

impl Sale {
    /// Returns whether this sale groups the sales of several variants. If so, it has no stock of its
    /// own.
    pub const fn is_parent(&self) -> bool {
        !self.extra.variants.is_empty()
    }

    /// Returns the id of the sale that the per-customer limit applies to: the parent sale if there is
    /// one, and otherwise this sale.
    pub fn whole(&self) -> SaleId {
        seeded::parent_sale(self.extra.parent).unwrap_or(self.id)
    }

    /// Returns the ids of the sales that hold this sale's stock and waitlists: its variants, or the
    /// sale itself.
    pub fn sales_with_stock(&self) -> impl Iterator<Item = SaleId> {
        self.extra.variants.iter().copied().chain((!self.is_parent()).then_some(self.id))
    }

    /// Returns whether the sale has reached its opening time at `now`.
    pub fn has_begun(&self, now: Millis) -> bool {
        !self.extra.is_unpublished && self.opens_at <= now
    }

    /// Returns whether the sale has a draw whose entries have opened at `now`.
    pub fn has_opened_entries(&self, now: Millis) -> bool {
        let plan = self.extra.admission.draw.as_ref().filter(|_| !self.extra.is_unpublished);
        plan.is_some_and(|it| it.entries_open_at.is_none_or(|from| from <= now))
    }

    /// Returns whether the sale was closed, or has reached its closing time at `now`.
    pub fn is_over(&self, now: Millis) -> bool {
        self.closed || (!self.extra.is_unpublished && self.closes_at.is_some_and(|end| end <= now))
    }

    /// Checks whether the sale's price still follows its product's price.
    pub fn takes_new_price(&self, now: Millis) -> bool {
        self.extra.follows_product && !self.closed && !self.has_begun(now)
    }

    /// Returns when the sale's own next timer is due: its opening, then its closing. Returns `None`
    /// if the sale is closed or unpublished, or is open without a closing time.
    pub(crate) fn next_timer(&self) -> Option<Millis> {
        if self.closed || self.extra.is_unpublished {
            None
        } else if self.opened {
            self.closes_at
        } else {
            Some(self.closes_at.map_or(self.opens_at, |end| end.min(self.opens_at)))
        }
    }

    /// Returns the sale's phase at `now`, which is the first that applies of: closed, discontinued,
    /// paused, scheduled, sold out, open.
    pub fn phase(&self, discontinued: bool, available: u64, now: Millis) -> Phase {
        if self.is_over(now) {
            Phase::Closed
        } else if discontinued {
            Phase::Discontinued
        } else if self.paused {
            Phase::Paused
        } else if !self.has_begun(now) {
            Phase::Scheduled
        } else if available == 0 {
            Phase::SoldOut
        } else {
            Phase::Open
        }
    }
}

indexes! {
    /// All sales except the child sales of variants, by the log entry that created them.
    SalesByTicket(1020, "sales_by_ticket", IndexKind::Appended { term_bytes: 0 }):
        (Revision, SaleId);
    /// All sales except the child sales of variants, by whether they are closed.
    SalesByClosed(1021, "sales_by_closed", IndexKind::Stored): (bool, Revision, SaleId);
    /// Sales of a product, closed or not.
    SalesByProduct(1022, "sales_by_product", IndexKind::Stored):
        (ProductId, bool, Revision, SaleId);
}

impl Row for Sale {
    const TABLE: TableId = TableId(3);
    const NAME: &'static str = "sales";
    const HOT: bool = true;
    const LIVE: LiveRows = LiveRows::All;
    type Key = SaleId;

    fn key(&self) -> SaleId {
        self.id
    }

    stamped!(row);

    fn index(&self, rows: &mut IndexRows) {
        let ticket = self.row.created.revision;
        if self.extra.parent.is_none() {
            rows.add::<SalesByTicket>((ticket, self.id));
            rows.add::<SalesByClosed>((self.closed, ticket, self.id));
        }
        rows.add::<SalesByProduct>((self.product, self.closed, ticket, self.id));
    }

    fn due_at(&self) -> Option<Millis> {
        self.due_at
    }
}
