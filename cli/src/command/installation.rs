//! The steps that `init --address`, `init --from` and `join` share: writing a host's files, and
//! starting its node.

use std::net::{IpAddr, SocketAddr};
use std::time::{Duration, Instant};

use firstcome_api_types::host::InstallationBody;
use firstcome_api_types::op;
use firstcome_config::Config;
use firstcome_domain::Role;
use firstcome_secrets::keys::MasterKey;
use firstcome_terminal::client::Client;
use firstcome_terminal::credentials;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output;

use crate::host::paths::InstallPaths;
use crate::host::settings::SettingsFile;
use crate::host::token::Token;
use crate::host::unit;
use crate::node;

pub(super) const PAUSE: Duration = Duration::from_millis(250);
/// How long a node may take to answer after it was started.
const START_TIME: Duration = Duration::from_secs(30);
/// How long to wait for a node to become ready. This is long because a new node may have to fetch all
/// data first.
pub(super) const READY_TIME: Duration = Duration::from_mins(10);
/// How long after a start to ignore failures that systemd reports. This exceeds the unit's `RestartSec`,
/// during which systemd may still show an earlier failure.
const RESTART_TIME: Duration = Duration::from_secs(4);
const RESPONSE_TIME: Duration = Duration::from_secs(15);
/// The lifetime of the local client's token, which is longer than any command waits.
const TOKEN_SECONDS: u64 = 3600;

/// The number of hosts that a shop needs to survive the failure of any one of them.
const HOSTS: usize = 3;

/// Parses and validates new settings in a temporary folder, before anything is written to the host.
/// `text` is the content of `cluster.toml`, and `settings` supplies the files that `text` refers to. Do
/// not open those files through the returned configuration: its paths point into the temporary folder,
/// which has been deleted.
pub(super) fn check(text: &str, settings: &SettingsFile) -> anyhow::Result<Config> {
    let draft = tempfile::tempdir()?;
    let paths = InstallPaths::new(Some(draft.path()))?;
    paths.write_files(settings, &credentials::generate()?)?;
    let mut config = Config::default();
    let checked =
        config.read_text(&paths.settings_file(), text).and_then(|()| node::check(&config));
    checked.map_err(|error| {
        let message = error.message.replace(&format!("{}/", paths.dir().display()), "");
        ExitError::new(error.exit, format!("{message}; nothing was written"))
    })?;
    Ok(config)
}

/// Fails unless `address` is the IP address of this node's peer endpoint in the installed `config`.
pub(super) fn require_address(
    paths: &InstallPaths,
    config: &Config,
    address: IpAddr,
) -> Result<(), ExitError> {
    let peer = config.settings.own_entry().and_then(|it| it.peer.parse::<SocketAddr>().ok());
    if peer.is_some_and(|it| it.ip() == address) {
        return Ok(());
    }
    let message = format!(
        "this host is set up with another --address: to change it, edit cluster.nodes in {}, restart the \
         node, and run this again",
        paths.settings_file().display()
    );
    Err(ExitError::new(Exit::Refused, message))
}

/// Returns a client of this host's node, with an admin token that is signed with the master key and
/// expires after `TOKEN_SECONDS`. Fails if the key file cannot be loaded.
pub(super) fn local_client(paths: &InstallPaths, config: &Config) -> anyhow::Result<Client> {
    let keys = credentials::derive(&credentials::load(&paths.key_file())?)?;
    let token = keys.mint(credentials::fresh_user(), Role::Admin, TOKEN_SECONDS);
    let url = format!("http://{}", config.settings.api_listen().replace("[::]", "127.0.0.1"));
    Client::new(&url, Some(token), RESPONSE_TIME)
}

/// A connection to this host's node after it has started and responded.
pub(super) struct Started {
    pub(super) client: Client,
    pub(super) master: MasterKey,
    pub(super) installation: InstallationBody,
}

impl Started {
    /// Creates enough invitations to bring the shop to three hosts, and returns their tokens, which
    /// expire after an hour. Also prints them, unless the output is JSON. Returns an empty list if
    /// the shop has three members or more.
    pub(super) async fn invite_hosts(&self) -> anyhow::Result<Vec<String>> {
        let mut tokens = Vec::new();
        for _ in self.installation.members.len()..HOSTS {
            tokens.push(Token::invite(&self.client, &self.master).await?.0.to_string());
        }
        if !tokens.is_empty() {
            say(&format!(
                "To add hosts, run `sudo firstcome join` on each within an hour, with a token of its own:\n\n  {}\n",
                tokens.join("\n\n  ")
            ));
        }
        Ok(tokens)
    }
}

/// Starts the node with systemd or, without systemd, prints the command that starts it. Then waits until
/// the node is ready and `is_done` returns true. Fails if the service fails, or after `READY_TIME`.
///
/// Without systemd, returns `None` if the node is still not running after `START_TIME`. With JSON
/// output, it does so without waiting.
pub(super) async fn start(
    paths: &InstallPaths,
    config: &Config,
    is_done: impl Fn(&InstallationBody) -> bool,
) -> anyhow::Result<Option<Started>> {
    let client = local_client(paths, config)?;
    let name = config.settings.node_name();
    let master = credentials::load(&paths.key_file())?;
    let is_live = async || client.send_ok(op::live()).await.is_ok();
    if paths.has_systemd() {
        unit::start(name)?;
    } else if !is_live().await {
        let command = paths.start_command()?;
        say(&format!("Start the node with this command, in another terminal:\n\n  {command}\n"));
    }
    let since = Instant::now();
    let mut has_said = false;
    loop {
        let installation = client.get(op::get_installation()).await.ok().filter(&is_done);
        if let Some(installation) = installation
            && client.send_ok(op::ready()).await.is_ok()
        {
            return Ok(Some(Started { client, master, installation }));
        }
        let waited = since.elapsed();
        let is_live = is_live().await;
        let fail = |why: String| {
            let message =
                format!("{name} is not ready. Repair this, and repeat the command:\n{why}");
            Err(ExitError::new(Exit::Unavailable, message).into())
        };
        if !is_live && !paths.has_systemd() && (output::is_json() || waited > START_TIME) {
            say("When it runs, repeat this command to finish.");
            return Ok(None);
        }
        if !is_live
            && paths.has_systemd()
            && waited > RESTART_TIME
            && let Some(log) = unit::failure(name)
        {
            return fail(log);
        }
        if waited > START_TIME {
            let why = client.send_ok(op::ready()).await.err();
            let why = why.map_or_else(|| "it has not caught up".to_owned(), |it| it.to_string());
            if waited > READY_TIME {
                return fail(why);
            } else if !std::mem::replace(&mut has_said, true) {
                output::note(&format!("Waiting for {name}: {why}"));
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Prints a text, unless the result is printed as JSON.
pub(super) fn say(text: &str) {
    if !output::is_json() {
        output::line(text);
    }
}
