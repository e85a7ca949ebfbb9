//! From the button to the parcel: orders, the wishlist and the line.

use firstcome_api_types::address::{AddressBody, DeliveryAddress};
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::payment_method::MethodBody;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use firstcome_api_types::wishlist::WishBody;
use http::Method;
use maud::{Markup, html};
use serde_json::{Value, json};

use crate::look::{countdown, money, time};
use crate::model::List;
use crate::visit::{PageError, Visit};
use crate::words::badge;
use crate::{Page, Shown, checkout, look};

/// While a payment is being looked up, its page is loaded again this often.
const AGAIN_SECONDS: u32 = 3;

/// Places an order for one sale or product, to be sent to the customer's default address.
pub(super) async fn buy(v: &Visit) -> Result<Page, PageError> {
    let (target, quantity) = (v.entered("target"), quantity(v));
    let mut body = json!({ "lines": [line(target, quantity)] });
    name_address(v, &mut body).await?;
    // Another quantity is another order, also from a page that went back.
    let key = format!("{}-{quantity}", v.entered("key"));
    ordered(v, v.act(Method::POST, "/v1/orders", Some(&key), &body).await)
}

fn quantity(v: &Visit) -> u32 {
    v.entered("quantity").parse().unwrap_or(1)
}

fn line(target: &str, quantity: u32) -> Value {
    let field = if look::is_sale(target) { "sale_id" } else { "product_id" };
    json!({ field: target, "quantity": quantity })
}

async fn name_address(v: &Visit, body: &mut Value) -> Result<(), PageError> {
    let saved: List<AddressBody> = v.own("/v1/me/addresses?consistency=local").await?;
    let default = saved.data.into_iter().find(|address| address.is_default);
    if let (Some(address), Some(body)) = (default, body.as_object_mut()) {
        body.insert("address_id".to_owned(), address.id.into());
    }
    Ok(())
}

/// The page of a new order.
fn ordered(v: &Visit, answer: Result<OrderBody, PageError>) -> Result<Page, PageError> {
    match answer {
        Ok(order) => Ok(Page::Moved(format!("/orders/{}", order.id))),
        Err(trouble) => address_first(v, trouble),
    }
}

/// Buyers without an address give one first, and come back.
fn address_first(v: &Visit, trouble: PageError) -> Result<Page, PageError> {
    match trouble {
        PageError::Refused(problem) if problem.wants_address() => {
            Ok(Page::Moved(format!("/account?next={}#address", look::escaped(&v.next()))))
        }
        trouble => Err(trouble),
    }
}

/// The customer's orders.
pub(super) async fn list(v: &Visit) -> Result<Page, PageError> {
    let path = format!("/v1/orders?limit=20{}", v.cursor());
    let orders: List<OrderBody> = v.own(&path).await?;
    let body = html! {
        h1 { (v.say("My orders", "내 주문")) }
        @if orders.data.is_empty() {
            p.hint { (v.say("You have not ordered anything yet.", "아직 주문이 없습니다.")) }
        }
        ul.rows {
            @for order in &orders.data {
                li { a href={ "/orders/" (order.id) } {
                    span { @for line in &order.lines { (line.name) " × " (line.quantity) " " } }
                    strong { (money(v, &order.total)) }
                    span.hint { (time(&order.placed_at)) }
                    span.state.{ "is-" (order.status) } { (status(v, order)) }
                } }
            }
        }
        @if let Some(cursor) = &orders.next_cursor {
            p { a.button.quiet href={ "/orders?cursor=" (look::escaped(cursor)) } {
                (v.say("Older orders", "이전 주문"))
            } }
        }
    };
    Ok(Page::own(v.say("My orders", "내 주문"), body))
}

/// What has become of an order, in words.
fn status<'t>(v: &Visit, order: &OrderBody) -> &'t str {
    let (english, korean) = match (&*order.status, &*order.payment.status) {
        ("payment_pending", "confirming") => ("Payment is being checked", "결제 확인 중"),
        ("payment_pending", _) => ("Waiting for payment", "결제 대기"),
        ("paid", _) => ("Paid", "결제 완료"),
        ("shipping", _) => ("On its way", "배송 중"),
        ("delivered", _) => ("Delivered", "배송 완료"),
        ("confirmed", _) => ("Completed", "구매 확정"),
        ("return_requested", _) => ("Return requested", "반품 접수"),
        ("returned", _) => ("Returned", "반품 완료"),
        ("canceled", _) => ("Canceled", "취소됨"),
        ("expired", _) => ("Not paid in time", "결제 시간 초과"),
        _ => ("Payment failed", "결제 실패"),
    };
    if v.is_korean { korean } else { english }
}

