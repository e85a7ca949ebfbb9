//! Matches each incoming payment in a bank statement to an order, and decides whether it can be
//! recorded.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::rfc3339;
use firstcome_api_types::statement::{StatementLineBody, StatementOrder};
use firstcome_api_types::words::StatementOutcome;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::identity::Digest;
use firstcome_domain::order::unpaid::awaiting_transfer;
use firstcome_domain::order::{Order, OrderNumber, Status};
use firstcome_domain::order_archive::ArchivedOrder;
use firstcome_domain::payment::statement::{Obstacle, Purpose, StatementRecord, latest_order};
use firstcome_domain::payment::statement_line::StatementLine;
use firstcome_domain::value::{NOTE_CHARS_MAX, is_text};
use firstcome_domain::{Millis, OrderId, View as _};
use firstcome_input::statement::{Credit, Debit, Skip, Statement};
use firstcome_input::{blank, code};
use firstcome_secrets::fairness::FairnessKeys;
use firstcome_storage::query::ReadView;
use jiff::Timestamp;
use unicode_normalization::UnicodeNormalization as _;

use super::assignment::{Assignment, Assignments};
use crate::import::numbers;
use crate::route::admin::revenue::zone_of;

pub(super) const OUTGOING: &str = "outgoing";
pub(super) const PENDING: &str = "pending";
pub(super) const OTHER_CURRENCY: &str = "other_currency";
pub(super) const TAKEN_BACK: &str = "taken_back";
const NO_ORDER: &str = "no_order";

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
/// The maximum age of a bank transfer that can be recorded. The domain crate rejects older transfers.
const AGE_MAX_MS: i64 = 366 * DAY_MS;
/// How far in the future a statement line's date may be. Banks date the transfers of a weekend or a
/// holiday on the next working day.
const AHEAD_MAX_MS: i64 = 7 * DAY_MS;
/// The maximum time by which a bank transfer may predate its order. If the transfer is any older, its
/// date was misread or it pays for something else. Some margin is needed, because staff may enter an
/// order after its money has arrived.
const BEFORE_ORDER_MAX_MS: i64 = 60 * DAY_MS;
/// The maximum number of bank statement lines for which orders are suggested, because looking for
/// mistyped order numbers is slow.
const SUGGESTED_LINES_MAX: usize = 200;
/// The maximum number of orders suggested for a statement line. If more orders than this are waiting for
/// exactly the line's amount, none is suggested on that basis.
const SUGGESTIONS_MAX: usize = 10;
/// The maximum number of orders awaiting a bank transfer that are checked as possible matches for a
/// statement line that mentions no order.
const AWAITED_MAX: usize = 10_000;
/// The maximum number of characters of a transfer's payer name or reference text that are searched and
/// shown. Banks allow a few hundred.
const TEXT_CHARS_MAX: usize = 600;

/// An incoming transfer in a bank statement.
pub(super) struct Line {
    pub(super) body: StatementLineBody,
    /// The command that records this transfer, or `None` if it is not to be recorded.
    pub(super) command: Option<StatementRecord>,
}

impl Line {
    /// Marks the line as undecided for `reason`, so that staff must handle it.
    pub(super) fn leave(&mut self, reason: &str) {
        self.body.outcome = StatementOutcome::Undecided;
        self.body.reason = Some(reason.to_owned());
    }
}

/// The keyed hashes by which later imports recognise a bank statement line.
#[derive(Clone, Copy)]
struct Digests {
    line: Digest,
    gist: Option<Digest>,
}

/// The numbers of the bank statement's skipped lines, grouped by the reason for skipping them.
pub(super) type Skipped = BTreeMap<&'static str, Vec<usize>>;

pub(super) struct Planner<'r> {
    rows: &'r ReadView,
    keys: &'r FairnessKeys,
    now: Millis,
    /// The amount and purpose of each statement line that has been accepted so far, grouped by order.
    claims: BTreeMap<OrderId, Vec<(i64, Purpose)>>,
}

