//! `firstcome upgrade ...`: how far a rolling upgrade is, and its last step.

use firstcome_domain::Role;
use serde_json::{Value, json};

use super::consent::Consent;
use crate::client::{Remote, Request, print, show};
use crate::exit::Exit;
use crate::output::{Form, field, items, labeled, table};

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome upgrade status
  firstcome upgrade finalize

Restart the nodes with the new release, one by one. Until you finalize, they can go back.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// Show the release of each member, and whether the upgrade can be finalized.
    Status,
    /// Switch the features of the new release on. This cannot be undone.
    Finalize(Consent),
}

pub(crate) async fn run(args: Args, form: Form) -> anyhow::Result<Exit> {
    let client = args.remote.client(Role::Admin)?;
    let status = client.send(Request::get("/v1/cluster/upgrade")).await?;
    let Verb::Finalize(consent) = args.verb else { return print(&status, form, text) };
    let is_blocked = !items(&status.body, "blockers").is_empty();
    if is_blocked || consent.dry_run || !is_pending(&status.body) {
        let exit = print(&status, form, text)?;
        return Ok(if is_blocked { Exit::Refused } else { exit });
    }
    consent
        .confirm("Earlier releases cannot run this cluster afterwards. Finalize the upgrade?")?;
    show(&client, Request::post("/v1/cluster/upgrade/finalizations", &json!({})), form, text).await
}

fn is_pending(upgrade: &Value) -> bool {
    upgrade["feature_level"] != upgrade["feature_level_max"]
}

fn text(upgrade: &Value) -> String {
    let row =
        |member| ["name", "version", "feature_level_max"].map(|it| field(member, it)).to_vec();
    let rows: Vec<_> = items(upgrade, "members").iter().map(row).collect();
    let next = match labeled("blocked", upgrade, "blockers") {
        blockers if !blockers.is_empty() => blockers,
        _ if is_pending(upgrade) => "ready: run firstcome upgrade finalize\n".to_owned(),
        _ => "nothing left to finalize\n".to_owned(),
    };
    let members = table(&["NODE", "VERSION", "HIGHEST LEVEL"], &rows);
    format!("feature level {}\n{next}\n{members}", field(upgrade, "feature_level"))
}
