//! Requests to hear of a product's next sale. From level 7 on.
//!
//! A request waits until a sale of the product becomes public. The leader then works through the requests in
//! the order in which they were made: each buyer gets a reminder of that sale, or one mail if the sale opens
//! too soon for a reminder. For a draw, the mail comes when its entries open. The requests are used up
//! once the sale opens or takes entries; below feature level 8, as soon as their buyers are told.

use serde::{Deserialize, Serialize};

use crate::kernel::id::{ProductId, SaleId, UserId};
use crate::kernel::row::{IndexKind, IndexRows, Row, TableId, indexes};
use crate::kernel::value::{Revision, Stamp};
use crate::kernel::version::Versioned;
use crate::product::row::Product;

/// One buyer's request to hear of the next sale of a product.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NextDropRequest {
    /// The buyer.
    pub customer: UserId,
    /// The product. It is never a variant.
    pub product: ProductId,
    /// The variant that the buyer had chosen.
    pub variant: Option<ProductId>,
    /// The log entry that made the request.
    pub asked: Stamp,
}

/// For one product: how many buyers have asked to be told of its next sale, and which new sales they
/// have yet to be told of. The row exists only while there are such requests.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NextDropList {
    /// The product.
    pub product: ProductId,
    /// The number of buyers' requests to be told of the product's next sale.
    pub requests: u32,
    /// The public sales that the waiting buyers have yet to be told of, oldest first, each with the log
    /// index at which it became public. Only buyers who asked before that index are told of the sale.
    pub announced: Vec<(SaleId, Revision)>,
}

indexes! {
    /// Buyers' requests to be told of a product's next sale, by product and by the log entry that
    /// created each request.
    RequestsByProduct(1140, "requests_by_product", IndexKind::Stored):
        (ProductId, Revision, UserId);
    /// Products that have a new public sale, and buyers who are still waiting to be told of it.
    AnnouncedProducts(1141, "announced_products", IndexKind::Stored): ProductId;
}

impl Versioned for NextDropRequest {}
impl Versioned for NextDropList {}

impl Row for NextDropRequest {
    const TABLE: TableId = TableId(158);
    const NAME: &'static str = "next_drop_requests";
    type Key = (UserId, ProductId);

    fn key(&self) -> (UserId, ProductId) {
        (self.customer, self.product)
    }

    fn index(&self, rows: &mut IndexRows) {
        rows.add::<RequestsByProduct>((self.product, self.asked.revision, self.customer));
    }
}

impl Row for NextDropList {
    const TABLE: TableId = TableId(159);
    const NAME: &'static str = "next_drop_lists";
    type Key = ProductId;

    fn key(&self) -> ProductId {
        self.product
    }

    fn index(&self, rows: &mut IndexRows) {
        if !self.announced.is_empty() {
            rows.add::<AnnouncedProducts>(self.product);
        }
    }
}

impl NextDropRequest {
    /// The most products for which one buyer can ask to be told of the next sale.
    pub const PER_BUYER_MAX: usize = 100;
}

/// Returns the id under which next-sale notification requests for `product` are stored: its parent's id
/// if it is a variant, and otherwise its own.
pub fn whole_product(product: &Product) -> ProductId {
    product.extra.parent.unwrap_or(product.id)
}
