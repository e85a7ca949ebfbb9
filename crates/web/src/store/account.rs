//! The account page: profile, waitlist entries and addresses.

use firstcome_api_types::address::{AddressBody, AddressChange};
use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::user::UserBody;
use firstcome_api_types::variant::full_name;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use firstcome_api_types::words::WaitlistEntryStatus;
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Markup, html};

use super::{address_form, buy, load, room, shipping, terms, waitlist};
use crate::error::PageError;
use crate::form::problem_alert;
use crate::format::address_lines;
use crate::language;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::{form, url};
use firstcome_i18n::Locale;

/// Shows the account page.
pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    account_page(v, None).await
}

async fn account_page(v: &Visit, problem: Option<&Problem>) -> Result<Page, PageError> {
    let user = v.send(op::get_me()).await?;
    let addresses = v.send(op::list_addresses()).await?;
    let places = v.send(op::list_waitlist_entries()).await?;
    let mut rows = Vec::new();
    for place in &places.data {
        let sale = match &place.sale_id {
            Some(id) => load::sale(v, id).await.ok(),
            None => None,
        };
        let product = match sale.as_ref().map(|sale| &sale.product_id).or(place.product_id.as_ref())
        {
            Some(id) => load::product(v, id).await.ok(),
            None => None,
        };
        let is_not_drawn = match &sale {
            Some(sale) => room::was_not_drawn(v, place, sale).await,
            None => false,
        };
        rows.push(waitlist_row(v, place, sale.as_deref(), product.as_deref(), is_not_drawn));
    }
    let is_usable = |it: &AddressBody| it.is_default && v.shop.serves(buy::country_of(v, it));
    let lacks_address = !addresses.data.iter().any(is_usable);
    let is_needed = lacks_address && v.query_param("next").is_some();
    let body = html! {
        h1 { (text!(v, "common-account")) }
        @if v.query_param("notice").is_some_and(|it| it == "password") { p.won role="status" { (text!(v, "account-password-saved")) } }
        p { @if let Some(name) = &user.name { (name) br; } (user.email.as_deref().unwrap_or_default()) }
        @if user.email.is_some() {
            p.links {
                a href="/account/name" { (text!(v, "account-change-name")) }
                a href="/account/email" { (text!(v, "email-change")) }
                a href="/account/password" {
                    @if user.has_password { (text!(v, "auth-change-my-password")) } @else { (text!(v, "account-set-password")) }
                }
            }
        }
        form method="post" action="/logout" { button.quiet { (text!(v, "common-log-out")) } }
        @if !places.data.is_empty() {
            section #places {
                h2 { (text!(v, "account-waitlist")) }
                ul.rows { @for row in rows { li { (row) } } }
            }
        }
        section #address {
            h2 { (text!(v, "account-addresses")) }
            @if is_needed {
                p.won {
                    @if v.next().contains("/ready") { (text!(v, "account-address-for-opening")) }
                    @else { (text!(v, "account-address-needed")) }
                }
            }
            ul.rows { @for address in &addresses.data { li { (address_row(v, address)) } } }
            (problem_alert(v, problem))
            details open[lacks_address || problem.is_some()] {
                summary { (text!(v, "account-add-address")) }
                (new_address_form(v, &user))
            }
        }
        @if let Some(tag) = user.language.as_ref().filter(|_| v.shop.languages.len() > 1) {
            section {
                h2 { (text!(v, "account-language")) }
                (language::buttons(v, Locale::among(&v.shop.languages, tag), "steps"))
            }
        }
        section {
            h2 { (text!(v, "account-export-heading")) }
            p { a href="/account/export" { (text!(v, "account-export-link")) } }
        }
        section {
            h2 { (text!(v, "erasure-heading")) }
            p.hint { (text!(v, "erasure-keeps")) " " (text!(v, "erasure-waits")) }
            p { a href="/account/erasure" { (text!(v, "erasure-link")) } }
        }
    };
    let page = HtmlPage::new(text!(v, "common-account"), html! { div.column { (body) } });
    Ok(Page::Html(HtmlPage {
        status: problem.map_or(StatusCode::OK, Problem::status_code),
        ..page
    }))
}

/// Sends the user's personal data as a JSON download.
pub(super) async fn export(v: &Visit) -> Result<Page, PageError> {
    Ok(Page::Download { name: "my-data.json", body: v.get_stream(op::export_me()).await? })
}

