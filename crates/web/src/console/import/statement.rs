//! The report on an imported bank statement. Statement lines that staff must resolve manually come
//! first, each with the available choices.

use std::collections::BTreeSet;

use firstcome_api_types::audit::OrderCustomerBody;
use firstcome_api_types::file::StatementFile;
use firstcome_api_types::import::{ImportNote, ImportedFile};
use firstcome_api_types::op;
use firstcome_api_types::statement::{StatementBody, StatementLineBody, StatementOrder};
use firstcome_api_types::words::{OrderStatus, StatementOutcome};
use firstcome_i18n::text;
use maud::{Html, html};

use super::mapping::Mapping;
use super::statement_choices::{self, CHOICE, Choices, LEAVE_OUT, TYPED};
use super::upload::{Upload, pager};
use crate::console::field::{Field, Kind};
use crate::console::order_filter::OrderFilter;
use crate::console::orders::TO_SHIP;
use crate::console::parts::{cell, figures, table};
use crate::console::{batch, choices, customers};
use crate::error::PageError;
use crate::form::hidden;
use crate::format::money;
use crate::markup;
use crate::visit::Visit;
use crate::words::{lookup, word};

/// The number of bank statement lines on one page of the import report.
const PAGE_LINES: usize = 100;
/// The import settings for details that a bank statement file may leave open: the order of day and month
/// in dates, and the currency. Each is a parameter of the API.
const SETTINGS: [Field; 2] = [
    Field("date_order", Kind::Choice(date_orders)),
    Field("currency", Kind::Choice(choices::currencies)),
];
/// The hidden field with the date order and currency that the import report was rendered with.
const CHECKED: &str = "checked_settings";

pub(super) struct Report {
    /// The markup that shows which bank transfers the import recorded, and what staff can do next. It
    /// contains its own forms.
    pub(super) next_steps: Html,
    /// The content of the form that records the bank statement's lines as transfers.
    pub(super) lines: Html,
    pub(super) file: ImportedFile,
}

/// Records the statement's lines as transfers if staff have confirmed the preview, and returns a report
/// on the statement's resulting state.
pub(super) async fn run(
    v: &Visit,
    upload: &Upload,
    mapping: &Mapping,
    is_confirmed: bool,
) -> Result<Report, PageError> {
    let request = |choices: &Choices, dry_run: bool| {
        let mut request = mapping.add_to(op::import_statement(&StatementFile(upload.file.clone())));
        for Field(name, _) in SETTINGS {
            request = request.filter(name, upload.text(name));
        }
        choices
            .assignments()
            .fold(request.query("dry_run", dry_run), |request, it| request.query("assign", it))
    };
    let mut choices = Choices::sent(upload);
    let is_checked =
        !choices.has_unchecked && upload.text(CHECKED).unwrap_or("/") == settings_of(upload);
    let mut next_steps = html! {};
    if is_confirmed && is_checked {
        let done = v.send(request(&choices, false)).await?;
        next_steps = result(v, &done, &choices);
        choices.by_line.retain(|_, choice| choice == LEAVE_OUT);
    }
    let statement = v.send(request(&choices, true)).await?;
    let lines = lines(v, &statement, &choices, upload.page()).await?;
    let lines = html! {
        @if markup::is_empty(&next_steps) { p.waiting { (text!(v, "console-statement-checked")) } }
        (hidden(CHECKED, &settings_of(upload))) (lines)
    };
    Ok(Report { next_steps, lines, file: statement.file })
}

fn settings_of(upload: &Upload) -> String {
    SETTINGS.map(|field| upload.text(field.0).unwrap_or_default()).join("/")
}

/// Renders the inputs for details that a bank statement file may leave open: the order of day and month
/// in dates, and the currency.
pub(super) fn settings(v: &Visit, upload: &Upload) -> Html {
    html! { div.fields { @for field in SETTINGS { (field.input(v, upload.text(field.0).unwrap_or_default(), false)) } } }
}

fn date_orders(v: &Visit) -> Vec<(String, String)> {
    ["dmy", "mdy", "ymd"]
        .map(|order| (order.to_owned(), word(v, format!("date_order.{order}"))))
        .into()
}

/// Renders the result of importing a bank statement: how many transfers were recorded, and each line
/// that staff chose to record but the API refused.
fn result(v: &Visit, done: &StatementBody, choices: &Choices) -> Html {
    let is_chosen = |line: &StatementLineBody| {
        choices.by_line.get(&line.line).is_some_and(|it| it != LEAVE_OUT)
    };
    let failed = done
        .lines
        .iter()
        .filter(|line| line.outcome == StatementOutcome::Undecided && is_chosen(line));
    html! {
        div.won role="status" { p { strong { (text!(v, "console-statement-done", count = done.recorded)) } } }
        @for line in failed { p.refused role="alert" { (text!(v, "console-statement-refused", line = line.line)) " " (reason(v, line)) } }
        @if done.recorded > 0 { div.steps.main { (batch::print_all_button(v, &OrderFilter::parse(TO_SHIP[0].query))) } }
    }
}

