//! `init --from`: restores a shop from a backup onto an empty host, which becomes the shop's first host.
//!
//! The data is restored into a staging directory, and checked there. Then the host's files are written,
//! and the last step renames the data into place. Until that rename the host has no data, so the command
//! can be run again after an interruption at any point. After the rename, the file `restored-from` lets
//! a rerun of the same command finish the remaining steps.
//!
//! - `bucket`: finds the backup and the log in a bucket, and downloads them
//! - `old_shop`: what the backup says about the lost hosts, and whether they still answer
//! - `staging`: the directory that the data is restored into

mod bucket;
mod old_shop;
mod staging;

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use firstcome_api_types::{op, rfc3339};
use firstcome_config::Config;
use firstcome_raft::Peer;
use firstcome_secrets::keys::MasterKey;
use firstcome_terminal::credentials;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{self, Format};
use serde_json::json;

use self::bucket::{BucketArgs, BucketSource};
use self::old_shop::OldShop;
use self::staging::Staging;
use super::{Answers, settings, usage};
use crate::command::backup::key_file::KeyFile;
use crate::command::backup::restore::{Choices, Connections, Report};
use crate::command::backup::source::{ArchiveArgs, Source};
use crate::command::installation::{self, say};
use crate::host::file::move_aside;
use crate::host::paths::{InstallPaths, RESTORE_RECEIPT};
use crate::host::settings::{API_PORT, OwnNode, PEER_PORT};
use crate::host::unit;
use crate::node::{self, permit};

const STEPS_TO_REOPEN: &str = "\
The shop is closed: nothing is sold, and payments, webhooks and mail to buyers are held. All sessions
and API keys are revoked, and passwords are those of the restored time. To reopen it (`firstcome manual runbook/restore#reopen-the-shop`):
  1. Point the DNS records of the shop's name at the new hosts, and remove those of the old ones.
     If `firstcome certs status` then shows a failed order, run: firstcome certs renew
  2. Log in as an admin: firstcome login
  3. Record again any shipments, bank transfers and refunds by transfer that came after the restored
     time, or goods and money can go out twice.
  4. Compare with the payment providers, and open the shop: firstcome reopen";

const ABOUT_A_COPY: &str = "\
This is a copy for a rehearsal. It sends no mail, calls no webhook or provider, orders no certificate and
makes no backups. Do not point the shop's DNS records at it. To look at its data, log in as an admin:
firstcome login";

#[derive(clap::Args)]
#[command(next_help_heading = "Restoring a lost shop")]
#[group(id = "restoring")]
pub(super) struct Args {
    /// Restore the shop on a host that has no data: from this backup, or from the bucket at this URL.
    #[arg(long, value_name = "BACKUP|URL", requires_all = ["address", "connections"])]
    from: Option<PathBuf>,
    #[command(flatten)]
    bucket: BucketArgs,
    /// The shop's master key, as you saved it.
    #[arg(long, value_name = "FILE", requires = "from")]
    key_file: Option<PathBuf>,
    /// Whether this is the real shop, which keeps its connections to external services, or a copy, which
    /// drops them.
    #[arg(long, value_name = "WHAT", value_enum, requires = "from")]
    connections: Option<Connections>,
    /// Restore the real shop although an old host still answers. Both could then sell the same units.
    #[arg(long, requires = "from")]
    force: bool,
    #[command(flatten)]
    archive: ArchiveArgs,
    /// By default, a restore repeats security changes made after the point that it restores to, such as
    /// erasing or blocking a user, demoting staff or retiring a key. Skip them; use this if one of them
    /// is the mistake that you want to undo.
    #[arg(long, requires = "from")]
    no_reapply: bool,
}

/// The arguments of a restore.
pub(super) struct Request {
    from: PathBuf,
    connections: Connections,
    args: Args,
}

impl Args {
    /// Validates the restore flags, and converts them to a request. Returns `None` unless both
    /// `--from` and `--connections` are given. Fails for a flag that would have no effect.
    pub(super) fn into_request(self) -> Result<Option<Request>, ExitError> {
        if !self.from.as_deref().is_some_and(bucket::is_url) {
            self.bucket.require_none()?;
            self.archive.require_archive()?;
            if self.no_reapply && self.archive.dir().is_none() {
                return Err(usage("--no-reapply needs --archive <DIR>, or a bucket in --from"));
            }
        }
        match self.from.clone().zip(self.connections) {
            None if self.archive.dir().is_some() => {
                Err(usage("--archive has no effect without --from"))
            }
            None => Ok(None),
            Some((_, Connections::Drop)) if self.force => Err(usage(
                "--force has no effect with --connections drop: a copy may run beside the shop",
            )),
            Some((from, connections)) => Ok(Some(Request { from, connections, args: self })),
        }
    }
}

