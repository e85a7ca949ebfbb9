//! Paying: choose a provider, enter the card in the provider's own form, confirm.
//!
//! The checkout is the only page that loads another site's script, and only that of the provider
//! that the buyer chose. The provider sends the buyer back with a `GET`, which moves no money: it
//! shows the form that confirms.

use firstcome_api_types::order::OrderBody;
use firstcome_api_types::payment::PaymentBody;
use firstcome_api_types::payment_method::MethodBody;
use http::Method;
use maud::{Markup, html};
use serde_json::{Value, json};

use crate::look::{countdown, hidden, money};
use crate::visit::{PageError, Visit};
use crate::words::{listed, word};
use crate::{Page, Shown, assets, look};

const TOSS_SCRIPT: &str = "https://js.tosspayments.com/v2/standard";
/// The window of Toss goes on to the pages of card issuers, which nobody can list.
const TOSS_POLICY: &str = "default-src 'none'; script-src 'self' https://*.tosspayments.com; \
    connect-src 'self' https://*.tosspayments.com; frame-src https:; form-action 'self' https:; \
    style-src 'self' 'unsafe-inline'; img-src 'self' data: https:; base-uri 'none'; \
    frame-ancestors 'none'";
const STRIPE_SCRIPT: &str = "https://js.stripe.com/v3/";
const STRIPE_POLICY: &str = "default-src 'none'; \
    script-src 'self' https://js.stripe.com https://*.js.stripe.com; \
    frame-src https://js.stripe.com https://*.js.stripe.com https://hooks.stripe.com; \
    connect-src 'self' https://api.stripe.com; form-action 'self'; style-src 'self' 'unsafe-inline'; \
    img-src 'self' data: https:; base-uri 'none'; frame-ancestors 'none'";

/// A button for each way to pay.
pub(super) fn choices(v: &Visit, order: &OrderBody, methods: &[MethodBody]) -> Markup {
    let refusals = &order.payment.refusals;
    let offers = |name: &str| {
        methods.iter().any(|it| it.available && it.provider == name)
            && refusals.iter().all(|it| it.provider != name)
    };
    let button = |provider: &str, token: &str, label: &str| {
        html! {
            form method="post" action={ "/orders/" (order.id) "/payments" } {
                (look::key()) (hidden("provider", provider)) (hidden("token", token))
                (hidden("next", &format!("/orders/{}", order.id)))
                button.quiet[token == "declined"] { (label) }
            }
        }
    };
    let buttons = html! {
        @if offers("toss") { (button("toss", "", &word(v, "toss"))) }
        @if offers("stripe") { (button("stripe", "", &word(v, "stripe"))) }
        @if offers("sandbox") {
            (button("sandbox", "ok", v.say("Pay (test, no money moves)", "결제하기 (테스트)")))
            (button("sandbox", "declined", v.say("Try a declined card", "거절되는 카드로 시험")))
        }
    };
    html! {
        @for refusal in refusals { p.hint { (word(v, &refusal.code)) } }
        @if buttons.0.is_empty() {
            p { (v.say("The shop will tell you how to pay.", "결제 방법은 쇼핑몰에서 안내해 드립니다.")) }
        } @else { div.steps { (buttons) } }
    }
}

/// Why the last attempt did not pay: what the provider sent the buyer back with, or its decline.
pub(super) fn failure(v: &Visit, order: &OrderBody) -> Markup {
    let is_payable = order.status == "payment_pending";
    let sent_back = v.parameter("code").filter(|_| is_payable);
    let declined = order.payment.decline_code.as_ref();
    let declined = declined.filter(|_| is_payable || order.status == "payment_failed");
    let Some(code) = sent_back.as_ref().or(declined) else { return html! {} };
    // Anybody can write a link, so its words are quoted, and cut short.
    let clipped = |text: &str, most| text.chars().take(most).collect::<String>();
    let message = v.parameter("message").filter(|_| sent_back.is_some());
    html! {
        p.refused role="alert" {
            @if sent_back.is_some() { (v.say("The payment was not completed.", "결제가 완료되지 않았습니다.")) }
            @else { (v.say("The last payment was declined.", "결제가 거절되었습니다.")) }
            " "
            @match (listed(v, &format!("decline.{}", code.to_ascii_lowercase())), message) {
                (known, Some(message)) => { @if let Some(known) = known { (known) " " } q { (clipped(&message, 200)) } },
                (Some(known), None) => (known),
                (None, None) => code { (clipped(code, 64)) },
            }
            @if is_payable { " " (v.say("You can try again.", "다시 시도할 수 있습니다.")) }
        }
    }
}

