//! Clears the alarm of a cluster that was restored or recovered.

use firstcome_api_types::op;
use firstcome_api_types::reconciliation::day_text;
use firstcome_domain::Action;
use firstcome_domain::command::EffectsRelease;
use firstcome_domain::payment::Provider;
use firstcome_services::payment::Reconciler;

use crate::openapi::spec::{Form, IfMatch, parameter};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "cluster", permission: ClusterAdmin, budget: Admin }

    /// Opens the shop after a restore or a recovery, and releases the payments, mail and webhooks
    /// that are held.
    clear_restored_alarm {
        if_match: IfMatch::Unused,
        query: &[parameter("force", Form::Flag, "Do not wait until payments are reconciled.")],
        codes: &[ClusterChangeRejected],
    } => clear;
}

async fn clear(call: Call) -> Result<ApiResponse, Problem> {
    let is_forced = call.query.typed("force", "true or false")?.unwrap_or(false);
    if !is_forced {
        require_reconciled(&call).await?;
    }
    let reply = call.propose(Action::EffectsRelease(EffectsRelease { is_forced })).await?;
    call.wrote(&(), &reply)
}

/// Fails if a configured payment provider still has days to reconcile after a restore. It is
/// checked here because `decide` does not know which providers are configured.
async fn require_reconciled(call: &Call) -> Result<(), Problem> {
    let (providers, now) = (&call.app.options.payments, call.now());
    for provider in [Provider::Toss, Provider::Stripe] {
        if !providers.offers(provider) {
            continue;
        }
        let owed = call.read_current(|rows| Reconciler::owed_after_restore(rows, provider, now));
        if let Some(day) = owed.await?.value.first() {
            let (provider, day) = (provider.as_str(), day_text(*day));
            return Err(Problem::new(Code::ClusterChangeRejected).detail(format!(
                "the payments of {day} are not reconciled with {provider} yet: try again soon, or \
                 force it if the leader's log says that {provider} does not answer"
            )));
        }
    }
    Ok(())
}
