//! Staff routes that export orders, products and the stock ledger as CSV files.
//!
//! A file is written page by page while the client reads it, so memory use does not depend on its size.
//! It contains the records that existed at the time of the request, but is not a snapshot: each record
//! is shown as it is when its page is read.

use std::borrow::Cow;
use std::io;

use axum::body::Body;
use bytes::Bytes;
use firstcome_api_types::audit::OrderCustomerBody;
use firstcome_api_types::op;
use firstcome_api_types::product::status_of;
use firstcome_api_types::rfc3339;
use firstcome_api_types::words::{actor_text, pool_text, stock_account_word};
use firstcome_domain::command::{AddressExport, AddressExportExtra};
use firstcome_domain::kernel::currency::format_price;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::product::Product;
use firstcome_domain::stock::PoolId;
use firstcome_domain::user::User;
use firstcome_domain::{Action, Permission, Revision, View as _};
use firstcome_secrets::seal::seal_reason;
use firstcome_storage::query::{Direction, OrderCursor};
use futures_util::{Stream, StreamExt as _, stream};

use super::audit::{REASON_CHARS_MAX, customer_of};
use super::export_columns::{ExportColumn, titles};
use super::order_columns::{DOOR, OrderColumns, PARCEL, door_list_rows, parcel};
use super::order_filter::{FILTERS, OrderSearch, PACKED, PRE_ORDER};
use super::{label_export, ledger};
use crate::import::options;
use crate::limit::kind::Budget;
use crate::openapi::spec::{Form, Parameter, Spec, parameter};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::fields::Fields;
use crate::request::sheet;
use crate::request::sheet::{Sheet, optional, text};
use crate::response::success::ApiResponse;
use crate::route::shop::catalogue::{pool_of, show_product};
use crate::route::shop::order::current;
use crate::route::table::routes;

/// The number of rows that an export reads at a time.
pub(super) const PAGE_ROWS: usize = 200;

const ADDRESSES: Parameter = parameter(
    "addresses",
    Form::Flag,
    "`true` adds the delivery addresses, and the customers' names and e-mail addresses; needs `pii:reveal` and a `reason`.",
);
const REASON: Parameter = parameter(
    "reason",
    Form::Text,
    "Why you need the addresses, for the audit log: 1 to 200 characters.",
);
const ORDER_QUERY: [Parameter; FILTERS.len() + 2] = {
    let mut all = [ADDRESSES; FILTERS.len() + 2];
    let mut place = 0;
    while place < FILTERS.len() {
        all[place] = FILTERS[place];
        place += 1;
    }
    all[place] = REASON;
    all
};

pub(super) const EXPORT: Spec = Spec {
    tag: "staff: files",
    permission: Permission::ExportRun,
    budget: Budget::Admin,
    ..Spec::GET
};

pub(super) const PRODUCT_COLUMNS: [ExportColumn; 22] = [
    ("product_id", "The product's ID."),
    ("name", "The product's name."),
    ("price", "The price, with its currency."),
    ("status", "The product's status."),
    ("available", "Units of its general stock that can be ordered."),
    ("held", "Units in unpaid orders."),
    ("sold", "Units in paid orders."),
    ("scrapped", "Units that were written off."),
    ("no_shipping", "Whether it is sold without shipping."),
    ("waitlist", "Whether buyers can join a waitlist."),
    ("description", "The description."),
    ("image_url", "The address of a linked picture."),
    ("created_at", "When the product was created."),
    ("returnable", "Whether buyers can return it."),
    ("ships_from", "The day from which a pre-order ships."),
    ("sku", "The article number."),
    ("parent_id", "The product that a variant belongs to."),
    ("options", "A variant's options."),
    ("draft", "Whether it is a draft, which buyers cannot see."),
    ("sale_only", "Whether it can be ordered only in a sale."),
    ("tax_basis_points", "Its own tax rate, if it has one: `1900` is 19 %."),
    ("cancel_until", "The time until which buyers can cancel."),
];
pub(super) const LEDGER_COLUMNS: [ExportColumn; 12] = [
    ("revision", "The log entry that moved the units."),
    ("offset", "The position within that entry, from 0."),
    ("decided_at", "When the units moved."),
    ("pool", "The product or sale whose stock changed."),
    ("from", "The stock account that shrank."),
    ("to", "The stock account that grew."),
    ("quantity", "The number of units."),
    ("reason", "Why they moved."),
    ("order_id", "The order that moved them, if any."),
    ("peer", "The other product or sale, if they moved between two."),
    ("actor", "The user who moved them, or `node` for a timer."),
    ("note", "The note of staff."),
];

