//! `firstcome uninstall`: takes this host out of its shop, and removes what `init` or `join` has set up.
//!
//! The node leaves the cluster first, so nothing is changed if the cluster refuses to remove it. The
//! settings are deleted last, so that the command can be repeated after an interruption.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use firstcome_api_types::host::InstallationBody;
use firstcome_api_types::op;
use firstcome_config::Config;
use firstcome_storage::DataDir;
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self, Format};
use serde_json::json;

use super::consent;
use super::installation::{self, PAUSE, say};
use crate::host::file::{is_mount_point, mount_below};
use crate::host::paths::{InstallPaths, RESTORE_RECEIPT, USER};
use crate::host::settings::KEY_FILE;
use crate::host::{program, unit};
use crate::node::permit;

/// How long a node may take to learn of its removal, and to exit.
const EXIT_TIME: Duration = Duration::from_secs(30);

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  sudo firstcome uninstall               keeps data, backups and the master key
  sudo firstcome uninstall --purge       deletes them too

The node leaves the cluster, and the service, its user and the settings are removed. The program
stays, so that the host can run `firstcome join` again. Remove the host's DNS records first.")]
pub(crate) struct Args {
    /// Also delete this host's data, its local backups and its copy of the master key.
    #[arg(long)]
    purge: bool,
    /// Do not ask for confirmation.
    #[arg(long, short)]
    yes: bool,
    /// The directory that was given to `init --dir` or `join --dir`.
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
}

/// Whether this host's node is still a member of a cluster.
enum Membership {
    /// The node's cluster has other members. Holds a client with which to request this node's removal.
    Shared(Box<Client>, Box<InstallationBody>),
    /// The node is the only member of its cluster.
    Last,
    /// The node does not respond, so it may still be a member.
    Unknown,
    /// The node was removed from its cluster, or never had any data.
    Ended,
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let paths = InstallPaths::new(args.dir.as_deref())?;
    let config = paths.installed()?;
    let kept = kept_paths(&paths, config.as_ref());
    // Without a settings file, continue only if `--purge` was given and the master key file exists. With
    // `--dir`, that key file is the only remaining proof that the folders `data` and `backups` belong to
    // firstcome and may be deleted.
    if config.is_none() && !(args.purge && paths.key_file().exists()) {
        let why = format!(
            "there is nothing to uninstall: {} does not exist",
            paths.settings_file().display()
        );
        return Err(ExitError::new(Exit::Refused, why).into());
    }
    if let Some(mount) = kept.iter().filter(|_| args.purge).find_map(|it| mount_below(it)) {
        let why = format!(
            "--purge would delete the files of the disk at {}, so nothing was changed: unmount it first",
            mount.display()
        );
        return Err(ExitError::new(Exit::Refused, why).into());
    }
    let _lock = paths.lock()?;
    let membership = match &config {
        Some(config) => membership(&paths, config).await?,
        None => Membership::Ended,
    };
    let name = config.as_ref().map(|it| it.settings.node_name());
    output::note(&announcement(&membership, name.unwrap_or_default(), args.purge, &kept));
    consent::insist(args.yes, "Uninstall?")?;

    if let Some(config) = &config {
        if let Membership::Shared(client, shop) = &membership {
            leave(client, shop, &config.settings.data_dir()).await?;
        }
        paths.record_uninstalled(config)?;
        remove_service(&paths, config, &kept)?;
        remove_settings(&paths, config)?;
    }
    if args.purge {
        kept.iter().try_for_each(|it| remove(it))?;
        drop(fs::remove_dir(paths.dir()));
    }
    let remaining: Vec<&PathBuf> = kept.iter().filter(|it| !args.purge && it.exists()).collect();
    let has_left = matches!(membership, Membership::Shared(..));
    if format.is_json() {
        output::json(
            &json!({"object": "host", "node": name, "left_cluster": has_left, "kept": remaining}),
        );
    }
    say("This host is uninstalled. Remove its DNS records, if you have not yet.");
    if !remaining.is_empty() {
        say(&format!(
            "These are kept, until you run this command with --purge: {}.",
            listed(remaining)
        ));
    }
    Ok(Exit::Done)
}

