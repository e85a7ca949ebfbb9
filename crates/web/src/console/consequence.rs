//! Notes on how a change affects buyers, where that is not obvious. Staff see them before they
//! confirm.

use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::full_name;
use firstcome_i18n::text;
use serde_json::Value;

use crate::format::{money, number};
use crate::visit::Visit;

/// Returns the note that tells staff what changing `field` to `new` will affect, or `None` if there
/// is no such note.
pub(super) fn of(v: &Visit, field: &str, new: &Value) -> Option<String> {
    Some(match field {
        "price" => text!(v, "console-edit-price-note"),
        "tax_basis_points" => text!(v, "console-edit-tax-note"),
        "draft" if new == true => text!(v, "console-edit-draft-note"),
        "sale_only" if new == false => text!(v, "console-edit-general-stock-note"),
        "per_customer_limit" => text!(v, "console-edit-limit-note"),
        "pay_within_seconds" => text!(v, "console-edit-deadline-note"),
        "opens_at" => text!(v, "console-edit-opening-note"),
        "opening.mode" if new != "first_come" => text!(v, "console-draw-fixed-note"),
        "limit_by" => text!(v, "console-edit-limit-by-note"),
        "access" if new == "code" => text!(v, "console-edit-access-note"),
        "status" if new == "discontinued" => text!(v, "console-edit-discontinue-note"),
        "order_retention_seconds" if !new.is_null() => text!(v, "console-edit-archive-note"),
        "returnable" | "cancel_until" => text!(v, "console-edit-terms-note"),
        "ship_after_seconds" if !new.is_null() => text!(v, "console-edit-ship-timer-note"),
        "return_after_seconds" if !new.is_null() => text!(v, "console-edit-return-timer-note"),
        "ship_after_seconds" | "deliver_after_seconds" | "return_after_seconds"
            if new.is_null() =>
        {
            text!(v, "console-edit-timer-off-note")
        }
        "role" => text!(v, "console-edit-role-note"),
        "blocked" if new == true => text!(v, "console-edit-block-note"),
        _ => return None,
    })
}

/// Returns the note telling staff that `count` people on a waitlist will be mailed about a change,
/// or `None` if no mail would be sent.
pub(super) fn line_mail(v: &Visit, count: u64) -> Option<String> {
    (count > 0).then(|| text!(v, "console-notice-line", count = count, number = number(v, count)))
}

/// Returns the note telling staff that the buyers of `count` orders will be mailed a new shipping
/// date, or `None` if no mail would be sent.
pub(super) fn new_date(v: &Visit, count: u64) -> Option<String> {
    (count > 0).then(|| text!(v, "console-notice-buyers", count = count, number = number(v, count)))
}

/// Returns the note telling staff that closing a sale ends the wait of `count` people on its
/// waitlist, or `None` if no mail would be sent to them.
pub(super) fn line_end(v: &Visit, count: u64) -> Option<String> {
    (count > 0).then(|| text!(v, "console-close-line", count = count, number = number(v, count)))
}

/// Returns the note telling staff that anybody can buy a sale's unsold units once it closes.
/// Returns `None` if no units are left, or the product cannot be bought outside sales.
pub(super) fn leftovers(v: &Visit, sale: &SaleBody, product: &ProductBody) -> Option<String> {
    let left = sale.stock.numbers.unwrap_or_default().available;
    (product.is_sold_outside_sales() && left > 0 && !sale.draft)
        .then(|| text!(v, "console-close-units", number = number(v, left)))
}

/// Returns the notes that tell staff whether a sale will follow a change of its product's price,
/// and which of its variants keep their own price.
pub(super) fn of_price(v: &Visit, sale: &SaleBody, product: &ProductBody) -> Vec<String> {
    let keeps = |title: &str, price| {
        text!(v, "console-price-sale-keeps", title = title.to_owned(), price = money(v, price))
    };
    if sale.keeps_its_price() {
        return vec![keeps(&sale.title, &sale.price)];
    }
    let others = sale.variants.iter().filter(|it| it.price != product.price);
    let others = others.map(|it| keeps(&full_name(&sale.title, &it.options), &it.price));
    [text!(v, "console-price-sale-takes", title = &sale.title)].into_iter().chain(others).collect()
}
