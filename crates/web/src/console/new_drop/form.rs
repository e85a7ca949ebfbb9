//! Renders the "New drop" form, which creates a sale together with its product.

use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_i18n::text;
use firstcome_input::flag;
use http::Method;
use maud::{Html, html};

use super::pay_time::{PAY_SECONDS, PAY_UNIT, PAY_WITHIN};
use super::plan::{SHIPS_FROM, draw_seconds};
use super::{grid, repeat, stocked};
use crate::console::edit::list::PICKUP;
use crate::console::field::Kind::{Number, Paragraphs, Price, Text, Time};
use crate::console::field::{DISCLOSURE, Field, IMAGES};
use crate::console::{admission, colours, pictures, sale_only, stock};
use crate::form::{count_input, error, hidden, new_key};
use crate::format::is_ahead;
use crate::visit::Visit;
use crate::words::word;
use crate::{assets, url};

/// Renders the "New drop" form for `product`, or for a new product if that is `None`. Prefills it from
/// the earlier sale `last` if given, and otherwise with defaults. `now` is the current time in RFC 3339,
/// which becomes the sale's opening time if none is entered.
pub(super) fn empty(
    v: &Visit,
    product: Option<&ProductBody>,
    last: Option<&SaleBody>,
    now: &str,
) -> Html {
    let default = |name: &str| match name {
        "now" => now.to_owned(),
        "title" => product.map_or_default(|it| it.name.clone()),
        "units" => product.map_or_default(|it| stocked::proposed(stock::total(it).available)),
        "per_customer_limit" => "1".to_owned(),
        // Enable the waitlist by default. Without one, a buyer could hold units indefinitely by
        // repeatedly canceling and reserving them again.
        "waitlist" | "sale_only" => "true".to_owned(),
        _ => grid::default_name(v, name).unwrap_or_default(),
    };
    let mut copied = last.map_or_default(repeat::copied);
    copied.retain(|_, text| !text.is_empty());
    let value = |name: &str| copied.get(name).cloned().unwrap_or_else(|| default(name));
    html! {
        @if let Some(last) = last { p.hint { (text!(v, "drop-copied", title = &last.title)) } }
        (Form { v, product, last, value: &value }.render(&new_key()))
    }
}

/// Renders the form for a new drop again, filled with the submitted values. `key` is its
/// idempotency key.
pub(super) fn as_sent(
    v: &Visit,
    product: Option<&ProductBody>,
    last: Option<&SaleBody>,
    key: &str,
) -> Html {
    Form { v, product, last, value: &|name| v.form_value(name).to_owned() }.render(key)
}

/// Renders a product selector that opens the "New drop" form for the chosen product.
pub(super) fn chooser(v: &Visit, products: &[ProductBody]) -> Html {
    html! {
        form.chooser action="/console/sales/new" {
            label { span { (text!(v, "drop-existing-product")) }
                select name="product_id" { @for it in products {
                    option value=(it.id) { (it.name) " (" (stock::total(it).available) ")" }
                } }
            }
            button.quiet { (text!(v, "drop-use-product")) }
        }
    }
}

/// Renders the link to the drop form's style sheet.
pub(super) fn style() -> Html {
    html! { link rel="stylesheet" href=(assets::path("drop.css")); }
}

struct Form<'a> {
    v: &'a Visit,
    /// The existing product that the sale is for, or `None` for a new product.
    product: Option<&'a ProductBody>,
    /// The product's last sale.
    last: Option<&'a SaleBody>,
    /// Returns the text of a form field, given its name.
    value: &'a dyn Fn(&str) -> String,
}

