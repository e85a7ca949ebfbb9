//! Products.

use std::borrow::Cow;
use std::collections::BTreeMap;

use firstcome_domain::product::command::PriceScope;
use firstcome_domain::product::{Product, Variant};
use firstcome_domain::sale::ships_from;
use firstcome_domain::stock::Pool;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub use crate::image::{NewProductImage, ProductImageBody};
use crate::money::MoneyBody;
use crate::patch::{patch, present};
use crate::sale::SaleBody;
use crate::stock::StockBody;
use crate::variant::{Options, ProductVariantBody};
use crate::words::{self, status_word};
use crate::{image, rfc3339};

/// A product with its price and general stock.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Product)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags of the JSON object")]
pub struct ProductBody {
    /// Always `product`.
    #[schema(example = "product")]
    pub object: Cow<'static, str>,
    /// `prd_...`
    pub id: String,
    #[schema(example = "Lamp")]
    pub name: String,
    /// Markdown.
    pub description: Option<String>,
    /// The `url` of the first of `images`, or else the image URL that staff entered.
    pub image_url: Option<String>,
    /// The product's uploaded pictures, in order. A variant that has no pictures of its own shows those
    /// of its parent product.
    pub images: Vec<ProductImageBody>,
    /// Present if the product is a variant with its own `images`, instead of its parent's.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_own_images: bool,
    /// The shop's own code for the product (stock keeping unit).
    #[schema(example = "RUN-42")]
    pub sku: Option<String>,
    /// Whether only staff see the product and its sales.
    pub draft: bool,
    /// Whether the product can be ordered only in a sale.
    pub sale_only: bool,
    /// The tax rate that the price includes: 1900 is 19 %. `null` means that the shop's rate applies.
    pub tax_basis_points: Option<u16>,
    /// For a variant: the id of its parent product, `prd_...`
    #[schema(example = "prd_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub parent_id: Option<String>,
    /// For a variant: the options that distinguish it, such as its size.
    #[schema(value_type = BTreeMap<String, String>, example = json!({ "Size": "42" }))]
    pub options: Options,
    /// The product's variants, oldest first. A product with variants has no stock of its own, and is
    /// `available` while any variant is.
    pub variants: Vec<ProductVariantBody>,
    /// Whether the product can be ordered without a delivery address.
    pub no_shipping: bool,
    /// Whether buyers may return the product.
    pub returnable: bool,
    /// For a pre-order: the first day of shipping of orders outside a sale. General stock gets such a
    /// day when a pre-order returns units to it.
    #[schema(format = Date, example = "2027-03-01")]
    pub ships_from: Option<String>,
    /// Present only if general stock has such a day: the day that staff have set on the product, which
    /// is the default for its sales.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = Date, example = "2027-02-01")]
    pub own_ships_from: Option<Option<String>>,
    /// The time from which buyers can no longer cancel a paid order.
    #[schema(format = DateTime, example = "2027-03-01T00:00:00.000Z")]
    pub cancel_until: Option<String>,
    /// Price of one unit.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub price: MoneyBody,
    pub status: words::Availability,
    /// Whether customers may join a waitlist when the product is sold out.
    pub waitlist: bool,
    pub stock: StockBody,
    /// The product's open and upcoming sales. Present only when a single product is read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sales: Option<Vec<SaleBody>>,
    /// The product's most recently created sale that is not a draft, even if it is closed. Present only
    /// when staff read a single product.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "sal_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub last_sale_id: Option<String>,
    /// How many buyers have asked to be notified of the product's next sale. Present only when staff
    /// read a single product.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = 120)]
    pub next_drop_requests: Option<u32>,
    /// The product's version, which is also its `ETag`.
    pub version: u64,
    pub created_at: String,
    pub updated_at: String,
    /// The log entry that last wrote the product.
    pub revision: u64,
}

/// Returns whether a product is discontinued, out of stock or available. A product with variants is
/// in stock while any variant is.
pub fn status_of(product: &Product, pool: &Pool, variants: &[Variant]) -> words::Availability {
    let stocked = variants.iter().find(|variant| variant.available() > 0);
    status_word(product.discontinued, stocked.map_or(pool, |variant| &variant.pool))
}

/// Returns the URL of a product's first uploaded picture, or else its `image_url`, if it has one.
pub fn image_url(product: &Product) -> Option<String> {
    let uploaded = product.extra.images.first().map(|first| image::path(first.id));
    uploaded.or_else(|| product.image_url.clone())
}

