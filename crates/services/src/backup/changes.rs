//! Decides which Raft log entries count as real changes, and so justify an upload to the backup bucket.
//!
//! Every start of a node adds entries to the log. If those were uploaded, merely booting a cloned host
//! would displace the original host as the bucket's writer. So a leader uploads nothing before the first
//! real change.

use std::io;

use firstcome_domain::cluster::floor;
use firstcome_domain::command::{ClusterChange, ClusterRequest};
use firstcome_domain::restore::lost_time::may_change_orders;
use firstcome_domain::{Action, Actor, Command};
use firstcome_raft::Node;

/// Returns whether the applied log entries after index `after`, up to `last`, include a change that
/// justifies an upload to the backup bucket.
pub(super) async fn has_change(node: &Node, after: u64, last: u64) -> io::Result<bool> {
    Ok(last_change(node, after, last).await?.is_some())
}

/// Returns the index of the newest log entry after `after`, up to `last`, that justifies an upload to
/// the backup bucket. Returns `last` if the node has purged part of that range, and cannot check it.
pub(super) async fn last_change(node: &Node, after: u64, last: u64) -> io::Result<Option<u64>> {
    if last <= after {
        return Ok(None);
    }
    node.last_logged(after + 1..=last, is_change).await
}

fn is_change(command: &Command) -> bool {
    match &command.action {
        // An admin may log in, view personal data and save a backup just to inspect a clone, so none of
        // that is a change. A restore ends all sessions anyway, and the rest only adds to the audit log.
        Action::SessionOpen(_)
        | Action::SessionOpenWithCode(_)
        | Action::SessionRotate(_)
        | Action::SessionClose(_)
        | Action::LoginFail(_)
        | Action::OrderReveal(_)
        | Action::OrdersReveal(_)
        | Action::OrdersSearch(_)
        | Action::UserReveal(_)
        | Action::ClusterChange(ClusterChange { request: ClusterRequest::Backup(_) }) => false,
        // A node raises an older shop by itself when it starts, and so does a restore.
        Action::FeatureLevelRaise(_) => command.actor.user() != Some(floor::ACTOR),
        // An export only views data, unless it marks the orders as being packed.
        Action::AddressExport(export) => export.extra.labels.is_some(),
        // Commands that a node issued by itself, such as running timers, count only if they may change
        // orders. A restored shop redoes such housekeeping anyway.
        _ if command.actor == Actor::Node => may_change_orders(&command.action),
        _ => true,
    }
}
