//! `firstcome whoami`: the account that the other commands act for.

use firstcome_api_types::op;
use firstcome_terminal::client::{Remote, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, object};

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
