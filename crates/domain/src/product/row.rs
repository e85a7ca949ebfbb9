//! A product: a thing with a price and general stock.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::image::row::ProductsByImage;
use crate::kernel::date::Date;
use crate::kernel::extra::optional_fields;
use crate::kernel::id::{ImageId, ProductId};
use crate::kernel::row::{IndexKind, IndexRows, LiveRows, Row, TableId, indexes, stamped};
use crate::kernel::value::{Millis, Money, Revision, RowStamp};
use crate::stock::row::PoolId;

/// One product row.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Product {
    /// `prd_...`
    pub id: ProductId,
    /// The product's name, 1..=100 characters.
    pub name: String,
    /// The product's description, 1..=5000 characters.
    pub description: Option<String>,
    /// The URL of the product's picture, 1..=500 characters.
    pub image_url: Option<String>,
    /// Whether the product is not shipped, so that its orders need no address.
    pub no_shipping: bool,
    /// Price of one unit; its currency is fixed at creation.
    pub price: Money,
    /// Whether the product is discontinued: neither it nor its sales take new orders.
    pub discontinued: bool,
    /// Whether customers may join a waitlist when it is sold out.
    pub waitlist: bool,
    /// When the product's waitlist is next due to be served.
    pub due_at: Option<Millis>,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
    /// The product's optional fields.
    pub extra: ProductExtra,
}

optional_fields! {
    /// The optional fields of a product, from level 2 on.
    pub struct ProductExtra {
        /// Whether the product is excluded from returns.
        pub is_final_sale: bool,
        /// For a pre-order product: the first day on which its orders may be marked as shipped
        /// automatically.
        pub ships_from: Option<Date>,
        /// Its stock keeping unit, unique among all products.
        pub sku: Option<String>,
        /// Whether the product and its sales are visible only to staff.
        pub is_draft: bool,
        /// Whether the product can be bought only in sales, and not from its general stock.
        pub is_sale_only: bool,
        /// Its pictures, in order.
        pub images: Vec<ProductImage>,
        /// The product's own tax rate, which overrides the shop's.
        pub tax_basis_points: Option<u16>,
        /// For a parent: its variants, oldest first unless staff have sorted them.
        pub variants: Vec<ProductId>,
        /// For a variant: the product that it copies its name, text, pictures and flags from.
        pub parent: Option<ProductId>,
        /// For a variant: its options, such as size and colour.
        pub options: Options,
        /// For a variant: whether it has its own price, instead of following the price of its parent
        /// product.
        pub has_own_price: bool,
        /// For a variant: whether it was discontinued separately, and so stays discontinued when its
        /// parent is offered again.
        pub is_discontinued_alone: bool,
        /// The time from which buyers can no longer cancel a paid order.
        #[since(CancellationTerms)]
        pub cancel_until: Option<Millis>,
        /// For a variant: whether `images` holds its own pictures, rather than a copy of its parent
        /// product's.
        #[since(VariantImages)]
        pub has_own_images: bool,
        /// The first day of shipping of the general stock, if a pre-order has returned units to it. A
        /// variant does not inherit this.
        #[since(StockDays)]
        pub stock_ships_from: Option<Date>,
        /// For a parent: the variants that draft sales have added, and that are not in `variants` yet.
        #[since(Unpublished)]
        pub draft_variants: Vec<ProductId>,
        /// Whether `stock_ships_from` was last changed by a delay, and not by the return of other units.
        #[since(StockDays)]
        pub is_stock_postponed: bool,
    }
}

/// The options of a variant by their names, such as `Size` and `42`.
pub type Options = BTreeMap<String, String>;

/// One picture of a product.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProductImage {
    /// The picture.
    pub id: ImageId,
    /// A description of the picture, for people who cannot see it.
    pub alt: Option<String>,
}

impl Product {
    /// Returns whether the product has variants. A product with variants has no stock of its own.
    pub const fn is_parent(&self) -> bool {
        !self.extra.variants.is_empty()
    }

