//! A buyer's legal right to withdraw from the contract: the withdrawal page that every page links to,
//! the withdrawal form, and the status of submitted withdrawals.

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::order::{LineBody, NewWithdrawal, OrderBody};
use firstcome_api_types::withdrawal::WithdrawalBody;
use firstcome_api_types::words::{OrderConcern, OrderStatus, WithdrawalEffect};
use firstcome_i18n::text;
use maud::{Html, html};

use super::{elsewhere, load, returns, status};
use crate::auth::{form_page, redisplay};
use crate::error::PageError;
use crate::format::{exact_time, money, time};
use crate::order_lines::{line_of, may_withdraw, units_of};
use crate::page::Page;
use crate::problem::Problem;
use crate::visit::Visit;
use crate::words::{SLOT, fill};
use crate::{form, url};

/// Checks whether online withdrawal applies to the order: the shop offers it, or did when the order
/// was placed.
pub(super) fn applies(v: &Visit, order: &OrderBody) -> bool {
    v.shop.details.withdrawal || order.withdrawal_offered
}

/// Returns the path of the order's withdrawal form.
fn path(order: &OrderBody) -> String {
    format!("{}/withdrawals", url::order(&order.id))
}

/// Renders the page `/withdrawal`: the buyer's orders that they can withdraw from.
pub(in crate::store) async fn list(v: &Visit) -> Result<Page, PageError> {
    let title = text!(v, "withdrawal-title");
    let orders = match v.send(v.page(op::list_orders(), 50, &[])).await {
        Err(PageError::Unauthenticated) => None,
        Err(error) if error.code() == Some(Code::UserBlocked) => None,
        orders => Some(orders?),
    };
    let open: Vec<_> =
        orders.iter().flat_map(|it| &it.data).filter(|it| may_withdraw(v, it)).collect();
    if open.is_empty() && !v.shop.details.withdrawal {
        return Err(PageError::NotFound);
    }
    let paid_elsewhere: Vec<_> = orders
        .iter()
        .flat_map(|it| &it.data)
        .filter(|it| elsewhere::is_paid_externally(it) && it.status != OrderStatus::Canceled)
        .collect();
    let body = html! {
        h1 { (title) }
        @if let Some(orders) = &orders {
            @if !open.is_empty() { p { (text!(v, "withdrawal-choose")) } }
            @else if paid_elsewhere.is_empty() { p.empty { (text!(v, "withdrawal-no-orders")) } }
            ul.rows {
                @for order in open {
                    li { a href=(path(order)) {
                        span { (items(order)) }
                        strong { (money(v, &order.total)) @if order.plus_tax { " " (text!(v, "elsewhere-plus-tax")) } }
                        span.hint { (order.name()) br; (time(v, &order.placed_at)) }
                        span.state.{ "is-" (order.status) } { (status::title(v, order)) }
                    } }
                }
            }
            @for order in paid_elsewhere {
                p { a href=(url::order(&order.id)) { (items(order)) } br; (elsewhere::handled(v, order)) }
            }
            @if let Some(cursor) = &orders.next_cursor {
                p { a.button.quiet href={ "/withdrawal?cursor=" (url::encode(cursor)) } { (text!(v, "order-older-orders")) } }
            }
        } @else {
            p { (text!(v, "withdrawal-log-in-first")) }
            p { a.button href=(url::login("/withdrawal")) { (text!(v, "withdrawal-log-in")) } }
            p { a href="/withdrawal/code" { (text!(v, "withdrawal-without-login")) } }
        }
    };
    Ok(Page::private(title, html! { div.column { (body) } }))
}

/// Renders the order's remaining items with their quantities.
fn items(order: &OrderBody) -> Html {
    let lines = order.lines.iter().zip(units_of(order)).filter(|(_, units)| *units > 0);
    html! { @for (line, units) in lines { (line.full_name()) " × " (units) br; } }
}

/// Shows the form on which the buyer confirms their withdrawal from an order.
pub(in crate::store) async fn ask(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order = load(v, id).await?;
    if !may_withdraw(v, &order) {
        return Ok(Page::Redirect(url::order(id)));
    }
    statement(v, &order).await.map(|page| page(None))
}

