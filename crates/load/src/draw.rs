//! Helpers to run a sale that opens with a draw (a lottery) as soon as all simulated buyers have
//! entered.
//!
//! It is not known in advance how long entering takes, and `opens_at` cannot be changed after the first
//! entry. So the opening is scheduled far ahead, and the cluster's test clock is then advanced to it.

use std::time::Duration;

use anyhow::Context as _;
use firstcome_api_types::admission::{NewOpening, RandomnessKind};
use firstcome_api_types::op;
use firstcome_api_types::product::NewProduct;
use firstcome_api_types::sale::NewSale;
use firstcome_api_types::stock::Numbers;
use firstcome_api_types::time::Advance;
use firstcome_terminal::client::Client;
use firstcome_terminal::rfc3339;
use tokio::time::sleep;

use super::requests;

/// The argument that starts the nodes with the test clock, which a draw needs.
pub(super) const TEST_CLOCK: &str = "--test-clock";
/// Pause between two reads of the stock.
const POLL_PAUSE: Duration = Duration::from_millis(10);

/// Creates a product, and a sale of all its units that opens with a draw after the time `ahead`. Returns
/// the id of the sale.
pub(super) async fn create_sale(
    admin: &Client,
    product: &NewProduct,
    title: &str,
    pay_within: Duration,
    ahead: Duration,
) -> anyhow::Result<String> {
    let product_id = requests::create_product(admin, product).await?;
    let sale = NewSale {
        opening: Some(NewOpening::draw(RandomnessKind::Local)),
        opens_at: time_in(ahead)?,
        waitlist: true,
        ..requests::sale(product_id, product.stock, title, Some(pay_within))?
    };
    Ok(admin.retry(op::create_sale(&sale)).await?.id)
}

/// Returns the current time plus `ahead`, in RFC 3339.
pub(super) fn time_in(ahead: Duration) -> anyhow::Result<String> {
    Ok(rfc3339::format(rfc3339::now_ms() + i64::try_from(ahead.as_millis())?))
}

/// Advances the cluster's test clock just past the sale's opening time, unless that has passed.
pub(super) async fn open(admin: &Client, sale_id: &str) -> anyhow::Result<()> {
    let sale = requests::read(admin, op::get_sale(sale_id)).await?;
    let time = requests::read(admin, op::get_time()).await?;
    let left_ms = milliseconds(&sale.opens_at)? - milliseconds(&time.now)?;
    if left_ms > 0 {
        let by = Advance { seconds: left_ms / 1000 + 1 };
        admin.retry(op::advance_test_clock(&by)).await?;
    }
    Ok(())
}

/// Polls, with no time limit, until the sale has no available units or its waitlist is empty.
/// Returns the stock at that point.
pub(super) async fn served(admin: &Client, sale_id: &str) -> anyhow::Result<Numbers> {
    let read = op::get_sale_stock(sale_id).linearizable();
    loop {
        let stock = requests::read(admin, read.clone()).await?.numbers.unwrap_or_default();
        if stock.available == 0 || stock.waiting == 0 {
            return Ok(stock);
        }
        sleep(POLL_PAUSE).await;
    }
}

/// Parses an RFC 3339 time from the API into milliseconds since 1970.
pub(super) fn milliseconds(time: &str) -> anyhow::Result<i64> {
    rfc3339::parse(time).with_context(|| format!("a node sent an invalid time: {time}"))
}
