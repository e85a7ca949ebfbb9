//! The checkout: the buyer chooses a payment provider, enters their details in the provider's own form,
//! and confirms the payment.
//!
//! The checkout is the only page that loads another site's script, and only that of the chosen provider.
//! The provider redirects the buyer back with a `GET` request, which charges nothing and only shows the
//! confirmation form.

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::payment::{Confirmation, NewPayment};
use firstcome_api_types::payment_method::MethodBody;
use firstcome_api_types::words::{OrderStatus, PaymentProvider};
use firstcome_i18n::text;
use maud::{Html, html};

use super::binding::{self, is_not_payable, total_changed};
use super::order::summary;
use super::{legal, payment_pass, transfer};
use crate::error::PageError;
use crate::form::hidden;
use crate::format::money;
use crate::page::{HtmlPage, Page};
use crate::visit::Visit;
use crate::words::{lookup, word};
use crate::{assets, form, markup, url};

const TOSS_SCRIPT: &str = "https://js.tosspayments.com/v2/standard";
/// The content security policy of the Toss payment page. It must allow for the Toss window navigating to
/// card issuers' pages, which cannot all be listed.
const TOSS_POLICY: &str = "default-src 'none'; script-src 'self' https://*.tosspayments.com; \
    connect-src 'self' https://*.tosspayments.com; frame-src https:; form-action 'self' https:; \
    style-src 'self' 'unsafe-inline'; img-src 'self' data: https:; base-uri 'none'; \
    frame-ancestors 'none'";
/// The URL of the Stripe.js release that matches the Stripe API version that the shop uses.
const STRIPE_SCRIPT: &str = "https://js.stripe.com/endive/stripe.js";
const STRIPE_POLICY: &str = "default-src 'none'; \
    script-src 'self' https://js.stripe.com https://*.js.stripe.com; \
    frame-src https://js.stripe.com https://*.js.stripe.com https://hooks.stripe.com \
    https://link.com https://*.link.com; \
    connect-src 'self' https://api.stripe.com https://link.com https://*.link.com; \
    form-action 'self'; style-src 'self' 'unsafe-inline'; \
    img-src 'self' data: https:; base-uri 'none'; frame-ancestors 'none'";

/// The name of the form field that holds the URL to which the payment provider redirected the buyer,
/// including the query string.
const RETURNED_TO: &str = "returned_to";

/// Renders the ways to pay for an order: a button per provider, and the bank transfer option. If there
/// are none, shows the seller's contact details. A button that leads to a separate payment page does not
/// yet commit the buyer to the order; that happens on the payment page.
///
/// `shows_transfer` means that the page already shows the bank transfer details. The providers are then
/// only an alternative, and their buttons are styled as secondary.
pub(super) fn choices(
    v: &Visit,
    order: &OrderBody,
    methods: &[MethodBody],
    shows_transfer: bool,
) -> Html {
    let refusals = &order.payment.refusals;
    let offers = |name: &str| {
        methods.iter().any(|it| it.available && it.provider.as_str() == name)
            && refusals.iter().all(|it| it.provider.as_str() != name)
    };
    let button = |provider: &str, token: &str, label: &str| {
        html! {
            form method="post" action={ "/orders/" (order.id) "/payments" } {
                (form::key()) (hidden("provider", provider)) (hidden("token", token))
                (hidden("total", &order.total.amount.to_string()))
                (hidden("next", &format!("/orders/{}", order.id)))
                button.big.quiet[shows_transfer || token == "declined"] data-binding[token == "ok" && binding::is_due(order)] { (label) }
            }
        }
    };
    if order.reservation && order.total.amount == 0 {
        return binding::form(v, order, &url::order(&order.id));
    }
    if order.external {
        return html! { div.steps { (button("external", "", &text!(v, "elsewhere-pay"))) } };
    }
    let sandbox = if binding::is_due(order) {
        text!(v, "checkout-pay-sandbox")
    } else {
        text!(v, "checkout-pay-now-sandbox")
    };
    let stripe =
        if methods.iter().any(|it| it.methods.is_some()) { "stripe-automatic" } else { "stripe" };
    let buttons = html! {
        @if offers("toss") { (button("toss", "", &word(v, "toss"))) }
        @if offers("stripe") { (button("stripe", "", &word(v, stripe))) }
        @if offers("sandbox") {
            (button("sandbox", "ok", &sandbox))
            (button("sandbox", "declined", &text!(v, "checkout-try-declined-card")))
        }
    };
    let has_provider = !markup::is_empty(&buttons);
    let is_suspended = methods.iter().any(|it| it.suspended);
    let instructions = transfer::instructions(v, order);
    let transfer = instructions.map(|it| transfer::offer(v, order, it, !has_provider));
    let providers = html! {
        @if order.payment.missing.is_some() && has_provider { p.hint { (text!(v, "checkout-pays-whole-total")) } }
        @if has_provider { div.steps { (buttons) } }
    };
    html! {
        @for refusal in refusals { p.hint { (word(v, &refusal.code)) } }
        @if is_suspended { p.waiting { (text!(v, "checkout-suspended")) } }
        @match transfer {
            _ if shows_transfer => { @if has_provider { p.hint { (text!(v, "checkout-or-pay-online")) } } (providers) },
            Some(transfer) => { (providers) (transfer) },
            None if has_provider || is_suspended => (providers),
            None => {
                div.waiting { p { (text!(v, "checkout-no-methods", id = order.name())) } (legal::seller(v, &v.shop.details.seller)) }
                @if order.reservation { (binding::form(v, order, &url::order(&order.id))) }
            },
        }
    }
}

