//! The yes-or-no fields of a product, for the forms of the console and for imports.

use firstcome_domain::command::ProductUpdate;
use firstcome_domain::product::Product;

/// A boolean property of a product. Variants inherit it from their parent product.
pub struct ProductFlag {
    /// The flag's name in JSON, forms and CSV files.
    pub name: &'static str,
    /// Reads the flag from a product.
    pub of: fn(&Product) -> bool,
    /// Sets the flag in a `ProductUpdate`.
    pub set: fn(&mut ProductUpdate, bool),
}

/// All product flags. Add new ones only at the end: an import derives a product's id from a hash of its
/// fields, which includes the flags in this order.
#[rustfmt::skip]
pub const PRODUCT_FLAGS: &[ProductFlag] = &[
    flag("no_shipping", |it| it.no_shipping, |it, on| it.no_shipping = Some(on)),
    flag("waitlist", |it| it.waitlist, |it, on| it.waitlist = Some(on)),
    flag("returnable", |it| !it.extra.is_final_sale, |it, on| it.extra.is_final_sale = Some(!on)),
    flag("draft", |it| it.extra.is_draft, |it, on| it.extra.is_draft = Some(on)),
    flag("sale_only", |it| it.extra.is_sale_only, |it, on| it.extra.is_sale_only = Some(on)),
];

const fn flag(
    name: &'static str,
    of: fn(&Product) -> bool,
    set: fn(&mut ProductUpdate, bool),
) -> ProductFlag {
    ProductFlag { name, of, set }
}