routes! {
    with { ..EXPORT }

    /// Returns orders as a CSV file, oldest first, with one row per order line. An export of paid orders
    /// with addresses is meant for shipping labels, so it leaves out refunded units and orders that
    /// await a staff decision. In production, sandbox orders are left out.
    export_orders { query: &ORDER_QUERY } => orders;

    /// Returns the paid orders that are waiting to be shipped as a CSV file for a courier, with one row
    /// per parcel. Orders that are due to ship are marked as being packed. Also requires the permission
    /// `pii:reveal`.
    export_parcels {
        query: &[
            parameter("sale_id", Form::Id("sale"), "Only orders with a line of this sale."),
            PRE_ORDER,
            PACKED,
            REASON,
        ],
    } => parcels;

    /// Returns a sale's paid buyers as a CSV file, with their names and their remaining units. Also
    /// requires the permission `pii:reveal`.
    export_door_list {
        query: &[parameter("sale_id", Form::Id("sale"), "The sale. Required."), REASON],
    } => door_list;

    /// Returns all products with their general stock as a CSV file, oldest first. Variants follow
    /// their parent.
    export_products => products;

    /// Returns all stock movements as a CSV file, oldest first.
    export_ledger => ledger;
}

/// Streams a CSV export with `columns` as its header. `page` is called repeatedly with the log index at
/// which the export began and the current position. It writes the next rows that existed at that index,
/// and returns the next position, or `None` at the end.
pub(super) async fn file<P: Send + 'static>(
    call: Call,
    columns: Vec<ExportColumn>,
    page: impl FnMut(&Call, Revision, Option<P>, &mut Sheet) -> io::Result<Option<P>> + Send + 'static,
) -> Result<ApiResponse, Problem> {
    let place = call.app.streams.enter(call.caller, call.address)?;
    let until = call.read(|_| ()).await?.revision;
    Ok(stream_file(call, (place, until), columns, page))
}

/// Streams a CSV export of the rows that existed at log index `until`. The caller has already done
/// everything that could refuse the request, including taking the stream slot `place`.
fn stream_file<P: Send + 'static>(
    call: Call,
    (place, until): (impl Send + 'static, Revision),
    columns: Vec<ExportColumn>,
    mut page: impl FnMut(&Call, Revision, Option<P>, &mut Sheet) -> io::Result<Option<P>>
    + Send
    + 'static,
) -> ApiResponse {
    let route = call.route;
    let mut head = Some(columns);
    let parts = stream::try_unfold((call, place, Some(None)), move |(call, place, next)| {
        let step = || {
            let Some(after) = next else { return Ok(None) };
            let mut sheet = Sheet::new();
            if let Some(columns) = head.take() {
                sheet.line(titles(&columns).into_iter().map(Cow::Borrowed))?;
            }
            let next = page(&call, until, after, &mut sheet)?;
            let part = Bytes::from(sheet.into_bytes()?);
            Ok(Some((part, (call, place, next.map(Some)))))
        };
        // An error aborts the response, so that a partial file is not mistaken for a complete one.
        std::future::ready(step().inspect_err(|error: &io::Error| {
            tracing::error!(%error, "an export was cut off");
        }))
    });
    ApiResponse::stream(route, sheet::MEDIA, Body::from_stream(yielding(parts))).at(until)
}

/// Yields to other tasks after each part of an export. Backpressure from the socket is not enough,
/// because a page with no matching rows sends nothing.
fn yielding<S: Stream>(parts: S) -> impl Stream<Item = S::Item> {
    parts.then(|part| async {
        tokio::task::yield_now().await;
        part
    })
}

/// Converts a problem to an I/O error that aborts a streamed response, whose status is already
/// sent.
pub(super) fn cut_off(problem: &Problem) -> io::Error {
    io::Error::other(problem.code().as_str())
}

async fn orders(call: Call) -> Result<ApiResponse, Problem> {
    let search = OrderSearch::of(&call).await?;
    let with_addresses = call.query.word("addresses", &[("true", true), ("false", false)])?;
    let with_addresses = with_addresses.unwrap_or_default();
    let is_for_labels = with_addresses && search.filter.status == Some(Status::Paid);
    let layout = OrderColumns { with_addresses, is_for_labels };
    if !with_addresses && call.query.get("reason").is_some() {
        return Err(Problem::field("/query/reason", "invalid", "is only for addresses=true"));
    }
    let kind = FileKind { layout, has_numbers: false };
    order_file(call, search, kind, layout.columns(), move |order, customer| {
        layout.lines(order, customer)
    })
    .await
}

async fn parcels(call: Call) -> Result<ApiResponse, Problem> {
    let mut search = OrderSearch::of(&call).await?;
    search.filter.status = Some(Status::Paid);
    let layout = OrderColumns { with_addresses: true, is_for_labels: true };
    order_file(
        call,
        search,
        FileKind { layout, has_numbers: true },
        PARCEL.to_vec(),
        |order, customer| Vec::from_iter(customer.and_then(|it| parcel(order, it))),
    )
    .await
}

