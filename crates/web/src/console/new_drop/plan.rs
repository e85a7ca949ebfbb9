//! Parses and validates the whole "New drop" form first, so that invalid input cannot make the drop's
//! creation fail halfway through.

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::product::{NewProduct, ProductBody};
use firstcome_api_types::rfc3339;
use firstcome_api_types::sale::{DisclosureBody, NewSale, NewSaleVariant};
use firstcome_domain::Millis;
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::sale::default_pay_within_ms;
use firstcome_domain::settings::PAY_WITHIN_MS;
use firstcome_domain::shop::row::TEXT_CHARS_MAX;
use firstcome_domain::value::{
    DESCRIPTION_CHARS_MAX, LINE_QUANTITY_MAX, NAME_CHARS_MAX, STOCK_QUANTITY_MAX, TITLE_CHARS_MAX,
};
use firstcome_i18n::text;
use serde_json::{Map, Value, json};

use super::grid::{self, Cell};
use super::pay_time::{PAY_SECONDS, PAY_UNIT, PAY_UNITS, PAY_WITHIN};
use super::stocked;
use crate::console::edit::list::PICKUP;
use crate::console::field::{DISCLOSURE, Field, IMAGES, Kind};
use crate::console::{admission, colours, decimal, local_time, pictures, sale_only};
use crate::error::PageError;
use crate::form::{Errors, clean, count, flag};
use crate::visit::Visit;

/// How far in the past the sale of a new product may open: one minute.
const NEW_OPENED_AGO_MAX_MS: i64 = 60_000;
/// How far in the past an existing product's sale may open. This is the API's own limit.
const OPENED_AGO_MAX_MS: i64 = 86_400_000;
/// How far ahead a sale may open. More than five years is assumed to be a typo.
const OPENS_AHEAD_MAX_MS: i64 = 5 * 366 * 86_400_000;

pub(super) const SHIPS_FROM: Field = Field("ships_from", Kind::Date);

/// The units of stock that the new sale offers.
pub(super) enum Units {
    /// The units of a product without variants.
    Plain(u64),
    /// The variants to create, each with its number of units.
    New(Vec<Cell>),
    /// The product's existing variants in the sale, and the new variants that have to be created.
    Stocked(Vec<NewSaleVariant>, Vec<Cell>),
}

/// The product that the "New drop" form creates a sale for.
pub(super) enum Subject {
    /// A new product. It is always created as a draft, whatever the form says.
    New(Box<NewProduct>),
    /// An existing product, by its id.
    Existing(String),
}

/// The validated "New drop" form: what to create and change for the new sale and its product.
pub(super) struct Plan {
    pub(super) subject: Subject,
    pub(super) units: Units,
    /// The picture changes for existing variants.
    pub(super) pictures: colours::Changes,
    /// Whether the product ends up as a draft; `None` leaves an existing one as it is.
    pub(super) draft: Option<bool>,
    pub(super) sale_only: Option<bool>,
    /// Whether creating the sale also adds stock to an existing product that has too few units for it.
    pub(super) restocks: bool,
    /// Whether the sale itself is saved as a draft (unpublished). This is needed if its product is
    /// already public, because the sale then cannot be hidden by making the product a draft.
    pub(super) is_sale_draft: bool,
    ships_from: Option<String>,
    pickup_instructions: Option<String>,
    title: String,
    /// The sale's own price, or `None` if the sale uses its product's price.
    price: Option<MoneyBody>,
    pub(super) opens_at: Millis,
    closes_at: Option<Millis>,
    limit: u32,
    pay_within_seconds: Option<i64>,
    disclosure: DisclosureBody,
    waitlist: bool,
    /// The fields that control how the sale admits buyers, to be added to the request that creates it.
    admission: Map<String, Value>,
}

