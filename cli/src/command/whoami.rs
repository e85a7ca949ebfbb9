//! `firstcome whoami`: the account that the other commands act for.

use firstcome_api_types::op;

use crate::client::{Remote, show};
use crate::exit::Exit;
use crate::output::{Format, object};

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome whoami
  firstcome whoami --json")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let client = args.remote.authenticated_client()?;
    show(&client, op::get_me(), format, object).await
}
