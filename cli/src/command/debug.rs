//! `firstcome debug ...`: material for a bug report.

use firstcome_api_types::op;
use firstcome_domain::Role;
use firstcome_terminal::client::{Remote, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::Format;
use serde_json::Value;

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
