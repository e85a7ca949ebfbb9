//! Places an order: the buy button secures the units, at the price that the page showed.
//!
//! A cached page cannot know the buyer's country, so its form has only the price of the goods. The
//! shipping fee is added here, and the order's page shows the total before anything is paid.

use std::sync::Arc;

use firstcome_api_types::address::AddressBody;
use firstcome_api_types::code::Code;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::operation::Request;
use firstcome_api_types::order::{NewLine, NewOrder, OrderBody};
use firstcome_domain::value::LINE_QUANTITY_MAX;
use firstcome_http::DefaultAddress;
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Html, html};

use super::{access_code, shipping, unfinished};
use crate::error::PageError;
use crate::form::hidden;
use crate::format::money;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::{Object, Typed, Visit, price_field_of};
use crate::{form, url};

/// The name of the form field that lists the variant ids of the chosen colour. Without JavaScript, the
/// size selected for a previous colour may still be submitted, which is detected because its variant id
/// is not in this list.
pub(super) const AMONG: &str = "among";

/// Renders hidden inputs with the displayed price and `no_shipping`, which [`shown_subtotal`] and
/// [`order`] read back.
pub(super) fn price_fields(price: &MoneyBody, no_shipping: bool) -> Html {
    html! {
        (hidden("price", &price.amount.to_string())) (hidden("currency", &price.currency))
        @if no_shipping { (hidden("no_shipping", "true")) }
    }
}

/// Returns the unit price in the submitted form times `quantity`, or `None` if the form has no
/// price. The form of a plain waitlist has none, nor has a cart that cannot be one order.
pub(super) fn shown_subtotal(v: &Visit, quantity: u32) -> Result<Option<MoneyBody>, PageError> {
    let field = v.chosen_variant().map_or_else(|| "price".to_owned(), price_field_of);
    let Some(amount) = form::hidden_number::<i64>(v, &field)? else { return Ok(None) };
    Ok(Some(times(&MoneyBody { amount, currency: v.form_value("currency").to_owned() }, quantity)))
}

pub(super) fn times(price: &MoneyBody, quantity: u32) -> MoneyBody {
    MoneyBody { amount: price.amount.saturating_mul(quantity.into()), ..price.clone() }
}

/// Parses the submitted form's `quantity`, which defaults to 1. Fails unless it is from 1 to
/// `LINE_QUANTITY_MAX`.
pub(super) fn quantity(v: &Visit) -> Result<u32, PageError> {
    let Some(typed) = v.optional_form_value("quantity") else { return Ok(1) };
    form::count(v, &typed, 1..=LINE_QUANTITY_MAX).map_err(|why| form::invalid(v, "quantity", why))
}

/// Returns the id of the sale or product chosen in the form. Without a valid choice, fails with a
/// request to choose a variant.
pub(super) fn target(v: &Visit) -> Result<&str, PageError> {
    Some(v.form_value("target"))
        .filter(|id| !id.is_empty() && v.form().get(AMONG).is_none_or(|all| all.contains(id)))
        .ok_or_else(|| form::invalid(v, "", text!(v, "error-variant-required")))
}

/// Returns the submitted form's idempotency key with the chosen variant's id appended, if any, so
/// that choosing another variant on the same page is a new request.
pub(super) fn key(v: &Visit) -> String {
    let key = v.form_value("key");
    v.chosen_variant().map_or_else(|| key.to_owned(), |variant| format!("{key}-{variant}"))
}

/// Returns the idempotency key for placing an order. It includes the quantity, so that a buyer who goes
/// back and resubmits the form with another quantity places a new order.
pub(super) fn order_key(v: &Visit, quantity: u32) -> String {
    format!("{}-{quantity}", key(v))
}

/// Handles the buy form: orders one sale or product, and redirects to the order. Asks the buyer first if
/// the price has changed, or if the order may duplicate one that they have not paid for yet.
pub(super) async fn place(v: &Visit) -> Result<Page, PageError> {
    let target = target(v)?;
    let quantity = quantity(v)?;
    let Some(shown) = shown_subtotal(v, quantity)? else {
        return Err(form::invalid(v, "price", text!(v, "field-reload")));
    };
    let is_sale = url::is_sale(target);
    let body = |address_id, address_later, expected_total| NewOrder {
        lines: vec![NewLine {
            sale_id: is_sale.then(|| target.to_owned()),
            product_id: (!is_sale).then(|| target.to_owned()),
            quantity,
        }],
        address_id,
        address: None,
        address_later,
        reserve: true,
        short_hold: true,
        expected_total,
        access_code: v.access_code(),
    };
    let current = || async move {
        let price = if url::is_sale(target) {
            v.send(op::get_sale(target)).await?.price
        } else {
            v.send(op::get_product(target)).await?.price
        };
        Ok::<_, PageError>(Some(times(&price, quantity)))
    };
    let key = order_key(v, quantity);
    if !is_sale
        && let Some(page) = Box::pin(unfinished::ask_before_repeating(v, &[target], &key)).await?
    {
        // Confirming the "order again?" page resubmits this form with its original price. So if the
        // price has changed, first show the page on which the buyer accepts the new price.
        return Ok(match current().await? {
            Some(new) if new != shown => new_price_page(v, quantity, &shown, &new),
            _ => page,
        });
    }
    let request = |id, later, total| op::create_order(&body(id, later, total));
    match order(v, &key, Some(&shown), request, current()).await {
        Ok(Ordered::Placed(id)) => Ok(Page::Redirect(url::order(&id))),
        Ok(Ordered::PriceChanged(new)) => {
            Ok(new_price_page(v, quantity, &shown, &new.unwrap_or_default()))
        }
        Err(error) => ask_for_address(v, error),
    }
}

