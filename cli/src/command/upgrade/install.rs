//! `firstcome upgrade install`: installs the executable that runs this command as the host's program,
//! and restarts the host's node.
//!
//! All preconditions are checked before the node is drained. The old program and systemd unit are saved
//! first, and put back if the new program exits. The command can be repeated after an interruption.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use firstcome_api_types::op;
use firstcome_api_types::upgrade::UpgradeBody;
use firstcome_config::Config;
use firstcome_domain::kernel::version::{FLOOR_RELEASE, Level, RELEASE};
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self, Format};
use serde_json::json;
use tokio::signal::unix::{SignalKind, signal};

use super::spare::{self, Effect};
use crate::command::consent;
use crate::command::installation::{self, PAUSE, READY_TIME, say};
use crate::host::file::{self, Replacement};
use crate::host::paths::InstallPaths;
use crate::host::{program, template, unit};

/// How long a node must stay ready before its start counts as a success.
const STEADY_TIME: Duration = Duration::from_secs(3);

#[derive(clap::Args)]
pub(super) struct Args {
    /// Do not ask for confirmation if the restart will cause an outage.
    #[arg(long, short)]
    yes: bool,
    /// Install this program although it is older. That works only until the upgrade is finalized.
    #[arg(long)]
    allow_downgrade: bool,
}

/// Runs `upgrade install`: installs the running program as this host's service and restarts the
/// node, unless the service is up to date. In both cases, waits until the node is ready, and prints
/// the next step. Fails without root, without a systemd service from `init --address` or `join`, or
/// while another `upgrade install` or `uninstall` runs.
pub(super) async fn run(args: &Args, format: Format) -> anyhow::Result<Exit> {
    let paths = InstallPaths::new(None)?;
    let config = paths
        .installed()
        .map_err(|error| if error.exit == Exit::Refused { not_installed() } else { error })?;
    let config = config.filter(|_| paths.has_systemd()).ok_or_else(not_installed)?;
    let old_unit = fs::read_to_string(unit::FILE).map_err(|_| not_installed())?;
    let _lock = paths.lock()?;
    let client = installation::local_client(&paths, &config)?;
    let host = Host::new(&paths, &config, old_unit, client)?;

    let is_changed = !host.is_current();
    if is_changed {
        host.upgrade(args).await?;
    } else {
        // Although there is nothing to install, wait for the node: it may still be starting after an
        // interrupted `upgrade install`.
        host.await_ready(&mut None)
            .await?
            .map_err(|log| refused(format!("{} has stopped:\n{log}", host.name)))?;
    }
    let status = host.client.get(op::get_upgrade()).await.ok();
    if format.is_json() {
        output::json(&json!({
            "object": "host", "node": host.name, "version": RELEASE, "program": host.path,
            "changed": is_changed, "upgrade": status,
        }));
    } else {
        let verb = if is_changed { "now runs" } else { "already runs" };
        output::line(&format!(
            "{} {verb} {RELEASE}, and is ready. {}",
            host.name,
            next_step(status.as_ref())
        ));
    }
    Ok(Exit::Done)
}

/// This host's service, with its program and systemd unit before and after the upgrade.
struct Host<'a> {
    name: &'a str,
    client: Client,
    old_unit: String,
    /// The path of the program that the old systemd unit starts.
    old_path: String,
    unit: String,
    /// The path of the program that the new systemd unit starts.
    path: String,
}

