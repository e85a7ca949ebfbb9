//! Removes everything from a picture's file but its pixels, its colours and its orientation.
//!
//! The parts to keep are listed, so that a kind of metadata that nobody has thought of goes too. Nothing is
//! recompressed. Whatever follows the picture's end is dropped: phones put videos and more pictures there.

use image::metadata::Orientation;
use img_parts::jpeg::{Jpeg, JpegSegment, markers};
use img_parts::png::PngChunk;
use img_parts::riff::RiffContent;
use img_parts::webp::{CHUNK_EXIF, CHUNK_VP8X, WebP};
use img_parts::{Bytes, ImageEXIF as _};

const PNG_SIGNATURE: &[u8] = b"\x89PNG\r\n\x1a\n";
/// The PNG chunks with pixels, colours and frames.
const PNG_CHUNKS: &str =
    "IHDR PLTE IDAT IEND tRNS gAMA cHRM sRGB iCCP cICP mDCV cLLI sBIT bKGD acTL fcTL fdAT";
/// The WebP chunks with pixels, colours and frames.
const WEBP_CHUNKS: [&[u8; 4]; 7] = [b"VP8X", b"VP8 ", b"VP8L", b"ALPH", b"ICCP", b"ANIM", b"ANMF"];
/// The bits of a WebP's `VP8X` chunk that announce XMP and Exif.
const WEBP_METADATA_FLAGS: u8 = 0b1100;
/// The length of a JFIF segment without a thumbnail.
const JFIF_BYTES: usize = 14;

/// Returns a JPEG, PNG or WebP file without its metadata, or `None` if its structure cannot be read. A
/// file that has no metadata comes back unchanged.
pub fn without_metadata(file: &Bytes) -> Option<Bytes> {
    if file.starts_with(PNG_SIGNATURE) {
        png(file)
    } else if file.starts_with(b"RIFF") {
        webp(file)
    } else {
        jpeg(file)
    }
}

/// Returns Exif data that holds only the orientation of `exif`, or `None` if the picture is upright.
fn orientation_of(exif: &[u8]) -> Option<Bytes> {
    let turn = Orientation::from_exif_chunk(exif).filter(|it| *it != Orientation::NoTransforms)?;
    // A big-endian TIFF with one entry: the tag 0x0112, as one short.
    let head = b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0";
    Some([head.as_slice(), &[turn.to_exif()], &[0; 6]].concat().into())
}

fn jpeg(file: &Bytes) -> Option<Bytes> {
    let mut picture = Jpeg::from_bytes(file.clone()).ok()?;
    let exif = picture.exif().and_then(|it| orientation_of(&it));
    let segments = picture.segments_mut();
    let scan = segments.pop().filter(|it| it.marker() == markers::SOS)?;
    let rest = file.get(file.len() - (scan.len_with_entropy() - scan.len())..)?;
    segments.retain(|it| is_kept(it.marker(), it.contents()));
    if let Some(exif) = exif {
        let at = usize::from(segments.first().is_some_and(|it| it.marker() == markers::APP0));
        let contents = [b"Exif\0\0".as_slice(), &exif].concat().into();
        segments.insert(at, JpegSegment::new_with_contents(markers::APP1, contents));
    }
    let scans = later_scans(rest)?.into();
    segments.push(JpegSegment::new_with_entropy(markers::SOS, scan.contents().clone(), scans));
    Some(picture.encoder().bytes())
}

/// Returns whether a JPEG segment is needed to show the picture.
fn is_kept(marker: u8, contents: &[u8]) -> bool {
    match marker {
        markers::APP0 => contents.starts_with(b"JFIF\0") && contents.len() == JFIF_BYTES,
        markers::APP2 => contents.starts_with(b"ICC_PROFILE\0"),
        markers::APP14 => contents.starts_with(b"Adobe"),
        markers::APP1..=markers::APP15 | markers::COM => false,
        _ => true,
    }
}

/// Filters what follows the header of a JPEG's first scan, which `img_parts` does not look into.
fn later_scans(mut rest: &[u8]) -> Option<Vec<u8>> {
    let is_marker = |pair: &[u8]| {
        pair[0] == 0xff && !matches!(pair[1], 0 | 0xff | markers::RST0..=markers::RST7)
    };
    let mut kept = Vec::with_capacity(rest.len());
    loop {
        let (data, next) = rest.split_at(rest.windows(2).position(is_marker)?);
        kept.extend(data);
        if next[1] == markers::EOI {
            kept.extend(&next[..2]);
            return Some(kept);
        }
        let length = u16::from_be_bytes(*next[2..].first_chunk()?);
        let segment;
        (segment, rest) = next.split_at_checked(2 + usize::from(length))?;
        if is_kept(next[1], segment.get(4..)?) {
            kept.extend(segment);
        }
    }
}

/// Filters a PNG's chunks. It splits them itself, because `img_parts` refuses a whole file for one wrong
/// checksum, and browsers do not.
fn png(file: &Bytes) -> Option<Bytes> {
    let (signature, mut rest) = file.split_at(PNG_SIGNATURE.len());
    let mut kept = signature.to_vec();
    loop {
        let length = usize::try_from(u32::from_be_bytes(*rest.first_chunk()?)).ok()?;
        let chunk;
        (chunk, rest) = rest.split_at_checked(length.checked_add(12)?)?;
        let (kind, data) = chunk[4..8 + length].split_at(4);
        if PNG_CHUNKS.split(' ').any(|it| it.as_bytes() == kind) {
            kept.extend(chunk);
        } else if kind == b"eXIf"
            && let Some(exif) = orientation_of(data)
        {
            kept.extend(PngChunk::new(*b"eXIf", exif).encoder().bytes());
        }
        if kind == b"IEND" {
            return Some(kept.into());
        }
    }
}

fn webp(file: &Bytes) -> Option<Bytes> {
    let mut picture = WebP::from_bytes(file.clone()).ok()?;
    let exif = picture.exif().and_then(|it| orientation_of(&it));
    let had_exif = picture.has_chunk(CHUNK_EXIF);
    picture.chunks_mut().retain(|it| WEBP_CHUNKS.contains(&&it.id()));
    for chunk in picture.chunks_mut().iter_mut().filter(|it| it.id() == CHUNK_VP8X) {
        if let RiffContent::Data(data) = chunk.content_mut() {
            let mut header = data.to_vec();
            *header.first_mut()? &= !WEBP_METADATA_FLAGS;
            *data = header.into();
        }
    }
    if had_exif {
        picture.set_exif(exif);
    }
    Some(picture.encoder().bytes())
}