/// How many times the same rendered buy form can place a new order after its previous order ended
/// unpaid. Beyond this limit, submitting the form only redirects to the last of those orders.
const REPLAYS_MAX: usize = 10;

/// The result of placing an order.
pub(super) enum Ordered {
    /// The order was placed, and has this id.
    Placed(String),
    /// The price differs from what the page showed. Holds the new subtotal, or `None` if the items can
    /// no longer be bought in one order.
    PriceChanged(Option<MoneyBody>),
}

/// Places an order to the buyer's default address, and remembers the order in a cookie while it is
/// unpaid. `shown` is the subtotal that the page displayed, and `current` loads the up-to-date one; if
/// they differ, returns `PriceChanged` instead. If only the shipping fee has changed, orders at the new
/// total. The closure `request` builds the API request from the values for `address_id`, `address_later`
/// and `expected_total`.
pub(super) async fn order(
    v: &Visit,
    key: &str,
    shown: Option<&MoneyBody>,
    request: impl Fn(Option<String>, bool, Option<MoneyBody>) -> Request<OrderBody>,
    current: impl Future<Output = Result<Option<MoneyBody>, PageError>>,
) -> Result<Ordered, PageError> {
    let address = default_address(v).await?;
    let address = address.as_ref();
    let parcel_to = address.filter(|_| v.form_value("no_shipping").is_empty());
    let expected = shown.map(|subtotal| {
        let fee = parcel_to.and_then(|it| v.shop.details.shipping_fee(&it.country, subtotal));
        fee.map_or_else(|| subtotal.clone(), |fee| shipping::total(subtotal, &fee))
    });
    let placed = |order: &OrderBody| {
        unfinished::note_placed(v, order, key);
        Ordered::Placed(order.id.clone())
    };
    let first = |id, later| request(id, later, expected.clone());
    let total = match post_order(v, key, address, first).await {
        Ok(order) => return Ok(placed(&order)),
        Err(error) => error.new_total().cloned().ok_or(error)?,
    };
    let subtotal = current.await?;
    if subtotal.as_ref() != shown {
        return Ok(Ordered::PriceChanged(subtotal));
    }
    // Only the shipping fee differs from what this node expected. Retry, so that the buyer does not
    // lose the units.
    let key = format!("{key}-fee");
    let second = |id, later| request(id, later, Some(total.clone()));
    let order = post_order(v, &key, address, second).await?;
    Ok(placed(&order))
}

/// Builds the error that tells the buyer that the price changed from `old` to `new`.
pub(super) fn price_changed(v: &Visit, old: &MoneyBody, new: &MoneyBody) -> PageError {
    let detail = text!(v, "buy-new-price", old = money(v, old), new = money(v, new));
    PageError::Refused(
        Problem::conflict(Code::PriceChanged, text!(v, "buy-price-changed"), detail).into(),
    )
}

/// Builds the page that shows the buyer the old and new subtotal, with a form to order at the new
/// price.
fn new_price_page(v: &Visit, quantity: u32, shown: &MoneyBody, subtotal: &MoneyBody) -> Page {
    let amount = subtotal.amount.checked_div(quantity.into()).unwrap_or_default();
    let price = MoneyBody { amount, currency: subtotal.currency.clone() };
    let title = text!(v, "buy-price-changed");
    let target = v.form_value("target");
    let no_shipping = !v.form_value("no_shipping").is_empty();
    let body = html! {
        section.notice data-code="price_changed" {
            h1 { (title) }
            p { (text!(v, "buy-new-price", old = money(v, shown), new = money(v, subtotal))) }
            @if quantity > 1 { p.hint { (money(v, &price)) " × " (quantity) } }
            form.buy method="post" action="/orders" {
                (hidden("target", target)) (hidden("next", &url::page_of(target))) (form::key())
                (price_fields(&price, no_shipping)) (hidden("quantity", &quantity.to_string()))
                (access_code::kept(v)) (unfinished::answer(v))
                button.big data-buy { (text!(v, "buy-for", total = money(v, subtotal))) }
            }
            @if v.shop.details.plus_tax { p.hint { (text!(v, "elsewhere-plus-tax")) } }
            @if !no_shipping && !v.shop.details.shipping.is_empty() {
                p.hint { (text!(v, "costs-plus-shipping")) }
            }
            p { a href=(url::page_of(target)) { (text!(v, "error-back")) } }
        }
    };
    Page::Html(HtmlPage { status: StatusCode::CONFLICT, ..HtmlPage::new(title, body) })
}

