//! `firstcome upgrade ...`: the steps of a rolling upgrade, from installing a release to finalizing it.
//!
//! - `install`: replaces the program of this host
//! - `spare`: checks whether the shop can keep selling while this host's node restarts

mod install;
mod spare;

use firstcome_api_types::op;
use firstcome_api_types::upgrade::Finalization;
use firstcome_api_types::upgrade::UpgradeBody;
use firstcome_terminal::client::{Remote, print, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, cells, labeled, table_of};

use super::consent::Consent;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  sudo ./firstcome upgrade install       from the new program, on one host after the other
  sudo firstcome upgrade status
  sudo firstcome upgrade finalize        once every host has the new release

Until you finalize, the hosts can go back. See `firstcome manual operate/upgrade`.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// Install the program that runs this command on this host, and restart the host's node.
    #[command(after_help = "\
Example, with the new program in this directory:
  sudo ./firstcome upgrade install

It checks that the shop can spare this node, drains it, installs itself as /usr/local/bin/firstcome,
updates the unit, restarts the service, and waits until the node is ready. If the new program exits,
it puts the old program and unit back, unless they are from a package or the upgrade is finalized.
With one or two hosts, the shop stops for the restart, so it asks first. If it is interrupted, run
it again.")]
    Install(install::Args),
    /// Show the release of each member, and whether the upgrade can be finalized.
    Status,
    /// Switch the features of the new release on. This cannot be undone.
    ///
    /// Settings that equal an unsafe default of an earlier release are replaced. `status` lists them.
    Finalize {
        /// Keep this setting, although it equals an unsafe default. May be repeated.
        #[arg(long, value_name = "SETTING", value_delimiter = ',')]
        keep: Vec<String>,
        #[command(flatten)]
        consent: Consent,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    if let Verb::Install(args) = &args.verb {
        return install::run(args, format).await;
    }
    let client = args.remote.operator_client()?;
    let status = client.send(op::get_upgrade()).await?;
    let Verb::Finalize { keep, consent } = args.verb else { return print(&status, format, text) };
    let Some(upgrade) = status.parse_success::<UpgradeBody>()? else {
        return print(&status, format, text);
    };
    let is_blocked = !upgrade.blockers.is_empty();
    if is_blocked || consent.dry_run || !is_pending(&upgrade) {
        let exit = print(&status, format, text)?;
        return Ok(if is_blocked { Exit::Refused } else { exit });
    }
    let replaced = upgrade.unsafe_defaults.iter().filter(|it| !keep.contains(it));
    let replaced: String = replaced.map(|it| replacement(it)).collect();
    consent.confirm(&format!(
        "{replaced}Earlier releases cannot run this cluster afterwards. Finalize the upgrade?"
    ))?;
    show(&client, op::finalize_upgrade(&Finalization { keep }), format, text).await
}

/// Returns a line that says what finalizing does to a setting with an unsafe default.
fn replacement(setting: &str) -> String {
    let change = match setting {
        "ship_after_seconds" => "off, so that only staff report shipments",
        "return_after_seconds" => "off, so that only returns that arrive are refunded",
        "limit_by" => "account,mailbox for new sales, so that ann@ and ann+1@ share a limit",
        "withdrawal" => "on, as the EU requires",
        _ => "today's default",
    };
    format!("{setting} is set to {change} (--keep {setting} prevents that)\n")
}

fn is_pending(upgrade: &UpgradeBody) -> bool {
    upgrade.feature_level != upgrade.feature_level_max
}

fn text(upgrade: &UpgradeBody) -> String {
    let next = match labeled("blocked", &upgrade.blockers) {
        blockers if !blockers.is_empty() => blockers,
        _ if is_pending(upgrade) => "ready: run firstcome upgrade finalize\n".to_owned(),
        _ => "nothing left to finalize\n".to_owned(),
    };
    let members = table_of(&upgrade.members, &["NODE", "VERSION", "HIGHEST LEVEL"], |it| {
        cells![it.name, it.version, it.feature_level_max]
    });
    let label = if is_pending(upgrade) { "unsafe default, to be replaced" } else { "replaced" };
    let defaults = labeled(label, &upgrade.unsafe_defaults);
    format!("feature level {}\n{defaults}{next}\n{members}", upgrade.feature_level)
}
