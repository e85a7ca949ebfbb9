//! Whether a line wants its product hidden. If any of its cells says so, it becomes a draft.

use super::super::report::Note;
use super::cells::{Origin, Reader};
use crate::request::sheet::{Column, Line, MAPPING_HINT, Several};

#[rustfmt::skip]
pub(super) const PUBLISHED: Column = Column::new("published", &[
    "publish", "is published", "published on online store", "visible", "is visible", "visibility",
    "visibility in catalog", "visibility in catalogue", "active", "is active", "enabled", "public",
    "listed", "live", "online", "for sale",
    "게시됨", "발행됨", "공개", "공개 여부", "노출", "노출 여부", "진열 상태", "판매 여부",
]).if_several(Several::All);
#[rustfmt::skip]
pub(super) const DRAFT: Column = Column::new("draft", &[
    "is draft", "hidden", "is hidden", "hide", "private", "unpublished", "inactive", "disabled",
    "archived", "discontinued", "초안", "임시 저장", "비공개", "숨김",
]).if_several(Several::All);

const SHOWN: &str =
    "published visible catalog active enabled public listed live online 공개 노출 진열함";
/// In `WooCommerce`, -1 is a draft, 2 waits for a review, and `search` is not in the catalogue.
const HIDDEN: &str = "draft hidden private unpublished unlisted inactive disabled archived offline search -1 2 비공개 숨김 미노출 진열안함";

impl Reader<'_> {
    /// `None` if the line does not say. `others` are further columns that are read like `published`.
    pub(super) fn is_draft(&mut self, line: &Line, others: &[&str]) -> Option<bool> {
        let mut is_draft = None;
        for &column in [DRAFT.name, PUBLISHED.name].iter().chain(others) {
            for cell in line.all(column) {
                is_draft = is_draft.max(self.hides(line, column, cell));
            }
        }
        is_draft
    }

    fn hides(&mut self, line: &Line, column: &str, cell: &str) -> Option<bool> {
        let is_among = |words: &str| words.split(' ').any(|word| word.eq_ignore_ascii_case(cell));
        match self.yes_or_no(cell) {
            Ok(yes) => Some(yes == (column == DRAFT.name)),
            _ if is_among(SHOWN) => Some(false),
            _ if is_among(HIDDEN) => Some(true),
            // A book's publication year or date, not a visibility flag.
            _ if column == PUBLISHED.name
                && cell.bytes().filter(u8::is_ascii_digit).count() >= 4 =>
            {
                None
            }
            Err(error) if self.origin == Origin::Own => {
                self.unreadable(
                    line,
                    column,
                    "invalid_type",
                    cell,
                    &format!("{error}{MAPPING_HINT}"),
                );
                None
            }
            Err(_) => {
                self.report.note(line.number, Note::UnclearStatus);
                Some(true)
            }
        }
    }
}
