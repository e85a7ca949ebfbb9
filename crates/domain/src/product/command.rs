//! Commands about products.

use serde::{Deserialize, Serialize};

use super::row::{Options, Product, ProductExtra, ProductImage};
use crate::field::set;
use crate::kernel::date::Date;
use crate::kernel::extra::optional_fields;
use crate::kernel::feature::Feature;
use crate::kernel::id::ProductId;
use crate::kernel::value::{Millis, Money};
use crate::kernel::version::{Level, Versioned};

/// `POST /v1/admin/products`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProductCreate {
    /// Fresh id.
    pub id: ProductId,
    /// The product's name, 1..=100 characters.
    pub name: String,
    /// The product's description, 1..=5000 characters.
    pub description: Option<String>,
    /// The URL of the product's picture, 1..=500 characters.
    pub image_url: Option<String>,
    /// Whether the product is not shipped, so that its orders need no address.
    pub no_shipping: bool,
    /// Price of one unit.
    pub price: Money,
    /// Initial stock, 0..=10^9.
    pub stock: u64,
    /// Whether customers may join a waitlist.
    pub waitlist: bool,
    /// The product's optional fields, except those that link parent products and variants.
    pub extra: ProductExtra,
}

/// `PATCH /v1/admin/products/{id}`; `None` leaves a field as it is.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProductUpdate {
    /// Which product.
    pub id: ProductId,
    /// The version the editor saw.
    pub if_version: u64,
    /// New name.
    pub name: Option<String>,
    /// New description; `Some(None)` removes it.
    pub description: Option<Option<String>>,
    /// New image; `Some(None)` removes it.
    pub image_url: Option<Option<String>>,
    /// Whether the product is not shipped, so that its orders need no address.
    pub no_shipping: Option<bool>,
    /// New price, same currency.
    pub price: Option<Money>,
    /// Whether customers may join a waitlist.
    pub waitlist: Option<bool>,
    /// Changes to the product's optional fields.
    pub extra: ProductChanges,
}

optional_fields! {
    /// Changes to a product's optional fields ([`ProductExtra`]), from feature level 2 on.
    pub struct ProductChanges {
        /// Whether the product is excluded from returns.
        pub is_final_sale: Option<bool>,
        /// New first day of shipping; `Some(None)` removes it.
        pub ships_from: Option<Option<Date>>,
        /// New stock keeping unit; `Some(None)` removes it.
        pub sku: Option<Option<String>>,
        /// Whether the product is visible only to staff.
        pub is_draft: Option<bool>,
        /// Whether the product can be bought only in sales, and not from its general stock.
        pub is_sale_only: Option<bool>,
        /// The complete list of the product's pictures. A variant without pictures shows those of its
        /// parent product.
        pub images: Option<Vec<ProductImage>>,
        /// The new tax rate. `Some(None)` uses the shop's rate.
        pub tax_basis_points: Option<Option<u16>>,
        /// If the product is a variant: all its options, such as size and colour.
        pub options: Option<Options>,
        /// New deadline for cancellations by buyers; `Some(None)` removes it.
        #[since(CancellationTerms)]
        pub cancel_until: Option<Option<Millis>>,
        /// If the product has variants: all of them, in their new sort order.
        #[since(VariantOrder)]
        pub variants: Option<Vec<ProductId>>,
        /// What the new price applies to.
        #[since(PriceScopes)]
        pub price_scope: Option<PriceScope>,
    }
}

/// What a product's new price applies to, besides the variants and unopened sales that follow it anyway.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PriceScope {
    /// Whether all variants give up their own prices.
    pub variants: bool,
    /// Whether the sales that are not over get the price.
    pub sales: bool,
}

impl ProductUpdate {
    /// Builds an update command for the product's current version that changes no field.
    pub fn none(product: &Product) -> Self {
        Self {
            id: product.id,
            if_version: product.row.version,
            name: None,
            description: None,
            image_url: None,
            no_shipping: None,
            price: None,
            waitlist: None,
            extra: ProductChanges::default(),
        }
    }

