//! Imports a courier's spreadsheet of shipments. Each line marks an order as shipped, or corrects its
//! tracking data.

use std::collections::{BTreeMap, BTreeSet};

use firstcome_api_types::import::ImportedLine;
use firstcome_domain::command::OrderShip;
use firstcome_domain::id::OrderId;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::order::{Order, OrderNumber, Status};
use firstcome_domain::order_archive::ArchivedOrder;
use firstcome_domain::value::CARRIER_CHARS_MAX;
use firstcome_domain::{Action, View as _};
use firstcome_input::{blank, code, tracking};
use firstcome_secrets::buyer_text::opened;
use firstcome_secrets::keys::Keys;
use firstcome_storage::query::ReadView;

use super::references::{Reference, References};
use super::report::{CORRECT, Note, Report, SHIP};
use super::step::{self, Effect, Step};
use super::{evidence, unread};
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::request::sheet::{self, Column, Layout, Line, Several, THEN};
use crate::response::success::ApiResponse;
use crate::route::admin::order_filter::today;
use crate::series::key_of;

/// The column of a shipment file that holds this shop's order id or number, and its alternative titles.
/// The unambiguous titles come first, because a courier's file may also have the courier's own order
/// numbers.
#[rustfmt::skip]
const ORDER: Column = Column::new("order_id", &[
    "고객주문번호", "쇼핑몰주문번호", "customer order number", "주문 ID", "order number",
    "order no", "order nr", "order", "주문번호", "주문", "상품주문번호", "order reference",
    "order ref", "customer reference", "reference", "reference number", "reference no",
])
.means("An order's ID or number, which may stand among other words or have a suffix such as `-1`.");
#[rustfmt::skip]
const TRACKING_NO: Column = Column::new("tracking_no", &[
    "tracking number", "tracking nr", "tracking num", "tracking code", "tracking id", THEN,
    "tracking", THEN,
    "waybill", "waybill number", "waybill no", "awb", "awb number", "awb no", THEN,
    "consignment number", "parcel number", "shipment number", THEN,
    "운송장번호", "송장번호", "운송장", "송장", "등기번호", "택배송장번호", THEN, "배송번호",
]).if_several(Several::MustAgree)
.means("The tracking number.");
#[rustfmt::skip]
const CARRIER: Column = Column::words("carrier", &[
    "carrier name", "courier", "courier name", "shipping carrier", "shipping company",
    "shipping provider", "tracking company", "delivery company", "택배사", "택배사명", "택배회사",
    "배송사", "배송업체", "운송사",
])
.means("Optional. Buyers get a tracking link if it is the whole name of a known carrier, such as DHL, UPS or Royal Mail.");
/// The layouts of a shipment file. A courier's sheet or an order export has many more columns than the
/// import reads.
pub(crate) const LAYOUTS: &[Layout] = &[Layout {
    required: &[ORDER, TRACKING_NO],
    optional: &[CARRIER],
    ignored: &[],
    ignores_others: true,
}];
/// Placeholders that people enter when there is no tracking number yet.
const PLACEHOLDERS: [&str; 6] = ["", "-", "--", "n/a", "없음", "미발송"];

const NO_SUCH_ORDER: &str = "there is no such order";

struct Shipment {
    summary: ImportedLine,
    key: [u8; 32],
    action: Action,
}

impl Step for Shipment {
    fn summary(&self) -> &ImportedLine {
        &self.summary
    }

    async fn take(&self, call: &Call) -> Result<Effect, Problem> {
        step::decide(call, self.key, &self.action).await
    }
}

