//! Parses bank statements in CSV files and workbooks. Banks tell incoming from outgoing money by the
//! amount's sign, by separate credit and debit columns, or by a keyword.

use std::collections::{BTreeMap, BTreeSet};

use firstcome_domain::value::{Currency, Money};

use super::columns::{is_incoming, is_not_booked};
use super::{Context, Credit, Debit, Skip, Statement, amount, day, one_line};
use crate::price;
use crate::sheet::{Cause, Fault, Header, Line, Table, split_currency};

/// The classification of a statement's line, such as a credit or a debit.
enum Kind {
    Credit(Money),
    Debit(Money),
    Skipped(Skip),
}

/// Finds the credits among the lines of a table.
pub(super) fn read(table: Table, context: Context) -> Result<Statement, Vec<Fault>> {
    require_columns(&table.header)?;
    let mut faults = table.faults;
    let reader =
        Reader { header: &table.header, directions: direction_columns(&table.lines), context };
    let mut statement = Statement::default();
    let mut kinds = Vec::new();
    for line in &table.lines {
        match reader.kind_of(line) {
            Ok(kind) => kinds.push((line, kind)),
            Err(fault) => faults.push(fault),
        }
    }
    if !faults.is_empty() {
        return Err(faults);
    }
    // Parse the dates of outgoing payments too, because they help to tell whether the day or the month
    // comes first.
    let is_dated = |kind: &Kind| matches!(kind, Kind::Credit(_) | Kind::Debit(_));
    let dated = kinds.iter().filter(|(_, kind)| is_dated(kind));
    let cells: Vec<_> = dated.map(|(line, _)| (line.number, line.cell("date"))).collect();
    let days = day::read_all(&cells, context)?;
    let days: BTreeMap<_, _> = cells.iter().map(|(number, _)| *number).zip(days).collect();
    for (line, kind) in kinds {
        match kind {
            Kind::Skipped(skip) => statement.skipped.push((line.number, skip)),
            Kind::Debit(money) => {
                let text = one_line(line.all("payer").chain(line.all("text")));
                let amount = money.amount.saturating_abs();
                statement.debits.push(Debit { line: line.number, amount, text });
                statement.skipped.push((line.number, Skip::Outgoing));
            }
            Kind::Credit(money) => statement.credits.push(Credit {
                line: line.number,
                day: days[&line.number],
                money,
                payer: one_line(line.all("payer")),
                text: one_line(line.all("text")),
            }),
        }
    }
    Ok(statement)
}

fn require_columns(header: &Header) -> Result<(), Fault> {
    for (column, other) in [("amount", "credit"), ("text", "payer")] {
        if !header.has(column) && !header.has(other) {
            return Err(Fault {
                line: header.number,
                column: Some(column),
                cause: Cause::MissingColumn,
            });
        }
    }
    Ok(())
}

/// Returns whether a line's date cell starts like a date. Below the transactions, that column may hold a
/// word such as "Balance".
fn has_date(line: &Line) -> bool {
    let cell = line.cell("date");
    cell.starts_with(|c: char| c.is_ascii_digit())
        || day::read(cell, day::DateOrder::DayFirst).is_ok()
}

/// Returns the positions of the unrecognised columns in which every transaction has a debit or credit
/// marker, such as the German `S` or `H`.
fn direction_columns(lines: &[Line]) -> BTreeSet<usize> {
    let of_line = |line: &Line| -> BTreeSet<usize> {
        let cells = line.unread().filter(|(_, cell)| is_incoming(cell).is_some());
        cells.map(|(place, _)| place).collect()
    };
    let transactions =
        lines.iter().filter(|line| has_date(line) && line.filled("amount").is_some());
    let mut places =
        transactions.clone().map(of_line).reduce(|all, next| &all & &next).unwrap_or_default();
    // A column that contains only dashes counts as empty.
    places.retain(|place| transactions.clone().any(|line| line.at(*place) != Some("-")));
    places
}

struct Reader<'t> {
    header: &'t Header,
    directions: BTreeSet<usize>,
    context: Context,
}

impl Reader<'_> {
    fn kind_of(&self, line: &Line) -> Result<Kind, Fault> {
        let others = line.unread().map(|(_, cell)| cell);
        if others.chain([line.cell("status"), line.cell("date")]).any(is_not_booked) {
            return Ok(Kind::Skipped(Skip::Pending));
        }
        if !has_date(line) {
            return Ok(Kind::Skipped(Skip::NoTransaction));
        }
        // Some banks have columns for amount, credit and debit, and fill in either the amount or the
        // other two.
        let credit = self.money(line, "credit")?;
        if credit.is_none()
            && let Some(money) = self.money(line, "debit")?
        {
            return Ok(Kind::Debit(money));
        }
        let Some(money) = credit.or(self.money(line, "amount")?) else {
            return Ok(Kind::Skipped(Skip::NoTransaction));
        };
        if money.amount < 0 || self.says_outgoing(line)? {
            return Ok(Kind::Debit(money));
        }
        Ok(Kind::Credit(money))
    }

    fn says_outgoing(&self, line: &Line) -> Result<bool, Fault> {
        if line.has("direction") {
            let cell = line.cell("direction");
            let unknown =
                || fault(line, "direction", format!("{cell:?} is neither credit nor debit"));
            return Ok(!is_incoming(cell).ok_or_else(unknown)?);
        }
        let mut cells = self.directions.iter().filter_map(|place| line.at(*place));
        Ok(cells.any(|cell| is_incoming(cell) == Some(false)))
    }

    /// Reads the amount in a column. Returns `None` if it is empty or zero.
    fn money(&self, line: &Line, column: &'static str) -> Result<Option<Money>, Fault> {
        let cell = line.cell(column);
        if cell.is_empty() || cell == "-" {
            return Ok(None);
        }
        let money = amount::read(cell, self.currency(line, column)?, line.is_number(column));
        let money = money.map_err(|error| fault(line, column, error.to_string()))?;
        Ok((money.amount != 0).then_some(money))
    }

    /// Returns the currency of an amount in `column`. It is taken from the line's currency cell, or else
    /// from the column's title, or else from the default in `self.context`.
    fn currency(&self, line: &Line, column: &str) -> Result<Option<Currency>, Fault> {
        let in_title = self.header.title(column).and_then(split_currency).map(|(_, unit)| unit);
        let Some(named) = line.all("currency").last().or(in_title) else {
            return Ok(self.context.currency);
        };
        let currency = price::read_currency(named, self.context.currency);
        currency.map(Some).map_err(|error| fault(line, "currency", error.to_string()))
    }
}

fn fault(line: &Line, column: &'static str, message: String) -> Fault {
    Fault { line: line.number, column: Some(column), cause: Cause::Statement(message) }
}
