//! `firstcome doctor`: what is wrong with a cluster, and what to do about it.

use firstcome_domain::Role;
use serde_json::Value;

use super::member::quorum;
use crate::client::{Remote, Request, print};
use crate::exit::Exit;
use crate::output::{Form, field, items, labeled};

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome doctor --url http://127.0.0.1:8081

It works without a leader, and exits with 1 if there is an alarm. Advice does not count.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
}

pub(crate) async fn run(args: Args, form: Form) -> anyhow::Result<Exit> {
    let client = args.remote.client(Role::Operator)?;
    let response = client.send(Request::get("/v1/cluster/diagnosis")).await?;
    let exit = print(&response, form, |found| {
        let (quorum, advice) = (quorum(&found["quorum"]), labeled("advice", found, "advice"));
        format!("{quorum}\n{}{advice}", alarms(items(found, "alarms")))
    })?;
    Ok(if items(&response.body, "alarms").is_empty() { exit } else { Exit::Refused })
}

/// Each alarm with its remedy.
pub(super) fn alarms(alarms: &[Value]) -> String {
    if alarms.is_empty() {
        return "no alarms\n".to_owned();
    }
    alarms.iter().map(|alarm| headline(alarm) + "  " + &field(alarm, "remedy") + "\n").collect()
}

/// An alarm in one line.
pub(super) fn headline(alarm: &Value) -> String {
    let node = alarm["node"].as_str().map(|node| format!(" on {node}")).unwrap_or_default();
    format!("alarm {}{node}: {}\n", field(alarm, "name"), field(alarm, "detail"))
}
