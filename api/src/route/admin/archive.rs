//! Staff: the order archive.

use firstcome_api_types::ledger::LedgerRowBody;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::payment::PaymentDetailsBody;
use firstcome_api_types::rfc3339;
use firstcome_domain::order::Order;
use firstcome_domain::order_archive::ArchiveFile;
use firstcome_domain::{OrderId, Permission, View as _};
use firstcome_services::order_archive::{read_file, read_order};
use serde::Serialize;
use utoipa::ToSchema;

use crate::limit::budget::Budget;
use crate::openapi::spec::{Form, Spec, Success, parameter, schema_of};
use crate::pipeline::call::{Call, PageRequest};
use crate::problem::{Code, Problem};
use crate::request::paging::ListName;
use crate::response::answer::Answer;
use crate::route::routes::Routes;

const READ: Spec = Spec {
    tag: "staff: records",
    permission: Permission::OrdersRead,
    budget: Budget::Admin,
    ..Spec::GET
};
const LIST: Spec = Spec {
    path: "/v1/admin/archive/files",
    operation: "list_archive_files",
    summary: "Lists the files of the order archive, newest first by default.",
    sortable: true,
    success: Success::List(schema_of::<FileBody>()),
    ..READ
};
const FILE: Spec = Spec {
    path: "/v1/admin/archive/files/{id}",
    names: &[parameter("id", Form::Whole(1, u64::MAX), "Number of the file.")],
    operation: "get_archive_file",
    summary: "Returns the orders and ledger rows in a file, without addresses.",
    permission: Permission::ExportRun,
    success: Success::One(schema_of::<ContentsBody>()),
    codes: &[Code::NotReady],
    ..READ
};
const ORDER: Spec = Spec {
    path: "/v1/admin/archive/orders/{order_id}",
    operation: "get_archived_order",
    summary: "Returns an archived order, without its address.",
    success: Success::One(schema_of::<ArchivedOrderBody>()),
    codes: &[Code::NotReady],
    ..READ
};
const VERIFY: Spec = Spec {
    path: "/v1/cluster/archive-copies",
    operation: "verify_archive_files",
    tag: "cluster",
    summary: "Has every member compare its files of the order archive with their checksums.",
    permission: Permission::ClusterRead,
    success: Success::List(schema_of::<CopiesBody>()),
    ..LIST
};

/// Adds the routes of this file.
pub(crate) fn register(routes: Routes) -> Routes {
    routes.with(&LIST, list).with(&FILE, file).with(&ORDER, order).with(&VERIFY, verify)
}

/// A file of the order archive.
#[derive(Serialize, ToSchema)]
#[schema(as = ArchiveFile)]
struct FileBody {
    /// Always `archive_file`.
    #[schema(example = "archive_file")]
    object: &'static str,
    /// Counts from 1, without gaps.
    number: u64,
    /// SHA-256 of the content before compression.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    checksum: String,
    /// Number of orders in it.
    orders: u64,
    first_placed_at: Option<String>,
    last_placed_at: Option<String>,
    /// Number of ledger rows in it.
    ledger_rows: u64,
    archived_at: String,
    /// The log entry that removed its rows.
    revision: u64,
}

impl FileBody {
    fn of(file: &ArchiveFile) -> Self {
        Self {
            object: "archive_file",
            number: file.id.number,
            checksum: hex::encode(file.id.checksum),
            orders: file.orders,
            first_placed_at: file.placed.map(|(first, _)| rfc3339::format(first)),
            last_placed_at: file.placed.map(|(_, last)| rfc3339::format(last)),
            ledger_rows: file.movements,
            archived_at: rfc3339::format(file.stamp.now),
            revision: file.stamp.revision.get(),
        }
    }
}

async fn list(call: Call) -> Result<Answer, Problem> {
    let PageRequest { list, direction, after, limit } =
        call.page_of(ListName::new("archive files"), &[])?;
    let read = call.read(|rows| rows.archive_files(direction, after, limit)).await?;
    let items: Vec<_> = read.value.items.iter().map(|file| FileBody::of(file)).collect();
    call.page(&list, &items, read.value.next.as_ref(), read.revision)
}

