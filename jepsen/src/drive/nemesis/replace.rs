//! Tests `cluster replace`: a spare node replaces one of the original voters in a single membership
//! change. When the fault ends, the original node, with an empty disk, replaces the spare again.

use std::thread;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use serde_json::{Value, json};

use super::context::FaultContext;
use super::plan::Replacement;
use super::{FaultInjector, Outcome, membership};
use crate::drive::cluster::watch::Member;
use crate::drive::http_client::HttpClient;

pub(super) struct Replace {
    pub(super) founder: usize,
    pub(super) mode: Replacement,
}

impl FaultInjector for Replace {
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value> {
        if self.mode == Replacement::Dead {
            context.cluster.kill(self.founder)?;
        }
        self.replace(context, self.founder, context.cluster.founders)
    }

    fn end(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Outcome> {
        ensure!(!context.cluster.node(self.founder)?.is_wanted, "it was not replaced");
        let seen = self.replace(context, context.cluster.founders, self.founder)?;
        Ok(Outcome { took_effect: true, seen })
    }
}

impl Replace {
    fn replace(
        &self,
        context: &mut FaultContext<'_>,
        old: usize,
        new: usize,
    ) -> anyhow::Result<Value> {
        ensure!(!context.cluster.is_silent(), "faults are ignored");
        let limit = context.membership_timeout;
        context.start(new)?;
        ensure!(membership::add(context, new, limit)?, "the learner was not added");
        context.wait_ready(new)?;
        let member = |at| context.member(&context.names(&[at]).concat()).context("no member");
        let old_id = member(old)?.id;
        let new_id = member(new)?.id;
        let path = format!("/v1/cluster/members/{old_id}/replacements");
        let request = context.admin_request("POST", path, Some(json!({"with": new_id})));
        context.leaving.insert(old);

        if let Replacement::Interrupted { after_ms } = self.mode {
            let leader = context.leader().context("no leader")?;
            let api = context.cluster.node(leader)?.api;
            thread::scope(|scope| {
                scope.spawn(|| HttpClient::new(limit).send(api, &request));
                thread::sleep(Duration::from_millis(after_ms));
                context.cluster.kill(leader)
            })?;
            context.start(leader)?;
        }
        let is_done = |members: &[Member]| {
            members.iter().all(|member| member.id != old_id)
                && members.iter().any(|member| member.id == new_id && member.is_voter)
        };
        // `change` gives up during a long election, so retry it.
        let change =
            |it: &mut FaultContext<'_>| it.change(limit, |_| Some(request.clone()), is_done);
        if !context.wait(limit, change)? {
            let stuck = format!("member {old_id} was not replaced by {new_id}");
            context.finding(&stuck);
            bail!(stuck);
        }

        context.cluster.node_mut(new)?.is_wanted = true;
        context.leaving.remove(&new);
        context.cluster.node_mut(old)?.is_wanted = false;
        context.cluster.force_kill(old)?;
        context.cluster.wipe(old)?;
        Ok(json!({"old_id": old_id, "new_id": new_id}))
    }
}
