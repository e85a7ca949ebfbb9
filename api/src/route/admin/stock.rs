//! Staff: stock adjustments of a product or a sale.

use std::str::FromStr;

use firstcome_api_types::op;
use firstcome_api_types::stock::{StockBody, StockChange};
use firstcome_domain::command::{Adjustment, StockAdjust};
use firstcome_domain::stock::PoolId;
use firstcome_domain::{Action, Done, Outcome};

use crate::openapi::spec::KeyRule;
use crate::pipeline::call::{Call, unexpected};
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with {
        tag: "staff: stock",
        permission: StockAdjust,
        budget: Admin,
        key: KeyRule::Required,
        codes: &[NotEnoughUnits, SaleClosed, VariantRequired],
    }

    /// Adds or removes units of a product's general stock.
    adjust_product_stock => |call| adjust(call, PoolId::Product);

    /// Adds or removes units of a sale.
    adjust_sale_stock => |call| adjust(call, PoolId::Sale);
}

/// Handles a request to add, remove, scrap or unscrap stock of the product or sale in the path.
/// `pool` converts the path's id to its stock pool.
async fn adjust<T: FromStr>(call: Call, pool: fn(T) -> PoolId) -> Result<ApiResponse, Problem> {
    let pool = pool(call.id()?);
    let body: StockChange = call.json()?;
    let mut fields = Fields::default();
    let note = Some(fields.tidy("/reason", &body.reason, false));
    let adjustment = match (body.delta > 0, body.scrap) {
        (true, false) => Adjustment::In,
        (false, false) => Adjustment::Out,
        (false, true) => Adjustment::Scrap,
        (true, true) => Adjustment::Unscrap,
    };
    let command = StockAdjust { pool, adjustment, quantity: body.delta.unsigned_abs(), note };
    fields.finish_with(command.check(), "delta reason")?;
    let reply = call.propose(Action::StockAdjust(command)).await?;
    let Outcome::Done(Done::Stock(pool)) = &reply.outcome else { return Err(unexpected(&reply)) };
    let answer = call.wrote(&StockBody::exact(pool), &reply)?;
    Ok(answer.located(match pool.id {
        PoolId::Product(id) => format!("/v1/products/{id}/stock"),
        PoolId::Sale(id) => format!("/v1/sales/{id}/stock"),
    }))
}
