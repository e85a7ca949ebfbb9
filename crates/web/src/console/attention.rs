//! Alerts about orders that need staff attention: the buyer has withdrawn from the purchase or asked to
//! cancel, the shipping label is outdated, or the sale was canceled but the order's units could not be
//! taken back.

use firstcome_api_types::op;
use firstcome_api_types::order::{Acknowledgement, OrderBody};
use firstcome_api_types::words::{OrderAction, OrderConcern, OrderStatus};
use firstcome_i18n::text;
use maud::{Html, html};

use super::order_lookup::path_of;
use super::parts::{card, cell, table};
use super::{action, conflict};
use crate::error::PageError;
use crate::form;
use crate::format::{exact_time, last_moment};
use crate::order_lines::line_of;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

/// Renders an alert for each reason why an order needs staff attention. Adds buttons to decide on a
/// buyer's legal withdrawal from the purchase, to reject a buyer's request to cancel, and to acknowledge
/// the other alerts. For a withdrawal that awaits a decision, also shows the dates of the withdrawal
/// period.
pub(super) fn notices(v: &Visit, order: &OrderBody) -> Html {
    let decide = |verdict: &str| {
        action::button_with(
            v,
            &format!("orders/{}/withdrawal-decisions/{verdict}", order.id),
            &path_of(order),
            &conflict::seen(order),
        )
    };
    html! {
        @for it in &order.attention {
            p.refused role="alert" data-attention=(it) {
                strong { (word(v, format!("attention.{it}"))) ". " } (word(v, format!("hint.attention.{it}")))
            }
        }
        @if let Some(period) = order.withdrawal_period.as_ref().filter(|_| order.attention.contains(&OrderConcern::Withdrawal)) {
            dl.pairs {
                dt { (word(v, "arrived_at")) } dd { (exact_time(v, &period.arrived_at)) }
                dt { (word(v, "period_ends_at")) } dd { (last_moment(v, &period.ends_at)) }
                @if let Some(last) = order.withdrawals.last() {
                    dt { (word(v, "withdrawn_at")) } dd { (exact_time(v, &last.received_at)) }
                }
            }
            p.hint { (text!(v, "console-withdrawal-holidays")) }
        }
        @if !order.attention.is_empty() {
            div.steps {
                @if order.allows(&OrderAction::RejectCancellation) {
                    (action::button_with(v, &format!("orders/{}/cancellation-rejections", order.id), &path_of(order), &conflict::seen(order)))
                }
                @if order.allows(&OrderAction::DecideWithdrawal) {
                    (decide("acceptance"))
                    @if order.status == OrderStatus::Paid && crate::order_lines::has_parcel(order) { (decide("shipped")) }
                    (decide("rejection"))
                }
                (seen_button(v, std::slice::from_ref(order), &path_of(order)))
            }
        }
    }
}

/// Renders a table of the buyer's legal withdrawals from this purchase, or nothing if there are none.
pub(super) fn withdrawals(v: &Visit, order: &OrderBody) -> Html {
    let rows = order.withdrawals.iter().map(|statement| {
        let lines = statement.lines.iter().filter_map(|it| Some((line_of(order, it)?, it.quantity)));
        [
            exact_time(v, &statement.received_at),
            html! { @for (line, units) in lines { (line.full_name()) " × " (units) br; } },
            match &statement.decision {
                Some(it) => html! { (word(v, if it.accepted { "accepted" } else { "rejected" })) " " (it.reason.as_deref().unwrap_or_default()) },
                None => cell(word(v, &statement.effect)),
            },
        ]
    });
    html! { @if !order.withdrawals.is_empty() { (card(&word(v, "withdrawals"), &table(v, ["time", "items", "status"], rows))) } }
}

/// Renders the button that acknowledges the `label_outdated`, `called_off` and `postponed` notices of these
/// orders, if they have any and the visitor may acknowledge them.
pub(super) fn seen_button(v: &Visit, orders: &[OrderBody], next: &str) -> Html {
    let informs = |it: &OrderConcern| {
        matches!(
            it,
            OrderConcern::LabelOutdated | OrderConcern::CalledOff | OrderConcern::Postponed
        )
    };
    let ids: Vec<_> = orders
        .iter()
        .filter(|it| it.attention.iter().any(informs))
        .map(|it| it.id.as_str())
        .collect();
    html! {
        @if !ids.is_empty() && v.may(op::acknowledge_orders::OPERATION) {
            form method="post" action="/console/order-acknowledgements" {
                (form::key()) (form::hidden("next", next)) (form::hidden("order_ids", &ids.join(" ")))
                button.quiet { (text!(v, "console-attention-seen", count = ids.len())) }
            }
        }
    }
}

/// Records that staff have seen the alerts on the orders listed in the submitted form, and redirects.
pub(super) async fn acknowledge(v: &Visit) -> Result<Page, PageError> {
    let order_ids = v.form_value("order_ids").split(' ').map(str::to_owned).collect();
    v.submit(op::acknowledge_orders(&Acknowledgement { order_ids })).await?;
    Ok(Page::Redirect(v.next()))
}
