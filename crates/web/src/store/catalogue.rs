//! The home page: the cover, the sales, then the products.

use std::sync::Arc;

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::words::{Availability, SaleState};
use firstcome_i18n::text;
use maud::{Html, html};

use super::product::{Offer, current_sales, is_sale_of, stock_text, successor};
use super::{load, polling, terms};
use crate::error::{PageError, or_nothing};
use crate::format::{deadline, ms_until};
use crate::page::{HtmlPage, Page, Preview};
use crate::visit::Visit;
use crate::words::SLOT;
use crate::{picture, url};
use firstcome_api_types::image;

const SALES_MAX: usize = 48;
/// The minimum number of products for which the home page shows a search box. Fewer products can be seen
/// at a glance.
const SEARCH_PRODUCTS_MIN: usize = 13;
/// The maximum number of extra product lookups for the pictures on sale cards. A lookup is needed when a
/// sale's product is not in the page's product list.
const LOOKUPS_MAX: usize = 8;
/// The target of a link that opens a new tab.
const NEW_TAB: Option<&str> = Some("_blank");

pub(super) async fn home(v: &Visit) -> Result<Page, PageError> {
    let search = v.query_param("q");
    let is_first = search.is_none() && v.query_param("cursor").is_none();
    let sales = current_sales(v).await?;
    let products = or_nothing(v.send_public(v.page(op::list_products(), 24, &["q"])).await)?;
    let featured = &sales[..if is_first { sales.len().min(SALES_MAX) } else { 0 }];
    let unlisted = unlisted_products(v, featured, &products.data).await;
    let product_of =
        |sale: &SaleBody| products.data.iter().chain(&unlisted).find(|it| it.id == sale.product_id);
    // Skip a product that can be bought only through sales if one of its sales is already featured on
    // this page, because the same card would appear twice.
    let is_repeated =
        |it: &ProductBody| it.sale_only && featured.iter().any(|sale| sale.product_id == it.id);
    let listed: Vec<_> = products.data.iter().filter(|it| !is_repeated(it)).collect();
    let has_products = featured.is_empty() || !listed.is_empty() || products.next_cursor.is_some();
    let has_search = !is_first || products.data.len() >= SEARCH_PRODUCTS_MIN;
    let body = html! {
        h1.hidden { (v.shop.name) }
        @if is_first { (introduction(v)) }
        @if !featured.is_empty() {
            section {
                h2.hidden { (text!(v, "catalogue-limited-sales")) }
                ul.cards.featured { @for sale in featured { li { (sale_card(v, sale, product_of(sale), None)) } } }
            }
        }
        @if has_products {
            section {
                div.heading {
                    h2 { (text!(v, "catalogue-products")) }
                    @if has_search { form.search role="search" {
                        input type="search" name="q" value=(search.as_deref().unwrap_or_default())
                            aria-label=(text!(v, "catalogue-search-products"))
                            placeholder=(text!(v, "common-search"));
                        button.quiet { (text!(v, "common-search")) }
                    } }
                }
                @if products.data.is_empty() {
                    p.empty { @if is_first { (text!(v, "catalogue-empty")) }
                        @else { (text!(v, "catalogue-nothing-found")) } }
                }
                ul.cards { @for product in listed { li { (product_card(v, product, &sales)) } } }
                @if let Some(cursor) = &products.next_cursor {
                    @let q = search.as_deref().map_or_default(url::encode);
                    p { a.button.quiet href={ "/?q=" (q) "&cursor=" (url::encode(cursor)) } {
                        (text!(v, "catalogue-more-products"))
                    } }
                }
            }
        }
    };
    let image = featured
        .iter()
        .find(|it| successor::is_public(it))
        .and_then(product_of)
        .and_then(|it| it.image_url.clone());
    let title = v.shop.name.clone();
    let preview = Some(Box::new(Preview::new("/".to_owned(), v.shop.details.intro.clone(), image)));
    Ok(Page::Html(HtmlPage { is_public: true, preview, ..HtmlPage::new(title, body) }))
}

/// Renders the home page's cover picture and introduction, if the shop has any.
fn introduction(v: &Visit) -> Html {
    let intro = &v.shop.details.intro;
    let cover = v.shop.details.cover.as_ref();
    let cover = cover.and_then(|id| id.parse().ok()).map(image::path);
    html! { @if intro.is_some() || cover.is_some() {
        div.cover {
            @if let Some(url) = cover { (picture::photo(v, &url, "", "70rem", false)) }
            @if let Some(intro) = intro { p.intro { (intro) } }
        }
    } }
}

/// Renders a sale's card for an `iframe` on another site. Once the sale has ended or sold out,
/// shows the product's next public sale if there is one.
pub(super) async fn embedded_sale(v: &Visit, id: &str) -> Result<Page, PageError> {
    let sale = load::whole_sale(v, id).await?;
    let product = load::product(v, &sale.product_id).await?;
    let next = successor::of(v, &sale, &product).await?;
    embedded(v, &product, Some(next.as_ref().unwrap_or(&sale))).await
}

/// Renders an embeddable card for a product's current or next public sale. Without such a sale, shows
/// the product's own card. But if the product cannot be bought outside sales, shows its last sold-out
/// public sale instead, if it has one.
pub(super) async fn embedded_product(v: &Visit, id: &str) -> Result<Page, PageError> {
    let product = load::product(v, id).await?;
    let sale = successor::best_sale(v, &product, None).await?;
    let sale = sale.filter(|it| it.state != SaleState::SoldOut || !is_for_sale(&product));
    embedded(v, &product, sale.as_ref()).await
}

