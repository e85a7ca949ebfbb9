//! Exchanging units of an order for another variant.

use firstcome_api_types::op;
use firstcome_api_types::order::{LineBody, OrderBody};
use firstcome_api_types::variant::options_text;
use firstcome_api_types::words::{Availability, OrderAction};
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::json;

use super::order_lookup::{load, path_of};
use super::parts::titled;
use super::{action, conflict, redisplay};
use crate::error::PageError;
use crate::form;
use crate::page::Page;
use crate::visit::Visit;

/// Renders the link for exchanging an order line for another variant, or nothing if that is not
/// possible.
pub(super) fn link(v: &Visit, order: &OrderBody, line: &LineBody) -> Html {
    let is_possible = order.allows(&OrderAction::Exchange)
        && !line.options.is_empty()
        && line.refunded_quantity < line.quantity;
    html! { @if is_possible {
        " · " a.inline href={ (path_of(order)) "/exchanges?from=" (id_of(line)) } { (text!(v, "console-exchange")) "…" }
    } }
}

fn id_of(line: &LineBody) -> &str {
    line.sale_id.as_ref().unwrap_or(&line.product_id)
}

pub(super) async fn page(v: &Visit, id: &str, is_form: bool) -> Result<Page, PageError> {
    let path = format!("orders/{id}/exchanges");
    let title = text!(v, "console-exchange");
    let problem = match is_form.then(|| action::send::<OrderBody>(v, &path)) {
        None => None,
        Some(sent) => match sent.await {
            Ok(order) => return Ok(Page::Redirect(path_of(&order))),
            Err(PageError::Refused(problem)) if problem.is_about_input() => Some(problem),
            Err(error) if conflict::is_conflict(v, &error) => {
                return action::after_conflict(v, &path).await;
            }
            Err(error) => return Err(error),
        },
    };
    let order = load(v, id).await?;
    let from = v.optional_form_value("from").or_else(|| v.query_param("from"));
    let Some(line) = order.lines.iter().find(|line| Some(id_of(line)) == from.as_deref()) else {
        // The order no longer has this item, because it was already exchanged in another browser tab.
        return Ok(Page::Redirect(path_of(&order)));
    };
    let parent = v.send(op::get_product(&line.product_id)).await?.parent_id;
    let mut others = v.send(op::get_product(&parent.ok_or(PageError::NotFound)?)).await?.variants;
    others.retain(|it| it.id != line.product_id && it.status != Availability::Discontinued);
    let left = line.quantity.saturating_sub(line.refunded_quantity);
    let quantity = if is_form { v.form_value("quantity").to_owned() } else { left.to_string() };
    let body = || {
        let given = html! {
            @if is_form { (conflict::still_seen(v)) } @else { (conflict::seen(&order)) }
            (form::hidden("from", id_of(line)))
            div.field { label { span { (text!(v, "console-exchange-for")) }
                select name="to" aria-invalid=[form::is_invalid(v, "to")] required { @for it in &others {
                    option value=(it.id) selected[v.form_value("to") == it.id] { (options_text(&it.options)) }
                } }
                (form::error(v, "to"))
            } }
        };
        html! {
            p.facts { a href=(path_of(&order)) { code { (order.name()) } } span { (line.full_name()) " × " (left) } }
            @if others.is_empty() { p.empty { (text!(v, "console-exchange-none")) } }
            @else { (action::unfolded(v, &path, &path_of(&order), &given, &json!({ "quantity": quantity }))) }
        }
    };
    Ok(problem.map_or_else(|| titled(&title, &body()), |it| redisplay(v, &title, &it, body)))
}