impl<'r> Planner<'r> {
    pub(super) const fn new(rows: &'r ReadView, keys: &'r FairnessKeys, now: Millis) -> Self {
        Self { rows, keys, now, claims: BTreeMap::new() }
    }

    /// Matches a bank statement's lines to orders. Returns the incoming transfers in file order, and the
    /// numbers of the skipped lines, grouped by reason.
    pub(super) fn plan(
        mut self,
        statement: Statement,
        assignments: &Assignments,
    ) -> (Vec<Line>, Skipped) {
        let mut skipped = Skipped::new();
        let digests = self.digests(&statement.credits);
        let mut credits: Vec<_> = statement.credits.iter().zip(digests).collect();
        // Leave the statement lines that staff assigned by hand until the end. Otherwise such a line
        // could take an order away from the line that pays exactly what the order owes.
        credits.sort_by_key(|(credit, _)| assignments.contains_key(&credit.line));
        let mut lines = Vec::new();
        for (credit, digests) in credits {
            let assignment = assignments.get(&credit.line);
            let line = self.line(credit, digests, assignment);
            if assignment.is_none() && self.is_in_other_currency(&line) {
                skipped.entry(OTHER_CURRENCY).or_default().push(credit.line);
            } else {
                lines.push(line);
            }
        }
        let taken_back = statement.debits.iter().filter(|debit| self.may_take_back(debit));
        let taken_back: BTreeSet<_> = taken_back.map(|debit| debit.line).collect();
        for (line, skip) in statement.skipped {
            let code = match skip {
                Skip::Outgoing if taken_back.contains(&line) => TAKEN_BACK,
                Skip::Outgoing => OUTGOING,
                Skip::Pending => PENDING,
                Skip::NoTransaction => "no_transaction",
            };
            skipped.entry(code).or_default().push(line);
        }
        lines.sort_by_key(|line| line.body.line);
        self.suggest(&mut lines);
        (lines, skipped)
    }

    /// Returns the hashes by which each incoming transfer is recognised in later imports. They ignore
    /// case, spaces and punctuation, which differ between a bank's export formats.
    fn digests(&self, credits: &[Credit]) -> Vec<Digests> {
        let mut counts: BTreeMap<String, u32> = BTreeMap::new();
        let mut digest = |credit: &Credit, text: &str| {
            let day = rfc3339::format_date(credit.day);
            let content =
                format!("{day} {} {} {text}", credit.money.amount, credit.money.currency.as_str());
            let count = counts.entry(content.clone()).or_default();
            *count += 1;
            self.keys.digest("statement_line", &[content.as_bytes(), &count.to_be_bytes()])
        };
        let mut all = Vec::new();
        for credit in credits {
            let words = format!("{} {}", credit.payer, credit.text);
            let words: String = words.chars().take(2 * TEXT_CHARS_MAX).collect();
            // Each transfer gets two hashes, and both cover its date and amount. The `line` hash also
            // covers its payer and text. The `gist` hash instead covers the order that the transfer
            // names, or else its payer. The `from:` prefix in the input of `gist` ensures that the two
            // differ, because the input of `line` never contains a colon.
            let named = numbers::named(self.rows, &words).pop_first();
            let source = named.map_or_else(|| letters_of(&credit.payer), |order| order.to_string());
            let gist = if source.is_empty() {
                None
            } else {
                Some(digest(credit, &format!("from:{source}")))
            };
            all.push(Digests { line: digest(credit, &letters_of(&words)), gist });
        }
        all
    }

    /// Returns whether an outgoing payment may be a refund for an order. The payment's text must mention
    /// the order. Its amount must equal the order's paid total, an incoming transfer for the order that
    /// this import will record, or what the buyer is still owed.
    fn may_take_back(&self, debit: &Debit) -> bool {
        let text: String = debit.text.chars().take(2 * TEXT_CHARS_MAX).collect();
        let named = numbers::named(self.rows, &text);
        named.into_iter().filter_map(|id| latest_order(self.rows, id)).any(|order| {
            let mut claims = self.claims.get(&order.id).into_iter().flatten();
            claims.any(|(amount, _)| *amount == debit.amount)
                || (order.status.is_sold() && order.total == debit.amount)
                || owed_back(&order) == debit.amount
        })
    }

