//! Admin routes for the settings that all nodes share.

use std::sync::Arc;

use firstcome_api_types::op;
use firstcome_api_types::settings::{SettingsBody, SettingsChange};
use firstcome_api_types::words::{CheckoutPlace, ExternalTotal};
use firstcome_domain::command::{SettingsExtraUpdate, SettingsUpdate};
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::{Action, Done, Outcome, View};

use crate::pipeline::call::{Call, unexpected};
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "staff: settings", permission: SettingsWrite, budget: Admin }

    /// Returns the replicated settings.
    get_settings => get;

    /// Changes settings. New values apply to an existing order from its next change of status.
    /// Switching a timer off takes effect at once.
    update_settings => update;
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let read = call
        .read(|rows| (rows.settings(), rows.get::<SettingsExtra>(()).unwrap_or_default()))
        .await?;
    let (settings, extra) = read.value;
    Ok(call
        .shown(&SettingsBody::of(&settings, &extra, call.app.node.level()), read.revision)?
        .tagged(settings.row.version))
}

async fn update(call: Call) -> Result<ApiResponse, Problem> {
    let if_version = call.if_match()?;
    let change: SettingsChange = call.json()?;
    let mut fields = Fields::default();
    fields.check(
        !matches!(change.checkout, Some(CheckoutPlace::Other(_))),
        "/checkout",
        "invalid",
        "must be here or external",
    );
    fields.check(
        !matches!(change.external_total, Some(ExternalTotal::Other(_))),
        "/external_total",
        "invalid",
        "must be exact or plus_tax",
    );
    fields.finish()?;
    // Bring this node up to date first, because fields that the request omits are filled in from the
    // stored settings. If the settings have changed since the client read them, the command is refused
    // for its outdated version.
    call.app.linearize().await?;
    let mut settings = call.app.node.read(View::settings)?;
    let extra = call.app.node.read(|rows| rows.get::<SettingsExtra>(()))?;
    let extra = change.extra(&extra.unwrap_or_default(), call.app.node.level());
    change.apply(&mut settings);
    let of_extra = extra.iter().flat_map(|it| it.check().0);
    if let Some(first) = settings.check().0.into_iter().chain(of_extra).next() {
        return Err(Problem::invalid(first));
    }
    let update = SettingsUpdate { if_version, settings };
    let action = match extra {
        Some(extra) => Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }),
        None => Action::SettingsUpdate(update),
    };
    let reply = call.propose(action).await?;
    let (settings, extra) = match &reply.outcome {
        Outcome::Done(Done::Settings(settings)) => (settings, Arc::default()),
        Outcome::Done(Done::SettingsWithExtra(settings, extra)) => (settings, Arc::clone(extra)),
        _ => return Err(unexpected(&reply)),
    };
    let answer = call.wrote(&SettingsBody::of(settings, &extra, call.app.node.level()), &reply)?;
    Ok(answer.tagged(settings.row.version))
}
