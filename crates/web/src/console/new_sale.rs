//! The form for a sale of a product that exists: its units, or the units of each variant.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::time::TimeBody;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::words::Availability;
use firstcome_domain::value::STOCK_QUANTITY_MAX;
use firstcome_i18n::text;
use maud::{Markup, html};
use serde_json::{Value, json};

use super::field::Kind::{Flag, Given, Number, Price, Text, Time};
use super::field::{self, DISCLOSURE, Field};
use super::{admission, redisplay, require_staff, stock, titled, unfolding};
use crate::error::PageError;
use crate::form;
use crate::form::Errors;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

const TITLE: Field = Field("title", Text);
const UNITS: Field = Field("units", Number);
const OPTIONAL: [Field; 7] = [
    Field("opens_at", Time),
    Field("closes_at", Time),
    Field("price", Price),
    Field("per_customer_limit", Number),
    Field("pay_within_seconds", Number),
    Field("waitlist", Flag),
    DISCLOSURE,
];

/// The request fields that the form sends, besides `variants`.
pub(super) fn fields() -> Vec<Field> {
    [&plain_fields()[..], admission::OPENING, admission::TERMS].concat()
}

/// The fields that are sent exactly as entered.
fn plain_fields() -> Vec<Field> {
    [&[Field("product_id", Given), TITLE, UNITS][..], &OPTIONAL].concat()
}

/// The button for a sale of one of these products. Those with variants have a form of their own.
pub(super) async fn button(v: &Visit, products: &[ProductBody]) -> Result<Markup, PageError> {
    let TimeBody { now, .. } = v.send(op::get_time().local()).await?;
    let (plain, parents): (Vec<_>, Vec<_>) = products.iter().partition(|it| it.variants.is_empty());
    let body = if let [only] = products {
        sale_form(v, &[only], &now)
    } else {
        html! {
            @if !parents.is_empty() {
                p.facts { span { (text!(v, "console-new-sale-with-variants")) }
                    @for parent in &parents { a href={ "/console/sales/new?product_id=" (parent.id) } { (parent.name) } }
                }
            }
            @if !plain.is_empty() { (sale_form(v, &plain, &now)) }
        }
    };
    Ok(unfolding(&text!(v, "console-action-create-sale"), &body))
}

pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    let product = load(v, &v.query_param("product_id").ok_or(PageError::NotFound)?).await?;
    let TimeBody { now, .. } = v.send(op::get_time()).await?;
    Ok(titled(&text!(v, "console-action-create-sale"), &sale_form(v, &[&product], &now)))
}

pub(super) async fn submit(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    let product = load(v, v.form_value("product_id")).await?;
    match create(v, &product).await {
        Ok(sale) => Ok(Page::Redirect(format!("/console/sales/{}", sale.id))),
        Err(PageError::Refused(problem)) if problem.is_about_input() => {
            let form = || sale_form(v, &[&product], v.form_value("now"));
            Ok(redisplay(v, &text!(v, "console-action-create-sale"), &problem, form))
        }
        Err(error) => Err(error),
    }
}

async fn load(v: &Visit, id: &str) -> Result<ProductBody, PageError> {
    v.send(op::get_product(id)).await
}

/// `products` is either one product with variants, or any number of products without.
fn sale_form(v: &Visit, products: &[&ProductBody], now: &str) -> Markup {
    let currency = products.first().map(|first| first.price.currency.as_str());
    let is_shared = products.iter().all(|it| Some(it.price.currency.as_str()) == currency);
    let input = |field: Field, is_required| {
        field.input_in(v, v.form_value(field.0), is_required, currency.filter(|_| is_shared))
    };
    let variants = products.first().map_or(&[][..], |first| &first.variants);
    html! {
        form method="post" action="/console/sales" {
            (form::key()) (form::hidden("next", "/console/sales")) (form::hidden("now", now))
            p.hint { (text!(v, "console-action-create-sale-note")) }
            div.fields {
                div.field { label { span { (word(v, "product_id")) }
                    select name="product_id" required { @for it in products {
                        option value=(it.id) { (it.name) " (" (stock::total(it).available) ")" }
                    } }
                } }
                (input(TITLE, true))
                @if variants.is_empty() { (input(UNITS, true)) } @else {
                    fieldset.units { legend { (text!(v, "console-new-sale-units-of-variants")) }
                        @for (position, variant) in variants.iter().enumerate().filter(|(_, it)| it.status != Availability::Discontinued) {
                            @let (name, left) = (units_field(position), variant.stock.numbers.unwrap_or_default().available);
                            @let value = v.form().get(&name).cloned().unwrap_or_else(|| left.to_string());
                            label { span { (text!(v, "console-new-sale-units", name = options_text(&variant.options), left = left)) }
                                (form::count_input(v, &name, &value))
                            }
                        }
                        (form::error(v, "units"))
                    }
                }
                @for field in OPTIONAL { (input(field, false)) }
            }
            div.fields { (admission::inputs(v)) }
            button { (text!(v, "console-action-create-sale")) }
        }
    }
}

/// Variants are only ever added at the end, so a position keeps its meaning.
fn units_field(position: usize) -> String {
    format!("units{position}")
}

async fn create(v: &Visit, product: &ProductBody) -> Result<SaleBody, PageError> {
    let mut body =
        field::entered(v, plain_fields(), &[TITLE, UNITS], Some(&product.price.currency))?;
    // Without a price, the sale follows the product's. With one, all its variants get that price.
    let has_one_price = product.variants.iter().all(|it| it.price == product.price);
    let implied = json!(has_one_price.then_some(&product.price));
    body.retain(|name, value| !value.is_null() && (name != "price" || *value != implied));
    let mut errors = Errors::default();
    body.extend(admission::entered(v, &mut errors));
    errors.finish(v)?;
    if !product.variants.is_empty() {
        body.insert("variants".to_owned(), entered_variants(v, product)?.into());
    }
    if !body.contains_key("opens_at") {
        // "Now" is when the form was rendered, so that resubmitting it requests the same sale.
        body.insert("opens_at".to_owned(), v.form_value("now").into());
        body.insert("allow_past".to_owned(), true.into());
    }
    v.submit(op::create_sale::OPERATION.with_fields(&[], body)).await
}

/// The variants whose units are not left empty.
fn entered_variants(v: &Visit, product: &ProductBody) -> Result<Vec<Value>, PageError> {
    let (mut variants, mut errors) = (Vec::new(), Errors::default());
    for (position, variant) in product.variants.iter().enumerate() {
        if let Some(typed) = v.optional_form_value(&units_field(position)) {
            let units = form::count(v, &typed, 0..=STOCK_QUANTITY_MAX);
            let units = errors.check(&format!("units/{position}"), units);
            variants.push(json!({ "product_id": variant.id, "units": units }));
        }
    }
    if variants.is_empty() {
        errors.add("units", text!(v, "console-new-sale-no-variant"));
    }
    errors.finish(v).map(|()| variants)
}
