//! `firstcome product ...`: products and their general stock.

mod create;
mod pictures;
mod update;

use clap::Subcommand;
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::product::{ProductBody, ProductChange, ProductStatus};
use firstcome_api_types::stock::StockChange;
use firstcome_api_types::variant::{Options, ProductVariantBody, options_text};
use firstcome_terminal::client::{Paging, Remote, page_table, show};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output::{Format, cells, object, object_with_table};
use firstcome_terminal::parse;
use serde::Deserialize as _;
use serde_json::Value;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome product create --name Lamp --price 15000KRW --stock 100 --no-shipping
  firstcome product create --name Print --price 80EUR --ships-from 2027-03-01 --returnable false
  firstcome product create --name Runner --price 129 --sale-only --image side.jpg --alt \"From the side\"
  firstcome product create --parent prd_... --option Size=42 --sku RUN-42 --stock 10
  firstcome product list
  firstcome product restock prd_... --delta 50 --reason \"second delivery\"
  firstcome product update prd_... --price 16000

Prices have as many decimals as their currency: 12.50EUR, 15000KRW, 1.250KWD. Without a currency,
they have that of the product, or else of the shop.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Create a product, or a variant of one.
    Create(create::Args),
    /// List the products on offer.
    List {
        /// List the discontinued (withdrawn) products instead, for staff.
        #[arg(long)]
        withdrawn: bool,
        /// Only the product or variant with exactly this SKU.
        #[arg(long)]
        sku: Option<String>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show a product, its stock and its variants.
    Show {
        /// Product id (prd_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Change the given fields of a product.
    Update(update::Args),
    /// Discontinue a product and its sales.
    Discontinue {
        /// Product id (prd_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Put a discontinued product on offer again.
    Offer {
        /// Product id (prd_...).
        #[arg(value_parser = parse::id)]
        id: String,
    },
    /// Add units to the general stock, or remove some.
    Restock {
        /// Product id (prd_...).
        #[arg(value_parser = parse::id)]
        id: String,
        /// Units to add; a negative number removes available units.
        #[arg(long, allow_hyphen_values = true, value_parser = parse::delta)]
        delta: i64,
        /// Reason, recorded in the ledger.
        #[arg(long)]
        reason: String,
        /// Idempotency key; a retry with the same key never changes the stock twice.
        #[arg(long)]
        key: Option<String>,
    },
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let key = if let Verb::Restock { key, .. } = &args.verb { key.as_deref() } else { None };
    let client = args.remote.client_for_retries(key)?;
    match args.verb {
        Verb::Create(product) => product.run(&client, format).await,
        Verb::List { withdrawn, sku, paging } => {
            let request = op::list_products()
                .filter("status", withdrawn.then_some("discontinued"))
                .filter("sku", sku);
            show(&client, request.page(paging.limit, paging.cursor), format, list).await
        }
        Verb::Show { id } => show(&client, op::get_product(&id), format, shown).await,
        Verb::Update(change) => change.run(&client, format).await,
        Verb::Discontinue { id } => {
            let etag = client.etag(op::get_product(&id)).await?;

            let done = |_: &Value| format!("{id} is discontinued\n");
            show(&client, op::discontinue_product(&id).if_match(etag), format, done).await
        }
        Verb::Offer { id } => {
            let etag = client.etag(op::get_product(&id)).await?;

            let done = |_: &Value| format!("{id} is on offer\n");
            let body = ProductChange {
                status: Some(ProductStatus::Available),
                ..ProductChange::default()
            };
            show(&client, op::update_product(&id, &body).if_match(etag), format, done).await
        }
        Verb::Restock { id, delta, reason, key } => {
            let body = StockChange { delta, reason, scrap: false };
            show(&client, op::adjust_product_stock(&id, &body).key_if_any(key), format, object)
                .await
        }
    }
}

fn parse_option(text: &str) -> Result<(String, String), &'static str> {
    let option = text.split_once('=').filter(|(name, value)| !name.is_empty() && !value.is_empty());
    let (name, value) = option.ok_or("use a name and a value, for example Size=42")?;
    Ok((name.to_owned(), value.to_owned()))
}

/// Collects a variant's options, or returns `None` if none are given. Fails if a name occurs twice.
fn options(given: Vec<(String, String)>) -> Result<Option<Options>, ExitError> {
    let mut options = Options::new();
    for (name, value) in given {
        if options.insert(name.clone(), value).is_some() {
            let message = format!("{name} is given more than once: create one variant at a time");
            return Err(ExitError::new(Exit::Usage, message));
        }
    }
    Ok((!options.is_empty()).then_some(options))
}

/// Formats a product for the terminal, with its variants as a table. The product's sales are
/// printed without their own `variants` lists, which `sale show` prints.
fn shown(product: &Value) -> String {
    let mut product = product.clone();
    if let Ok(body) = ProductBody::deserialize(&product)
        && !body.variants.is_empty()
    {
        product["price"] = super::price::range(body.price_range()).into();
    }
    let sales = product.get_mut("sales").and_then(Value::as_array_mut);
    for sale in sales.into_iter().flatten().filter_map(Value::as_object_mut) {
        sale.remove("variants");
    }
    let headers = ["VARIANT", "OPTIONS", "SKU", "PRICE", "STATUS", "AVAILABLE"];
    object_with_table(&product, "variants", &headers, |it: &ProductVariantBody| {
        let available = it.stock.numbers.map(|units| units.available);
        cells![it.id, options_text(&it.options), it.sku, it.price, it.status, available]
    })
}

fn list(page: &List<ProductBody>) -> String {
    page_table(page, &["ID", "NAME", "PRICE", "STATUS", "SKU", "VARIANTS"], |it| {
        let marks = [(it.draft, " (draft)"), (it.sale_only, " (sale only)")];
        let marks: String = marks.into_iter().filter_map(|(is, mark)| is.then_some(mark)).collect();
        let variants = Some(it.variants.len()).filter(|count| *count > 0);
        cells![
            it.id,
            it.name,
            super::price::range(it.price_range()),
            format!("{}{marks}", it.status),
            it.sku,
            variants
        ]
    })
}
