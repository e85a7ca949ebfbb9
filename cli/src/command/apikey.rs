//! `firstcome apikey ...`: lets admins manage API keys.

use std::path::PathBuf;

use clap::Subcommand;
use firstcome_api_types::api_key::{ApiKeyBody, ApiKeyRequest, NewApiKeyBody};
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_domain::Role;
use firstcome_terminal::client::{Paging, Remote, page_table, print, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{self, Format, cells, object};
use firstcome_terminal::parse;
use serde_json::{Value, json};

use super::argument::signed;
use crate::password;

const SECONDS_A_DAY: u64 = 24 * 60 * 60;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome apikey create --name \"web shop\" --scope tokens:issue --scope orders:create
  firstcome apikey create --name reports --scope orders:read --network 203.0.113.0/24 --days 365
  firstcome apikey create --name reports --scope orders:read --owner usr_... --as admin
  firstcome apikey list
  firstcome apikey revoke key_...                   on every node

A key is shown once. It can do no more than its owner can at that moment.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Create a key, and print it. Asks for your password if you are logged in.
    Create {
        /// What the key is for, 1 to 100 characters.
        #[arg(long)]
        name: String,
        /// Permission to give the key, such as orders:read; may be repeated.
        #[arg(long = "scope", value_name = "PERMISSION", required = true)]
        scopes: Vec<String>,
        /// An IP address or network from which the key may be used [default: anywhere]; repeat it for
        /// more.
        #[arg(long = "network", value_name = "NETWORK")]
        networks: Vec<String>,
        /// Days until the key expires, 1 to 365.
        #[arg(long, default_value_t = 90, value_parser = parse::between::<u64>(1, 365))]
        days: u64,
        /// The user whose permissions the key uses [default: you].
        #[arg(long, value_name = "usr_...", value_parser = parse::id)]
        owner: Option<String>,
        /// File with your password; - is standard input. Without this option, you are prompted for the
        /// password.
        #[arg(long, value_name = "FILE")]
        password_file: Option<PathBuf>,
    },
    /// List the keys.
    List(Paging),
    /// Show a key, without its secret.
    Show {
        /// Key id (key_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Revoke a key, so that no node accepts it any more.
    Revoke {
        /// Key id (key_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let client = args.remote.client(Role::Admin)?;
    match args.verb {
        Verb::Create { name, scopes, networks, days, owner, password_file } => {
            let send = async |current_password| {
                let body = ApiKeyRequest {
                    name: name.clone(),
                    scopes: scopes.clone(),
                    networks: networks.clone(),
                    owner_id: owner.clone(),
                    ttl_seconds: Some(signed(days * SECONDS_A_DAY)),
                    current_password,
                };
                client.send(op::create_api_key(&body)).await
            };
            let response = if client.has_session() || password_file.is_some() {
                let password = password::read_current(password_file.as_deref())?;
                password.send(async |password| send(Some(password)).await).await?
            } else {
                send(None).await?
            };
            if matches!(format, Format::Ids) && response.status.is_success() {
                output::note(
                    "warning: --quiet does not print the key, and it is not shown again; use --json in a script",
                );
            }
            print(&response, format, created)
        }
        Verb::List(paging) => {
            show(&client, op::list_api_keys().page(paging.limit, paging.cursor), format, list).await
        }
        Verb::Show { id } => show(&client, op::get_api_key(&id), format, object).await,
        Verb::Revoke { id } => {
            let done = |_: &Value| format!("{id} is revoked\n");
            show(&client, op::revoke_api_key(&id), format, done).await
        }
    }
}

/// Formats a new API key for the terminal, with the secret on its own line for copying.
fn created(created: &NewApiKeyBody<'_>) -> String {
    let id = &created.api_key.id;
    let until = &created.api_key.expires_at;
    let key = &created.key;
    format!("{id} is valid until {until}; keep the key, it is not shown again:\n{key}\n")
}

fn list(page: &List<ApiKeyBody>) -> String {
    page_table(page, &["ID", "NAME", "OWNER", "SCOPES", "EXPIRES"], |it| {
        cells![it.id, it.name, it.owner_id, json!(it.scopes).to_string(), it.expires_at]
    })
}
