//! `firstcome product update`.

use firstcome_api_types::op;
use firstcome_api_types::product::{ProductBody, ProductChange};
use firstcome_terminal::client::{Client, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::Format;
use firstcome_terminal::parse;

use super::pictures::Pictures;
use super::{options, parse_option, shown};
use crate::command::argument::or_null;
use crate::command::price::{self, Price, TaxRate};
use crate::command::time;

#[derive(clap::Args)]
#[command(after_help = "\
--image replaces all pictures. To keep one, give its id:
  firstcome product update prd_... --image img_... --image sole.jpg

A variant has only --sku, --option, --price and --image of its own.")]
pub(super) struct Args {
    /// Product id (prd_...).
    #[arg(value_parser = parse::id)]
    id: String,
    /// New name.
    #[arg(long)]
    name: Option<String>,
    /// New price in the same currency, such as 12.50.
    #[arg(long)]
    price: Option<Price>,
    /// What else gets the new price: nothing (product), the variants that have their own, the sales that
    /// are not over, or all of these. Required if the price would miss buyers.
    #[arg(long, requires = "price", value_parser = price::applies_to())]
    price_applies_to: Option<String>,
    /// New SKU; an empty value removes it.
    #[arg(long)]
    sku: Option<String>,
    /// New description; an empty value removes it.
    #[arg(long)]
    description: Option<String>,
    #[command(flatten)]
    pictures: Pictures,
    /// Remove all uploaded pictures; a variant then shows its parent's.
    #[arg(long, conflicts_with_all = ["images", "alts"])]
    no_images: bool,
    /// New image URL; an empty value removes it.
    #[arg(long)]
    image_url: Option<String>,
    /// Whether only staff see the product and its sales; false publishes the product.
    #[arg(long, value_name = "true|false", value_parser = parse::flag)]
    draft: Option<bool>,
    /// Whether the product can be ordered only in a sale.
    #[arg(long, value_name = "true|false", value_parser = parse::flag)]
    sale_only: Option<bool>,
    /// New tax rate in percent, such as 7; an empty value makes the product use the shop's rate.
    #[arg(long, value_name = "PERCENT")]
    tax: Option<TaxRate>,
    /// Whether orders need no shipping address.
    #[arg(long, value_name = "true|false", value_parser = parse::flag)]
    no_shipping: Option<bool>,
    /// Whether customers may join a waitlist when the product's general stock is sold out.
    #[arg(long, value_name = "true|false", value_parser = parse::flag)]
    waitlist: Option<bool>,
    /// Whether buyers may return the product; existing orders keep their terms.
    #[arg(long, value_name = "true|false", value_parser = parse::flag)]
    returnable: Option<bool>,
    /// New first day of shipping, such as 2027-03-01; an empty value removes it.
    #[arg(long, value_name = "DATE")]
    ships_from: Option<String>,
    /// The time from which buyers can no longer cancel a paid order. It applies to new orders; an empty
    /// value removes it.
    #[arg(long, value_name = "TIME")]
    cancel_until: Option<String>,
    /// For a variant: all of its options, such as Size=42.
    #[arg(long = "option", value_name = "NAME=VALUE", value_parser = parse_option)]
    options: Vec<(String, String)>,
    /// For a product with variants: the ids of all its variants in their new order, separated by commas.
    #[arg(long, value_name = "IDS", value_delimiter = ',', value_parser = parse::id)]
    sort_variants: Option<Vec<String>>,
}

impl Args {
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        let options = options(self.options)?;
        let read = client.send_ok(op::get_product(&self.id)).await?;
        let product: ProductBody = read.parse()?;
        let price = self.price.map(|it| it.or_in(Some(&product.price.currency))).transpose()?;
        let cancel_until = match self.cancel_until.map(or_null) {
            Some(at) => Some(time::resolve(client, "--cancel-until", at, format).await?),
            None => None,
        };
        let images = self.pictures.upload(client, &product.images).await?;
        let body = ProductChange {
            name: self.name,
            description: self.description.map(or_null),
            image_url: self.image_url.map(or_null),
            no_shipping: self.no_shipping,
            returnable: self.returnable,
            ships_from: self.ships_from.map(parse::day).map(or_null),
            cancel_until,
            price,
            price_applies_to: self
                .price_applies_to
                .map(|it| serde_json::from_value(it.into()))
                .transpose()?,
            waitlist: self.waitlist,
            sku: self.sku.map(or_null),
            draft: self.draft,
            sale_only: self.sale_only,
            images: (self.no_images || !images.is_empty()).then_some(images),
            tax_basis_points: self.tax.map(|rate| rate.0),
            options,
            variants: self.sort_variants,
            status: None,
        };

        let change = op::update_product(&self.id, &body).if_match(read.etag()?);
        show(client, change, format, shown).await
    }
}
