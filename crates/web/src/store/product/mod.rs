//! The page of a product: its pictures, and either one of its limited sales or the form for buying it
//! outside a sale.
//!
//! The page is the same for every visitor, so that a crowd shares one cached copy. Only [`ready`]
//! renders a personalized version.

pub(super) mod calendar;
mod checklist;
mod conditions;
mod costs;
pub(super) mod draft;
pub(super) mod draw;
mod forms;
pub(super) mod gallery;
mod live;
mod offer;
mod picker;
mod preview;
pub(super) mod successor;

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::words::{Availability, SaleState};
use firstcome_i18n::text;
use maud::{Html, html};

use self::checklist::Buyer;
pub(super) use self::offer::{Offer, is_empty, is_sale_of, stock_text};
use super::{buy, load, next_drop, polling, reminder, terms, waitlist};
use crate::error::PageError;
use crate::format::{countdown, time};
use crate::page::{HtmlPage, Page};
use crate::visit::Visit;
use crate::words::{SLOT, fill};
use crate::{markdown, url};

/// The states in which a sale counts as current: open, paused or scheduled. A product's page prefers its
/// sales in this order.
const CURRENT: [SaleState; 3] = [SaleState::Open, SaleState::Paused, SaleState::Scheduled];

/// Returns the sales that are open, paused or scheduled.
pub(super) async fn current_sales(v: &Visit) -> Result<Vec<SaleBody>, PageError> {
    let mut sales = Vec::new();
    for state in CURRENT {
        let sales_in_state = op::list_sales().query("limit", 100).query("state", &state);
        let mut found = v.send_public(sales_in_state).await?.data;
        if state == SaleState::Scheduled {
            found.sort_by(|one, other| one.opens_at.cmp(&other.opens_at));
        }
        sales.append(&mut found);
    }
    Ok(sales)
}

/// Renders the page of a sale. If `id` is the sale of one variant, redirects to the parent sale that
/// groups all variants.
pub(super) async fn sale(v: &Visit, id: &str) -> Result<Page, PageError> {
    let sale = load::sale(v, id).await?;
    if let Some(parent) = &sale.parent_id {
        return Ok(Page::Redirect(v.offer_url(&url::page_of(parent), Some(&sale.id))));
    }
    successor::page(v, &sale).await
}

/// Renders the personal page of a sale before its opening, with what a logged-in buyer still has to
/// do.
pub(super) async fn ready(v: &Visit, id: &str) -> Result<Page, PageError> {
    let address = buy::saved_default(v).await?;
    let sale = load::sale(v, id).await?;
    if sale.state != SaleState::Scheduled || sale.parent_id.is_some() {
        let chosen = v.query_param("variant");
        return Ok(Page::Redirect(v.offer_url(&url::page_of(id), chosen.as_deref())));
    }
    let country = address.map(|it| buy::country_of(v, &it).to_owned());
    let has_reminder = reminder::of(v, id).await?.is_some();
    let buyer = match country {
        Some(country) if !v.shop.serves(&country) => {
            Buyer { country: None, unserved: Some(country), has_reminder }
        }
        country => Buyer { country, unserved: None, has_reminder },
    };
    sale_page(v, &sale, &*load::product(v, &sale.product_id).await?, Some(&buyer)).await
}

/// Shows a product's page, or that of its sale if it is only available there. A variant redirects
/// to its parent.
pub(super) async fn product(v: &Visit, id: &str) -> Result<Page, PageError> {
    let product = load::product(v, id).await?;
    if let Some(parent) = &product.parent_id {
        return Ok(Page::Redirect(v.offer_url(&url::page_of(parent), Some(&product.id))));
    }
    let mut sales = product.sales.clone().unwrap_or_default();
    let rank = |sale: &SaleBody| CURRENT.iter().position(|state| sale.state == *state);
    // Among sales that have opened, the newest comes first. Among scheduled sales, the next to open
    // comes first.
    sales.sort_by(|one, other| other.opens_at.cmp(&one.opens_at));
    sales.sort_by_key(|sale| {
        let is_last_resort = rank(sale).is_none();
        let awaited = (sale.state == SaleState::Scheduled).then(|| sale.opens_at.clone());
        (is_last_resort, !successor::is_public(sale), rank(sale), awaited)
    });
    let is_for_sale = product.status == Availability::Available && !product.sale_only;
    // If the product has its own waitlist and no current sale, show the product's page with that
    // waitlist instead of a sold-out sale's page.
    let has_waitlist = product.waitlist && !product.sale_only;
    let first = sales.first().filter(|sale| rank(sale).is_some() || !has_waitlist);
    if let Some(sale) = first.filter(|_| !is_for_sale) {
        let others = sales.iter().skip(1).filter(|it| rank(it).is_some());
        return Ok(successor::with_others(v, sale_page(v, sale, &product, None).await?, others));
    }
    if !product.variants.is_empty() {
        // Also look for sales of a single variant, such as one size. They belong to that variant, so the
        // parent product's list of sales omits them.
        let others = current_sales(v).await?.into_iter();
        sales.extend(others.filter(|it| it.product_id != product.id && is_sale_of(it, &product)));
    }
    sales.retain(|sale| rank(sale).is_some());
    Ok(product_page(v, &product, &sales))
}