async fn lines(
    v: &Visit,
    statement: &StatementBody,
    choices: &Choices,
    page: usize,
) -> Result<Html, PageError> {
    let chosen = |line: &StatementLineBody| choices.by_line.get(&line.line).map(String::as_str);
    let mut all: Vec<_> = statement.lines.iter().collect();
    all.sort_by_key(|line| match line.outcome {
        StatementOutcome::Known => 2,
        StatementOutcome::Recorded if chosen(line).is_none() => 1,
        _ => 0,
    });
    let shown: Vec<_> = all.iter().skip(page * PAGE_LINES).take(PAGE_LINES).collect();
    // For the lines that staff must decide, collect the candidate orders, so that staff can compare each
    // payer with those orders' buyers.
    let open = shown
        .iter()
        .filter(|line| line.outcome == StatementOutcome::Undecided || chosen(line).is_some());
    let ids: BTreeSet<_> = open
        .flat_map(|line| line.order.iter().chain(&line.suggestions))
        .map(|order| order.id.clone())
        .collect();
    let (customers, _) = customers::of_ids(v, ids.into_iter().take(100).collect()).await?;
    let rows = shown.iter().map(|line| {
        [
            html! { bdi { (line.payer) } small.note { (line.text) } },
            html! { (v.locale.calendar_date(&line.date)) small.note { (word(v, "line")) " " (line.line) } },
            cell(money(v, &line.amount)),
            outcome(v, line),
            inputs(v, line, chosen(line), &customers),
        ]
    });
    let counts = [
        ("to_record", statement.recorded),
        ("left_for_you", statement.undecided),
        ("recorded_earlier", statement.known),
        ("skipped", statement.skipped),
    ];
    let elsewhere =
        choices.by_line.iter().filter(|(number, _)| shown.iter().all(|line| line.line != **number));
    let (warnings, others): (Vec<_>, Vec<_>) =
        statement.notes.iter().partition(|note| note.code == "taken_back");
    let skipped = |note: &ImportNote| {
        html! { strong { (word(v, "line")) " " (note.line_ranges()) } ": " (word(v, format!("skipped.{}", note.code))) }
    };
    Ok(html! {
        (figures(v, counts))
        @for note in warnings { p.refused role="alert" { (skipped(note)) } }
        @for (number, choice) in elsewhere { (hidden(&format!("{CHOICE}{number}"), choice)) }
        @if statement.recorded + statement.undecided > 0 {
            (hidden("confirmed", "true"))
            // Pressing Enter activates a form's first button, so this hidden one comes first. It only
            // repeats the check, and records nothing.
            button.hidden name="check" value="true" tabindex="-1" aria-hidden="true" { (text!(v, "console-import-check-again")) }
            div.toolbar { button { (text!(v, "console-statement-submit")) } }
        }
        div.statement { (table(v, ["payer", "day", "amount", "order", "action"], rows)) }
        (pager(v, page, all.len(), PAGE_LINES))
        @for note in others { p.hint { (skipped(note)) } }
    })
}

/// Renders a link to the order that a bank statement line matches. If staff must resolve the line
/// manually, also renders why.
fn outcome(v: &Visit, line: &StatementLineBody) -> Html {
    html! {
        @if let Some(order) = &line.order { a href={ "/console/orders/" (order.id) } target="_blank" { code { (order.name()) } } }
        @if line.reason.is_some() { small.note.problem { (reason(v, line)) } }
    }
}

fn reason(v: &Visit, line: &StatementLineBody) -> String {
    let reason = line.reason.as_deref().unwrap_or_default();
    if let ("amount_differs", Some(order)) = (reason, &line.order) {
        return text!(v, "console-statement-differs", amount = money(v, &order.amount));
    }
    let of_problem = || v.locale.lookup(&format!("problem-{reason}-title"), None);
    lookup(v, &format!("undecided.{reason}")).or_else(of_problem).unwrap_or_else(|| word(v, reason))
}

/// Renders the drop-down of choices for a bank statement line. Unless the line was matched to an order
/// automatically, adds a text field in which staff can name another order.
fn inputs(
    v: &Visit,
    line: &StatementLineBody,
    chosen: Option<&str>,
    customers: &[OrderCustomerBody],
) -> Html {
    if line.outcome == StatementOutcome::Known {
        return cell(word(v, "recorded_earlier"));
    }
    let describe = |order: &StatementOrder| {
        let buyer =
            customers.iter().find(|it| it.order_id == order.id).and_then(|it| it.name.as_deref());
        let parts = [
            Some(order.name().to_owned()),
            buyer.map(str::to_owned),
            (order.status == OrderStatus::PaymentPending && order.amount != line.amount)
                .then(|| text!(v, "console-statement-order-of", amount = money(v, &order.amount))),
        ];
        parts.into_iter().flatten().collect::<Vec<_>>().join(" · ")
    };
    let offered = statement_choices::offered(v, line, chosen, describe);
    // Preselect an order that staff typed in only if the dry run accepted it. Identify it by
    // `order.name()` instead of the typed text, because staff may have formatted the order number
    // differently.
    let selected = match (chosen, &line.order) {
        (Some(choice), Some(order)) if line.outcome == StatementOutcome::Recorded => {
            format!("{}{}", order.name(), choice.find(':').map_or("", |at| &choice[at..]))
        }
        (Some(LEAVE_OUT), _) => LEAVE_OUT.to_owned(),
        _ => String::new(),
    };
    let is_exact = line.outcome == StatementOutcome::Recorded && chosen.is_none();
    html! { span.choices {
        @if offered.len() > 1 {
            select name={ (CHOICE) (line.line) } aria-label=(text!(v, "console-statement-choice", line = line.line)) {
                @for (value, label) in &offered { option value=(value) selected[*value == selected] { (label) } }
            }
        }
        @if !is_exact {
            input name={ (TYPED) (line.line) } autocomplete="off" placeholder=(text!(v, "console-statement-other-order"))
                aria-label={ (text!(v, "console-statement-other-order")) ", " (word(v, "line")) " " (line.line) };
        }
    } }
}
