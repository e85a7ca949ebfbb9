//! Staff: the ledger of stock movements.

use firstcome_api_types::ledger::{LedgerRowBody, OpeningBody};
use firstcome_api_types::op;
use firstcome_api_types::words::pool_of;
use firstcome_domain::View as _;
use firstcome_domain::journal::LedgerRow;
use firstcome_domain::order_archive::CarryForward;
use firstcome_domain::stock::{Balances, LedgerKey, Pool, PoolId};
use firstcome_storage::query::{Page, ReadView};

use crate::openapi::spec::{Form, parameter};
use crate::pipeline::call::{Call, PageRequest};
use crate::problem::{Code, Problem};
use crate::request::paging::ListName;
use crate::request::query::wrong;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "staff: records", permission: StockAdjust, budget: Admin }

    /// Lists stock movements in log order, oldest first: either those of one stock pool (a product's or
    /// a sale's units), or all of them.
    list_ledger {
        query: &[parameter(
            "pool",
            Form::Id("pool"),
            "ID of the product or sale; all pools by default.",
        )],
        codes: &[CursorExpired],
    } => list;

    /// Returns the opening balance of a stock pool's ledger: the sums of its archived movements.
    get_opening_balance => opening;
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let pool = call.query.get("pool");
    let pool_id = pool.map(|text| {
        pool_of(text)
            .ok_or_else(|| wrong("pool", "invalid", "must be the ID of a product or a sale"))
    });
    let pool_id = pool_id.transpose()?;
    let page: PageRequest<LedgerKey> = call.page_of(ListName::new("ledger"), &["pool"])?;
    let read = call.read(|view| page_of(view, pool_id, page.after, page.limit)).await?;
    let rows = read.value?;
    let items: Vec<_> = rows.items.iter().map(LedgerRowBody::of).collect();
    call.page(&page.list, &items, rows.next.as_ref(), read.revision)
}

/// Reads a page of the stock ledger, for one `pool` or for all. Fails with `cursor_expired` if
/// `after` lies in the archived part, so that no rows are skipped silently.
pub(crate) fn page_of(
    view: &ReadView,
    pool: Option<PoolId>,
    after: Option<LedgerKey>,
    limit: usize,
) -> Result<Page<LedgerRow, LedgerKey>, Problem> {
    if let Some((after, file)) = after.zip(view.last_archive_file())
        && after.revision <= file.ledger_until
    {
        let detail = "This part of the ledger has been archived. Start again without the cursor.";
        return Err(Problem::new(Code::CursorExpired)
            .detail(detail)
            .member("removed_until", file.ledger_until.get()));
    }
    Ok(view.ledger(pool, after, limit))
}

async fn opening(call: Call) -> Result<ApiResponse, Problem> {
    let pool = pool_of(&call.path_id).ok_or_else(|| Problem::new(Code::NotFound))?;
    let read =
        call.read(|view| view.get::<Pool>(pool).map(|_| view.get::<CarryForward>(pool))).await?;
    let carried = read.value.ok_or_else(|| Problem::new(Code::NotFound).at(read.revision))?;
    let Balances { available, held, sold, scrapped } = carried.map_or_default(|it| it.opening);
    call.shown(
        &OpeningBody { object: "opening_balance".into(), available, held, sold, scrapped },
        read.revision,
    )
}
