//! The column titles and keywords that banks use in their statements. `tests.rs` has a sample of each
//! bank's layout.

use crate::sheet::{Column, Layout, Several};

/// The date column. The booking date is preferred to the value date.
#[rustfmt::skip]
const DATE: Column = Column::new("date", &[
    "booking date", "posting date", "completed date", "date completed (UTC)", "transaction date",
    "Buchungstag", "Buchungsdatum", "Buchung", "Datum", "Boekdatum", "dateOp", "date opération",
    "date de comptabilisation", "fecha", "거래일시", "거래일자", "거래일", "입금일시", "입금일", "일자", "날짜",
    "value date", "Valutadatum", "Wertstellung", "Valuta",
])
.means("The day of booking.");
#[rustfmt::skip]
const AMOUNT: Column = Column::number("amount", &[
    "transaction amount", "Betrag", "Umsatz", "Bedrag", "montant", "importe", "거래금액", "금액", "value",
]).with_currency()
.means("The amount. A statement needs this column or `credit`.");
#[rustfmt::skip]
const CREDIT: Column = Column::number("credit", &[
    "credit amount", "money in", "paid in", "deposit", "deposits", "Haben", "Gutschrift", "Eingang", "crédit",
    "입금액", "입금금액", "입금", "맡기신금액",
]).with_currency()
.means("Money that came in.");
#[rustfmt::skip]
const DEBIT: Column = Column::number("debit", &[
    "debit amount", "money out", "paid out", "withdrawal", "withdrawals", "Soll", "Lastschrift", "Belastung",
    "Ausgang", "débit", "출금액", "출금금액", "출금", "찾으신금액", "지급",
]).with_currency()
.means("Money that went out.");
/// The column with a transfer's payment reference. Columns with notes that the account's owner can edit
/// are left out, because after an edit, a transfer that was already imported would look like a new one.
#[rustfmt::skip]
const TEXT: Column = Column::new("text", &[
    "reference", "payment reference", "description", "transaction description", "details", "memo", "narrative",
    "notification text", "purpose", "message", "Verwendungszweck", "Buchungstext", "Avisierungstext",
    "Mededelingen", "Omschrijving", "Omschrijving-1", "Omschrijving-2", "Omschrijving-3", "Betalingskenmerk",
    "label", "libellé", "concepto", "적요", "송금메모", "거래내용",
]).if_several(Several::All).minor()
.means("The payment reference. A statement needs this column or `payer`.");
#[rustfmt::skip]
const PAYER: Column = Column::new("payer", &[
    "payer name", "partner name", "counter party", "counterparty name", "sender", "name",
    "Beguenstigter/Zahlungspflichtiger", "Begünstigter/Zahlungspflichtiger", "Zahlungspflichtige*r",
    "Auftraggeber/Empfänger", "Begünstigter / Auftraggeber", "Name Zahlungsbeteiligter", "Auftraggeber",
    "Naam tegenpartij", "Naam / Omschrijving", "보낸분/받는분", "의뢰인/수취인", "입금자명", "입금자", "보낸분",
    "기재내용", "거래기록사항", "내용",
]).if_several(Several::All).minor()
.means("The payer's name.");
/// The currency column. All columns with one of these titles are read, because statements from the bank
/// ING have two: the first for the balance, and the second for the amount.
const CURRENCY: Column =
    Column::new("currency", &["payment currency", "Waehrung", "Währung", "Munt", "devise", "통화"])
        .if_several(Several::All)
        .means("The currency of amounts that name none.");
/// The column for the direction of a transfer. Like the status column, it has too many titles to list,
/// so it is recognised by its values or mapped by staff.
const DIRECTION: Column = Column::new("direction", &[])
    .means("Whether the money came in or went out. It is recognised by its values.");
const STATUS: Column =
    Column::new("status", &[]).means("Whether the line is booked. It is recognised by its values.");

/// The columns of a bank statement. Besides the required date, a statement needs an amount or credit
/// column, and a text or payer column.
pub const LAYOUTS: &[Layout] = &[Layout {
    required: &[DATE],
    optional: &[AMOUNT, CREDIT, DEBIT, TEXT, PAYER, CURRENCY, DIRECTION, STATUS],
    ignored: &[],
    ignores_others: true,
}];

#[rustfmt::skip]
const INCOMING: &[&str] = &[
    "credit", "crdt", "cr", "c", "in", "incoming", "haben", "h", "eingang", "gutschrift", "bij", "입금", "+",
];
#[rustfmt::skip]
const OUTGOING: &[&str] = &[
    "debit", "dbit", "dr", "d", "out", "outgoing", "soll", "s", "ausgang", "lastschrift", "belastung", "af",
    "출금", "지급", "-",
];
#[rustfmt::skip]
const NOT_BOOKED: &[&str] = &[
    "pending", "pdng", "processing", "scheduled", "reverted", "reversed", "declined", "failed", "canceled",
    "cancelled", "umsatz vorgemerkt", "vorgemerkt", "offen", "storniert", "abgelehnt", "en attente",
    "in behandeling", "처리중", "대기", "취소",
];

/// Returns whether a cell says that money came in, or `None` if it names no direction.
pub(super) fn is_incoming(cell: &str) -> Option<bool> {
    let word = cell.to_lowercase();
    if INCOMING.contains(&word.as_str()) {
        return Some(true);
    }
    OUTGOING.contains(&word.as_str()).then_some(false)
}

/// Returns whether a cell says that the bank has not booked its line.
pub(super) fn is_not_booked(cell: &str) -> bool {
    NOT_BOOKED.contains(&cell.to_lowercase().as_str())
}
