//! The size limits for imported files. The error message for each limit states its value.

/// The maximum size of an imported file. The caller must enforce it.
pub const FILE_BYTES_MAX: usize = 10 << 20;
/// The most non-empty lines below the header, whether valid or not.
pub const LINES_MAX: usize = 50_000;
/// The most rows in a file, including empty ones. Excel has this many rows, and sometimes saves the
/// empty ones too.
pub const ROWS_MAX: usize = 1 << 20;
/// The last column that may have content.
pub const COLUMNS_MAX: usize = 1_000;
/// The most cells in a line, including empty ones. Excel has this many columns.
pub const WIDTH_MAX: usize = 1 << 14;
/// The most non-empty cells in a file, and the most shared strings in a workbook.
pub const CELLS_MAX: usize = 1_000_000;
/// The maximum size of a cell. It holds the 32,767 characters that Excel allows, in any writing system.
pub const CELL_BYTES_MAX: usize = 128 << 10;
/// The maximum total size of the cells in one line.
pub const LINE_BYTES_MAX: usize = 512 << 10;
/// The maximum size of an unpacked workbook. It also limits the total text of all cells, because many
/// cells may share one long string.
pub const UNPACKED_BYTES_MAX: usize = 32 << 20;
/// The most cells in a workbook's sheet, including those that have only a format.
pub const STYLED_CELLS_MAX: usize = 2_000_000;
/// The most sheets in a workbook, and the most files in its ZIP archive.
pub const PARTS_MAX: usize = 10_000;
/// How many non-empty lines are searched for the header.
pub const HEADER_ROWS_MAX: usize = 50;
/// How many visible sheets are searched for the header.
pub const HEADER_SHEETS_MAX: usize = 10;
