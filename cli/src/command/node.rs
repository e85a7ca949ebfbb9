//! `firstcome node ...`: takes a node out of service, and back in.

use firstcome_domain::Role;

use super::consent::Consent;
use super::member::{Change, Target};
use crate::client::Remote;
use crate::exit::Exit;
use crate::output::Form;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome node drain n2         refused if the cluster could not do without it
  firstcome node undrain n2

A drained node still votes, and serves the requests that reach it. A restart ends the drain.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// Prepare a node for a stop: it fails /readyz and hands leadership over.
    Drain(Which),
    /// Make a drained node ready again.
    Undrain(Which),
}

#[derive(clap::Args)]
struct Which {
    /// Id or name [default: the node at --url].
    member: Option<String>,
    #[command(flatten)]
    consent: Consent,
}

pub(crate) async fn run(args: Args, form: Form) -> anyhow::Result<Exit> {
    let (change, Which { member, consent }) = match args.verb {
        Verb::Drain(which) => (Change::Drain, which),
        Verb::Undrain(which) => (Change::Undrain, which),
    };
    let client = args.remote.client(Role::Admin)?;
    Target::or_asked(&client, member, consent).await?.change(&client, change, form).await
}
