//! The row writes that result from a command. Storage applies them together. It updates every index from
//! each row's old and new value, so that no command handler can forget an index.

use crate::kernel::key::Key;
use crate::kernel::row::TableId;
use crate::registry::AnyRow;

/// One row write.
#[derive(Clone, PartialEq, Debug)]
pub struct Change {
    /// Which table.
    pub table: TableId,
    /// Which row.
    pub key: Key,
    /// The row as it was; `None` if there was none.
    pub before: Option<AnyRow>,
    /// The row after the change; `None` if it is deleted.
    pub after: Option<AnyRow>,
}
