//! The form that sorts the variants of a product, by a position for each.

use firstcome_api_types::op;
use firstcome_api_types::product::{ProductBody, ProductChange};
use firstcome_api_types::variant::options_text;
use firstcome_domain::value::VARIANTS_MAX;
use firstcome_i18n::text;
use maud::{Html, html};

use super::parts::dialog;
use super::{redisplay, require_staff};
use crate::error::PageError;
use crate::form::{self, Errors};
use crate::page::Page;
use crate::visit::Visit;

pub(super) fn button(v: &Visit, product: &ProductBody) -> Html {
    html! {
        @if v.may(op::update_product::OPERATION) && product.variants.len() > 1 {
            (dialog(v, &product.id, &text!(v, "console-variants-sort"), &order_form(v, product)))
        }
    }
}

fn order_form(v: &Visit, product: &ProductBody) -> Html {
    let page = format!("/console/products/{}", product.id);
    html! {
        form method="post" action={ (page) "/variant-order" } {
            (form::hidden("next", &page))
            p.hint { (text!(v, "console-variants-sort-note")) }
            div.fields { @for (row, variant) in product.variants.iter().enumerate() {
                @let [id, position] = row_fields(row);
                @let typed = v.optional_form_value(&position).filter(|_| v.form_value(&id) == variant.id);
                (form::hidden(&id, &variant.id))
                label { span { (options_text(&variant.options)) }
                    (form::count_input(v, &position, &typed.unwrap_or_else(|| (row + 1).to_string())))
                }
            } }
            button { (text!(v, "console-edit-save")) }
        }
    }
}

fn row_fields(row: usize) -> [String; 2] {
    [format!("variant{row}"), format!("position{row}")]
}

pub(super) async fn submit(v: &Visit, id: &str) -> Result<Page, PageError> {
    require_staff(v).await?;
    let (product, version) = v.get_with_etag(op::get_product(id)).await?;
    match sort(v, &product, version).await {
        Ok(_) => Ok(Page::Redirect(format!("/console/products/{}", product.id))),
        Err(PageError::Refused(problem)) if problem.is_about_input() => {
            Ok(redisplay(v, &text!(v, "console-variants-sort"), &problem, || {
                order_form(v, &product)
            }))
        }
        Err(error) => Err(error),
    }
}

/// Reorders a product's variants by the positions in the submitted form. Submitting it twice is
/// harmless.
async fn sort(v: &Visit, product: &ProductBody, version: String) -> Result<ProductBody, PageError> {
    let mut rows = Vec::new();
    let mut errors = Errors::default();
    for row in 0..VARIANTS_MAX {
        let [variant, position] = row_fields(row).map(|name| v.form_value(&name));
        if !variant.is_empty() {
            let position = form::count(v, position, 0..=10 * VARIANTS_MAX);
            let position = errors.check(&format!("position/{row}"), position).unwrap_or_default();
            // If two variants have the same position number, break the tie so that the variant whose
            // number the user changed ends up at that position.
            rows.push((position, position.cmp(&(row + 1)), row, variant));
        }
    }
    errors.finish(v)?;
    rows.sort_unstable();
    let mut ids: Vec<_> = product.variants.iter().map(|it| it.id.clone()).collect();
    // A variant that was added since the form was rendered goes last.
    ids.sort_by_cached_key(|id| rows.iter().position(|row| row.3 == id).unwrap_or(usize::MAX));
    let change = ProductChange { variants: Some(ids), ..ProductChange::default() };
    v.send(op::update_product(&product.id, &change).if_match(version)).await
}
