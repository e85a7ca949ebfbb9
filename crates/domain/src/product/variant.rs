//! A product variant, such as one size of a shoe, as it is listed under its parent product or sale.

use serde::{Deserialize, Serialize};

use super::row::{Options, Product};
use crate::kernel::id::ProductId;
use crate::kernel::value::Money;
use crate::stock::row::Pool;

/// A product variant with its price and stock, as it is listed under its parent product or sale.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Variant {
    /// The variant's own product id.
    pub product: ProductId,
    /// Its options, such as size and colour.
    pub options: Options,
    /// Its stock keeping unit.
    pub sku: Option<String>,
    /// Price of one unit of `pool`.
    pub price: Money,
    /// Whether the variant is discontinued, and so cannot be ordered.
    pub discontinued: bool,
    /// The variant's general stock or, if it is listed under a sale, its stock in that sale.
    pub pool: Pool,
}

impl Variant {
    pub(crate) fn of(product: &Product, price: Money, pool: Pool) -> Self {
        Self {
            product: product.id,
            options: product.extra.options.clone(),
            sku: product.extra.sku.clone(),
            price,
            discontinued: product.discontinued,
            pool,
        }
    }

    /// Returns the variant's available units, or 0 if it is discontinued.
    pub const fn available(&self) -> u64 {
        if self.discontinued { 0 } else { self.pool.balances.available }
    }
}