async fn sale_page(
    v: &Visit,
    sale: &SaleBody,
    product: &ProductBody,
    buyer: Option<&Buyer>,
) -> Result<Page, PageError> {
    sale_page_choosing(v, sale, product, buyer, chosen(v).as_deref()).await
}

/// Renders the page of a sale, with the variant or the colour that `choice` names already selected.
/// With a `buyer` or an access code, the page is personal and is not cached. The page refreshes
/// itself while the sale is paused, or does not yet take orders or entries.
async fn sale_page_choosing(
    v: &Visit,
    sale: &SaleBody,
    product: &ProductBody,
    buyer: Option<&Buyer>,
    choice: Option<&str>,
) -> Result<Page, PageError> {
    let offer = Offer::of_sale(sale).choosing(choice).with_admission(v).await?;
    let is_early = sale.state == SaleState::Scheduled;
    let is_draw = sale.opening.is_draw();
    let country = buyer.and_then(|it| it.country.as_deref());
    let country = country.unwrap_or_else(|| v.shop.home_country().code());
    let refresh = polling::page_seconds(v, offer.entries_open_at.or(Some(&sale.opens_at)));
    let is_over = matches!(sale.state, SaleState::Closed | SaleState::Discontinued);
    let version = polling::version(v, sale, product);
    // The page of a sale with a draw gets no event stream, because being fast gives no advantage there.
    // Its script polls the cached page instead.
    let panel = html! {
        div.offer data-sale=[(!is_draw).then_some(&sale.id)] data-live=[is_draw.then(|| offer.version(&version))]
            data-state=(sale.state) data-opens-at=(sale.opens_at) data-version=(version) data-poll=(polling::seconds(v, sale, 0))
            data-left=(text!(v, "stock-left", count = "{}")) data-plenty=(text!(v, "stock-in-stock"))
            data-low=(text!(v, "stock-almost-gone")) data-none=(text!(v, "catalogue-sold-out")) {
            h1 { (sale.title) }
            @if sale.title != product.name { p.hint { (product.name) } }
            @if !product.options.is_empty() { p { (options_text(&product.options)) } }
            (costs::price(v, product, &offer, country))
            @if offer.is_collecting() { (draw::timing(v, sale)) p { (text!(v, "draw-explained")) } }
            @else if is_early { (opening(v, sale)) }
            p.standing hidden[is_early] data-live[is_draw] data-every=[is_draw.then_some(refresh)] {
                (live::badge(v, sale))
                " " span.stock aria-live=[(!is_draw).then_some("polite")] data-stock {
                    @if CURRENT.contains(&sale.state) { (stock_text(v, &sale.stock)) }
                }
            }
            (live::forms(v, (sale, product), &offer, (buyer, country)))
            @if is_draw || (!is_early && waitlist::has_room(sale)) { (draw::links(v, sale)) }
            (about(product))
            (costs::section(v, product, &offer, country))
            @if is_early && !is_draw { (checklist::section(v, product, &offer, buyer)) }
            @if let Some(closes_at) = sale.closes_at.as_ref().filter(|_| !is_over) {
                p.hint data-until-over { (fill(&text!(v, "catalogue-closes-at", time = SLOT), &time(v, closes_at))) }
            }
        }
    };
    // Reload automatically only while no form is usable, because a reload would clear a draw's entry form.
    let is_waiting =
        offer.is_early() || offer.entries_open_at.is_some() || sale.state == SaleState::Paused;
    Ok(Page::Html(HtmlPage {
        refresh_seconds: is_waiting.then_some(refresh),
        refresh_to: Some(offer.url(v, offer.choice())),
        is_public: buyer.is_none() && v.access_code().is_none(),
        ..page(v, &sale.title, &offer, product, &panel)
    }))
}

