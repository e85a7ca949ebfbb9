//! What a buyer can do with an order. Canceling and returning ask for confirmation first.

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::order::{NewReturn, OrderBody};
use firstcome_api_types::words::{OrderAction, OrderStatus};
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Html, html};

use super::{has_parcel, load, returns, withdrawal};
use crate::error::PageError;
use crate::form::hidden;
use crate::format::{money, time};
use crate::order_lines::units_left;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::store::legal;
use crate::visit::Visit;
use crate::words::{SLOT, fill};
use crate::{form, url};

/// The error codes which mean that the order's current status does not allow the buyer's action.
const OUT_OF_DATE: [Code; 4] =
    [Code::HandledElsewhere, Code::NotCancelable, Code::NotReturnable, Code::WrongStatus];

/// An action that a buyer can take on an order, such as canceling it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::store) enum Step {
    Cancel,
    Receive,
    Return,
    WithdrawReturn,
}

impl Step {
    const ALL: [Self; 4] = [Self::Cancel, Self::Receive, Self::Return, Self::WithdrawReturn];

    /// Returns the action whose URL ends with this path segment.
    pub(in crate::store) fn named(segment: &str) -> Result<Self, PageError> {
        Self::ALL.into_iter().find(|step| step.segment() == segment).ok_or(PageError::NotFound)
    }

    const fn segment(self) -> &'static str {
        match self {
            Self::Cancel => "cancellations",
            Self::Receive => "receptions",
            Self::Return => "returns",
            Self::WithdrawReturn => "return-withdrawals",
        }
    }

    fn path(self, id: &str) -> String {
        format!("{}/{}", url::order(id), self.segment())
    }

    fn is_offered(self, order: &OrderBody) -> bool {
        order.allows(&match self {
            Self::Cancel if asks_staff(order) => OrderAction::RequestCancellation,
            Self::Cancel => OrderAction::Cancel,
            Self::Receive => OrderAction::Confirm,
            Self::Return => OrderAction::Return,
            Self::WithdrawReturn => OrderAction::WithdrawReturn,
        })
    }

    fn is_done(self, order: &OrderBody) -> bool {
        match self {
            Self::Cancel => order.status == OrderStatus::Canceled,
            Self::Receive => order.status == OrderStatus::Confirmed,
            Self::Return => {
                matches!(order.status, OrderStatus::ReturnRequested | OrderStatus::Returned)
            }
            Self::WithdrawReturn => {
                matches!(order.status, OrderStatus::Shipping | OrderStatus::Delivered)
            }
        }
    }

    fn needs_confirmation(self, order: &OrderBody) -> bool {
        match self {
            Self::Cancel | Self::Return => self.is_offered(order),
            Self::Receive | Self::WithdrawReturn => false,
        }
    }

    fn label(self, v: &Visit, order: &OrderBody) -> String {
        match self {
            Self::Cancel if order.reservation => text!(v, "order-cancel-reservation"),
            Self::Cancel if asks_staff(order) => text!(v, "order-request-cancellation"),
            Self::Cancel => text!(v, "order-cancel-order"),
            Self::Receive if has_parcel(order) => text!(v, "order-i-have-received-it"),
            Self::Receive => text!(v, "order-complete"),
            Self::Return => text!(v, "order-return-it"),
            Self::WithdrawReturn => text!(v, "order-withdraw-return"),
        }
    }

    fn form(self, order: &OrderBody, content: &Html) -> Html {
        html! {
            form method="post" action=(self.path(&order.id)) {
                (form::key()) (hidden("next", &url::order(&order.id))) (content)
            }
        }
    }
}

/// Returns whether the buyer can only ask staff to cancel the order.
fn asks_staff(order: &OrderBody) -> bool {
    order.packed_at.is_some() || order.allows(&OrderAction::RequestCancellation)
}