/// Returns the existing paths that only `--purge` deletes: data directories, backups, current and
/// earlier keys, and earlier settings. Backups on another disk or in another directory are left
/// out, because they may belong to other hosts too.
fn kept_paths(paths: &InstallPaths, config: Option<&Config>) -> Vec<PathBuf> {
    let data = PathBuf::from(&paths.data);
    let own_data =
        config.map(|it| it.settings.data_dir()).or_else(|| Some(paths.uninstalled_node()?.1));
    let own_data = own_data.filter(|it| !it.starts_with(&data));
    let backups = Some(PathBuf::from(paths.backup_dir()))
        .filter(|it| !is_mount_point(it) && !it.is_symlink());
    // Match by prefix, to include the earlier key and settings files that `join` and `init --from` have
    // renamed.
    let is_ours = |name: &str| name.starts_with(KEY_FILE) || name.starts_with("cluster.toml.old");
    let beside = fs::read_dir(paths.dir()).into_iter().flatten().flatten();
    let keys = beside.filter(|it| it.file_name().to_str().is_some_and(is_ours)).map(|it| it.path());
    // If the node's data directory (`own_data`) lies outside the usual parent directory (`data`), its
    // path is recorded in a file inside `data`. List `own_data` first, so that this record is not
    // deleted before it.
    [own_data, Some(data), backups]
        .into_iter()
        .flatten()
        .filter(|it| it.exists())
        .chain(keys)
        .collect()
}

/// Classifies this host's node: `Shared` if its cluster has other members, `Last` if it is the only one,
/// `Ended` if it was removed or has no data, and `Unknown` if it does not answer. Fails if the node is
/// running without systemd and is not `Shared`, because it then has to be stopped by hand first.
async fn membership(paths: &InstallPaths, config: &Config) -> anyhow::Result<Membership> {
    let data_dir = config.settings.data_dir();
    if DataDir::is_removed(&data_dir) || !permit::is_in_use(&data_dir)? {
        return Ok(Membership::Ended);
    }
    let client = installation::local_client(paths, config)?;
    match client.get(op::get_installation()).await {
        Ok(shop) if shop.members.len() > 1 => {
            Ok(Membership::Shared(Box::new(client), Box::new(shop)))
        }
        _ if !paths.has_systemd() && client.send_ok(op::live()).await.is_ok() => Err(
            ExitError::new(Exit::Refused, "this host's node runs without systemd: stop it first")
                .into(),
        ),
        Ok(_) => Ok(Membership::Last),
        Err(_) => Ok(Membership::Unknown),
    }
}

/// Describes what `uninstall` will do to the shop and to this host's files, for the confirmation
/// prompt.
fn announcement(membership: &Membership, name: &str, purges: bool, kept: &[PathBuf]) -> String {
    let undo =
        if purges { "" } else { " `firstcome init --address` opens it again with the kept data." };
    let shop = match membership {
        Membership::Shared(_, shop) => {
            let others: Vec<&str> =
                shop.members.iter().map(|it| it.name.as_str()).filter(|it| *it != name).collect();
            let risk = if others.len() < 3 { " It then stops if any host fails." } else { "" };
            format!("{name} leaves the shop, which continues on {}.{risk}\n", others.join(", "))
        }
        Membership::Last => format!("{name} is the shop's only host, so the shop closes.{undo}\n"),
        Membership::Unknown => format!(
            "{name} does not answer, so it cannot leave the cluster. If the shop has other hosts, first run \
             `firstcome cluster remove {name}` there: that fails if the shop still needs this node. If not, \
             the shop closes.{undo}\n"
        ),
        Membership::Ended => String::new(),
    };
    let files = if purges { "These are deleted for good" } else { "These are kept" };
    let elsewhere = if purges {
        " Backups in other places stay, and cannot be read without a copy of the master key."
    } else {
        ""
    };
    format!(
        "{shop}The service, its user and the settings are removed. {files}: {}.{elsewhere}",
        listed(kept)
    )
}

/// Joins paths with commas.
fn listed<'a>(paths: impl IntoIterator<Item = &'a PathBuf>) -> String {
    paths.into_iter().map(|it| it.display().to_string()).collect::<Vec<_>>().join(", ")
}

