//! Staff: access codes for a presale.

use firstcome_api_types::access_code::{AccessCodesBody, NewAccessCodes};
use firstcome_api_types::op;
use firstcome_domain::access_code::command::AccessCodesAdd;
use firstcome_domain::{Action, Done, Outcome, Permission};
use firstcome_secrets::access_code::{codes, hash};

use crate::limit::budget::Budget;
use crate::openapi::spec::Spec;
use crate::pipeline::call::{Call, unexpected};
use crate::problem::{Code, Problem};
use crate::request::fields;
use crate::response::success::ApiResponse;
use crate::route::routes::Routes;

const CREATE: Spec = Spec {
    operation: op::create_access_codes::OPERATION,
    tag: "staff: sales",
    summary: "Makes access codes for a sale. Only this response shows them, and a repeat with the same `Idempotency-Key`.",
    permission: Permission::SalesWrite,
    budget: Budget::Admin,
    codes: &[Code::PartOfSale, Code::SaleClosed, Code::IdInUse, Code::FeatureUnavailable],
    ..Spec::POST
};

/// Adds the routes of this file.
pub(crate) fn register(routes: Routes) -> Routes {
    routes.with(&CREATE, create)
}

async fn create(call: Call) -> Result<ApiResponse, Problem> {
    let sale = call.id()?;
    let NewAccessCodes { count, uses } = call.json()?;
    fields::require(AccessCodesAdd::check(count.try_into().unwrap_or(usize::MAX), uses))?;
    let ring = call.ring()?;
    let keys = &ring.own.fairness;
    let batch = rand::random();
    let hashes = codes(keys, batch, count).filter_map(|code| hash(keys, &code)).collect();
    let add = AccessCodesAdd { sale, batch, hashes, uses };
    let reply = call.propose(Action::AccessCodesAdd(add)).await?;
    // A repeat gets the batch of the first request.
    let Outcome::Done(Done::AccessCodes { batch, .. }) = reply.outcome else {
        return Err(unexpected(&reply));
    };
    let (sale_id, codes) = (sale.to_string(), codes(keys, batch, count).collect());
    call.wrote(&AccessCodesBody { object: "access_codes".into(), sale_id, uses, codes }, &reply)
}
