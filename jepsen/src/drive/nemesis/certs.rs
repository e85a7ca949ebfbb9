//! Rotation of the certificate authority, in the three steps that an operator takes.
//!
//! Open connections survive a reload. So one node is restarted while it is the only one with a new
//! certificate, and again at the end. The other nodes, which have only reloaded, must accept it
//! both times.

use anyhow::{Context, ensure};
use serde_json::{Value, json};

use super::context::FaultContext;
use super::{FaultInjector, Outcome};
use crate::drive::cluster::process::certs::Authority;

pub(super) struct Rotation {
    pub(super) first: usize,
    /// The certificate authorities that were in use before the rotation.
    pub(super) before: Vec<String>,
}

impl FaultInjector for Rotation {
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value> {
        ensure!(!context.cluster.is_silent(), "faults are ignored");
        self.before = reload(context)?;
        let new = Authority::create(context.cluster, &context.dir)?;
        new.trust(context.cluster.authority.as_ref())?;
        reload(context)?;
        context.cluster.authority = Some(new);
        context.issue_certificate(self.first)?;
        context.restart(self.first)?;
        Ok(Value::Null)
    }

    fn end(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Outcome> {
        for at in context.wanted() {
            context.issue_certificate(at)?;
        }
        reload(context)?;
        context.cluster.authority.as_ref().context("no authority")?.trust(None)?;
        let after = reload(context)?;
        context.restart(self.first)?;
        let took_effect = self.before.len() == 1 && after.len() == 1 && after != self.before;
        Ok(Outcome { took_effect, seen: json!({"before": self.before, "after": after}) })
    }
}

/// Makes all nodes reload their certificates. Returns the authorities that the nodes trust or that
/// signed their certificates.
fn reload(context: &mut FaultContext<'_>) -> anyhow::Result<Vec<String>> {
    let status = context.operate(&["certs", "reload"])?;
    let members = status["members"].as_array().into_iter().flatten();
    let mut authorities: Vec<String> = members
        .flat_map(|member| member["certificates"].as_array().into_iter().flatten())
        .filter_map(|it| it[if it["usage"] == "ca" { "fingerprint" } else { "issuer" }].as_str())
        .map(str::to_owned)
        .collect();
    authorities.sort();
    authorities.dedup();
    Ok(authorities)
}
