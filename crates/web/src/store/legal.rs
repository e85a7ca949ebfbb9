//! The shop's legal pages and the seller's details, and the links to them.

use firstcome_api_types::shop::SellerBody;
use firstcome_i18n::text;
use maud::{Html, html};

use crate::error::PageError;
use crate::language;
use crate::markdown;
use crate::page::Page;
use crate::visit::Visit;

const PAGES: [&str; 4] = ["terms", "privacy", "returns", "seller"];

/// Returns the translated title of a legal page such as `terms`, or `None` if the shop has no
/// content for it.
fn title(v: &Visit, name: &str) -> Option<String> {
    let pages = &v.shop.details.pages;
    let seller = &v.shop.details.seller;
    match name {
        "terms" if pages.terms.is_some() => Some(text!(v, "legal-terms")),
        "privacy" if pages.privacy.is_some() => Some(text!(v, "legal-privacy")),
        "returns" if pages.returns.is_some() => Some(text!(v, "legal-returns")),
        "seller" if *seller != SellerBody::default() => Some(text!(v, "legal-seller")),
        _ => None,
    }
}

/// Renders the legal page `name`: `terms`, `privacy`, `returns` or `seller`. Fails with `NotFound`
/// if the shop has no content for it.
pub(crate) fn page(v: &Visit, name: &str) -> Result<Page, PageError> {
    let title = title(v, name).ok_or(PageError::NotFound)?;
    let pages = &v.shop.details.pages;
    let text = match name {
        "terms" => pages.terms.as_deref(),
        "privacy" => pages.privacy.as_deref(),
        "returns" => pages.returns.as_deref(),
        _ => None,
    };
    let body = html! {
        article.column {
            h1 { (title) }
            @if let Some(text) = text { (markdown::render(text)) } @else { (seller(v, &v.shop.details.seller)) }
            @if let Some(version) = v.shop.details.terms_version.filter(|_| name == "terms") {
                p.hint { (text!(v, "legal-version", version = version)) }
            }
        }
    };
    Ok(Page::public(title, body))
}

/// Renders a link to the legal page `name`, or returns `None` if the shop has no content for it.
pub(super) fn link(v: &Visit, name: &str) -> Option<Html> {
    title(v, name).map(|title| html! { a href={ "/legal/" (name) } { (title) } })
}

/// Renders the storefront's footer: the seller's name, custom and legal links, and the language
/// buttons.
pub(crate) fn footer(v: &Visit) -> Html {
    let withdrawal = v
        .shop
        .details
        .withdrawal
        .then(|| html! { a href="/withdrawal" { strong { (text!(v, "withdrawal-link")) } } });
    let links: Vec<_> = v
        .shop
        .details
        .footer_links
        .iter()
        .map(|it| html! { a href=(it.url) { (it.label) } })
        .chain(PAGES.into_iter().filter_map(|name| link(v, name)))
        .chain(withdrawal)
        .collect();
    html! {
        footer.bottom {
            span { (v.shop.details.seller.legal_name.as_ref().unwrap_or(&v.shop.name)) }
            @if !links.is_empty() {
                nav aria-label=(text!(v, "legal-label")) { @for link in links { (link) } }
            }
            (language::buttons(v, v.locale, "languages"))
        }
    }
}

/// Renders the seller's postal address, contact details and registration numbers.
pub(crate) fn seller(v: &Visit, seller: &SellerBody) -> Html {
    let SellerBody { email, phone, registration, .. } = seller;
    html! {
        address { (postal_lines(v, seller)) }
        p {
            @if let Some(email) = email { (text!(v, "auth-e-mail")) ": " a href={ "mailto:" (email) } { (email) } br; }
            @if let Some(phone) = phone { (text!(v, "common-phone")) ": " (phone) br; }
            @if let Some(numbers) = registration {
                (text!(v, "legal-registration")) ": " @for line in numbers.lines() { (line) br; }
            }
        }
    }
}

/// Renders the seller's address for returns and a link to the returns policy, each if it is set.
pub(super) fn return_address(v: &Visit) -> Html {
    html! {
        @if v.shop.details.seller.address.is_some() {
            p { (text!(v, "legal-send-returns-to")) }
            address { (postal_lines(v, &v.shop.details.seller)) }
        }
        @if let Some(link) = link(v, "returns") { p { (link) } }
    }
}

fn postal_lines(v: &Visit, SellerBody { legal_name, address, .. }: &SellerBody) -> Html {
    html! {
        strong { (legal_name.as_ref().unwrap_or(&v.shop.name)) }
        @for line in address.iter().flat_map(|text| text.lines()) { br; (line) }
    }
}