/// The saved address that an order will be shipped to, and its country.
pub(super) struct Destination {
    address_id: String,
    pub(super) country: String,
}

/// Returns the id and country of the buyer's default address, or `None` if there is none or the
/// shop does not deliver there. Tries a direct lookup first, because listing and decrypting
/// addresses would slow a purchase.
pub(super) async fn default_address(v: &Visit) -> Result<Option<Destination>, PageError> {
    let token = v.cookies.lock().access.clone().unwrap_or_default();
    let found = match v.host.default_address(&token).await {
        Some(DefaultAddress::Missing) => None,
        Some(DefaultAddress::Saved(id, country)) => {
            Some(Destination { address_id: id.to_string(), country: country.as_str().to_owned() })
        }
        None => Box::pin(saved_default(v))
            .await?
            .map(|it| Destination { country: country_of(v, &it).to_owned(), address_id: it.id }),
    };
    Ok(found.filter(|it| v.shop.serves(&it.country)))
}

/// Returns the buyer's default address, whether or not the shop delivers there.
pub(super) async fn saved_default(v: &Visit) -> Result<Option<AddressBody>, PageError> {
    let saved = v.send(op::list_addresses().local()).await?;
    Ok(saved.data.into_iter().find(|it| it.is_default))
}

pub(super) fn country_of<'a>(v: &Visit, address: &'a AddressBody) -> &'a str {
    address.country.as_deref().unwrap_or_else(|| v.shop.country.code())
}

/// Sends the request that places an order or joins a waitlist, under the idempotency key `key`. The
/// closure `request` builds it from `address_id` and `address_later`. Uses the saved `address` if there
/// is one and the shop can use it. Otherwise the buyer gives an address after the units are held.
pub(super) async fn post_with_address<T: Object>(
    v: &Visit,
    key: &str,
    address: Option<&Destination>,
    request: impl Fn(Option<String>, bool) -> Request<T>,
) -> Result<Typed<T>, PageError> {
    let id = address.map(|it| it.address_id.clone());
    let is_later = address.is_none();
    // The retry after an unusable address can reuse the idempotency key, because the API does not store
    // that error under it.
    match v.send_typed(request(id, is_later).key(key)).await {
        // The saved address lacks the phone number that the shop now requires. Retry without an address,
        // and let the buyer give one later.
        Err(PageError::Refused(problem))
            if v.shop.details.phone_required && problem.wants_address() =>
        {
            v.send_typed(request(None, true).key(key)).await
        }
        response => response,
    }
}

/// Places an order as [`post_with_address`] does. If the idempotency key `key` was already used for an
/// order that has since ended unpaid, places a new order under a new key. This is needed because,
/// without JavaScript, a page that the browser shows again still submits its old key.
async fn post_order(
    v: &Visit,
    key: &str,
    address: Option<&Destination>,
    request: impl Fn(Option<String>, bool) -> Request<OrderBody>,
) -> Result<Arc<OrderBody>, PageError> {
    let mut placed = post_with_address(v, key, address, &request).await?;
    for _ in 0..REPLAYS_MAX {
        if !placed.is_replay || !Box::pin(has_ended_unpaid(v, &placed.object.id)).await? {
            break;
        }
        // Derive the new idempotency key from the old order's id, so that a retry of this request finds
        // the new order.
        let key = format!("{}-again", placed.object.id);
        placed = Box::pin(post_with_address(v, &key, address, &request)).await?;
    }
    Ok(placed.object)
}

async fn has_ended_unpaid(v: &Visit, id: &str) -> Result<bool, PageError> {
    let order = v.send(op::get_order(id)).await?;
    Ok(order.reason.is_some() && order.paid_at.is_none() && order.reinstated_as.is_none())
}

/// Turns an error about the delivery address into a redirect to the account's address form, and
/// passes other errors on.
pub(super) fn ask_for_address(v: &Visit, error: PageError) -> Result<Page, PageError> {
    match error {
        PageError::Refused(problem) if problem.wants_address() => {
            Ok(Page::Redirect(format!("/account?next={}#address", url::encode(&v.next()))))
        }
        error => Err(error),
    }
}