/// Renders an alert that says why checkout did not complete: a changed total, a missing payment
/// link, the error that the provider redirected back with, or its decline code. Renders nothing if
/// none applies.
pub(super) fn failure(v: &Visit, order: &OrderBody) -> Html {
    let is_payable = order.status == OrderStatus::PaymentPending;
    if is_payable && v.query_param("changed").is_some() {
        return html! { p.refused role="alert" { (text!(v, "checkout-total-changed")) } };
    }
    if is_payable && v.query_param("notice").as_deref() == Some("no_link") {
        let has_failed = order.payment.external.as_ref().is_some_and(|it| it.link_failed);
        return html! { p.refused role="alert" {
            @if has_failed { (text!(v, "elsewhere-link-failed")) } @else { (text!(v, "elsewhere-no-link")) }
        } };
    }
    let sent_back = v.query_param("code").filter(|_| is_payable);
    let declined = order.payment.decline_code.as_ref();
    let declined = declined.filter(|_| is_payable || order.status == OrderStatus::PaymentFailed);
    let Some(code) = sent_back.as_ref().or(declined) else {
        // Detect a buyer who confirmed the order for payment by bank transfer, and then entered an
        // address that changed the total. They must confirm the order again.
        let must_commit_again = is_payable && order.reservation && order.transfer_asked;
        return html! { @if must_commit_again { p.refused role="alert" { (text!(v, "checkout-commit-again")) } } };
    };
    // The error text comes from the URL, which anybody can forge. So it is truncated and shown as a
    // quotation.
    let clipped = |text: &str, most| text.chars().take(most).collect::<String>();
    let message = v.query_param("message").filter(|_| sent_back.is_some());
    html! {
        p.refused role="alert" {
            @if sent_back.is_some() { (text!(v, "checkout-not-completed")) }
            @else { (text!(v, "checkout-declined")) }
            " "
            @match (lookup(v, &format!("decline.{}", code.to_ascii_lowercase())), message) {
                (known, Some(message)) => { @if let Some(known) = known { (known) " " } q { (clipped(&message, 200)) } },
                (Some(known), None) => (known),
                (None, None) => code { (clipped(code, 64)) },
            }
            @if is_payable { " " (text!(v, "checkout-you-can-try-again")) }
        }
    }
}

