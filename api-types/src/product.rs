//! Products.

use std::borrow::Cow;

use firstcome_domain::product::Product;
use firstcome_domain::stock::Pool;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::money::MoneyBody;
use crate::sale::SaleBody;
use crate::stock::StockBody;
use crate::{rfc3339, words};

/// A product with its price and general stock.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Product)]
pub struct ProductBody {
    /// Always `product`.
    #[schema(example = "product")]
    pub object: Cow<'static, str>,
    /// `prd_...`
    pub id: String,
    #[schema(example = "Lamp")]
    pub name: String,
    pub description: Option<String>,
    pub image_url: Option<String>,
    /// Whether it can be ordered without an address.
    pub no_shipping: bool,
    /// Price of one unit.
    pub price: MoneyBody,
    #[schema(value_type = words::Availability)]
    pub status: Cow<'static, str>,
    /// Whether customers may wait in line when it is sold out.
    pub waitlist: bool,
    pub stock: StockBody,
    /// Open and upcoming sales; only for a single product.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sales: Option<Vec<SaleBody>>,
    /// Also the `ETag`.
    pub version: u64,
    pub created_at: String,
    pub updated_at: String,
    /// The log entry that last wrote the product.
    pub revision: u64,
}

/// The derived status.
pub fn status_word(discontinued: bool, pool: &Pool) -> &'static str {
    if discontinued {
        "discontinued"
    } else if pool.balances.available == 0 {
        "out_of_stock"
    } else {
        "available"
    }
}

impl ProductBody {
    /// Shows a product with its stock.
    pub fn of(product: &Product, pool: &Pool) -> Self {
        Self {
            object: "product".into(),
            id: product.id.to_string(),
            name: product.name.clone(),
            description: product.description.clone(),
            image_url: product.image_url.clone(),
            no_shipping: product.no_shipping,
            price: MoneyBody::of(product.price.amount, product.price.currency),
            status: status_word(product.discontinued, pool).into(),
            waitlist: product.waitlist,
            stock: StockBody::exact(pool),
            sales: None,
            version: product.row.version,
            created_at: rfc3339::format(product.row.created.now),
            updated_at: rfc3339::format(product.row.updated.now),
            revision: product.row.updated.revision.get(),
        }
    }

    /// Adds the open and upcoming sales.
    #[must_use]
    pub fn with_sales(mut self, sales: Vec<SaleBody>) -> Self {
        self.sales = Some(sales);
        self
    }
}