/// Returns the variant selected in the submitted form, or else the URL's `variant` parameter, or
/// `None`.
fn chosen(v: &Visit) -> Option<String> {
    v.chosen_variant().map(str::to_owned).or_else(|| v.query_param("variant"))
}

/// Renders a sale's opening time. The page's script adds a countdown, and the buyer's local time if that
/// differs from the shop's.
fn opening(v: &Visit, sale: &SaleBody) -> Html {
    html! {
        div.opening {
            p data-scripted hidden {
                (fill(&text!(v, "catalogue-opens-in", countdown = SLOT), &countdown(v, &sale.opens_at)))
                br; (time(v, &sale.opens_at))
            }
            noscript { p { (fill(&text!(v, "catalogue-opens-at", time = SLOT), &time(v, &sale.opens_at))) } }
            p.hint hidden data-local=(text!(v, "catalogue-your-time", time = "{}"))
                data-at=(sale.opens_at) data-zone=(v.shop.zone.name()) {}
        }
    }
}

/// Renders a product's page, where its general stock is sold. `sales` are the sales that have units
/// of the product.
fn product_page(v: &Visit, product: &ProductBody, sales: &[SaleBody]) -> Page {
    let offer = Offer::of_product(product, sales).choosing(chosen(v).as_deref());
    let is_offered = product.status != Availability::Discontinued && !product.sale_only;
    let country = v.shop.home_country().code();
    // The page's script replaces the forms only when this `data-live` version changes.
    let sales_shown: Vec<_> = sales.iter().map(|sale| polling::version(v, sale, product)).collect();
    let shop = (v.shop.details.version, v.shop.pay_within_seconds);
    let version = offer.version(&(product.version, &product.status, shop, sales_shown));
    let panel = html! {
        div.offer data-live=(version) {
            h1 { (product.name) }
            (costs::price(v, product, &offer, country))
            @for sale in sales {
                @let link = html! {
                    a href=(url::page_of(&sale.id)) { (sale.title) ", " (Offer::of_sale(sale).price_text(v)) }
                };
                p.won { (fill(&text!(v, "catalogue-limited-sale-link", link = SLOT), &link)) }
            }
            p.stock data-live data-every=(polling::page_seconds(v, None)) {
                @if product.status == Availability::Discontinued { (text!(v, "catalogue-discontinued")) }
                @else if product.sale_only { (text!(v, "catalogue-sale-only")) }
                @else if product.status == Availability::Available {
                    @if offer.variants.is_empty() { (stock_text(v, &product.stock)) }
                } @else if sales.is_empty() { (live::state(v, &SaleState::SoldOut)) }
            }
            @if is_offered {
                (forms::all(v, product, &offer, country))
                (conditions::section(v, product, &offer, None))
                (about(product))
                (costs::section(v, product, &offer, country))
            } @else { (next_drop::form(v, product, None, true)) (about(product)) p { (terms::returns(v, product)) } }
        }
    };
    let is_public = v.access_code().is_none();
    Page::Html(HtmlPage { is_public, ..page(v, &product.name, &offer, product, &panel) })
}

/// Renders the product's Markdown description, if it has one.
fn about(product: &ProductBody) -> Html {
    html! { @if let Some(text) = &product.description { div.about { (markdown::render(text)) } } }
}

/// Assembles a product or sale page from its gallery, the purchase `panel` and its link preview. If the
/// item or one of its variants is sold out, visitors without JavaScript also get a link to their orders,
/// because their own unpaid order may have taken the last unit.
fn page(
    v: &Visit,
    title: &str,
    offer: &Offer<'_>,
    product: &ProductBody,
    panel: &Html,
) -> HtmlPage {
    let is_gone = offer.is_sold_out || offer.variants.iter().any(|it| it.is_gone);
    let body = html! {
        // The visitor's own unpaid order may have taken the last unit. This page is cached for all
        // visitors and cannot show that without JavaScript, so link to their orders.
        @if is_gone { noscript { p.successor { a href="/orders" { (text!(v, "unfinished-without-script")) } } } }
        article.product { (gallery::of_offer(v, product, offer)) (panel) }
    };
    let preview = preview::of(v, title, product, offer);
    HtmlPage { preview: Some(Box::new(preview)), ..HtmlPage::new(title, body) }
}
