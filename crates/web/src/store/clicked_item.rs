//! Describes, for the login page, the sale or product that a visitor clicked before being sent there.

use firstcome_api_types::variant::full_name;
use firstcome_i18n::text;

use super::load;
use crate::error::PageError;
use crate::intent::Item;
use crate::url;
use crate::visit::Visit;

/// Returns the name and picture of the sale or product `target`, which the visitor clicked before being
/// sent to the login page. If loading fails, returns a generic name instead of an error, so that the
/// click can still be saved and replayed after the login.
pub(super) async fn describe(v: &Visit, target: &str) -> Item {
    let unknown = || Item { name: text!(v, "intent-your-choice"), picture: None };
    read_item(v, target).await.unwrap_or_else(|_| unknown())
}

async fn read_item(v: &Visit, target: &str) -> Result<Item, PageError> {
    if !url::is_sale(target) {
        let product = load::product(v, target).await?;
        let name = full_name(&product.name, &product.options);
        return Ok(Item { name, picture: product.image_url.clone() });
    }
    let sale = load::whole_sale(v, target).await?;
    let size = sale.variants.iter().find(|it| it.sale_id == target);
    let name = size.map_or_else(|| sale.title.clone(), |it| full_name(&sale.title, &it.options));
    let picture = match size.and_then(|it| it.images.first()) {
        Some(own) => Some(own.url.clone()),
        None => load::product(v, &sale.product_id).await?.image_url.clone(),
    };
    Ok(Item { name, picture })
}
