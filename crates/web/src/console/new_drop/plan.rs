//! The form of a drop, parsed and validated, so that invalid input cannot fail it halfway through.

use firstcome_api_types::product::NewProduct;
use firstcome_api_types::rfc3339;
use firstcome_api_types::sale::{DisclosureBody, NewSale, NewSaleVariant};
use firstcome_api_types::variant::Options;
use firstcome_domain::Millis;
use firstcome_domain::settings::PAY_WITHIN_MS;
use firstcome_domain::value::{
    DESCRIPTION_CHARS_MAX, LINE_QUANTITY_MAX, NAME_CHARS_MAX, OPTION_CHARS_MAX, STOCK_QUANTITY_MAX,
    VARIANTS_MAX,
};
use firstcome_i18n::text;
use serde_json::{Map, Value, json};

use crate::console::field::{Field, IMAGES, Kind};
use crate::console::{admission, decimal, local_time};
use crate::error::PageError;
use crate::form::{Errors, clean, count, flag};
use crate::visit::Visit;
use crate::words::word;

/// An opening within the last minute does not count as past.
const OPENED_AGO_MAX_MS: i64 = 60_000;
/// Further ahead than five years is a typo.
const OPENS_AHEAD_MAX_MS: i64 = 5 * 366 * 86_400_000;
/// A draw's winners may be offline: half a day gives them time to sleep and read their mail.
const DRAW_PAY_WITHIN_SECONDS: i64 = 12 * 3600;

pub(super) const PAY_WITHIN: Field = Field("pay_within", Kind::Number);
pub(super) const PAY_UNIT: Field = Field("pay_unit", Kind::Pick(&["minutes", "hours"]));

/// What to create.
pub(super) struct Plan {
    /// A draft, whatever the form says.
    pub(super) product: NewProduct,
    /// Each with its units.
    pub(super) sizes: Vec<(Options, u64)>,
    pub(super) stays_draft: bool,
    opens_at: Millis,
    closes_at: Option<Millis>,
    limit: u32,
    pay_within_seconds: Option<i64>,
    waitlist: bool,
    /// Further members of the sale.
    admission: Map<String, Value>,
}

impl Plan {
    /// Reads the form of this request. `now` is log time.
    pub(super) fn entered(v: &Visit, now: &str) -> Result<Self, PageError> {
        let mut errors = Errors::default();
        let name = errors.check("name", clean(v, v.form_value("name"), NAME_CHARS_MAX, false));
        let description = v.optional_form_value("description").and_then(|text| {
            let text = text.replace("\r\n", "\n");
            errors.check("description", clean(v, &text, DESCRIPTION_CHARS_MAX, true))
        });
        let images = errors.check(IMAGES.0, IMAGES.entered(v, None));
        let currency = v.shop.details.currency.as_deref();
        let price = errors.check("price", decimal::price(v, v.form_value("price"), currency));
        let (sizes, stock) = units(v, &mut errors);
        let (opens_at, closes_at) = window(v, rfc3339::parse(now).unwrap_or_default(), &mut errors);
        let limit = v.optional_form_value("per_customer_limit").and_then(|typed| {
            errors.check("per_customer_limit", count(v, &typed, 1..=LINE_QUANTITY_MAX))
        });
        let [sale_only, stays_draft, waitlist, no_shipping] =
            ["sale_only", "draft", "waitlist", "no_shipping"]
                .map(|name| errors.check(name, flag(v, name)).flatten().unwrap_or(false));
        let admission = admission::entered(v, &mut errors);
        let pay_within_seconds = time_to_pay(v, admission.contains_key("opening"), &mut errors);
        errors.finish(v)?;
        let product = NewProduct {
            name,
            description,
            price,
            stock,
            images: images.and_then(|it| serde_json::from_value(it).ok()).unwrap_or_default(),
            draft: true,
            sale_only,
            no_shipping,
            ..NewProduct::default()
        };
        Ok(Self {
            product,
            sizes,
            stays_draft,
            opens_at,
            closes_at,
            limit: limit.unwrap_or(1),
            pay_within_seconds,
            waitlist,
            admission,
        })
    }

