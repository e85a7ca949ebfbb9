//! Ends the alarm of data whose test clock was advanced.

use firstcome_api_types::op;
use firstcome_domain::command::ClockAdvance;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::{Action, Permission, Refusal, View};

use crate::limit::budget::Budget;
use crate::openapi::spec::{IfMatch, Spec};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::routes::Routes;

const CLEAR: Spec = Spec {
    operation: op::clear_test_clock_alarm::OPERATION,
    tag: "cluster",
    summary: "Forgets that the test clock was advanced. Log time does not go back.",
    permission: Permission::ClusterAdmin,
    budget: Budget::Admin,
    if_match: IfMatch::Unused,
    codes: &[Code::FeatureUnavailable],
    ..Spec::DELETE
};

/// Adds the routes of this file.
pub(super) fn register(routes: Routes) -> Routes {
    routes.with(&CLEAR, clear)
}

async fn clear(call: Call) -> Result<ApiResponse, Problem> {
    // Level 1 has the command too, but would call it an advance that is out of range.
    if call.read_current(View::level).await?.value < Level::SECOND {
        let refusal = Refusal::FeatureUnavailable { level: Level::SECOND.0 };
        return Err(Problem::refused(&refusal, call.app.node.applied(), true));
    }
    let reply = call.propose(Action::ClockAdvance(ClockAdvance::RESET)).await?;
    call.wrote(&(), &reply)
}
