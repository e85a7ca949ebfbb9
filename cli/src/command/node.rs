//! `firstcome node ...`: takes a node out of service, and back in.

use firstcome_domain::Role;
use firstcome_terminal::client::Remote;
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::Format;

use super::consent::Consent;
use super::member::{Change, Target};

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome node drain n2         refused if the cluster could not do without it
  firstcome node undrain n2

A drained node still votes, and serves the requests that reach it. It closes node.listen.https.
A restart ends the drain.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// Prepare a node for a stop: it fails /readyz and hands leadership over.
    Drain(MemberArgs),
    /// Make a drained node ready again.
    Undrain(MemberArgs),
}

#[derive(clap::Args)]
struct MemberArgs {
    /// Id or name [default: the node at --url].
    member: Option<String>,
    #[command(flatten)]
    consent: Consent,
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let (change, MemberArgs { member, consent }) = match args.verb {
        Verb::Drain(target) => (Change::Drain, target),
        Verb::Undrain(target) => (Change::Undrain, target),
    };
    let client = args.remote.client(Role::Admin)?;
    Target::or_connected(&client, member, consent).await?.change(&client, change, format).await
}