impl Form<'_> {
    /// Renders the whole "New drop" form, with `key` as its idempotency key. For a new product, a
    /// notice comes first if the shop has no time zone or no currency.
    fn render(&self, key: &str) -> Html {
        let v = self.v;
        let shop = &self.v.shop.details;
        let (action, next) = self.product.map_or_else(
            || ("/console/drops", "/console/drops/new".to_owned()),
            |it| ("/console/sales", url::with("/console/sales/new", "product_id", &it.id)),
        );
        html! {
            @if self.product.is_none() && (shop.time_zone.is_none() || shop.currency.is_none()) {
                p.waiting { (text!(v, "console-drop-profile-missing")) " " a href=(if shop.time_zone.is_none() { "/console/shop#region" } else { "/console/shop/payment" }) { (text!(v, "console-drop-to-profile")) } }
            }
            @if let Some(product) = self.product { (repeat::demand(v, product)) }
            form.sections.drop method="post" action=(action) enctype=(pictures::ENCODING) {
                (hidden("key", key)) (hidden("now", &(self.value)("now"))) (hidden("next", &next))
                section {
                    h2 { (word(v, "product_id")) }
                    @if let Some(product) = self.product { (self.existing_product(product)) } @else { (self.new_product()) }
                }
                section { h2 { (text!(v, "drop-units")) } (self.units()) }
                section { h2 { (text!(v, "console-drop-sale")) } (self.sale()) }
                section #admission { h2 { (text!(v, "console-admission-title")) } (self.admission()) }
                (self.buttons(action))
            }
        }
    }

    fn input(&self, field: Field, is_required: bool) -> Html {
        let own = self.product.map(|it| it.price.currency.as_str());
        let currency = own.or(self.v.shop.details.currency.as_deref());
        field.input_in(self.v, &(self.value)(field.name()), is_required, currency)
    }

    /// Checks whether the yes/no field `name` is set to yes.
    fn is_set(&self, name: &str) -> bool {
        flag::read(&(self.value)(name)) == Ok(true)
    }

    fn checkbox(&self, name: &str, hint: &str) -> Html {
        html! {
            label.check {
                input type="checkbox" name=(name) value="true" checked[self.is_set(name)];
                span { (word(self.v, name)) small { (hint) } (error(self.v, name)) }
            }
        }
    }

    /// Returns whether the form can set the product's `draft` and `sale_only` flags. A variant has
    /// neither.
    fn has_flags(&self) -> bool {
        self.product.is_none_or(|it| it.parent_id.is_none())
    }

    /// Renders the fields that describe a new product.
    fn new_product(&self) -> Html {
        let v = self.v;
        html! {
            div.fields {
                (self.input(Field("name", Text), true))
                (self.input(Field("price", Price), true))
                div.field { label { span { (text!(v, "console-drop-ships")) }
                    select name="no_shipping" {
                        option value="false" { (text!(v, "console-drop-ships-parcel")) }
                        option value="true" selected[self.is_set("no_shipping")] { (text!(v, "console-drop-ships-nothing")) }
                    }
                    (error(v, "no_shipping"))
                } }
                (self.input(Field("description", Paragraphs), false))
                (self.input(IMAGES, false))
            }
        }
    }

    /// Renders the chosen product's name and price. Adds the option to sell it only in sales, if that
    /// is still off.
    fn existing_product(&self, product: &ProductBody) -> Html {
        let v = self.v;
        html! {
            (hidden("product_id", &product.id))
            p.facts {
                a href={ "/console/products/" (product.id) } { (product.name) }
                span { (crate::format::money(v, &product.price)) }
            }
            @if !product.sale_only { (sale_only::checkbox(v, self.is_set("sale_only"))) }
        }
    }

    /// Renders the inputs for how many units the sale has. For a new product, these are a grid for
    /// creating variants and a single count. The same applies to an existing product that has never had
    /// stock or variants, or if the submitted form included that grid. Otherwise there is one count per
    /// variant, or a single count if the product has no variants.
    fn units(&self) -> Html {
        let v = self.v;
        let plain = |label: String| {
            html! { div.fields { div.field { label { span { (label) } (count_input(v, "units", &(self.value)("units"))) } } } }
        };
        let new_ones = || html! { (grid::inputs(v, self.value)) (plain(text!(v, "console-drop-units-without-sizes"))) };
        let Some(product) = self.product else { return new_ones() };
        let is_unused =
            product.variants.is_empty() && stock::is_unused(product) && self.has_flags();
        html! {
            @if grid::is_sent(v) || (is_unused && v.method() != Method::POST) {
                (new_ones())
            } @else if product.variants.is_empty() {
                (self.stock_notes(product))
                (plain(format!("{} ({})", word(v, "units"), stocked::in_stock(v, stock::total(product).available))))
            } @else {
                (self.stock_notes(product))
                (stocked::inputs(v, product)) (error(v, "units"))
                (stocked::price_inputs(v, product, self.value))
                // Offer picture fields only for a draft product. On a public product, new pictures would
                // appear at once, even if the new sale is still a draft.
                @if product.draft && colours::is_offered(v, product) { (colours::inputs(v, product)) }
            }
        }
    }

    /// Renders notes on where the sale's units come from, and on the units that the product's other
    /// sales still hold.
    fn stock_notes(&self, product: &ProductBody) -> Html {
        let v = self.v;
        html! {
            @if stocked::can_restock(v) { p.hint { (text!(v, "drop-new-units")) } }
            @else if stock::total(product).available == 0 {
                p.waiting {
                    (text!(v, "drop-no-stock")) " "
                    a href={ "/console/products/" (product.id) } { (text!(v, "drop-add-stock")) }
                }
            }
            @for sale in product.sales.iter().flatten() {
                @let left = sale.stock.numbers.unwrap_or_default().available;
                @if left > 0 {
                    p.waiting { a href={ "/console/sales/" (sale.id) } { (sale.title) } ": " (text!(v, "drop-units-elsewhere", count = left)) }
                }
            }
        }
    }

    /// Renders the sale's times, per-customer limit, first day of shipping and waitlist, plus title and price for an
    /// existing product.
    fn sale(&self) -> Html {
        html! {
            @if self.product.is_some() { p.hint { (text!(self.v, "console-action-create-sale-note")) } }
            div.fields {
                @if self.product.is_some() { (self.input(Field("title", Text), false)) (self.input(Field("price", Price), false)) }
                (self.input(Field("opens_at", Time), false))
                (self.input(Field("closes_at", Time), false))
                (self.input(Field("per_customer_limit", Number), true))
                (self.input(SHIPS_FROM, false))
            }
            (self.first_day_notes())
            @if self.product.is_none_or(|it| it.no_shipping) {
                div.fields.pickup { (self.input(PICKUP, false)) }
            }
            (self.checkbox("waitlist", &text!(self.v, "console-drop-waitlist-hint")))
        }
    }

    /// Renders a note on what happens if the shipping start date is left empty.
    fn first_day_notes(&self) -> Html {
        let v = self.v;
        let Some(product) = self.product else { return html! {} };
        html! {
            @if let Some(day) = product.ships_from_in(None).filter(|day| is_ahead(v, day)) {
                p.hint { (text!(v, "drop-product-ships-from", date = v.locale.calendar_date(day))) }
            } @else if let Some(day) = repeat::awaited_day(v, product, self.last) {
                p.waiting { (text!(v, "drop-last-is-pre-order", date = v.locale.calendar_date(day))) }
            }
        }
    }

    /// Renders the fields for how buyers are admitted, and the sale's advanced settings. Adds a
    /// warning if the shop's default time to pay is too short for the bank transfers that it
    /// accepts.
    fn admission(&self) -> Html {
        let v = self.v;
        // Unfold the advanced settings if any has an unusual value, so that terms copied from the last
        // sale do not apply without staff seeing them.
        let is_unusual = |name: &&str| {
            !["", "false", "default", "open", "exact"].contains(&(self.value)(name).as_str())
        };
        let folded =
            [PAY_WITHIN.0, PAY_SECONDS.0, DISCLOSURE.0, "admit_per_second", "limit_by", "access"];
        let draw_seconds = draw_seconds(v);
        html! {
            div.fields { (admission::inputs(v, true, self.value)) }
            details open[v.method() == Method::POST || folded.iter().any(is_unusual)] {
                summary { (text!(v, "console-drop-more")) }
                div.fields { (admission::inputs(v, false, self.value)) (self.input(DISCLOSURE, false)) }
                div.fields {
                    @if !(self.value)(PAY_SECONDS.0).is_empty() { (self.input(PAY_SECONDS, false)) }
                    @else { (self.input(PAY_WITHIN, false)) (self.input(PAY_UNIT, false)) }
                }
                p.hint {
                    (text!(v, "console-pay-within-default", time = v.locale.span(v.shop.pay_within_seconds)))
                    @if draw_seconds != v.shop.pay_within_seconds { " " (text!(v, "console-pay-within-draw", time = v.locale.span(draw_seconds))) }
                }
                @if self.product.is_none() { (sale_only::checkbox(v, self.is_set("sale_only"))) }
            }

        }
    }

    /// Renders the publish button, and a "save draft" button if the product or the sale can be a draft. The
    /// draft button comes first, so that pressing Enter in a field saves instead of publishing. It
    /// posts to the path `action`.
    fn buttons(&self, action: &str) -> Html {
        let v = self.v;
        let is_public = self.product.is_some_and(|it| !it.draft);
        let can_save = is_public || self.has_flags();
        html! {
            div.steps {
                @if can_save { button.quiet formaction=(action) name="draft" value="true" { (text!(v, "drop-save-draft")) } }
                button name=[self.has_flags().then_some("draft")] value="false" { (text!(v, "drop-publish")) }
            }
        }
    }
}