/// Runs `init --from`: restores a backup onto this host, starts its node, and prints the next
/// steps.
pub(super) async fn run(
    dir: Option<&Path>,
    address: IpAddr,
    answers: &Answers,
    request: &Request,
    format: Format,
) -> anyhow::Result<Exit> {
    let is_real = request.connections == Connections::Keep;
    if !is_real && (answers.relay.smtp_host.is_some() || answers.provider.name.is_some()) {
        let why = "--connections drop makes a copy that calls nobody: leave out --smtp-host and --provider";
        return Err(usage(why).into());
    }
    let paths = InstallPaths::new(dir)?;
    let master = credentials::require_master(request.args.key_file.as_ref())?;
    let master = own_key_if_later(&paths, &master).unwrap_or(master);
    let key_file = KeyFile::of(credentials::derive(&master)?);
    let args = &request.args;
    let input = if bucket::is_url(&request.from) {
        Input::Bucket(BucketSource::new(&request.from, &args.bucket, &args.archive, key_file)?)
    } else {
        Input::File(args.archive.extend(Source::of_backup(&request.from, key_file)?)?)
    };
    let restore = Restore { paths: &paths, address, answers, request, master, input };
    let (config, report) = match paths.installed()? {
        Some(config) if permit::is_in_use(&config.settings.data_dir())? => {
            (restore.resume(config)?, None)
        }
        lost => {
            restore.install(lost.as_ref()).await.map(|(config, report)| (config, Some(report)))?
        }
    };
    let name = config.settings.node_name();
    let mut result = json!({
        "object": "host", "node": name, "url": config.settings.shop_url().map(|it| it.to_string()),
        "master_key_file": paths.key_file(), "start_command": paths.start_command()?, "tokens": [],
        "setup_url": null, "warnings": report.as_ref().map_or(&[][..], |it| &it.warnings),
    });
    if let Some(report) = &report {
        let revision = report.reached.index();
        let time = rfc3339::format(report.reached.now);
        (result["revision"], result["log_time"]) = (json!(revision), json!(time));
        say(&format!(
            "Restored the shop to revision {revision}, {time}. This host's node is {name}."
        ));
        report.reapplied().iter().for_each(|change| say(&format!("Applied again: {change}")));
        report.warnings.iter().for_each(|warning| output::note(&format!("warning: {warning}")));
    }
    if let Some(started) = installation::start(&paths, &config, |_| true).await? {
        if !started.client.get(op::list_alarms()).await?.data.iter().any(|it| it.name == "restored")
        {
            return Err(existing_data_error(&config).into());
        }
        if is_real {
            result["tokens"] = json!(started.invite_hosts().await?);
        }
        say(if is_real { STEPS_TO_REOPEN } else { ABOUT_A_COPY });
    }
    if format.is_json() {
        output::json(&result);
    }
    Ok(Exit::Done)
}

/// Returns the master key already installed on this host if it contains every version in `given`.
/// Returns `None` if it lacks one or cannot be loaded.
///
/// Such a key must be kept: overwriting it with the older copy `given` would drop its newer versions,
/// and the next `keys add` would reuse their version numbers for different keys.
fn own_key_if_later(paths: &InstallPaths, given: &MasterKey) -> Option<MasterKey> {
    let own = credentials::load(&paths.key_file()).ok()?;
    let own_text = own.to_file_text();
    let given_text = given.to_file_text();
    let mut versions = given_text.lines().filter(|line| !line.starts_with('#'));
    versions.all(|version| own_text.lines().any(|line| line == version)).then_some(own)
}

/// The source of the restored data: a backup file or a bucket.
enum Input<'a> {
    File(Source),
    Bucket(BucketSource<'a>),
}

/// The state of one run of `init --from`.
struct Restore<'a> {
    paths: &'a InstallPaths,
    address: IpAddr,
    answers: &'a Answers,
    request: &'a Request,
    master: MasterKey,
    input: Input<'a>,
}