    /// The sale of all units.
    pub(super) fn sale(&self, product_id: &str, variants: Vec<NewSaleVariant>) -> Value {
        let mut sale = json!(NewSale {
            product_id: product_id.to_owned(),
            title: self.product.name.clone().unwrap_or_default(),
            units: variants.is_empty().then_some(self.product.stock),
            variants: Some(variants).filter(|variants| !variants.is_empty()),
            price: None,
            opens_at: rfc3339::format(self.opens_at),
            closes_at: self.closes_at.map(rfc3339::format),
            per_customer_limit: self.limit,
            pay_within_seconds: self.pay_within_seconds,
            disclosure: DisclosureBody::Exact,
            waitlist: self.waitlist,
            opening: None,
            admit_per_second: None,
            limit_by: None,
            access: None,
            // The times are already checked here, and "now" is when the form was rendered.
            allow_past: true,
        });
        for (name, value) in &self.admission {
            sale[name] = value.clone();
        }
        sale
    }
}

/// The names of the two inputs of a row of sizes.
pub(super) fn row_fields(row: usize) -> [String; 2] {
    [format!("size{row}"), format!("units{row}")]
}

/// The sizes with their units, or else the units of the product.
fn units(v: &Visit, errors: &mut Errors) -> (Vec<(Options, u64)>, u64) {
    let rows = (0..VARIANTS_MAX).map(|row| (row, row_fields(row).map(|name| v.form_value(&name))));
    let rows: Vec<_> = rows.filter(|(_, typed)| *typed != ["", ""]).collect();
    let plain = v.form_value("units");
    if rows.is_empty() == plain.is_empty() {
        errors.add("units", text!(v, "console-drop-sizes-or-units"));
    } else if rows.is_empty() {
        let stock = errors.check("units", count(v, plain, 1..=STOCK_QUANTITY_MAX));
        return (Vec::new(), stock.unwrap_or_default());
    }
    let option = v.optional_form_value("option").unwrap_or_else(|| word(v, "size"));
    let option =
        errors.check("option", clean(v, &option, OPTION_CHARS_MAX, false)).unwrap_or_default();
    let mut sizes: Vec<(Options, u64)> = Vec::new();
    for (row, [size, units]) in rows {
        let name = format!("size/{row}");
        let size = errors.check(&name, clean(v, size, OPTION_CHARS_MAX, false));
        let units = errors.check(&format!("units/{row}"), count(v, units, 0..=STOCK_QUANTITY_MAX));
        let Some(size) = size else { continue };
        let options = Options::from([(option.clone(), size)]);
        if sizes.iter().any(|(other, _)| *other == options) {
            errors.add(&name, text!(v, "console-drop-size-twice"));
        }
        sizes.push((options, units.unwrap_or_default()));
    }
    (sizes, 0)
}

fn window(v: &Visit, now: Millis, errors: &mut Errors) -> (Millis, Option<Millis>) {
    let mut time = |name: &str| {
        v.optional_form_value(name).and_then(|_| errors.check(name, local_time::entered(v, name)))
    };
    let (opens_at, closes_at) = (time("opens_at"), time("closes_at"));
    if opens_at.is_some_and(|at| at < now.plus(-OPENED_AGO_MAX_MS)) {
        errors.add("opens_at", text!(v, "console-drop-opening-past"));
    } else if opens_at.is_some_and(|at| at > now.plus(OPENS_AHEAD_MAX_MS)) {
        errors.add("opens_at", text!(v, "console-drop-opening-far"));
    }
    // "Now" is when the form was rendered, so that resubmitting it requests the same sale.
    let opens_at = opens_at.or_else(|| rfc3339::parse(v.form_value("now"))).unwrap_or(now);
    if closes_at.is_some_and(|at| at <= opens_at.max(now)) {
        errors.add("closes_at", text!(v, "console-drop-closing-early"));
    }
    (opens_at, closes_at)
}

/// The time to pay in a draw, unless staff name one.
pub(super) fn draw_seconds(v: &Visit) -> i64 {
    DRAW_PAY_WITHIN_SECONDS.max(v.shop.pay_within_seconds)
}

/// The time to pay in seconds; `None` for the shop's setting.
fn time_to_pay(v: &Visit, is_draw: bool, errors: &mut Errors) -> Option<i64> {
    let Some(typed) = v.optional_form_value(PAY_WITHIN.0) else {
        return is_draw.then(|| draw_seconds(v));
    };
    let unit = errors.check(PAY_UNIT.0, PAY_UNIT.entered(v, None))?;
    let seconds = if unit == "hours" { 3600 } else { 60 };
    let most = PAY_WITHIN_MS.end() / 1000 / seconds;
    errors.check(PAY_WITHIN.0, count(v, &typed, 1..=most)).map(|count| count * seconds)
}
