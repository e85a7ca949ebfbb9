//! `firstcome sale remind`: books, shows or cancels a buyer's reminder mail for a sale's opening, or
//! their request to be notified of a product's next sale.

use firstcome_api_types::op;
use firstcome_terminal::client::{Client, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, object};
use firstcome_terminal::parse;
use serde_json::Value;

#[derive(clap::Args)]
pub(super) struct Args {
    /// Sale id (sal_...), or a product id (prd_...) for its next sale. With the id of a variant, the mail
    /// shows that variant.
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
        let id = &self.id;
        let is_for_next_sale = id.starts_with("prd_");
        if self.cancel {
            let request = if is_for_next_sale {
                op::cancel_next_drop_request(id)
            } else {
                op::cancel_reminder(id)
            };
            let done = |_: &Value| format!("the reminder of {id} was canceled\n");
            return show(client, request, format, done).await;
        }
        if is_for_next_sale {
            let request =
                if self.show { op::get_next_drop_request(id) } else { op::ask_for_next_drop(id) };
            return show(client, request, format, object).await;
        }
        let request = if self.show { op::get_reminder(id) } else { op::book_reminder(id) };
        show(client, request, format, object).await
    }
}