impl ProductBody {
    /// Builds the API representation of a product with its stock and variants.
    pub fn of(product: &Product, pool: &Pool, variants: &[Variant]) -> Self {
        let extra = &product.extra;
        Self {
            object: "product".into(),
            id: product.id.to_string(),
            name: product.name.clone(),
            description: product.description.clone(),
            image_url: image_url(product),
            images: extra.images.iter().map(ProductImageBody::of).collect(),
            has_own_images: extra.has_own_images,
            sku: extra.sku.clone(),
            draft: extra.is_draft,
            sale_only: extra.is_sale_only,
            tax_basis_points: extra.tax_basis_points,
            parent_id: extra.parent.map(|id| id.to_string()),
            options: extra.options.clone(),
            variants: variants.iter().map(ProductVariantBody::of).collect(),
            no_shipping: product.no_shipping,
            returnable: !product.extra.is_final_sale,
            ships_from: ships_from(product, None).map(rfc3339::format_date),
            own_ships_from: extra
                .stock_ships_from
                .map(|_| extra.ships_from.map(rfc3339::format_date)),
            cancel_until: extra.cancel_until.map(rfc3339::format),
            price: MoneyBody::of(product.price.amount, product.price.currency),
            status: status_of(product, pool, variants),
            waitlist: product.waitlist,
            stock: StockBody::exact(pool),
            sales: None,
            last_sale_id: None,
            next_drop_requests: None,
            version: product.row.version,
            created_at: rfc3339::format(product.row.created.now),
            updated_at: rfc3339::format(product.row.updated.now),
            revision: product.row.updated.revision.get(),
        }
    }

    /// Returns whether anybody can buy the product outside a sale, without a purchase limit. That is so
    /// unless it is sale-only, a draft or discontinued.
    pub fn is_sold_outside_sales(&self) -> bool {
        !self.sale_only && !self.draft && self.status != words::Availability::Discontinued
    }

    /// Returns the first day of shipping for an order of this product from `sale` or from general stock,
    /// if there is one. For the general stock of several variants, that is the latest of their days.
    pub fn ships_from_in<'a>(&'a self, sale: Option<&'a SaleBody>) -> Option<&'a str> {
        let Some(sale) = sale else {
            let of_variants = self.variants.iter().filter_map(|it| it.ships_from.as_deref());
            return of_variants.chain(self.ships_from.as_deref()).max();
        };
        let own = self.own_ships_from.as_ref().unwrap_or(&self.ships_from);
        sale.ships_from.as_deref().or(own.as_deref())
    }

    /// Returns the lowest and the highest price that buyers pay for the product outside a sale.
    pub fn price_range(&self) -> (&MoneyBody, &MoneyBody) {
        let offered =
            self.variants.iter().filter(|it| it.status != words::Availability::Discontinued);
        MoneyBody::range(offered.map(|it| &it.price), &self.price)
    }

    /// Adds the open and upcoming sales.
    #[must_use]
    pub fn with_sales(mut self, sales: Vec<SaleBody>) -> Self {
        self.sales = Some(sales);
        self
    }
}

/// A product and its initial stock. A variant has `parent_id`, `options` and `stock`, may have `sku`,
/// `price` and `images`, and inherits the rest. Any other product needs `name`, `price` and `stock`.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({
    "name": "Lamp", "price": { "amount": 15000, "currency": "KRW" }, "stock": 100,
    "no_shipping": true,
}))]
#[expect(clippy::struct_excessive_bools, reason = "independent flags of the JSON object")]
pub struct NewProduct {
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 100, example = "Lamp", nullable = false)]
    pub name: Option<String>,
    /// Markdown. Raw HTML is shown as text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 5000)]
    pub description: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 500)]
    pub image_url: Option<String>,
    /// Whether the product can be ordered without a delivery address.
    #[serde(default)]
    pub no_shipping: bool,
    /// Whether buyers may return the product. By default they may.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub returnable: Option<bool>,
    /// For a pre-order: the first day of shipping. Orders are never marked as shipped automatically
    /// before that day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = Date, example = "2027-03-01")]
    pub ships_from: Option<String>,
    /// The time from which buyers can no longer cancel a paid order. By default they can cancel until it
    /// is shipped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, example = "2027-03-01T00:00:00Z")]
    pub cancel_until: Option<String>,
    /// The price of one unit, including tax. A variant without a price has that of its parent.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub price: Option<MoneyBody>,
    /// Initial stock, in units; 0 for a product that will have variants.
    #[schema(maximum = 1_000_000_000)]
    pub stock: u64,
    /// Whether customers may join a waitlist when the product is sold out.
    #[serde(default)]
    pub waitlist: bool,
    /// The shop's own code for the product (stock keeping unit). It must be unique.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 64, example = "RUN-42")]
    pub sku: Option<String>,
    /// Whether only staff see the product and its sales.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub draft: bool,
    /// Whether the product can be ordered only in a sale.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sale_only: bool,
    /// Uploaded pictures, in order. A variant can have its own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 8)]
    pub images: Vec<NewProductImage>,
    /// The product's tax rate in basis points, which overrides the shop's: 1900 is 19 %.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 10_000)]
    pub tax_basis_points: Option<u16>,
    /// Creates a variant of the product with this id. A product can have up to 100 variants.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "prd_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub parent_id: Option<String>,
    /// For a variant: the 1 to 3 options that distinguish it, such as its size. Names and values have 1
    /// to 50 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<BTreeMap<String, String>>, example = json!({ "Size": "42" }))]
    pub options: Option<Options>,
}

