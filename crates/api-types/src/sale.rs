//! Sales.

use std::borrow::Cow;

use firstcome_domain::product::{Product, Variant};
use firstcome_domain::sale::{Disclosure, Phase, Sale, variant};
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_domain::{Millis, RowSource, View as _};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::admission::{Access, Identity, NewOpening, OpeningBody, limit_by_words};
use crate::image::{NewProductImage, ProductImageBody};
use crate::money::MoneyBody;
use crate::patch::{patch, present};
use crate::rfc3339;
use crate::stock::StockBody;
use crate::variant::Options;
use crate::words::{self, disclosure_word, phase_word, pool_text};

/// A sale of a limited number of units of one product.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Sale)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags of the JSON object")]
pub struct SaleBody {
    /// Always `sale`.
    #[schema(example = "sale")]
    pub object: Cow<'static, str>,
    /// `sal_...`
    pub id: String,
    /// `prd_...`
    pub product_id: String,
    pub title: String,
    /// Price of one unit.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub price: MoneyBody,
    /// Whether the sale's price follows its product's price until the sale opens. This is so if the sale
    /// was created without a `price`.
    pub follows_product: bool,
    /// When the sale opens, by the cluster's clock (log time).
    pub opens_at: String,
    /// Whether the sale has opened. It cannot while it or its product is a draft.
    #[serde(default)]
    #[schema(required = true)]
    pub opened: bool,
    /// When the sale closes, by the cluster's clock (log time); `null` if it stays open until staff
    /// close it.
    pub closes_at: Option<String>,
    /// When staff called off the sale.
    pub called_off_at: Option<String>,
    /// The first day of shipping for the sale's orders. `null` means that the product's date applies, if
    /// it has one.
    #[schema(format = Date, example = "2027-03-01")]
    pub ships_from: Option<String>,
    /// Where and when the sale's buyers collect an item that is not shipped. `null` means that the
    /// instructions in the shop's profile apply.
    #[schema(example = "Lagerweg 2, on Saturday from 10 to 4.")]
    pub pickup_instructions: Option<String>,
    /// Whether only staff see the sale, although its product may be public.
    pub draft: bool,
    /// For a draft: whether publishing it makes its product `sale_only`, if staff have said so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sale_only: Option<bool>,
    /// Maximum number of units one customer may hold or own.
    pub per_customer_limit: u32,
    /// How long an order may stay unpaid. `null` uses the shop-wide setting, but at least 12 hours in a
    /// sale with a draw.
    pub pay_within_seconds: Option<i64>,
    /// How much of the stock the public sees.
    pub disclosure: words::Disclosure,
    /// Whether customers may join a waitlist when the sale is sold out.
    pub waitlist: bool,
    pub opening: OpeningBody,
    /// The maximum number of waitlist entries that become orders per second; `null` for no limit.
    pub admit_per_second: Option<u32>,
    /// How buyers are recognised as the same person for the purchase limit; `null` uses the shop-wide
    /// setting.
    pub limit_by: Option<Vec<words::Identity>>,
    /// Who may buy. With `code`, orders and waitlist entries need an `access_code`.
    pub access: words::SaleAccess,
    pub paused: bool,
    pub state: words::SaleState,
    /// The stock. For a sale with variants, this is the sum over all of them.
    pub stock: StockBody,
    /// The sale's variants, if it has any. Orders and waitlist entries use the `sale_id` of one of them.
    pub variants: Vec<SaleVariantBody>,
    /// If this is the sale of one variant: the id of the parent sale, which groups the sales of all
    /// variants. The parent sale sets the opening and closing times and the limit per customer.
    #[schema(example = "sal_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub parent_id: Option<String>,
    /// How many buyers have booked a reminder of the sale, over all its variants. Present only when
    /// staff read it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = 1200)]
    pub reminders: Option<u32>,
    /// How many reminders were due, but could not be mailed before the opening. Shown only to staff.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = 0)]
    pub reminders_missed: Option<u32>,
    /// For an unpublished (draft) sale: how many units it will take from the product's general stock
    /// when it is published, if that many are left. Until then, those units can still be bought outside
    /// the sale. Shown only to staff.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = 0)]
    pub units_to_take: Option<u64>,
    /// Things about the sale that the seller probably did not intend. Present only when it is created,
    /// and when staff read a single sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub warnings: Option<Vec<SaleWarningBody>>,
    /// The sale's version, which is also its `ETag`.
    pub version: u64,
    pub created_at: String,
    pub updated_at: String,
    /// The log entry that last wrote the sale.
    pub revision: u64,
}

