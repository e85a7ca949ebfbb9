//! The shop's profile: anyone reads it, and admins change it.

use std::sync::Arc;

use firstcome_api_types::op;
use firstcome_api_types::shop::{ShopBody, ShopChange, TermsBody};
use firstcome_domain::command::ShopUpdate;
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::shop::Terms;
use firstcome_domain::{Action, Done, Outcome, View};
use firstcome_services::zone_offsets;
use firstcome_storage::query::ReadView;

use crate::openapi::spec::{Form, parameter};
use crate::pipeline::call::{Call, unexpected};
use crate::problem::{Code, Problem};
use crate::request::profile;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "catalogue", permission: PublicRead, budget: PublicRead }

    /// Returns the shop's profile.
    get_shop => get;

    /// Returns one version of the shop's terms, such as the one that a user accepted.
    get_terms {
        names: &[parameter("version", Form::Whole(1, 4_294_967_295), "From `terms_version`.")],
    } => terms;

    /// Changes the shop's profile. `If-Match` comes from `GET /v1/shop`. An API key cannot change
    /// `url`.
    update_shop {
        tag: "staff: settings",
        permission: SettingsWrite,
        budget: Admin,
        // This body limit fits three legal pages in a writing system that takes three bytes per
        // character.
        body_bytes_max: 512 * 1024,
        codes: &[TaxNotChosen, ShippingNotChosen],
    } => update;
}

fn extra(rows: &ReadView) -> Arc<SettingsExtra> {
    rows.get(()).unwrap_or_default()
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let read = call.read(|rows| (rows.shop(), extra(rows))).await?;
    let (shop, settings) = read.value;
    Ok(call.shown(&ShopBody::of(&shop, &settings), read.revision)?.tagged(shop.row.version))
}

async fn terms(call: Call) -> Result<ApiResponse, Problem> {
    let version: u64 = call.id()?;
    let read = call.read(|rows| rows.get::<Terms>(version)).await?;
    let terms = read.value.ok_or_else(|| Problem::new(Code::NotFound).at(read.revision))?;
    call.shown(&TermsBody::of(&terms), read.revision)
}

async fn update(call: Call) -> Result<ApiResponse, Problem> {
    let if_version = call.if_match()?;
    let change: ShopChange = call.json()?;
    // The profile read here may be newer than the one that the client edited. In that case the command
    // is refused, because `if_version` no longer matches.
    let mut profile = call.read_current(View::shop).await?.value.profile.clone();
    let zone = profile.time_zone.clone();
    if call.app.node.level().has(Feature::ShopDefaults) {
        profile.declines_withdrawal =
            change.withdrawal.map_or(profile.declines_withdrawal, |is_on| !is_on);
    }
    let has_new_account = change.payment_instructions.is_some();
    profile::apply(change, &mut profile)?;
    let has_new_zone = zone != profile.time_zone;
    let reply = call.propose(Action::ShopUpdate(ShopUpdate { if_version, profile })).await?;
    let Outcome::Done(Done::Shop(shop)) = &reply.outcome else { return Err(unexpected(&reply)) };
    if has_new_account {
        call.await_applied(&reply).await?;
        call.report_providers().await;
    }
    if has_new_zone {
        // Store the new time zone's UTC offsets now, because the state machine needs them to compute the
        // return deadline of the next delivered order. If this fails, the leader stores them later.
        call.await_applied(&reply).await?;
        if let Err(error) = zone_offsets::store(&call.app.node).await {
            tracing::debug!(%error, "the leader will store the offsets of the time zone");
        }
    }
    let settings = call.app.node.read(extra).unwrap_or_default();
    Ok(call.wrote(&ShopBody::of(shop, &settings), &reply)?.tagged(shop.row.version))
}