/// Renders why the buyer cannot cancel a paid order, if its terms are the reason: a remaining item needs no
/// shipping and is not returnable, or its `cancel_until` has passed.
fn cancel_restriction(v: &Visit, order: &OrderBody) -> Option<Html> {
    if order.external || order.status != OrderStatus::Paid || order.allows(&OrderAction::Cancel) {
        return None;
    }
    let lines = || order.lines.iter().filter(|line| units_left(line) > 0);
    if let Some(line) = lines().find(|line| line.no_shipping && !line.returnable) {
        return Some(html! { (text!(v, "order-cancel-final-sale", name = line.full_name())) });
    }
    let (until, name) =
        lines().filter_map(|line| Some((line.cancel_until.as_deref()?, line.full_name()))).min()?;
    Some(fill(&text!(v, "order-cancel-too-late", name = name, time = SLOT), &time(v, until)))
}

/// Renders a button for each action that the buyer can take on the order now, such as canceling or
/// returning it.
pub(super) fn buttons(v: &Visit, order: &OrderBody) -> Html {
    // Withdrawing from the contract, a buyer's legal right, has the same effect as canceling or
    // returning. So a withdrawal button replaces those two buttons. Canceling is offered instead if the
    // buyer has not committed to the order yet, or if a non-returnable item means that staff would have
    // to decide on a withdrawal.
    let is_final_sale = order.lines.iter().any(|line| !line.returnable && units_left(line) > 0);
    let prefers_cancel = Step::Cancel.is_offered(order) && (order.reservation || is_final_sale);
    let withdraws = order.allows(&OrderAction::Withdraw) && !prefers_cancel;
    let is_shown = |step: &Step| {
        step.is_offered(order) && !(withdraws && matches!(step, Step::Cancel | Step::Return))
    };
    html! {
        div.steps {
            @for step in Step::ALL.into_iter().filter(is_shown) {
                (step.form(order, &html! { (hidden("ask", "true")) button.quiet { (step.label(v, order)) } }))
            }
            @if withdraws { (withdrawal::button(v, order)) }
        }
        @if let Some(why) = cancel_restriction(v, order) { p.hint data-code="not_cancelable" { (why) } }
        @if Step::Receive.is_offered(order) && Step::Return.is_offered(order) && !withdrawal::applies(v, order) {
            p.hint { (text!(v, "order-receive-hint", button = Step::Receive.label(v, order))) }
        }
    }
}

/// Performs a buyer's action on an order, such as canceling it, or first asks for confirmation. The
/// order is read again, because it may have been paid in another tab.
pub(in crate::store) async fn take(v: &Visit, id: &str, step: Step) -> Result<Page, PageError> {
    if v.form_value("confirmed").is_empty() {
        let order = load(v, id).await?;
        let is_asked = v.form().contains_key("ask") || order.status != OrderStatus::PaymentPending;
        if is_asked && step.needs_confirmation(&order) {
            return Ok(Page::Redirect(step.path(id)));
        }
    }
    let request = match step {
        Step::Cancel => op::request_cancellation(id),
        Step::Receive => op::confirm_order(id),
        Step::Return => {
            let order = load(v, id).await?;
            match returns::entered(v, &order, &returns::returnable(&order)) {
                Err(PageError::Refused(problem)) if step.is_offered(&order) => {
                    v.mark(&problem);
                    return Ok(question(v, &order, step, Some(&problem)));
                }
                // Send the request even if nothing can be returned, and let the API refuse it.
                lines => op::return_order(id, &NewReturn { lines: lines.unwrap_or_default() }),
            }
        }
        Step::WithdrawReturn => op::withdraw_return(id),
    };
    let is_done = match v.submit(request).await {
        Ok(_) => true,
        // The order's status no longer allows the action, so the buyer clicked on an outdated page.
        // Check whether the action has already been done.
        Err(error) if error.code().is_some_and(|code| OUT_OF_DATE.contains(&code)) => {
            step.is_done(&load(v, id).await?)
        }
        Err(error) => return Err(error),
    };
    let notice = if is_done { "" } else { "?notice=unchanged" };
    Ok(Page::Redirect(format!("{}{notice}", url::order(id))))
}

