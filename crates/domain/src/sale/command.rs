//! Commands about sales.

use serde::{Deserialize, Serialize};

use super::admission::{Admission, AdmissionChanges};
use super::row::Disclosure;
use crate::kernel::date::Date;
use crate::kernel::extra::optional_fields;
use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::value::{Millis, Money};
use crate::kernel::version::Versioned;
use crate::product::row::{Options, ProductImage};

/// The error code for a sale's opening or closing time that is accepted only with `allow_past`.
pub const NEEDS_ALLOW_PAST: &str = "needs_allow_past";

/// `POST /v1/admin/sales`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SaleCreate {
    /// Fresh id.
    pub id: SaleId,
    /// The product on sale.
    pub product: ProductId,
    /// The sale's title, 1..=100 characters.
    pub title: String,
    /// The units to give the sale, 0..=10^9.
    pub units: u64,
    /// The price of one unit; `None` uses the product's price.
    pub price: Option<Money>,
    /// When it opens.
    pub opens_at: Millis,
    /// When the sale closes. It must be later than `opens_at`.
    pub closes_at: Option<Millis>,
    /// The most units that one customer may buy, 1..=100.
    pub per_customer_limit: u32,
    /// How long an order may stay unpaid, 1 min..=14 days; `None` uses the shop's setting.
    pub pay_within_ms: Option<i64>,
    /// What the public sees of the stock.
    pub disclosure: Disclosure,
    /// Whether customers may join a waitlist.
    pub waitlist: bool,
    /// Whether staff confirm an opening or closing time that looks like a typo.
    pub allow_past: bool,
    /// For a parent product, in place of `units`: the units of each variant. From level 2 on.
    pub variants: Vec<(ProductId, u64)>,
    /// How the sale admits buyers.
    pub admission: Admission,
    /// The new sale's optional fields.
    #[serde(skip)]
    pub extra: SaleCreateExtra,
}

optional_fields! {
    /// The optional fields of a [`SaleCreate`].
    pub struct SaleCreateExtra {
        /// The first day of shipping for the sale's orders, which overrides that of the product.
        #[since(NextDrop)]
        pub ships_from: Option<Date>,
        /// Whether only staff see the sale until it is published.
        #[since(NextDrop)]
        pub is_draft: bool,
        /// Whether to add new units if the product's available stock is too low for the sale.
        #[since(NextDrop)]
        pub restocks: bool,
        /// The sale's own pick-up instructions, 1..=1,000 characters.
        #[since(KeptPickUps)]
        pub pickup_instructions: Option<String>,
        /// The variants that have a price of their own.
        #[since(RepeatedDrops)]
        pub variant_prices: Vec<(ProductId, Money)>,
        /// Whether publishing the sale makes its product sale-only; `None` leaves that to the default.
        #[since(DropDefaults)]
        pub sale_only: Option<bool>,
        /// Those of `variants` that the product does not have yet.
        #[since(Unpublished)]
        pub new_variants: Vec<NewVariant>,
    }
}

/// A variant that a new sale adds to its product.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NewVariant {
    /// Fresh id.
    pub id: ProductId,
    /// The variant's 1..=3 options, such as size and colour.
    pub options: Options,
    /// The variant's own pictures.
    pub images: Vec<ProductImage>,
}

/// `PATCH /v1/admin/sales/{id}`; `None` leaves a field as it is.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SaleUpdate {
    /// Which sale.
    pub id: SaleId,
    /// The version the editor saw.
    pub if_version: u64,
    /// New title.
    pub title: Option<String>,
    /// The new price. It can be changed only before the sale opens, or while the sale is paused.
    pub price: Option<Money>,
    /// The new opening time. It can be changed only before the sale opens.
    pub opens_at: Option<Millis>,
    /// The new closing time, which must be in the future. `Some(None)` keeps the sale open until staff
    /// close it.
    pub closes_at: Option<Option<Millis>>,
    /// The new purchase limit per customer. Lowering it takes no units away from anybody.
    pub per_customer_limit: Option<u32>,
    /// New time to pay; `Some(None)` uses the shop's setting.
    pub pay_within_ms: Option<Option<i64>>,
    /// What the public sees of the stock.
    pub disclosure: Option<Disclosure>,
    /// Whether customers may join a waitlist.
    pub waitlist: Option<bool>,
    /// Changes to how the sale admits buyers. From feature level 2 on.
    pub admission: AdmissionChanges,
    /// The command's optional fields.
    #[serde(skip)]
    pub extra: SaleUpdateExtra,
}

optional_fields! {
    /// The optional fields of a [`SaleUpdate`].
    pub struct SaleUpdateExtra {
        /// The new first day of shipping. `Some(None)` uses the product's. It can be changed even after
        /// the sale has closed.
        #[since(NextDrop)]
        pub ships_from: Option<Option<Date>>,
        /// `Some(false)` publishes a draft. A published sale cannot become a draft again.
        #[since(NextDrop)]
        pub is_draft: Option<bool>,
        /// New pick-up instructions; `Some(None)` uses the shop's. From feature level 8 on, open orders
        /// get them too, even after the sale has closed.
        #[since(KeptPickUps)]
        pub pickup_instructions: Option<Option<String>>,
        /// For a draft: whether publishing it makes its product sale-only.
        #[since(DropDefaults)]
        pub sale_only: Option<bool>,
    }
}

/// Where a sale's units come from or go to.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Allotment {
    /// Units move from the product's available stock to the sale.
    UpFromGeneral,
    /// Newly added units, which are recorded in the product's ledger and then moved to the sale.
    UpFromNew,
    /// Available units move from the sale back to the product's general stock.
    Down,
}

/// `POST /v1/admin/sales/{id}/allotments`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SaleAllot {
    /// Which sale.
    pub id: SaleId,
    /// Where the sale's units come from or go to.
    pub allotment: Allotment,
    /// Units, 1..=10^9.
    pub quantity: u64,
    /// The note that staff wrote about this allotment of units to the sale.
    pub note: Option<String>,
}

/// `POST /v1/admin/sales/{id}/pauses`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SalePause {
    /// Which sale.
    pub id: SaleId,
    /// The version that the editor saw, if the request includes one.
    pub if_version: Option<u64>,
}

/// `POST /v1/admin/sales/{id}/resumptions`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SaleResume {
    /// Which sale.
    pub id: SaleId,
    /// The version that the editor saw, if the request includes one.
    pub if_version: Option<u64>,
}

/// `POST /v1/admin/sales/{id}/closures`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SaleClose {
    /// Which sale.
    pub id: SaleId,
    /// The version that the editor saw, if the request includes one.
    pub if_version: Option<u64>,
}

/// `POST /v1/admin/sales/{id}/variants`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SaleVariantAdd {
    /// The sale to add the variant to. It must not be a variant's sale.
    pub id: SaleId,
    /// The variant to add, which must be a variant of the sale's product.
    pub product: ProductId,
    /// The units to give the variant's sale, 0..=10^9.
    pub units: u64,
    /// Price of one unit; `None` prices it the same way as the other variants.
    pub price: Option<Money>,
}

/// `POST /v1/admin/sales/{id}/cancellations`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SaleCallOff {
    /// The sale to call off. It must not be a variant's sale.
    pub id: SaleId,
    /// The reason given to its customers, 1..=200 characters.
    pub reason: String,
}

impl Versioned for SaleVariantAdd {}
impl Versioned for SaleCallOff {}
impl Versioned for SaleAllot {}
impl Versioned for SalePause {}
impl Versioned for SaleResume {}
impl Versioned for SaleClose {}
