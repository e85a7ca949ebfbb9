//! Compares an imported line with the stored product that it refers to, and computes the updated
//! product.

use firstcome_api_types::product_flag::{PRODUCT_FLAGS, ProductFlag};
use firstcome_domain::command::ProductUpdate;
use firstcome_domain::id::ProductId;
use firstcome_domain::product::{Product, ProductExtra};
use firstcome_domain::value::{Money, RowStamp};
use firstcome_input::blank;

use super::entry::Entry;

/// The fields that a variant does not inherit.
const OWN_FIELDS: [&str; 3] = ["price", "sku", "options"];

/// The update that makes a stored product match an imported line, apart from stock and status.
pub(super) struct Changes {
    pub(super) update: ProductUpdate,
    /// The names of the columns whose values the update changes.
    pub(super) columns: Vec<&'static str>,
    /// Whether the imported line tries to change a field that this variant inherits from its parent
    /// product. The update leaves such fields out.
    pub(super) differs_from_parent: bool,
}

struct Diff {
    is_variant: bool,
    columns: Vec<&'static str>,
    differs_from_parent: bool,
}

impl Diff {
    fn value<T: PartialEq>(&mut self, column: &'static str, new: Option<T>, old: &T) -> Option<T> {
        let new = new.filter(|new| new != old)?;
        if self.is_variant && !OWN_FIELDS.contains(&column) {
            self.differs_from_parent = true;
            return None;
        }
        self.columns.push(column);
        Some(new)
    }

    /// If `new` is given and differs from `old`, records the column as changed and returns `new`.
    /// Otherwise returns `None`. The comparison ignores invisible characters at the ends, and
    /// treats a no-break space as a space.
    fn text(
        &mut self,
        column: &'static str,
        new: Option<&str>,
        old: Option<&str>,
    ) -> Option<String> {
        let spaced = |text: &str| blank::trim(text).replace('\u{a0}', " ");
        self.value(column, new.map(spaced), &spaced(old.unwrap_or_default()))?;
        new.map(str::to_owned)
    }
}

pub(super) fn of(entry: &Entry, product: &Product) -> Changes {
    let extra = &product.extra;
    let is_variant = extra.parent.is_some();
    let mut diff = Diff { is_variant, columns: Vec::new(), differs_from_parent: false };
    let description = entry.description.as_deref();
    let image_url = entry.image_url.as_deref();
    let options = Some(&entry.options).filter(|options| !options.is_empty());

    let tax = entry.tax_basis_points.map(Some);
    let mut update = ProductUpdate::none(product);
    update.name = diff.text("name", entry.name.as_deref(), Some(&product.name));
    update.price = diff.value("price", entry.price, &product.price);
    update.description =
        diff.text("description", description, product.description.as_deref()).map(Some);
    update.image_url = diff.text("image_url", image_url, product.image_url.as_deref()).map(Some);
    for ProductFlag { name, of, set, .. } in PRODUCT_FLAGS {
        if let Some(value) = diff.value(name, entry.flags.get(name).copied(), &of(product)) {
            set(&mut update, value);
        }
    }
    let changes = &mut update.extra;
    changes.ships_from = diff.value("ships_from", entry.ships_from.map(Some), &extra.ships_from);
    changes.cancel_until =
        diff.value("cancel_until", entry.cancel_until.map(Some), &extra.cancel_until);
    changes.sku = diff.text("sku", new_sku(entry, product), extra.sku.as_deref()).map(Some);
    changes.tax_basis_points = diff.value("tax_basis_points", tax, &extra.tax_basis_points);
    changes.options = diff.value("options", options, &&extra.options).cloned();
    Changes { update, columns: diff.columns, differs_from_parent: diff.differs_from_parent }
}

/// Returns the SKU from the imported line. Returns `None` if there is none, or if it equals the stored
/// SKU stripped of leading zeros, because spreadsheets drop those zeros.
fn new_sku<'a>(entry: &'a Entry, product: &Product) -> Option<&'a str> {
    let old = product.extra.sku.as_deref().map(|old| old.trim_start_matches('0'));
    entry.sku.as_deref().filter(|new| old != Some(new))
}

/// Checks whether the imported line leaves a field empty although the stored product has a value for it.
/// Values that a variant inherits from its parent do not count.
pub(super) fn leaves_a_value_out(entry: &Entry, product: &Product) -> bool {
    let extra = &product.extra;
    entry.empty.iter().any(|column| match *column {
        "sku" => extra.sku.is_some(),
        _ if extra.parent.is_some() => false,
        "description" => product.description.is_some(),
        "image_url" => product.image_url.is_some(),
        "cancel_until" => extra.cancel_until.is_some(),
        "ships_from" => extra.ships_from.is_some(),
        _ => extra.tax_basis_points.is_some(),
    })
}

/// Returns a copy of `product` with the values of an imported line. Fields that the line leaves
/// empty keep their values, and `discontinued` never changes.
pub(super) fn applied(entry: &Entry, product: &Product) -> Product {
    let sku = new_sku(entry, product).map(str::to_owned);
    let mut flags = ProductUpdate::none(product);
    for flag in PRODUCT_FLAGS.iter().filter(|_| product.extra.parent.is_none()) {
        entry.flags.get(flag.name).inspect(|value| (flag.set)(&mut flags, **value));
    }
    let entry = entry.clone();
    let mut old = product.clone();
    flags.apply(&mut old);
    let options = Some(entry.options).filter(|options| !options.is_empty());
    let is_named = old.extra.parent.is_none();
    Product {
        name: entry.name.filter(|_| is_named).unwrap_or(old.name),
        description: entry.description.or(old.description),
        image_url: entry.image_url.or(old.image_url),

        price: entry.price.unwrap_or(old.price),

        extra: ProductExtra {
            ships_from: entry.ships_from.or(old.extra.ships_from),
            cancel_until: entry.cancel_until.or(old.extra.cancel_until),
            sku: sku.or(old.extra.sku),

            tax_basis_points: entry.tax_basis_points.or(old.extra.tax_basis_points),
            options: options.unwrap_or(old.extra.options),
            ..old.extra
        },
        ..old
    }
}

/// Builds a product with this id and price, an empty name, and defaults for everything else.
pub(super) fn plain(id: ProductId, price: Money) -> Product {
    Product {
        id,
        name: String::new(),
        description: None,
        image_url: None,
        no_shipping: false,
        price,
        discontinued: false,
        waitlist: false,
        due_at: None,
        row: RowStamp::default(),
        extra: ProductExtra::default(),
    }
}