/// One order, and what can be done with it now.
pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order: OrderBody = v.own(&format!("/v1/orders/{}", look::escaped(id))).await?;
    let is_asked = order.payment.status == "confirming";
    let is_payable = order.status == "payment_pending" && !is_asked;
    let methods: Vec<MethodBody> = if is_payable {
        let MoneyBody { amount, currency } = &order.total;
        let path = format!("/v1/payment-methods?amount={amount}&currency={currency}");
        v.public::<List<MethodBody>>(&path).await?.data
    } else {
        Vec::new()
    };
    let body = html! {
        h1 { (status(v, &order)) }
        @if !is_asked { (checkout::failure(v, &order)) }
        @if is_payable {
            div.won {
                p { strong { (v.say("You got it.", "구매에 성공했습니다.")) } }
                p { (v.say("Your ticket is number ", "접수 번호: ")) (order.ticket) }
                @if let Some(pay_by) = &order.pay_by {
                    p { (v.say("It is held for you for ", "결제까지 남은 시간: ")) (countdown(pay_by)) }
                }
                (checkout::choices(v, &order, &methods))
            }
        }
        @if is_asked {
            p.won data-again=(AGAIN_SECONDS) { (v.say(
                "The payment provider is being asked. Do not pay again.",
                "결제사에 확인하고 있습니다. 다시 결제하지 마세요.",
            )) }
        }
        table.lines {
            @for line in &order.lines {
                @let target = line.sale_id.as_ref().unwrap_or(&line.product_id);
                tr {
                    td { a href=(look::page_of(target)) { (line.name) } }
                    td { "× " (line.quantity) }
                    td { (money(v, &line.unit_price)) }
                }
            }
            tr { th colspan="2" { (v.say("Total", "합계")) } th { (money(v, &order.total)) } }
        }
        (refunds(v, &order))
        @if let Some(number) = &order.tracking_no {
            p { (v.say("Tracking number: ", "운송장 번호: ")) (number) }
        }
        @if order.reason.as_deref() == Some("by_staff") {
            p { (v.say("The shop canceled this order.", "판매자가 주문을 취소했습니다.")) }
        }
        @if let Some(address) = &order.address {
            h2 { (v.say("Delivery address", "배송지")) }
            (address_lines(address))
        }
        div.steps {
            @for (step, from, label) in [
                ("cancellations", &["payment_pending", "paid"][..], v.say("Cancel order", "주문 취소")),
                ("receptions", &["delivered"], v.say("I have received it", "구매 확정")),
                ("returns", &["delivered"], v.say("Return it", "반품 신청")),
            ] {
                @if from.contains(&&*order.status) && !is_asked {
                    form method="post" action={ "/orders/" (order.id) "/" (step) } {
                        (look::key())
                        input type="hidden" name="next" value={ "/orders/" (order.id) };
                        button.quiet { (label) }
                    }
                }
            }
        }
        p.hint { (v.say("Order ", "주문 번호 ")) (order.id) br; (time(&order.placed_at)) }
    };
    let again_seconds = is_asked.then_some(AGAIN_SECONDS);
    Ok(Page::Shown(Shown { again_seconds, ..Shown::new(status(v, &order), body) }))
}

/// A refund that failed is shown until another one follows it.
fn refunds(v: &Visit, order: &OrderBody) -> Markup {
    let refunds = &order.payment.refunds;
    html! {
        @for (position, refund) in refunds.iter().enumerate() {
            @match &*refund.status {
                "pending" => p { (money(v, &refund.amount))
                    (v.say(" is being refunded.", " 환불이 진행 중입니다.")) },
                "succeeded" => p { (money(v, &refund.amount))
                    (v.say(" was paid back.", " 환불되었습니다.")) },
                _ if position + 1 == refunds.len() => p.refused { (money(v, &refund.amount))
                    (v.say(" could not be refunded. The shop has been told.", " 환불에 실패했습니다. 판매자에게 알렸습니다.")) },
                _ => {}
            }
        }
    }
}