/// Renders the `iframe` page with the card of `sale`, or else of `product`. It refreshes itself by
/// polling, and its link opens a new tab.
async fn embedded(
    v: &Visit,
    product: &ProductBody,
    sale: Option<&SaleBody>,
) -> Result<Page, PageError> {
    let card = match sale {
        Some(sale) if sale.product_id == product.id => sale_card(v, sale, Some(product), NEW_TAB),
        Some(sale) => {
            sale_card(v, sale, Some(&*load::product(v, &sale.product_id).await?), NEW_TAB)
        }
        None => large_product_card(v, product),
    };
    let seconds = polling::page_seconds(v, sale.map(|it| it.opens_at.as_str()));
    let body = html! {
        h1.hidden { (v.shop.name) }
        div.featured data-live data-every=(seconds) { (card) }
    };
    Ok(Page::Html(HtmlPage {
        is_public: true,
        refresh_seconds: Some(seconds),
        ..HtmlPage::new(sale.map_or(&product.name, |it| &it.title), body)
    }))
}

/// Loads up to `LOOKUPS_MAX` products of these sales that are not in `listed`. Errors are ignored,
/// because a card works without its picture.
async fn unlisted_products(
    v: &Visit,
    sales: &[SaleBody],
    listed: &[ProductBody],
) -> Vec<ProductBody> {
    let mut ids: Vec<&str> = sales.iter().map(|sale| sale.product_id.as_str()).collect();
    ids.retain(|id| listed.iter().all(|product| product.id != *id));
    ids.truncate(LOOKUPS_MAX);
    let mut found = Vec::new();
    for id in ids {
        found.extend(v.get_local(op::get_product(id)).await.ok().map(Arc::unwrap_or_clone));
    }
    found
}

fn sale_card(
    v: &Visit,
    sale: &SaleBody,
    product: Option<&ProductBody>,
    target: Option<&str>,
) -> Html {
    html! {
        a.card href=(url::page_of(&sale.id)) target=[target] {
            (tile(v, product, &sale.title, "35rem"))
            span.caption {
                span.name { (sale.title) }
                span.price { (Offer::of_sale(sale).price_text(v)) }
                @if let Some(product) = product { (terms::labels(v, product, Some(sale))) }
                @if sale.opening.is_draw() && ms_until(v, &sale.opens_at) > 0 { strong.term { (text!(v, "draw-badge")) } }
                @match sale.state {
                    SaleState::Scheduled if sale.opening.is_draw() => span.soon {
                        (deadline(v, &sale.opens_at, &text!(v, "draw-in", countdown = SLOT), &text!(v, "draw-at", time = SLOT)))
                    },
                    SaleState::Scheduled => span.soon {
                        (deadline(v, &sale.opens_at, &text!(v, "catalogue-opens-in", countdown = SLOT),
                            &text!(v, "catalogue-opens-at", time = SLOT)))
                    },
                    SaleState::Paused => span.stock { (text!(v, "catalogue-paused-for-moment")) },
                    SaleState::Closed | SaleState::Discontinued => span.stock { (text!(v, "catalogue-this-sale-is-over")) },
                    _ => span.stock { (stock_text(v, &sale.stock)) },
                }
                span.button { (text!(v, "catalogue-see-sale")) }
            }
        }
    }
}

/// Renders a large card for a product that has no sale, with the same layout as a sale's card.
fn large_product_card(v: &Visit, product: &ProductBody) -> Html {
    html! {
        a.card href=(url::page_of(&product.id)) target=[NEW_TAB] {
            (tile(v, Some(product), &product.name, "35rem"))
            span.caption {
                span.name { (product.name) }
                span.price { (Offer::of_product(product, &[]).price_text(v)) }
                @if is_for_sale(product) { (terms::labels(v, product, None)) }
                @else { span.stock { (text!(v, "catalogue-not-on-sale")) } }
                span.button { (text!(v, "card-see-product")) }
            }
        }
    }
}

/// Returns whether a product is offered outside sales: its status is `Available`, and it is not
/// `sale_only`.
pub(super) fn is_for_sale(product: &ProductBody) -> bool {
    product.status == Availability::Available && !product.sale_only
}

fn product_card(v: &Visit, product: &ProductBody, sales: &[SaleBody]) -> Html {
    let is_for_sale = is_for_sale(product);
    let sale = sales.iter().find(|sale| !is_for_sale && is_sale_of(sale, product));
    let offer = sale.map_or_else(|| Offer::of_product(product, &[]), Offer::of_sale);
    html! {
        a.card href=(url::page_of(&product.id)) {
            (tile(v, Some(product), &product.name, "17rem"))
            span.name { (product.name) }
            span.price { (offer.price_text(v)) }
            @if is_for_sale || sale.is_some() { (terms::labels(v, product, sale)) }
            @if !is_for_sale {
                span.stock {
                    @if sale.is_some() { (text!(v, "catalogue-in-limited-sale")) }
                    @else if product.sale_only { (text!(v, "catalogue-not-on-sale")) }
                    @else { (text!(v, "catalogue-sold-out")) }
                }
            }
        }
    }
}

/// Renders a product's picture, or the first letter of `name` if it has none. Screen readers skip
/// it, because the name is shown beside it.
pub(super) fn tile(v: &Visit, product: Option<&ProductBody>, name: &str, width: &str) -> Html {
    html! {
        span.picture aria-hidden="true" {
            @if let Some(url) = product.and_then(|it| it.image_url.as_ref()) { (picture::photo(v, url, "", width, true)) }
            @else { (name.chars().next().unwrap_or('·')) }
        }
    }
}
