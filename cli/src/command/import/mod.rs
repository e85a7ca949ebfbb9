//! `firstcome import ...`: products, shipments and bank statements from files.

mod statement;

use std::path::PathBuf;
use std::time::Duration;

use clap::{Subcommand, ValueEnum};
use firstcome_api_types::import::{ImportBody, ImportedLine};
use firstcome_api_types::op;
use firstcome_api_types::operation::{Operation, Request};
use firstcome_domain::Role;
use firstcome_domain::kernel::currency::format_price;
use firstcome_input::sheet::limits::FILE_BYTES_MAX;
use firstcome_terminal::client::{Remote, print};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::Format;

/// The timeout for an import, which matches the node's own time limit.
const LIMIT: Duration = Duration::from_mins(5);

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome import products lamps.xlsx --dry-run     says what each line would do
  firstcome import products lamps.xlsx
  firstcome import products corrected.csv --same-name update
  firstcome import shipments parcels.csv
  firstcome import shipments dhl.csv --column Referenz=order_id --column Sendung=tracking_no
  firstcome import statement umsaetze.csv --dry-run
  firstcome import products shop.xlsx --sheet Chairs --column 'Unit price='

One line names the columns, in English or Korean. Products have name, price (12.50EUR) and stock,
and if you like sku, description, image_url, options and more; product exports of this shop, Shopify
and WooCommerce work as they are. Shipments have order_id, tracking_no and, if you like, carrier.
For other titles, say what each column is with --column.
Nothing is imported while a line is wrong. If an import is interrupted, run it again: it goes on
where it stopped, and no line has an effect twice.")]
pub(crate) struct Args {
    #[command(flatten)]
    remote: Remote,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Create products, and update those whose ID or SKU exists. An update never changes stock.
    Products {
        #[command(flatten)]
        source: Source,
        /// What to do with a line that matches an existing product by name, but not by ID or SKU, and
        /// differs from that product [default: refuse].
        #[arg(long, value_name = "ACTION")]
        same_name: Option<SameName>,
        /// Publish the products that the import would otherwise leave as drafts. Products that the file
        /// itself marks as drafts stay drafts.
        #[arg(long)]
        publish: bool,
        /// What else gets a new price, as in `product update`. Required if one would miss buyers.
        #[arg(long, value_parser = super::price::applies_to())]
        price_applies_to: Option<String>,
    },
    /// Mark the orders listed in a file as shipped, or correct their tracking numbers and carriers.
    Shipments(Source),
    /// Record the bank transfers of a statement: CSV, .xlsx or CAMT.053.
    Statement {
        #[command(flatten)]
        source: Source,
        #[command(flatten)]
        choices: statement::Choices,
    },
}

#[derive(Clone, Copy, ValueEnum)]
enum SameName {
    /// Import nothing, and report the product that has the same name.
    Refuse,
    /// Update the product that has the same name.
    Update,
    /// Create another product.
    Create,
}

#[derive(clap::Args)]
struct Source {
    /// CSV file or Excel workbook (.xlsx); a statement may also be CAMT.053.
    file: PathBuf,
    /// Check the file and show what importing each line would change, but import nothing.
    #[arg(long)]
    dry_run: bool,
    /// Import the column titled TITLE as the field FIELD; TITLE= ignores the column. Repeat for each
    /// column.
    #[arg(long, value_name = "TITLE=FIELD")]
    column: Vec<String>,
    /// The sheet of a workbook [default: the first visible one with a header].
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
}

impl Source {
    /// Reads the file, and builds the request that imports it.
    fn request(self, operation: &'static Operation) -> anyhow::Result<Request<()>> {
        let file = crate::file::read(&self.file, FILE_BYTES_MAX)?;
        let mut request = operation.request(&[], Some(file.into())).query("dry_run", self.dry_run);
        for pair in &self.column {
            request = request.query("column", pair);
        }
        Ok(request.filter("sheet", self.sheet))
    }
}

pub(crate) async fn run(args: Args, format: Format) -> anyhow::Result<Exit> {
    let client = || anyhow::Ok(args.remote.client(Role::Admin)?.with_min_timeout(LIMIT));
    let import = match args.verb {
        Verb::Products { source, same_name, publish, price_applies_to } => {
            let same_name = match same_name {
                None | Some(SameName::Refuse) => None,
                Some(SameName::Update) => Some("update"),
                Some(SameName::Create) => Some("create"),
            };
            let import = source.request(op::import_products::OPERATION)?;
            let import = import.filter("price_applies_to", price_applies_to);
            import.filter("same_name", same_name).filter("publish", publish.then_some(true))
        }
        Verb::Shipments(source) => source.request(op::import_shipments::OPERATION)?,
        Verb::Statement { source, choices } => {
            let import = source.request(op::import_statement::OPERATION)?;
            return choices.run(&client()?, import, format).await;
        }
    };
    let response = client()?.send(import).await?;
    let exit = print(&response, format, done)?;
    let is_partial =
        response.parse_success::<ImportBody>()?.is_some_and(|it| !it.refused.is_empty());
    Ok(if is_partial { Exit::Refused } else { exit })
}

/// Formats the result of an import for the terminal. The counts come last, where a long list does
/// not push them off the screen.
fn done(import: &ImportBody) -> String {
    let mut lines: Vec<_> = import.lines.iter().map(described).collect();
    lines.extend(import.notes.iter().map(|note| match note.lines.len() {
        0 => note.detail.clone(),
        1 => format!("line {}: {}", note.line_ranges(), note.detail),
        _ => format!("lines {}: {}", note.line_ranges(), note.detail),
    }));
    lines.extend(import.file.sheet.iter().map(|name| format!("sheet that is read: {name}")));
    let columns = import.file.columns.iter();
    let read: Vec<_> =
        columns.filter_map(|it| Some(format!("{}={}", it.title, it.field.as_ref()?))).collect();
    if import.dry_run && !read.is_empty() {
        lines.push(format!("columns that are read: {}", read.join(", ")));
    }
    if !import.ignored_columns.is_empty() {
        lines.push(format!("columns that are not read: {}", import.ignored_columns.join(", ")));
    }
    lines.extend(
        import.refused.iter().map(|it| format!("line {} was refused: {}", it.line, it.code)),
    );
    let imported = if import.dry_run { "lines to import" } else { "lines imported" };
    let skipped =
        if import.skipped > 0 { format!(", {} skipped", import.skipped) } else { String::new() };
    lines.push(format!("{} {imported}, {} unchanged{skipped}", import.imported, import.unchanged));
    if import.corrected > 0 {
        lines.push(format!("{} of them correct an earlier shipment", import.corrected));
    }
    lines.join("\n") + "\n"
}

fn described(line: &ImportedLine) -> String {
    let ImportedLine { line, action, id, name, changed, price, stock, visibility } = line;
    let offer = price.as_ref().zip(visibility.as_ref()).map(|(price, visibility)| {
        let stock = stock.map_or_default(|units| format!(", {units} in stock"));
        format!(" ({}{stock}, {visibility})", format_price(price.amount, &price.currency))
    });
    let changed =
        if changed.is_empty() { String::new() } else { format!(": {}", changed.join(", ")) };
    format!("line {line}: {action} {id} \"{name}\"{changed}{}", offer.unwrap_or_default())
}
