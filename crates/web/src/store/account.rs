//! The account page: profile, waitlist entries and addresses.

use firstcome_api_types::address::{AddressBody, AddressChange};
use firstcome_api_types::op;
use firstcome_api_types::user::UserBody;
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Html, html};

use super::{address_form, buy, place, shipping};
use crate::error::PageError;
use crate::form;
use crate::form::problem_alert;
use crate::format::address_lines;
use crate::language;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::Visit;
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
        rows.push(place::row(v, place).await);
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

fn address_row(v: &Visit, address: &AddressBody) -> Html {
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

fn new_address_form(v: &Visit, user: &UserBody) -> Html {
    html! {
        form.address method="post" action="/account/addresses" {
            (form::key())
            input type="hidden" name="next" value=(v.next());
            (address_form::fields(v, &address_form::entered(v, Some(user)), None))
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
    let address = address_form::confirmed(v)?;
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
