//! The checkout test, which checks that buyers can pay for a sale in the seller's external shop.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::money::MoneyBody;

/// The options of a checkout test.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[schema(example = json!({ "order": true }))]
pub struct NewCheckoutTest {
    /// Whether the test also places a real order in the seller's external shop (the one used for
    /// checkout), examines that order, and removes it again.
    #[serde(default)]
    pub order: bool,
}

/// The result of a checkout test: anything that would keep buyers from paying for a sale in the seller's
/// external shop, such as WooCommerce.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = CheckoutTest)]
pub struct CheckoutTestBody {
    /// Always `checkout_test`.
    #[schema(example = "checkout_test")]
    pub object: Cow<'static, str>,
    /// `sal_...`
    pub sale_id: String,
    /// Whether the test found no faults. A passed test proves that buyers can pay only when it included
    /// a real order, that is, when `ordered` is also true.
    pub passed: bool,
    /// Whether the test placed a real order in the seller's external shop.
    pub ordered: bool,
    pub findings: Vec<CheckoutFinding>,
    /// Findings that the seller should know about, but that do not make the test fail.
    pub warnings: Vec<CheckoutFinding>,
}

/// One fault or warning that the checkout test has found.
#[derive(Default, Serialize, Deserialize, ToSchema)]
pub struct CheckoutFinding {
    /// For a SKU: `missing`, `ambiguous`, `parent_product`, `any_option`, `on_public_sale`, `stock_too_low` or
    /// `price_differs`.
    /// For the shop: `key_refused`, `key_read_only`, `request_blocked`, `version_too_old`, `currency_differs`, `taxes_off`,
    /// `no_payment_method`, `order_refused`, `total_differs`, `coming_soon`, `pay_page_unusable`,
    /// `cannot_cancel`, `transfer_not_held` or `test_order_left`. For the sale: `draft`.
    #[schema(example = "missing")]
    pub code: Cow<'static, str>,
    /// The affected SKU. Empty for a product without one, and `null` for a finding about the whole
    /// shop.
    #[schema(example = "RUN-42")]
    pub sku: Option<String>,
    /// What is wrong and what to do about it, in English.
    #[schema(example = "The other shop has no product with this SKU.")]
    pub detail: String,
    /// For the finding `order_refused`: the error code from the bridge (the seller's program that
    /// connects this shop to their external shop). For `test_order_left`: the number of the test order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "unknown_sku")]
    pub value: Option<String>,
    /// For the finding `total_differs`: the order total computed by the seller's external shop, unless
    /// it is in another currency. For `price_differs`: that shop's price, including tax.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<MoneyBody>,
    /// For `total_differs`: this shop's total. For `price_differs`: the sale's price.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total: Option<MoneyBody>,
}

impl CheckoutFinding {
    /// Builds a finding whose `detail` is not filled in yet.
    pub fn of(code: &'static str, sku: Option<&str>) -> Self {
        Self { code: code.into(), sku: sku.map(str::to_owned), ..Self::default() }
    }

    /// Sets `value`, without control characters and cut to 64 characters.
    #[must_use]
    pub fn with_value(self, value: &str) -> Self {
        Self { value: Some(value.chars().filter(|it| !it.is_control()).take(64).collect()), ..self }
    }
}
