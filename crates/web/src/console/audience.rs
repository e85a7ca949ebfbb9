//! Counts the people on waitlists who would be mailed about a change that staff make to a product or to
//! the shop.

use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::operation::Request;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::stock::StockBody;
use serde::de::DeserializeOwned;

use super::stock;
use crate::error::PageError;
use crate::visit::Visit;

/// The most pages that are read from the list of sales or of products, newest first. Each page costs one
/// API request, and by default staff may make only 20 a second.
const PAGES_MAX: usize = 5;

pub(super) fn waiting(stock: &StockBody) -> u64 {
    stock.numbers.unwrap_or_default().waiting.into()
}

/// Counts the people on the waitlists of a product, its variants and its sales.
pub(super) fn of_product(product: &ProductBody) -> u64 {
    let in_sales = product.sales.iter().flatten().map(|sale| waiting(&sale.stock));
    u64::from(stock::total(product).waiting) + in_sales.sum::<u64>()
}

/// Counts the people on waitlists whom a change of the product's price would affect. Sales and
/// variants that keep their own price are left out.
pub(super) fn of_price(product: &ProductBody) -> u64 {
    let variants = product.variants.iter().filter(|it| it.price == product.price);
    let general = variants.map(|it| &it.stock).chain([&product.stock]);
    let sales = product.sales.iter().flatten().filter(|sale| !sale.keeps_its_price());
    let in_sales = sales.flat_map(|sale| {
        let variants = sale.variants.iter().filter(|it| it.price == product.price);
        variants.map(|it| &it.stock).chain(sale.variants.is_empty().then_some(&sale.stock))
    });
    general.chain(in_sales).map(waiting).sum()
}

/// Counts the people on the waitlists of all products, and of the sales for which `counts` is true.
pub(super) async fn of_shop(
    v: &Visit,
    counts: impl Fn(&SaleBody) -> bool + Send,
) -> Result<u64, PageError> {
    let sales = all(v, op::list_sales()).await?;
    let products = all(v, op::list_products()).await?;
    let in_sales = sales.iter().filter(|sale| counts(sale)).map(|sale| waiting(&sale.stock));
    Ok(in_sales.chain(products.iter().map(of_product)).sum())
}

async fn all<T: DeserializeOwned>(v: &Visit, list: Request<List<T>>) -> Result<Vec<T>, PageError> {
    let mut items = Vec::new();
    let mut cursor = None;
    for _ in 0..PAGES_MAX {
        let page = v.send(list.clone().page(100, cursor)).await?;
        items.extend(page.data);
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    Ok(items)
}