impl<'a> Host<'a> {
    /// Determines the program path and the systemd unit for the upgrade. Fails if the installed program
    /// belongs to a package, and this command was started from a different executable.
    fn new(
        paths: &InstallPaths,
        config: &'a Config,
        old_unit: String,
        client: Client,
    ) -> anyhow::Result<Self> {
        let old_path = unit::program_in(&old_unit).ok_or_else(not_installed)?.to_owned();
        let path = program::service_path()?;
        if let Some(owned) = [&old_path, &path].into_iter().find(|it| program::is_packaged(it))
            && *owned != template::program()?
        {
            return Err(refused(format!(
                "{owned} belongs to a package, so nothing was changed: install the new package, and then run \
                 `sudo {owned} upgrade install`"
            ))
            .into());
        }
        // List only backup directories that exist, because a systemd unit that names a missing one does
        // not start.
        let writable: Vec<PathBuf> =
            config.settings.backup_dirs().into_iter().filter(|it| it.exists()).collect();
        let unit =
            unit::with_additions(&unit::text(&path, &paths.settings_file(), &writable)?, &old_unit);
        Ok(Self { name: config.settings.node_name(), client, old_unit, old_path, unit, path })
    }

    /// Returns whether the node already runs this program, with the expected path and systemd unit.
    fn is_current(&self) -> bool {
        self.unit == self.old_unit
            && program::is_same(program::OWN, &self.path)
            && self.runs_this_program()
    }

    fn runs_this_program(&self) -> bool {
        unit::running_program(self.name).is_some_and(|it| program::is_same(program::OWN, it))
    }

    /// Drains the node, replaces its program and systemd unit, restarts it, and waits until it is ready.
    /// Fails if the new program exits, after trying to roll back unless the upgrade is already
    /// finalized. Also fails if the restarted service runs a different program. Asks for confirmation
    /// instead of draining if the restart will interrupt the shop. A node that does not answer is
    /// restarted without draining or confirmation.
    ///
    /// Fails before changing anything if this program is too old or too new for the shop, or if the
    /// cluster cannot spare the node now.
    async fn upgrade(&self, args: &Args) -> anyhow::Result<()> {
        let running = unit::running_program(self.name);
        let old_program = running.unwrap_or_else(|| self.old_path.clone().into());
        let mut level = self.client.get(op::get_upgrade()).await.ok().map(|it| it.feature_level);
        require_newer(&old_program, level, args.allow_downgrade)?;
        require_floor(&release_of(&old_program), level)?;
        let is_saved_copy = Path::new(&template::program()?).starts_with(program::PREVIOUS_DIR);
        if args.allow_downgrade && is_saved_copy {
            require_way_back(&release_of(&old_program))?;
        }

        // If the node is down, restarting it cannot harm the shop, and the new release may be what fixes it.
        let shop = self.client.get(op::get_installation()).await.ok();
        let own = shop.as_ref().and_then(|all| all.members.iter().find(|it| it.name == all.node));
        let mut to_drain = None;
        if let Some(shop) = &shop {
            if spare::check(&self.client, shop).await? == Effect::Outage {
                output::note(
                    "This shop has fewer than three hosts, so it stops selling until this node has restarted.",
                );
                consent::insist(args.yes, "Restart it now?")?;
            } else {
                to_drain = own;
            }
        }

        let new_program = program::prepare_copy(program::OWN, &self.path)?;
        let new_unit =
            Replacement::prepare(Path::new(unit::FILE), self.unit.as_bytes(), 0o644, None)?;
        self.save_previous(&old_program)?;
        // Ignore SIGHUP, so that a lost SSH connection cannot end the command between the restart and a
        // rollback.
        let _hangup = signal(SignalKind::hangup()).context("cannot handle signals")?;
        if let Some(own) = to_drain {
            spare::drain(&self.client, own).await?;
        }
        if let Err(error) =
            new_program.into_iter().chain([new_unit]).try_for_each(Replacement::commit)
        {
            if let Some(own) = to_drain {
                drop(self.client.send(op::undrain_member(&own.id.to_string())).await);
            }
            return Err(error);
        }
        for line in unit::dropped_lines(&self.unit, &self.old_unit) {
            output::note(&format!(
                "warning: the new unit lacks `{line}`. If you need it, add it with `sudo systemctl edit firstcome@{}`.",
                self.name
            ));
        }
        say(&format!("Restarting {} with {RELEASE}.", self.name));
        unit::restart(self.name)?;
        match self.await_ready(&mut level).await? {
            Ok(()) if self.runs_this_program() => Ok(()),
            Ok(()) => Err(refused(format!(
                "the service does not run {}: remove the ExecStart that `systemctl cat firstcome@{}` shows in a \
                 drop-in file, and run this command again",
                self.path, self.name
            ))
            .into()),
            Err(log) => {
                let old_level_max = own.and_then(|it| it.feature_level_max);
                let is_finalized = level.zip(old_level_max).is_some_and(|(now, known)| now > known);
                let outcome = if is_finalized { STAYS_FINALIZED.to_owned() } else { self.roll_back().await? };
                Err(refused(format!("{RELEASE} has stopped on {}. {outcome} Its log ended with:\n{log}", self.name)).into())
            }
        }
    }

