//! The public route that serves pictures.
//!
//! Earlier releases stored pictures with their metadata, so it is removed here as well as on upload.

use std::future::ready;
use std::io;
use std::sync::Arc;

use axum::body::Body;
use bytes::Bytes;
use firstcome_api_types::op;
use firstcome_domain::image::row::SmallImage;
use firstcome_domain::image::sizes::{ImageSizes, Size};
use firstcome_domain::image::{CHUNK_BYTES, Image, ImageChunk, ImageFormat, file_of};
use firstcome_domain::{ImageId, Millis, View as _};
use firstcome_pictures::without_metadata;
use firstcome_storage::query::ReadView;
use futures_util::stream;

use crate::app::App;
use crate::openapi::spec::{Form, Reads, parameter};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with {
        tag: "catalogue",
        // Ignore any token, because an authenticated response would be private and could not be cached.
        permission: Open,
        budget: Image,
    }

    /// Returns a picture. It never changes, so it can be cached indefinitely.
    get_image {
        reads: Reads::Local,
        is_direct: true,
        query: &[parameter(
            "size",
            Form::Words(&["thumbnail", "small", "large"]),
            "A smaller size: about 160, 800 or 1600 pixels. If the picture lacks it, you get the next larger file, which caches keep for an hour at most.",
        )],
    } => get;
}

/// The stored picture file that is chosen for a request: the original or a resized copy.
struct Found {
    /// The id under which the file's chunks are stored.
    id: ImageId,
    format: ImageFormat,
    bytes: u32,
    /// A `Cache-Control` value with a short lifetime, if a better-sized file may later be served at this
    /// URL. Otherwise `None`.
    cache_control: Option<&'static str>,
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let id: ImageId = call.id()?;
    let sizes = [("thumbnail", Size::Thumbnail), ("small", Size::Small), ("large", Size::Large)];
    let size = call.query.word("size", &sizes)?;
    let now = call.app.node.log_time();
    let mut read = call.read(|rows| find(rows, id, size, now)).await?;
    if read.value.is_none() {
        // Wait until this node is up to date and look again, because the picture may have just been
        // uploaded through another node.
        read = call.read_current(|rows| find(rows, id, size, now)).await?;
    }
    let Found { id, format, bytes, cache_control } =
        read.value.ok_or_else(|| Problem::new(Code::NotFound).at(read.revision))?;
    let app = Arc::clone(&call.app);
    let stored_bytes = bytes;
    let measure = || cleaned(&app, id).and_then(|it| it.len().try_into().ok()).unwrap_or(bytes);
    let bytes = app.pictures.length(id, measure);
    let has_metadata = bytes != stored_bytes;
    // Read each part of the picture only when the client is ready for it, so that a slow client never
    // keeps a whole picture in memory.
    let parts = stream::try_unfold(0, move |sent: usize| {
        let next =
            (sent < bytes as usize).then(|| part(&app, (id, has_metadata), sent)).transpose();
        ready(next.map(|part| part.map(|part| (part.clone(), sent + part.len()))))
    });
    let file = ApiResponse::stream(call.route, format.media_type(), Body::from_stream(parts));
    let stream_bytes = Some(bytes);
    let immutable_tag = Some(id.to_string());
    Ok(ApiResponse { stream_bytes, immutable_tag, cache_control, ..file }.at(read.revision))
}

/// Chooses which stored file to serve for picture `id`: the smallest resized copy that is at least
/// the `wanted` size, or the original if there is no such copy or no size is wanted. An uploaded
/// small copy is preferred to a generated one. If the exact size is missing, the result may be
/// cached for only an hour, or a second while resizing is pending. Returns `None` if the picture
/// does not exist.
fn find(rows: &ReadView, id: ImageId, wanted: Option<Size>, now: Millis) -> Option<Found> {
    let Image { format, bytes, .. } = *rows.get::<Image>(id)?;
    let Some(wanted) = wanted else {
        return Some(Found { id, format, bytes, cache_control: None });
    };
    let sizes = rows.get::<ImageSizes>(id);
    let uploaded = rows.get::<SmallImage>(id).and_then(|it| rows.get::<Image>(it.small));
    let uploaded = uploaded.map(|it| (Size::Small, it.id, it.format, it.bytes));
    let made =
        sizes.iter().flat_map(|it| &it.files).map(|it| (it.size, it.id, it.format, it.bytes));
    let best = uploaded.into_iter().chain(made).filter(|it| it.0 >= wanted).min_by_key(|it| it.0);
    let is_pending = sizes.as_ref().is_none_or(|it| it.is_pending(now));
    let cache_control = match best {
        Some((size, ..)) if size == wanted => None,
        _ if is_pending => Some("public, max-age=1"),
        _ => Some("public, max-age=3600"),
    };
    let (id, format, bytes) = best.map_or((id, format, bytes), |it| (it.1, it.2, it.3));
    Some(Found { id, format, bytes, cache_control })
}

/// Returns a picture's bytes from offset `sent`, at most to the end of that stored chunk, through
/// the picture cache. Fails if the picture was removed.
fn part(app: &App, (file, has_metadata): (ImageId, bool), sent: usize) -> io::Result<Bytes> {
    let key = (file, u8::try_from(sent / CHUNK_BYTES).map_err(io::Error::other)?);
    let read = || {
        if has_metadata {
            return Some(cleaned(app, file)?.chunks(CHUNK_BYTES).nth(key.1.into())?.to_vec());
        }
        let chunk = app.node.read(|rows| rows.get::<ImageChunk>(key)).ok()??;
        Some(Arc::unwrap_or_clone(chunk).bytes.0)
    };
    let part = app.pictures.get(key, sent % CHUNK_BYTES, read);
    part.ok_or_else(|| io::Error::other("the picture was removed"))
}

/// Returns an uploaded picture without its metadata. Returns `None` for a resized copy, which has none.
fn cleaned(app: &App, id: ImageId) -> Option<Bytes> {
    let file = app.node.read(|rows| Some(file_of(rows, &*rows.get::<Image>(id)?))).ok()??;
    without_metadata(&file.into())
}