impl Plan {
    /// Parses and validates the submitted drop form, for `product` or else for a new product. `now`
    /// is the cluster's current time in RFC 3339.
    pub(super) fn entered(
        v: &Visit,
        product: Option<&ProductBody>,
        now: &str,
    ) -> Result<Self, PageError> {
        let mut errors = Errors::default();
        let [draft, waitlist] =
            ["draft", "waitlist"].map(|name| errors.check(name, flag(v, name)).flatten());
        let sale_only = errors.check("sale_only", sale_only::entered(v)).flatten();
        let (subject, units, name) = if let Some(product) = product {
            let units = existing_units(v, product, &mut errors);
            (Subject::Existing(product.id.clone()), units, product.name.clone())
        } else {
            let (new, units) = new_product(v, &mut errors);
            let name = new.name.clone().unwrap_or_default();
            (Subject::New(Box::new(new)), units, name)
        };
        let pictures = product.map_or_default(|it| colours::entered(v, it, &mut errors));
        let title = v.optional_form_value("title");
        let title =
            title.and_then(|it| errors.check("title", clean(v, &it, TITLE_CHARS_MAX, false)));
        let price = product.and_then(|product| own_price(v, product, &mut errors));
        let ago_max_ms = if product.is_some() { OPENED_AGO_MAX_MS } else { NEW_OPENED_AGO_MAX_MS };
        let now = rfc3339::parse(now).unwrap_or_default();
        let (opens_at, closes_at) = window(v, now, ago_max_ms, &mut errors);
        let limit = v.optional_form_value("per_customer_limit").and_then(|typed| {
            errors.check("per_customer_limit", count(v, &typed, 1..=LINE_QUANTITY_MAX))
        });
        let disclosure = v.optional_form_value(DISCLOSURE.0).and_then(|word| {
            let read = serde_json::from_value(word.into());
            errors.check(DISCLOSURE.0, read.map_err(|_| text!(v, "field-choice")))
        });
        let admission = admission::entered(v, &mut errors);
        let pay_within_seconds = time_to_pay(v, admission.contains_key("opening"), &mut errors);
        let ships_from = errors.check(SHIPS_FROM.0, SHIPS_FROM.entered(v, None));
        let ships_from = ships_from.and_then(|day| day.as_str().map(str::to_owned));
        let pickup_instructions = v.optional_form_value(PICKUP.0).and_then(|text| {
            errors.check(PICKUP.0, clean(v, &text.replace("\r\n", "\n"), TEXT_CHARS_MAX, true))
        });
        errors.finish(v)?;
        Ok(Self {
            subject,
            units,
            pictures,
            draft: draft.or_else(|| product.is_none().then_some(false)),
            sale_only,
            restocks: product.is_some() && stocked::can_restock(v),
            is_sale_draft: draft == Some(true) && product.is_some_and(|it| !it.draft),
            ships_from,
            pickup_instructions,
            title: title.unwrap_or(name),
            price,
            opens_at,
            closes_at,
            limit: limit.unwrap_or(1),
            pay_within_seconds,
            disclosure: disclosure.unwrap_or_default(),
            waitlist: waitlist.unwrap_or(false),
            admission,
        })
    }

    /// Builds the JSON body that creates the sale. `variants` are
    /// ignored if the plan has a plain number of units. The body allows an opening time in the
    /// past.
    pub(super) fn sale(
        &self,
        product_id: &str,
        variants: Vec<NewSaleVariant>,
        sale_only: Option<bool>,
    ) -> Value {
        let units = if let Units::Plain(units) = self.units { Some(units) } else { None };
        let mut sale = json!(NewSale {
            product_id: product_id.to_owned(),
            title: self.title.clone(),
            units,
            variants: units.is_none().then_some(variants),
            price: self.price.clone(),
            opens_at: rfc3339::format(self.opens_at),
            closes_at: self.closes_at.map(rfc3339::format),
            per_customer_limit: self.limit,
            pay_within_seconds: self.pay_within_seconds,
            disclosure: self.disclosure,
            waitlist: self.waitlist,
            ships_from: self.ships_from.clone(),
            pickup_instructions: self.pickup_instructions.clone(),
            draft: self.is_sale_draft,
            sale_only,
            restock: self.restocks,
            // Allow an opening time in the past. The times were already validated, and a sale that opens
            // "now" uses the time when the form was rendered, which has passed.
            allow_past: true,
            ..NewSale::default()
        });
        for (name, value) in &self.admission {
            sale[name] = value.clone();
        }
        sale
    }
}

/// Reads the new product and the sale's units from the submitted form. Invalid fields go to
/// `errors`. The form must give either a grid or a single count, not both. The product is always a
/// draft; without pictures of its own, it gets the first picture of its variants.
fn new_product(v: &Visit, errors: &mut Errors) -> (NewProduct, Units) {
    let name = errors.check("name", clean(v, v.form_value("name"), NAME_CHARS_MAX, false));
    let description = v.optional_form_value("description").and_then(|text| {
        let text = text.replace("\r\n", "\n");
        errors.check("description", clean(v, &text, DESCRIPTION_CHARS_MAX, true))
    });
    let mut images =
        errors.check(IMAGES.0, pictures::entered_list(v, IMAGES.0)).unwrap_or_default();
    let currency = v.shop.details.currency.as_deref();
    let price = errors.check("price", decimal::price(v, v.form_value("price"), currency));
    let no_shipping = errors.check("no_shipping", flag(v, "no_shipping")).flatten();
    let cells = grid::entered(v, errors);
    let plain = v.form_value("units");
    let mut stock = 0;
    if cells.is_none() == plain.is_empty() {
        errors.add("units", text!(v, "console-drop-sizes-or-units"));
    } else if cells.is_none() {
        stock = errors.check("units", count(v, plain, 1..=STOCK_QUANTITY_MAX)).unwrap_or_default();
    }
    if images.is_empty() {
        // Give the product its first variant picture, because lists and link previews show only the
        // product's own picture.
        images.extend(cells.iter().flatten().find_map(|cell| cell.images.first().cloned()));
    }
    let product = NewProduct {
        name,
        description,
        price,
        stock,
        images,
        draft: true,
        no_shipping: no_shipping.unwrap_or(false),
        ..NewProduct::default()
    };
    (product, cells.map_or(Units::Plain(stock), Units::New))
}