/// Something about a sale that its seller has probably not intended.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = SaleWarning)]
pub struct SaleWarningBody {
    pub code: words::SaleWarningCode,
    /// A human-readable explanation of the warning, and what to do about it.
    #[schema(example = "The sale has no units, so nobody can buy. Restock it.")]
    pub detail: String,
}

/// A sale, with all the other data that is needed to build its API response.
#[derive(Clone, Copy)]
pub struct SaleContext<'a> {
    pub sale: &'a Sale,
    pub pool: &'a Pool,
    pub variants: &'a [Variant],
    pub discontinued: bool,
    pub now: Millis,
    /// Whether the response is for staff, who see the exact stock regardless of the sale's `disclosure`.
    pub staff: bool,
}

impl SaleContext<'_> {
    /// Reads a sale's product, stock and variants, and passes them to `show`. Returns `None` if a
    /// row is missing, or if the sale or its product is a draft and `staff` is false.
    pub fn read<R>(
        view: &dyn RowSource,
        sale: &Sale,
        now: Millis,
        staff: bool,
        show: impl FnOnce(&SaleContext<'_>) -> R,
    ) -> Option<R> {
        let product = view
            .get::<Product>(sale.product)
            .filter(|it| staff || !(it.extra.is_draft || sale.extra.is_draft))?;
        let pool = &*view.get(PoolId::Sale(sale.id))?;
        let discontinued = product.discontinued;
        let variants = &variant::all_of(view, sale);
        Some(show(&SaleContext { sale, pool, variants, discontinued, now, staff }))
    }
}

/// Returns a sale's current phase, such as open or sold out, counting the stock of all its
/// variants.
pub fn phase(context: &SaleContext<'_>) -> Phase {
    let of_variants = context.variants.iter().map(Variant::available);
    let available = of_variants.fold(context.pool.balances.available, u64::saturating_add);
    // Never show an unpublished (draft) sale as sold out, because its units may be moved into it only
    // when it is published.
    let available = available.max(context.sale.extra.is_draft.into());
    context.sale.phase(context.discontinued, available, context.now)
}

/// Returns a sale's total stock: exact for staff, and otherwise as detailed as its `disclosure`
/// allows.
pub fn stock(context: &SaleContext<'_>) -> StockBody {
    let disclosure = if context.staff { Disclosure::Exact } else { context.sale.disclosure };
    StockBody::sale(
        &variant::total(context.pool, context.variants),
        disclosure,
        Some(phase(context)),
    )
}

/// One variant in a sale, with its own stock and waitlist.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = SaleVariant)]
pub struct SaleVariantBody {
    /// The id of this variant's sale, to be used in orders and waitlist entries: `sal_...`.
    pub sale_id: String,
    /// `prd_...`
    pub product_id: String,
    #[schema(value_type = BTreeMap<String, String>, example = json!({ "Size": "42" }))]
    pub options: Options,
    #[schema(example = "RUN-42")]
    pub sku: Option<String>,
    /// Price of one unit.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub price: MoneyBody,
    /// Whether the variant's sale price follows its product's price until the sale opens. Shown only to
    /// staff.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub follows_product: Option<bool>,
    pub state: words::SaleState,
    /// The variant's stock, in as much detail as the sale's `disclosure` allows.
    pub stock: StockBody,
    /// `true` if no units were ever allotted to this variant in the sale. Otherwise absent.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub never_stocked: bool,
    /// For an unpublished (draft) sale: how many units of this variant it will take from general stock
    /// when it is published. This is the variant's share of the sale's `units_to_take`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = 0)]
    pub units_to_take: Option<u64>,
    /// The variant's own pictures. Absent if the variant shows its parent product's pictures, and in
    /// responses to requests that create or change the sale.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub images: Vec<ProductImageBody>,
}

