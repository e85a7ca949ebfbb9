//! The staff preview of an unpublished sale or product, which shows the page as buyers will see it.
//!
//! The data is read with the visitor's token, so the API decides who may see it. The preview is never
//! cached or indexed.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::words::{Availability, SaleState};
use firstcome_i18n::text;
use maud::html;

use super::{product_page, sale_page};
use crate::error::PageError;
use crate::form::{hidden, key};
use crate::format::ms_until;
use crate::page::{HtmlPage, Page};
use crate::visit::Visit;
use crate::{assets, url};

/// Renders the staff preview of a sale that is a draft, or whose product is one.
pub(in crate::store) async fn sale(v: &Visit, id: &str) -> Result<Page, PageError> {
    let mut sale = v.send(op::get_sale(id)).await?;
    if let Some(whole) = &sale.parent_id {
        return Ok(Page::Redirect(v.offer_url(&preview_of(whole), Some(id))));
    }
    let product = v.send(op::get_product(&sale.product_id)).await?;
    if !product.draft && !sale.draft {
        return Ok(Page::Redirect(url::page_of(id)));
    }
    if ms_until(v, &sale.opens_at) <= 0 {
        open(&mut sale);
    }
    disclose(&mut sale);
    Ok(as_preview(v, &product, id, sale_page(v, &sale, &product, None).await?))
}

/// Gives a sale the states that it will have when it opens. A draft stays `scheduled` after its opening time.
fn open(sale: &mut SaleBody) {
    let variants = sale.variants.iter_mut().map(|it| (&mut it.state, &it.stock, it.units_to_take));
    for (state, stock, to_take) in
        variants.chain([(&mut sale.state, &sale.stock, sale.units_to_take)])
    {
        if *state == SaleState::Scheduled {
            let units = stock.numbers.unwrap_or_default().available + to_take.unwrap_or(0);
            *state = if units > 0 { SaleState::Open } else { SaleState::SoldOut };
        }
    }
}

/// Renders the staff preview of a draft product.
pub(in crate::store) async fn product(v: &Visit, id: &str) -> Result<Page, PageError> {
    let product = v.send(op::get_product(id)).await?;
    if !product.draft {
        return Ok(Page::Redirect(url::page_of(id)));
    }
    if let Some(parent) = &product.parent_id {
        return Ok(Page::Redirect(v.offer_url(&preview_of(parent), Some(id))));
    }
    let sales = product.sales.as_deref().unwrap_or_default();
    let is_for_sale = product.status == Availability::Available && !product.sale_only;
    // If the product can be bought only through a sale, preview that sale's page, as buyers would see it.
    if let Some(sale) = sales.iter().min_by_key(|it| &it.opens_at).filter(|_| !is_for_sale) {
        return Ok(Page::Redirect(preview_of(&sale.id)));
    }
    Ok(as_preview(v, &product, id, product_page(v, &product, sales)))
}

/// Returns the path of the preview page of a sale or product.
fn preview_of(id: &str) -> String {
    format!("{}/preview", url::page_of(id))
}

/// Rewrites a sale's stock figures for a staff preview. The API gives staff the exact numbers, and this
/// replaces them with what buyers will see once the sale is published and fully stocked.
fn disclose(sale: &mut SaleBody) {
    let of_variants = sale.variants.iter_mut().map(|it| (&mut it.stock, it.units_to_take));
    for (stock, more) in of_variants.chain([(&mut sale.stock, sale.units_to_take)]) {
        if let (Some(numbers), Some(more)) = (&mut stock.numbers, more) {
            numbers.available = numbers.available.saturating_add(more);
            numbers.stocked = numbers.stocked.saturating_add(more);
        }
        stock.disclose(&sale.disclosure);
    }
}

/// Turns the storefront page of an unpublished sale or product `id` into a private preview for staff.
/// Adds a banner with a link back to the console and, if the product is unpublished and is not a variant
/// of another product, a publish button. A response that is not HTML, such as a redirect, is returned
/// unchanged.
fn as_preview(v: &Visit, product: &ProductBody, id: &str, page: Page) -> Page {
    let Page::Html(shown) = page else { return page };
    let console = format!("/console{}", url::page_of(id));
    let editor = format!("/console/products/{}/edit", product.id);
    let body = html! {
        link rel="stylesheet" href=(assets::path("drop.css"));
        form.preview method="post" action=(editor) {
            (key()) (hidden("next", &console)) (hidden("draft", "false"))
            (hidden("version", &format!("\"{}\"", product.version)))
            p { (text!(v, "drop-preview-notice")) }
            a.button.quiet href=(console) { (text!(v, "drop-preview-back")) }
            @if product.draft && product.parent_id.is_none() { button { (text!(v, "drop-preview-publish")) } }
        }
        div data-preview { (shown.body) }
    };
    Page::Html(HtmlPage::new(shown.title, body))
}
