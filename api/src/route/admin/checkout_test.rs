//! Staff: tests whether a sale can be paid for through the seller's external shop.

use std::time::Duration;

use firstcome_api_types::checkout_test::{CheckoutFinding, CheckoutTestBody, NewCheckoutTest};
use firstcome_api_types::op;
use firstcome_domain::product::Product;
use firstcome_domain::sale::Sale;
use firstcome_domain::{RowSource, SaleId, View as _};
use firstcome_i18n::Locale;
use firstcome_services::payment::SampleSale;

use crate::openapi::spec::KeyRule;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "staff: sales", permission: SalesWrite, budget: Admin }

    /// Tests a sale's checkout in the external shop. Fetches that shop's settings and the sale's
    /// products from it. Without `order`, nothing is changed.
    test_checkout {
        key: KeyRule::Stored, status: 200, time_max: Duration::from_mins(3), body_optional: true,
        codes: &[PaymentMethodMissing, ProviderUnavailable],
    } => test;
}

async fn test(call: Call) -> Result<ApiResponse, Problem> {
    let id: SaleId = call.id()?;
    let NewCheckoutTest { order } = call.json()?;
    let sale = call.read_current(|rows| SampleSale::of(rows, id, order)).await?.value;
    let sale = sale.ok_or_else(|| Problem::new(Code::NotFound))?;
    let mut report = call.app.options.payments.test_checkout(&sale).await.map_err(|failure| {
        let code = match failure.code {
            "not_configured" => Code::PaymentMethodMissing,
            _ => Code::ProviderUnavailable,
        };
        Problem::new(code).detail(failure.detail)
    })?;
    if call.app.node.read(|rows| is_draft(rows, id))? {
        report.warnings.push(CheckoutFinding::of("draft", None));
    }
    for it in report.findings.iter_mut().chain(&mut report.warnings) {
        it.detail = Locale::ENGLISH.format(&format!("word-finding-{}", it.code), None);
    }
    let body = CheckoutTestBody {
        object: "checkout_test".into(),
        sale_id: id.to_string(),
        passed: report.findings.is_empty(),
        ordered: report.has_ordered,
        findings: report.findings,
        warnings: report.warnings,
    };
    ApiResponse::json(call.route, &body)
}

/// Returns whether a sale or its product is a draft, which buyers cannot see.
fn is_draft(rows: &dyn RowSource, id: SaleId) -> bool {
    rows.get::<Sale>(id).is_some_and(|sale| {
        sale.extra.is_draft || rows.get::<Product>(sale.product).is_some_and(|it| it.extra.is_draft)
    })
}
