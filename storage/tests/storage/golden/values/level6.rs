//! The values that feature level 6 added.

use firstcome_testing::samples::{level_6_actions, level_6_rows};

use super::*;

/// Every value with its name, encoded.
pub(crate) fn all() -> Values {
    let mut values = level5::all(Level::SIXTH);
    let all = &mut values;
    let (point, stale, key_copy) = level_6_rows();
    add_row(all, &point);
    add_row(all, &stale);
    add_row(all, &key_copy);
    add_actions(all, "level6.", level_6_actions());
    values
}