/// Removes this host's node from the cluster, after trying to drain it, and waits up to `EXIT_TIME` for
/// the node to mark its data directory as removed. Succeeds without that mark if the cluster has
/// confirmed the removal. If the removal fails, tries to undo the drain.
async fn leave(client: &Client, shop: &InstallationBody, data_dir: &Path) -> anyhow::Result<()> {
    let own = shop.members.iter().find(|it| it.name == shop.node);
    let id = &own.context("the node is not among the members of its cluster")?.id.to_string();
    // Drain the node first, so that buyers move to the other hosts. A cluster of two refuses the drain,
    // but the removal still works.
    let is_drained = client.send_ok(op::drain_member(id)).await.is_ok();
    // The node may exit before it responds, so only a clear refusal counts as a failure.
    let response = client.send(op::remove_member(id)).await.ok();
    let refused = response.as_ref().filter(|it| it.status.is_client_error());
    let since = Instant::now();
    while refused.is_none() && since.elapsed() < EXIT_TIME {
        if DataDir::is_removed(data_dir) {
            return Ok(());
        }
        tokio::time::sleep(PAUSE).await;
    }
    if response.as_ref().is_some_and(|it| it.status.is_success()) {
        return Ok(());
    }
    if is_drained {
        drop(client.send(op::undrain_member(id)).await);
    }
    let why = match &response {
        Some(it) => it.refusal().message,
        None => "the node did not respond".to_owned(),
    };
    let message = format!(
        "{} cannot leave the cluster, so nothing was removed: {why}\n  if another host is down, start or remove that \
         one first; then run this command again",
        shop.node
    );
    Err(ExitError::new(Exit::Refused, message).into())
}

/// Stops and removes the systemd service, and deletes the earlier program that was saved for rollbacks.
/// Unless the program comes from a package, also deletes the service's system user, after giving that
/// user's files in `kept` to root. Does nothing for an installation with `--dir`.
fn remove_service(paths: &InstallPaths, config: &Config, kept: &[PathBuf]) -> anyhow::Result<()> {
    if !paths.is_system {
        return Ok(());
    }
    let name = config.settings.node_name();
    let text = fs::read_to_string(unit::FILE).ok();
    if paths.has_systemd() && text.is_some() {
        unit::stop(name)?;
        drop(unit::run("systemctl", &["reset-failed", &format!("firstcome@{name}")]));
    }
    // If the program comes from a package, that package created the service's user and will also remove
    // it.
    let is_packaged = text.as_deref().and_then(unit::program_in).is_some_and(program::is_packaged);
    if !is_packaged && unit::run("id", &[USER]).is_ok() {
        // Give the kept files to root: a user created later may get the removed user's id, and must not
        // own the master key.
        for path in kept.iter().map(PathBuf::as_path).chain([paths.dir()]) {
            unit::run("chown", &["-R", "--from", USER, "root:root", &path.to_string_lossy()])?;
        }
        unit::run("chgrp", &["root", &paths.dir().to_string_lossy()])?;
        unit::run("userdel", &[USER])?;
    }
    // Keep the systemd drop-in files: the operator wrote them, and they apply again if the host rejoins.
    let previous = Path::new(program::PREVIOUS_DIR);
    [previous, Path::new(unit::FILE)].into_iter().try_for_each(remove)?;
    drop(previous.parent().map(fs::remove_dir));
    if paths.has_systemd() {
        unit::run("systemctl", &["daemon-reload"])?;
    }
    Ok(())
}

/// Deletes `cluster.toml`, the secret files beside it that it names, and the marker files for
/// forming, joining and restoring a cluster. The master key is kept.
fn remove_settings(paths: &InstallPaths, config: &Config) -> anyhow::Result<()> {
    let named = config.files().into_iter().map(|(_, path)| PathBuf::from(path));
    let beside = named.filter(|it| it.parent() == Some(paths.dir()) && *it != paths.key_file());
    let data_dir = config.settings.data_dir();
    let markers =
        [permit::path(&data_dir), permit::to_join(&data_dir), paths.dir().join(RESTORE_RECEIPT)];
    beside.chain(markers).chain([paths.settings_file()]).try_for_each(|it| remove(&it))
}

/// Deletes a file, or a directory with its contents, if it exists. A mount point is only emptied.
fn remove(path: &Path) -> anyhow::Result<()> {
    let removed = if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
    match removed {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(error) if error.kind() == ErrorKind::ResourceBusy && is_mount_point(path) => Ok(()),
        other => other.with_context(|| format!("cannot remove {}", path.display())),
    }
}