/// Streams a sale's paid buyers as a CSV guest list, and records the export in the audit log. Fails
/// without the permission `pii:reveal`, or without `sale_id` and `reason` in the query.
async fn door_list(call: Call) -> Result<ApiResponse, Problem> {
    let search = OrderSearch::of(&call).await?;
    let sale = search
        .filter
        .pool
        .ok_or_else(|| Problem::field("/query/sale_id", "required", "is required"))?;
    let layout = OrderColumns { with_addresses: true, is_for_labels: false };
    let kind = FileKind { layout, has_numbers: false };
    order_file(call, search, kind, DOOR.to_vec(), move |order, customer| {
        customer.map_or_default(|it| door_list_rows(order, sale, it))
    })
    .await
}

/// The columns and number formatting of an order export.
#[derive(Clone, Copy)]
struct FileKind {
    layout: OrderColumns,
    /// Whether to write phone numbers without the leading apostrophe that escapes them for spreadsheets.
    /// A courier's software would print that apostrophe as part of the number.
    has_numbers: bool,
}

/// Streams a CSV export with the rows that `lines` builds for each order matching `search`. Skips test
/// orders in production. An export with addresses is recorded in the audit log. An export for shipping
/// labels first marks the orders as exported, and includes only those for which that succeeded.
async fn order_file(
    call: Call,
    mut search: OrderSearch,
    FileKind { layout, has_numbers }: FileKind,
    columns: Vec<ExportColumn>,
    lines: impl Fn(&Order, Option<&OrderCustomerBody>) -> Vec<Vec<Cow<'static, str>>> + Send + 'static,
) -> Result<ApiResponse, Problem> {
    let OrderColumns { with_addresses, is_for_labels } = layout;
    let audit = with_addresses.then(|| audit_entry(&call, search)).transpose()?;
    // Do every check that can refuse the request before any order is marked as exported.
    let place = call.app.streams.enter(call.caller, call.address)?;
    let until = call.read(|_| ()).await?.revision;
    let marks = match audit {
        // A HEAD response contains no personal data, so it needs no audit entry and marks no orders.
        _ if call.is_head => {
            return Ok(stream_file(call, (place, until), columns, |_, _, _: Option<()>, _| {
                Ok(None)
            }));
        }
        Some(audit) if is_for_labels => Some(label_export::mark(&call, search, audit).await?),
        Some(audit) => {
            call.propose(Action::AddressExport(audit)).await?;
            None
        }
        None => None,
    };
    let until = marks.as_ref().map_or(until, |marks| marks.until);
    if marks.is_some() {
        // Marking the orders as exported has also marked them as being packed. Drop the `is_packed`
        // filter, which could now exclude those orders from the file.
        search.filter.is_packed = None;
    }
    let is_live = call.app.options.is_live();
    let is_left_out = move |order: &Order| {
        (is_live && order.is_test()) || marks.as_ref().is_some_and(|it| !it.lists(order))
    };
    Ok(stream_file(
        call,
        (place, until),
        columns,
        move |call, until, after: Option<OrderCursor>, sheet| {
            let read = call.read_applied(|view| {
                let page = search.page(view, Direction::Ascending, after, PAGE_ROWS);
                let orders = page.items.iter().filter(|order| order.ticket.revision <= until);
                let orders = orders.filter(|order| !is_left_out(order)).map(|order| {
                    let customer =
                        with_addresses.then(|| view.get::<User>(order.customer)).flatten();
                    (current(view, order), customer)
                });
                (orders.collect::<Vec<_>>(), page.next)
            });
            let (orders, next) = read.map_err(|problem| cut_off(&problem))?.value;
            for (order, customer) in orders {
                let customer = if with_addresses {
                    Some(customer_of(call, &order, customer.as_deref()))
                } else {
                    None
                };
                let customer = customer.transpose().map_err(|problem| cut_off(&problem))?;
                let order = call.opened(&order).map_err(|problem| cut_off(&problem))?;
                for cells in lines(&order, customer.as_ref()) {
                    if has_numbers { sheet.line_with_numbers(cells) } else { sheet.line(cells) }?;
                }
            }
            Ok(next.filter(|next| next.ticket <= until))
        },
    ))
}

