//! Generates `docs/reference/columns.md` from the columns of every import and export.

use firstcome_input::sheet::{Layout, THEN};
use firstcome_input::statement;

use super::export_columns::ExportColumn;
use super::order_columns::{DOOR, OrderColumns, PARCEL};
use super::{export, month, transaction, waitlist};
use crate::import::{products, shipments};

fn import_section(heading: &str, layout: &Layout) -> String {
    let mut lines =
        vec![format!("## {heading}\n\n| Column | Content | Other titles |\n|---|---|---|\n")];
    for column in layout.required.iter().chain(layout.optional) {
        assert!(!column.meaning.is_empty(), "the column {} has no meaning", column.name);
        let aliases: Vec<_> = column.aliases.iter().copied().filter(|it| *it != THEN).collect();
        let aliases = aliases.join(", ").replace('*', r"\*");
        lines.push(format!("| `{}` | {} | {aliases} |\n", column.name, column.meaning));
    }
    lines.concat()
}

fn export_section(heading: &str, columns: &[ExportColumn]) -> String {
    let mut lines = vec![format!("## {heading}\n\n| Column | Content |\n|---|---|\n")];
    for (title, meaning) in columns {
        lines.push(format!("| `{title}` | {meaning} |\n"));
    }
    lines.concat()
}

#[test]
fn the_manual_lists_every_column_of_every_import_and_export() {
    let orders = OrderColumns { with_addresses: true, is_for_labels: false };
    let sections = [
        import_section("Import of products", &products::LAYOUTS[0]),
        import_section("Import of shipments", &shipments::LAYOUTS[0]),
        import_section("Import of a bank statement", &statement::LAYOUTS[0]),
        export_section("Export of orders", &orders.columns()),
        export_section("Export of parcels", &PARCEL),
        export_section("Door list", &DOOR),
        export_section("Export of transactions", &transaction::COLUMNS),
        export_section("Monthly summary", &month::COLUMNS),
        export_section("Export of products", &export::PRODUCT_COLUMNS),
        export_section("Export of stock movements", &export::LEDGER_COLUMNS),
        export_section("Export of a waitlist", &waitlist::COLUMNS),
    ];
    firstcome_testing::reference::check("columns", &sections.join("\n"));
}
