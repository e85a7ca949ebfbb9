//! Ends the alarm of data whose test clock was advanced.

use firstcome_domain::command::ClockAdvance;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::{Action, Permission, Refusal, View};

use crate::limit::budget::Budget;
use crate::openapi::spec::{IfMatch, Spec};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;
use firstcome_api_types::op;

routes! {
    with { tag: "cluster", permission: ClusterAdmin, budget: Admin }

    /// Forgets that the test clock was advanced. Log time does not go back.
    clear_test_clock_alarm { if_match: IfMatch::Unused } => clear;
}

async fn clear(call: Call) -> Result<ApiResponse, Problem> {
    let reply = call.propose(Action::ClockAdvance(ClockAdvance::RESET)).await?;
    call.wrote(&(), &reply)
}
