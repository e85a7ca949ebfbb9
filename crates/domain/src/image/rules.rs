//! Adding and removing pictures.

use super::command::ImageShrink;
use super::command::{ImageAdd, ImageChunkPut, ImageRemove};
use super::row::{CHUNK_BYTES, IMAGE_BYTES_MAX, Image, ImageChunk, ImageUpload, ProductsByImage};
use super::row::{ImagesBySmall, SmallImage, chunk_numbers};
use super::sizes::ImageSizes;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::{ImageId, ProductId};
use crate::kernel::value::Millis;
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::view::{RowSource, View as _};

/// How long an upload waits for its next chunk: 10 minutes, far longer than any request.
const UPLOAD_LIFE_MS: i64 = 10 * 60 * 1000;
/// How many unfinished uploads one cleanup run (`Tick`) checks for expiry. Each run starts at the first
/// upload. Later ones are still reached, because uploads are few and the first ones eventually finish or
/// expire.
const UPLOADS_EXAMINED_MAX: usize = 64;
const CHUNKS_MAX: usize = IMAGE_BYTES_MAX.div_ceil(CHUNK_BYTES);

impl Rule for ImageChunkPut {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ProductsWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let ImageChunk { image, number, ref bytes } = self.chunk;
        let fits = (1..=CHUNK_BYTES).contains(&bytes.0.len()) && usize::from(number) < CHUNKS_MAX;
        field::require(fits, "/chunk", "out_of_range")?;
        if draft.get::<Image>(image).is_some() {
            return Ok(Done::Accepted);
        }
        let upload = draft.get::<ImageUpload>(image);
        let mut chunks = upload.map_or_default(|upload| upload.chunks.clone());
        if let Err(place) = chunks.binary_search_by_key(&number, |(number, _)| *number) {
            chunks.insert(place, (number, u32::try_from(bytes.0.len()).unwrap_or(u32::MAX)));
            draft.put(self.chunk.clone());
        }
        let expires_at = draft.now().plus(UPLOAD_LIFE_MS);
        draft.put(ImageUpload { image, chunks, expires_at });
        Ok(Done::Accepted)
    }
}

impl Rule for ImageAdd {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ProductsWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let Self { id, format, bytes, width, height } = *self;
        let fits = usize::try_from(bytes).is_ok_and(|bytes| (1..=IMAGE_BYTES_MAX).contains(&bytes));
        field::require(fits, "/bytes", "out_of_range")?;
        if let Some(image) = draft.get::<Image>(id) {
            return Ok(Done::Image(*image));
        }
        let image = Image { id, format, bytes, width, height, created: draft.stamp() };
        if !draft.get::<ImageUpload>(id).is_some_and(|upload| is_complete(&upload, bytes)) {
            return Err(Refusal::ImageIncomplete);
        }
        draft.delete::<ImageUpload>(id);
        draft.put(image);
        Ok(Done::Image(image))
    }
}

/// Adds a small version to a picture. An existing one is never replaced, because caches keep it forever.
impl Rule for ImageShrink {
    const SINCE: Level = Feature::SmallPictures.level();

    fn needs(&self) -> Needs {
        self.small.needs()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let full = draft.get::<Image>(self.id).ok_or(Refusal::NotFound(Kind::Image))?;
        field::require(self.small.bytes < full.bytes, "/query/small_of", "not_smaller")?;
        if let Some(known) =
            draft.get::<SmallImage>(self.id).and_then(|it| draft.get::<Image>(it.small))
        {
            return Ok(Done::Image(*known));
        }
        let done = self.small.decide(draft, actor)?;
        draft.put(SmallImage { image: self.id, small: self.small.id });
        Ok(done)
    }
}

impl Rule for ImageRemove {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ProductsWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let image = *draft.get::<Image>(self.id).ok_or(Refusal::NotFound(Kind::Image))?;
        // `draft.base()` lacks the writes of the timers that ran just before this command. That is safe
        // here, because timers never change where a picture is used.
        if is_in_use(draft.base(), self.id) {
            return Err(Refusal::ImageInUse { product: shown_by(draft.base(), self.id) });
        }
        delete(draft, &image);
        if let Some(small) =
            draft.get::<SmallImage>(self.id).and_then(|it| draft.get::<Image>(it.small))
        {
            draft.delete::<SmallImage>(self.id);
            if full_sizes(draft.base(), small.id) == 1 && !is_shown(draft.base(), small.id) {
                delete(draft, &small);
            }
        }
        Ok(Done::Image(image))
    }
}

