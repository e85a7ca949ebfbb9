//! `firstcome sale create`: creates a sale of one product, or of a product's variants.

use firstcome_api_types::admission::OpeningBody;
use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::{NewSale, NewSaleVariant, SaleBody};
use firstcome_api_types::variant::ProductVariantBody;
use firstcome_terminal::client::{Client, print};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::Format;
use firstcome_terminal::parse;
use serde_json::Value;

use super::{admission, shown, warn};
use crate::command::argument::{signed, with_raw};
use crate::command::price::Price;
use crate::command::time;

#[derive(clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(super) struct Args {
    /// Product id (prd_...).
    #[arg(long, value_parser = parse::id)]
    product: String,
    /// Title, at most 100 characters.
    #[arg(long)]
    title: String,
    /// Units to sell.
    #[arg(long, required_unless_present = "variants", conflicts_with = "variants")]
    #[arg(value_parser = parse::count::<u64>)]
    units: Option<u64>,
    /// Units to sell of one variant, such as RUN-42=10; repeat it for each variant.
    #[arg(long = "variant", value_name = "ID_OR_SKU=UNITS", value_parser = parse_variant)]
    variants: Vec<(String, u64)>,
    /// Opening time: 2026-12-04T10:00 in the shop's time zone, the same with an offset such as +09:00,
    /// `now`, or a duration from now such as +1h30m.
    #[arg(long, default_value = "now", value_name = "TIME")]
    opens_at: String,
    /// Closing time, in the same form as --opens-at; without it the sale stays open until closed by
    /// staff.
    #[arg(long, value_name = "TIME")]
    closes_at: Option<String>,
    /// Price per unit, such as 12.50 [default: that of the product, or of each variant].
    #[arg(long)]
    price: Option<Price>,
    /// Maximum number of units per customer, over all variants [default: 1].
    #[arg(long, value_parser = parse::count::<u32>)]
    limit_per_customer: Option<u32>,
    /// Time until an unpaid order expires, such as 10m; up to 14d [default: the shop's, but at least 12h
    /// in a draw].
    #[arg(long, value_name = parse::DURATION, value_parser = parse::seconds)]
    pay_within: Option<u64>,
    /// How the public sees the stock: exact, bucketed or hidden.
    #[arg(long)]
    disclosure: Option<String>,
    /// Let customers join a waitlist when the sale is sold out.
    #[arg(long)]
    waitlist: bool,
    /// Sell the units as pre-orders, with this first day of shipping, such as 2027-03-01 [default: that
    /// of the stock or the product].
    #[arg(long, value_name = "DATE")]
    ships_from: Option<String>,
    /// Where and when buyers get an item that is not shipped [default: the shop's].
    #[arg(long, value_name = "TEXT")]
    pickup_instructions: Option<String>,
    /// If the product has too few available units for the sale, add the missing ones as new stock.
    #[arg(long)]
    restock: bool,
    /// Hide the sale from buyers until `sale update --draft false`.
    #[arg(long)]
    draft: bool,
    /// Whether publishing the sale makes its product available only in sales [default: true]. Required
    /// if the product has sold outside a sale, and still does.
    #[arg(long, value_name = "true|false", value_parser = parse::flag)]
    sale_only: Option<bool>,
    #[command(flatten)]
    admission: admission::Flags,
    /// Allow a sale that is already over, or whose opening time is more than a day in the past or more
    /// than five years in the future.
    #[arg(long)]
    allow_past: bool,
}

impl Args {
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        let product = op::get_product(&self.product);
        let currency = async { Ok(Some(client.get(product.clone()).await?.price.currency)) };
        let price = match self.price {
            Some(price) => Some(price.resolve(currency).await?),
            None => None,
        };
        let variants = if self.variants.is_empty() {
            None
        } else {
            Some(variants(&client.get(product.clone()).await?, &self.variants)?)
        };
        let opens_at = time::resolve(client, "--opens-at", Some(self.opens_at), format).await?;
        let sale = NewSale {
            product_id: self.product,
            title: self.title,
            units: self.units,
            variants,
            price,
            opens_at: opens_at.unwrap_or_default(),
            closes_at: time::resolve(client, "--closes-at", self.closes_at, format).await?,
            per_customer_limit: self.limit_per_customer.unwrap_or(1),
            pay_within_seconds: self.pay_within.map(signed),
            waitlist: self.waitlist,
            ships_from: self.ships_from.map(parse::day),
            pickup_instructions: self.pickup_instructions,
            draft: self.draft,
            sale_only: self.sale_only,
            restock: self.restock,
            allow_past: self.allow_past,
            ..NewSale::default()
        };
        let mut body = with_raw(&sale, "disclosure", self.disclosure.map(Value::from));
        self.admission.add_to(&mut body, &OpeningBody::default(), client, format).await?;
        let response = client.send(op::create_sale::OPERATION.with_fields::<()>(&[], body)).await?;
        let exit = print(&response, format, shown)?;
        if format == Format::Ids {
            response.parse_success::<SaleBody>()?.iter().for_each(warn);
        }
        Ok(exit)
    }
}

fn parse_variant(text: &str) -> Result<(String, u64), &'static str> {
    let variant = text.rsplit_once('=').filter(|(name, _)| !name.is_empty());
    let variant =
        variant.and_then(|(name, units)| Some((name.trim().to_owned(), parse::count(units).ok()?)));
    variant.ok_or("use the id or the SKU of a variant and a number of units, for example RUN-42=10")
}

/// Resolves pairs of a variant's id or SKU and a number of units into the variants of a new sale.
/// Fails if the product has no such variant.
fn variants(
    product: &ProductBody,
    wanted: &[(String, u64)],
) -> Result<Vec<NewSaleVariant>, ExitError> {
    let find = |(name, units): &(String, u64)| {
        let id = parse::id(name).unwrap_or_default();
        let is_named = |it: &&ProductVariantBody| it.id == id || it.sku.as_ref() == Some(name);
        let found = product.variants.iter().find(is_named).ok_or_else(|| {
            let id = &product.id;
            let message =
                format!("{id} has no variant {name}; `firstcome product show {id}` lists them");
            ExitError::new(Exit::Refused, message)
        })?;
        Ok(NewSaleVariant {
            product_id: Some(found.id.clone()),
            units: *units,
            ..NewSaleVariant::default()
        })
    };
    wanted.iter().map(find).collect()
}
