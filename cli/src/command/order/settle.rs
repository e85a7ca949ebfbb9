//! `firstcome order settle`: records a payment that was not made through a payment provider.

use firstcome_api_types::op;
use firstcome_api_types::order::PaidOutside;
use firstcome_terminal::client::{Client, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, object};

use super::{ORDER, OrderName};
use crate::command::argument::minor_units;
use crate::command::price::Price;
use crate::command::time;

#[derive(clap::Args)]
pub(super) struct Args {
    #[arg(help = ORDER)]
    id: OrderName,
    /// Payment reference to record.
    #[arg(long)]
    reference: Option<String>,
    /// Amount received, such as 49.90 or 49.90EUR [default: what is still to be paid].
    #[arg(long)]
    amount: Option<Price>,
    /// When the money arrived: 2026-12-04 or 2026-12-04T10:00 in the shop's time zone, or -2d
    /// [default: now].
    #[arg(long, allow_hyphen_values = true, value_name = "TIME")]
    received_at: Option<String>,
    /// Accept a different amount: a shortfall is waived, and a surplus is owed back.
    #[arg(long, requires = "amount")]
    accept_difference: bool,
    /// For an order that has ended or is already paid: record the money as owed back to the buyer.
    #[arg(long)]
    late: bool,
}

impl Args {
    /// Records a payment that was made outside any provider, and prints the order.
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        let Self { id, reference, amount, received_at, accept_difference, late } = self;
        let amount = match &amount {
            Some(amount) => Some(minor_units(
                amount,
                &client.get(op::get_any_order(id.as_str())).await?.total,
                format,
            )?),
            None => None,
        };
        let received_at = time::resolve(client, "--received-at", received_at, format).await?;
        let body = PaidOutside { reference, amount, received_at, accept_difference, late };
        show(client, op::settle_order(id.as_str(), &body), format, object).await
    }
}
