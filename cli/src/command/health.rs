//! `firstcome health`: whether a node is ready, for health checks of containers and for scripts.

use firstcome_api_types::health::HealthBody;
use firstcome_api_types::op;
use firstcome_terminal::client::{Endpoint, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, labeled};

#[derive(clap::Args)]
#[command(mut_arg("timeout", |timeout| timeout.default_value("3s")))]
#[command(after_help = "\
Examples:
  firstcome health
  firstcome health --url http://127.0.0.1:8081
  until firstcome health; do sleep 1; done

Exit codes: 0 ready, 1 not ready or no response in time, 69 no connection.")]
pub(crate) struct Args {
    #[command(flatten)]
    endpoint: Endpoint,
    /// Check only that the process is alive. A node without a majority passes, because it needs no
    /// restart.
    #[arg(long)]
    live: bool,
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let check = if args.live { op::live() } else { op::ready() };
    show(&args.endpoint.client()?, check, format, text).await
}

fn text(health: &HealthBody) -> String {
    format!("{}\n{}", health.status, labeled("warning", &health.warnings))
}
