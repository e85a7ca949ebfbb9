//! The last step of a rolling upgrade: raising the cluster's feature level once every member supports
//! the next one.

use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::op;
use firstcome_api_types::upgrade::UpgradeBody;
use firstcome_domain::Action;
use firstcome_domain::command::FeatureLevelRaise;
use firstcome_domain::kernel::version::RELEASE;
use firstcome_raft::ClusterStatus;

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
        members: cluster.members.iter().map(member_body).collect(),
    }
}

async fn current(call: &Call) -> Result<UpgradeBody, Problem> {
    call.app.node.linearize().await?;
    Ok(upgrade_body(&call.app.node.cluster(false).await?))
}

async fn status(call: Call) -> Result<ApiResponse, Problem> {
    ApiResponse::json(call.route, &current(&call).await?)
}

async fn finalize(call: Call) -> Result<ApiResponse, Problem> {
    let EmptyBody {} = call.json()?;
    let mut upgrade = current(&call).await?;
    if !upgrade.blockers.is_empty() {
        return Err(rejected(upgrade.blockers.join("; ")));
    }
    while upgrade.feature_level < upgrade.feature_level_max {
        upgrade.feature_level += 1;
        let raise = FeatureLevelRaise { to: upgrade.feature_level, release: RELEASE.to_owned() };
        call.propose(Action::FeatureLevelRaise(raise)).await?;
    }
    Ok(ApiResponse::json(call.route, &upgrade)?.located(op::get_upgrade::OPERATION.path.to_owned()))
}
