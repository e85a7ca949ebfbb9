//! Routes that exist only in a build with the Cargo feature `next`, which simulates the next release for
//! tests of mixed-version clusters.

use firstcome_api_types::order::OrderBody;
use firstcome_domain::command::{FeatureLevelRaise, OrderAnnotate, RaiseExtra};
use firstcome_domain::kernel::version::RELEASE;
use firstcome_domain::{Action, OrderId};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::response::success::ApiResponse;
use crate::route::shop::order::answer;
use crate::route::table::routes;

mod op {
    use super::{Note, OrderBody, Raise};

    firstcome_api_types::operations! {
        annotate_order(id): Post "/v1/admin/orders/{id}/notes", Note => OrderBody;
        raise_feature_level(): Post "/v1/cluster/feature-levels", Raise => Raise;
    }
}

routes! {
    with { tag: "next", budget: Admin, hidden: true }

    /// Adds a note to an order.
    annotate_order { permission: OrdersAct } => note;

    /// Raises the feature level of the cluster by one.
    raise_feature_level { permission: ClusterAdmin } => raise;
}

/// A request to add a note to an order.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Note {
    text: String,
}

async fn note(call: Call) -> Result<ApiResponse, Problem> {
    let order: OrderId = call.id()?;
    let Note { text } = call.json()?;
    let reply = call.propose(Action::OrderAnnotate(OrderAnnotate { order, text })).await?;
    answer(&call, &reply, "/v1/admin/orders")
}

/// A request to raise the cluster's feature level.
#[derive(Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Raise {
    to: u16,
}

async fn raise(call: Call) -> Result<ApiResponse, Problem> {
    let body: Raise = call.json()?;
    let to = body.to;
    let release = RELEASE.to_owned();
    let raise = FeatureLevelRaise { to, release, extra: RaiseExtra::default() };
    let reply = call.propose(Action::FeatureLevelRaise(raise)).await?;
    call.wrote(&body, &reply)
}
