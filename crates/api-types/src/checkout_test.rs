//! Whether a sale can be paid for in the seller's other shop.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What would keep buyers from paying for a sale in the other shop.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = CheckoutTest)]
pub struct CheckoutTestBody {
    /// Always `checkout_test`.
    #[schema(example = "checkout_test")]
    pub object: Cow<'static, str>,
    /// `sal_...`
    pub sale_id: String,
    /// Whether there is no finding.
    pub passed: bool,
    pub findings: Vec<CheckoutFinding>,
}

/// One fault.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct CheckoutFinding {
    /// For a SKU: `missing`, `ambiguous`, `on_public_sale` or `stock_too_low`. For the shop: `key_refused` or
    /// `currency_differs`.
    #[schema(example = "missing")]
    pub code: Cow<'static, str>,
    /// Empty for a product that has none, and `null` for the shop.
    #[schema(example = "RUN-42")]
    pub sku: Option<String>,
}

impl CheckoutFinding {
    pub fn of(code: &'static str, sku: Option<&str>) -> Self {
        Self { code: code.into(), sku: sku.map(str::to_owned) }
    }
}
