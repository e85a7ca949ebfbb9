//! `firstcome sale remind`: books, shows or cancels a buyer's reminder of an opening.

use firstcome_api_types::op;
use firstcome_terminal::client::{Client, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, object};
use firstcome_terminal::parse;
use serde_json::Value;

#[derive(clap::Args)]
pub(super) struct Args {
    /// Sale id (sal_...); with that of a variant, the mail shows that variant.
    #[arg(value_parser = parse::id)]
    id: String,
    /// Show the reminder instead of booking it.
    #[arg(long, conflicts_with = "cancel")]
    show: bool,
    /// Cancel the reminder.
    #[arg(long)]
    cancel: bool,
}

impl Args {
    /// Books, shows or cancels the buyer's reminder of a sale, and prints the result.
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        if self.cancel {
            let done = |_: &Value| format!("the reminder of {} was canceled\n", self.id);
            return show(client, op::cancel_reminder(&self.id), format, done).await;
        }
        let request =
            if self.show { op::get_reminder(&self.id) } else { op::book_reminder(&self.id) };
        show(client, request, format, object).await
    }
}
