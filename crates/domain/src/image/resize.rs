//! The steps in which the leader adds resized copies of a picture.
//!
//! The leader records each attempt before it decodes anything. So a picture that crashes the decoding
//! process does so twice at most, and is then served without resizing.

use super::command::{ImageChunkPut, ImageResize, ResizeStep};
use super::row::{Image, ImageChunk, ImageUpload};
use super::rules::is_complete;
use super::sizes::{ATTEMPTS_MAX, ImageSizes, RETRY_AFTER_MS};
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;

impl Rule for ImageResize {
    const SINCE: Level = Feature::PictureSizes.level();

    fn needs(&self) -> Needs {
        Needs::Node
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let image = self.id;
        let now = draft.now();
        let picture = draft.get::<Image>(image).ok_or(Refusal::NotFound(Kind::Image))?;
        let row = draft.get::<ImageSizes>(image);
        let begun = row.as_deref().filter(|it| it.retry_at.is_some());
        match (&self.step, begun) {
            (ResizeStep::Begin, _) => {
                let may_begin =
                    row.as_ref().is_none_or(|it| it.may_retry(&picture, draft.level(), now));
                field::require(may_begin, "/id", "invalid")?;
                for file in row.iter().flat_map(|it| &it.files) {
                    file.chunks().for_each(|number| draft.delete::<ImageChunk>((file.id, number)));
                }
                let attempts = row.map_or(1, |it| it.attempts.saturating_add(1));
                let retry_at = Some(now.plus(RETRY_AFTER_MS));
                draft.put(ImageSizes { image, attempts, retry_at, files: Vec::new() });
            }
            // Ignore a chunk or a result that arrives while no resize attempt is running. Storing a late
            // chunk would open a new upload that never finishes. Cleaning up that upload would then
            // delete the chunks of a finished resized copy.
            (ResizeStep::Chunk(_) | ResizeStep::Finish(_), None) => {}
            (ResizeStep::Chunk(chunk), Some(_)) => {
                ImageChunkPut { chunk: chunk.clone() }.decide(draft, actor)?;
            }
            (ResizeStep::Finish(files), Some(begun)) => {
                field::require(files.is_sorted_by(|a, b| a.size < b.size), "/step", "invalid")?;
                for file in files {
                    let upload = draft.get::<ImageUpload>(file.id);
                    if !upload.is_some_and(|it| is_complete(&it, file.bytes)) {
                        return Err(Refusal::ImageIncomplete);
                    }
                }
                for file in files {
                    draft.delete::<ImageUpload>(file.id);
                }
                // Using up the attempts tells these files from those that must be made again.
                let is_final = !files.is_empty() && draft.has(Feature::OrdinaryJpegs);
                let attempts = if is_final { ATTEMPTS_MAX } else { begun.attempts };
                draft.put(ImageSizes { image, attempts, retry_at: None, files: files.clone() });
            }
        }
        Ok(Done::Accepted)
    }
}
