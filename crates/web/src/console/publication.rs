//! The notices that staff should see before a sale goes live: that it is still an unpublished draft, and
//! any warnings about the sale.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::{SaleBody, SaleChange};
use firstcome_api_types::words::SaleState;
use firstcome_i18n::text;
use maud::{Html, html};

use super::{product, sale_only};
use crate::error::PageError;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;
use crate::{form, url};

/// Renders the notice that a sale or its product is a draft, and the sale's warnings.
pub(super) fn notices(v: &Visit, sale: &SaleBody, product: Option<&ProductBody>) -> Html {
    let warnings = sale.warnings.as_deref().unwrap_or_default();
    // The page's script replaces the forms only when this `data-live` version changes.
    let shown = (sale.version, sale.units_to_take, product.map(|it| it.version));
    html! {
        div data-live={ (format!("{shown:?}")) @for it in warnings { " " (it.code) } } {
            @if sale.draft && sale.state != SaleState::Closed { (draft_notice(v, sale, product)) }
            @else if let Some(product) = product { (product::draft_notice(v, product)) }
            @for it in warnings {
                div.waiting data-warning=(it.code) {
                    p { (word(v, format!("sale-warning-{}", it.code))) }
                }
            }
        }
    }
}

/// Renders the notice that buyers do not see a sale yet, with the buttons that preview and publish it.
fn draft_notice(v: &Visit, sale: &SaleBody, product: Option<&ProductBody>) -> Html {
    let is_sold_beside = product.is_some_and(|it| !it.sale_only);
    html! {
        form.waiting method="post" action={ "/console/sales/" (sale.id) "/publication" } {
            (form::key()) (form::hidden("next", v.path()))
            p { (text!(v, "drop-sale-draft")) }
            @if let Some(count) = sale.units_to_take.filter(|it| *it > 0) { p { (text!(v, "drop-units-to-take", count = count)) } }
            @if v.may(op::update_sale::OPERATION) {
                @if is_sold_beside { (sale_only::checkbox(v, sale.sale_only != Some(false))) }
                div.steps {
                    a.button.quiet href={ (url::page_of(&sale.id)) "/preview" } { (text!(v, "drop-preview")) }
                    button { (text!(v, "console-product-publish")) }
                }
            }
        }
    }
}

/// Publishes a draft sale. Submitting the form again changes nothing.
pub(super) async fn submit(v: &Visit, id: &str) -> Result<Page, PageError> {
    let choice = sale_only::entered(v).map_err(|why| form::invalid(v, "sale_only", why))?;
    let (sale, version) = v.get_with_etag(op::get_sale(id)).await?;
    if sale.draft {
        let sale_only = sale_only::prepare(v, &sale.product_id, choice).await?;
        let change = SaleChange { draft: Some(false), sale_only, ..SaleChange::default() };
        v.send(op::update_sale(id, &change).if_match(version)).await?;
    }
    Ok(Page::Redirect(format!("/console/sales/{id}")))
}