/// Reads the sale's units for an existing product from the submitted form. A submitted grid
/// describes new variants. Invalid fields go to `errors`.
///
/// Only the API checks that enough stock is available. A check here would refuse a resubmitted form
/// whose first submission has already taken the units.
fn existing_units(v: &Visit, product: &ProductBody, errors: &mut Errors) -> Units {
    let plain = v.form_value("units");
    if grid::is_sent(v) {
        let cells = grid::entered(v, errors);
        if cells.is_none() == plain.is_empty() {
            errors.add("units", text!(v, "console-drop-sizes-or-units"));
        }
        if cells.is_some() || plain.is_empty() {
            return Units::New(cells.unwrap_or_default());
        }
    }
    if product.variants.is_empty() {
        Units::Plain(
            errors.check("units", count(v, plain, 0..=STOCK_QUANTITY_MAX)).unwrap_or_default(),
        )
    } else {
        let (variants, added) = stocked::entered(v, product, errors);
        Units::Stocked(variants, added)
    }
}

/// Reads the sale's price from the form. Returns `None` if it is empty or invalid, or if the
/// product and all its variants already have that price. An invalid price is also added to
/// `errors`.
fn own_price(v: &Visit, product: &ProductBody, errors: &mut Errors) -> Option<MoneyBody> {
    let typed = v.optional_form_value("price")?;
    let price = errors.check("price", decimal::price(v, &typed, Some(&product.price.currency)))?;
    let is_implied = price == product.price && product.variants.iter().all(|it| it.price == price);
    (!is_implied).then_some(price)
}

/// Reads the sale's opening and optional closing time from the form, recording invalid ones in
/// `errors`. An entered opening may be at most `ago_max_ms` in the past and `OPENS_AHEAD_MAX_MS`
/// ahead. Without one, the opening is when the form was rendered, however long ago. The closing
/// must be after both the opening and `now`.
fn window(
    v: &Visit,
    now: Millis,
    ago_max_ms: i64,
    errors: &mut Errors,
) -> (Millis, Option<Millis>) {
    let mut time = |name: &str| {
        v.optional_form_value(name).and_then(|_| errors.check(name, local_time::entered(v, name)))
    };
    let opens_at = time("opens_at");
    let closes_at = time("closes_at");
    if opens_at.is_some_and(|at| at < now.plus(-ago_max_ms)) {
        errors.add("opens_at", text!(v, "console-drop-opening-past"));
    } else if opens_at.is_some_and(|at| at > now.plus(OPENS_AHEAD_MAX_MS)) {
        errors.add("opens_at", text!(v, "console-drop-opening-far"));
    }
    // Without an opening time, use the time when the form was rendered, so that resubmitting the form
    // requests the same sale.
    let opens_at = opens_at.or_else(|| rfc3339::parse(v.form_value("now"))).unwrap_or(now);
    if closes_at.is_some_and(|at| at <= opens_at.max(now)) {
        errors.add("closes_at", text!(v, "console-drop-closing-early"));
    }
    (opens_at, closes_at)
}

/// Returns the time to pay in a draw that has none of its own, in seconds.
pub(super) fn draw_seconds(v: &Visit) -> i64 {
    let shop_ms = v.shop.pay_within_seconds * 1_000;
    default_pay_within_ms(true, shop_ms, Feature::DropDefaults.level()) / 1_000
}

/// Reads the time to pay from the form, in seconds. Returns `None` if it is blank, except that a draw
/// must be given its default until the upgrade to feature level 8 is finalized. Invalid input is recorded
/// in `errors`.
fn time_to_pay(v: &Visit, is_draw: bool, errors: &mut Errors) -> Option<i64> {
    let Some(typed) = v.optional_form_value(PAY_WITHIN.0) else {
        let seconds = errors.check(PAY_SECONDS.0, PAY_SECONDS.entered(v, None))?.as_i64();
        let lacks_default = is_draw && !v.shop.level.has(Feature::DropDefaults);
        return seconds.or_else(|| lacks_default.then(|| draw_seconds(v)));
    };
    let unit = errors.check(PAY_UNIT.0, PAY_UNIT.entered(v, None))?;
    let seconds = PAY_UNITS.into_iter().find(|it| unit == it.0).map_or(60, |it| it.1);
    let most = PAY_WITHIN_MS.end() / 1000 / seconds;
    errors.check(PAY_WITHIN.0, count(v, &typed, 1..=most)).map(|count| count * seconds)
}
