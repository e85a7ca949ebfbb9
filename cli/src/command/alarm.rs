//! `firstcome alarm ...`: what needs an operator.

use firstcome_domain::Role;

use super::doctor::alarms;
use crate::client::{Remote, Request, show};
use crate::exit::Exit;
use crate::output::{Form, items};

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome alarm list")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// List the alarms of the cluster and its members, the most urgent first.
    List,
}

pub(crate) async fn run(args: Args, form: Form) -> anyhow::Result<Exit> {
    let client = args.remote.client(Role::Admin)?;
    match args.verb {
        Verb::List => {
            let request = Request::get("/v1/cluster/alarms");
            show(&client, request, form, |list| alarms(items(list, "data"))).await
        }
    }
}
