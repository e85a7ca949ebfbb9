//! `robots.txt` and the sitemap. Both are the same for every visitor, so they are cached like the public
//! pages.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::words::SaleState;
use maud::{Html, html};

use super::catalogue::is_for_sale;
use super::product::successor::is_public;
use super::product::{current_sales, is_sale_of};
use crate::error::PageError;
use crate::page::Page;
use crate::url;
use crate::visit::Visit;

/// The maximum number of items that one API list request returns.
const PAGE_SIZE: u32 = 100;
/// The most pages of products, newest first, that are fetched for the sitemap.
const PRODUCT_PAGES_MAX: usize = 10;

/// The rules of `robots.txt`. Crawlers may fetch the pictures below `/v1/`, but must not index a link
/// with an access code.
const RULES: &str = "\
User-agent: *
Allow: /v1/images/
Disallow: /v1/
Disallow: /account
Disallow: /cart
Disallow: /console
Disallow: /login
Disallow: /orders
Disallow: /password
Disallow: /places
Disallow: /setup
Disallow: /sign-up
Disallow: /wishlist
Disallow: /withdrawal
Disallow: /*?*code=
Disallow: /*?*q=
";

pub(super) fn robots(v: &Visit) -> Page {
    let sitemap = v.shop.absolute(url::SITEMAP).map(|url| format!("\nSitemap: {url}\n"));
    Page::Text(format!("{RULES}{}", sitemap.unwrap_or_default()))
}

/// Renders the XML sitemap with the home page, current and sold-out sales, and products. Returns 404 if
/// the shop has no `url`.
///
/// Omits whatever needs an access code. Unpublished drafts never appear, because the API is called
/// anonymously. Reads only one page of sales per sale state, and `PRODUCT_PAGES_MAX` pages of products.
pub(super) async fn sitemap(v: &Visit) -> Result<Page, PageError> {
    let home = v.shop.absolute("/").ok_or(PageError::NotFound)?;
    let mut sales = current_sales(v).await?;
    let sold_out = op::list_sales().query("limit", PAGE_SIZE).query("state", SaleState::SoldOut);
    sales.extend(v.send_public(sold_out).await?.data);
    let products = products(v).await?;
    let of_sales = sales.iter().filter(|it| is_public(it)).map(|it| &it.id);
    let of_products = products.iter().filter(|it| !is_behind_code(it, &sales)).map(|it| &it.id);
    let urls = of_sales.chain(of_products).filter_map(|id| v.shop.absolute(&url::page_of(id)));
    let xml = html! {
        (Html::from_already_escaped_const("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"))
        urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9" {
            @for address in std::iter::once(home).chain(urls) { url { loc { (address) } } "\n" }
        }
    };
    Ok(Page::Text(xml.into_string()))
}

/// Loads the newest public products, up to `PRODUCT_PAGES_MAX` pages.
async fn products(v: &Visit) -> Result<Vec<ProductBody>, PageError> {
    let mut products = Vec::new();
    let mut cursor = None::<String>;
    for _ in 0..PRODUCT_PAGES_MAX {
        let page = v.send_public(op::list_products().page(PAGE_SIZE, cursor)).await?;
        products.extend(page.data);
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    Ok(products)
}

/// Returns whether a product can be bought only in sales that need an access code.
fn is_behind_code(product: &ProductBody, sales: &[SaleBody]) -> bool {
    let mut own = sales.iter().filter(|sale| is_sale_of(sale, product)).peekable();
    !is_for_sale(product) && own.peek().is_some() && !own.any(is_public)
}
