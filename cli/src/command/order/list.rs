//! `firstcome order list`.

use std::io::{self, IsTerminal as _};

use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_domain::order::Status;
use firstcome_terminal::client::{Client, Paging, next_page, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{self, Format, cells, table_of};
use firstcome_terminal::parse;

#[derive(clap::Args)]
pub(super) struct Args {
    /// Orders of all customers; needs a staff token.
    #[arg(long)]
    pub(super) staff: bool,
    /// Only orders with this status.
    #[arg(long, value_parser = Status::ALL.map(Status::as_str))]
    status: Option<String>,
    /// With --staff: only orders of this sale.
    #[arg(long, requires = "staff", value_parser = parse::id)]
    sale: Option<String>,
    /// With --staff: only the order with this number.
    #[arg(long, requires = "staff")]
    number: Option<String>,
    /// With --staff: only orders of the account with this e-mail address.
    #[arg(long, requires = "staff", conflicts_with_all = ["customer", "external_subject"])]
    email: Option<String>,
    /// With --staff: only orders of this customer.
    #[arg(long, requires = "staff", value_parser = parse::id)]
    customer: Option<String>,
    /// With --staff: only orders of the customer who has this id in your own login system.
    #[arg(long, requires = "staff", conflicts_with = "customer", value_name = "SUBJECT")]
    external_subject: Option<String>,
    /// The token issuer that assigned --external-subject, if several are configured.
    #[arg(long, requires = "external_subject")]
    issuer: Option<String>,
    /// With --staff: only orders that need the attention of staff, for the given reason or for any
    /// reason.
    #[arg(long, requires = "staff", value_name = "REASON", value_parser = ["any", "withdrawal", "label_outdated", "called_off", "refund_held", "cancellation_requested", "postponed"])]
    attention: Option<String>,
    /// With --staff: true lists only pre-orders that cannot ship yet, and false only the other
    /// orders.
    #[arg(long, requires = "staff", value_name = "BOOL", value_parser = ["true", "false"])]
    pre_order: Option<String>,
    /// With --staff: true lists only the orders that are being packed, and false only the others.
    #[arg(long, requires = "staff", value_name = "BOOL", value_parser = ["true", "false"])]
    packed: Option<String>,
    /// With --staff: true lists only the orders with items that wait to be picked up, and false only the
    /// others.
    #[arg(long, requires = "staff", value_name = "BOOL", value_parser = ["true", "false"])]
    to_hand_over: Option<String>,
    /// With --staff: true lists only reservations that do not bind their buyer yet, and false only the
    /// other orders.
    #[arg(long, requires = "staff", value_name = "BOOL", value_parser = ["true", "false"])]
    reservation: Option<String>,
    #[command(flatten)]
    paging: Paging,
}

impl Args {
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        let named = [
            ("status", &self.status),
            ("sale_id", &self.sale),
            ("number", &self.number),
            ("email", &self.email),
            ("customer_id", &self.customer),
            ("external_subject", &self.external_subject),
            ("issuer", &self.issuer),
            ("attention", &self.attention),
            ("pre_order", &self.pre_order),
            ("packed", &self.packed),
            ("to_hand_over", &self.to_hand_over),
            ("reservation", &self.reservation),
        ];
        let list = if self.staff { op::list_all_orders() } else { op::list_orders() };
        let list =
            named.into_iter().fold(list, |list, (name, value)| list.filter(name, value.as_ref()));
        let text = |page: &List<OrderBody>| {
            // Without `--staff`, an empty table could be mistaken for a shop without orders, so print a
            // note. Scripts do not need it.
            if page.data.is_empty() && !self.staff && io::stderr().is_terminal() {
                output::remark(
                    format,
                    "these are only your own orders; --staff lists those of all customers",
                );
            }
            table(&page.data) + &next_page(page.next_cursor.as_deref())
        };
        show(client, list.page(self.paging.limit, self.paging.cursor), format, text).await
    }
}

/// Formats orders as a table. It marks reservations that do not bind their buyer yet, and orders that
/// were paid through the sandbox.
pub(crate) fn table(orders: &[OrderBody]) -> String {
    let order = ["ID", "NUMBER", "STATUS", "CUSTOMER", "TOTAL", "PLACED AT"];
    let parts = ["SUBTOTAL", "SHIPPING", "TAX", "ITEMS"];
    table_of(orders, &[&order[..], &parts].concat(), |it| {
        let mark = if it.test {
            " (test)"
        } else if it.reservation {
            " (reservation)"
        } else {
            ""
        };
        let status = format!("{}{mark}", it.status);
        let mut row = cells![it.id, it.number, status, it.customer_id, it.total, it.placed_at];
        row.extend(cells![it.subtotal, it.shipping, it.tax, items(it)]);
        row
    })
}

/// Summarizes an order's items, as in "Lamp x 2 and 3 more". Returns `None` if it has no lines.
fn items(order: &OrderBody) -> Option<String> {
    let (first, others) = order.lines.split_first()?;
    let more =
        if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
    Some(format!("{} x {}{more}", first.full_name(), first.quantity))
}
