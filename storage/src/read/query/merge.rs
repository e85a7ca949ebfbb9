//! K-way merge of index scans, ordered by the revision that created each row.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Bound;

use firstcome_domain::id::OrderId;
use firstcome_domain::kernel::key::{Key, KeyPart};
use firstcome_domain::kernel::row::{Index, TableId};
use firstcome_domain::value::Revision;

use super::page::Cursor;
use crate::db::table;
use crate::error::Error;
use crate::read::scan::{Direction, Scan, prefix_end};
use crate::read::view::ReadView;

/// A key prefix in an index whose keys end with (revision, id).
#[derive(Clone, Copy)]
pub(super) struct IndexPrefix {
    table: TableId,
    prefix: Key,
}

impl IndexPrefix {
    pub(super) fn of<I: Index, P: KeyPart>(prefix: &P) -> Self {
        // Check at compile time that the prefix, a revision and an id make up the whole key. `OrderId`
        // stands in for any id, because all have the same width.
        const { assert!(P::WIDTH + <(Revision, OrderId)>::WIDTH == I::Key::WIDTH) };
        Self { table: I::TABLE, prefix: Key::of(prefix) }
    }

    /// Builds an index key from this prefix followed by `parts`, which is a revision, or a revision
    /// and an id.
    fn key(&self, parts: &impl KeyPart) -> Key {
        let bytes = [self.prefix.as_slice(), Key::of(parts).as_slice()].concat();
        Key::from_slice(&bytes).expect("IndexPrefix::of compared the widths")
    }
}

/// A range of creation revisions, from `first` up to but not including `end`.
#[derive(Clone, Copy)]
pub(super) struct TicketRange {
    pub(super) first: Revision,
    pub(super) end: Option<Revision>,
}

impl TicketRange {
    pub(super) const ALL: Self = Self { first: Revision::new(0), end: None };
}

impl ReadView {
    /// Merges the index ranges in `sources` into one list, sorted by the log index at which each row was
    /// created. Includes only rows whose log index is within `tickets`, and that come after the cursor
    /// `after`. Calls `visit` once with each row's cursor, until it returns `false`.
    pub(super) fn merge<I: KeyPart + Copy + Ord>(
        &self,
        sources: &[IndexPrefix],
        tickets: TicketRange,
        direction: Direction,
        after: Option<Cursor<I>>,
        mut visit: impl FnMut(Cursor<I>) -> bool,
    ) -> Result<(), Error> {
        let mut scans: Vec<(Scan, usize, &'static str)> = Vec::with_capacity(sources.len());
        let mut heads: BinaryHeap<(HeapKey<I>, usize)> = BinaryHeap::new();
        let next = |(scan, start, name): &mut (Scan, usize, &'static str)| {
            let Some((key, _)) = scan.next_row()? else { return Ok(None) };
            let mut cursor = key.as_slice().get(*start..).unwrap_or_default();
            let cursor = Revision::take(&mut cursor).zip(I::take(&mut cursor));
            let (ticket, id) = cursor.ok_or_else(|| self.rows().damaged(name))?;
            Ok::<_, Error>(Some(HeapKey::new(Cursor { ticket, id }, direction)))
        };
        for source in sources {
            let table = table::find(source.table).ok_or_else(|| self.rows().damaged("an index"))?;
            let first = source.key(&tickets.first);
            let end = tickets.end.map(|ticket| source.key(&ticket));
            let mut low = Bound::Included(first);
            let mut high = end.map_or(prefix_end(source.prefix), Bound::Excluded);
            match (direction, after.map(|cursor| source.key(&(cursor.ticket, cursor.id)))) {
                (Direction::Ascending, Some(key)) if first <= key => low = Bound::Excluded(key),
                (Direction::Descending, Some(key)) if end.is_none_or(|end| key < end) => {
                    high = Bound::Excluded(key);
                }
                _ => {}
            }
            let scan = self.rows().scan(table, low, high, direction)?;
            let mut scan = (scan, source.prefix.as_slice().len(), table.name);
            heads.extend(next(&mut scan)?.map(|head| (head, scans.len())));
            scans.push(scan);
        }
        let mut last = None;
        while let Some((head, cursor)) = heads.pop() {
            let row = head.cursor();
            if last != Some(row) && !visit(row) {
                break;
            }
            last = Some(row);
            if let Some(scan) = scans.get_mut(cursor) {
                heads.extend(next(scan)?.map(|head| (head, cursor)));
            }
        }
        Ok(())
    }
}

/// A cursor wrapped for a max-heap, so that the row that comes first in the list sorts as the greatest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum HeapKey<I> {
    Ascending(Reverse<Cursor<I>>),
    Descending(Cursor<I>),
}

impl<I: Copy> HeapKey<I> {
    const fn new(cursor: Cursor<I>, direction: Direction) -> Self {
        match direction {
            Direction::Ascending => Self::Ascending(Reverse(cursor)),
            Direction::Descending => Self::Descending(cursor),
        }
    }

    const fn cursor(self) -> Cursor<I> {
        match self {
            Self::Ascending(Reverse(cursor)) | Self::Descending(cursor) => cursor,
        }
    }
}