/// Renders a waitlist entry on the account page, with its position or result and, while it waits, a
/// button to leave. `sale` and `product` are `None` for a draft, which buyers cannot see.
/// `is_not_drawn` means that the draw gave all units to others.
fn waitlist_row(
    v: &Visit,
    place: &WaitlistEntryBody,
    sale: Option<&SaleBody>,
    product: Option<&ProductBody>,
    is_not_drawn: bool,
) -> Markup {
    let name = product.map_or_else(
        || place.name.clone().unwrap_or_else(|| text!(v, "waitlist-unnamed-item")),
        |it| full_name(sale.map_or(&it.name, |sale| &sale.title), &it.options),
    );
    let page = match sale {
        Some(sale) if !waitlist::has_room(sale) => Some(url::page_of(&sale.id)),
        _ if place.sale_id.is_some() => Some(url::place(&place.id)),
        _ => product.map(|it| url::page_of(&it.id)),
    };
    let is_called_off = sale.is_some_and(|sale| sale.called_off_at.is_some());
    let has_draw = sale.is_some_and(|sale| sale.opening.is_draw());
    html! {
        a href=[page] { span { (name) " × " (place.quantity) } }
        @match (place.position, &place.order_id) {
            (_, None) if is_called_off => span.hint { (text!(v, "sale-called-off")) },
            (_, None) if is_not_drawn => span { (text!(v, "room-account-not-drawn")) },
            (Some(0), _) => span { (text!(v, "account-you-are-next")) },
            (Some(ahead), _) => span {
                @if place.position_exact { (text!(v, "account-waitlist-ahead", count = ahead)) }
                @else if has_draw { (text!(v, "room-account-ahead-at-most", count = ahead)) }
                @else { (text!(v, "account-waitlist-ahead-at-least", count = ahead)) }
            },
            (None, Some(order)) => a href={ "/orders/" (order) } { (text!(v, "account-your-order")) },
            (None, None) if place.status == WaitlistEntryStatus::Waiting => span { (text!(v, "room-account-entered")) },
            (None, None) => span.hint { (text!(v, "account-waitlist-over")) },
        }
        (room::removal(v, place).unwrap_or_default())
        @if place.status == WaitlistEntryStatus::Waiting && !is_called_off {
            form method="post" action={ "/places/" (place.id) "/removal" } {
                button.quiet { (text!(v, "account-leave")) }
            }
            (terms::of_entry(v, place, sale, product))
            (waitlist::lower_form(v, place, "/account#places"))
        }
    }
}

fn address_row(v: &Visit, address: &AddressBody) -> Markup {
    let button = |step: &str, label: &str| {
        html! {
            form method="post" action={ "/account/addresses/" (address.id) "/" (step) } {
                button.quiet { (label) }
            }
        }
    };
    let country = buy::country_of(v, address);
    html! {
        (address_lines(v, &address.to_delivery_address()))
        @if !v.shop.serves(country) { span.hint { (shipping::not_served_text(v, country)) } }
        @else if address.is_default { span.state { (text!(v, "account-orders-go-here")) } }
        @else { (button("default", &text!(v, "account-send-orders-here"))) }
        (button("removal", &text!(v, "account-remove")))
    }
}

fn new_address_form(v: &Visit, user: &UserBody) -> Markup {
    html! {
        form.address method="post" action="/account/addresses" {
            (form::key())
            input type="hidden" name="next" value=(v.next());
            (address_form::fields(v, &address_form::entered(v, Some(user))))
            button.big { (text!(v, "account-save-address")) }
        }
    }
}

pub(super) async fn add_address(v: &Visit) -> Result<Page, PageError> {
    match save_address(v).await {
        Ok(()) => {
            Ok(Page::Redirect(if v.next() == "/" { "/account".to_owned() } else { v.next() }))
        }
        Err(PageError::Refused(problem)) if problem.status < 500 => {
            v.mark(&problem);
            account_page(v, Some(&problem)).await
        }
        Err(error) => Err(error),
    }
}

/// Saves an address. It becomes the default if the shop delivers there but not to the current default.
async fn save_address(v: &Visit) -> Result<(), PageError> {
    let address = address_form::complete(v)?;
    let saved = v.submit(op::add_address(&address)).await?;
    address_form::fill_account(v, &address).await;
    let is_candidate = !saved.is_default && v.shop.serves(buy::country_of(v, &saved));
    if is_candidate && buy::default_address(v).await?.is_none() {
        change_address(v, &saved.id, "default").await?;
    }
    Ok(())
}

/// Makes the saved address `id` the default if `step` is `default`, and otherwise deletes it.
/// Redirects to the account page.
pub(super) async fn change_address(v: &Visit, id: &str, step: &str) -> Result<Page, PageError> {
    if step == "default" {
        let change = AddressChange { is_default: Some(Some(true)), ..AddressChange::default() };
        v.send(op::update_address(id, &change)).await?;
    } else {
        v.send(op::remove_address(id)).await?;
    }
    Ok(Page::Redirect("/account#address".to_owned()))
}
