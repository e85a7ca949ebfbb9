//! Places an order from the cart, and refills the cart if that order ends unpaid.

use firstcome_api_types::code::Code;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::wishlist::{NewWishlistOrder, WishBody};
use firstcome_api_types::words::OrderStatus;
use firstcome_i18n::text;

use super::lines::{Line, lines, save, set};
use super::{load, page, total};
use crate::error::PageError;
use crate::page::Page;
use crate::problem::Problem;
use crate::store::buy::{self, Ordered};
use crate::store::unfinished;
use crate::url;
use crate::visit::Visit;

/// Places an order for everything in the cart. If an item is refused, shows the cart again with the
/// error next to that item.
pub(in crate::store) async fn submit(v: &Visit) -> Result<Page, PageError> {
    let shown = lines(v).unwrap_or_default();
    let products: Vec<_> = shown.iter().filter(|it| it.typed > 0).map(|it| it.target).collect();
    if let Some(page) = unfinished::ask_before_repeating(v, &products, v.form_value("key")).await? {
        return Ok(page);
    }
    match order(v).await {
        Ok(id) => {
            let mut cookies = v.cookies.lock();
            cookies.keep_count(0);
            cookies.keep_checkout(Some(&id));
            Ok(Page::Redirect(url::order(&id)))
        }
        Err(PageError::Refused(it))
            if it.is_about_input() && !it.wants_address() && !it.wants_access_code() =>
        {
            page(v, Some(&it)).await
        }
        Err(error) => buy::ask_for_address(v, error),
    }
}

/// Orders the cart's contents as a reservation, and returns the order's id. Fails if the items,
/// quantities or subtotal differ from what the page showed. If the buyer has only edited quantities in
/// the form, saves them and then fails, so that the buyer sees the new total. Placing the order empties
/// the cart, and resubmitting the form returns the same order.
async fn order(v: &Visit) -> Result<String, PageError> {
    let lines = lines(v)?;
    let shown = buy::shown_subtotal(v, 1)?;
    let items = if lines.is_empty() { Vec::new() } else { load(v).await? };
    // Compare the form with the cart only if the cart has items. An earlier submission of this form may
    // have placed the order and emptied the cart, and the form's idempotency key then returns that same
    // order.
    if !items.is_empty() {
        let is_shown = |item: &WishBody| {
            lines.iter().any(|it| {
                it.target == item.target_id && [it.shown, it.typed].contains(&item.quantity)
            })
        };
        let is_there =
            |line: &Line<'_>| line.typed == 0 || items.iter().any(|it| it.target_id == line.target);
        if !items.iter().all(is_shown) || !lines.iter().all(is_there) {
            let problem = Problem::conflict(
                Code::VersionMismatch,
                text!(v, "wishlist-changed"),
                text!(v, "wishlist-changed-hint"),
            );
            return Err(PageError::Refused(problem.into()));
        }
        if lines.iter().any(|it| it.typed != it.shown) {
            // The buyer has edited a quantity, but the page showed the total for the old quantities.
            // Save the edits and show the new total, instead of placing the order.
            save(v, &lines).await?;
            let problem = Problem::conflict(
                Code::PriceChanged,
                text!(v, "wishlist-quantity-saved"),
                text!(v, "wishlist-quantity-saved-hint"),
            );
            return Err(PageError::Refused(problem.into()));
        }
    }
    let body = |address_id, address_later, expected_total| NewWishlistOrder {
        address_id,
        address: None,
        address_later,
        reserve: true,
        short_hold: true,
        expected_total,
        access_code: v.access_code(),
    };
    let current = async { Ok(total(&load(v).await?)) };
    let request = |id, later, total| op::order_wishlist(&body(id, later, total));
    match buy::order(v, v.form_value("key"), shown.as_ref(), request, current).await? {
        Ordered::Placed(id) => Ok(id),
        Ordered::PriceChanged(new) => {
            let old: MoneyBody = shown.unwrap_or_default();
            Err(buy::price_changed(v, &old, new.as_ref().unwrap_or(&old)))
        }
    }
}

/// Puts an order's items back into the cart, if the order was placed from the cart and has ended unpaid.
/// Returns whether it refilled the cart.
pub(in crate::store) async fn follow(v: &Visit, order: &OrderBody) -> bool {
    if order.status == OrderStatus::PaymentPending
        || v.cookies.lock().checkout.as_ref() != Some(&order.id)
    {
        return false;
    }
    let mut is_back = false;
    if order.paid_at.is_none() && order.reinstated_as.is_none() {
        let Ok(items) = load(v).await else { return false };
        for line in &order.lines {
            let target = line.sale_id.as_ref().unwrap_or(&line.product_id);
            // Put this item of the order back into the cart, unless it is already there. If it is no
            // longer on offer, the API refuses it and it is left out.
            is_back |= items.iter().any(|it| it.target_id == *target)
                || set(v, target, line.quantity).await.is_ok();
        }
        is_back &= load(v).await.is_ok();
    }
    v.cookies.lock().keep_checkout(None);
    is_back
}
