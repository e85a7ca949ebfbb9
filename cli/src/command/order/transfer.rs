//! `firstcome order transfer` and `reverse-transfer`: record and correct bank transfers for an order.

use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::transfer::{NewTransfer, TransferReversal};
use firstcome_terminal::client::{Client, next_page, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, object, remark};
use firstcome_terminal::output::{cells, table_of};
use firstcome_terminal::parse;
use serde_json::Value;

use super::{ORDER, OrderName};
use crate::command::argument::minor_units;
use crate::command::price::Price;
use crate::command::time;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome order transfer K0F3QZ --amount 24.90 --reference \"Statement 12, line 4\"
  firstcome order transfer K0F3QZ --amount 24.90 --reinstate   the order had expired

Transfers add up until they pay the order. A surplus is owed back, and so is money for an order that
has ended, unless --reinstate places that order again.")]
pub(super) struct Args {
    #[arg(help = ORDER)]
    id: OrderName,
    /// Amount received, such as 24.90 or 24.90EUR.
    #[arg(long)]
    amount: Price,
    /// Unique reference of the transfer, such as the bank's id for it. An order accepts each
    /// reference once.
    #[arg(long)]
    reference: Option<String>,
    /// When the money arrived: 2026-12-04 or 2026-12-04T10:00 in the shop's time zone, or -2d [default:
    /// now].
    #[arg(long, allow_hyphen_values = true, value_name = "TIME")]
    received_at: Option<String>,
    /// If the order has ended, place it again and pay it with this money.
    #[arg(long)]
    reinstate: bool,
    /// If the order's sale has too few units, take them from another open sale of the product.
    #[arg(long, requires = "reinstate")]
    from_other_sale: bool,
    /// Idempotency key; a retry with the same key never records the money twice.
    #[arg(long)]
    pub(super) key: Option<String>,
}

impl Args {
    /// Records a bank transfer for an order, and prints the order.
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        let Self { id, amount, reference, received_at, reinstate, from_other_sale, key } = self;
        let amount =
            minor_units(&amount, &client.get(op::get_any_order(id.as_str())).await?.total, format)?;
        let received_at = time::resolve(client, "--received-at", received_at, format).await?;
        let body = NewTransfer { amount, received_at, reference, reinstate, from_other_sale };
        let request = op::record_transfer(id.as_str(), &body).key_if_any(key);
        show(client, request, format, |order: &Value| {
            if let Some(warning) = reinstated_warning(id.as_str(), order) {
                remark(format, &warning);
            }
            object(order)
        })
        .await
    }
}

/// Returns a warning if `order` has ended and was replaced by a new order, or else `None`. Buyers often
/// still quote the old order's number in their bank transfer, so the warning explains how to move that
/// transfer to the new order. `name` identifies the old order in the suggested command.
fn reinstated_warning(name: &str, order: &Value) -> Option<String> {
    let new = order["reinstated_as"].as_str()?;
    let number = order["payment"]["transfers"].as_array()?.len();
    Some(format!(
        "this order was reinstated as {new}, so the money is owed back. To pay the new order with it, \
         run `firstcome order reverse-transfer {name} --number {number}`, and record it there."
    ))
}

#[derive(clap::Args)]
#[command(after_help = "\
With --amount or --received-at, a corrected transfer replaces it.
A paid order that is then short awaits payment again, or gets a review if it has shipped.")]
pub(super) struct Reversal {
    #[arg(help = ORDER)]
    id: OrderName,
    /// Number of the transfer within the order, counted from 1.
    #[arg(long, value_parser = parse::count::<u32>)]
    number: u32,
    /// The corrected amount of the transfer.
    #[arg(long)]
    amount: Option<Price>,
    /// The corrected time of arrival: 2026-12-04 or 2026-12-04T10:00 in the shop's time zone, or -2d.
    #[arg(long, allow_hyphen_values = true, value_name = "TIME")]
    received_at: Option<String>,
}

impl Reversal {
    /// Reverses or corrects a recorded bank transfer, and prints the order.
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        let Self { id, number, amount, received_at } = self;
        let total = client.get(op::get_any_order(id.as_str())).await?.total;
        let amount = amount.map(|it| minor_units(&it, &total, format)).transpose()?;
        let received_at = time::resolve(client, "--received-at", received_at, format).await?;
        let body = TransferReversal { number, amount, received_at };
        show(client, op::reverse_transfer(id.as_str(), &body), format, object).await
    }
}

#[derive(clap::Args)]
pub(super) struct Awaited {
    /// Orders per page, from 1 to 100.
    #[arg(long, default_value_t = 100, value_parser = parse::count::<u32>)]
    limit: u32,
    /// Cursor from the previous page, to continue the list.
    #[arg(long, allow_hyphen_values = true)]
    cursor: Option<String>,
}

impl Awaited {
    /// Prints a page of the orders that await a transfer.
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        let request = op::list_awaited_transfers().page(self.limit, self.cursor);
        show(client, request, format, |page: &List<OrderBody>| {
            awaited(page) + &next_page(page.next_cursor.as_deref())
        })
        .await
    }
}

/// Formats the orders that await a transfer as a table.
fn awaited(list: &List<OrderBody>) -> String {
    table_of(&list.data, &["NUMBER", "MISSING", "PAY BY", "ID"], |it| {
        cells![it.number, it.payment.missing.as_ref().unwrap_or(&it.total), it.pay_by, it.id]
    })
}