    fn line(&mut self, credit: &Credit, digests: Digests, assignment: Option<&Assignment>) -> Line {
        let body = StatementLineBody {
            line: credit.line,
            date: rfc3339::format_date(credit.day),
            amount: MoneyBody::of(credit.money.amount, credit.money.currency),
            payer: credit.payer.chars().take(TEXT_CHARS_MAX).collect(),
            text: credit.text.chars().take(TEXT_CHARS_MAX).collect(),
            outcome: StatementOutcome::Recorded,
            reason: None,
            order: None,
            suggestions: Vec::new(),
        };
        let mut line = Line { body, command: None };
        if let Some(known) = self.rows.get::<StatementLine>(digests.line) {
            line.body.outcome = StatementOutcome::Known;
            line.body.order = self.rows.get::<Order>(known.order).map(|order| summary_of(&order));
            return line;
        }
        match self.confirm(credit, digests, assignment, &mut line.body) {
            Ok(command) => line.command = Some(command),
            Err(reason) => line.leave(reason),
        }
        line
    }

    /// Finds the order for a statement line that has not been imported before, and stores it in `body`
    /// for the report. Returns the command that records the transfer, or the reason why staff must
    /// handle the line.
    fn confirm(
        &mut self,
        credit: &Credit,
        digests: Digests,
        assignment: Option<&Assignment>,
        body: &mut StatementLineBody,
    ) -> Result<StatementRecord, &'static str> {
        let is_repeat = assignment.is_some_and(|assignment| assignment.is_repeat);
        let order = match assignment {
            Some(assignment) if !assignment.order.is_empty() => {
                self.assigned_order(&assignment.order)?
            }
            Some(_) | None => self.named_order(body)?,
        };
        body.order = Some(summary_of(&order));
        if assignment.is_some_and(|assignment| assignment.order.is_empty()) {
            return Err("left_out");
        }
        let command = StatementRecord {
            line: digests.line,
            gist: digests.gist,
            order: order.id,
            money: credit.money,
            received_at: self.arrival(credit.day)?,
            reference: reference(body).map(Into::into),
            purpose: assignment.map_or(Purpose::PayExactly, |assignment| assignment.purpose),
            is_repeat,
        };
        if order.is_external() {
            return Err("handled_elsewhere");
        }
        if let Some(obstacle) = command.obstacle(self.rows, &order) {
            return Err(obstacle.as_str());
        }
        if !is_repeat && self.is_shared_out(body) {
            return Err(Obstacle::SameAmount.as_str());
        }
        let is_short = credit.money.amount.saturating_add(owed_back(&order)) < order.total;
        if matches!(command.purpose, Purpose::Reinstate { .. }) && is_short {
            return Err("too_little");
        }
        let is_early = command.received_at.plus(BEFORE_ORDER_MAX_MS) < order.row.created.now;
        if assignment.is_none() && is_early {
            return Err("before_order");
        }
        if assignment.is_none() {
            self.require_unmistakable(body)?;
        }
        self.claim(&command)?;
        Ok(command)
    }

    /// Fails if the line names its order by a number that may be a misspelling of another unpaid order of
    /// the same amount. Lists those orders in `body` as suggestions.
    fn require_unmistakable(&self, body: &mut StatementLineBody) -> Result<(), &'static str> {
        let text = format!("{} {}", body.payer, body.text);
        let named = numbers::named(self.rows, &text);
        let by_number = named.iter().filter(|id| !text.contains(&id.to_string()));
        let numbers = by_number.filter_map(|id| self.rows.get::<Order>(*id)?.number());
        let others = numbers.flat_map(|it| numbers::confusable(self.rows, it));
        let others = others.filter_map(|id| latest_order(self.rows, id));
        let is_other =
            |it: &Arc<Order>| body.order.as_ref().is_none_or(|own| own.id != it.id.to_string());
        let rivals: Vec<_> =
            others.filter(|it| it.amount_missing() == body.amount.amount && is_other(it)).collect();
        if rivals.is_empty() {
            return Ok(());
        }
        body.suggestions = body.order.take().into_iter().collect();
        body.suggestions.extend(rivals.iter().take(SUGGESTIONS_MAX - 1).map(|it| summary_of(it)));
        Err("similar_number")
    }

    fn assigned_order(&self, name: &str) -> Result<Arc<Order>, &'static str> {
        let name = code::id(name);
        let by_number = || name.parse::<OrderNumber>().ok()?.find(self.rows);
        self.latest(name.parse().ok().or_else(by_number).ok_or("no_such_order")?)
    }

    /// Returns the order that a statement line mentions. Fails if it mentions none or several. If there
    /// are several, lists them in `body` as suggestions.
    fn named_order(&self, body: &mut StatementLineBody) -> Result<Arc<Order>, &'static str> {
        let named = numbers::named(self.rows, &format!("{} {}", body.payer, body.text));
        let mut orders =
            named.into_iter().map(|id| self.latest(id)).collect::<Result<Vec<_>, _>>()?;
        // Remove duplicates: a buyer may quote the numbers of both an ended order and the new order that
        // replaced it, and both resolve to the new order.
        orders.sort_by_key(|order| order.id);
        orders.dedup_by_key(|order| order.id);
        if orders.len() > 1 {
            body.suggestions =
                orders.iter().take(SUGGESTIONS_MAX).map(|order| summary_of(order)).collect();
            let is_known = self.is_shared_out(body);
            return Err(if is_known { Obstacle::SameAmount.as_str() } else { "several_orders" });
        }
        orders.pop().ok_or(NO_ORDER)
    }

    /// Returns whether a statement line names several paid orders whose totals add up to its amount.
    /// Staff have then probably recorded each order's share by hand.
    fn is_shared_out(&self, body: &StatementLineBody) -> bool {
        let named = numbers::named(self.rows, &format!("{} {}", body.payer, body.text));
        let orders = named.into_iter().filter_map(|id| latest_order(self.rows, id));
        let paid: BTreeMap<_, _> =
            orders.filter(|it| it.paid_at().is_some()).map(|it| (it.id, it.total)).collect();
        paid.len() > 1 && paid.values().sum::<i64>() == body.amount.amount
    }

    fn latest(&self, id: OrderId) -> Result<Arc<Order>, &'static str> {
        let is_known =
            self.rows.get::<Order>(id).is_some() || self.rows.get::<ArchivedOrder>(id).is_some();
        latest_order(self.rows, id).ok_or(if is_known { "archived" } else { "no_such_order" })
    }

    /// Returns the arrival time of a transfer dated `day`: the end of that day in the shop's time zone,
    /// or now if that is earlier. A transfer thus never predates an order placed on the same day. Fails
    /// if the day is too far in the past or future.
    fn arrival(&self, day: Date) -> Result<Millis, &'static str> {
        let end_in_utc = day.start().plus(DAY_MS - 1);
        let instant = Timestamp::from_millisecond(end_in_utc.get()).unwrap_or_default();
        let end =
            end_in_utc.plus(-1_000 * i64::from(zone_of(self.rows).to_offset(instant).seconds()));
        if end < self.now.plus(-AGE_MAX_MS) {
            return Err("too_long_ago");
        }
        if day.start() > self.now.plus(AHEAD_MAX_MS) {
            return Err("in_the_future");
        }
        Ok(end.min(self.now))
    }

    /// Registers that a statement line will be recorded for an order. Fails if an earlier line of this
    /// file is for the same order, because each line was validated without knowing of the other. Several
    /// lines are allowed only if each is a partial payment assigned by staff or money to be paid back.
    /// Even then, a second line with the same amount must be marked as a repeat.
    fn claim(&mut self, command: &StatementRecord) -> Result<(), &'static str> {
        let can_share = |purpose: &Purpose| matches!(purpose, Purpose::Pay | Purpose::PayBack);
        let claims = self.claims.entry(command.order).or_default();
        for (amount, purpose) in claims.iter() {
            if !can_share(purpose) || !can_share(&command.purpose) {
                return Err("other_line");
            }
            if *amount == command.money.amount && !command.is_repeat {
                return Err(Obstacle::SameAmount.as_str());
            }
        }
        claims.push((command.money.amount, command.purpose));
        Ok(())
    }

    /// Returns whether a statement line that is left for staff to decide is in a different currency from
    /// its order. If it has no order, compares with the shop's currency.
    fn is_in_other_currency(&self, line: &Line) -> bool {
        let currency = line.body.amount.currency.as_str();
        match (&line.body.outcome, &line.body.order) {
            (StatementOutcome::Undecided, Some(order)) => order.amount.currency != currency,
            (StatementOutcome::Undecided, None) => {
                self.rows.shop().profile.currency.is_some_and(|own| own.as_str() != currency)
            }
            _ => false,
        }
    }

    /// Suggests orders for the statement lines that name none: orders with a similar number, and orders
    /// that are waiting for exactly the line's amount, if there are only a few of those.
    fn suggest(&self, lines: &mut [Line]) {
        let mut awaited = awaiting_transfer(self.rows, AWAITED_MAX);
        awaited.retain(|order| !self.claims.contains_key(&order.id));
        let without_order =
            lines.iter_mut().filter(|line| line.body.reason.as_deref() == Some(NO_ORDER));
        for Line { body, .. } in without_order.take(SUGGESTED_LINES_MAX) {
            let similar = numbers::suggested(self.rows, &format!("{} {}", body.payer, body.text));
            let mut orders: Vec<_> =
                similar.into_iter().filter_map(|id| latest_order(self.rows, id)).collect();
            let fitting =
                awaited.iter().filter(|order| order.amount_missing() == body.amount.amount);
            if fitting.clone().count() <= SUGGESTIONS_MAX {
                orders.extend(fitting.cloned().map(Arc::new));
            }
            let mut seen = BTreeSet::new();
            orders.retain(|order| {
                order.currency.as_str() == body.amount.currency && seen.insert(order.id)
            });
            orders.sort_by_key(|order| order.status != Status::PaymentPending);
            body.suggestions =
                orders.iter().take(SUGGESTIONS_MAX).map(|order| summary_of(order)).collect();
        }
    }
}

