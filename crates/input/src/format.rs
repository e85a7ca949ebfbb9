//! Names the format of a file that was sent in place of a picture or a text.

/// Detects a file format that the shop accepts neither as a picture nor as text, and returns its
/// name, such as "HEIC". Returns `None` for any other file.
pub fn unsupported(file: &[u8]) -> Option<&'static str> {
    let text = String::from_utf8_lossy(&file[..file.len().min(1024)]).to_ascii_lowercase();
    let text = crate::blank::trim(&text);
    let brand = file.get(4..12).and_then(|it| it.strip_prefix(b"ftyp"));
    Some(match (file, brand) {
        (_, Some(b"avif" | b"avis")) => "AVIF",
        (_, Some([b'h', b'e', ..] | b"mif1" | b"msf1")) => "HEIC",
        (_, Some(_)) => "MP4 or MOV",
        ([b'G', b'I', b'F', b'8', ..], _) => "GIF",
        ([b'I', b'I', 42, 0, ..] | [b'M', b'M', 0, 42, ..], _) => "TIFF or RAW",
        ([b'B', b'M', _, _, _, _, 0, 0, ..], _) => "BMP",
        ([b'8', b'B', b'P', b'S', ..], _) => "Photoshop",
        ([b'P', b'K', 3, 4, ..] | [0xd0, 0xcf, 0x11, 0xe0, ..], _) => "Word, Office or ZIP",
        _ if text.starts_with("%pdf-") => "PDF",
        _ if text.starts_with(r"{\rtf") => "RTF (rich text)",
        _ if text.starts_with("<!doctype html") || text.starts_with("<html") => "HTML",
        _ if text.starts_with('<') && text.contains("<svg") => "SVG",
        _ => return None,
    })
}

/// Returns an error message that names the format of a file which is not a supported picture, or
/// `None` if the format is unknown.
pub fn not_a_picture(file: &[u8]) -> Option<String> {
    let name = unsupported(file)?;
    Some(format!(
        "The file is in {name} format, not a JPEG, PNG or WebP picture. Convert it to one of these."
    ))
}

/// Returns an error message that names the format of a file which is not text, or `None` if the
/// format is unknown.
pub fn not_a_text(file: &[u8]) -> Option<String> {
    Some(format!("is in {} format; save it as plain text or Markdown", unsupported(file)?))
}
