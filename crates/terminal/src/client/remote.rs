//! The arguments of every command that talks to a node: which node, and as which user.

use std::path::PathBuf;
use std::sync::Once;
use std::time::Duration;

use anyhow::Context as _;
use firstcome_api_types::operation::Request;
use firstcome_api_types::order::OrderBody;
use firstcome_domain::{Role, UserId};
use firstcome_secrets::keys::{Keys, MasterKey};

use super::http::Client;
use super::http::proof::named_by_login;
use super::intervention::Interventions;
use super::logins::{self, DEFAULT_URL};
use super::tls::ClientTls;
use super::url::{access_token, node_url};
use crate::credentials::{self, fresh_user, parse_role};
use crate::exit::{Exit, ExitError};
use crate::session::{SessionFile, StoredSession};
use crate::{output, parse};

/// Lifetime of a token generated for one command.
const TOKEN_SECONDS: u64 = 600;

/// The fixed user id in the tokens that are generated for [`Remote::client_for_retries`].
const RETRYING_STAFF: UserId = UserId::new(u128::MAX);

/// The options that say which node to connect to.
#[derive(Clone, clap::Args)]
#[command(next_help_heading = "Node")]
pub struct Endpoint {
    /// URL of any node's REST API. With several, separated by commas, the next one is asked if one
    /// cannot be reached [default: those of the last login; `http://127.0.0.1:7400` without one, with a
    /// token, --key-file, --as or --subject, or in the directory of a development node].
    #[arg(long, env = "FIRSTCOME_URL", global = true, value_delimiter = ',')]
    url: Vec<String>,
    #[command(flatten)]
    tls: ClientTls,
    /// Longest time to wait for a response.
    #[arg(
        long, default_value = "10s", value_name = parse::DURATION, global = true,
        value_parser = parse::span
    )]
    timeout: Duration,
    /// What to do if the command could change who wins a draw, which buyers would see as a staff
    /// intervention.
    #[arg(long, env = "FIRSTCOME_INTERVENTIONS", default_value = "ask", value_name = "WHAT")]
    #[arg(global = true, hide_short_help = true)]
    interventions: Interventions,
}

/// The options that say which node to connect to, and as which user.
#[derive(clap::Args)]
#[command(next_help_heading = "User")]
pub struct Remote {
    #[command(flatten)]
    endpoint: Endpoint,
    /// Access token; without it, the session of firstcome login is used or, if there is none, a
    /// token generated from the master key.
    #[arg(long, env = "FIRSTCOME_TOKEN", hide_env_values = true, global = true)]
    token: Option<String>,
    /// Master key file to generate a token with, even if you are logged in. Defaults to
    /// FIRSTCOME_MASTER_KEY_FILE, FIRSTCOME_MASTER_KEY or ./data/master.key.
    #[arg(long, value_name = "FILE", global = true)]
    key_file: Option<PathBuf>,
    /// User to generate a token for, even if you are logged in. Defaults to a new user.
    #[arg(long, value_name = "usr_...", global = true, value_parser = parse::user)]
    subject: Option<UserId>,
    /// Role to generate a token with, even if you are logged in: customer, support, operator or admin.
    /// Defaults to the role that the command needs.
    #[arg(long = "as", value_name = "ROLE", value_parser = parse_role, global = true)]
    as_role: Option<Role>,
}

impl Endpoint {
    /// Returns a client without a token.
    pub fn client(&self) -> anyhow::Result<Client> {
        self.client_with(None)
    }

    /// Returns a client for logging in, and the TLS options to store with the session. Because a
    /// password will be sent, the certificate authority of an earlier login is trusted only if that
    /// login named one of these URLs.
    pub fn login_client(&self) -> anyhow::Result<(Client, ClientTls)> {
        let urls = self.urls()?;
        let tls = logins::tls_if_named(&self.tls, &urls).unwrap_or_else(|| self.tls.clone());
        Ok((Client::trusting(&tls, &urls, None, self.timeout)?, tls.to_remember()))
    }

    /// Returns a client that uses the stored session of `firstcome login`, or `None` if no session is
    /// valid for the node's URL. If sessions are stored but none was created with that URL, this blocks
    /// while it asks the nodes which session belongs to their cluster.
    pub fn session_client(&self) -> anyhow::Result<Option<Client>> {
        let client = self.client()?;
        // If the session file cannot be located, there is no session.
        let Ok(file) = SessionFile::locate() else { return Ok(None) };
        let mut all = file.all()?;
        let found = match named_by_login(&all, client.base()) {
            Some(at) => Some((0, all.swap_remove(at))),
            None if all.is_empty() => None,
            None => self.find_session(all)?,
        };
        Ok(found.map(|(place, stored)| client.with_session(place, stored)))
    }

