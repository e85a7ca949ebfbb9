//! Distinguishes this shop's orders from other senders' parcels in a courier's file.

use std::collections::{BTreeMap, BTreeSet};

use firstcome_domain::order::{Order, OrderNumber};
use firstcome_domain::{OrderId, View as _};
use firstcome_input::code;
use firstcome_storage::query::ReadView;

use super::numbers;

/// The result of matching a line's order reference against this shop's orders.
pub(super) enum Reference {
    /// The order reference in the file matches these orders of this shop.
    Ours(BTreeSet<OrderId>),
    /// The reference differs from this order number by a single typo.
    Mistyped(OrderNumber),
    Foreign,
}

/// Matches the order references in one imported file against this shop's orders.
pub(super) struct References<'r> {
    rows: &'r ReadView,
    /// The file's distinct references that match no order of this shop, grouped by prefix and by number
    /// of trailing digits.
    series: BTreeMap<(String, usize), BTreeSet<String>>,
}

impl<'r> References<'r> {
    pub(super) fn new<'c>(rows: &'r ReadView, cells: impl Iterator<Item = &'c str>) -> Self {
        let mut series: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for cell in cells.filter(|cell| numbers::named(rows, &code::id(cell)).is_empty()) {
            if let Some(shape) = shape_of(cell) {
                series.entry(shape).or_default().insert(cell.to_owned());
            }
        }
        Self { rows, series }
    }

    pub(super) fn read(&self, cell: &str) -> Reference {
        let cell_as_id = code::id(cell);
        let exact = cell_as_id.parse::<OrderNumber>().ok().and_then(|it| it.find(self.rows));
        let named =
            exact.map_or_else(|| numbers::named(self.rows, &cell_as_id), |id| BTreeSet::from([id]));
        if !named.is_empty() || cell.to_lowercase().starts_with("ord_") {
            return Reference::Ours(named);
        }
        // Do not treat a reference that looks sequentially numbered as a typo of one of our order
        // numbers. Other shops number their orders that way, and some of their numbers resemble ours by
        // chance.
        let is_numbered = |shape: (String, usize)| {
            shape.0.is_empty() || self.series.get(&shape).is_some_and(|it| it.len() > 1)
        };
        if shape_of(cell).is_some_and(is_numbered) {
            return Reference::Foreign;
        }
        let near = OrderNumber::find_near(self.rows, &cell_as_id)
            .into_iter()
            .find_map(|id| self.rows.get::<Order>(id)?.number());
        near.map_or(Reference::Foreign, Reference::Mistyped)
    }
}

/// Returns the text before the final digits of a reference, and the number of those digits. Returns `None`
/// if it does not end with a digit.
fn shape_of(cell: &str) -> Option<(String, usize)> {
    let cell = cell.trim_start_matches('#');
    let prefix = cell.trim_end_matches(|c: char| c.is_ascii_digit());
    let digits = cell.len() - prefix.len();
    if digits == 0 {
        return None;
    }
    Some((prefix.to_owned(), digits))
}
