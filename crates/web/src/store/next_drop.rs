//! Notifications of a product's next limited sale ("drop"): the button that requests one, and the page
//! that explains what will happen.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::full_name;
use firstcome_api_types::words::Availability;
use firstcome_i18n::text;
use maud::{Html, html};

use super::product::successor;
use super::{buy, clicked_item, load};
use crate::error::PageError;
use crate::form::hidden;
use crate::page::Page;
use crate::visit::Visit;
use crate::{intent, url};

/// Returns the path of a buyer's request to be notified of a product's next drop. A `GET` shows the
/// request, and a `POST` creates it.
fn path(product: &str) -> String {
    format!("{}/next-drop", url::page_of(product))
}

/// Returns whether buyers can ask to be notified of the product's next sale. They can if the product is
/// not discontinued and has no public sale with units left. The sale `old`, if given, does not count.
fn is_offered(product: &ProductBody, old: Option<&SaleBody>) -> bool {
    product.status != Availability::Discontinued && !successor::exists(product, old)
}

/// Renders the button that requests a notification of the product's next sale, as the primary button if
/// `is_main`. Place it inside the purchase form of `old`, the sale that the page shows, so that the
/// chosen size is submitted too.
pub(super) fn button(
    v: &Visit,
    product: &ProductBody,
    old: Option<&SaleBody>,
    is_main: bool,
) -> Html {
    html! { @if is_offered(product, old) {
        button.big.quiet[!is_main] formaction=(path(&product.id)) formnovalidate { (text!(v, "next-drop-ask")) }
    } }
}

/// Renders the button that requests a notification of the product's next drop, in a form of its own.
pub(super) fn form(
    v: &Visit,
    product: &ProductBody,
    old: Option<&SaleBody>,
    is_main: bool,
) -> Html {
    html! { @if is_offered(product, old) {
        form.buy[is_main] method="post" action=(path(&product.id)) {
            (hidden("next", &url::page_of(old.map_or(&product.id, |sale| &sale.id))))
            button.big.quiet[!is_main] { (text!(v, "next-drop-ask")) }
        }
    } }
}

/// Requests a notification of the next drop of product `id`, and redirects to the request's page. A
/// visitor who is not logged in is sent to the login, and the request is made afterwards.
pub(super) async fn ask(v: &Visit, id: &str) -> Result<Page, PageError> {
    if successor::exists(&*load::product(v, id).await?, None) {
        // The product's next sale has been published since the page was shown, so send the buyer to the
        // product's page.
        return Ok(Page::Redirect(url::page_of(id)));
    }
    let chosen = match buy::target(v) {
        Ok(size) if url::is_sale(size) => load::sale(v, size).await?.product_id.clone(),
        _ => id.to_owned(),
    };
    match v.send(op::ask_for_next_drop(&chosen)).await {
        Ok(_) => Ok(Page::Redirect(path(id))),
        Err(PageError::Unauthenticated) => {
            Ok(intent::record(v, clicked_item::describe(v, &chosen).await, 1))
        }
        Err(error) => Err(error),
    }
}

/// Cancels the buyer's request to be notified of the next drop of product `id`, if they still have one,
/// and redirects to the request's page.
pub(super) async fn cancel(v: &Visit, id: &str) -> Result<Page, PageError> {
    match v.send(op::cancel_next_drop_request(id)).await {
        Err(error) if !error.is_missing() => Err(error),
        _ => Ok(Page::Redirect(path(id))),
    }
}

/// Shows whether the buyer has asked to be notified of the next sale of product `id`. Once that sale is
/// published, the shop replaces the request with a reminder of its opening or with an e-mail. From then
/// on, this page redirects to the sale's reminder page.
pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let product = load::product(v, id).await?;
    let request = match v.send(op::get_next_drop_request(id)).await {
        Err(error) if error.is_missing() => None,
        found => Some(found?),
    };
    if request.is_none()
        && let Some(next) = successor::best_sale(v, &product, None).await?
        && successor::exists(&product, None)
    {
        return Ok(Page::Redirect(super::reminder::path(&next.id)));
    }
    let chosen = request.as_ref().and_then(|it| it.variant_id.as_ref());
    let variant = product.variants.iter().find(|it| Some(&it.id) == chosen);
    let name = full_name(&product.name, variant.map_or(&product.options, |it| &it.options));
    let title =
        if request.is_some() { text!(v, "next-drop-asked") } else { text!(v, "reminder-no-mail") };
    let body = html! {
        section.notice data-next-drop=(if request.is_some() { "asked" } else { "none" }) {
            h1 { (title) }
            div.intent { p { strong { (name) } } }
            @if request.is_some() {
                p { (text!(v, "next-drop-asked-hint")) }
                p { a.button.big href="/" { (text!(v, "next-drop-to-shop")) } }
                form method="post" action={ (path(id)) "/removal" } { button.quiet { (text!(v, "next-drop-cancel")) } }
            } @else { (form(v, &product, None, false)) }
        }
    };
    Ok(Page::private(title, body))
}
