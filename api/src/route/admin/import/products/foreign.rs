//! What the exports of other shops have in common.
//!
//! Another shop allows things that this one does not, and nobody can mend its export line by line. So
//! what does not fit, and is no matter of money, is cut or left out with a note.

use std::collections::BTreeMap;

use firstcome_domain::value::{DESCRIPTION_CHARS_MAX, NAME_CHARS_MAX};
use firstcome_input::{blank, number};

use super::super::report::Note;
use super::cells::{Reader, encoded, is_url, pointer};
use super::entry::{Entry, Family};
use crate::request::sheet::Line;

impl Reader<'_> {
    pub(super) fn foreign_name(&mut self, line: &Line, name: &str) -> Option<String> {
        let name = name.split_whitespace().collect::<Vec<_>>().join(" ");
        self.shortened(line, "name", &name, NAME_CHARS_MAX)
    }

    pub(super) fn foreign_description(&mut self, line: &Line, text: &str) -> Option<String> {
        self.shortened(line, "description", text, DESCRIPTION_CHARS_MAX)
    }

    fn shortened(&mut self, line: &Line, column: &str, text: &str, max: usize) -> Option<String> {
        blank::filled(text)?;
        let mut text = text.to_owned();
        if text.chars().count() > max {
            text = text.chars().take(max - 1).chain(['…']).collect();
            self.report.note(line.number, Note::Shortened);
        }
        Some(self.fields.text(pointer(line, column), &text, max, column == "description"))
    }

    /// Makes a picture that of a product, unless it has one.
    pub(super) fn foreign_picture(&mut self, line: &Line, url: &str, product: &mut Entry) {
        let url = encoded(url.trim());
        if url.is_empty() || product.image_url.as_ref() == Some(&url) {
            return;
        }
        if product.image_url.is_some() {
            self.report.note(line.number, Note::MorePictures);
        } else if is_url(&url) {
            product.image_url = Some(url);
        } else {
            self.report.note(line.number, Note::BadPicture);
        }
    }

    /// An entry with the stock of a line, which may be oversold or not counted.
    pub(super) fn foreign_stock(&mut self, line: &Line) -> Entry {
        let cell = line.cell("stock");
        let is_stock_unknown = cell.is_empty()
            || cell.eq_ignore_ascii_case("parent")
            || number::signed(cell).is_ok_and(|units| units < 0);
        let stock = if is_stock_unknown { None } else { self.stock(line) };
        Entry { stock, is_stock_unknown, ..Entry::default() }
    }

    /// Gives a parent what its variants say about shipping.
    pub(super) fn foreign_shipping(&mut self, family: &mut Family) {
        let said: Vec<_> =
            family.variants.iter_mut().filter_map(|it| it.flags.remove("no_shipping")).collect();
        if said.contains(&true) && said.contains(&false) {
            self.report.note(family.head.line, Note::MixedShipping);
        }
        if !said.is_empty() {
            family.head.flags.insert("no_shipping", !said.contains(&false));
        }
    }

    /// Drops each SKU that several products have.
    pub(super) fn drop_shared_skus(&mut self, families: &mut [Family]) {
        let mut uses: BTreeMap<String, usize> = BTreeMap::new();
        for sku in families.iter().flat_map(Family::entries).filter_map(|it| it.sku.clone()) {
            *uses.entry(sku).or_default() += 1;
        }
        for Family { head, variants, .. } in families {
            for entry in std::iter::once(head).chain(variants) {
                if entry.sku.take_if(|sku| uses.get(sku).is_some_and(|uses| *uses > 1)).is_some() {
                    self.report.note(entry.line, Note::SharedSku);
                }
            }
        }
    }
}
