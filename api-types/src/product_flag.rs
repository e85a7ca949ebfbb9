//! The yes-or-no fields of a product, for the forms of the console and for imports.

use firstcome_domain::command::ProductUpdate;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::product::Product;

/// One flag. Variants inherit it from their parent.
pub struct ProductFlag {
    /// In JSON, forms and CSV files.
    pub name: &'static str,
    /// The feature level from which forms offer it.
    pub since: Level,
    /// Its value in a product.
    pub of: fn(&Product) -> bool,
    /// Makes an update set it.
    pub set: fn(&mut ProductUpdate, bool),
}

/// Append only: the order goes into the ids of imported products.
#[rustfmt::skip]
pub const PRODUCT_FLAGS: &[ProductFlag] = &[
    flag("no_shipping", Level::FIRST, |it| it.no_shipping, |it, on| it.no_shipping = Some(on)),
    flag("waitlist", Level::FIRST, |it| it.waitlist, |it, on| it.waitlist = Some(on)),
    flag("returnable", Level::FIRST, |it| !it.extra.is_final_sale, |it, on| it.extra.is_final_sale = Some(!on)),
    flag("draft", Level::SECOND, |it| it.extra.is_draft, |it, on| it.extra.is_draft = Some(on)),
    flag("sale_only", Level::SECOND, |it| it.extra.is_sale_only, |it, on| it.extra.is_sale_only = Some(on)),
];

const fn flag(
    name: &'static str,
    since: Level,
    of: fn(&Product) -> bool,
    set: fn(&mut ProductUpdate, bool),
) -> ProductFlag {
    ProductFlag { name, since, of, set }
}
