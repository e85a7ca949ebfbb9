//! What a buyer can do with an order. Steps that give up goods ask for confirmation first.

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::order::{NewReturn, OrderBody};
use firstcome_api_types::words::OrderStatus;
use firstcome_domain::Feature;
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Markup, html};

use super::elsewhere;
use super::{has_parcel, is_confirming, is_unshipped, load, returns, withdrawal};
use crate::error::PageError;
use crate::form::hidden;
use crate::format::{money, time};
use crate::order_lines::{may_withdraw, units_left};
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::store::legal;
use crate::store::load::ms_until;
use crate::visit::Visit;
use crate::words::{SLOT, fill};
use crate::{form, url};

/// The refusals of a step that the order's current status does not allow.
const OUT_OF_DATE: [Code; 4] =
    [Code::HandledElsewhere, Code::NotCancelable, Code::NotReturnable, Code::WrongStatus];

/// A step that a buyer takes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::store) enum Step {
    Cancel,
    Receive,
    Return,
    WithdrawReturn,
}

impl Step {
    const ALL: [Self; 4] = [Self::Cancel, Self::Receive, Self::Return, Self::WithdrawReturn];

    /// The step with this last path segment.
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
        match self {
            Self::Cancel => is_unshipped(order) && !is_confirming(order),
            Self::Receive => order.status == OrderStatus::Delivered,
            Self::Return => {
                matches!(order.status, OrderStatus::Shipping | OrderStatus::Delivered)
                    && order.lines.iter().any(|line| line.returnable && units_left(line) > 0)
            }
            Self::WithdrawReturn => order.status == OrderStatus::ReturnRequested,
        }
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
            Self::Cancel => text!(v, "order-cancel-order"),
            Self::Receive if has_parcel(order) => text!(v, "order-i-have-received-it"),
            Self::Receive => text!(v, "order-complete"),
            Self::Return => text!(v, "order-return-it"),
            Self::WithdrawReturn => text!(v, "order-withdraw-return"),
        }
    }

    fn form(self, order: &OrderBody, content: &Markup) -> Markup {
        html! {
            form method="post" action=(self.path(&order.id)) {
                (form::key()) (hidden("next", &url::order(&order.id))) (content)
            }
        }
    }
}

/// Renders why an order's terms forbid its buyer to cancel it: a remaining item needs no shipping
/// and is not returnable, or its `cancel_until` has passed. Returns `None` otherwise, and also if
/// the order is external or not in status `Paid`, or the feature level lacks such terms.
async fn cancel_restriction(v: &Visit, order: &OrderBody) -> Result<Option<Markup>, PageError> {
    if order.external
        || order.status != OrderStatus::Paid
        || !v.shop.level.has(Feature::CancellationTerms)
    {
        return Ok(None);
    }
    let lines = || order.lines.iter().filter(|line| units_left(line) > 0);
    if let Some(line) = lines().find(|line| line.no_shipping && !line.returnable) {
        return Ok(Some(html! { (text!(v, "order-cancel-final-sale", name = line.full_name())) }));
    }
    let first =
        lines().filter_map(|line| Some((line.cancel_until.as_deref()?, line.full_name()))).min();
    let Some((until, name)) = first else { return Ok(None) };
    let why =
        || fill(&text!(v, "order-cancel-too-late", name = name, time = SLOT), &time(v, until));
    Ok((ms_until(v, until).await? <= 0).then(why))
}

/// Renders a button for each action that the buyer can take on the order now, such as canceling or
/// returning it.
pub(super) async fn buttons(v: &Visit, order: &OrderBody) -> Result<Markup, PageError> {
    let bound = cancel_restriction(v, order).await?;
    // With the withdrawal function, the buyer's report only confirms what a timer has assumed.
    let keeps_window = withdrawal::applies(v, order);
    let is_offered = |step: &Step| {
        step.is_offered(order)
            && !elsewhere::is_paid_externally(order)
            && !elsewhere::is_closing(order)
            && (*step != Step::Cancel || bound.is_none())
            && (*step != Step::Receive || !keeps_window || order.status_assumed)
    };
    // A withdrawal does what canceling or returning does, so the page offers only one of them. Canceling wins
    // where there is no contract yet, or where a withdrawal would have to wait for staff.
    let is_final_sale = order.lines.iter().any(|line| !line.returnable && units_left(line) > 0);
    let prefers_cancel = is_offered(&Step::Cancel) && (order.reservation || is_final_sale);
    let withdraws =
        may_withdraw(v, order) && !elsewhere::is_paid_externally(order) && !prefers_cancel;
    let is_shown = |step: &Step| {
        is_offered(step) && !(withdraws && matches!(step, Step::Cancel | Step::Return))
    };
    Ok(html! {
        div.steps {
            @for step in Step::ALL.into_iter().filter(is_shown) {
                (step.form(order, &html! { (hidden("ask", "true")) button.quiet { (step.label(v, order)) } }))
            }
            @if withdraws { (withdrawal::button(v, order)) }
        }
        @if let Some(why) = &bound { p.hint data-code="not_cancelable" { (why) } }
        @if Step::Receive.is_offered(order) && Step::Return.is_offered(order) && !keeps_window {
            p.hint { (text!(v, "order-receive-hint", button = Step::Receive.label(v, order))) }
        }
    })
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
        Step::Cancel => op::cancel_order(id),
        Step::Receive => op::confirm_order(id),
        Step::Return => {
            let order = load(v, id).await?;
            match returns::entered(v, &order, &returns::returnable(&order)) {
                Err(PageError::Refused(problem)) if step.is_offered(&order) => {
                    v.mark(&problem);
                    return Ok(question(v, &order, step, Some(&problem)));
                }
                // If no return is possible, the API says so.
                lines => op::return_order(id, &NewReturn { lines: lines.unwrap_or_default() }),
            }
        }
        Step::WithdrawReturn => op::withdraw_return(id),
    };
    let is_done = match v.submit(request).await {
        Ok(_) => true,
        // The button was on a stale page.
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
    if !step.needs_confirmation(&order) || cancel_restriction(v, &order).await?.is_some() {
        return Ok(Page::Redirect(url::order(id)));
    }
    Ok(question(v, &order, step, None))
}

fn question(v: &Visit, order: &OrderBody, step: Step, problem: Option<&Problem>) -> Page {
    let is_return = step == Step::Return;
    let has_choice = is_return && returns::has_choice(v, order);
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
        // A confirmation given for an unpaid order must not apply once the order is paid.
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
