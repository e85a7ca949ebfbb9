//! `firstcome order refund`: refunds an order and takes its units back, in full or in part.

use firstcome_api_types::op;
use firstcome_api_types::order::NewLine;
use firstcome_api_types::refund::NewRefund;
use firstcome_api_types::words::pool_of;
use firstcome_domain::stock::PoolId;
use firstcome_terminal::client::{Client, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, object};
use firstcome_terminal::parse;

use super::{ORDER, OrderName};
use crate::command::argument::minor_units;
use crate::command::price::Price;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome order refund K0F3QZ                              all money and all units that are left
  firstcome order refund K0F3QZ --amount 5.00EUR --reason \"The box was dented.\"
  firstcome order refund K0F3QZ --line sal_...=1 --scrap     one broken unit, at its price

Without --restock or --scrap, units go on sale again only if they were neither shipped nor handed
over.")]
pub(super) struct Args {
    #[arg(help = ORDER)]
    id: OrderName,
    /// Amount to refund, such as 5 or 5.00EUR [default: the price of the units given with --line, or
    /// else all that is not refunded yet].
    #[arg(long)]
    amount: Option<Price>,
    /// Take back these units of a sale or product, such as sal_...=2; repeat it for more.
    #[arg(long = "line", value_name = "ID=QUANTITY", value_parser = parse_line)]
    lines: Vec<(PoolId, u32)>,
    /// Put the refunded units back on sale.
    #[arg(long, conflicts_with = "scrap")]
    restock: bool,
    /// Write off the refunded units, so that they cannot be sold again.
    #[arg(long)]
    scrap: bool,
    /// Reason for the refund, 1 to 200 characters; shown to the customer.
    #[arg(long)]
    reason: Option<String>,
    /// Idempotency key; a retry with the same key never refunds twice.
    #[arg(long)]
    pub(super) key: Option<String>,
}

impl Args {
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        let order = self.id.as_str();
        let amount = match &self.amount {
            Some(amount) => Some(minor_units(
                amount,
                &client.get(op::get_any_order(order)).await?.total,
                format,
            )?),
            None => None,
        };
        let lines: Vec<_> = self.lines.into_iter().map(line).collect();
        let body = NewRefund {
            amount,
            lines: (!lines.is_empty()).then_some(lines),
            restock: (self.restock || self.scrap).then_some(self.restock),
            reason: self.reason,
        };

        show(client, op::refund_order(order, &body).key_if_any(self.key), format, object).await
    }
}

pub(super) fn line((target, quantity): (PoolId, u32)) -> NewLine {
    match target {
        PoolId::Sale(id) => NewLine { sale_id: Some(id.to_string()), product_id: None, quantity },
        PoolId::Product(id) => {
            NewLine { sale_id: None, product_id: Some(id.to_string()), quantity }
        }
    }
}

pub(super) fn parse_line(text: &str) -> Result<(PoolId, u32), &'static str> {
    let line = text.split_once('=');
    let line =
        line.and_then(|(id, units)| pool_of(&parse::id(id).ok()?).zip(parse::count(units).ok()));
    line.ok_or("use the id of a sale or a product and a number of units, for example sal_...=1")
}
