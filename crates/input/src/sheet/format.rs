//! Detects a file's format from its content, because names and media types are often wrong.

use super::fault::Cause;

/// Returns whether the file starts with a ZIP signature, as an .xlsx workbook does.
pub(super) fn is_zip(file: &[u8]) -> bool {
    file.starts_with(b"PK\x03\x04") || file.starts_with(b"PK\x05\x06")
}

/// Returns the error for a file whose first bytes show an unsupported format, such as an old
/// workbook, a PDF or a picture. Otherwise returns `None`.
pub(super) fn unsupported(file: &[u8]) -> Option<Cause> {
    Some(match file {
        [0xd0, 0xcf, 0x11, 0xe0, ..] => Cause::OldOrEncrypted,
        [b'%', b'P', b'D', b'F', b'-', ..] => Cause::Format("a PDF document"),
        [0x89, b'P', b'N', b'G', ..] | [0xff, 0xd8, 0xff, ..] => Cause::Format("a picture"),
        [0x1f, 0x8b, ..] | [b'7', b'z', 0xbc, 0xaf, ..] | [b'R', b'a', b'r', b'!', 0x1a, ..] => {
            Cause::Archive
        }
        _ => return None,
    })
}

/// Detects HTML, XML or rich text in a file where no CSV header was found, and returns the error
/// for it. Some sites name an HTML table ".xls".
pub(super) fn unsupported_text(text: &str) -> Option<Cause> {
    let kind = match text.trim_start().as_bytes() {
        [b'<', ..] => "HTML or XML",
        [b'{', b'\\', b'r', b't', b'f', ..] => "rich text",
        _ => return None,
    };
    Some(Cause::Format(kind))
}

/// Returns an error that names the file's format, if `name`, an entry of its ZIP archive, shows that the
/// file is not an .xlsx workbook.
pub(super) fn unsupported_part(name: &str) -> Option<Cause> {
    Some(Cause::Format(match name {
        "content.xml" => "an OpenDocument file (.ods)",
        "index/document.iwa" | "index.zip" => "a Numbers document",
        "xl/workbook.bin" => "a binary workbook (.xlsb)",
        "word/document.xml" => "a Word document",
        _ => return None,
    }))
}
