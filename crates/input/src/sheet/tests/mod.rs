//! Tests [`read`] with files as users save them.

mod delimited;
mod properties;
mod workbook;

use super::{Column, Fault, Layout, read};

const PRODUCTS: Layout = Layout {
    required: &[
        Column::words("name", &["상품명", "title"]),
        Column::number("price", &["가격"]),
        Column::number("stock", &["재고"]),
    ],
    optional: &[Column::words("note", &[]), Column::new("sku", &[])],
    ignored: &["sold"],
    ignores_others: false,
};

/// Each line as `NUMBER name|price|stock|note|sku` without empty cells at its end, or else each
/// fault as `LINE column: message`.
fn shown(file: impl AsRef<[u8]>) -> Result<Vec<String>, Vec<String>> {
    let faults = |faults: Vec<Fault>| -> Vec<String> {
        let show = |it: Fault| format!("{} {}: {}", it.line, it.column.unwrap_or("-"), it.cause);
        faults.into_iter().map(show).collect()
    };
    let table = read(file.as_ref(), &[PRODUCTS]).map_err(faults)?;
    if !table.faults.is_empty() {
        return Err(faults(table.faults));
    }
    let lines = table.lines.iter().map(|line| {
        let cells: Vec<&str> = PRODUCTS.columns().map(|column| line.cell(column.name)).collect();
        format!("{} {}", line.number, cells.join("|").trim_end_matches('|'))
    });
    Ok(lines.collect())
}

/// Checks that the first fault begins like this.
#[track_caller]
fn refused(file: impl AsRef<[u8]>, beginning: &str) {
    let faults = shown(file).expect_err(beginning);
    assert!(faults[0].starts_with(beginning), "{beginning}: {:?}", faults[0]);
}