/// Returns the letters and digits of a text, in lower case.
fn letters_of(text: &str) -> String {
    text.nfkc().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Returns what the shop owes the buyer of an order, in minor units.
fn owed_back(order: &Order) -> i64 {
    OrderBody::of(order).payment.owed_back.map_or(0, |owed| owed.amount)
}

pub(super) fn summary_of(order: &Order) -> StatementOrder {
    let is_unpaid = order.status == Status::PaymentPending;
    let missing = order.amount_missing().max(order.payment.underpaid());
    let amount = if is_unpaid || missing > 0 { missing } else { order.total };
    StatementOrder {
        id: order.id.to_string(),
        number: order.number().map(|number| number.to_string()),
        status: order.status.as_str().into(),
        amount: MoneyBody::of(amount, order.currency),
    }
}

/// Builds the reference that is stored with a bank transfer from the statement line's payer and text,
/// removing the characters that are not allowed in it.
fn reference(line: &StatementLineBody) -> Option<String> {
    let whole = if line.payer.is_empty() || line.text.is_empty() {
        format!("{}{}", line.payer, line.text)
    } else {
        format!("{}: {}", line.payer, line.text)
    };
    let kept: String =
        whole.nfc().filter(|c| !blank::is_invisible(*c)).take(NOTE_CHARS_MAX).collect();
    let kept = blank::trim(&kept);
    if !is_text(kept, NOTE_CHARS_MAX, false) {
        return None;
    }
    Some(kept.to_owned())
}
