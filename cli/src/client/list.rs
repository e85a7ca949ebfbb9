//! Lists, one page at a time.

use firstcome_api_types::list::List;

use crate::output::table_of;

/// A page as a table, followed by how to get the next page.
pub(crate) fn page_table<T>(
    page: &List<T>,
    headers: &[&str],
    row: impl Fn(&T) -> Vec<String>,
) -> String {
    table_of(&page.data, headers, row) + &next_page(page.next_cursor.as_deref())
}

/// How to get the next page, if there is one.
pub(crate) fn next_page(cursor: Option<&str>) -> String {
    cursor.map(|cursor| format!("next page: --cursor {cursor}\n")).unwrap_or_default()
}