patch! {
    /// The fields to change; all others keep their values. A variant has only `sku`, `options`, `price`,
    /// `images` and `status` of its own.
    #[derive(Default, Serialize, Deserialize, ToSchema)]
    #[schema(example = json!({ "price": { "amount": 12000, "currency": "KRW" } }))]
    pub struct ProductChange {
        #[schema(min_length = 1, max_length = 100, example = "Lamp")]
        pub name: String,
        /// `null` removes the description.
        #[schema(max_length = 5000)]
        pub description: Option<String>,
        /// `null` removes the image URL.
        #[schema(max_length = 500)]
        pub image_url: Option<String>,
        pub no_shipping: bool,
        /// Whether buyers may return the product. Existing orders keep the terms that they were placed
        /// with.
        pub returnable: bool,
        /// The new first day of shipping; `null` removes it. It also applies to unshipped orders, whose
        /// buyers get a mail, and replaces the day that a pre-order gave to general stock.
        #[schema(format = Date, example = "2027-03-01")]
        pub ships_from: Option<String>,
        /// The deadline for buyers to cancel a paid order. Existing orders keep theirs. `null` removes it.
        #[schema(format = DateTime, example = "2027-03-01T00:00:00Z")]
        pub cancel_until: Option<String>,
        /// The new price, in the product's currency. It also applies to sales with `follows_product`
        /// that have not opened yet.
        pub price: MoneyBody,
        /// What else the new `price` applies to. Required if the price would reach no buyer, or not
        /// those of an open sale.
        pub price_applies_to: PriceAppliesTo,
        pub waitlist: bool,
        /// `null` removes the SKU.
        #[schema(max_length = 64, example = "RUN-42")]
        pub sku: Option<String>,
        pub draft: bool,
        pub sale_only: bool,
        /// The complete new list of the product's pictures, in order. An empty list makes a variant show
        /// its parent product's pictures again.
        #[schema(max_items = 8)]
        pub images: Vec<NewProductImage>,
        /// The new tax rate; `null` uses the shop's rate. Existing orders keep their rate.
        #[schema(maximum = 10_000)]
        pub tax_basis_points: Option<u16>,
        /// For a variant: the complete set of its options.
        #[schema(example = json!({ "Size": "42" }))]
        pub options: BTreeMap<String, String>,
        /// For a parent product: the ids of all its variants, in the order in which buyers see them.
        #[schema(max_items = 100, example = json!(["prd_01JD9XK3VQZ6T8M2N4P5R7S9WA"]))]
        pub variants: Vec<String>,
        /// Discontinues the product, or makes it available again. A request with this field must have no
        /// other.
        pub status: ProductStatus,
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ProductStatus {
    Available,
    Discontinued,
}

/// What a new price applies to. `product`: only what follows the product's price. `variants`: also the
/// variants that have their own. `sales`: also the sales that are not over, even open ones. `all`: both.
/// `sales` and `all` need the permission `sales:write`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PriceAppliesTo {
    Product,
    Variants,
    Sales,
    All,
}

impl PriceAppliesTo {
    /// Each choice with its word in the API.
    pub const WORDS: [(&str, Self); 4] = [
        ("product", Self::Product),
        ("variants", Self::Variants),
        ("sales", Self::Sales),
        ("all", Self::All),
    ];
}

impl From<PriceAppliesTo> for PriceScope {
    fn from(choice: PriceAppliesTo) -> Self {
        Self {
            variants: matches!(choice, PriceAppliesTo::Variants | PriceAppliesTo::All),
            sales: matches!(choice, PriceAppliesTo::Sales | PriceAppliesTo::All),
        }
    }
}