    /// Copies the fields that this update sets into `product`.
    pub fn apply(&self, product: &mut Product) {
        let changes = &self.extra;
        let extra = &mut product.extra;
        set(&mut product.name, &self.name);
        set(&mut product.description, &self.description);
        set(&mut product.image_url, &self.image_url);
        set(&mut product.no_shipping, &self.no_shipping);
        set(&mut product.price, &self.price);
        set(&mut product.waitlist, &self.waitlist);
        set(&mut extra.is_final_sale, &changes.is_final_sale);
        if let Some(day) = changes.ships_from {
            if extra.parent.is_some() {
                extra.stock_ships_from = day;
            } else if day != extra.ships_from.max(extra.stock_ships_from) {
                (extra.ships_from, extra.stock_ships_from) = (day, None);
            }
        }
        set(&mut extra.sku, &changes.sku);
        set(&mut extra.is_draft, &changes.is_draft);
        set(&mut extra.is_sale_only, &changes.is_sale_only);
        set(&mut extra.images, &changes.images);
        set(&mut extra.tax_basis_points, &changes.tax_basis_points);
        set(&mut extra.options, &changes.options);
        set(&mut extra.variants, &changes.variants);
        set(&mut extra.cancel_until, &changes.cancel_until);
        extra.has_own_price |= extra.parent.is_some() && self.price.is_some();
        if let Some(images) = changes.images.as_ref()
            && extra.parent.is_some()
        {
            extra.has_own_images = !images.is_empty();
        }
    }

    /// Returns the name of each field that a variant inherits from its parent product, and whether this
    /// update sets that field. With `Feature::VariantImages`, a variant may have its own pictures, so
    /// `/images` is always reported as not set. So is `/ships_from` if the variant's stock has a day of
    /// its own.
    pub(super) fn inherited(
        &self,
        variant: &Product,
        level: Level,
    ) -> impl IntoIterator<Item = (&'static str, bool)> + use<> {
        let has_own_day = variant.extra.stock_ships_from.is_some();
        [
            ("/name", self.name.is_some()),
            ("/description", self.description.is_some()),
            ("/image_url", self.image_url.is_some()),
            ("/no_shipping", self.no_shipping.is_some()),
            ("/waitlist", self.waitlist.is_some()),
            ("/returnable", self.extra.is_final_sale.is_some()),
            ("/ships_from", self.extra.ships_from.is_some() && !has_own_day),
            ("/cancel_until", self.extra.cancel_until.is_some()),
            ("/draft", self.extra.is_draft.is_some()),
            ("/sale_only", self.extra.is_sale_only.is_some()),
            ("/images", self.extra.images.is_some() && !level.has(Feature::VariantImages)),
            ("/tax_basis_points", self.extra.tax_basis_points.is_some()),
        ]
    }
}

/// `POST /v1/admin/products` with a `parent_id`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct VariantCreate {
    /// Fresh id.
    pub id: ProductId,
    /// The parent product of the new variant.
    pub parent: ProductId,
    /// The variant's 1..=3 options, such as size and colour.
    pub options: Options,
    /// The variant's stock keeping unit, 1..=64 characters.
    pub sku: Option<String>,
    /// Price of one unit; `None` follows the parent's price.
    pub price: Option<Money>,
    /// Initial stock, 0..=10^9.
    pub stock: u64,
    /// The new variant's optional fields.
    #[serde(skip)]
    pub extra: VariantCreateExtra,
}

optional_fields! {
    /// The optional fields of a [`VariantCreate`].
    pub struct VariantCreateExtra {
        /// The variant's own pictures. A variant without pictures shows those of its parent product.
        #[since(VariantImages)]
        pub images: Vec<ProductImage>,
    }
}

/// `DELETE /v1/admin/products/{id}`, or `status` in a PATCH.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProductSetStatus {
    /// Which product.
    pub id: ProductId,
    /// The version the editor saw.
    pub if_version: u64,
    /// Whether the product is discontinued from now on.
    pub discontinued: bool,
}

impl Versioned for ProductSetStatus {}
impl Versioned for VariantCreate {}
