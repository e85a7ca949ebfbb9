//! The staff requests that `demo`, `rehearse` and `bench` have in common.

use std::time::{Duration, Instant};

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::operation::Request;
use firstcome_api_types::product::NewProduct;
use firstcome_api_types::sale::{DisclosureBody, NewSale, NewSaleVariant};
use firstcome_api_types::settings::SettingsChange;
use firstcome_terminal::client::Client;
use firstcome_terminal::rfc3339;
use serde::de::DeserializeOwned;
use tokio::time::sleep;

/// How long a failing read is retried. `READ_PAUSE` is the pause between two attempts.
const READ_LIMIT: Duration = Duration::from_secs(30);
const READ_PAUSE: Duration = Duration::from_millis(100);

/// Reads a resource. Retries server errors, so that a leader election during the read does not fail a
/// long load run and lose its result.
pub(super) async fn read<T: DeserializeOwned>(
    admin: &Client,
    request: Request<T>,
) -> anyhow::Result<T> {
    let deadline = Instant::now() + READ_LIMIT;
    loop {
        let response = admin.send(request.clone()).await?;
        if response.status.is_success() {
            return Ok(response.parse()?);
        }
        if !response.status.is_server_error() || Instant::now() > deadline {
            return Err(response.refusal().into());
        }
        sleep(READ_PAUSE).await;
    }
}

/// Sets the shop's access token lifetime to the maximum of an hour, because simulated buyers do not
/// renew their sessions.
pub(super) async fn lengthen_tokens(admin: &Client) -> anyhow::Result<()> {
    let change = SettingsChange { access_token_seconds: Some(3600), ..SettingsChange::default() };
    let etag = admin.etag(op::get_settings()).await?;
    admin.send_ok(op::update_settings(&change).if_match(etag)).await?;
    Ok(())
}

/// Builds the request body for a product that needs no shipping.
pub(super) fn product(
    name: &str,
    description: &str,
    (amount, currency): (i64, &str),
    stock: u64,
) -> NewProduct {
    NewProduct {
        name: Some(name.to_owned()),
        description: Some(description.to_owned()),
        no_shipping: true,
        price: Some(MoneyBody { amount, currency: currency.to_owned() }),
        stock,
        ..NewProduct::default()
    }
}

/// Creates a product, and a sale of all its units that opens now, one unit per buyer. Returns the
/// id of the sale.
pub(super) async fn create_sale(
    admin: &Client,
    product: &NewProduct,
    title: &str,
    pay_within: Option<Duration>,
    waitlist: bool,
) -> anyhow::Result<String> {
    let product_id = create_product(admin, product).await?;
    let sale = NewSale { waitlist, ..sale(product_id, product.stock, title, pay_within)? };
    Ok(admin.retry(op::create_sale(&sale)).await?.id)
}

/// Creates a product with `units` in stock, or with that many in each of its `sizes` if it has any. Returns
/// the request for a sale of all of them.
pub(super) async fn stock_sale(
    admin: &Client,
    mut product: NewProduct,
    sizes: usize,
    units: u64,
    pay_within: Duration,
) -> anyhow::Result<NewSale> {
    product.stock = if sizes == 0 { units } else { 0 };
    let parent_id = create_product(admin, &product).await?;
    let mut variants = Vec::new();
    for size in 1..=sizes {
        let variant = NewProduct {
            parent_id: Some(parent_id.clone()),
            options: Some([("Size".to_owned(), size.to_string())].into()),
            stock: units,
            ..NewProduct::default()
        };
        let product_id = create_product(admin, &variant).await?;
        variants.push(NewSaleVariant {
            product_id: Some(product_id),
            units,
            ..NewSaleVariant::default()
        });
    }
    let mut sale = sale(parent_id, units, "Bench", Some(pay_within))?;
    if sizes > 0 {
        sale.units = None;
        sale.variants = Some(variants);
    }
    Ok(sale)
}

/// Creates a product or a variant. Returns its id.
pub(super) async fn create_product(admin: &Client, product: &NewProduct) -> anyhow::Result<String> {
    Ok(admin.retry(op::create_product(product)).await?.id)
}

/// Builds the request body for a sale that opens now and is limited to one unit per buyer.
pub(super) fn sale(
    product_id: String,
    units: u64,
    title: &str,
    pay_within: Option<Duration>,
) -> anyhow::Result<NewSale> {
    Ok(NewSale {
        product_id,
        title: title.to_owned(),
        units: Some(units),
        variants: None,
        price: None,
        opens_at: rfc3339::format(rfc3339::now_ms()),
        closes_at: None,
        per_customer_limit: 1,
        pay_within_seconds: pay_within.map(|time| time.as_secs().try_into()).transpose()?,
        disclosure: DisclosureBody::default(),
        waitlist: false,
        ships_from: None,
        pickup_instructions: None,
        draft: false,
        sale_only: None,
        restock: false,
        allow_past: false,
        opening: None,
        admit_per_second: None,
        limit_by: None,
        access: None,
    })
}
