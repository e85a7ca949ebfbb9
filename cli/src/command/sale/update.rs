//! `firstcome sale update`: changes the given fields of a sale.

use firstcome_api_types::op;
use firstcome_api_types::sale::{SaleBody, SaleChange};
use firstcome_terminal::client::{Client, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::Format;
use firstcome_terminal::parse;
use serde_json::Value;

use super::{admission, shown, warn};
use crate::command::argument::{or_null, signed, with_raw};
use crate::command::price::Price;
use crate::command::time;

#[derive(clap::Args)]
#[command(after_help = "\
--opening, --randomness and --entries-open-at are fixed once the sale has opened, or somebody has
entered its draw; until the opening, --opens-at can still put that draw off.
People in line get a mail about a new price, limit or time.")]
pub(super) struct Args {
    /// Sale id (sal_...).
    #[arg(value_parser = parse::id)]
    id: String,
    /// New title.
    #[arg(long)]
    title: Option<String>,
    /// New opening time; only before the sale has opened.
    #[arg(long, value_name = "TIME")]
    opens_at: Option<String>,
    /// New closing time; must be in the future.
    #[arg(long, value_name = "TIME")]
    closes_at: Option<String>,
    /// New price; only before the sale has opened, or while it is paused. For a variant's sale, only the
    /// price can be changed.
    #[arg(long)]
    price: Option<Price>,
    /// New purchase limit per customer; customers keep the units they already have.
    #[arg(long, value_parser = parse::count::<u32>)]
    limit_per_customer: Option<u32>,
    /// New time until an unpaid order expires; applies to future orders.
    #[arg(long, value_name = parse::DURATION, value_parser = parse::seconds)]
    pay_within: Option<u64>,
    /// How the public sees the stock: exact, bucketed or hidden.
    #[arg(long)]
    disclosure: Option<String>,
    /// Whether customers may join a waitlist when the sale is sold out.
    #[arg(long, value_name = "true|false", value_parser = parse::flag)]
    waitlist: Option<bool>,
    /// New first day of shipping for this sale's unshipped orders; it can be changed even after the sale
    /// has closed. With an empty value, the product's date applies.
    #[arg(long, value_name = "DATE")]
    ships_from: Option<String>,
    /// New pick-up instructions, also for open orders, whose buyers get a mail; an empty value restores
    /// the shop's default instructions.
    #[arg(long, value_name = "TEXT")]
    pickup_instructions: Option<String>,
    /// Set it to false to publish a draft sale.
    #[arg(long, value_name = "true|false", value_parser = parse::flag)]
    draft: Option<bool>,
    /// For a draft: whether publishing it makes its product available only in sales [default: true].
    #[arg(long, value_name = "true|false", value_parser = parse::flag)]
    sale_only: Option<bool>,
    #[command(flatten)]
    admission: admission::Flags,
}

impl Args {
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        let opens_at = time::resolve(client, "--opens-at", self.opens_at, format).await?;
        let closes_at = time::resolve(client, "--closes-at", self.closes_at, format).await?;
        let read = client.send_ok(op::get_sale(&self.id)).await?;
        let sale: SaleBody = read.parse()?;
        let change = SaleChange {
            title: self.title,
            price: self.price.map(|price| price.or_in(Some(&sale.price.currency))).transpose()?,
            opens_at,
            closes_at: closes_at.map(Some),
            per_customer_limit: self.limit_per_customer,
            pay_within_seconds: self.pay_within.map(signed).map(Some),
            waitlist: self.waitlist,
            ships_from: self.ships_from.map(parse::day).map(or_null),
            pickup_instructions: self.pickup_instructions.map(or_null),
            draft: self.draft,
            sale_only: self.sale_only,
            ..SaleChange::default()
        };
        let mut body = with_raw(&change, "disclosure", self.disclosure.map(Value::from));
        self.admission.add_to(&mut body, &sale.opening, client, format).await?;
        let change = op::update_sale::OPERATION.with_fields::<()>(&[&self.id], body);
        let publishes = sale.draft && self.draft == Some(false);
        let exit = show(client, change.if_match(read.etag()?), format, shown).await?;
        // The sale is fetched again only for its warnings. Ignore a failure, because that does not
        // affect publishing it.
        if publishes
            && !format.is_json()
            && let Ok(sale) = client.get(op::get_sale(&self.id)).await
        {
            warn(&sale);
        }
        Ok(exit)
    }
}
