//! `firstcome import statement`.

use firstcome_api_types::operation::Request;
use firstcome_api_types::statement::StatementBody;
use firstcome_api_types::words::StatementOutcome;
use firstcome_terminal::client::{Client, print};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{Format, cells, note, table_of};

/// How much of a line's payer and text the table shows.
const TEXT_CHARS_MAX: usize = 60;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome import statement umsaetze.csv --dry-run         says what each line would do
  firstcome import statement umsaetze.csv
  firstcome import statement umsaetze.csv --assign 5:K0F3QZ --assign 9:B0F3R1:reinstate

A line is recorded if it names one unpaid order that lacks exactly its amount. The others are left
for you: assign them here, or in the console. No line is recorded twice, so statements may overlap.")]
pub(super) struct Choices {
    /// Record the statement's line LINE as a transfer for ORDER, whatever its amount. If the order has
    /// ended, append :reinstate, :reinstate:from_other_sale or :pay_back. If it already has a transfer
    /// of that amount, append :repeat. LINE: without an order skips the line. Repeat for each line.
    #[arg(long, value_name = "LINE:ORDER")]
    assign: Vec<String>,
    /// The order of day, month and year, if the file's dates can be read in several ways.
    #[arg(long, value_name = "ORDER", value_parser = ["dmy", "mdy", "ymd"])]
    date_order: Option<String>,
    /// The currency of amounts that name none [default: the shop's].
    #[arg(long, value_name = "CODE")]
    currency: Option<String>,
}

impl Choices {
    /// Uploads a bank statement for import, and prints the report. Returns `Exit::Refused` if a line
    /// that `--assign` gives to an order remains unrecorded.
    pub(super) async fn run(
        self,
        client: &Client,
        import: Request<()>,
        format: Format,
    ) -> anyhow::Result<Exit> {
        let mut import =
            import.filter("date_order", self.date_order).filter("currency", self.currency);
        for assignment in &self.assign {
            import = import.query("assign", assignment);
        }
        let response = client.send(import).await?;
        let mut exit = print(&response, format, report)?;
        let Some(statement) = response.parse_success::<StatementBody>()? else { return Ok(exit) };
        for line in &statement.lines {
            let prefix = format!("{}:", line.line);
            if !self.assign.iter().any(|it| it.starts_with(&prefix) && *it != prefix) {
                continue;
            }
            match line.outcome {
                StatementOutcome::Undecided => exit = Exit::Refused,
                StatementOutcome::Known => note(&format!(
                    "note: line {} was recorded earlier, so --assign does nothing. To move its money, reverse \
                     that transfer and record it with `order transfer`",
                    line.line
                )),
                _ => {}
            }
        }
        Ok(exit)
    }
}

/// Formats the report of a bank statement import. The statement lines that staff still have to resolve,
/// and the counts, come last, so that a long list does not push them off the screen.
fn report(statement: &StatementBody) -> String {
    let recorded = if statement.dry_run { "to record" } else { "recorded" };
    let mut lines: Vec<_> = statement.lines.iter().collect();
    lines.sort_by_key(|line| line.outcome == StatementOutcome::Undecided);
    let table = table_of(&lines, &["LINE", "DATE", "AMOUNT", "ORDER", "RESULT", "TEXT"], |line| {
        let result = match line.outcome {
            StatementOutcome::Recorded => recorded.to_owned(),
            StatementOutcome::Known => "recorded earlier".to_owned(),
            _ => format!("left: {}", line.reason.as_deref().unwrap_or_default()),
        };
        let suggested: Vec<_> =
            line.suggestions.iter().map(|order| format!("{}?", order.name())).collect();
        let order = line
            .order
            .as_ref()
            .map_or_else(|| suggested.join(" "), |order| order.name().to_owned());
        let text: String =
            format!("{} {}", line.payer, line.text).trim().chars().take(TEXT_CHARS_MAX).collect();
        cells![line.line, line.date, line.amount, order, result, text]
    });
    let mut parts = vec![table];
    for note in &statement.notes {
        parts.push(format!("skipped, line {}: {}\n", note.line_ranges(), note.detail));
    }
    let StatementBody { known, undecided, skipped, .. } = statement;
    parts.push(format!(
        "{} {recorded}, {known} recorded earlier, {undecided} left for you, {skipped} skipped\n",
        statement.recorded
    ));
    parts.concat()
}
