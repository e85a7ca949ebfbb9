//! Lets a buyer choose which units of an order to return.

use firstcome_api_types::order::{NewLine, OrderBody};
use firstcome_i18n::text;
use maud::{Html, html};

use crate::error::PageError;
use crate::form::{self, Errors};
use crate::format::money;
use crate::order_lines::{named, units_left};
use crate::visit::Visit;

/// Checks whether the buyer can choose which units to return, because more than one is returnable.
pub(super) fn has_choice(order: &OrderBody) -> bool {
    returnable(order).iter().sum::<u32>() > 1
}

/// Returns the unrefunded units of each line, or 0 for a line whose terms exclude returns. The
/// order's status and return period are not checked.
pub(super) fn returnable(order: &OrderBody) -> Vec<u32> {
    order.lines.iter().map(|line| if line.returnable { units_left(line) } else { 0 }).collect()
}

/// Renders a selector for how many units of each order line to return. `all` holds each line's
/// maximum, which is also the default. Lines with a maximum of 0 are skipped.
pub(super) fn inputs(v: &Visit, order: &OrderBody, all: &[u32]) -> Html {
    html! {
        @for (position, (line, &most)) in order.lines.iter().zip(all).enumerate().filter(|(_, it)| *it.1 > 0) {
            @let name = format!("units{position}");
            @let chosen = v.form_value(&name).parse().ok().filter(|it| *it <= most).unwrap_or(most);
            label { (text!(v, "order-return-units", name = format!("{} × {most}", line.full_name()), price = money(v, &line.unit_price)))
                select name=(name) aria-invalid=[form::is_invalid(v, &name)] {
                    @for count in 0..=most { option value=(count) selected[count == chosen] { (count) } }
                }
                (form::error(v, &name))
            }
        }
    }
}

/// Reads from the form which units to return. `all` is the maximum for each line. Returns `None` if
/// all units are chosen, or if the form has no selectors.
pub(super) fn entered(
    v: &Visit,
    order: &OrderBody,
    all: &[u32],
) -> Result<Option<Vec<NewLine>>, PageError> {
    let mut units = all.to_vec();
    let mut errors = Errors::default();
    for (position, count) in units.iter_mut().enumerate() {
        if v.form().contains_key(&format!("units{position}")) {
            let read = form::count(v, v.form_value(&format!("units{position}")), 0..=*count);
            *count = errors.check(&format!("units/{position}"), read).unwrap_or(*count);
        }
    }
    if units != all && units.iter().all(|count| *count == 0) {
        errors.add("units", text!(v, "order-return-nothing"));
    }
    errors.finish(v)?;
    Ok((units != all).then(|| named(order, &units)))
}
