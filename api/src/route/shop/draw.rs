//! Public routes for a sale that opens with a random draw: the draw, its Merkle leaves (entry hashes),
//! and the progress of the sale's waitlists.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use axum::body::Body;
use bytes::Bytes;
use firstcome_api_types::brief::SaleBrief;
use firstcome_api_types::draw::{DrawBody, LeafBody, WaitlistBody, WaitlistsBody};
use firstcome_api_types::op;
use firstcome_api_types::sale::{SaleContext, phase, stock};
use firstcome_api_types::words::phase_word;
use firstcome_domain::draw::{Draw, DrawLeaf, Randomness};
use firstcome_domain::field;
use firstcome_domain::sale::Sale;
use firstcome_domain::{SaleId, View as _};
use firstcome_secrets::fairness::Statement;
use firstcome_storage::query::ReadView;
use futures_util::{StreamExt as _, stream};

use super::catalogue::{READ, is_staff, is_visible, missing};
use crate::app::App;
use crate::limit::budget::Holder;
use crate::openapi::spec::{Form, Parameter, Spec, parameter};
use crate::pipeline::call::{Call, Read};
use crate::pipeline::request_state;
use crate::problem::{Code, Problem};
use crate::request::fields;
use crate::request::paging::ListName;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

/// The maximum number of a draw's entry hashes (Merkle leaves) per page, or per chunk of the downloaded
/// file. Such a chunk is about as large as one chunk of a stored picture.
const LEAVES_MAX: u32 = 1_000;
/// The length of one line in the download: a Merkle leaf hash in hex, and a line feed.
const LINE_BYTES: u32 = 65;
const TEXT: &str = "text/plain";

pub(super) const LIMIT: Parameter =
    parameter("limit", Form::Whole(1, 1_000), "Maximum number of rows; default 1000.");

pub(super) const DRAW: Spec = Spec { tag: "waitlists", codes: &[Code::VariantRequired], ..READ };

routes! {
    with { ..DRAW }

    /// Returns the draw of a sale or of one variant: its state, Merkle root, randomness and signature.
    /// Once drawn, it never changes.
    get_draw { is_polled: true, is_direct: true } => draw;

    /// Lists the Merkle leaves (entry hashes) of a draw, oldest first.
    list_draw_leaves { query: &[LIMIT] } => leaves;

    /// Returns all Merkle leaves (entry hashes) of a draw as one file, one per line in hex, oldest
    /// first. Once the list of entries is frozen, the file never changes.
    download_draw_leaves => file;

    /// Returns the progress of a sale's waitlists, which is the same for every buyer. Given the ID of
    /// one variant's sale, it returns the progress of the parent sale with all its variants.
    get_line { is_polled: true, is_direct: true, codes: &[] } => line;
}

/// Runs `read` on the sale in the path, if the caller may see that sale.
pub(super) async fn read_sale<R>(
    call: &Call,
    read: impl FnOnce(&ReadView, Arc<Sale>) -> Result<R, Problem>,
) -> Result<Read<R>, Problem> {
    let id: SaleId = call.id()?;
    let found = call.read(|view| read(view, visible_sale(view, id, is_staff(call))?));
    let Read { value, revision } = found.await?;
    Ok(Read { value: value.map_err(|problem| problem.at(revision))?, revision })
}

/// Reads a sale, or fails with 404 if it does not exist or the caller may not see it. Buyers cannot see
/// the sale of an unpublished product, unless a draw with at least one entry has taken place for the
/// sale or any of its variants.
fn visible_sale(view: &ReadView, id: SaleId, staff: bool) -> Result<Arc<Sale>, Problem> {
    let took_place =
        |id| view.get::<Draw>(id).is_some_and(|it| it.root.is_some() && it.entries > 0);
    let is_shown = |sale: &Arc<Sale>| {
        is_visible(view, sale, staff)
            || view
                .get::<Sale>(sale.whole())
                .is_some_and(|whole| whole.sales_with_stock().any(took_place))
    };
    view.get::<Sale>(id).filter(is_shown).ok_or_else(|| missing("sale"))
}

