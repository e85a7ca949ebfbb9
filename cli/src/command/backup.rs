//! `firstcome backup ...`: saves everything to a file, checks the file, and goes on with it.

pub(super) mod restore;

use std::path::PathBuf;

use clap::Subcommand;
use firstcome_domain::Role;
use firstcome_storage::backup::BackupHeader;
use serde_json::json;

use self::restore::{Source, open};
use super::serve::NodeArgs;
use crate::client::{Remote, save};
use crate::exit::Exit;
use crate::{output, rfc3339};

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome backup save shop.backup --url http://127.0.0.1:8082     a follower has the time
  firstcome backup verify shop.backup
  firstcome backup restore shop.backup --config cluster.toml --node n1
  firstcome backup restore shop.backup --archive archive --to-time 2026-12-01T09:30:00Z

A backup has the keys of the cluster, wrapped by the master key: keep the key file elsewhere.")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Save everything that a node has applied to a file, while it works.
    Save {
        /// File to write, readable only by you.
        file: PathBuf,
        #[command(flatten)]
        remote: Box<Remote>,
    },
    /// Show what a backup is of.
    Inspect {
        /// The backup.
        file: PathBuf,
    },
    /// Check every row of a backup, as if it were restored.
    Verify(Source),
    /// Make the data directory of a node that goes on with a backup, alone; add the others to it.
    Restore {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        node: NodeArgs,
    },
}

pub(crate) async fn run(args: Args, json: bool) -> anyhow::Result<Exit> {
    match args.verb {
        Verb::Save { file, remote } => {
            let client = remote.client(Role::Admin)?;
            save(&client, "/v1/cluster/backup", &[], &file).await?;
            show(open(&file)?.head(), json);
            Ok(Exit::Done)
        }
        Verb::Inspect { file } => {
            show(open(&file)?.head(), json);
            Ok(Exit::Done)
        }
        Verb::Verify(source) => source.verify(json),
        Verb::Restore { source, node } => source.restore(&node, json),
    }
}

fn show(head: &BackupHeader, json: bool) {
    let shown = json!({
        "object": "backup",
        "cluster": head.cluster_uuid,
        "node": head.node,
        "release": head.release,
        "revision": head.revision,
        "log_time": rfc3339::format(head.log_time_ms),
        "hash": head.hash,
    });
    if json {
        output::json(&shown);
    } else {
        output::write(&output::object(&shown));
    }
}
