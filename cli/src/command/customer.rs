//! `firstcome customer ...`: the accounts of a shop, for admins.

use clap::Subcommand;
use firstcome_api_types::audit::RevealRequest;
use firstcome_api_types::list::List;
use firstcome_api_types::user::{StaffUserBody, UserChange};
use firstcome_domain::Role;
use serde_json::Value;

use super::session;
use crate::client::{Client, Remote, Request, page, page_table, show};
use crate::exit::Exit;
use crate::output::{Format, cells, object};
use crate::parse;

const LIST: &str = "/v1/admin/users";

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome customer list --email ann@example.com
  firstcome customer list --role admin
  firstcome customer show usr_...
  firstcome customer block usr_...                  ends their sessions on every node
  firstcome customer unblock usr_...
  firstcome customer role usr_... support           support, operator and admin are staff
  firstcome customer sessions usr_...               logins, and tokens issued by a shop's server
  firstcome customer end-session usr_... ses_...

E-mail addresses are masked; --email finds a whole address only.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// List users.
    List {
        /// Only users with this role: customer, support, operator or admin.
        #[arg(long)]
        role: Option<String>,
        /// Only the user with this e-mail address.
        #[arg(long)]
        email: Option<String>,
        /// Rows per page, 1 to 100.
        #[arg(long, default_value_t = 20, value_parser = parse::count::<u32>)]
        limit: u32,
        /// Cursor of the next page, as printed with the previous one.
        #[arg(long)]
        cursor: Option<String>,
    },
    /// Show a user.
    Show {
        /// User id (usr_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Block a user: their sessions end, and they cannot log in.
    Block {
        /// User id (usr_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Let a blocked user log in again.
    Unblock {
        /// User id (usr_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Show e-mail address, name and phone number; who asks and why goes into the audit log.
    Reveal {
        /// User id (usr_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Why you need it, 1 to 200 characters.
        #[arg(long)]
        reason: String,
    },
    /// Erase a user for good: account, addresses, wishlist and sessions.
    Erase {
        /// User id (usr_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// List a user's open sessions: logins, and the tokens that a shop's server issued.
    Sessions {
        /// User id (usr_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Rows per page, 1 to 100.
        #[arg(long, default_value_t = 20, value_parser = parse::count::<u32>)]
        limit: u32,
        /// Cursor of the next page, as printed with the previous one.
        #[arg(long)]
        cursor: Option<String>,
    },
    /// End one of a user's sessions, on every node.
    EndSession {
        /// User id (usr_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Session id (ses_...).
        #[arg(value_parser = parse::id)]
        session: String,
    },
    /// Change the role of a user.
    Role {
        /// User id (usr_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// The new role: customer, support, operator or admin.
        role: String,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let client = args.remote.client(Role::Admin)?;
    match args.verb {
        Verb::List { role, email, limit, cursor } => {
            let filters = [("role", role), ("email", email)];
            let filters: Vec<_> = filters
                .iter()
                .filter_map(|(name, value)| Some((*name, value.as_deref()?)))
                .collect();
            let path = page(LIST, limit, cursor.as_deref(), &filters);
            show(&client, Request::get(&path), format, list).await
        }
        Verb::Show { id } => show(&client, Request::get(&path(&id)), format, object).await,
        Verb::Block { id } => {
            let done = |_: &StaffUserBody| format!("{id} is blocked\n");
            change(&client, &id, &UserChange { role: None, blocked: Some(true) }, format, done)
                .await
        }
        Verb::Unblock { id } => {
            let done = |_: &StaffUserBody| format!("{id} is no longer blocked\n");
            change(&client, &id, &UserChange { role: None, blocked: Some(false) }, format, done)
                .await
        }
        Verb::Reveal { id, reason } => {
            let (path, body) = (format!("{}/reveals", path(&id)), RevealRequest { reason });
            show(&client, Request::post(&path, &body), format, object).await
        }
        Verb::Erase { id } => {
            let etag = client.etag(&path(&id)).await?;
            let done = |_: &Value| format!("{id} is erased\n");
            show(&client, Request::delete(&path(&id), Some(etag)), format, done).await
        }
        Verb::Sessions { id, limit, cursor } => {
            let path = page(&format!("{}/sessions", path(&id)), limit, cursor.as_deref(), &[]);
            show(&client, Request::get(&path), format, session::list).await
        }
        Verb::EndSession { id, session } => {
            let path = format!("{}/sessions/{session}", path(&id));
            let done = |_: &Value| format!("{session} has ended\n");
            show(&client, Request::delete(&path, None), format, done).await
        }
        Verb::Role { id, role } => {
            let done = |user: &StaffUserBody| format!("{id} has the role {}\n", user.role);
            change(&client, &id, &UserChange { role: Some(role), blocked: None }, format, done)
                .await
        }
    }
}

fn path(id: &str) -> String {
    format!("{LIST}/{id}")
}

async fn change(
    client: &Client,
    id: &str,
    body: &UserChange,
    format: Format,
    human: impl FnOnce(&StaffUserBody) -> String,
) -> anyhow::Result<Exit> {
    let etag = client.etag(&path(id)).await?;
    show(client, Request::patch(&path(id), body, etag), format, human).await
}

fn list(page: &List<StaffUserBody>) -> String {
    page_table(page, &["ID", "ROLE", "STATUS", "EMAIL", "CREATED", "2FA"], |it| {
        let second_factor = if it.second_factor { "yes" } else { "no" };
        cells![it.id, it.role, it.status, it.email, it.created_at, second_factor.to_owned()]
    })
}
