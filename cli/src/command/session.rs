//! `firstcome session ...`: lists and ends the logged-in user's sessions.

use clap::Subcommand;
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::session::SessionBody;
use firstcome_terminal::client::{Paging, Remote, page_table, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, cells};
use firstcome_terminal::parse;
use serde_json::Value;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome session list
  firstcome session end ses_...            on every node; firstcome logout ends the current one")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// List your open sessions.
    List(Paging),
    /// End one of your sessions.
    End {
        /// Session id (ses_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let client = args.remote.authenticated_client()?;
    match args.verb {
        Verb::List(paging) => {
            show(&client, op::list_sessions().page(paging.limit, paging.cursor), format, list).await
        }
        Verb::End { id } => {
            let done = |_: &Value| format!("{id} has ended\n");
            show(&client, op::end_session(&id), format, done).await
        }
    }
}

/// Formats a page of sessions as a table.
pub(super) fn list(page: &List<SessionBody>) -> String {
    page_table(page, &["ID", "KIND", "CURRENT", "CREATED", "LAST USED", "EXPIRES"], |it| {
        cells![it.id, it.kind, it.current, it.created_at, it.last_used_at, it.expires_at]
    })
}
