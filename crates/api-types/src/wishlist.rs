//! Items of a wishlist.

use std::borrow::Cow;

use firstcome_domain::Millis;
use firstcome_domain::wishlist::Wish;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::address::DeliveryAddress;
use crate::money::MoneyBody;
use crate::rfc3339;
use crate::sale::{SaleContext, phase, stock};
use crate::stock::StockBody;
use crate::variant::Options;
use crate::words::{self, phase_word, pool_text, status_word};

/// A sale or product on a wishlist, with its current price. Being on a wishlist reserves no units.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = WishlistItem)]
pub struct WishBody {
    /// Always `wishlist_item`.
    #[schema(example = "wishlist_item")]
    pub object: Cow<'static, str>,
    /// `sal_...` or `prd_...`
    pub target_id: String,
    /// `sal_...`; absent for general stock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sale_id: Option<String>,
    /// `prd_...`
    pub product_id: String,
    /// The product's name.
    #[schema(example = "Lamp")]
    pub name: String,
    /// The variant's options, such as its size. Empty for other products.
    #[schema(value_type = BTreeMap<String, String>, example = json!({ "Size": "42" }))]
    pub options: Options,
    /// The sale's title; absent for general stock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    pub quantity: u32,
    /// Price of one unit, now.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub unit_price: MoneyBody,
    /// The state of the sale; `available`, `out_of_stock` or `discontinued` for general stock.
    pub state: words::WishlistItemState,
    pub stock: StockBody,
    /// The item's version, which rises with each change.
    pub version: u64,
    pub created_at: String,
    pub updated_at: String,
    /// The log entry that last set the quantity.
    pub revision: u64,
}

impl WishBody {
    /// Builds the API representation of a wishlist item. A sale may hide its exact stock, but not
    /// from `staff`.
    pub fn of(wish: &Wish, now: Millis, staff: bool) -> Self {
        let Wish { item, pool, discontinued, .. } = wish;
        let sale = wish.sale.as_ref().map(|sale| SaleContext {
            sale,
            pool,
            variants: &[],
            discontinued: *discontinued,
            now,
            staff,
        });
        let sale_row = wish.sale.as_ref();
        Self {
            object: "wishlist_item".into(),
            target_id: pool_text(item.target),
            sale_id: sale_row.map(|sale| sale.id.to_string()),
            product_id: wish.product.to_string(),
            name: wish.name.clone(),
            options: wish.options.clone(),
            title: sale_row.map(|sale| sale.title.clone()),
            quantity: item.quantity,
            unit_price: MoneyBody::of(wish.unit_price.amount, wish.unit_price.currency),
            state: sale.as_ref().map_or_else(
                || status_word(*discontinued, pool).as_str().into(),
                |sale| phase_word(phase(sale)).as_str().into(),
            ),
            stock: sale.as_ref().map_or_else(|| StockBody::exact(pool), stock),
            version: item.row.version,
            created_at: rfc3339::format(item.row.created.now),
            updated_at: rfc3339::format(item.row.updated.now),
            revision: item.row.updated.revision.get(),
        }
    }
}

/// The quantity to set for a wishlist item.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewQuantity {
    /// The number of units. If the item is already on the wishlist, this replaces its quantity.
    #[schema(minimum = 1, maximum = 100)]
    pub quantity: u32,
}

/// A request to order everything on the wishlist, with the delivery address.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "address_id": "adr_01JD9XK3VQZ6T8M2N4P5R7S9WA" }))]
pub struct NewWishlistOrder {
    /// A saved address, instead of `address`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address_id: Option<String>,
    /// Required unless every product has `no_shipping`, or with `address_later`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<DeliveryAddress>,
    /// Holds the units without an address. The address must be added before paying.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub address_later: bool,
    /// Places the order as a non-binding reservation. It becomes binding once the buyer pays or commits
    /// to it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reserve: bool,
    /// Places the order as a reservation with a short deadline, so it implies `reserve`. The order
    /// expires after the time in the setting `commit_within_seconds`, unless the buyer commits to it
    /// before then.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub short_hold: bool,
    /// The total the buyer saw. If it differs, the order is refused with `price_changed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total: Option<MoneyBody>,
    /// For a sale with `access: code`. Case, blanks and dashes do not matter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "7K3M-Q9XD-2HRT-B8WN")]
    pub access_code: Option<String>,
}
