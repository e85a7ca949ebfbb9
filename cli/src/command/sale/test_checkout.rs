//! `firstcome sale test-checkout`

use std::time::Duration;

use firstcome_api_types::checkout_test::{CheckoutFinding, CheckoutTestBody};
use firstcome_api_types::op;
use firstcome_terminal::client::{Client, print};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, cells, table_of};

/// The other shop is asked for each SKU, at its own pace.
const RESPONSE_TIME: Duration = Duration::from_secs(185);

pub(super) async fn run(client: Client, id: &str, format: Format) -> anyhow::Result<Exit> {
    let response = client.with_min_timeout(RESPONSE_TIME).send(op::test_checkout(id)).await?;
    let has_failed = response.parse_success()?.is_some_and(|it: CheckoutTestBody| !it.passed);
    let exit = print(&response, format, |it: &CheckoutTestBody| {
        if it.passed {
            return "buyers can pay for this sale in the other shop\n".to_owned();
        }
        table_of(&it.findings, &["FINDING", "SKU"], |it: &CheckoutFinding| cells![it.code, it.sku])
    })?;
    Ok(if has_failed { Exit::Refused } else { exit })
}
