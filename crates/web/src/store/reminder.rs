//! Reminder mails for a sale's opening: the button that books one, and the page that says whether a mail
//! will come.

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::reminder::ReminderBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::full_name;
use firstcome_api_types::words::{ReminderStatus, SaleState};
use firstcome_i18n::text;
use maud::{Html, html};

use super::{access_code, buy, clicked_item, load};
use crate::error::PageError;
use crate::format::time;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{SLOT, fill};
use crate::{intent, url};

/// Returns the path of a sale's reminder. A `GET` shows it, and a `POST` books it.
pub(super) fn path(sale: &str) -> String {
    format!("{}/reminder", url::page_of(sale))
}

/// Renders the button that books a reminder, styled as the primary button if `is_main`. It goes
/// inside the sale's form, so that the chosen variant and access code are submitted too.
pub(super) fn button(v: &Visit, sale: &SaleBody, is_main: bool) -> Html {
    html! {
        button.big.quiet[!is_main] formaction=(path(&sale.id)) formnovalidate data-prepare[!sale.opening.is_draw()] {
            (label(v, sale))
        }
    }
}

/// Returns the label of a button that books a reminder.
pub(super) fn label(v: &Visit, sale: &SaleBody) -> String {
    if sale.opening.is_draw() { text!(v, "reminder-book-draw") } else { text!(v, "reminder-book") }
}

/// Renders the sentence that says when a sale opens, or when the entries of a draw close.
pub(super) fn opening(v: &Visit, sale: &SaleBody) -> Html {
    let sentence = if sale.opening.is_draw() {
        text!(v, "draw-at", time = SLOT)
    } else {
        text!(v, "catalogue-opens-at", time = SLOT)
    };
    fill(&sentence, &time(v, &sale.opens_at))
}

/// Loads the buyer's reminder of this sale. Returns `None` if they have booked none.
pub(super) async fn of(v: &Visit, sale: &str) -> Result<Option<ReminderBody>, PageError> {
    match v.send(op::get_reminder(sale)).await {
        Err(error) if error.is_missing() => Ok(None),
        found => found.map(Some),
    }
}

/// Books a reminder mail for the opening of sale `id`, and redirects to the reminder's page. A
/// visitor who is not logged in is sent to the login, and the booking runs afterwards. If the sale
/// has already opened or closed, books nothing and redirects to the sale.
pub(super) async fn book(v: &Visit, id: &str) -> Result<Page, PageError> {
    let sale = load::whole_sale(v, id).await?;
    let target = buy::target(v).unwrap_or_default();
    let variant = sale.variants.iter().find(|it| it.sale_id == target);
    let chosen = variant.map(|it| it.sale_id.as_str());
    match v.send(op::book_reminder(chosen.unwrap_or(&sale.id))).await {
        Ok(_) => Ok(Page::Redirect(v.offer_url(&path(&sale.id), None))),
        Err(PageError::Unauthenticated) => {
            Ok(intent::record(v, clicked_item::describe(v, chosen.unwrap_or(&sale.id)).await, 1))
        }
        // The sale has opened or closed since the page was shown, and its page says so.
        Err(error) if matches!(error.code(), Some(Code::SaleOpen | Code::SaleClosed)) => {
            Ok(Page::Redirect(v.offer_url(&url::page_of(&sale.id), chosen)))
        }
        Err(error) => Err(error),
    }
}

/// Cancels the buyer's reminder of sale `id`, if they still have one, and redirects to the
/// reminder's page either way.
pub(super) async fn cancel(v: &Visit, id: &str) -> Result<Page, PageError> {
    match v.send(op::cancel_reminder(id)).await {
        Err(error) if !error.is_missing() => Err(error),
        _ => Ok(Page::Redirect(v.offer_url(&path(id), None))),
    }
}

/// Shows the page of the buyer's reminder for sale `id`: whether a mail will come, and whether
/// their login lasts until the opening. Redirects to the sale unless it is scheduled or paused.
pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let sale = load::whole_sale(v, id).await?;
    let page = url::page_of(&sale.id);
    let path = path(&sale.id);
    let is_early = matches!(sale.state, SaleState::Scheduled | SaleState::Paused);
    if !is_early {
        return Ok(Page::Redirect(v.offer_url(&page, None)));
    }
    let reminder = of(v, &sale.id).await?;
    let chosen = reminder.as_ref().and_then(|it| it.variant_sale_id.as_deref());
    let variant = sale.variants.iter().find(|it| Some(it.sale_id.as_str()) == chosen);
    let name = variant.map_or_else(|| sale.title.clone(), |it| full_name(&sale.title, &it.options));
    let (title, outlook) = outlook(v, &sale, reminder.as_ref());
    let back = v.offer_url(&format!("{page}/ready"), chosen);
    let product = load::product(v, &sale.product_id).await?;
    let lacks_address = !product.no_shipping && buy::saved_default(v).await?.is_none();
    let body = html! {
        section.notice data-reminder=(reminder.as_ref().map_or("none", |it| it.status.as_str())) {
            h1 { (title) }
            div.intent { p { strong { (name) } } p { (opening(v, &sale)) } }
            p { (outlook) }
            @if let Some(ends_at) = reminder.as_ref().and_then(|it| it.session_ends_at.as_ref()) {
                @if *ends_at > sale.opens_at { p { (text!(v, "reminder-stays-logged-in")) } }
                @else { p { (fill(&text!(v, "reminder-login-ends", time = SLOT), &time(v, ends_at))) } }
            }
            @if reminder.is_none() {
                form method="post" action=(path) { (access_code::kept(v)) button.quiet { (text!(v, "reminder-book")) } }
            }
            @if lacks_address {
                p { a.button.big href={ "/account?next=" (url::encode(&back)) "#address" } { (text!(v, "ready-save-address")) } }
            }
            p { a.button.big.quiet[lacks_address] href=(back) { (text!(v, "reminder-to-sale")) } }
            p { a href={ (page) "/calendar.ics" } { (text!(v, "ready-calendar")) } }
            @if reminder.is_some() {
                form method="post" action={ (path) "/removal" } {
                    (access_code::kept(v)) button.quiet { (text!(v, "reminder-cancel")) }
                }
            }
        }
    };
    Ok(Page::private(title, body))
}

/// Returns the title of a sale reminder's page, and the sentence that says whether a reminder mail will
/// come.
fn outlook(v: &Visit, sale: &SaleBody, reminder: Option<&ReminderBody>) -> (String, String) {
    let Some(reminder) = reminder else {
        return (text!(v, "reminder-none"), text!(v, "reminder-none-hint"));
    };
    let booked = text!(v, "reminder-booked");
    let no_mail = text!(v, "reminder-no-mail");
    match reminder.status {
        ReminderStatus::Scheduled if sale.opening.is_draw() => {
            (booked, text!(v, "reminder-scheduled-draw"))
        }
        ReminderStatus::Scheduled | ReminderStatus::Other(_) => {
            (booked, text!(v, "reminder-scheduled"))
        }
        ReminderStatus::Sent => (booked, text!(v, "reminder-sent")),
        ReminderStatus::TooLate => (no_mail, text!(v, "reminder-too-late")),
        ReminderStatus::LimitReached => (no_mail, text!(v, "reminder-limit-reached")),
        ReminderStatus::NoMailbox => (no_mail, text!(v, "reminder-no-mailbox")),
        ReminderStatus::Entered => (no_mail, text!(v, "reminder-entered")),
    }
}
