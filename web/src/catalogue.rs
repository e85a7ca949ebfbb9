//! What there is to buy.

use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use maud::{Markup, html};

use crate::look::{countdown, money, stock};
use crate::model::List;
use crate::visit::{PageError, Visit};
use crate::{Page, Shown, look};

/// Without script, a page that waits for a sale is loaded again this often.
const AGAIN_SECONDS: u32 = 5;

/// Sales, then products.
pub(super) async fn home(v: &Visit) -> Result<Page, PageError> {
    let search = v.parameter("q");
    let is_first = search.is_none() && v.cursor().is_empty();
    let mut sales: Vec<SaleBody> = Vec::new();
    if is_first {
        for state in ["open", "scheduled"] {
            let path = format!("/v1/sales?limit=24&state={state}");
            sales.extend(v.public::<List<SaleBody>>(&path).await?.data);
        }
    }
    let query = search.as_ref().map(|text| format!("&q={}", look::escaped(text)));
    let path = format!("/v1/products?limit=24{}{}", query.unwrap_or_default(), v.cursor());
    let products: List<ProductBody> = v.public(&path).await?;
    let body = html! {
        h1.hidden { (v.shop_name) }
        @if !sales.is_empty() {
            section {
                h2 { (v.say("Limited sales", "한정 판매")) }
                ul.cards { @for sale in &sales { li { (sale_card(v, sale, &products.data)) } } }
            }
        }
        section {
            h2 { (v.say("Products", "상품")) }
            form.search role="search" {
                input type="search" name="q" value=(search.as_deref().unwrap_or_default())
                    aria-label=(v.say("Search products", "상품 검색"))
                    placeholder=(v.say("Search", "검색"));
                button.quiet { (v.say("Search", "검색")) }
            }
            @if products.data.is_empty() {
                p.hint { @if is_first { (v.say("Nothing is for sale yet.", "아직 상품이 없습니다.")) }
                    @else { (v.say("Nothing found.", "검색 결과가 없습니다.")) } }
            }
            ul.cards { @for product in &products.data { li { (product_card(v, product)) } } }
            @if let Some(cursor) = &products.next_cursor {
                @let q = search.as_deref().map(look::escaped).unwrap_or_default();
                p { a.button.quiet href={ "/?q=" (q) "&cursor=" (look::escaped(cursor)) } {
                    (v.say("More products", "더 보기"))
                } }
            }
        }
    };
    Ok(Page::public(v.say("Shop", "쇼핑몰"), body))
}

fn sale_card(v: &Visit, sale: &SaleBody, products: &[ProductBody]) -> Markup {
    let product = products.iter().find(|product| product.id == sale.product_id);
    html! {
        a.card href={ "/sales/" (sale.id) } {
            (picture(product.and_then(|product| product.image_url.as_deref()), &sale.title))
            span.name { (sale.title) }
            span.price { (money(v, &sale.price)) }
            @if sale.state == "scheduled" {
                span.soon { (v.say("Opens in ", "시작까지 ")) (countdown(&sale.opens_at)) }
            } @else { (stock(v, &sale.stock)) }
        }
    }
}

fn product_card(v: &Visit, product: &ProductBody) -> Markup {
    html! {
        a.card href={ "/products/" (product.id) } {
            (picture(product.image_url.as_deref(), &product.name))
            span.name { (product.name) }
            span.price { (money(v, &product.price)) }
            @if product.status == "out_of_stock" { span.stock { (v.say("Sold out", "품절")) } }
        }
    }
}

/// The picture of a product, or its first letter.
fn picture(url: Option<&str>, name: &str) -> Markup {
    html! {
        span.picture aria-hidden="true" {
            @if let Some(url) = url { img src=(url) alt="" loading="lazy"; }
            @else { (name.chars().next().unwrap_or('·')) }
        }
    }
}

