//! Variants, as their parent product shows them, and their options.

use std::collections::BTreeMap;

use firstcome_domain::product::Variant;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::image::ProductImageBody;
use crate::money::MoneyBody;
use crate::stock::StockBody;
use crate::words::{self, status_word};

/// A variant's options, such as its size, keyed by option name.
pub type Options = BTreeMap<String, String>;

/// Formats a variant's options as one line, such as `Colour: Red, Size: 42`.
pub fn options_text(options: &Options) -> String {
    let options = options.iter().map(|(name, value)| format!("{name}: {value}"));
    options.collect::<Vec<_>>().join(", ")
}

/// Returns a product's name with the options of its variant, such as `Runner (Size: 42)`.
pub fn full_name(name: &str, options: &Options) -> String {
    if options.is_empty() { name.to_owned() } else { format!("{name} ({})", options_text(options)) }
}

/// One variant of a product, with its general stock.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ProductVariant)]
pub struct ProductVariantBody {
    /// `prd_...`. A variant works like any other product, except that product lists leave it out.
    #[schema(example = "prd_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub id: String,
    #[schema(value_type = BTreeMap<String, String>, example = json!({ "Size": "42" }))]
    pub options: Options,
    #[schema(example = "RUN-42")]
    pub sku: Option<String>,
    #[serde(deserialize_with = "crate::lenient::money")]
    pub price: MoneyBody,
    pub status: words::Availability,
    pub stock: StockBody,
    /// The first day of shipping of the variant's general stock, if a pre-order has returned units to
    /// it. Absent otherwise, and in responses to requests that create or change the product.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = Date, nullable = false, example = "2027-03-01")]
    pub ships_from: Option<String>,
    /// The variant's own pictures. Absent if the variant shows its parent product's pictures, and in
    /// responses to requests that create or change the product.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub images: Vec<ProductImageBody>,
}

impl ProductVariantBody {
    pub(crate) fn of(variant: &Variant) -> Self {
        Self {
            id: variant.product.to_string(),
            options: variant.options.clone(),
            sku: variant.sku.clone(),
            price: MoneyBody::of(variant.price.amount, variant.price.currency),
            status: status_word(variant.discontinued, &variant.pool),
            stock: StockBody::exact(&variant.pool),
            ships_from: None,
            images: Vec::new(),
        }
    }
}