pub(super) fn draw_of(view: &ReadView, sale: &Sale) -> Result<Arc<Draw>, Problem> {
    if sale.is_parent() && sale.extra.admission.draw.is_some() {
        let detail = "Each variant has its own draw: name the sale of one.";
        return Err(Problem::new(Code::VariantRequired).detail(detail));
    }
    let none = || Problem::new(Code::NotFound).detail("This sale has no draw.");
    view.get::<Draw>(sale.id).ok_or_else(none)
}

/// Builds the statement that the cluster signs about a draw: its number of entries, their Merkle
/// root, and the source of randomness. Returns `None` if the sale has no draw or the entry list is
/// not frozen yet.
fn statement(sale: &Sale, draw: &Draw) -> Option<Statement> {
    let plan = sale.extra.admission.draw.as_ref()?;
    let (round, commitment) = match &plan.randomness {
        Randomness::Beacon(chain) => (chain.round_for(sale.opens_at), [0; 32]),
        Randomness::Local { commitment } => (0, *commitment),
    };
    Some(Statement::Root {
        sale: sale.id,
        entries: draw.entries,
        root: draw.root?,
        round,
        commitment,
    })
}

/// Returns a sale's draw with its signature. Every waiting buyer's browser fetches it when the sale
/// opens, so concurrent requests share one response.
async fn draw(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let staff = is_staff(&call);
    call.read_shared(|view, _| {
        let sale = visible_sale(view, id, staff)?;
        let draw = draw_of(view, &sale)?;
        let keyring = call.ring()?;
        let keys = &keyring.own.fairness;
        let signature = statement(&sale, &draw).map(|statement| keys.sign(&statement));
        let shown = DrawBody::of(&sale, &draw, keys.public_key(), signature.as_deref());
        let immutable_tag = draw.randomness.and(draw.root).map(hex::encode);
        Ok(ApiResponse { immutable_tag, ..call.typed(shown)? })
    })
    .await
}

/// Reads the Merkle leaves (entry hashes) of a sale's draw at `indexes`. The range must not exceed
/// the draw's number of entries.
fn rows(view: &ReadView, sale: SaleId, indexes: Range<u32>) -> Vec<Arc<DrawLeaf>> {
    view.rows::<DrawLeaf>((sale, indexes.start), indexes.len())
}

/// Parses `limit` and `cursor` for a list that is paged by index. Returns the list's name for
/// signing cursors, and the requested range of indexes.
pub(super) fn page_of(call: &Call, list: &str) -> Result<(ListName, Range<u32>), Problem> {
    let limit = call.query.typed("limit", "a number from 1 to 1000")?.unwrap_or(LEAVES_MAX);
    fields::require(field::check().range("/query/limit", limit, 1..=LEAVES_MAX))?;
    let list = ListName::new(list).filter("sale", Some(&call.path_id));
    let first: Option<u64> = list.after(&call.app.keys, call.query.get("cursor"))?;
    let first = u32::try_from(first.unwrap_or(0)).unwrap_or(u32::MAX);
    Ok((list, first..first.saturating_add(limit)))
}

/// Lists one page of a draw's entry hashes (Merkle leaves). Even when the list of entries is final, a
/// page is cached only briefly, because its next-page cursor expires together with the key that signed
/// it.
async fn leaves(call: Call) -> Result<ApiResponse, Problem> {
    let (list, wanted) = page_of(&call, "draw leaves")?;
    let read = read_sale(&call, |view, sale| {
        let entries = draw_of(view, &sale)?.entries;
        let end = wanted.end.min(entries);
        Ok((rows(view, sale.id, wanted.start..end), (end < entries).then_some(u64::from(end))))
    });
    let read = read.await?;
    let (rows, next) = read.value;
    let items: Vec<_> = rows.iter().map(|row| LeafBody::of(row)).collect();
    call.page(&list, &items, next.as_ref(), read.revision)
}