impl SaleVariantBody {
    /// Builds the API representation of each variant of a sale, without pictures. The list is empty
    /// for a sale without variants.
    pub fn all_of(parent: &SaleContext<'_>) -> Vec<Self> {
        let show = |variant: &Variant| {
            let pool = &variant.pool;
            let discontinued = variant.discontinued;
            let context = SaleContext { pool, discontinued, variants: &[], ..*parent };
            Self {
                sale_id: pool_text(pool.id),
                product_id: variant.product.to_string(),
                options: variant.options.clone(),
                sku: variant.sku.clone(),
                price: MoneyBody::of(variant.price.amount, variant.price.currency),
                follows_product: None,
                state: phase_word(phase(&context)),
                stock: stock(&context),
                never_stocked: pool.balances.stocked() == 0 && pool.row.updated == pool.row.created,
                units_to_take: None,
                images: Vec::new(),
            }
        };
        parent.variants.iter().map(show).collect()
    }
}

impl SaleBody {
    /// Checks whether this sale keeps its price when the product's price changes, because it has
    /// its own price or has already opened.
    pub fn keeps_its_price(&self) -> bool {
        !self.follows_product || self.opened
    }

    /// Returns the lowest and the highest price that buyers pay in the sale.
    pub fn price_range(&self) -> (&MoneyBody, &MoneyBody) {
        let offered = self.variants.iter().filter(|it| it.state != words::SaleState::Discontinued);
        MoneyBody::range(offered.map(|it| &it.price), &self.price)
    }

    /// Builds the API representation of a sale.
    pub fn of(context: &SaleContext<'_>) -> Self {
        let sale = context.sale;
        let admission = &context.sale.extra.admission;
        Self {
            object: "sale".into(),
            id: sale.id.to_string(),
            product_id: sale.product.to_string(),
            title: sale.title.clone(),
            price: MoneyBody::of(sale.price.amount, sale.price.currency),
            opens_at: rfc3339::format(sale.opens_at),
            opened: sale.opened || (!sale.closed && sale.has_begun(context.now)),
            closes_at: sale.closes_at.map(rfc3339::format),
            follows_product: sale.extra.follows_product,
            called_off_at: sale.extra.called_off_at.map(rfc3339::format),
            ships_from: sale.extra.ships_from.map(rfc3339::format_date),
            pickup_instructions: sale.extra.pickup_instructions.clone(),
            draft: sale.extra.is_draft,
            sale_only: sale.extra.sale_only,
            per_customer_limit: sale.per_customer_limit,
            pay_within_seconds: sale.pay_within_ms.map(|ms| ms / 1000),
            disclosure: disclosure_word(sale.disclosure),
            waitlist: sale.waitlist,
            opening: OpeningBody::of(sale),
            admit_per_second: admission.per_second,
            limit_by: admission.limit_by.map(limit_by_words),
            access: if admission.needs_code { "code" } else { "open" }.into(),
            paused: sale.paused,
            state: phase_word(phase(context)),
            stock: stock(context),
            variants: SaleVariantBody::all_of(context),
            parent_id: sale.extra.parent.map(|id| id.to_string()),
            reminders: None,
            reminders_missed: None,
            units_to_take: None,
            warnings: None,
            version: sale.row.version,
            created_at: rfc3339::format(sale.row.created.now),
            updated_at: rfc3339::format(sale.row.updated.now),
            revision: sale.row.updated.revision.get(),
        }
    }
}