/// Loads the buyer's details, and returns a closure that renders the withdrawal form with an
/// optional error.
async fn statement<'v>(
    v: &'v Visit,
    order: &'v OrderBody,
) -> Result<impl FnOnce(Option<&Problem>) -> Page + 'v, PageError> {
    let user = v.send(op::get_me().local()).await?;
    let known = user.name.or_else(|| Some(order.address.as_ref()?.recipient.clone()));
    let name = v.form().get("name").cloned().or(known).unwrap_or_default();
    let all = units_of(order);
    let is_unpaid = order.status == OrderStatus::PaymentPending;
    Ok(move |problem: Option<&Problem>| {
        let content = html! {
            form method="post" action=(path(order)) {
                (form::key()) (form::hidden("next", &path(order)))
                (stated_so_far(v, order, &all))
                p { (text!(v, "withdrawal-statement", id = order.name())) }
                @if is_unpaid || all.iter().sum::<u32>() == 1 { p { (items(order)) } }
                @else { (returns::inputs(v, order, &all)) }
                @if is_unpaid { p.hint { (text!(v, "withdrawal-unpaid")) } }
                (form::field(v, &text!(v, "account-your-name"), "name", "text", &name, "name"))
                @if let Some(email) = &user.email { p.hint { (text!(v, "withdrawal-mail-to", email = email)) } }
                button.big { (text!(v, "withdrawal-confirm")) }
            }
            p { a href=(url::order(&order.id)) { (text!(v, "confirm-keep-order")) } }
        };
        form_page(v, &text!(v, "withdrawal-title"), problem, &content)
    })
}

/// Renders a notice of the units that the buyer has already withdrawn from or is returning. It explains
/// that the quantities in a new withdrawal include those units, instead of adding to them.
///
/// `all` has the remaining units of each order line. The notice appears only if there is a line in which
/// some of those units, but not all, are already withdrawn from or being returned.
fn stated_so_far(v: &Visit, order: &OrderBody, all: &[u32]) -> Html {
    let stated = |it: &LineBody| it.withdrawn_quantity.unwrap_or(0).max(it.returning_quantity);
    let has_more = order.lines.iter().zip(all).any(|(line, all)| (1..*all).contains(&stated(line)));
    html! {
        @if has_more {
            div.waiting {
                p {
                    (text!(v, "withdrawal-so-far"))
                    @for line in order.lines.iter().filter(|it| stated(it) > 0) { br; (line.full_name()) " × " (stated(line)) }
                }
                p { (text!(v, "withdrawal-not-added")) }
            }
        }
    }
}

/// Submits the buyer's legal withdrawal from a purchase, and redirects to the order's page.
pub(in crate::store) async fn submit(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order = load(v, id).await?;
    let sent = async {
        let lines = returns::entered(v, &order, &units_of(&order))?;
        v.submit(op::withdraw_from_order(
            id,
            &NewWithdrawal { name: v.form_value("name").to_owned(), lines },
        ))
        .await
    };
    // Redirect to the list of withdrawals on the order's page. That also works if the form was submitted
    // twice, because the list then shows the withdrawal from the first submission.
    let shown = Page::Redirect(format!("{}#withdrawals", url::order(id)));
    match sent.await {
        Ok(_) => Ok(shown),
        Err(error)
            if error.code() == Some(Code::IdempotencyKeyReused) || !may_withdraw(v, &order) =>
        {
            Ok(shown)
        }
        Err(error) => {
            let page = statement(v, &order).await?;
            redisplay(v, error, |problem| page(Some(problem)))
        }
    }
}

/// Renders the link from an order's page to the form for withdrawing from that purchase.
pub(super) fn button(v: &Visit, order: &OrderBody) -> Html {
    html! { a.button.quiet href=(path(order)) { (text!(v, "withdrawal-link")) } }
}

/// Renders the buyer's legal withdrawals from this purchase and their results, newest first.
pub(super) fn section(v: &Visit, order: &OrderBody) -> Html {
    html! {
        @if !order.withdrawals.is_empty() {
            section #withdrawals { @for it in order.withdrawals.iter().rev() { (row(v, order, it)) } }
        }
    }
}

/// Renders a buyer's withdrawal from the contract: when it was received, its items and the name that the
/// buyer gave. If the withdrawal needs a decision by staff, adds that decision or a note that it is
/// pending.
fn row(v: &Visit, order: &OrderBody, statement: &WithdrawalBody) -> Html {
    let is_open = order.attention.contains(&OrderConcern::Withdrawal);
    html! {
        div.waiting role="status" data-effect=(statement.effect) {
            p { strong { (fill(&text!(v, "withdrawal-received", time = SLOT), &exact_time(v, &statement.received_at))) } }
            p {
                @for it in &statement.lines {
                    @if let Some(line) = line_of(order, it) { (line.full_name()) " × " (it.quantity) br; }
                }
                @if let Some(name) = &statement.name { bdi { (name) } }
            }
            @match (&statement.decision, &statement.effect) {
                (Some(decision), _) => p {
                    @if decision.accepted { (text!(v, "withdrawal-accepted")) } @else { (text!(v, "withdrawal-rejected")) }
                    @if let Some(reason) = &decision.reason { " " q { (reason) } }
                },
                (None, WithdrawalEffect::WithStaff) if is_open => p { (text!(v, "withdrawal-with-staff")) },
                _ => {},
            }
        }
    }
}