    /// Returns the ids of the product's variants, those of draft sales last, and then its own id.
    pub fn with_variants(&self) -> impl Iterator<Item = ProductId> {
        self.extra.variants.iter().chain(&self.extra.draft_variants).copied().chain([self.id])
    }

    /// Returns whether the product may be sold from `pool`, which is either general stock or a sale's
    /// stock. The product must be neither discontinued nor a draft, and a sale-only product may be sold
    /// only from a sale's stock. Does not check whether any units are left.
    pub const fn is_offered_in(&self, pool: PoolId) -> bool {
        self.is_offered() && (matches!(pool, PoolId::Sale(_)) || !self.extra.is_sale_only)
    }

    /// Returns whether the product is neither discontinued nor a draft.
    pub const fn is_offered(&self) -> bool {
        !self.discontinued && !self.extra.is_draft
    }
}

/// Hashes a stock keeping unit (SKU) into its key in the index [`ProductsBySku`].
pub fn sku_key(sku: &str) -> u128 {
    let hash: [u8; 32] = Sha256::digest(sku).into();
    u128::from_be_bytes(hash.first_chunk().copied().unwrap_or_default())
}

indexes! {
    /// All products except variants, by the log entry that created them.
    ProductsByTicket(1010, "products_by_ticket", IndexKind::Appended { term_bytes: 0 }):
        (Revision, ProductId);
    /// Products that are not discontinued.
    ProductsOffered(1011, "products_offered", IndexKind::Stored): (Revision, ProductId);
    /// Every suffix of every word in a product's name, so that a substring search is a prefix scan.
    ProductsByName(1012, "products_by_name", IndexKind::Stored): (NamePart, Revision, ProductId);
    /// Products by [`sku_key`].
    ProductsBySku(1110, "products_by_sku", IndexKind::Stored): (u128, ProductId);
}

/// A suffix of a word in a product's name, as an index key: lower case, cut to 22 bytes, padded with
/// zeros.
pub type NamePart = [u8; 22];

/// Truncates or zero-pads a text's bytes to a fixed-size [`NamePart`], for use in an index key.
pub fn name_part(text: &str) -> NamePart {
    let mut part = NamePart::default();
    for (to, from) in part.iter_mut().zip(text.bytes()) {
        *to = from;
    }
    part
}

/// Returns the words of a name or of a search, in lower case. What counts as a letter depends on
/// the Unicode version; `docs/internals/extending.md` says what to do when that changes.
#[expect(clippy::disallowed_methods, reason = "index keys decide nothing")]
pub fn words(text: &str) -> Vec<String> {
    let lower = text.to_lowercase();
    let words = lower.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_owned).collect()
}

impl Row for Product {
    const TABLE: TableId = TableId(2);
    const NAME: &'static str = "products";
    const HOT: bool = true;
    const LIVE: LiveRows = LiveRows::All;
    type Key = ProductId;

    fn key(&self) -> ProductId {
        self.id
    }

    stamped!(row);

    fn index(&self, rows: &mut IndexRows) {
        if let Some(sku) = &self.extra.sku {
            rows.add::<ProductsBySku>((sku_key(sku), self.id));
        }
        if self.extra.parent.is_none() || self.extra.has_own_images {
            for image in self.extra.images.iter().map(|image| image.id).collect::<BTreeSet<_>>() {
                rows.add::<ProductsByImage>((image, self.id));
            }
        }
        if self.extra.parent.is_some() {
            return;
        }
        let ticket = self.row.created.revision;
        rows.add::<ProductsByTicket>((ticket, self.id));
        if !self.discontinued {
            rows.add::<ProductsOffered>((ticket, self.id));
        }
        let words = words(&self.name);
        let endings = words.iter().flat_map(|word| {
            word.char_indices().filter_map(|(start, _)| word.get(start..)).map(name_part)
        });
        for part in endings.collect::<BTreeSet<NamePart>>() {
            rows.add::<ProductsByName>((part, ticket, self.id));
        }
    }

    fn due_at(&self) -> Option<Millis> {
        self.due_at
    }
}