/// A sale of a limited number of units.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags of the JSON object")]
#[schema(example = json!({
    "product_id": "prd_01JD9XK3VQZ6T8M2N4P5R7S9WA", "title": "Spring", "units": 50,
    "opens_at": "2026-01-01T00:00:00Z", "allow_past": true,
}))]
pub struct NewSale {
    /// `prd_...`
    pub product_id: String,
    #[schema(min_length = 1, max_length = 100)]
    pub title: String,
    /// Units to take from the product's available stock. Send either this or `variants`.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 1_000_000_000, nullable = false)]
    pub units: Option<u64>,
    /// For a product with variants: the variants to offer in this sale, each with its number of units.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 100, nullable = false)]
    pub variants: Option<Vec<NewSaleVariant>>,
    /// Price of one unit; default: that of the product, or of each variant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<MoneyBody>,
    /// When the sale opens.
    #[schema(format = DateTime)]
    pub opens_at: String,
    /// When the sale closes. By default, it stays open until staff close it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub closes_at: Option<String>,
    /// Maximum number of units one customer may hold or own, over all variants; default 1.
    #[serde(default = "one")]
    #[schema(minimum = 1, maximum = 100)]
    pub per_customer_limit: u32,
    /// How long an order may stay unpaid: 60 to 1209600 seconds. Defaults to the shop-wide setting,
    /// but to at least 12 hours in a sale with a draw.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 60, maximum = 1_209_600)]
    pub pay_within_seconds: Option<i64>,
    /// How much of the stock the public sees; default `exact`.
    #[serde(default)]
    #[schema(value_type = words::Disclosure)]
    pub disclosure: DisclosureBody,
    /// Whether customers may join a waitlist when the sale is sold out.
    #[serde(default)]
    pub waitlist: bool,
    /// Default: first come, first served.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub opening: Option<NewOpening>,
    /// The maximum number of waitlist entries that become orders per second. By default there is no
    /// limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 100_000)]
    pub admit_per_second: Option<u32>,
    /// How buyers are recognised as the same person for the purchase limit. The account always counts.
    /// Defaults to the shop-wide setting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<words::Identity>>)]
    pub limit_by: Option<Vec<Identity>>,
    /// Who may buy; `open` by default. With `code`, orders and waitlist entries need an `access_code`.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<words::SaleAccess>, nullable = false)]
    pub access: Option<Access>,
    /// The first day of shipping, which makes the sale's orders pre-orders. Defaults to the day of the
    /// general stock that the sale takes, or else the product's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = Date, example = "2027-03-01")]
    pub ships_from: Option<String>,
    /// Where and when buyers collect an item that is not shipped. Defaults to the instructions in the
    /// shop's profile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 1000, example = "Lagerweg 2, on Saturday from 10 to 4.")]
    pub pickup_instructions: Option<String>,
    /// Hides the sale from buyers until you set `draft` to `false`. Until then, the sale has no effect
    /// on what buyers see, and neither opens nor closes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub draft: bool,
    /// Whether publishing the sale makes its product `sale_only`; by default it does. Required if the
    /// product has sold outside a sale, and still does.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sale_only: Option<bool>,
    /// If the product has too few available units, adds the missing ones as new stock. Needs the
    /// permission `stock:adjust`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub restock: bool,
    /// Allows a sale that is already over, or whose `opens_at` is more than a day ago or over five years
    /// ahead. Without it, such times are refused as typos.
    #[serde(default)]
    pub allow_past: bool,
}

/// The units of one variant in a new sale.
#[derive(Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSaleVariant {
    /// `prd_...`: a variant of the sale's product. Send either this or `options`.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub product_id: Option<String>,
    /// The options of the variant. If the product has no such variant, the sale adds it with new units,
    /// which needs the permission `products:write`. A draft's new variants are public only with it.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<BTreeMap<String, String>>, nullable = false, example = json!({ "Size": "42" }))]
    pub options: Option<Options>,
    /// For a variant that the sale adds: its own pictures.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 8)]
    pub images: Vec<NewProductImage>,
    /// Units to take from the variant's available stock.
    #[schema(maximum = 1_000_000_000)]
    pub units: u64,
    /// Price of one unit of this variant; default: the sale's `price`, or else the variant's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<MoneyBody>,
}

/// A variant to add to a sale.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AddedSaleVariant {
    /// `prd_...`: a variant of the sale's product.
    pub product_id: String,
    /// Units to take from the variant's available stock.
    #[schema(maximum = 1_000_000_000)]
    pub units: u64,
    /// Price of one unit. Defaults to the sale's price, or to the variant's price if the sale has
    /// `follows_product`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<MoneyBody>,
}

/// Why a sale is called off.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SaleCancellation {
    /// The reason, which is mailed to the sale's buyers and to the people on its waitlist. It is stored
    /// with the buyers' orders, so do not include personal data.
    #[schema(min_length = 1, max_length = 200, example = "The factory cannot deliver.")]
    pub reason: String,
}

/// How much of the stock the public sees.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DisclosureBody {
    #[default]
    Exact,
    Bucketed,
    Hidden,
}

impl From<DisclosureBody> for Disclosure {
    fn from(body: DisclosureBody) -> Self {
        match body {
            DisclosureBody::Exact => Self::Exact,
            DisclosureBody::Bucketed => Self::Bucketed,
            DisclosureBody::Hidden => Self::Hidden,
        }
    }
}

