//! `firstcome admin ...`: creates the first admin account.

use std::path::PathBuf;

use clap::Subcommand;
use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::user::AdminRequest;
use firstcome_domain::Role;
use firstcome_terminal::client::{Remote, print};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{Format, object};

use crate::password;

const ADMIN_EXISTS: &str = "\
refused: there is an admin already (admin_exists)
  an admin makes others: firstcome login, then firstcome customer role usr_... admin
  if no admin can log in, the master key can do it: add --as admin to firstcome customer role";

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome admin create --email ann@example.com --name Ann --phone 010-1234-5678
  firstcome login --email ann@example.com

This needs the master key, as firstcome token does, and works once: later admins are users to whom
an admin gives the role, with firstcome customer role. The link that a node prints at its start does
the same in a browser.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Create the first admin of the cluster.
    Create {
        /// E-mail address to log in with.
        #[arg(long)]
        email: String,
        /// Name of the admin.
        #[arg(long)]
        name: String,
        /// Phone number: digits, + and -.
        #[arg(long)]
        phone: String,
        /// File with the password; - is standard input. Without this option, you are prompted for the
        /// password.
        #[arg(long, value_name = "FILE")]
        password_file: Option<PathBuf>,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let Verb::Create { email, name, phone, password_file } = args.verb;
    let client = args.remote.client_of_key(Role::Admin)?;
    let password = password::read_new(password_file.as_deref())?;
    let body = AdminRequest { email, password, name, phone };
    let response = client.send(op::create_first_admin(&body)).await?;
    if !format.is_json() && response.has_code(Code::AdminExists) {
        return Err(ExitError::new(Exit::Refused, ADMIN_EXISTS).into());
    }
    print(&response, format, object)
}
