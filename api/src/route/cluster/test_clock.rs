//! Clears the alarm which warns that the cluster's clock was advanced for a test.

use firstcome_api_types::op;
use firstcome_domain::Action;
use firstcome_domain::command::ClockAdvance;

use crate::openapi::spec::IfMatch;
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "cluster", permission: ClusterAdmin, budget: Admin }

    /// Clears the alarm that the test clock was advanced. The cluster's clock does not go back.
    clear_test_clock_alarm { if_match: IfMatch::Unused } => clear;
}

async fn clear(call: Call) -> Result<ApiResponse, Problem> {
    let reply = call.propose(Action::ClockAdvance(ClockAdvance::RESET)).await?;
    call.wrote(&(), &reply)
}
