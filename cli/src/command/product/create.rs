//! `firstcome product create`: a product, or a variant of one.

use firstcome_api_types::op;
use firstcome_api_types::product::NewProduct;
use firstcome_terminal::client::{Client, show};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::Format;
use firstcome_terminal::parse;

use super::pictures::Pictures;
use super::{options, parse_option, shown};
use crate::command::price::{Price, TaxRate};
use crate::command::time;

/// The arguments that cannot be combined with `--parent`, because a variant inherits these values from
/// its parent product.
const INHERITED: [&str; 11] = [
    "name",
    "description",
    "image_url",
    "no_shipping",
    "waitlist",
    "returnable",
    "ships_from",
    "cancel_until",
    "draft",
    "sale_only",
    "tax",
];

#[derive(clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(super) struct Args {
    /// Name, at most 100 characters.
    #[arg(long, required_unless_present = "parent")]
    name: Option<String>,
    /// Price with tax: 12.50 in the shop's currency, or 12.50EUR, 15000KRW; 0 for a free product.
    #[arg(long, required_unless_present = "parent")]
    price: Option<Price>,
    /// Initial stock; leave it out for a product that will have variants.
    #[arg(long, default_value_t = 0, value_parser = parse::count::<u64>)]
    stock: u64,
    /// Your own code for the product; it must be unique.
    #[arg(long)]
    sku: Option<String>,
    /// Description in Markdown, at most 5000 characters.
    #[arg(long)]
    description: Option<String>,
    #[command(flatten)]
    pictures: Pictures,
    /// URL of a picture that is hosted elsewhere.
    #[arg(long)]
    image_url: Option<String>,
    /// Make the product and its sales visible only to staff.
    #[arg(long)]
    draft: bool,
    /// Allow the product to be ordered only in a sale.
    #[arg(long)]
    sale_only: bool,
    /// Tax rate that the price includes, such as 7 [default: the shop's].
    #[arg(long, value_name = "PERCENT")]
    tax: Option<TaxRate>,
    /// Orders need no shipping address.
    #[arg(long)]
    no_shipping: bool,
    /// Let customers join a waitlist when the product's general stock is sold out.
    #[arg(long)]
    waitlist: bool,
    /// Whether buyers may return the product [default: true].
    #[arg(long, value_name = "true|false", value_parser = parse::flag)]
    returnable: Option<bool>,
    /// For a pre-order: the first day of shipping, such as 2027-03-01.
    #[arg(long, value_name = "DATE")]
    ships_from: Option<String>,
    /// The time from which buyers can no longer cancel a paid order.
    #[arg(long, value_name = "TIME")]
    cancel_until: Option<String>,
    /// Create the new product as a variant of this one. A variant inherits everything but stock and SKU,
    /// and may have its own price and pictures.
    #[arg(long, value_name = "prd_...", requires = "options", conflicts_with_all = INHERITED)]
    #[arg(value_parser = parse::id)]
    parent: Option<String>,
    /// An option that distinguishes the variant, such as Size=42; may be given up to 3 times.
    #[arg(
        long = "option", value_name = "NAME=VALUE", value_parser = parse_option,
        requires = "parent", conflicts_with = "name"
    )]
    options: Vec<(String, String)>,
}

impl Args {
    pub(super) async fn run(self, client: &Client, format: Format) -> anyhow::Result<Exit> {
        let options = options(self.options)?;
        let price = match self.price {
            Some(price) => Some(price.resolve(currency(client, self.parent.as_deref())).await?),
            None => None,
        };
        let body = NewProduct {
            name: self.name,
            description: self.description,
            image_url: self.image_url,
            no_shipping: self.no_shipping,
            returnable: self.returnable,
            ships_from: self.ships_from.map(parse::day),
            cancel_until: time::resolve(client, "--cancel-until", self.cancel_until, format)
                .await?,
            price,
            stock: self.stock,
            waitlist: self.waitlist,
            sku: self.sku,
            draft: self.draft,
            sale_only: self.sale_only,
            images: self.pictures.upload(client, &[]).await?,
            tax_basis_points: self.tax.and_then(|rate| rate.0),
            parent_id: self.parent,
            options,
        };
        show(client, op::create_product(&body), format, shown).await
    }
}

/// Fetches a new product's default currency: that of the `parent` product if one is given, or else
/// the shop's. Returns `None` if the shop has none.
async fn currency(client: &Client, parent: Option<&str>) -> anyhow::Result<Option<String>> {
    let Some(parent) = parent else {
        return Ok(client.get(op::get_shop()).await?.currency);
    };
    let parent = client.get(op::get_product(parent)).await?;
    Ok(Some(parent.price.currency))
}
