//! Creates resized copies of a picture: upright, in sRGB, with its transparency and without its
//! metadata. Also removes the metadata from the picture itself.
//!
//! [`make_sizes`] can take seconds of CPU time, so call it on a dedicated thread.

mod colour;
mod encode;
mod memory;
mod metadata;
mod source;
#[cfg(test)]
mod tests;

use std::cell::Cell;
use std::panic::{UnwindSafe, catch_unwind};

use firstcome_domain::image::ImageFormat;
use firstcome_domain::image::sizes::Size;

use crate::memory::{DECODING_MIB_MAX, SIDE_MAX};
use crate::source::Source;

pub use self::metadata::without_metadata;

/// The maximum dimensions and file size of one resized copy.
struct Target {
    size: Size,
    longer_side: u32,
    shorter_side: u32,
    bytes: usize,
}

/// The limits of each resized copy, largest first. A phone's first view of a product loads one small
/// copy and up to eight thumbnails, which together stay below 80 kB. Pages crop a thumbnail to a square,
/// so its shorter side determines its resolution.
const TARGETS: [Target; 3] = [
    Target { size: Size::Large, longer_side: 1600, shorter_side: 1600, bytes: 240_000 },
    Target { size: Size::Small, longer_side: 800, shorter_side: 800, bytes: 46_000 },
    Target { size: Size::Thumbnail, longer_side: 320, shorter_side: 160, bytes: 3_500 },
];

/// How many more times a picture may be scaled down if it exceeds the byte limit at every quality.
const SHRINKS_MAX: usize = 6;

thread_local! {
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
}

/// One resized copy of a picture, encoded as a file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ResizedFile {
    /// The size class of this copy of the picture: large, small or thumbnail.
    pub size: Size,
    /// The image format of this copy.
    pub format: ImageFormat,
    /// The width in pixels.
    pub width: u32,
    /// The height in pixels.
    pub height: u32,
    /// The bytes of the encoded image file.
    pub file: Vec<u8>,
}

/// Why no resized versions of a picture can be made.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Decoding the picture would take too much memory.
    #[error(
        "a picture may have at most {SIDE_MAX} pixels on a side, and take at most {DECODING_MIB_MAX} MiB to decode"
    )]
    TooLarge,
    /// The picture is animated, and a resized version would show only the first frame.
    #[error("it is animated")]
    Animated,
    /// The picture's colours cannot be converted to sRGB, so a resized copy would look different from
    /// the original in a browser.
    #[error("its colour profile cannot be converted to sRGB")]
    Colours,
    /// An image library could not process the picture.
    #[error("it cannot be processed: {0}")]
    Library(Box<dyn std::error::Error + Send + Sync>),
    /// An image library panicked while processing the picture.
    #[error("the decoder has panicked")]
    Panicked,
}

impl Error {
    /// Wraps an error of an image library.
    fn library(error: impl std::error::Error + Send + Sync + 'static) -> Self {
        Self::Library(Box::new(error))
    }
}

/// Creates the resized copies of a JPEG, PNG or WebP file, smallest first.
///
/// A size is skipped if the next larger copy already fits its byte limit, or if it would save at most
/// 10% of the bytes. The result can therefore be empty. The original file counts as the largest copy,
/// unless it has too many pixels, or is a WebP that must be rotated or flipped (browsers do not do
/// that).
///
/// Fails for a damaged, animated or oversized picture, for colours that cannot be converted to sRGB, or
/// if an image library panics.
pub fn make_sizes(file: &[u8]) -> Result<Vec<ResizedFile>, Error> {
    catching_panics(|| {
        let source = Source::decode(file, &TARGETS[0])?;
        let mut sizes = Vec::new();
        let mut larger_bytes = if source.is_original_usable { file.len() } else { usize::MAX };
        for target in &TARGETS {
            if larger_bytes <= target.bytes {
                continue;
            }
            let made = make(&source, target)?;
            if made.file.len() < larger_bytes - larger_bytes / 10 {
                larger_bytes = made.file.len();
                sizes.insert(0, made);
            }
        }
        Ok(sizes)
    })
}

/// Fails with `TooLarge` if the picture is too large for [`make_sizes`] to decode. Reads only the
/// header, and ignores all other errors.
pub fn check_size(file: &[u8]) -> Result<(), Error> {
    let opened = catching_panics(|| {
        memory::open(file, image::guess_format(file).map_err(Error::library)?).map(drop)
    });
    if matches!(opened, Err(Error::TooLarge)) { opened } else { Ok(()) }
}

/// Returns whether a panic on this thread would currently be caught by [`make_sizes`]. If so, a panic
/// hook need not end the process.
pub fn panic_is_caught() -> bool {
    IS_CATCHING.get()
}

/// Runs `work`, and turns a panic into `Error::Panicked`.
fn catching_panics<T>(work: impl FnOnce() -> Result<T, Error> + UnwindSafe) -> Result<T, Error> {
    IS_CATCHING.set(true);
    let result = catch_unwind(work);
    IS_CATCHING.set(false);
    result.unwrap_or(Err(Error::Panicked))
}

/// Scales and encodes a picture to fit the dimensions of `target` and, if possible, its byte limit,
/// which is doubled for a transparent picture. To meet that limit, it lowers the quality before the
/// resolution, because lower quality is less noticeable on a high-density screen.
fn make(source: &Source, target: &Target) -> Result<ResizedFile, Error> {
    // Allow twice the bytes for a transparent picture, because there is no mature pure-Rust encoder for
    // a lossy format with transparency.
    let bytes_max = if source.is_transparent() { 2 * target.bytes } else { target.bytes };
    let (mut width, mut height) = target.fit(source.dimensions());
    let mut shrinks = 0;
    loop {
        let pixels = source.scaled(width, height)?;
        let (format, file) = encode::best_within(&pixels, source.is_lossless, bytes_max)?;
        if file.len() <= bytes_max || shrinks == SHRINKS_MAX {
            return Ok(ResizedFile { size: target.size, format, width, height, file });
        }
        // A file's size is roughly proportional to its number of pixels. Aim a little below the limit,
        // to avoid having to shrink the picture again.
        let percent = (8_500 * bytes_max / file.len()).isqrt().max(50);
        let percent = u32::try_from(percent).map_err(Error::library)?;
        (width, height) = ((width * percent).div_ceil(100), (height * percent).div_ceil(100));
        shrinks += 1;
    }
}

impl Target {
    /// Returns the largest width and height within this target that keep the proportions. Nothing
    /// is enlarged.
    fn fit(&self, (width, height): (u32, u32)) -> (u32, u32) {
        let limits =
            [(self.longer_side, width.max(height)), (self.shorter_side, width.min(height))];
        let scale = |side: u32| {
            let scaled = limits.map(|(limit, actual)| {
                let actual = u64::from(actual.max(1));
                (u64::from(side) * u64::from(limit) + actual / 2) / actual
            });
            u32::try_from(scaled[0].min(scaled[1])).unwrap_or(side).min(side).max(1)
        };
        (scale(width), scale(height))
    }
}