pub(super) fn address_lines(address: &DeliveryAddress) -> Markup {
    let place = [&address.postcode, &address.region, &address.city];
    let place: Vec<&str> = place.into_iter().flatten().map(String::as_str).collect();
    html! {
        address {
            (address.recipient) ", " (address.phone) br;
            (address.line1) @if let Some(line2) = &address.line2 { ", " (line2) }
            @if !place.is_empty() { br; (place.join(" ")) }
        }
    }
}

/// Cancels, returns or confirms an order.
pub(super) async fn step(v: &Visit, id: &str, step: &str) -> Result<Page, PageError> {
    let id = look::escaped(id);
    let path = format!("/v1/orders/{id}/{step}");
    v.act::<Value>(Method::POST, &path, Some(v.entered("key")), &json!({})).await?;
    Ok(Page::Moved(format!("/orders/{id}")))
}

/// Takes a place in the line.
pub(super) async fn wait_in_line(v: &Visit) -> Result<Page, PageError> {
    let target = v.entered("target");
    let path = format!("/v1{}/waitlist-entries", look::page_of(target));
    let mut body = json!({ "quantity": quantity(v) });
    name_address(v, &mut body).await?;
    match v.act::<WaitlistEntryBody>(Method::POST, &path, Some(v.entered("key")), &body).await {
        Err(trouble) => address_first(v, trouble),
        Ok(_) => Ok(Page::Moved("/account#places".to_owned())),
    }
}

/// Gives a place in the line up.
pub(super) async fn leave_line(v: &Visit, id: &str) -> Result<Page, PageError> {
    let path = format!("/v1/waitlist-entries/{}", look::escaped(id));
    v.act::<Value>(Method::DELETE, &path, None, &Value::Null).await?;
    Ok(Page::Moved("/account#places".to_owned()))
}

/// The wishlist, which can be ordered as a whole.
pub(super) async fn wishlist(v: &Visit) -> Result<Page, PageError> {
    let accept: List<WishBody> = v.own("/v1/me/wishlist?limit=100").await?;
    let body = html! {
        h1 { (v.say("Wishlist", "위시리스트")) }
        @if accept.data.is_empty() {
            p.hint { (v.say("Nothing is on it yet.", "아직 담은 상품이 없습니다.")) }
        } @else {
            ul.rows {
                @for wish in &accept.data {
                    li {
                        a href=(look::page_of(&wish.target_id)) {
                            span { (wish.title.as_ref().unwrap_or(&wish.name)) }
                            (badge(v, &wish.state))
                            strong { (money(v, &wish.unit_price)) }
                        }
                        form method="post" action="/wishlist" {
                            input type="hidden" name="target" value=(wish.target_id);
                            label { (v.say("Quantity", "수량"))
                                input type="number" name="quantity" min="0" max="100" value=(wish.quantity);
                            }
                            button.quiet { (v.say("Change", "변경")) }
                        }
                    }
                }
            }
            form method="post" action="/wishlist/orders" {
                (look::key())
                input type="hidden" name="next" value="/wishlist";
                button.big { (v.say("Order everything", "전체 주문")) }
                p.hint { (v.say("All of it, or nothing.", "모두 주문되거나, 하나도 주문되지 않습니다.")) }
            }
        }
    };
    Ok(Page::own(v.say("Wishlist", "위시리스트"), body))
}

/// Puts something on the wishlist, changes its quantity, or with 0 takes it off.
pub(super) async fn wish(v: &Visit) -> Result<Page, PageError> {
    let path = format!("/v1/me/wishlist/{}", look::escaped(v.entered("target")));
    let quantity = quantity(v);
    let (method, body) = match quantity {
        0 => (Method::DELETE, Value::Null),
        _ => (Method::PUT, json!({ "quantity": quantity })),
    };
    v.act::<Value>(method, &path, None, &body).await?;
    Ok(Page::Moved("/wishlist".to_owned()))
}

/// Orders everything on the wishlist.
pub(super) async fn buy_wishlist(v: &Visit) -> Result<Page, PageError> {
    let mut body = json!({});
    name_address(v, &mut body).await?;
    let path = "/v1/me/wishlist/orders";
    ordered(v, v.act(Method::POST, path, Some(v.entered("key")), &body).await)
}
