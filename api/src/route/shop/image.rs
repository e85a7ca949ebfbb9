//! Pictures, for anyone.

use std::io;
use std::sync::Arc;

use axum::body::Body;
use bytes::Bytes;
use firstcome_api_types::op;
use firstcome_domain::image::row::SmallImage;
use firstcome_domain::image::{Image, ImageChunk};
use firstcome_domain::{ImageId, View as _};
use firstcome_storage::query::ReadView;
use futures_util::{StreamExt as _, stream};

use crate::app::App;
use crate::openapi::spec::{Form, Reads, parameter};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with {
        tag: "catalogue",
        // A token would make the response private.
        permission: Open,
        budget: Image,
    }

    /// Returns a picture. It never changes, so caches may keep it for good.
    get_image {
        reads: Reads::Local,
        is_direct: true,
        query: &[parameter(
            "size",
            Form::Words(&["small"]),
            "`small`: its small size, or else the picture itself, which caches then keep for an hour.",
        )],
    } => get;
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let id: ImageId = call.id()?;
    let wants_small = call.query.word("size", &[("small", ())])?.is_some();
    let find = |rows: &ReadView| {
        let small = wants_small.then(|| rows.get::<SmallImage>(id)).flatten();
        rows.get::<Image>(small.map_or(id, |it| it.small))
    };
    let mut read = call.read(find).await?;
    if read.value.is_none() {
        // It may have just been uploaded through another node.
        read = call.read_current(find).await?;
    }
    let image = read.value.ok_or_else(|| Problem::new(Code::NotFound).at(read.revision))?;
    // Not immutable: a small version of the picture may still be added.
    let cache_control = (wants_small && image.id == id).then_some("public, max-age=3600");
    let id = image.id;
    let app = Arc::clone(&call.app);
    let chunks = stream::iter(image.chunks()).then(move |at| chunk(Arc::clone(&app), id, at));
    let file =
        ApiResponse::stream(call.route, image.format.media_type(), Body::from_stream(chunks));
    let (stream_bytes, immutable_tag) = (Some(image.bytes), Some(id.to_string()));
    Ok(ApiResponse { stream_bytes, immutable_tag, cache_control, ..file }.at(read.revision))
}

/// Reads a chunk when the client is ready for it, so that a slow client never holds a whole picture.
async fn chunk(app: Arc<App>, image: ImageId, number: u8) -> io::Result<Bytes> {
    let read = || {
        let chunk = app.node.read(|rows| rows.get::<ImageChunk>((image, number))).ok()??;
        Some(Bytes::from(Arc::unwrap_or_clone(chunk).bytes.0))
    };
    let chunk = app.budgets.unsent_chunk(|| app.pictures.get((image, number), read)).await;
    chunk.ok_or_else(|| io::Error::other("the picture was removed, or the node is overloaded"))
}
