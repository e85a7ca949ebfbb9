//! The resized copies that the leader makes of a picture. A copy is stored in chunks like a picture, but
//! has no `Image` row: it is not listed, and is removed with its picture.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::row::{Image, ImageFormat, chunk_numbers};
use crate::kernel::feature::Feature;
use crate::kernel::id::ImageId;
use crate::kernel::row::{Row, TableId};
use crate::kernel::value::Millis;
use crate::kernel::version::{Level, Versioned};

/// The most attempts to resize a picture. A second attempt is allowed in case the leader crashed during
/// the first for an unrelated reason.
pub(super) const ATTEMPTS_MAX: u8 = 2;
/// Release 0.5.0 did not resize pictures with more pixels than this.
const LEVEL_5_PIXELS_MAX: u64 = 32_000_000;
/// The time between two attempts: 3 minutes, enough for a node that crashed to be back.
pub const RETRY_AFTER_MS: i64 = 3 * 60 * 1000;

/// The size of a picture's resized copy. The variants go from the smallest to the largest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Size {
    /// For the strip of thumbnails below a gallery, and for table rows.
    Thumbnail,
    /// For phones, product lists and mails.
    Small,
    /// For a product's page on a large screen.
    Large,
}

/// The file of one resized copy of a picture.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SizeFile {
    /// Which of the picture's sizes this copy has.
    pub size: Size,
    /// The id under which this copy's chunks are stored: a hash of the file and of the original
    /// picture's id.
    pub id: ImageId,
    /// Its format.
    pub format: ImageFormat,
    /// The length of the file, in bytes.
    pub bytes: u32,
    /// In pixels, after the picture was turned upright.
    pub width: u32,
    /// In pixels, after the picture was turned upright.
    pub height: u32,
}

/// The resized copies of one picture. The row exists from the first attempt to make them.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ImageSizes {
    /// The picture.
    pub image: ImageId,
    /// How many attempts have begun.
    pub attempts: u8,
    /// The time from which the running resize attempt counts as failed and may be retried; `None` once
    /// an attempt has finished.
    pub retry_at: Option<Millis>,
    /// The resized copies, the smallest first. A size is omitted if the next larger file is already
    /// small enough.
    pub files: Vec<SizeFile>,
}

impl SizeFile {
    /// Returns the numbers of the chunks that store this file.
    pub fn chunks(&self) -> Range<u8> {
        chunk_numbers(self.bytes)
    }
}

impl ImageSizes {
    /// Returns whether another attempt to resize `image` may begin now. That requires fewer than
    /// `ATTEMPTS_MAX` attempts so far, and a reason: a retry is due, release 0.5.0 may have skipped the
    /// picture as too large, or its JPEGs were made below feature level 8.
    pub fn may_retry(&self, image: &Image, level: Level, now: Millis) -> bool {
        if self.attempts >= ATTEMPTS_MAX {
            return false;
        }
        if let Some(at) = self.retry_at {
            return at <= now;
        }
        if self.files.iter().any(|it| it.format == ImageFormat::Jpeg) {
            return level.has(Feature::OrdinaryJpegs);
        }
        let pixels = u64::from(image.width).saturating_mul(image.height.into());
        level.has(Feature::Level5Remainders) && self.files.is_empty() && pixels > LEVEL_5_PIXELS_MAX
    }

    /// Returns whether resized copies may still be added: an attempt is running, or another one will
    /// follow.
    pub fn is_pending(&self, now: Millis) -> bool {
        self.retry_at.is_some_and(|at| now < at || self.attempts < ATTEMPTS_MAX)
    }
}

impl Versioned for ImageSizes {}

impl Row for ImageSizes {
    const TABLE: TableId = TableId(135);
    const NAME: &'static str = "image_sizes";
    type Key = ImageId;

    fn key(&self) -> ImageId {
        self.image
    }
}
