//! Escapes control characters, so that printed text cannot control the terminal. Some of the text that
//! staff see was written by buyers.

use std::borrow::Cow;

/// Makes text safe for a terminal by replacing control characters and direction overrides with
/// escapes such as `\u001b`. Line feeds and tabs stay, and CR LF becomes a line feed. JSON text
/// keeps its meaning, because the escaped characters occur only inside its strings.
pub fn escape(text: &str) -> Cow<'_, str> {
    if !text.contains(is_unsafe) {
        return text.into();
    }
    let mut escaped = String::with_capacity(text.len());
    for c in text.replace("\r\n", "\n").chars() {
        if is_unsafe(c) {
            escaped.push_str(&format!("\\u{:04x}", u32::from(c)));
        } else {
            escaped.push(c);
        }
    }
    escaped.into()
}

/// Like `escape`, but also replaces line feeds and tabs with spaces, so that a value cannot fake a
/// table row.
pub(crate) fn escape_line(text: &str) -> String {
    escape(text).replace(['\n', '\t'], " ")
}

fn is_unsafe(c: char) -> bool {
    let is_override = matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    is_override || (c.is_control() && !matches!(c, '\n' | '\t'))
}

/// Escapes UTF-8 that arrives in parts, which may end within a character.
#[derive(Default)]
pub(crate) struct LineBuffer(Vec<u8>);

impl LineBuffer {
    /// Buffers a chunk of a stream, and returns the lines that it completes, with control
    /// characters escaped.
    pub(crate) fn push(&mut self, part: &[u8]) -> String {
        let end = part.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
        let (complete, open) = part.split_at(end);
        self.0.extend(complete);
        let lines = if complete.is_empty() { String::new() } else { self.finish() };
        self.0.extend(open);
        lines
    }

    /// Empties the buffer, and returns its text with control characters escaped.
    pub(crate) fn finish(&mut self) -> String {
        escape(&String::from_utf8_lossy(&std::mem::take(&mut self.0))).into_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_is_escaped_the_same_wherever_its_chunks_are_split() {
        let bytes = "\u{b7a8},\u{9b}2J\r\n\x1b\r.".as_bytes();
        for at in 0..bytes.len() {
            let mut lines = LineBuffer::default();
            let (first, second) = bytes.split_at(at);
            let text = [lines.push(first), lines.push(second), lines.finish()].concat();
            assert_eq!(text, "\u{b7a8},\\u009b2J\n\\u001b\\u000d.", "{at}");
        }
    }
}
