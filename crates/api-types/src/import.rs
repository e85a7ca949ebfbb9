//! The result of importing a file.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::money::MoneyBody;

/// The hint appended to an import error if the user can fix it by mapping a column of the file to a
/// field.
pub const MAPPING_HINT: &str = "; to say what a column is, in any language, choose it under Columns in the console, or map it with --column TITLE=FIELD (API: column)";

/// The code of the import note that lists the values found in a column that the import ignored.
pub const UNREAD_VALUES: &str = "unread_values";

/// The result of importing a file.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Import)]
pub struct ImportBody {
    /// Always `import`.
    #[schema(example = "import")]
    pub object: Cow<'static, str>,
    /// Whether the file was only checked, and nothing was imported.
    pub dry_run: bool,
    /// The number of the file's lines that were imported, or that would be if this were not a dry run.
    pub imported: usize,
    /// How many of the `imported` lines replace an order's tracking number or carrier.
    pub corrected: usize,
    /// The number of the file's lines that change nothing.
    pub unchanged: usize,
    /// The number of the file's lines that have nothing to import; `notes` says why.
    pub skipped: usize,
    /// The file's lines that passed the check before the import, but were no longer valid when they were
    /// applied.
    pub refused: Vec<RefusedLine>,
    /// The imported lines, each with the change that it makes to a product or an order.
    pub lines: Vec<ImportedLine>,
    /// Notes on the lines and values that were skipped, or not imported exactly as written.
    pub notes: Vec<ImportNote>,
    /// The titles of the columns that were not read.
    pub ignored_columns: Vec<String>,
    pub file: ImportedFile,
}

/// How an imported file was interpreted. A `validation_failed` error for a file includes this too, in
/// its field `file`.
#[derive(Clone, Default, Debug, Serialize, Deserialize, ToSchema)]
pub struct ImportedFile {
    /// The sheet that was read; `null` for CSV.
    #[schema(example = "Lamps")]
    pub sheet: Option<String>,
    /// The sheets that were not read.
    pub ignored_sheets: Vec<String>,
    /// The file's columns, from left to right.
    pub columns: Vec<ImportedColumn>,
    /// The fields that a column of the file can be imported as. The request parameter `column` maps a
    /// column's title to one of them.
    pub fields: Vec<Cow<'static, str>>,
}

/// A column of a file.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ImportedColumn {
    /// The column's title, cut to 60 characters. A repeated title is numbered: `Price #2`.
    #[schema(example = "Preis")]
    pub title: String,
    /// The field that the column was imported as; `null` if the column was ignored.
    #[schema(example = "price")]
    pub field: Option<Cow<'static, str>>,
}

/// A line of the imported file that changes a product or an order.
#[derive(Clone, Default, Serialize, Deserialize, ToSchema)]
pub struct ImportedLine {
    pub line: usize,
    /// What the line does: `create` or `update` for a product, `ship` or `correct` for an order.
    #[schema(example = "update")]
    pub action: Cow<'static, str>,
    /// The id of the product or order that the line changes.
    #[schema(example = "prd_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub id: String,
    /// For a product, its name with its options. For an order, its tracking number.
    #[schema(example = "Lamp")]
    pub name: String,
    /// The fields of the product or order that this line of the file changes, if it is an update or a
    /// correction.
    pub changed: Vec<Cow<'static, str>>,
    /// The product's price after the import.
    pub price: Option<MoneyBody>,
    /// The product's available units; `null` if the stock belongs to its variants.
    pub stock: Option<u64>,
    /// The product's visibility. Buyers see it if this is `listed` or `sale_only`, but not if it is
    /// `draft` or `discontinued`.
    #[schema(example = "listed")]
    pub visibility: Option<Cow<'static, str>>,
}

/// A note about one or more lines of the imported file.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct ImportNote {
    /// The note's code. See `/manual/reference/imports#notes`.
    #[schema(example = "stock_ignored")]
    pub code: Cow<'static, str>,
    /// The note as human-readable text.
    #[schema(example = "An update never changes stock.")]
    pub detail: String,
    pub lines: Vec<usize>,
    /// The title of the column that the note is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "Visible")]
    pub column: Option<String>,
    /// If the note's code is `unread_values`: the distinct values in the column that the import ignored,
    /// each cut to 40 characters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(example = json!(["Outbound", "Inbound"]))]
    pub values: Vec<String>,
}

impl ImportNote {
    /// Formats the note's line numbers as ranges, such as `2-5, 9`. Past 20 ranges, an ellipsis
    /// stands for the rest.
    pub fn line_ranges(&self) -> String {
        let mut runs = self.lines.chunk_by(|line, next| line + 1 == *next);
        let ranges = runs.by_ref().take(20).map(|run| match run {
            [first, .., last] => format!("{first}-{last}"),
            _ => run.iter().map(usize::to_string).collect(),
        });
        let mut ranges: Vec<String> = ranges.collect();
        ranges.extend(runs.next().map(|_| "…".to_owned()));
        ranges.join(", ")
    }
}

/// A line that was refused without failing the rest of the import.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct RefusedLine {
    pub line: usize,
    /// The error code. See `/manual/reference/errors`.
    #[schema(example = "wrong_status")]
    pub code: Cow<'static, str>,
}