/// Says how the buyer pays. The sandbox has no form of its own, and is asked at once.
pub(super) async fn choose(v: &Visit, id: &str) -> Result<Page, PageError> {
    let (path, key) = (format!("/v1/orders/{id}/payments"), format!("{}-chosen", v.entered("key")));
    match v.act::<Value>(Method::POST, &path, Some(&key), &filled(v, ["provider", "token"])).await {
        // The page of the order says why, and offers the other providers.
        Err(PageError::Refused(problem)) if problem.status == 422 && has_refused(v, id).await? => {
            return Ok(Page::Moved(format!("/orders/{id}")));
        }
        chosen => chosen?,
    };
    if v.entered("provider") == "sandbox" {
        return confirm(v, id).await;
    }
    Ok(Page::Moved(format!("/orders/{id}/checkout")))
}

async fn has_refused(v: &Visit, id: &str) -> Result<bool, PageError> {
    let order: OrderBody = v.own(&format!("/v1/orders/{id}")).await?;
    Ok(order.payment.refusals.iter().any(|it| it.provider == v.entered("provider")))
}

fn filled(v: &Visit, names: [&str; 2]) -> Value {
    names
        .into_iter()
        .map(|name| (name, v.entered(name)))
        .filter(|(_, text)| !text.is_empty())
        .collect()
}

/// The page with the provider's form.
pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order: OrderBody = v.own(&format!("/v1/orders/{id}")).await?;
    let payment: PaymentBody = v.own(&format!("/v1/payments/{}", order.payment.id)).await?;
    let back = format!("/orders/{id}");
    let (checkout, script, policy) = match (payment.checkout, payment.provider.as_deref()) {
        (Some(checkout), Some("toss")) => (checkout, TOSS_SCRIPT, TOSS_POLICY),
        (Some(checkout), Some("stripe")) => (checkout, STRIPE_SCRIPT, STRIPE_POLICY),
        _ => return Ok(Page::Moved(back)),
    };
    let name = &checkout.order_name;
    let body = html! {
        div.narrow {
            h1 { (money(v, &order.total)) }
            p { (name) }
            @if let Some(pay_by) = &order.pay_by {
                p.hint { (v.say("It is held for you for ", "결제까지 남은 시간: ")) (countdown(pay_by)) }
            }
            div #checkout data-provider=[&payment.provider] data-client-key=(checkout.client_key)
                data-client-secret=[checkout.client_secret] data-order-id=[checkout.provider_order_id]
                data-amount=(order.total.amount) data-name=(name) data-email=[checkout.customer_email]
                data-back=(back)
                data-done={ (back) "/confirmations/" (look::new_key()) } {
                div #card {}
                p.refused role="alert" hidden {
                    (v.say("The payment form could not be loaded.", "결제 창을 불러오지 못했습니다."))
                }
                button.big disabled { (v.say("Pay", "결제하기")) }
            }
            noscript { p.refused { (v.say("The payment provider needs JavaScript.", "결제하려면 JavaScript가 필요합니다.")) } }
            p { a href=(back) { (v.say("Back to the order", "주문으로 돌아가기")) } }
        }
        script defer src=(script) {}
        script type="module" src=(assets::path("checkout.js")) {}
    };
    Ok(Page::Shown(Shown { policy: Some(policy), ..Shown::new(word(v, "payment"), body) }))
}

/// Where the provider sends the buyer. The key is in the address, so a reload is the same attempt.
pub(super) fn returned(v: &Visit, id: &str, key: &str) -> Page {
    if v.parameter("redirect_status").is_some_and(|status| status == "failed") {
        // Stripe sends every buyer here. A confirmation would only use up an attempt.
        return Page::Moved(format!("/orders/{id}?code=authentication_required"));
    }
    let title = v.say("Completing your payment", "결제를 완료하고 있습니다");
    let body = html! {
        form.notice method="post" action={ "/orders/" (id) "/confirmations" } data-returned {
            h1 { (title) }
            (hidden("key", key)) (hidden("next", &format!("/orders/{id}")))
            @for (name, parameter) in [("payment_key", "paymentKey"), ("provider_order_id", "orderId")] {
                (hidden(name, &v.parameter(parameter).unwrap_or_default()))
            }
            button.big { (v.say("Continue", "계속")) }
        }
    };
    Page::own(title, body)
}

/// Has the provider take the total of the order.
pub(super) async fn confirm(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order: OrderBody = v.own(&format!("/v1/orders/{id}")).await?;
    let path = format!("/v1/payments/{}/confirmations", order.payment.id);
    let mut body = filled(v, ["payment_key", "provider_order_id"]);
    body["amount"] = json!(order.total.amount);
    match v.act::<Value>(Method::POST, &path, Some(v.entered("key")), &body).await {
        // The page of the order says what became of it.
        Err(PageError::Refused(problem))
            if ["payment_declined", "outcome_unknown"].contains(&problem.code.as_str()) => {}
        Err(trouble) => return Err(trouble),
        Ok(_) => {}
    }
    Ok(Page::Moved(format!("/orders/{id}")))
}