    /// Saves copies of `old_program` and the installed systemd unit for a rollback. Saves nothing if
    /// `old_program` is missing. Also saves nothing if `old_program` is identical to the running
    /// executable and a saved program already exists, so that repeating an upgrade does not overwrite
    /// the earlier copies.
    fn save_previous(&self, old_program: &Path) -> anyhow::Result<()> {
        let [saved_program, saved_unit] = previous_files();
        if !old_program.exists()
            || (program::is_same(program::OWN, old_program) && saved_program.exists())
        {
            return Ok(());
        }
        program::copy(old_program, saved_program)?;
        file::replace(&saved_unit, &self.old_unit, 0o644, None)
    }

    /// Waits until the node has been ready for `STEADY_TIME`, and fails if it runs but is not ready
    /// after `READY_TIME`. If the node exits, the inner error holds the end of its log. Whenever the
    /// node is ready, reads the cluster's feature level, and stores the highest value seen in `level`.
    async fn await_ready(&self, level: &mut Option<u16>) -> anyhow::Result<Result<(), String>> {
        let since = Instant::now();
        let mut ready_since = None;
        loop {
            if let Some(log) = unit::failure(self.name) {
                return Ok(Err(log));
            }
            match self.client.send_ok(op::ready()).await {
                Ok(_) => {
                    let status = self.client.get(op::get_upgrade()).await;
                    *level = status.ok().map(|it| it.feature_level).max(*level);
                    if ready_since.get_or_insert_with(Instant::now).elapsed() > STEADY_TIME {
                        return Ok(Ok(()));
                    }
                }
                Err(why) if since.elapsed() > READY_TIME => {
                    let message = format!(
                        "{} runs, but is not ready, so upgrade no other host yet: {why}",
                        self.name
                    );
                    return Err(ExitError::new(Exit::Unknown, message).into());
                }
                Err(_) => ready_since = None,
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Tries to restore the saved program and systemd unit and to restart the node, and returns a
    /// sentence for the operator about the result. Changes nothing if the program belongs to a package,
    /// or if nothing was saved.
    ///
    /// Reinstalls the new program if the old one refuses the upgraded data. Fails if the old program
    /// runs but does not become ready.
    async fn roll_back(&self) -> anyhow::Result<String> {
        let [saved_program, saved_unit] = previous_files();
        if program::is_packaged(&self.path) {
            return Ok(
                "It belongs to a package, so install the earlier package to go back.".to_owned()
            );
        }
        let Some(old_unit) = fs::read_to_string(saved_unit).ok().filter(|_| saved_program.exists())
        else {
            return Ok("There is no earlier program to go back to.".to_owned());
        };
        // The saved systemd unit may start the program from a build folder, which may now hold the new
        // program or no longer exist. If so, make the unit start the installed program instead.
        let old_path = unit::program_in(&old_unit).unwrap_or(&self.path);
        let old_unit = if program::is_same(&saved_program, old_path) {
            old_unit.clone()
        } else {
            old_unit.replace(old_path, &self.path)
        };
        self.switch_to(&saved_program, &old_unit)?;
        let Err(log) = self.await_ready(&mut None).await? else {
            return Ok("The earlier program and unit are back, and the node is ready.".to_owned());
        };
        if unit::exit_code(self.name).map(Exit::of_code) == Some(Exit::Identity) {
            // The upgrade was finalized meanwhile, so the old program refuses the
            // data. Switch back to the new one.
            self.switch_to(Path::new(program::OWN), &self.unit)?;
            return Ok(STAYS_FINALIZED.to_owned());
        }
        output::note(&format!("The log of the earlier program ended with:\n{log}"));
        Ok("The earlier program and unit are back, but they do not start either.".to_owned())
    }

    /// Installs the program at `source` and the given unit text, and restarts the node. Does not
    /// wait until the node is ready.
    fn switch_to(&self, source: &Path, unit: &str) -> anyhow::Result<()> {
        program::copy(source, &self.path)?;
        file::replace(Path::new(unit::FILE), unit, 0o644, None)?;
        unit::restart(self.name)
    }
}

const STAYS_FINALIZED: &str =
    "The upgrade is finalized, so the earlier program cannot run the data, and the new one stays.";

/// Returns the paths at which the replaced program and systemd unit are saved for a rollback.
fn previous_files() -> [PathBuf; 2] {
    ["firstcome", "firstcome@.service"].map(|name| Path::new(program::PREVIOUS_DIR).join(name))
}

/// Fails if this program is too old for the cluster's feature level, `level`. Unless `allows_downgrade`
/// is set, also fails if it is an older release than the installed `old_program`. That second check
/// passes if `old_program --version` fails or prints no version.
fn require_newer(
    old_program: &Path,
    level: Option<u16>,
    allows_downgrade: bool,
) -> Result<(), ExitError> {
    if let Some(level) = level.filter(|it| *it > Level::KNOWN.0) {
        return Err(refused(format!(
            "this program is {RELEASE}, which is too old for the shop's feature level {level}, so nothing was changed"
        )));
    }
    let installed = release_of(old_program);
    if allows_downgrade || release_order(&installed) <= release_order(RELEASE) {
        return Ok(());
    }
    Err(refused(format!(
        "this program is {RELEASE}, which is older than the installed {installed}, so nothing was changed: run the \
         command from the new program, or pass --allow-downgrade to go back"
    )))
}

/// Fails if the running shop's feature level is too old for this program to sell. There is no `level`
/// if the node is down. Going back from a later `installed` release is never refused for this.
fn require_floor(installed: &str, level: Option<u16>) -> Result<(), ExitError> {
    let Some(level) = level else { return Ok(()) };
    if level >= Level::FLOOR.0 || release_order(installed) > release_order(RELEASE) {
        return Ok(());
    }
    Err(refused(format!(
        "the shop is at feature level {level}, which is too old for {RELEASE}, so nothing was changed: install \
         {FLOOR_RELEASE} on all hosts, and run `sudo firstcome upgrade finalize` first"
    )))
}

/// Keeps a repeated downgrade command from upgrading the host again: fails if this program is newer than
/// the `installed` release. It applies when the downgrade is run from the program copy saved for
/// rollbacks, because the first run overwrites that copy with the newer program.
fn require_way_back(installed: &str) -> Result<(), ExitError> {
    if installed.is_empty() || release_order(installed) >= release_order(RELEASE) {
        return Ok(());
    }
    Err(refused(format!(
        "this host has already gone back to {installed}, so nothing was changed: to go forward to {RELEASE} again, \
         leave out --allow-downgrade"
    )))
}

/// Returns the release that `program --version` prints, or an empty string if it prints none.
fn release_of(program: &Path) -> String {
    let printed = unit::run(&program.to_string_lossy(), &["--version"]).unwrap_or_default();
    printed.split([' ', '+']).nth(1).unwrap_or_default().trim().to_owned()
}

/// Returns the sort key of a release: its version numbers, and whether it ends in `-next`. Such a
/// test build simulates a later release, so it sorts after the release that it is built from.
fn release_order(release: &str) -> (Vec<u32>, bool) {
    let numbers = release.split('-').next().unwrap_or_default().split('.');
    (numbers.map_while(|it| it.parse().ok()).collect(), release.ends_with("-next"))
}

/// Returns a sentence that tells the operator the next step of the rolling upgrade.
fn next_step(status: Option<&UpgradeBody>) -> String {
    let Some(status) = status else {
        return "`sudo firstcome upgrade status` says what is left.".to_owned();
    };
    let behind = status.members.iter().filter(|it| it.version.as_deref() != Some(RELEASE));
    let behind: Vec<&str> = behind.map(|it| it.name.as_str()).collect();
    if !behind.is_empty() {
        format!("Next, run this command on {}.", behind.join(", and then on "))
    } else if status.feature_level < status.feature_level_max {
        "All hosts have it. Watch the shop for a day, and then run `sudo firstcome upgrade finalize`.".to_owned()
    } else {
        "All hosts have it, and there is nothing to finalize.".to_owned()
    }
}

fn refused(message: String) -> ExitError {
    ExitError::new(Exit::Refused, message)
}

/// Returns the error for a host that has no service from `init --address` or `join`.
fn not_installed() -> ExitError {
    refused(
        "this command upgrades a systemd service that `firstcome init --address` or `firstcome join` has set up, and \
         this host has none: see `firstcome manual operate/upgrade`"
            .to_owned(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn release_versions_are_ordered_numerically_not_alphabetically() {
        let releases = ["", "0.4.0", "0.5.0", "0.5.0-next", "0.5.1", "0.10.0", "1.0.0"];
        assert!(releases.map(release_order).is_sorted_by(|a, b| a < b));
    }

    #[test]
    fn upgrading_to_a_binary_older_than_the_installed_one_is_refused() {
        use std::os::unix::fs::PermissionsExt as _;

        let dir = tempfile::tempdir().unwrap();
        let installed = dir.path().join("firstcome");
        // A child process writes the script, because a file cannot be executed while any thread of this
        // process has it open for writing.
        let script = format!("printf '#!/bin/sh\\necho firstcome 99.0.0' >{}", installed.display());
        unit::run("sh", &["-c", &script]).unwrap();
        fs::set_permissions(&installed, fs::Permissions::from_mode(0o755)).unwrap();
        let refusal = require_newer(&installed, None, false).unwrap_err().message;
        assert!(refusal.contains("older than the installed 99.0.0"), "{refusal}");
        assert!(require_newer(&installed, Some(Level::KNOWN.0), true).is_ok());
        assert!(require_newer(&installed, Some(Level::KNOWN.0 + 1), true).is_err());
    }

    #[test]
    fn a_running_shop_below_the_floor_is_refused_unless_the_host_goes_back() {
        let below = Some(Level::FLOOR.0 - 1);
        let refusal = require_floor(FLOOR_RELEASE, below).unwrap_err().message;
        assert!(
            refusal
                .contains("install 0.7.0 on all hosts, and run `sudo firstcome upgrade finalize`")
        );
        assert!(require_floor(FLOOR_RELEASE, Some(Level::FLOOR.0)).is_ok());
        assert!(require_floor("0.3.0", None).is_ok(), "the node is down");
        assert!(require_floor("99.0.0", below).is_ok(), "it goes back");
    }

    #[test]
    fn a_rollback_is_refused_if_an_older_release_is_already_installed() {
        assert!(require_way_back("0.6.0").unwrap_err().to_string().contains("already gone back"));
        for installed in ["99.0.0", RELEASE, ""] {
            assert!(require_way_back(installed).is_ok(), "{installed}");
        }
    }
}