/// Imports an uploaded file of tracking numbers, which marks orders as shipped or corrects their
/// shipments, and responds with a report. Skips voided labels and return labels. Also skips other shops'
/// parcels, if the file is a courier's and includes some of ours. If any remaining line is invalid,
/// refuses the whole file and changes nothing. A dry run only reports.
pub(crate) async fn import(call: Call) -> Result<ApiResponse, Problem> {
    let (table, file, fields) = sheet::read(&call, LAYOUTS).await?;
    let is_dry_run = step::is_dry_run(&call)?;
    let today = today(&call)?;
    let keys = call.app.keys.clone();
    let checked = step::check(&call, move |rows| {
        let mut report = Report::new(file);
        // Report the values of columns that the import ignores. A dry run reports all of these columns.
        // A real import still reports those whose values differ between lines, because marking an order
        // as shipped cannot be undone.
        let unread = unread::columns(&table).filter(|it| !evidence::is_exported(&table, &it.title));
        unread.filter(|it| is_dry_run || it.values.len() > 1).for_each(|it| report.note_values(it));
        let references =
            References::new(rows, table.lines.iter().map(|line| line.cell("order_id")));
        let mut check =
            Check { rows, keys: &keys, references, today, fields, report, seen: BTreeMap::new() };
        // A courier's file may include other senders' parcels. Skip them only if at least one line
        // refers to an order of this shop. If no line does, the wrong column may have been taken for the
        // order number.
        let is_mixed =
            !evidence::is_our_export(&table) && table.lines.iter().any(|it| !check.is_foreign(it));
        let status_columns = evidence::StatusColumns::of(&table);
        // A courier's file may have one line for the creation of a shipping label and another for
        // voiding it, so collect the voided labels first.
        let voided = table.lines.iter().filter(|it| status_columns.say_no_parcel(it));
        let voided: BTreeSet<_> = voided.map(label_of).collect();
        let shipments = table.lines.iter().filter_map(|line| {
            if is_mixed && !lacks_number(line) && check.is_foreign(line) {
                check.report.skip(line.number, Note::NotOurs);
            } else if voided.contains(&label_of(line)) {
                check.report.skip(line.number, Note::NoParcel);
            } else {
                return check.line(line);
            }
            None
        });
        let sequences: Vec<_> = shipments.map(|shipment| vec![shipment]).collect();
        check.fields.finish().map_err(|problem| sheet::refusal(problem, &check.report.file))?;
        Ok((sequences, check.report))
    });
    let (sequences, report) = checked.await?;
    step::carry_out(&call, &[sequences], report).await
}

/// Returns the order reference and the tracking number in a line of a shipment file.
fn label_of(line: &Line) -> (&str, &str) {
    (line.cell("order_id"), line.cell("tracking_no"))
}

struct Check<'r> {
    rows: &'r ReadView,
    keys: &'r Keys,
    references: References<'r>,
    today: Date,
    fields: Fields,
    report: Report,
    /// The first line of the file that names each order, and the command built from it.
    seen: BTreeMap<OrderId, (usize, OrderShip)>,
}

