//! Tests whether buyers can pay for a sale in the seller's external shop, such as WooCommerce.

use firstcome_api_types::checkout_test::{CheckoutFinding, NewCheckoutTest};
use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::{Html, html};

use super::parts::titled;
use crate::error::PageError;
use crate::form;
use crate::format::money;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

/// Renders the button that tests a sale's checkout in the external shop, if one is connected and
/// the visitor may run the test.
pub(super) async fn button(v: &Visit, sale: &str) -> Html {
    let methods = v.send_public(op::list_payment_methods()).await;
    html! {
        @if v.may(op::test_checkout::OPERATION) && methods.is_ok_and(|all| all.data.iter().any(|it| it.provider.as_str() == "external")) {
            form.steps method="post" action={ "/console/sales/" (sale) "/checkout-tests" } {
                (form::key()) button.quiet { (text!(v, "console-checkout-test")) }
            }
        }
    }
}

/// Runs a sale's checkout test with a real order in the external shop, and shows the findings.
pub(super) async fn show(v: &Visit, sale: &str) -> Result<Page, PageError> {
    let test = v.send(op::test_checkout(sale, &NewCheckoutTest { order: true })).await?;
    let body = html! {
        @if test.passed && test.ordered { p.won { (text!(v, "console-checkout-test-passed")) } }
        @else if test.passed { p.won { (text!(v, "console-checkout-test-free")) } }
        @for it in &test.findings { p.refused data-code=(it.code) { (finding(v, it)) } }
        @for it in &test.warnings { p.waiting data-code=(it.code) { (finding(v, it)) } }
        p { a href={ "/console/sales/" (sale) } { (text!(v, "console-checkout-test-back")) } }
    };
    Ok(titled(&text!(v, "console-checkout-test"), &body))
}

/// Renders one problem that a test of the external shop's checkout has found.
fn finding(v: &Visit, it: &CheckoutFinding) -> Html {
    html! {
        @if let Some(sku) = &it.sku { code { (sku) } " " }
        (word(v, format!("finding-{}", it.code)))
        @if let Some(value) = &it.value { " " code { (value) } }
        @if let (Some(there), Some(here)) = (&it.total, &it.expected_total) {
            " " (text!(v, "console-finding-amounts", there = money(v, there), here = money(v, here)))
        }
    }
}