impl Restore<'_> {
    /// Returns a line of text that identifies this restore: the backup or the bucket, how far the log
    /// is replayed, and the choice of `--connections`.
    fn receipt(&self) -> String {
        let Request { from, connections, args } = self.request;
        let Input::File(source) = &self.input else {
            return format!("{} {:?} {connections:?}\n", from.display(), args.archive.target());
        };
        let head = &source.head;
        let target = source.archive.as_ref().map(|_| source.target);
        format!(
            "{} {} {} {target:?} {connections:?}\n",
            head.cluster_uuid, head.revision, head.hash
        )
    }

    /// Returns whether an earlier run on this host has recorded the same restore.
    fn is_repeated(&self) -> bool {
        std::fs::read_to_string(self.paths.dir().join(RESTORE_RECEIPT))
            .is_ok_and(|it| it == self.receipt())
    }

    /// Returns `config` if this host's data was restored by an earlier run with the same arguments,
    /// and fails otherwise. Also fails without the backup's master key.
    fn resume(&self, config: Config) -> anyhow::Result<Config> {
        if !self.is_repeated() {
            return Err(existing_data_error(&config).into());
        }
        let paths = self.paths;
        let answers = self.answers;
        if let Input::File(source) = &self.input {
            source.require_key()?;
        }
        installation::require_address(paths, &config, self.address)?;
        paths.require_unchanged(
            &config,
            &settings::of_flags(answers)?,
            (answers.port, answers.peer_port),
        )?;
        output::note(
            "This host was restored from there already, and its data stays as it is. To restore it \
             anew, stop the node and move its data away: `firstcome manual runbook/restore#go-back-to-before-a-mistake`",
        );
        Ok(config)
    }

    /// Restores the backup into this host's data directory, under a new node id, and writes the host's
    /// files. Returns the new configuration and a report.
    ///
    /// Fails if the host already has a node's data, or if a port is taken. Also fails if the shop being
    /// restored is still running elsewhere, unless `--force` or `--connections drop` was given.
    ///
    /// `lost` is the configuration of an earlier node on this host that has lost its data. That node's
    /// systemd service is stopped. Its settings file is moved aside, unless this run repeats the same
    /// restore.
    async fn install(&self, lost: Option<&Config>) -> anyhow::Result<(Config, Report)> {
        let Self { paths, address, answers, request, ref master, ref input } = *self;
        paths.require_no_data()?;
        // Wait until the next second begins. A restored cluster is identified by the second in which its
        // restore began (its incarnation number). Two quick restores by a script could otherwise get the
        // same number, and would both write the same file in the backup bucket to announce it.
        let elapsed_ms = firstcome_terminal::rfc3339::now_ms().rem_euclid(1000).unsigned_abs();
        tokio::time::sleep(Duration::from_millis(1000 - elapsed_ms)).await;
        let staging = Staging::new(Path::new(&paths.data))?;
        let downloaded;
        let (source, (data, node_id)) = match input {
            Input::File(source) => (source, staging.restore(source)?),
            Input::Bucket(bucket) => {
                let restored;
                (downloaded, restored) = bucket.restore(&staging).await?;
                (&downloaded, restored)
            }
        };
        let attachment = source.attachment()?;
        let name = staging::node_name(node_id);

        let old = OldShop::read(&data, attachment.as_deref())?;
        let (settings, browsers) =
            old.settings(answers, request.connections, &paths.backup_dir())?;
        let api_port = answers.port.unwrap_or(API_PORT);
        let peer_port = answers.peer_port.unwrap_or(PEER_PORT);
        let own = OwnNode { name: &name, address, api_port, peer_port, browsers };
        let text = settings.text(&own, &[], &paths.data);
        let config = installation::check(&text, &settings)?;
        if request.connections == Connections::Keep && !request.args.force {
            old.require_gone(&config, &source.head.cluster_uuid, master).await?;
        }

        let choices = Choices {
            connections: Some(request.connections),
            no_reapply: request.args.no_reapply,
            takes_node_id: false,
            address: Some(config.settings.acme().name.clone())
                .filter(|it| answers.url.is_some() && !it.is_empty()),
        };
        let entry = config.settings.own_entry().cloned().unwrap_or_default();
        let peer = Peer { name: entry.name, api: entry.api, peer: entry.peer };
        let mut report = choices.finish(data, source, &peer, node_id)?;
        report.warnings.extend(old.warnings());

        if let Some(lost) = lost.filter(|_| paths.has_systemd()) {
            unit::stop(lost.settings.node_name())?;
        }
        node::check_ports(&config.settings).await?;
        if lost.is_some() && !self.is_repeated() {
            let kept = move_aside(&paths.settings_file())?;
            output::note(&format!(
                "The earlier settings of this host are now in {}.",
                kept.display()
            ));
        }
        paths.write_private(&paths.dir().join(RESTORE_RECEIPT), &self.receipt())?;
        paths.install((&text, &config), &settings, master, None)?;
        paths.hand_over(&staging.path())?;
        staging.commit(&config.settings.data_dir())?;
        Ok((config, report))
    }
}

/// Returns the error for a restore onto a host that already has data.
fn existing_data_error(config: &Config) -> ExitError {
    let name = config.settings.node_name();
    let dir = config.settings.data_dir();
    let message = format!(
        "this host already has the data of node {name}, and nothing was changed. To replace it, stop \
         the node, and move {} out of {}: `firstcome manual runbook/restore#go-back-to-before-a-mistake`",
        dir.display(),
        dir.parent().unwrap_or(&dir).display()
    );
    ExitError::new(Exit::Identity, message)
}