/// The page that says what a cancellation or a return leads to, and asks for confirmation.
pub(in crate::store) async fn ask(v: &Visit, id: &str, step: Step) -> Result<Page, PageError> {
    let order = load(v, id).await?;
    if !step.needs_confirmation(&order) {
        return Ok(Page::Redirect(url::order(id)));
    }
    let is_request = step == Step::Cancel && asks_staff(&order);
    Ok(if is_request { request_question(v, &order) } else { question(v, &order, step, None) })
}

/// Renders the page that asks a buyer whether to request the cancellation of an order.
fn request_question(v: &Visit, order: &OrderBody) -> Page {
    let title = text!(v, "confirm-cancel-title", id = order.name());
    let content = html! {
        (hidden("confirmed", "true"))
        p { @if order.packed_at.is_some() { (text!(v, "confirm-cancel-packed")) } @else { (text!(v, "confirm-cancel-by-shop")) } }
        button.big { (Step::Cancel.label(v, order)) }
    };
    let body = html! {
        section.notice {
            h1 { (title) }
            (Step::Cancel.form(order, &content))
            p { a href=(url::order(&order.id)) { (text!(v, "confirm-keep-order")) } }
        }
    };
    Page::private(title, body)
}

fn question(v: &Visit, order: &OrderBody, step: Step, problem: Option<&Problem>) -> Page {
    let is_return = step == Step::Return;
    let has_choice = is_return && returns::has_choice(order);
    let left = order.lines.iter().filter(|line| units_left(line) > 0);
    let (given_up, kept): (Vec<_>, Vec<_>) = left.partition(|line| !is_return || line.returnable);
    let mut refund = order.payment.refundable.clone();
    if !kept.is_empty() {
        let prices =
            given_up.iter().map(|it| it.unit_price.amount.saturating_mul(units_left(it).into()));
        refund.amount = refund.amount.min(prices.fold(0, i64::saturating_add));
    }
    let keep = if order.reservation {
        text!(v, "confirm-keep-reservation")
    } else {
        text!(v, "confirm-keep-order")
    };
    let (title, yes) = if is_return {
        (text!(v, "confirm-return-title", id = order.name()), text!(v, "confirm-return-yes"))
    } else if order.reservation {
        (text!(v, "confirm-release-title", id = order.name()), text!(v, "confirm-release-yes"))
    } else {
        (text!(v, "confirm-cancel-title", id = order.name()), text!(v, "confirm-cancel-yes"))
    };
    let content = html! {
        // Omit the form's `confirmed` field for an unpaid order. If the order is paid before this form
        // is submitted, the buyer then has to confirm again.
        @if order.status != OrderStatus::PaymentPending { (hidden("confirmed", "true")) }
        @if has_choice { (returns::inputs(v, order, &returns::returnable(order))) }
        @else { ul { @for line in given_up { li { (line.full_name()) " × " (units_left(line)) } } } }
        @for line in kept { p { (text!(v, "confirm-return-kept", name = line.full_name())) } }
        @if !is_return { p { (text!(v, "confirm-cancel-final")) } }
        @else if has_parcel(order) { p { (text!(v, "order-return-send-back")) } (legal::return_address(v)) }
        @else { p { (text!(v, "order-return-shop-decides")) } }
        @if refund.amount > 0 {
            @let amount = money(v, &refund);
            p {
                strong {
                    @if is_return { (text!(v, "confirm-return-refund", amount = amount)) }
                    @else { (text!(v, "confirm-cancel-refund", amount = amount)) }
                }
                @if has_choice { " " (text!(v, "order-return-some")) }
            }
        }
        @if is_return { p.hint { (text!(v, "confirm-return-withdrawable")) } }
        button.big { (yes) }
    };
    let body = html! {
        section.notice {
            h1 { (title) }
            (form::problem_alert(v, problem))
            (step.form(order, &content))
            p { a href=(url::order(&order.id)) { (keep) } }
        }
    };
    let status = problem.map_or(StatusCode::OK, Problem::status_code);
    Page::Html(HtmlPage { status, ..HtmlPage::new(title, body) })
}
