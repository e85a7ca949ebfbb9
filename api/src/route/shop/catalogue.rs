//! Public routes that read the cluster's clock, products, sales and stock.

use std::sync::Arc;

use firstcome_api_types::money::{CurrenciesBody, CurrencyBody};
use firstcome_api_types::op;
use firstcome_api_types::product::{ProductBody, status_of};
use firstcome_api_types::rfc3339;
use firstcome_api_types::sale::{SaleBody, SaleContext, phase, stock};
use firstcome_api_types::stock::StockBody;
use firstcome_api_types::time::TimeBody;
use firstcome_api_types::words::PHASES;
use firstcome_domain::field::Invalid;
use firstcome_domain::id::{ProductId, SaleId};
use firstcome_domain::kernel::currency::currencies;
use firstcome_domain::product::row::{ProductsBySku, sku_key, words};
use firstcome_domain::product::{Product, Variant};
use firstcome_domain::reminder::ReminderList;
use firstcome_domain::reminder::request::{NextDropList, whole_product};
use firstcome_domain::sale::{Phase, Sale, advice};
use firstcome_domain::stock::{Balances, Pool, PoolId};
use firstcome_domain::value::{RowStamp, VARIANTS_MAX};
use firstcome_domain::{Permission, Revision, View as _};
use firstcome_storage::query::{Page, ReadView};
use unicode_normalization::UnicodeNormalization as _;

use crate::caller::Caller;
use crate::limit::kind::Budget;
use crate::openapi::spec::{Form, Reads, Spec, parameter};
use crate::pipeline::call::{Call, PageRequest};
use crate::problem::{Code, Problem};
use crate::request::paging::ListName;
use crate::request::query::wrong;
use crate::response::cache::ReadTime;
use crate::response::success::ApiResponse;
use crate::response::{shelf, variant_images, warnings};
use crate::route::table::routes;

pub(super) const READ: Spec = Spec {
    tag: "catalogue",
    permission: Permission::PublicRead,
    budget: Budget::PublicRead,
    is_cacheable: true,
    ..Spec::GET
};

routes! {
    with { ..READ }

    /// Returns the cluster's current time, for countdowns.
    get_time { is_cacheable: false, is_direct: true } => time;

    /// Lists the currencies that prices can have, with their number of decimals. All are on one
    /// page.
    list_currencies { reads: Reads::None } => list_currencies;

    /// Lists products without their variants, newest first unless asked otherwise; staff also see
    /// drafts, and find discontinued ones with `status=discontinued`. A filtered page may be short:
    /// keep paging while there is a `next_cursor`.
    list_products {
        reads: Reads::Local,
        sortable: true,
        is_direct: true,
        query: &[
            parameter(
                "status",
                Form::Words(&["available", "out_of_stock", "discontinued"]),
                "Only products with this status: `available`, `out_of_stock` or, for staff, `discontinued`.",
            ),
            parameter(
                "q",
                Form::Text,
                "Only products whose name contains this text, ignoring case. It must have a letter or a digit.",
            ),
            parameter("sku", Form::Sample("HOODIE-BLACK-M"), "For staff: only the product or variant with exactly this SKU, even if it is discontinued."),
        ],
        codes: &[TokenMissing, PermissionDenied],
    } => products;

    /// Returns a product with its current stock and its open and upcoming sales.
    get_product { is_direct: true } => product;

    /// Returns the general stock of a product.
    get_product_stock { is_direct: true } => product_stock;

    /// Lists sales, newest first by default. A sale with several variants is listed once, not once per
    /// variant. A filtered page may be short: keep paging while there is a `next_cursor`.
    list_sales {
        reads: Reads::Local,
        sortable: true,
        is_direct: true,
        query: &[parameter(
            "state",
            Form::Words(&["scheduled", "open", "closed", "sold_out", "paused", "discontinued"]),
            "Only sales in this state: `scheduled`, `open`, `closed`, `sold_out`, `paused` or `discontinued`.",
        )],
    } => sales;

    /// Returns a sale with its opening times, state and stock.
    get_sale { is_polled: true, is_direct: true } => sale;

    /// Returns the stock of a sale, in as much detail as the sale discloses.
    get_sale_stock { is_direct: true } => sale_stock;
}