    /// Finds the stored login session that belongs to the nodes' cluster, and returns it with the index
    /// of the node to use. Blocks while the requests run on a separate thread, because the calling
    /// thread may already be inside a Tokio runtime.
    fn find_session(
        &self,
        all: Vec<StoredSession>,
    ) -> anyhow::Result<Option<(usize, StoredSession)>> {
        let ask = || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            let runtime = runtime.context("cannot start the runtime")?;
            Ok(runtime.block_on(self.client()?.find_session(all)))
        };
        let asked = std::thread::scope(|scope| scope.spawn(ask).join());
        asked.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    fn client_with(&self, token: Option<String>) -> anyhow::Result<Client> {
        let token = token.map(|typed| access_token(&typed)).transpose()?;
        Ok(self.client_of(&self.urls()?, token)?.with_interventions(self.interventions))
    }

    fn client_of(&self, urls: &[String], token: Option<String>) -> anyhow::Result<Client> {
        Client::trusting(&logins::tls(&self.tls, urls), urls, token, self.timeout)
    }

    /// Returns the node URLs: from `--url`, or else from the last login, or else the default. In a
    /// development node's directory, the last login is ignored. Prints a note the first time that the
    /// last login's URLs are used. Fails if a `--url` is invalid.
    fn urls(&self) -> Result<Vec<String>, ExitError> {
        if self.url.is_empty() {
            static NAMED: Once = Once::new();
            let Some(urls) = logins::last_urls() else { return Ok(vec![DEFAULT_URL.to_owned()]) };
            NAMED.call_once(|| {
                output::note_unless_failing(format!(
                    "using {}, from the last login",
                    urls.join(", ")
                ));
            });
            return Ok(urls);
        }
        self.url.iter().map(|url| node_url(url)).collect()
    }
}

impl Remote {
    /// Returns a client that uses `--token`, the stored login or a token generated from the master
    /// key, in that order. With none of them, the client is anonymous. `--key-file`, `--subject`
    /// and `--as` skip the login. A generated token has `role` unless `--as` names another.
    pub fn client(&self, role: Role) -> anyhow::Result<Client> {
        self.client_as(fresh_user(), role)
    }

    /// Returns a client without credentials, for the URL `shop` or else for `--url`.
    pub fn anonymous_client(&self, shop: Option<String>) -> anyhow::Result<Client> {
        let Some(shop) = shop else { return self.endpoint().client() };
        self.endpoint().client_of(&[node_url(&shop)?], None)
    }

    /// Returns an admin client for a command that takes an idempotency key (`--key`). Such keys are
    /// scoped to a user, so a retry must act as the same user. If `key` is given, a token generated from
    /// the master key therefore gets a fixed user id, unless `--subject` names another.
    pub fn client_for_retries(&self, key: Option<&str>) -> anyhow::Result<Client> {
        self.client_as(if key.is_some() { RETRYING_STAFF } else { fresh_user() }, Role::Admin)
    }

    /// Returns a customer's client for a command that takes an idempotency key (`--key`). Prints a
    /// warning if `key` is given without a login, a token or `--subject`. Every run then acts as a
    /// different customer, and idempotency keys are scoped to a user, so the key cannot prevent a
    /// duplicate.
    pub fn customer_client(&self, key: Option<&str>) -> anyhow::Result<Client> {
        if key.is_some() && self.subject.is_none() && self.known()?.is_none() {
            output::note_unless_failing(
                "warning: a retry would act as another new customer, so --key does not protect it: \
                 add --subject usr_..., or log in"
                    .to_owned(),
            );
        }
        self.client(Role::Customer)
    }

    fn client_as(&self, user: UserId, role: Role) -> anyhow::Result<Client> {
        let mint = |keys: Keys| self.mint(&keys, user, role);
        match self.known()? {
            Some(client) if client.has_session() => {
                // With a login session, the master key is only a fallback, and the user may not be
                // allowed to read it. So ignore a failure to load it.
                let master = credentials::find_on_host(None).ok().flatten();
                let keys = master.and_then(|it| credentials::derive(&it).ok());
                Ok(client.with_outage_token(keys.map(mint)))
            }
            Some(client) => Ok(client),
            None => {
                self.endpoint().client_with(credentials::find(self.key_file.as_ref())?.map(mint))
            }
        }
    }