/// Streams the hashes of a draw's entries as text, one per line, for the entries that exist at the time
/// of the request. A stored hash never changes, so each chunk is read separately and no storage snapshot
/// stays open.
async fn file(call: Call) -> Result<ApiResponse, Problem> {
    let read = read_sale(&call, |view, sale| draw_of(view, &sale)).await?;
    let Draw { sale, entries, root, .. } = *read.value;
    let app = Arc::clone(&call.app);
    let place = call.app.streams.enter(call.caller, call.address)?;
    let holder = request_state::holder(call.caller);
    let chunks = stream::iter(0..entries.div_ceil(LEAVES_MAX)).then(move |number| {
        // Move the stream's slot into the closure, so that it is held until the stream is dropped.
        let _ = &place;
        let first = number * LEAVES_MAX;
        chunk(Arc::clone(&app), holder, sale, first..first.saturating_add(LEAVES_MAX).min(entries))
    });
    let file = ApiResponse::stream(call.route, TEXT, Body::from_stream(chunks));
    let stream_bytes = entries.checked_mul(LINE_BYTES);
    let immutable_tag = root.map(hex::encode);
    Ok(ApiResponse { stream_bytes, immutable_tag, ..file }.tagged(entries.into()).at(read.revision))
}

/// Returns the hashes of the draw's entries at `indexes`, as lines of hex. First waits until the node's
/// memory limit for unsent downloads has room for them. Fails if the node has stopped or is overloaded.
async fn chunk(
    app: Arc<App>,
    holder: Holder,
    sale: SaleId,
    indexes: Range<u32>,
) -> io::Result<Bytes> {
    // Yield, so that a fast client cannot starve buyers on this thread.
    tokio::task::yield_now().await;
    let bytes = indexes.len() * LINE_BYTES as usize;
    let read = || {
        let rows = app.node.read(|view| rows(view, sale, indexes)).ok()?;
        let mut text = Vec::with_capacity(bytes);
        for row in rows {
            let mut line = [b'\n'; LINE_BYTES as usize];
            hex::encode_to_slice(row.leaf, line.first_chunk_mut::<64>()?).ok()?;
            text.extend_from_slice(&line);
        }
        Some(Bytes::from(text))
    };
    let chunk = app.budgets.unsent_part(bytes, holder, read).await;
    chunk.ok_or_else(|| io::Error::other("the node has stopped, or is overloaded"))
}

async fn line(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let staff = is_staff(&call);
    call.read_shared(|view, time| {
        let sale = visible_sale(view, id, staff)?;
        let show = |id: SaleId| {
            let own = view.get::<Sale>(id)?;
            let draw = view.get::<Draw>(id);
            // Read the sale as staff would, because `visible_sale` has already checked that the caller
            // may see it.
            SaleContext::read(view, &own, time.for_sale(&own), true, |context| WaitlistBody {
                sale_id: id.to_string(),
                draw: draw.as_ref().map(|draw| draw.state().as_str().into()),
                entries: draw.as_ref().map_or(0, |draw| draw.entries),
                cursor: draw.as_ref().map_or(0, |draw| draw.cursor),
                waiting: context.pool.waiting,
                stock: stock(&SaleContext { staff, ..*context }),
            })
        };
        let whole = view.get::<Sale>(sale.whole()).ok_or_else(|| missing("sale"))?;
        let now = time.for_sale(&whole);
        let state =
            SaleContext::read(view, &whole, now, true, |it| phase(&SaleContext { staff, ..*it }));
        let line = WaitlistsBody {
            object: "line".into(),
            sale_id: whole.id.to_string(),
            state: phase_word(state.ok_or_else(|| missing("sale"))?),
            admit_per_second: whole.extra.admission.per_second,
            lines: whole.sales_with_stock().filter_map(show).collect(),
            brief: SaleBrief::read(view, &whole, now).ok_or_else(|| missing("sale"))?,
        };
        let crowd = line.waiting();
        Ok(call.typed(line)?.polled(whole.opens_at, crowd))
    })
    .await
}