pub(crate) fn time_body(call: &Call, revision: Revision) -> TimeBody {
    TimeBody {
        object: "time".into(),
        now: rfc3339::format(call.now()),
        revision: revision.get(),
        test_clock: call.app.options.test_clock.then_some(true),
    }
}

async fn time(call: Call) -> Result<ApiResponse, Problem> {
    let read = call.read(|_| ()).await?;
    call.shown(&time_body(&call, read.revision), read.revision)
}

async fn list_currencies(call: Call) -> Result<ApiResponse, Problem> {
    let body = |(code, exponent): (&'static str, u8)| CurrencyBody {
        object: "currency".into(),
        code: code.into(),
        exponent,
    };
    let mut data: Vec<_> = currencies().map(body).collect();
    data.sort_unstable_by(|a, b| a.code.cmp(&b.code));
    ApiResponse::json(
        call.route,
        &CurrenciesBody { object: "list".into(), data, next_cursor: None },
    )
}

async fn products(call: Call) -> Result<ApiResponse, Problem> {
    let statuses = ["available", "out_of_stock", "discontinued"].map(|word| (word, word));
    let status = call.query.word("status", &statuses)?;
    let sku = call.query.get("sku").map(|sku| sku.nfc().collect::<String>());
    if (status == Some("discontinued") || sku.is_some()) && !call.caller()?.sees_hidden() {
        return Err(Problem::new(Code::PermissionDenied).detail("Only staff list these products."));
    }
    // Normalise to NFC, as names are stored: some systems send decomposed letters. An empty search
    // box means no search.
    let part = call.query.get("q").filter(|part| !part.is_empty());
    let part = part.map(|part| part.nfc().collect::<String>().to_lowercase());
    if part.as_ref().is_some_and(|part| words(part).is_empty()) {
        return Err(wrong("q", "invalid", "must contain a letter or a digit"));
    }
    if part.as_ref().is_some_and(|part| part.chars().count() > 100) {
        return Err(Problem::invalid(Invalid::new("/query/q", "too_long").within(0..=100)));
    }
    let PageRequest { list, direction, after, limit } =
        call.page_of(ListName::new("products"), &["status", "q", "sku"])?;
    let offered = status != Some("discontinued");
    let staff = is_staff(&call);
    call.read_shared(|view, _| {
        let part = part.as_deref();
        let keep = |product: &Product| {
            (staff || !product.extra.is_draft) && wanted(view, product, status, part)
        };
        let page = match &sku {
            Some(sku) => Page {
                items: by_sku(view, sku).filter(|it| keep(it)).into_iter().collect(),
                next: None,
            },
            None => view.products(offered, part, direction, after, limit, keep),
        };
        let shown = page.items.iter().map(|product| product_body(view, product, staff));
        call.page(&list, &shown.collect::<Vec<_>>(), page.next.as_ref(), revision_of(view))
    })
    .await
}

fn by_sku(view: &ReadView, sku: &str) -> Option<Arc<Product>> {
    let first = (sku_key(sku), ProductId::new(0));
    let last = (sku_key(sku), ProductId::new(u128::MAX));
    view.get(view.scan::<ProductsBySku>(first, last, 1).first()?.1)
}

fn product_body(view: &ReadView, product: &Product, staff: bool) -> ProductBody {
    let mut body = show_product(view, product, ProductBody::of);
    variant_images::add_to_product(view, &mut body);
    if staff {
        shelf::count_product(view, &mut body);
    }
    body
}