    /// Returns an admin client like [`Self::client`], but falls back to this host's master key if
    /// there is no session, token or other key.
    pub fn operator_client(&self) -> anyhow::Result<Client> {
        let has_key =
            || credentials::find_on_host(self.key_file.as_ref()).is_ok_and(|it| it.is_some());
        if self.known()?.is_none() && has_key() {
            self.client_of_key(Role::Admin)
        } else {
            self.client(Role::Admin)
        }
    }

    /// Loads the master key that [`Self::client_of_key`] uses: from `--key-file`, the environment,
    /// a development node or this host. Fails if there is none.
    pub fn master_key(&self) -> Result<MasterKey, ExitError> {
        credentials::require_master(self.key_file.as_ref())
    }

    /// Returns a client that ignores any stored login. It uses `--token` if given, and otherwise a
    /// token signed with the master key, which has `role` unless `--as` names another.
    pub fn client_of_key(&self, role: Role) -> anyhow::Result<Client> {
        if let Some(token) = self.token.clone() {
            return self.endpoint().client_with(Some(token));
        }
        let keys = credentials::derive(&self.master_key()?)?;
        self.endpoint().client_with(Some(self.mint(&keys, fresh_user(), role)))
    }

    /// Returns a client for a request that must come from an order's buyer. If the user has a login
    /// session or gave a token, `--subject` or `--as`, that identity is used. Otherwise, if there is a
    /// master key, sends the request `order` as staff to find out who the buyer is, and signs a token
    /// for that buyer.
    pub async fn client_of_buyer(&self, order: Request<OrderBody>) -> anyhow::Result<Client> {
        if let Some(client) = self.known()? {
            return Ok(client);
        }
        let keys = credentials::find(self.key_file.as_ref())?;
        let Some(keys) = keys.filter(|_| self.subject.is_none() && self.as_role.is_none()) else {
            return self.client(Role::Customer);
        };
        let acting_as =
            |user, role| self.endpoint().client_with(Some(keys.mint(user, role, TOKEN_SECONDS)));
        let staff = acting_as(fresh_user(), Role::Support)?;
        let order = staff.get(order).await?;
        let buyer = order.customer_id.parse().unwrap_or_else(|_| fresh_user());
        acting_as(buyer, Role::Customer)
    }

    /// Returns whether the arguments ask for a token that is generated from a master key.
    const fn generates_token(&self) -> bool {
        self.key_file.is_some() || self.subject.is_some() || self.as_role.is_some()
    }

    /// Returns the endpoint to connect to. A command with `--token`, `--key-file`, `--subject` or
    /// `--as` never defaults to the shop of the last login, which may be production.
    fn endpoint(&self) -> Endpoint {
        let mut endpoint = self.endpoint.clone();
        if endpoint.url.is_empty() && (self.token.is_some() || self.generates_token()) {
            endpoint.url.push(DEFAULT_URL.to_owned());
        }
        endpoint
    }

    /// Signs an access token for `user` and `role`. `--subject` and `--as` override them.
    fn mint(&self, keys: &Keys, user: UserId, role: Role) -> String {
        keys.mint(self.subject.unwrap_or(user), self.as_role.unwrap_or(role), TOKEN_SECONDS)
    }

    /// Returns a client that uses `--token`, or else the stored login. Returns `None` if there is
    /// neither, or if the arguments ask for a token signed with a master key instead of the login.
    fn known(&self) -> anyhow::Result<Option<Client>> {
        if let Some(token) = self.token.clone() {
            return self.endpoint().client_with(Some(token)).map(Some);
        }
        if self.generates_token() { Ok(None) } else { self.endpoint().session_client() }
    }

    /// Returns a client for a specific user, from a session, a token or `--subject`. Fails if there
    /// is none. With `--subject` but no master key, the client is anonymous.
    pub fn authenticated_client(&self) -> anyhow::Result<Client> {
        match self.known()? {
            Some(client) => Ok(client),
            None if self.subject.is_some() => self.client(Role::Customer),
            None => {
                let message = format!(
                    "not logged in at {}: run firstcome login, or pass --token",
                    self.endpoint().client()?.base()
                );
                Err(ExitError::new(Exit::Refused, message).into())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        remote: Remote,
    }

    #[test]
    fn a_command_with_explicit_credentials_does_not_default_to_the_url_of_the_last_login() {
        let urls = |line: &str| Line::parse_from(line.split(' ')).remote.endpoint().url;
        for line in [
            "x --token t",
            "x --key-file k",
            "x --as admin",
            "x --subject usr_01JDZ3M5QK7V8XABCDEFGHJKMN",
        ] {
            assert_eq!(urls(line), [DEFAULT_URL], "{line}");
        }
        assert_eq!(urls("x --token t --url https://shop.example"), ["https://shop.example"]);
    }
}
