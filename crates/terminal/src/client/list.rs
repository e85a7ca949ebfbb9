//! Pagination for API requests that return lists.

use firstcome_api_types::list::List;

use crate::output::table_of;

/// Formats a page as a table, followed by a hint on how to get the next page, if there is one.
pub fn page_table<T>(page: &List<T>, headers: &[&str], row: impl Fn(&T) -> Vec<String>) -> String {
    table_of(&page.data, headers, row) + &next_page(page.next_cursor.as_deref())
}

/// The options that select one page of a list.
#[derive(clap::Args)]
pub struct Paging {
    /// Rows per page, 1 to 100.
    #[arg(long, default_value_t = 20, value_parser = crate::parse::count::<u32>)]
    pub limit: u32,
    /// Cursor of the next page, as printed with the previous one.
    #[arg(long)]
    pub cursor: Option<String>,
}

/// Returns the line that shows the next page's `--cursor`, or an empty string on the last page.
pub fn next_page(cursor: Option<&str>) -> String {
    cursor.map_or_default(|cursor| format!("next page: --cursor {cursor}\n"))
}