/// What a file of the order archive holds.
#[derive(Serialize, ToSchema)]
#[schema(as = ArchiveContents)]
struct ContentsBody {
    /// Always `archive_contents`.
    #[schema(example = "archive_contents")]
    object: &'static str,
    file: FileBody,
    orders: Vec<OrderBody>,
    ledger: Vec<LedgerRowBody>,
}

async fn file(call: Call) -> Result<Answer, Problem> {
    let number: u64 = call.id()?;
    let read = call.read(|rows| rows.get::<ArchiveFile>(number)).await?;
    let unknown = || Problem::new(Code::NotFound).detail("The order archive has no such file.");
    let file = read.value.ok_or_else(|| unknown().at(read.revision))?;
    let contents = read_file(&call.app.node, file.id).await?;
    let ledger = contents.journal.iter().flat_map(|row| row.ledger());
    let body = ContentsBody {
        object: "archive_contents",
        file: FileBody::of(&file),
        orders: contents.orders.iter().map(|order| OrderBody::of(order)).collect(),
        ledger: ledger.map(|row| LedgerRowBody::of(&row)).collect(),
    };
    call.shown(&body, read.revision)
}

/// An order as it was archived.
#[derive(Serialize, ToSchema)]
#[schema(as = ArchivedOrder)]
struct ArchivedOrderBody {
    /// Always `archived_order`.
    #[schema(example = "archived_order")]
    object: &'static str,
    /// Number of the file that has it.
    file: u64,
    order: OrderBody,
    /// With the provider's names for the money; `null` without `payments:read`.
    payment: Option<PaymentDetailsBody>,
}

async fn order(call: Call) -> Result<Answer, Problem> {
    let id: OrderId = call.id()?;
    let live = call.read(|rows| rows.get::<Order>(id)).await?;
    let Some((order, file)) = read_order(&call.app.node, id).await? else {
        let detail = if live.value.is_some() {
            "This order is not archived."
        } else {
            "There is no such order."
        };
        return Err(Problem::new(Code::NotFound).detail(detail).at(live.revision));
    };
    let payment =
        call.caller()?.may(Permission::PaymentsRead).then(|| PaymentDetailsBody::of(&order));
    let body =
        ArchivedOrderBody { object: "archived_order", file, order: OrderBody::of(&order), payment };
    call.shown(&body, live.revision)
}

/// The members by the state of their copy of a file.
#[derive(Serialize, ToSchema)]
#[schema(as = ArchiveCopies)]
struct CopiesBody {
    /// Always `archive_copies`.
    #[schema(example = "archive_copies")]
    object: &'static str,
    /// Number of the file.
    file: u64,
    /// Its checksum matches there.
    intact: Vec<String>,
    /// It is absent or damaged there. These members now fetch it from the others.
    missing: Vec<String>,
    /// They did not answer.
    unreachable: Vec<String>,
}

async fn verify(call: Call) -> Result<Answer, Problem> {
    let PageRequest { list, direction, after, limit } =
        call.page_of(ListName::new("archive copies"), &[])?;
    let read = call.read(|rows| rows.archive_files(direction, after, limit)).await?;
    let ids: Vec<_> = read.value.items.iter().map(|file| file.id).collect();
    let members = call.app.node.check_archive_files(&ids).await;
    let that_said = |place: usize, said: Option<&bool>| {
        let members = members
            .iter()
            .filter(|(_, intact)| intact.as_ref().and_then(|all| all.get(place)) == said);
        members.map(|(name, _)| name.clone()).collect()
    };
    let items = ids.iter().enumerate().map(|(place, id)| CopiesBody {
        object: "archive_copies",
        file: id.number,
        intact: that_said(place, Some(&true)),
        missing: that_said(place, Some(&false)),
        unreachable: that_said(place, None),
    });
    call.page(&list, &items.collect::<Vec<_>>(), read.value.next.as_ref(), read.revision)
}
