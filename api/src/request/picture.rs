//! Recognises a picture by its bytes.
//!
//! Nothing is decoded. The structure of the file is followed to its end marker, so that a truncated
//! file is refused.

use firstcome_domain::ImageId;
use firstcome_domain::command::ImageAdd;
use firstcome_domain::image::ImageFormat;
use firstcome_input::format;
use sha2::{Digest as _, Sha256};

use crate::problem::{Code, Problem};

/// The maximum number of pixels in an uploaded picture. A browser needs four bytes of memory per pixel,
/// and a small file can declare billions of pixels.
const PIXELS_MAX: u64 = 100_000_000;

pub(crate) const DAMAGED: &str = "The picture is cut off or damaged.";
const PNG_SIGNATURE: &[u8] = b"\x89PNG\r\n\x1a\n";

/// Inspects an uploaded picture, and builds the command that registers it with its format, size and
/// an id derived from its hash. Fails unless the file is a complete JPEG, PNG or WebP of at most
/// 100 megapixels, which can be decoded within the limit on memory.
pub(crate) fn recognise(file: &[u8]) -> Result<ImageAdd, Problem> {
    let refused = |detail: &str| Problem::new(Code::UnsupportedMediaType).detail(detail);
    let (format, is_whole) = if file.starts_with(b"\xff\xd8\xff") {
        (ImageFormat::Jpeg, jpeg_end(file))
    } else if file.starts_with(PNG_SIGNATURE) {
        (ImageFormat::Png, png_end(file))
    } else if file.starts_with(b"RIFF") && file.get(8..12) == Some(b"WEBP") {
        (ImageFormat::Webp, webp_end(file))
    } else {
        return Err(refused(format::not_a_picture(file).as_deref().unwrap_or(
            "The body is not a JPEG, PNG or WebP picture. Send the file itself, not a form or JSON.")));
    };
    let count = |pixels: usize| u32::try_from(pixels).ok().filter(|pixels| *pixels > 0);
    let size = is_whole.and_then(|()| imagesize::blob_size(file).ok());
    let Some((width, height)) = size.and_then(|size| count(size.width).zip(count(size.height)))
    else {
        return Err(refused(DAMAGED));
    };
    if u64::from(width) * u64::from(height) > PIXELS_MAX {
        let detail = "A picture may have at most 100 megapixels.";
        return Err(Problem::new(Code::BodyTooLarge).detail(detail));
    }
    firstcome_pictures::check_size(file).map_err(|limit| {
        Problem::new(Code::BodyTooLarge).detail(format!(
            "This picture is too large: {limit}. Any picture of 6000 by 6000 pixels fits."
        ))
    })?;
    let hash: [u8; 32] = Sha256::digest(file).into();
    let id = ImageId::new(u128::from_be_bytes(hash.first_chunk().copied().unwrap_or_default()));
    let bytes = u32::try_from(file.len()).unwrap_or(u32::MAX);
    Ok(ImageAdd { id, format, bytes, width, height })
}

/// Returns `Some` if a JPEG file is complete. Skips the segments before the first scan, which may
/// hold a whole thumbnail, and looks for the end-of-image marker after them.
fn jpeg_end(file: &[u8]) -> Option<()> {
    const START_OF_SCAN: u8 = 0xda;
    const END_OF_IMAGE: [u8; 2] = [0xff, 0xd9];
    let mut rest = file.get(2..)?;
    while let [0xff, marker, high, low, ..] = *rest {
        if marker == START_OF_SCAN {
            return if rest.windows(2).any(|pair| pair == END_OF_IMAGE) { Some(()) } else { None };
        }
        let is_fill_byte = marker == 0xff;
        let length =
            if is_fill_byte { 1 } else { 2 + usize::from(u16::from_be_bytes([high, low])) };
        rest = rest.get(length..)?;
    }
    None
}

/// Returns `Some` if a PNG file is complete: its chunks run from `IHDR` to `IEND`. Checksums are
/// not verified.
fn png_end(file: &[u8]) -> Option<()> {
    let mut rest =
        file.strip_prefix(PNG_SIGNATURE).filter(|rest| rest.get(4..8) == Some(b"IHDR"))?;
    loop {
        let (length, chunk) = rest.split_first_chunk::<4>()?;
        rest = chunk.get(8..)?.get(usize::try_from(u32::from_be_bytes(*length)).ok()?..)?;
        if chunk.starts_with(b"IEND") {
            return Some(());
        }
    }
}

/// Returns `Some` if a WebP file is at least as long as its RIFF header says.
fn webp_end(file: &[u8]) -> Option<()> {
    let (length, rest) = file.get(4..)?.split_first_chunk::<4>()?;
    if usize::try_from(u32::from_le_bytes(*length)).ok()? > rest.len() {
        return None;
    }
    Some(())
}