/// One sale: its clock, its stock, and the button.
pub(super) async fn sale(v: &Visit, id: &str) -> Result<Page, PageError> {
    let sale: SaleBody = v.nearby(&format!("/v1/sales/{}", look::escaped(id))).await?;
    let product: ProductBody = v.nearby(&format!("/v1/products/{}", sale.product_id)).await?;
    let is_scheduled = sale.state == "scheduled";
    let body = html! {
        article.product data-sale=(sale.id) data-state=(sale.state) data-opens-at=(sale.opens_at) {
            (picture(product.image_url.as_deref(), &sale.title))
            div {
                h1 { (sale.title) }
                @if sale.title != product.name { p.hint { (product.name) } }
                p.price { (money(v, &sale.price)) }
                @if is_scheduled {
                    p.opening { (v.say("Opens in ", "시작까지 ")) (countdown(&sale.opens_at)) }
                }
                p.standing hidden[is_scheduled] { (state(v, if is_scheduled { "open" } else { &sale.state })) " " (stock(v, &sale.stock)) }
                @match &*sale.state {
                    "scheduled" | "open" => {
                        (buy_form(v, &sale.id, sale.per_customer_limit, is_scheduled))
                        (wish_form(v, &sale.id))
                    }
                    "sold_out" if sale.waitlist => (look::waitlist_form(v, &sale.id)),
                    _ => {}
                }
                @if let Some(closes_at) = sale.closes_at.as_ref().filter(|_| sale.state == "open") {
                    p.hint { (v.say("Until ", "마감 ")) (look::time(closes_at)) }
                }
                (about(&product))
            }
        }
    };
    let again_seconds = (is_scheduled || sale.state == "paused").then_some(AGAIN_SECONDS);
    let shown = Shown { again_seconds, is_public: true, ..Shown::new(sale.title, body) };
    Ok(Page::Shown(shown))
}

fn state(v: &Visit, state: &str) -> Markup {
    let text = match state {
        "open" => v.say("On sale", "판매 중"),
        "paused" => v.say("Paused for a moment", "잠시 중단됨"),
        "sold_out" => v.say("Sold out", "품절"),
        _ => v.say("This sale is over", "종료된 판매입니다"),
    };
    html! { span.state.{ "is-" (state) } { (text) } }
}

/// One product with its general stock.
pub(super) async fn product(v: &Visit, id: &str) -> Result<Page, PageError> {
    let product: ProductBody = v.nearby(&format!("/v1/products/{}", look::escaped(id))).await?;
    let body = html! {
        article.product {
            (picture(product.image_url.as_deref(), &product.name))
            div data-live=(product.status) {
                h1 { (product.name) }
                p.price { (money(v, &product.price)) }
                @for sale in product.sales.iter().flatten() {
                    p.won { (v.say("Limited sale: ", "한정 판매: "))
                        a href={ "/sales/" (sale.id) } { (sale.title) ", " (money(v, &sale.price)) } }
                }
                p data-live data-every="5" { (stock(v, &product.stock)) }
                @match &*product.status {
                    "available" => {
                        (buy_form(v, &product.id, 10, false))
                        (wish_form(v, &product.id))
                    }
                    "out_of_stock" if product.waitlist => (look::waitlist_form(v, &product.id)),
                    _ => {}
                }
                (about(&product))
            }
        }
    };
    Ok(Page::public(product.name, body))
}

fn about(product: &ProductBody) -> Markup {
    html! {
        @if let Some(text) = &product.description {
            div.about { @for line in text.lines() { p { (line) } } }
        }
    }
}

/// The button. Before a sale opens it cannot be pressed; the script frees it by the cluster's clock.
fn buy_form(v: &Visit, target: &str, most: u32, is_early: bool) -> Markup {
    html! {
        form.buy method="post" action="/orders" {
            input type="hidden" name="target" value=(target);
            input type="hidden" name="next" value=(look::page_of(target));
            (look::key())
            @if most > 1 {
                label { (v.say("Quantity", "수량"))
                    select name="quantity" {
                        @for count in 1..=most.min(10) { option value=(count) { (count) } }
                    }
                }
            } @else { input type="hidden" name="quantity" value="1"; }
            button.big disabled[is_early] data-opens[is_early] { (v.say("Buy now", "구매하기")) }
        }
    }
}

fn wish_form(v: &Visit, target: &str) -> Markup {
    html! {
        form method="post" action="/wishlist" {
            input type="hidden" name="target" value=(target);
            input type="hidden" name="quantity" value="1";
            button.quiet { (v.say("Add to wishlist", "위시리스트에 담기")) }
        }
    }
}
