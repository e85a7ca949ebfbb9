//! The last step of a rolling upgrade: raising the cluster's feature level once every member supports
//! the next one.

use std::collections::BTreeSet;

use firstcome_api_types::op;
use firstcome_api_types::upgrade::Finalization;
use firstcome_api_types::upgrade::UpgradeBody;
use firstcome_domain::Action;
use firstcome_domain::command::FeatureLevelRaise;
use firstcome_domain::command::RaiseExtra;
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::kernel::version::RELEASE;
use firstcome_domain::product::Product;
use firstcome_domain::shop::choices::Choice;
use firstcome_domain::shop::unsafe_defaults::UnsafeDefault;
use firstcome_domain::value::Money;
use firstcome_domain::{ProductId, View as _};
use firstcome_raft::ClusterStatus;
use firstcome_storage::query::ReadView;

use super::{CHANGE, READ, rejected};
use crate::openapi::spec::{MasterKey, Reads};
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::response::cluster::member_body;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { master_key: MasterKey::Accepted, ..READ }

    /// Returns the cluster's feature level, the release of each member, and what prevents finalizing
    /// the upgrade.
    get_upgrade { reads: Reads::None, codes: &[NoQuorum] } => status;

    with { master_key: MasterKey::Accepted, ..CHANGE }

    /// Finalizes an upgrade by raising the cluster's feature level to the highest supported one.
    /// Earlier releases cannot run afterwards.
    finalize_upgrade => finalize;
}

fn upgrade_body(cluster: &ClusterStatus) -> UpgradeBody {
    let known = cluster.members.iter().filter_map(|it| Some(it.report.as_ref()?.level_max));
    let target = known.max().unwrap_or(cluster.level);
    let blockers = cluster.members.iter().filter_map(|member| match &member.report {
        None => Some(format!("{} does not answer: start it or remove it", member.name)),
        Some(report) if report.level_max < target => {
            Some(format!("{} still runs {}: upgrade it", member.name, report.release))
        }
        Some(_) => None,
    });
    UpgradeBody {
        object: "upgrade".into(),
        feature_level: cluster.level,
        feature_level_max: target,
        blockers: blockers.collect(),
        unsafe_defaults: Vec::new(),
        members: cluster.members.iter().map(member_body).collect(),
    }
}

async fn current(call: &Call) -> Result<UpgradeBody, Problem> {
    call.app.node.linearize().await?;
    let mut upgrade = upgrade_body(&call.app.node.cluster(false).await?);
    if !Level(upgrade.feature_level).has(Feature::ShopDefaults) {
        let found = call.app.node.read(|rows| UnsafeDefault::all_of(rows))?;
        upgrade.unsafe_defaults = found.into_iter().map(|it| it.as_str().to_owned()).collect();
        if call.app.options.production {
            upgrade.blockers.extend(call.app.node.read(missing_choices)?);
        }
    }
    Ok(upgrade)
}

/// Says what the shop must still choose for the products that it has published.
fn missing_choices(rows: &ReadView) -> BTreeSet<String> {
    let profile = &rows.shop().profile;
    let products = rows.rows::<Product>(ProductId::new(0), usize::MAX);
    let offered = products.iter().filter(|it| it.is_offered());
    let missing = offered.flat_map(|it| {
        [
            profile.lacks(it.price, true),
            profile.lacks(Money { amount: 0, ..it.price }, it.no_shipping),
        ]
    });
    let advice = |choice| match choice {
        Choice::Tax => {
            "the shop has no tax rate: run `firstcome shop set --tax PERCENT`, with 0 if you charge none"
        }
        Choice::Shipping => {
            "the shop has no shipping rule: run `firstcome shop set --shipping COUNTRY=FEE`"
        }
    };
    missing.flatten().map(|it| advice(it).to_owned()).collect()
}

async fn status(call: Call) -> Result<ApiResponse, Problem> {
    ApiResponse::json(call.route, &current(&call).await?)
}

async fn finalize(call: Call) -> Result<ApiResponse, Problem> {
    let Finalization { keep } = call.json()?;
    if keep.iter().any(|it| it.parse::<UnsafeDefault>().is_err()) {
        return Err(Problem::field("/keep", "invalid", "must be names from unsafe_defaults"));
    }
    let mut upgrade = current(&call).await?;
    upgrade.unsafe_defaults.retain(|it| !keep.contains(it));
    if !upgrade.blockers.is_empty() {
        return Err(rejected(upgrade.blockers.join("; ")));
    }
    while upgrade.feature_level < upgrade.feature_level_max {
        upgrade.feature_level += 1;
        let to = upgrade.feature_level;
        let replaced =
            upgrade.unsafe_defaults.iter().filter(|_| Level(to) == Feature::ShopDefaults.level());
        let extra = RaiseExtra { replaced: replaced.filter_map(|it| it.parse().ok()).collect() };
        let raise = FeatureLevelRaise { to, release: RELEASE.to_owned(), extra };
        call.propose(Action::FeatureLevelRaise(raise)).await?;
    }
    Ok(ApiResponse::json(call.route, &upgrade)?.located(op::get_upgrade::OPERATION.path.to_owned()))
}
