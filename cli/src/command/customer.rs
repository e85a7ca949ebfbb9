//! `firstcome customer ...`: the accounts of a shop, for admins.

use clap::Subcommand;
use firstcome_api_types::audit::RevealRequest;
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::user::{StaffUserBody, UserChange};
use firstcome_domain::Role;
use firstcome_terminal::client::{Client, Paging, Remote, page_table, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, cells, object};
use firstcome_terminal::parse;
use serde_json::Value;

use super::session;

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
        #[command(flatten)]
        paging: Paging,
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
    /// Show a customer's e-mail address, name and phone number. The audit log records who asked and why.
    Reveal {
        /// User id (usr_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Why you need the customer's personal data, 1 to 200 characters.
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
        #[command(flatten)]
        paging: Paging,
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
        Verb::List { role, email, paging } => {
            let users = op::list_users().filter("role", role).filter("email", email);
            show(&client, users.page(paging.limit, paging.cursor), format, list).await
        }
        Verb::Show { id } => show(&client, op::get_user(&id), format, object).await,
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
            show(&client, op::reveal_user(&id, &RevealRequest { reason }), format, object).await
        }
        Verb::Erase { id } => {
            let etag = client.etag(op::get_user(&id)).await?;
            let done = |_: &Value| format!("{id} is erased\n");
            show(&client, op::erase_user(&id).if_match(etag), format, done).await
        }
        Verb::Sessions { id, paging } => {
            show(
                &client,
                op::list_user_sessions(&id).page(paging.limit, paging.cursor),
                format,
                session::list,
            )
            .await
        }
        Verb::EndSession { id, session } => {
            let done = |_: &Value| format!("{session} has ended\n");
            show(&client, op::end_user_session(&id, &session), format, done).await
        }
        Verb::Role { id, role } => {
            let done = |user: &StaffUserBody| format!("{id} has the role {}\n", user.role);
            change(&client, &id, &UserChange { role: Some(role), blocked: None }, format, done)
                .await
        }
    }
}

async fn change(
    client: &Client,
    id: &str,
    body: &UserChange,
    format: Format,
    human: impl FnOnce(&StaffUserBody) -> String,
) -> anyhow::Result<Exit> {
    let etag = client.etag(op::get_user(id)).await?;
    show(client, op::manage_user(id, body).if_match(etag), format, human).await
}

fn list(page: &List<StaffUserBody>) -> String {
    page_table(page, &["ID", "ROLE", "STATUS", "EMAIL", "CREATED", "2FA"], |it| {
        let second_factor = if it.second_factor { "yes" } else { "no" };
        cells![it.id, it.role, it.status, it.email, it.created_at, second_factor.to_owned()]
    })
}