/// Builds the API object for a sale, with extra stock and reminder counts for staff. Returns `None`
/// if the caller may not see the sale.
fn sale_body(view: &ReadView, sale: &Sale, time: &ReadTime, staff: bool) -> Option<SaleBody> {
    let mut body = show_sale(view, sale, time, staff, SaleBody::of)?;
    variant_images::add_to_sale(view, &mut body);
    if staff {
        shelf::count_sale(view, &mut body);
        let list = view.get::<ReminderList>(sale.whole());
        body.reminders = Some(list.as_ref().map_or(0, |it| it.booked));
        body.reminders_missed = Some(list.map_or(0, |it| it.missed));
        for (variant, id) in body.variants.iter_mut().zip(&sale.extra.variants) {
            variant.follows_product = view.get::<Sale>(*id).map(|it| it.extra.follows_product);
        }
        if sale.extra.is_draft {
            let parts = sale.sales_with_stock().filter_map(|id| view.get::<Sale>(id));
            let left = |part: &Sale| {
                view.get::<Pool>(PoolId::Product(part.product))
                    .map_or(0, |it| it.balances.available)
            };
            let units: Vec<_> = parts.map(|it| it.extra.units_to_take.min(left(&it))).collect();
            body.units_to_take = Some(units.iter().sum());
            for (variant, units) in body.variants.iter_mut().zip(units) {
                variant.units_to_take = Some(units);
                variant.never_stocked &= units == 0;
            }
        }
    }
    Some(body)
}

fn revision_of(view: &ReadView) -> Revision {
    view.applied().revision.unwrap_or_default()
}

fn wanted(view: &ReadView, product: &Product, status: Option<&str>, part: Option<&str>) -> bool {
    part.is_none_or(|part| product.name.to_lowercase().contains(part))
        && status.is_none_or(|status| show_product(view, product, status_of).as_str() == status)
}

/// Reads a product's stock pool and variants, and returns the result of calling `show` with them.
pub(crate) fn show_product<R>(
    view: &ReadView,
    product: &Product,
    show: impl FnOnce(&Product, &Pool, &[Variant]) -> R,
) -> R {
    show(product, &pool_of(view, PoolId::Product(product.id)), &Variant::all_of(view, product))
}

/// Returns a product, or `None` if it does not exist or is an unpublished draft and the caller is not
/// staff.
pub(super) fn visible(view: &ReadView, id: ProductId, staff: bool) -> Option<Arc<Product>> {
    view.get::<Product>(id).filter(|product| staff || !product.extra.is_draft)
}

/// Checks whether the caller may see a sale: they are staff, or neither the sale nor its product is a draft.
pub(super) fn is_visible(view: &ReadView, sale: &Sale, staff: bool) -> bool {
    (staff || !sale.extra.is_draft) && visible(view, sale.product, staff).is_some()
}

/// Reads the stock pool of a product or sale. A missing pool is a bug: it is logged, and an empty
/// pool is returned.
pub(crate) fn pool_of(view: &ReadView, id: PoolId) -> Pool {
    let Some(pool) = view.get::<Pool>(id) else {
        tracing::error!(pool = ?id, "a pool row is missing");
        let balances = Balances::default();
        let row = RowStamp::default();
        return Pool { id, balances, waiting: 0, row };
    };
    *pool
}

async fn product(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let staff = is_staff(&call);
    call.read_shared(|view, time| {
        let product = visible(view, id, staff).ok_or_else(|| missing("product"))?;
        let sales = view.open_sales_of(id, 20);
        let sales = sales
            .iter()
            .filter(|sale| !sale.is_over(time.for_sale(sale)))
            .filter_map(|sale| sale_body(view, sale, time, staff));
        let mut shown = product_body(view, &product, staff).with_sales(sales.collect());
        if staff {
            shown.last_sale_id = view.last_sale_of(id).map(|it| it.to_string());
            let list = view.get::<NextDropList>(whole_product(&product));
            shown.next_drop_requests = Some(list.map_or(0, |it| it.requests));
        }
        // Cache the response as JSON instead of a Rust value if the product has many variants, because
        // the cache's size limit applies only to JSON responses.
        let variants: usize = shown.sales.iter().flatten().map(|sale| sale.variants.len()).sum();
        let response = if variants > VARIANTS_MAX {
            ApiResponse::json(call.route, &shown)?
        } else {
            call.typed(shown)?
        };
        Ok(response.tagged(product.row.version))
    })
    .await
}

