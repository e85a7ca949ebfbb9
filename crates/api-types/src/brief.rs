//! A compact summary of a sale, which web pages that are open in a browser use to stay up to date.

use firstcome_domain::product::Product;
use firstcome_domain::sale::Sale;
use firstcome_domain::{Millis, RowSource, View as _};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use xxhash_rust::xxh3::xxh3_64;

use crate::sale::{SaleBody, SaleContext};
use crate::stock::StockBody;
use crate::words::{SaleState, StockLevel};

/// A compact public summary of a sale.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = SaleBrief)]
pub struct SaleBrief {
    /// The sale's `state`, or `called_off`.
    #[schema(example = "sold_out")]
    pub state: String,
    /// A hash that changes whenever the sale's times, prices or terms, its product, or the shop's
    /// profile change. Fetch those again when it does.
    #[schema(example = "5f1c9a7e03b2d648")]
    pub offer_version: String,
    /// The remaining stock of the sale, over all its variants.
    pub left: Option<Left>,
    /// The remaining stock of each variant, in the order of the sale's `variants`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub variants: Vec<Option<Left>>,
    /// The indexes of the variants whose available units are kept for buyers on that variant's waitlist.
    /// A sale without variants uses index 0.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub queued: Vec<usize>,
}

/// The number of available units, or only a rough stock level, depending on what the sale discloses.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[serde(untagged)]
#[schema(as = UnitsLeft)]
pub enum Left {
    Units(u64),
    Level(StockLevel),
}

impl Left {
    /// Returns the remaining units or the stock level, or `None` if the sale discloses neither. A
    /// sold-out or discontinued sale always has 0 units, whatever it discloses.
    fn of(state: &SaleState, stock: &StockBody) -> Option<Self> {
        if matches!(state, SaleState::SoldOut | SaleState::Discontinued) {
            return Some(Self::Units(0));
        }
        let units = stock.numbers.map(|it| Self::Units(it.available));
        units.or_else(|| stock.level.clone().map(Self::Level))
    }
}

impl SaleBrief {
    /// Builds the public summary of a sale, even if its product is still unpublished (a draft). Returns
    /// `None` if the product or another stored record that the summary needs is missing.
    pub fn read(view: &dyn RowSource, sale: &Sale, now: Millis) -> Option<Self> {
        let product = view.get::<Product>(sale.product)?.row.version;
        let shop = (view.shop().row.version, view.settings().pay_within_ms / 1000);
        SaleContext::read(view, sale, now, true, |context| {
            let body = SaleBody::of(&SaleContext { staff: false, ..*context });
            let lines = context.variants.iter().map(|it| it.pool.waiting);
            let lines = lines.chain(context.variants.is_empty().then_some(context.pool.waiting));
            let is_managed = sale.extra.admission.is_managed();
            let queued = lines.enumerate().filter(|(_, waiting)| is_managed && *waiting > 0);
            let is_called_off = body.called_off_at.is_some();
            Self {
                state: if is_called_off { "called_off" } else { body.state.as_str() }.to_owned(),
                offer_version: offer_version(&body, product, shop),
                left: Left::of(&body.state, &body.stock),
                variants: body.variants.iter().map(|it| Left::of(&it.state, &it.stock)).collect(),
                queued: queued.map(|(position, _)| position).collect(),
            }
        })
    }
}

/// Hashes what a sale offers, such as its price, times and limits, so that web pages can detect changes.
/// `product` is the product's version, and `shop` holds the shop profile's version and the default time
/// to pay, in seconds.
///
/// The hash covers whether each variant is discontinued. It leaves out the sale's state, stock,
/// `limit_by`, `follows_product` and reminder counts.
pub fn offer_version(sale: &SaleBody, product: u64, shop: (u64, i64)) -> String {
    let SaleBody {
        title,
        price,
        opens_at,
        closes_at,
        per_customer_limit,
        pay_within_seconds,
        disclosure,
        waitlist,
        opening,
        admit_per_second,
        access,
        variants,
        ships_from,
        pickup_instructions,
        // The ignored fields are listed by name, so that a new field is a compile error until it is
        // hashed or ignored.
        object: _,
        id: _,
        product_id: _,
        follows_product: _,
        called_off_at: _,
        limit_by: _,
        reminders: _,
        reminders_missed: _,
        draft: _,
        sale_only: _,
        opened: _,
        units_to_take: _,
        warnings: _,
        paused: _,
        state: _,
        stock: _,
        parent_id: _,
        version: _,
        created_at: _,
        updated_at: _,
        revision: _,
    } = sale;
    let variants = variants
        .iter()
        .map(|it| (&it.sale_id, &it.options, &it.price, it.state == SaleState::Discontinued));
    let shown = (
        (title, price, variants.collect::<Vec<_>>(), disclosure),
        (opens_at, closes_at, opening, admit_per_second),
        (per_customer_limit, pay_within_seconds, waitlist, access),
        (product, shop),
    );
    let mut bytes = serde_json::to_vec(&shown).unwrap_or_default();
    // Hash `ships_from` only if it is set, so that a sale without it has the same hash as in earlier
    // releases.
    bytes.extend(ships_from.iter().flat_map(|day| day.bytes()));
    bytes.extend(pickup_instructions.iter().flat_map(|text| text.bytes()));
    let never_stocked = sale.variants.iter().filter(|it| it.never_stocked);
    bytes.extend(never_stocked.flat_map(|it| it.sale_id.bytes()));
    format!("{:016x}", xxh3_64(&bytes))
}