/// Starts a payment of order `id` with the submitted provider, and redirects to the payment page,
/// or back to the order if it cannot be paid that way. The sandbox provider has no such page, so
/// its payment is confirmed at once.
pub(super) async fn choose(v: &Visit, id: &str) -> Result<Page, PageError> {
    let key = format!("{}-chosen", v.form_value("key"));
    let body = NewPayment {
        provider: v.form_value("provider").to_owned(),
        token: v.optional_form_value("token"),
    };
    match v.send(op::create_payment(id, &body).key(key)).await {
        // The provider refused this order. Redirect to the order's page, which says why and offers the
        // other providers.
        Err(PageError::Refused(problem)) if problem.status == 422 && has_refused(v, id).await? => {
            return Ok(Page::Redirect(format!("/orders/{id}")));
        }
        Err(error) if is_not_payable(&error) => return Ok(Page::Redirect(url::order(id))),
        Err(error)
            if v.form_value("provider") == "external"
                && error.code() == Some(Code::ProviderUnavailable) =>
        {
            return Ok(Page::Redirect(format!("/orders/{id}?notice=no_link")));
        }
        chosen => chosen?,
    };
    if v.form_value("provider") == "sandbox" {
        return confirm(v, id).await;
    }
    Ok(Page::Redirect(format!("/orders/{id}/checkout")))
}

async fn has_refused(v: &Visit, id: &str) -> Result<bool, PageError> {
    let order = v.send(op::get_order(id)).await?;
    Ok(order.payment.refusals.iter().any(|it| it.provider.as_str() == v.form_value("provider")))
}

/// Shows an order's payment page. It has the payment provider's form or, for an order that is paid in
/// the seller's external shop, a link to that shop.
pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order = v.send(op::get_order(id)).await?;
    let payment = v.send(op::get_payment(&order.payment.id)).await?;
    let progress = super::order::progress::section(v, &order).await;
    let back = format!("/orders/{id}");
    if let Some(link) = payment.checkout.as_ref().and_then(|it| it.url.as_ref()) {
        let shop = payment.external.as_ref().and_then(|it| it.shop.as_deref()).unwrap_or_default();
        let total =
            payment.external.as_ref().and_then(|it| it.total.as_ref()).unwrap_or(&order.total);
        let body = html! {
            div.narrow.unpaid {
                h1 { (text!(v, "order-next-pay-amount", amount = money(v, total))) }
                (progress)
                (summary::table(v, &order))
                @if order.plus_tax { p { strong { (text!(v, "elsewhere-final-total", total = money(v, total))) } } }
                (binding::conditions(v, &order))
                p.pay { a.button.big href=(link) rel="noreferrer" data-binding[binding::is_due(&order)] { (binding::label(v, &order)) } }
                p.hint { (text!(v, "elsewhere-link-hint", shop = shop)) }
                p { a href=(back) { (text!(v, "checkout-back-to-order")) } }
            }
        };
        return Ok(Page::private(word(v, "payment"), body));
    }
    let (checkout, script, policy) = match (payment.checkout, &payment.provider) {
        (Some(checkout), Some(PaymentProvider::Toss)) => (checkout, TOSS_SCRIPT, TOSS_POLICY),
        (Some(checkout), Some(PaymentProvider::Stripe)) if checkout.client_secret.is_some() => {
            (checkout, STRIPE_SCRIPT, STRIPE_POLICY)
        }
        _ => return Ok(Page::Redirect(back)),
    };
    let name = &checkout.order_name;
    let body = html! {
        div.narrow.unpaid {
            h1 { (text!(v, "order-next-pay-amount", amount = money(v, &order.total))) }
            (progress)
            (summary::table(v, &order))
            (binding::conditions(v, &order))
            div #checkout data-provider=[&payment.provider] data-client-key=(checkout.client_key)
                data-client-secret=[checkout.client_secret] data-order-id=[checkout.provider_order_id]
                data-amount=(order.total.amount) data-name=(name) data-email=[checkout.customer_email]
                data-tax-free=[checkout.tax_free_amount] data-back=(back)
                data-done={ (back) "/confirmations/" (payment_pass::issue(v, id)) } {
                div #card {}
                p.refused role="alert" hidden {
                    (text!(v, "checkout-form-not-loaded"))
                }
                button.big disabled data-binding[binding::is_due(&order)] { (binding::label(v, &order)) }
            }
            noscript { p.refused { (text!(v, "checkout-needs-script")) } }
            p { a href=(back) { (text!(v, "checkout-back-to-order")) } }
        }
        script defer src=(script) {}
        script type="module" src=(assets::path("checkout.js")) {}
    };
    Ok(Page::Html(HtmlPage { policy: Some(policy), ..HtmlPage::new(word(v, "payment"), body) }))
}