async fn product_stock(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let staff = is_staff(&call);
    call.read_shared(|view, _| {
        visible(view, id, staff).ok_or_else(|| missing("product"))?;
        let mut stock = StockBody::exact(&pool_of(view, PoolId::Product(id)));
        if staff {
            shelf::count(view, &mut stock);
        }
        ApiResponse::json(call.route, &stock)
    })
    .await
}

/// Reads a sale's stock and variants and passes them to `show`. Returns `None` if the caller may
/// not see the sale.
fn show_sale<R>(
    view: &ReadView,
    sale: &Sale,
    time: &ReadTime,
    staff: bool,
    show: impl FnOnce(&SaleContext<'_>) -> R,
) -> Option<R> {
    SaleContext::read(view, sale, time.for_sale(sale), staff, show)
}

async fn sales(call: Call) -> Result<ApiResponse, Problem> {
    let state = call.query.word("state", &PHASES)?;
    let PageRequest { list, direction, after, limit } =
        call.page_of(ListName::new("sales"), &["state"])?;
    let staff = is_staff(&call);
    call.read_shared(|view, time| {
        // A sale counts as closed as soon as its closing time passes, even before its stored `closed`
        // flag is set. So a search for closed sales cannot filter on that flag, and must scan all sales.
        let closed = state.filter(|state| *state != Phase::Closed).map(|_| false);
        let page = view.sales(closed, direction, after, limit, |sale| {
            let current = show_sale(view, sale, time, staff, phase);
            current.is_some_and(|current| state.is_none_or(|state| state == current))
        });
        let shown = page.items.iter().filter_map(|sale| sale_body(view, sale, time, staff));
        call.page(&list, &shown.collect::<Vec<_>>(), page.next.as_ref(), revision_of(view))
    })
    .await
}

async fn sale(call: Call) -> Result<ApiResponse, Problem> {
    let id: SaleId = call.id()?;
    let staff = is_staff(&call);
    call.read_shared(|view, time| {
        let sale = view.get::<Sale>(id).ok_or_else(|| missing("sale"))?;
        let mut shown = sale_body(view, &sale, time, staff).ok_or_else(|| missing("sale"))?;
        shown.warnings =
            if staff { Some(warnings::bodies(&advice::warnings(view, &sale))) } else { None };
        let response = call.typed(shown)?;
        Ok(response.tagged(sale.row.version).polled(sale.opens_at, 0))
    })
    .await
}

async fn sale_stock(call: Call) -> Result<ApiResponse, Problem> {
    let id: SaleId = call.id()?;
    let staff = is_staff(&call);
    call.read_shared(|view, time| {
        let sale = view.get::<Sale>(id);
        let shown = sale.and_then(|sale| {
            if staff {
                sale_body(view, &sale, time, staff).map(|it| it.stock)
            } else {
                show_sale(view, &sale, time, staff, stock)
            }
        });
        ApiResponse::json(call.route, &shown.ok_or_else(|| missing("sale"))?)
    })
    .await
}

/// Checks whether the caller is staff who may see drafts and exact stock.
pub(crate) fn is_staff(call: &Call) -> bool {
    call.caller.is_some_and(Caller::sees_hidden)
}

pub(crate) fn missing(what: &str) -> Problem {
    Problem::new(Code::NotFound).detail(format!("There is no such {what}."))
}
