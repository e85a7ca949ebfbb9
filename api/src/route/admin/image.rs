//! Staff: uploading, listing and removing pictures.

use std::time::Duration;

use firstcome_api_types::image::{self, ImageBody, ListedImageBody};
use firstcome_api_types::op;
use firstcome_domain::command::ImageShrink;
use firstcome_domain::command::{ImageChunkPut, ImageRemove};
use firstcome_domain::image::full_sizes;
use firstcome_domain::image::{
    CHUNK_BYTES, ChunkBytes, IMAGE_BYTES_MAX, Image, ImageChunk, is_in_use,
};
use firstcome_domain::kernel::key::Key;
use firstcome_domain::{Action, Done, ImageId, Outcome, View};
use firstcome_pictures::without_metadata;
use firstcome_storage::query::ReadView;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use sha2::{Digest as _, Sha256};
use tokio::time::Instant;

use crate::openapi::spec::{Form, IfMatch, parameter};
use crate::pipeline::call::{Call, PageRequest, unexpected};
use crate::problem::{Code, Problem};
use crate::request::paging::ListName;
use crate::request::picture;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

/// The maximum number of chunks of one image upload that are proposed to Raft concurrently.
const AT_ONCE: usize = 4;
/// How long a picture upload waits for a new Raft leader.
const PATIENCE: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(100);

routes! {
    with {
        tag: "staff: products", permission: ProductsWrite, budget: Admin, if_match: IfMatch::Unused,
    }

    /// Stores a picture, without the coordinates of where it was taken. The same file gets the same
    /// ID, and is stored once.
    upload_image {
        body_bytes_max: IMAGE_BYTES_MAX,
        // On a slow connection, receiving the uploaded picture may by itself take a minute.
        time_max: Duration::from_secs(90),
        query: &[parameter(
            "small_of",
            Form::Id("image"),
            "Makes it the small size of this picture, in place of the one that the shop makes. The first such upload stays. It is not listed.",
        )],
        codes: &[NotReady, NotFound],
    } => upload;

    /// Lists pictures, newest first by default.
    list_images { sortable: true } => list;

    /// Removes a picture that no product uses and that is not the shop's logo or cover picture.
    remove_image { codes: &[ImageInUse] } => remove;
}

async fn upload(mut call: Call) -> Result<ApiResponse, Problem> {
    picture::recognise(&call.body)?;
    let damaged = || Problem::new(Code::UnsupportedMediaType).detail(picture::DAMAGED);
    call.body = without_metadata(&call.body).ok_or_else(damaged)?;
    let add = picture::recognise(&call.body)?;
    let full: Option<ImageId> = call.query.typed("small_of", "the id of a picture")?;
    // The picture is stored by one command per chunk and a final one that registers it. Only the final
    // command may use the idempotency key, so set the key aside until then. The hash that identifies
    // retries of this request covers the uploaded file.
    let key = call.key.take();
    call.fingerprint.get_or_init(|| {
        let full = full.map_or_default(|id| id.to_string());
        Sha256::new_with_prefix(Key::of(&add.id).as_slice()).chain_update(full).finalize().into()
    });
    if call.read_current(|rows| rows.get::<Image>(add.id)).await?.value.is_none() {
        // A picture exists only once the final command has registered it. So if the outcome of storing a
        // chunk is unknown, the upload still had no effect, and the client gets `overloaded` instead.
        put_chunks(&call, add.id).await.map_err(|problem| match problem.code() {
            Code::OutcomeUnknown => Problem::new(Code::Overloaded),
            _ => problem,
        })?;
    }
    call.key = key;
    let shrink = |id| Action::ImageShrink(ImageShrink { id, small: add });
    let reply = call.propose(full.map_or(Action::ImageAdd(add), shrink)).await?;
    let Outcome::Done(Done::Image(added)) = &reply.outcome else { return Err(unexpected(&reply)) };
    Ok(call.wrote(&ImageBody::of(added), &reply)?.located(image::path(added.id)))
}

async fn put_chunks(call: &Call, image: ImageId) -> Result<(), Problem> {
    let chunks = (0..=u8::MAX).zip(call.body.chunks(CHUNK_BYTES));
    let puts: Vec<_> =
        chunks.map(|(number, bytes)| put_chunk(call, image, number, bytes)).collect();
    stream::iter(puts).buffer_unordered(AT_ONCE).try_collect().await
}

/// Replicates chunk `number` of an uploaded picture. Retries for up to five seconds on overload or
/// an unknown outcome, as during a change of leader.
async fn put_chunk(call: &Call, image: ImageId, number: u8, bytes: &[u8]) -> Result<(), Problem> {
    let _turn = call.app.budgets.propose_chunk().await;
    let deadline = Instant::now() + PATIENCE;
    loop {
        let chunk = ImageChunk { image, number, bytes: ChunkBytes(bytes.to_vec()) };
        let Err(problem) = call.propose(Action::ImageChunkPut(ImageChunkPut { chunk })).await
        else {
            return Ok(());
        };
        let may_pass = matches!(problem.code(), Code::Overloaded | Code::OutcomeUnknown);
        if !may_pass || Instant::now() >= deadline {
            return Err(problem);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let PageRequest { list, direction, after, limit } =
        call.page_of(ListName::new("images"), &[])?;
    let page = |rows: &ReadView| {
        let page = rows.images(direction, after, limit);
        let listed = page.items.iter().filter(|it| full_sizes(rows, it.id) == 0);
        let listed = listed.map(|image| ListedImageBody {
            image: ImageBody::of(image),
            in_use: is_in_use(rows, image.id),
        });
        (listed.collect::<Vec<_>>(), page.next)
    };
    let read = call.read(page).await?;
    let (items, next) = read.value;
    call.page(&list, &items, next.as_ref(), read.revision)
}

async fn remove(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let reply = call.propose(Action::ImageRemove(ImageRemove { id })).await?;
    call.wrote(&(), &reply)
}
