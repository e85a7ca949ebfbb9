//! `firstcome debug ...`: material for a bug report.

use firstcome_api_types::op;
use firstcome_domain::Role;
use serde_json::Value;

use crate::client::{Remote, show};
use crate::exit::Exit;
use crate::output::Format;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome debug dump --url http://127.0.0.1:8081 >n1.json

A dump has no keys, tokens or customer data. It does name your hosts, files and mail account.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// Print the status, settings, metrics and recent log of one node as JSON.
    Dump,
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let Verb::Dump = args.verb;
    let client = args.remote.client(Role::Admin)?;
    show(&client, op::get_dump(), format, |dump: &Value| format!("{dump:#}\n")).await
}
