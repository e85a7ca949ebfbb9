//! Staff: whether a sale can be paid for in the seller's other shop.

use std::time::Duration;

use firstcome_api_types::checkout_test::CheckoutTestBody;
use firstcome_api_types::op;
use firstcome_domain::product::Product;
use firstcome_domain::sale::Sale;
use firstcome_domain::stock::PoolId;
use firstcome_domain::{SaleId, View as _};

use crate::openapi::spec::KeyRule;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::shop::catalogue::pool_of;
use crate::route::table::routes;

routes! {
    with { tag: "staff: sales", permission: SalesWrite, budget: Admin }

    /// Asks the other shop for the goods of a sale, and changes nothing.
    test_checkout {
        key: KeyRule::Unused, status: 200, time_max: Duration::from_mins(3),
        codes: &[PaymentMethodMissing, ProviderUnavailable],
    } => test;
}

async fn test(call: Call) -> Result<ApiResponse, Problem> {
    let id: SaleId = call.id()?;
    let read = call.read_current(|rows| {
        let sale = rows.get::<Sale>(id)?;
        let goods = sale.sales_with_stock().filter_map(|id| {
            let product = rows.get::<Product>(rows.get::<Sale>(id)?.product)?;
            let units = pool_of(rows, PoolId::Sale(id)).balances;
            Some((product.extra.sku.clone().unwrap_or_default(), units.available + units.held))
        });
        Some((sale.price.currency, goods.collect::<Vec<_>>()))
    });
    let (currency, goods) = read.await?.value.ok_or_else(|| Problem::new(Code::NotFound))?;
    let tested = call.app.options.payments.test_checkout(currency, &goods).await;
    let findings = tested.map_err(|failure| {
        let code = match failure.code {
            "not_configured" => Code::PaymentMethodMissing,
            _ => Code::ProviderUnavailable,
        };
        Problem::new(code).detail(failure.detail)
    })?;
    let body = CheckoutTestBody {
        object: "checkout_test".into(),
        sale_id: id.to_string(),
        passed: findings.is_empty(),
        findings,
    };
    ApiResponse::json(call.route, &body)
}