fn delete(draft: &mut Draft<'_>, image: &Image) {
    for number in image.chunks() {
        draft.delete::<ImageChunk>((image.id, number));
    }
    delete_sizes(draft, image.id);
    draft.delete::<Image>(image.id);
}

/// Deletes the resized copies of a picture, with their chunks. Does nothing without
/// `Feature::PictureSizes`.
fn delete_sizes(draft: &mut Draft<'_>, image: ImageId) {
    if !draft.has(Feature::PictureSizes) {
        return;
    }
    let Some(row) = draft.get::<ImageSizes>(image) else { return };
    for file in &row.files {
        for number in file.chunks() {
            draft.delete::<ImageChunk>((file.id, number));
        }
    }
    draft.delete::<ImageSizes>(image);
}

/// Joins a picture's stored chunks into the file that was uploaded. A missing chunk is skipped
/// without an error.
pub fn file_of(view: &dyn RowSource, image: &Image) -> Vec<u8> {
    let mut file = Vec::new();
    for chunk in image.chunks().filter_map(|number| view.get::<ImageChunk>((image.id, number))) {
        file.extend_from_slice(&chunk.bytes.0);
    }
    file
}

/// Counts the pictures that use this one as their thumbnail, and stops counting at two.
pub fn full_sizes(view: &dyn RowSource, id: ImageId) -> usize {
    view.scan::<ImagesBySmall>((id, ImageId::new(0)), (id, ImageId::new(u128::MAX)), 2).len()
}

/// Returns whether the upload has exactly the chunks of a file that is `bytes` long, and their
/// sizes add up to that length.
pub(super) fn is_complete(upload: &ImageUpload, bytes: u32) -> bool {
    let stored = upload.chunks.iter().fold(0_u32, |sum, (_, bytes)| sum.saturating_add(*bytes));
    stored == bytes && upload.chunks.iter().map(|(number, _)| *number).eq(chunk_numbers(bytes))
}

/// Returns whether the picture is used by a product, as the shop's logo or cover, or as another
/// picture's thumbnail.
pub fn is_in_use(view: &dyn RowSource, id: ImageId) -> bool {
    is_shown(view, id) || full_sizes(view, id) > 0
}

fn is_shown(view: &dyn RowSource, id: ImageId) -> bool {
    let profile = &view.shop().profile;
    [profile.logo, profile.look.cover].contains(&Some(id)) || shown_by(view, id).is_some()
}

fn shown_by(view: &dyn RowSource, id: ImageId) -> Option<ProductId> {
    let first = (id, ProductId::new(0));
    let last = (id, ProductId::new(u128::MAX));
    view.scan::<ProductsByImage>(first, last, 1).pop().map(|(_, product)| product)
}

/// Returns an unfinished picture upload that has expired by `now`, if there is one among the first
/// `UPLOADS_EXAMINED_MAX`.
pub(crate) fn abandoned(view: &dyn RowSource, now: Millis) -> Option<ImageUpload> {
    let uploads = view.rows::<ImageUpload>(ImageId::new(0), UPLOADS_EXAMINED_MAX);
    uploads.iter().find(|upload| upload.expires_at <= now).map(|upload| (**upload).clone())
}

/// Deletes one expired, unfinished upload with its chunks, if that makes at most `room` rows.
/// Returns how many rows it deleted.
pub(crate) fn drop_abandoned(draft: &mut Draft<'_>, room: usize) -> usize {
    let upload = abandoned(draft.base(), draft.now()).filter(|upload| upload.chunks.len() < room);
    let Some(ImageUpload { image, chunks, .. }) = upload else { return 0 };
    for (number, _) in &chunks {
        draft.delete::<ImageChunk>((image, *number));
    }
    draft.delete::<ImageUpload>(image);
    chunks.len().saturating_add(1)
}