patch! {
    /// The fields to change; all others keep their values.
    #[derive(Default, Serialize, Deserialize, ToSchema)]
    #[schema(example = json!({ "title": "Summer" }))]
    pub struct SaleChange {
        #[schema(min_length = 1, max_length = 100)]
        pub title: String,
        /// The new price. It can change only before the sale opens, or while the sale is paused. For a
        /// variant's sale within a parent sale, only the price can be changed.
        pub price: MoneyBody,
        /// The new opening time, accepted only before the sale opens. Once somebody has entered the
        /// sale's draw, the opening can only be postponed.
        #[schema(format = DateTime)]
        pub opens_at: String,
        /// The new closing time, which must be in the future. With `null`, the sale stays open until
        /// staff close it.
        #[schema(format = DateTime)]
        pub closes_at: Option<String>,
        /// The new limit per customer. Lowering it does not affect units that buyers already have, and
        /// removes nobody from the waitlist. A waitlist entry for more than the new limit gets only as
        /// many units as the limit allows.
        #[schema(minimum = 1, maximum = 100)]
        pub per_customer_limit: u32,
        /// The new time to pay, for later orders; `null` uses the shop-wide setting.
        #[schema(minimum = 60, maximum = 1_209_600)]
        pub pay_within_seconds: Option<i64>,
        pub disclosure: DisclosureBody as words::Disclosure,
        pub waitlist: bool,
        /// Replaces all `opening` settings, which decide who is served first. Accepted only before the
        /// sale opens, and before anybody has entered its draw.
        pub opening: NewOpening,
        /// The most waitlist entries that become orders per second; `null` for no limit.
        #[schema(minimum = 1, maximum = 100_000)]
        pub admit_per_second: Option<u32>,
        /// How buyers are recognised as the same person, for later orders and waitlist entries; `null`
        /// uses the shop-wide setting.
        pub limit_by: Option<Vec<Identity>> as Option<Vec<words::Identity>>,
        /// Who may buy. Applies only to later orders and waitlist entries.
        pub access: Access as words::SaleAccess,
        /// The new first day of shipping for this sale's unshipped orders, whose buyers get a mail;
        /// `null` uses the product's date. It can change even once the sale is closed.
        #[schema(format = Date, example = "2027-03-01")]
        pub ships_from: Option<String>,
        /// The new pick-up instructions, also for open orders, whose buyers get a mail; `null` uses those
        /// in the shop's profile. They can change even once the sale is closed.
        #[schema(min_length = 1, max_length = 1000, example = "Lagerweg 2, on Saturday from 10 to 4.")]
        pub pickup_instructions: Option<String>,
        /// `false` publishes a draft. A published sale cannot become a draft again.
        pub draft: bool,
        /// For a draft: whether publishing it makes its product `sale_only`; by default it does.
        pub sale_only: bool,
    }
}

/// A request to move units between a sale and its product's general stock.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AllotmentChange {
    /// Units to move into the sale; negative to return them to the product. Not 0.
    #[schema(minimum = -1_000_000_000, maximum = 1_000_000_000)]
    pub delta: i64,
    /// Where the units for the sale come from; default `general`.
    #[serde(default)]
    pub from: AllotFrom,
    /// The reason, recorded in the ledger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200)]
    pub reason: Option<String>,
}

/// A request to move units between a product's general stock and one of its sales.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ProductAllotment {
    /// `sal_...`: a sale of this product.
    pub sale_id: String,
    /// Units to move into general stock; negative to move them into the sale. Not 0.
    #[schema(minimum = -1_000_000_000, maximum = 1_000_000_000)]
    pub delta: i64,
    /// The reason, recorded in the ledger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200)]
    pub reason: Option<String>,
}

/// Where the units for a sale come from.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AllotFrom {
    /// The product's available stock.
    #[default]
    General,
    /// New units, which are first added to the product's stock and then moved to the sale.
    New,
}

const fn one() -> u32 {
    1
}

/// The current public state of a sale, as its event stream sends it.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = SaleNews)]
pub struct SaleUpdate {
    /// `sal_...`
    pub sale_id: String,
    pub state: words::SaleState,
    /// When the sale opens. Staff may still postpone it.
    pub opens_at: String,
    /// The price of one unit. Staff may still correct it.
    #[serde(default)]
    pub price: Option<MoneyBody>,
    /// The stock, in as much detail as the sale's `disclosure` allows.
    pub stock: StockBody,
    /// The variants, if the sale has any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub variants: Vec<SaleVariantBody>,
}