/// Returns the command that records in the audit log who exports the addresses of which orders. Requires
/// the permission `pii:reveal` and a `reason`.
fn audit_entry(call: &Call, search: OrderSearch) -> Result<AddressExport, Problem> {
    if !call.caller()?.may(Permission::PiiReveal) {
        let detail = "Addresses need the permission pii:reveal.";
        return Err(Problem::new(Code::PermissionDenied).detail(detail));
    }
    // Put only the customer's id in the audit log. Their id at an external identity provider is personal
    // data.
    let customer = search.filter.customer.map(|id| ("customer_id", id.to_string()));
    let nobody =
        if search.is_unknown_email { Some(("customer_id", "none".to_owned())) } else { None };
    let number = search.number.map(|number| ("number", number.to_string()));
    let named = [
        "status",
        "sale_id",
        "product_id",
        "parcel",
        "pre_order",
        "attention",
        "ticket_after",
        "placed_after",
        "placed_before",
    ];
    // The parcel export always filters by order status, but has no `status` query parameter. So if that
    // parameter is absent, put the status that the search actually used in the audit entry.
    let value = |name: &str| match call.query.get(name) {
        None if name == "status" => search.filter.status.map(Status::as_str),
        given => given,
    };
    let named = named.into_iter().filter_map(|name| Some((name, value(name)?.to_owned())));
    let filters: Vec<_> = named
        .chain(customer)
        .chain(nobody)
        .chain(number)
        .map(|(name, value)| format!("{name}={value}"))
        .collect();
    let orders = if filters.is_empty() {
        "addresses of all orders".to_owned()
    } else {
        format!("addresses of orders {}", filters.join(" "))
    };
    let mut fields = Fields::default();
    let reason = call.query.get("reason").unwrap_or_default();
    let reason = fields.text("/query/reason", reason, REASON_CHARS_MAX, false);
    fields.finish()?;
    let reason = seal_reason(&call.app.keys, &orders, &reason)?;
    Ok(AddressExport { orders, reason, extra: AddressExportExtra::default() })
}

async fn products(call: Call) -> Result<ApiResponse, Problem> {
    file(call, PRODUCT_COLUMNS.to_vec(), |call, until, after, sheet| {
        let read = call.read_applied(|view| {
            let page = view.products(false, None, Direction::Ascending, after, PAGE_ROWS, |_| true);
            let products = page.items.into_iter().flat_map(|product| {
                let ids = product.extra.variants.clone().into_iter();
                std::iter::once(product).chain(ids.filter_map(|id| view.get::<Product>(id)))
            });
            let products = products.filter(|product| product.row.created.revision <= until);
            let products = products.map(|product| {
                (
                    pool_of(view, PoolId::Product(product.id)),
                    show_product(view, &product, status_of),
                    product,
                )
            });
            (products.collect::<Vec<_>>(), page.next)
        });
        let (products, next) = read.map_err(|problem| cut_off(&problem))?.value;
        for (pool, status, product) in products {
            sheet.line([
                text(&product.id),
                text(&product.name),
                text(&format_price(product.price.amount, product.price.currency.as_str())),
                status.to_string().into(),
                text(&pool.balances.available),
                text(&pool.balances.held),
                text(&pool.balances.sold),
                text(&pool.balances.scrapped),
                text(&product.no_shipping),
                text(&product.waitlist),
                optional(product.description.as_ref()),
                optional(product.image_url.as_ref()),
                text(&rfc3339::format(product.row.created.now)),
                text(&!product.extra.is_final_sale),
                optional(product.extra.ships_from.map(rfc3339::format_date)),
                optional(product.extra.sku.as_ref()),
                optional(product.extra.parent),
                text(&options::write(&product.extra.options)),
                text(&product.extra.is_draft),
                text(&product.extra.is_sale_only),
                optional(product.extra.tax_basis_points),
                optional(product.extra.cancel_until.map(rfc3339::format)),
            ])?;
        }
        Ok(next.filter(|next| next.ticket <= until))
    })
    .await
}

async fn ledger(call: Call) -> Result<ApiResponse, Problem> {
    file(call, LEDGER_COLUMNS.to_vec(), |call, until, after, sheet| {
        let page = call.read_applied(|view| ledger::page_of(view, None, after, PAGE_ROWS));
        let page = page.and_then(|read| read.value).map_err(|problem| cut_off(&problem))?;
        for row in page.items.iter().filter(|row| row.key.revision <= until) {
            sheet.line([
                text(&row.key.revision),
                text(&row.key.offset),
                text(&rfc3339::format(row.stamp.now)),
                text(&pool_text(row.key.pool)),
                stock_account_word(row.movement.from).to_string().into(),
                stock_account_word(row.movement.to).to_string().into(),
                text(&row.movement.quantity),
                row.movement.reason.as_str().into(),
                optional(row.order),
                optional(row.peer.map(pool_text)),
                text(&actor_text(row.actor)),
                optional(row.note.as_ref()),
            ])?;
        }
        Ok(page.next.filter(|next| next.revision <= until))
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_export_yields_to_other_tasks_while_it_scans_empty_pages() {
        let other = tokio::spawn(std::future::ready(()));
        let empty_pages = yielding(stream::repeat(Bytes::new()).take(3));
        assert_eq!(empty_pages.count().await, 3);
        assert!(other.is_finished());
    }
}