/// Renders the page that a payment provider redirects back to, with a form that confirms the payment.
/// `key` comes from the URL and is the idempotency key, so a reload is the same attempt. The form
/// submits itself only if `key` is a valid payment pass: an unforgeable token that this shop issued for
/// the order.
pub(super) fn returned(v: &Visit, id: &str, key: &str) -> Result<Page, PageError> {
    if v.query_param("redirect_status")
        .is_some_and(|status| status == "failed" || status == "canceled")
    {
        // Stripe also redirects the buyer here if the payment failed. Do not confirm such a payment,
        // because that would only use up one of the order's payment attempts.
        return Ok(Page::Redirect(format!("/orders/{id}?code=authentication_required")));
    }
    // A bank's app may return the buyer to a different browser, where they are not logged in. So accept
    // a valid payment pass, the token in the return URL, in place of a login.
    let tokens = v.tokens();
    let has_pass = payment_pass::is_valid(v, id, key);
    if !has_pass && tokens.access.or(tokens.refresh).is_none() {
        return Err(PageError::Unauthenticated);
    }
    let title = text!(v, "checkout-completing-your-payment");
    let body = html! {
        form.notice method="post" action={ "/orders/" (id) "/confirmations" } data-returned data-at-once[has_pass] {
            h1 { (title) }
            (hidden("key", key)) (hidden("next", &format!("/orders/{id}")))
            (hidden(RETURNED_TO, &v.uri().to_string()))
            @for (name, parameter) in [("payment_key", "paymentKey"), ("provider_order_id", "orderId")] {
                (hidden(name, &v.query_param(parameter).unwrap_or_default()))
            }
            button.big { (text!(v, "checkout-continue")) }
        }
    };
    Ok(Page::private(title, body))
}

/// Confirms the payment of order `id`, which charges the buyer, and redirects to the order's page
/// for the result. If the form showed a different total, redirects with a notice instead of
/// charging. A valid token from the provider's return URL stands in for a login.
pub(super) async fn confirm(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order = match v.send(op::get_order(id)).await {
        Err(error) if payment_pass::is_needed(v, id, &error) => {
            return Box::pin(payment_pass::confirm(v, id, v.form_value(RETURNED_TO))).await;
        }
        Err(PageError::Unauthenticated) if v.form().contains_key(RETURNED_TO) => {
            return Ok(Page::Redirect(url::login(v.form_value(RETURNED_TO))));
        }
        order => order?,
    };
    if form::hidden_number::<i64>(v, "total")?.is_some_and(|shown| shown != order.total.amount) {
        return Ok(total_changed(&url::order(id)));
    }

    let body = Confirmation {
        amount: order.total.amount,
        payment_key: v.optional_form_value("payment_key"),
        provider_order_id: v.optional_form_value("provider_order_id"),
    };
    match v.submit(op::confirm_payment(&order.payment.id, &body)).await {
        // Do not fail if the payment was declined or its outcome is unknown, because the order's page
        // shows the result.
        Err(error)
            if matches!(error.code(), Some(Code::PaymentDeclined | Code::OutcomeUnknown)) => {}
        Err(error) if is_not_payable(&error) => {}
        Err(error) => return Err(error),
        Ok(_) => {}
    }
    Ok(Page::Redirect(format!("/orders/{id}")))
}