impl Check<'_> {
    /// Validates a line of a shipment file and returns the shipment to record. Returns `None` if
    /// the line is invalid, is skipped or changes nothing.
    fn line(&mut self, line: &Line) -> Option<Shipment> {
        let at = sheet::pointer(line.number);
        let written = line.cell("tracking_no");
        if lacks_number(line) {
            self.report.skip(line.number, Note::NoTrackingNo);
            return None;
        }
        let order_at = format!("{at}/order_id");
        let order = self.order_named(line.cell("order_id"));
        let order = order.inspect_err(|(code, why)| self.fields.wrong(&order_at, code, why)).ok();
        // Accept the order's stored tracking number without validating it, because our own export
        // contains it. Also accept it without leading zeros, which a spreadsheet drops when it saves
        // that export.
        let stored = order.as_ref().and_then(|order| order.tracking_no.as_ref()?.to_plain());
        let tracking_no = stored
            .filter(|it| it == written || it.trim_start_matches('0') == written)
            .or_else(|| {
                let wrong = |error: &tracking::TrackingError| {
                    self.fields.wrong(
                        format!("{at}/tracking_no"),
                        error.code(),
                        &error.to_string(),
                    );
                };
                tracking::read_cell(written).inspect_err(wrong).ok()
            });
        let carrier = line.filled("carrier").map(str::to_owned);
        let carrier =
            self.fields.optional_text(format!("{at}/carrier"), carrier, CARRIER_CHARS_MAX, false);
        let order = order?;
        let tracking_no = tracking_no?;
        let ship = OrderShip { id: order.id, tracking_no: Some(tracking_no.into()), carrier };
        // An order export has one row per item, so the same order may appear more than once.
        if let Some((first, sent)) = self.seen.get(&order.id) {
            let what =
                if sent.tracking_no == ship.tracking_no { "carrier" } else { "tracking number" };
            let detail = format!("has another {what} in line {first}");
            self.fields.check(*sent == ship, &order_at, "duplicate", &detail);
            return None;
        }
        self.seen.insert(order.id, (line.number, ship.clone()));
        self.report.read(line.number);
        let shipment = shipment(line.number, &order, ship)?;
        let status = order.status;
        let has_slipped = status == Status::Canceled && order.extra.had_label;
        if has_slipped {
            self.report.note(line.number, Note::WasCanceled);
        } else if order.has_open_cancellation() {
            self.report.note(line.number, Note::AskedToCancel);
        }
        if status == Status::Paid && order.extra.is_label_outdated {
            self.report.note(line.number, Note::LabelOutdated);
        }
        if status == Status::Paid && order.is_pre_order_on(self.today) {
            self.report.note(line.number, Note::NotDue);
        }
        let is_ready =
            status == Status::Paid || order.lacks_tracking_no() || status.is_sold() || has_slipped;
        let detail = format!("cannot be shipped: its status is {}", status.as_str());
        self.fields.check(is_ready, &order_at, "wrong_status", &detail);
        Some(shipment)
    }

    fn is_foreign(&self, line: &Line) -> bool {
        matches!(self.references.read(line.cell("order_id")), Reference::Foreign)
    }

    /// Returns the order that a cell refers to, or an error code and message if it does not identify
    /// exactly one.
    fn order_named(&self, cell: &str) -> Result<Order, (&'static str, String)> {
        let is_number = code::id(cell).parse::<OrderNumber>().is_ok();
        let (code, why) = if is_number {
            ("not_found", NO_SUCH_ORDER)
        } else {
            ("invalid", "must be the ID or the number of an order")
        };
        let id = match self.references.read(cell) {
            Reference::Ours(named) if named.len() > 1 => {
                return Err(("invalid", "names several orders".to_owned()));
            }
            Reference::Ours(named) => {
                named.first().copied().ok_or_else(|| (code, why.to_owned()))?
            }
            Reference::Mistyped(number) => {
                return Err((code, format!("{why}; is {number} meant?")));
            }
            Reference::Foreign => return Err((code, why.to_owned())),
        };
        let order = self.rows.get::<Order>(id);
        order.map(|it| opened(self.rows, self.keys, &it).into_owned()).ok_or_else(|| {
            match self.rows.get::<ArchivedOrder>(id) {
                Some(_) => ("archived", "the order is archived".to_owned()),
                None => ("not_found", NO_SUCH_ORDER.to_owned()),
            }
        })
    }
}

/// Checks whether the line's tracking number is empty, or a placeholder such as `-` or `n/a`.
fn lacks_number(line: &Line) -> bool {
    PLACEHOLDERS.contains(&blank::fold(line.cell("tracking_no")).to_lowercase().as_str())
}

/// Builds the import step that ships an order or corrects its tracking data. Returns `None` if the
/// order already has this tracking number and carrier.
fn shipment(line: usize, order: &Order, ship: OrderShip) -> Option<Shipment> {
    let is_new_number = ship.tracking_no != order.tracking_no;
    let is_new_carrier = ship.carrier.is_some() && ship.carrier != order.extra.carrier;
    if !is_new_number && !is_new_carrier {
        return None;
    }
    let replaced = [
        (is_new_number && order.tracking_no.is_some()).then_some("tracking_no"),
        (is_new_carrier && order.extra.carrier.is_some()).then_some("carrier"),
    ];
    let changed: Vec<_> = replaced.into_iter().flatten().map(Into::into).collect();
    let action = if changed.is_empty() { SHIP } else { CORRECT }.into();
    let name = ship.tracking_no.as_ref()?.to_plain()?;
    // The idempotency key includes the order's version, so that changing back to an earlier tracking
    // number is not seen as a retry.
    let key = key_of(&[
        "shipment".to_owned(),
        order.id.to_string(),
        order.row.version.to_string(),
        name.clone(),
        ship.carrier.clone().unwrap_or_default(),
    ]);
    let summary = ImportedLine {
        line,
        action,
        id: order.id.to_string(),
        name,
        changed,
        ..ImportedLine::default()
    };
    Some(Shipment { summary, key, action: Action::OrderShip(ship) })
}
