//! Reads sales, products and waitlists, for the pages that show them.

use std::sync::Arc;

use firstcome_api_types::draw::WaitlistsBody;
use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;

use crate::error::PageError;
use crate::visit::Visit;

pub(super) async fn sale(v: &Visit, id: &str) -> Result<Arc<SaleBody>, PageError> {
    v.get_local(op::get_sale(id)).await
}

/// Loads the sale with this id. If that is the sale of one variant, such as a size, returns the parent
/// sale that groups all variants instead.
pub(super) async fn whole_sale(v: &Visit, id: &str) -> Result<Arc<SaleBody>, PageError> {
    let found = sale(v, id).await?;
    match &found.parent_id {
        Some(parent) => sale(v, parent).await,
        None => Ok(found),
    }
}

pub(super) async fn product(v: &Visit, id: &str) -> Result<Arc<ProductBody>, PageError> {
    v.get_local(op::get_product(id)).await
}

/// Loads the state of a sale's waitlists, one per variant, from this node's local data.
pub(super) async fn lines(v: &Visit, sale: &SaleBody) -> Result<Arc<WaitlistsBody>, PageError> {
    v.get_local(op::get_line(&sale.id)).await
}
