//! Restricts a product so that it can be bought only in sales, which is the safe default for a sale's
//! product.

use firstcome_api_types::op;
use firstcome_api_types::product::{ProductBody, ProductChange};
use firstcome_terminal::client::Client;
use firstcome_terminal::output::{self, Format};

/// Makes a product available only in sales. Does nothing if it already is, or if it is a variant, which
/// inherits this setting from its parent product.
pub(super) async fn set(client: &Client, id: &str, format: Format) -> anyhow::Result<()> {
    let read = client.send_ok(op::get_product(id)).await?;
    let product: ProductBody = read.parse()?;
    if !product.sale_only && product.parent_id.is_none() {
        let change = ProductChange { sale_only: Some(true), ..ProductChange::default() };
        client.send_ok(op::update_product(id, &change).if_match(read.etag()?)).await?;
        output::remark(format, &format!("{id} is now sold only in sales"));
    }
    Ok(())
}
