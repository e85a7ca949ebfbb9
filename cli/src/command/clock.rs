//! `firstcome clock ...`: shows the cluster's clock (the time in Raft log entries), and advances it on a
//! test cluster.

use clap::Subcommand;
use firstcome_api_types::op;
use firstcome_api_types::time::Advance;
use firstcome_domain::Role;
use firstcome_terminal::client::{Remote, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, object};
use firstcome_terminal::parse;

use super::argument::signed;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome serve --test-clock            in one terminal
  firstcome clock advance 15m             in another: unpaid orders expire now
  firstcome clock show")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Show the cluster's clock, which decides when sales open and orders expire.
    Show,
    /// Advance the cluster's clock; works only on nodes that were started with --test-clock.
    Advance {
        /// How far to advance the clock, such as 90s, 15m or 36h. The clock can never be moved back.
        #[arg(value_name = parse::DURATION, value_parser = parse::seconds)]
        by: u64,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    match args.verb {
        Verb::Show => {
            let client = args.remote.client(Role::Customer)?;
            show(&client, op::get_time(), format, object).await
        }
        Verb::Advance { by } => {
            let client = args.remote.client(Role::Admin)?;
            let body = Advance { seconds: signed(by) };

            show(&client, op::advance_test_clock(&body), format, object).await
        }
    }
}
