//! Parses a draw's leaf hashes from a stream, and recomputes the Merkle root from an inclusion proof.

use std::io;

use firstcome_domain::draw::tree::{Hash, leaf_hash, node_hash};

/// The maximum number of leaf hashes (32 bytes each) over all waitlists of a sale: four times the
/// longest possible waitlist.
pub(super) const LEAVES_MAX: usize = 20_000_000;
/// The maximum length of an input line: a leaf hash in hex, with room for white space and the line end.
const LINE_BYTES_MAX: usize = 80;

/// Parses one leaf per line from chunks of input that may end in the middle of a line.
pub(super) struct Reader {
    leaves: Vec<Hash>,
    line: Vec<u8>,
    leaves_max: usize,
    /// How many more bytes of input are accepted. This bounds the work on a file of blank lines.
    bytes_left: usize,
}

impl Reader {
    pub(super) const fn new(leaves_max: usize) -> Self {
        let bytes_left = (leaves_max + 1) * LINE_BYTES_MAX;
        Self { leaves: Vec::new(), line: Vec::new(), leaves_max, bytes_left }
    }

    pub(super) fn push(&mut self, part: &[u8]) -> io::Result<()> {
        self.bytes_left = self.bytes_left.checked_sub(part.len()).ok_or_else(too_long)?;
        for (at, piece) in part.split(|byte| matches!(byte, b'\n' | b'\r')).enumerate() {
            if at > 0 {
                self.end_line()?;
            }
            if self.line.len() + piece.len() > LINE_BYTES_MAX {
                return Err(self.no_leaf());
            }
            self.line.extend_from_slice(piece);
        }
        Ok(())
    }

    pub(super) fn finish(mut self) -> io::Result<Vec<Hash>> {
        self.end_line()?;
        Ok(self.leaves)
    }

    fn end_line(&mut self) -> io::Result<()> {
        let digits = self.line.trim_ascii();
        if !digits.is_empty() {
            let mut leaf = Hash::default();
            hex::decode_to_slice(digits, &mut leaf).map_err(|_| self.no_leaf())?;
            if self.leaves.len() == self.leaves_max {
                return Err(too_long());
            }
            self.leaves.push(leaf);
        }
        self.line.clear();
        Ok(())
    }

    fn no_leaf(&self) -> io::Error {
        let why = format!("leaf number {} is not a line of 64 hex digits", self.leaves.len() + 1);
        io::Error::new(io::ErrorKind::InvalidData, why)
    }
}

fn too_long() -> io::Error {
    let why = format!("it is too long: the limit is {LEAVES_MAX} leaves in a sale");
    io::Error::new(io::ErrorKind::FileTooLarge, why)
}

/// Computes the Merkle root from the leaf at `index` and its inclusion proof `path`, in a tree of
/// `entries` leaves. Returns `None` if the index is out of range or the proof has the wrong length.
pub(super) fn climb(leaf: &Hash, index: u32, entries: u32, path: &[Hash]) -> Option<Hash> {
    if entries <= 1 {
        return (index < entries && path.is_empty()).then(|| leaf_hash(leaf));
    }
    let (sibling, below) = path.split_last()?;
    let left = 1 << (entries - 1).ilog2();
    Some(if index < left {
        node_hash(&climb(leaf, index, left, below)?, sibling)
    } else {
        node_hash(sibling, &climb(leaf, index - left, entries - left, below)?)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(parts: &[&[u8]], leaves_max: usize) -> io::Result<Vec<Hash>> {
        let mut reader = Reader::new(leaves_max);
        parts.iter().try_for_each(|part| reader.push(part))?;
        reader.finish()
    }

    #[test]
    fn a_list_of_draw_entry_hashes_parses_the_same_wherever_its_input_is_split() {
        let text = format!("{}\r\n\n {}", "0a".repeat(32), "FF".repeat(32));
        for at in 0..text.len() {
            let parts: [&[u8]; 2] = text.as_bytes().split_at(at).into();
            assert_eq!(read(&parts, 2).unwrap(), [[0x0a; 32], [0xff; 32]], "{at}");
        }
    }

    #[test]
    fn a_draw_hash_list_that_is_too_long_for_the_expected_number_of_entries_is_refused() {
        let two = format!("{0}\n{0}\n", "00".repeat(32));
        for text in [two, "\n".repeat(200)] {
            let refusal = read(&[text.as_bytes()], 1).unwrap_err();
            assert_eq!(refusal.kind(), io::ErrorKind::FileTooLarge);
        }
    }
}
