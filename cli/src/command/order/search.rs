//! `firstcome order search`.

use firstcome_api_types::op;
use firstcome_api_types::order_search::{NewOrderSearch, OrderSearchBody};
use firstcome_terminal::client::{Client, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::Format;
use firstcome_terminal::parse;

use super::list::table;

#[derive(clap::Args)]
pub(super) struct Args {
    /// What to search for: any text that contains an order number, or a name, a phone number, a street,
    /// a mail domain (@example.com), a tracking number or a payment reference.
    #[arg(required = true)]
    text: Vec<String>,
    /// Search only orders older than this order (ord_...); use it to continue an earlier search.
    #[arg(long, value_parser = parse::id)]
    before: Option<String>,
}

impl Args {
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        let search = NewOrderSearch { text: self.text.join(" "), before: self.before, limit: None };
        show(client, op::search_orders(&search), format, described).await
    }
}

/// Formats search results as a table, followed by how far back the search went and how to continue
/// it.
fn described(search: &OrderSearchBody) -> String {
    let reach = search.searched_back_to.as_ref().map(|at| {
        let names =
            if search.searched_names { "" } else { ", but not their names and phone numbers" };
        let orders = if search.searched == 1 { "order" } else { "orders" };
        format!("searched {} {orders} back to {at}{names}\n", search.searched)
    });
    let more =
        search.continue_before.as_ref().map(|id| format!("for older orders, add --before {id}\n"));
    let similar =
        if search.similar { "nothing matches exactly; these numbers are similar\n" } else { "" };
    [similar.to_owned(), table(&search.orders), reach.unwrap_or_default(), more.unwrap_or_default()]
        .concat()
}
