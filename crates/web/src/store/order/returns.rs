//! The buyer's choice of which units of an order to return.

use firstcome_api_types::op;
use firstcome_api_types::order::{LineBody, NewReturn, OrderBody};
use firstcome_i18n::text;
use maud::{Markup, html};

use crate::error::PageError;
use crate::form::{self, Errors};
use crate::format::money;
use crate::order_lines::{named, units_left};
use crate::visit::Visit;

/// Whether there is more than one unit to choose from.
pub(super) fn has_choice(v: &Visit, order: &OrderBody) -> bool {
    v.shop.offers_field(op::return_order::OPERATION, "lines")
        && order.lines.iter().map(returnable).sum::<u32>() > 1
}

const fn returnable(line: &LineBody) -> u32 {
    if line.returnable { units_left(line) } else { 0 }
}

/// A quantity selector for each line. By default, everything is returned.
pub(super) fn inputs(v: &Visit, order: &OrderBody) -> Markup {
    html! {
        @for (position, line) in order.lines.iter().enumerate().filter(|(_, it)| returnable(it) > 0) {
            @let (name, most) = (format!("units{position}"), returnable(line));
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

/// The request for the chosen units. A form without the selectors returns everything.
pub(super) fn entered(v: &Visit, order: &OrderBody) -> Result<NewReturn, PageError> {
    let all: Vec<_> = order.lines.iter().map(returnable).collect();
    let (mut units, mut errors) = (all.clone(), Errors::default());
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
    Ok(NewReturn { lines: (units != all).then(|| named(order, &units)) })
}
