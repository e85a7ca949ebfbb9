//! The state machine: one command in, one decision out.
//!
//! Each log entry first runs a bounded number of due timers (the sweep), then the due timers of the rows
//! that the command touches (the catch-up). It then decides the command, which sees the writes of both
//! steps. Those writes are kept even when the command is refused or replayed. A rule checks everything
//! before it writes anything, so a refusal leaves no trace but its idempotency receipt.

use std::sync::Arc;

use crate::audit::rules as audit;
use crate::change::Change;
use crate::command::{Action, Actor, Command, Reserve, WaitlistJoin, WishlistSet};
use crate::draft::Draft;
use crate::draw::report::{acts, terms};
use crate::effect::order_mails;
use crate::extension::rules as extension;
use crate::journal::event::Event;
use crate::journal::receipt::{OutcomeBytes, Receipt, ReceiptKey, ReceiptScope};
use crate::journal::row::{Journal, ReceiptsByScope};
use crate::kernel::feature::Feature;
use crate::kernel::key::Key;
use crate::kernel::row::Row as _;
use crate::kernel::text::BuyerText;
use crate::kernel::value::{LINE_QUANTITY_MAX, Millis, Revision, Stamp};
use crate::kernel::version::Level;
use crate::keyring::rules as keyring;
use crate::mailing::notices;
use crate::order::{create, precondition, reenter, unpaid};
use crate::outcome::{Done, Outcome, Refusal};
use crate::payment::statement::Purpose;
use crate::payment::{calls, elsewhere, events as payment_events, transfer};
use crate::permission::Needs;
use crate::product::row::Product;
use crate::registry::AnyRow;
use crate::reminder::announcement;
use crate::reminder::walk as reminders;
use crate::revenue::rules as revenue;
use crate::sale::row::Sale;
use crate::seeded::receipts as seeded;
use crate::session::rules as session;
use crate::stock::movements::pool_of;
use crate::stock::row::{Pool, PoolId};
use crate::user::rules as user;
use crate::view::{RowSource, View as _};
use crate::waitlist::promotion;
use crate::{checks, field, permission, sweep};

/// The result of one log entry: the response for the caller, and the rows to write. [`Decision::record`]
/// encodes it for storage.
#[derive(Clone, PartialEq, Debug)]
pub struct Decision {
    /// The response for the caller.
    pub answer: Answer,
    journal: Journal,
    changes: Vec<Change>,
    receipt: Option<(ReceiptKey, Millis)>,
}

/// The response to a command: a new outcome, or the stored outcome of an earlier attempt.
#[derive(Clone, PartialEq, Debug)]
pub enum Answer {
    /// This log entry decided the command.
    Decided(Outcome),
    /// The command is a retry: an earlier log entry with the same idempotency key has already produced
    /// its outcome.
    Replayed {
        /// The stored outcome.
        outcome: OutcomeBytes,
        /// The index and time of the log entry that decided the first attempt.
        decided: Stamp,
    },
}

/// A decision in its final form: the encoded outcome for the response, and the row writes for storage.
#[derive(Clone, PartialEq, Debug)]
pub struct Recorded {
    /// The command's outcome, encoded.
    pub outcome: OutcomeBytes,
    /// The index and time of the log entry that decided the command. For a retry, that is an earlier
    /// entry.
    pub decided: Stamp,
    /// Whether the outcome was replayed from an idempotency receipt.
    pub replayed: bool,
    /// Row writes, in the order of tables and keys; the journal row comes last.
    pub changes: Vec<Change>,
}

impl Decision {
    /// Finalizes the decision for storage. Encodes a new outcome once, for both the reply and the
    /// idempotency receipt, and appends the journal row to the changes unless it is empty.
    pub fn record(self, encode: impl FnOnce(&Outcome) -> Vec<u8>) -> Recorded {
        let Self { answer, mut journal, mut changes, receipt } = self;
        let (outcome, decided, replayed) = match answer {
            Answer::Decided(outcome) => (OutcomeBytes(encode(&outcome)), journal.stamp, false),
            Answer::Replayed { outcome, decided } => (outcome, decided, true),
        };
        journal.receipt = receipt.map(|(key, expires_at)| {
            let outcome = outcome.clone();
            Receipt { key, expires_at, outcome }
        });
        if !journal.is_empty() {
            let key = Key::of(&journal.key());
            let after = Some(AnyRow::Journal(Arc::new(journal)));
            changes.push(Change { table: Journal::TABLE, key, before: None, after });
        }
        Recorded { outcome, decided, replayed, changes }
    }
}

impl Recorded {
    /// Returns the names of the events that this decision published.
    pub fn events(&self) -> impl Iterator<Item = &'static str> + '_ {
        // Take events only from a newly inserted journal row. An existing row is rewritten only to
        // remove expired data, so its events are not new.
        let journal = match self.changes.last() {
            Some(Change { before: None, after: Some(AnyRow::Journal(row)), .. }) => Some(row),
            _ => None,
        };
        journal.into_iter().flat_map(|row| row.events.iter().map(Event::name))
    }
}

/// Runs due timers and then one command against the state in `view`, and returns the outcome with
/// the row changes to apply. A retry with the same idempotency key gets the stored outcome. Every
/// command in every state gives an outcome: a success or a refusal.
pub fn decide(view: &dyn RowSource, command: &Command, stamp: Stamp) -> Decision {
    let Command { actor, newcomer, action, .. } = command;
    let mut draft = Draft::new(view, stamp);
    let is_tick = matches!(action, Action::Tick(_)) && *actor == Actor::Node;
    if let (Action::OutageEnd(fields), Actor::Node) = (action, *actor) {
        // Extend the payment deadlines by the length of the outage before running due timers. Otherwise
        // the timers would expire unpaid orders that should get more time.
        extension::end_outage(&mut draft, *fields);
    }
    // Do not run due timers before a command that closes the shop, as after a restore. Otherwise an
    // unpaid order could expire and pass its units to the waitlist.
    let closes = matches!(action, Action::EffectsHold(_) | Action::StaleDataReport(_));
    if !(closes && draft.has(Feature::ClosedAfterRestore)) {
        sweep::sweep(&mut draft, is_tick);
    }
    // Check the session again when the log entry is applied, because it may have ended since the node
    // accepted its token.
    let actor = match session::resolve(&mut draft, *actor) {
        Ok(actor) => actor,
        Err(refusal) => {
            promotion::run(&mut draft);
            return refuse(draft, refusal);
        }
    };
    let touches = action.touches();
    // Only a bounded number of due timers has run so far, so the rows that this command touches may
    // still have overdue ones.
    let is_current = sweep::catch_up(&mut draft, actor, &touches);
    // Give available units to customers on waitlists first, so that the sender of this command cannot
    // jump the queue.
    promotion::run(&mut draft);
    draft.act_as(actor);
    let since = level_of(action).max(Feature::OrderVersions.level_if(command.if_version.is_some()));
    // Most commands exist from feature level 1 on, so skip reading the cluster's level for them.
    if since > Level::FIRST && since > draft.level() {
        return refuse(draft, Refusal::FeatureUnavailable { level: since.0 });
    }
    if !permission::allows(actor, action.needs()) {
        return refuse(draft, Refusal::PermissionDenied);
    }
    // A retry gets the outcome of its first attempt, and the rule does not run again.
    let key = receipt_key(command);
    if let Some(key) = key
        && let Some((receipt, decided)) = find_receipt(view, key.scope)
        && stamp.now < receipt.expires_at
        && !seeded::limit_hides_receipt(&mut draft, command)
    {
        if receipt.key.fingerprint != key.fingerprint && !seeded::ignores_body() {
            return refuse(draft, Refusal::IdempotencyKeyReused);
        }
        return end(draft, Answer::Replayed { outcome: receipt.outcome, decided }, None, None);
    }
    // A lagging node may have encrypted the command's data with a retired key. Store no idempotency
    // receipt, so that a retry is encrypted anew.
    let data_key = newcomer.as_ref().map(|new| &new.data_key);
    if action.sealed().into_iter().chain(data_key).any(|it| keyring::is_retired(&mut draft, it)) {
        return refuse(draft, Refusal::KeyVersionRetired);
    }
    // Refuse if another command has meanwhile stored a different encryption key for this new customer's
    // data. Do not store the refusal under the idempotency key, so that a retry can succeed.
    if newcomer.as_ref().is_some_and(|new| !user::has_their_key(&mut draft, new)) {
        return refuse(draft, Refusal::DataKeyDiffers);
    }
    // Refuse unencrypted text about a buyer. The proposing node may have seen an older feature level,
    // and encrypts the text when it retries. Invalid text is left for the command's own rule to refuse.
    if action.text_to_seal(view).is_some_and(|text| action.is_valid_text(text)) {
        return refuse(draft, Refusal::DataKeyDiffers);
    }
    if !is_current {
        // Refuse the command, because not all overdue timers could be run first. The effects of those
        // that did run are kept, so each retry makes progress.
        return refuse(draft, Refusal::Backlog);
    }
    // Count the writes that timers and waitlists have made so far, to assert below that a refused
    // command has added none.
    let background = draft.changes();
    let decided = precondition::require(&mut draft, actor, command.if_version, &touches)
        .and_then(|()| elsewhere::refuse(&mut draft, actor, action, &touches))
        .and_then(|()| action.decide(&mut draft, actor));
    let (outcome, is_lasting) = match decided {
        Ok(done) => {
            if let Some(new) = newcomer {
                user::keep(&mut draft, new);
            }
            // Write no audit entry for storing a chunk of a picture, exporting orders or printing a
            // packing slip. Each is one step of a larger job that is audited as a whole.
            if !matches!(
                action,
                Action::ImageChunkPut(_) | Action::OrdersExport(_) | Action::SlipPrint(_)
            ) {
                audit::record(&mut draft, actor, action.name(), action.reason(), &done);
            }
            (Outcome::Done(serve_waitlists(&mut draft, done)), true)
        }
        Err(refusal) => {
            let is_fine = draft.changes() == background || refusal.may_write();
            assert!(is_fine, "a rule wrote before it refused: {refusal:?}");
            let is_lasting = refusal.is_lasting();
            (Outcome::Refused(refusal), is_lasting)
        }
    };
    // A temporary refusal is not stored, so that a retry can succeed.
    let receipt = if is_lasting && !seeded::forgets_receipt() { key } else { None };
    let receipt = receipt.map(|key| (key, stamp.now.plus(draft.settings().receipt_retention_ms)));
    let is_by_staff = matches!(outcome, Outcome::Done(_))
        && matches!(action.needs(), Needs::Staff(it) | Needs::OwnerOr(it) if permission::may(actor, it));
    let staff = if is_by_staff { Some(actor) } else { None };
    end(draft, Answer::Decided(outcome), receipt, staff)
}

/// Gives the units that the command freed to customers on waitlists. Then updates the stock figures in
/// the command's result, `done`, to match.
fn serve_waitlists(draft: &mut Draft<'_>, mut done: Done) -> Done {
    draft.act_as(Actor::Node);
    promotion::run(draft);
    if let Done::Product(_, pool) | Done::Sale(_, pool, _) | Done::Stock(pool) = &mut done {
        *pool = *pool_of(draft, pool.id);
    }
    if let Done::ParentProduct(.., variants) | Done::ParentSale(.., variants) = &mut done {
        for variant in variants {
            variant.pool = *pool_of(draft, variant.pool.id);
        }
    }
    done
}

/// Refuses a command early, without writing a log entry, if this node's local state shows that it would
/// certainly be refused. This applies to orders, and to wishlist items or waitlist entries for an
/// invalid product or sale. `None` means that the command must be proposed. A command never succeeds
/// here.
///
/// `log_time` is the time of the last log entry in `view`, and `clock` is the calling node's clock, if
/// it can be trusted. `sale_closed` is judged by `log_time`. `sold_out` and `sale_not_open` are judged
/// by the later of the two, because a new log entry would get a later timestamp than `view` has.
///
/// The caller must ensure that `view` is recent enough (see [`Refusal::needs_current_rows`]), and must
/// mark the response as an early refusal.
pub fn early_refusal(
    view: &dyn RowSource,
    command: &Command,
    log_time: Millis,
    clock: Option<Millis>,
) -> Option<Refusal> {
    let later = clock.map_or(log_time, |clock| log_time.max(clock));
    let draft_at = |now| Draft::new(view, Stamp { now, ..Stamp::default() });
    if let Action::WishlistSet(WishlistSet { target, .. })
    | Action::WaitlistReserve(Reserve { command: WaitlistJoin { target, .. }, .. })
    | Action::WaitlistJoin(WaitlistJoin { target, .. }) = &command.action
    {
        return create::target(&mut draft_at(later), *target).err();
    }
    // Only direct orders and reservations can be refused early, without a log entry. A wishlist order
    // cannot, because the wishlist may have changed since `view` was taken.
    let (
        Action::OrderCreate(fields) | Action::OrderReserve(Reserve { command: fields, .. }),
        Some(customer),
    ) = (&command.action, command.actor.user())
    else {
        return None;
    };
    let mut draft = draft_at(later);
    // Most orders cannot be refused without a log entry, so first rule that out cheaply, with a few
    // reads per order line.
    let possible = create::sums(&fields.lines).into_iter().any(|(pool, quantity)| {
        // If the stock pool does not exist, neither does the product or sale.
        let Some(units) = draft.get::<Pool>(pool) else { return true };
        let (product, closed) = match pool {
            PoolId::Product(id) => (Some(id), false),
            PoolId::Sale(id) => match draft.get::<Sale>(id) {
                Some(sale) => {
                    let admission = &sale.extra.admission;
                    let is_guarded =
                        admission.needs_code || (admission.is_managed() && units.waiting > 0);
                    let is_shut = later < sale.opens_at || sale.is_over(log_time);
                    (Some(sale.product), is_shut || is_guarded)
                }
                None => (None, true),
            },
        };
        let mut is_shipped =
            || !product.and_then(|id| draft.get::<Product>(id)).is_some_and(|row| row.no_shipping);
        closed
            || quantity > LINE_QUANTITY_MAX
            || units.balances.available < u64::from(quantity)
            || (fields.address.is_none() && is_shipped())
    });
    if !possible || receipt_key(command).is_some_and(|key| find_receipt(view, key.scope).is_some())
    {
        return None;
    }
    let refusal = create::refusal(&mut draft, customer, fields)?;
    let stands = if let Refusal::SoldOut { pool, .. } = &refusal {
        let nothing_is_due = view.next_due().is_none_or(|at| later < at);
        // If a product or sale has both available units and a waitlist, the waitlist is served first,
        // but some units may be left for this order.
        let has_units = |pool: Arc<Pool>| pool.waiting > 0 && pool.balances.available > 0;
        let is_shared_out = draft.get::<Pool>(*pool).is_some_and(has_units);
        nothing_is_due || !(is_shared_out || unpaid::may_be_refilled(view, *pool, later))
    } else if matches!(refusal, Refusal::SaleClosed { .. }) {
        let by_log_time = || create::refusal(&mut draft_at(log_time), customer, fields);
        later == log_time || by_log_time().as_ref() == Some(&refusal)
    } else {
        refusal.needs_current_rows() || matches!(refusal, Refusal::SaleNotOpen { .. })
    };
    // Do not refuse the order here if the user is blocked or their session has ended. Normal processing
    // of the command then gives the caller that error instead.
    if stands && session::resolve(&mut draft, command.actor).is_ok() { Some(refusal) } else { None }
}

/// Returns whether a command may be refused when disk space is low. That is so if it adds long-lived
/// rows, such as a new order, account or product, and is not a retry of a decided command. Payments,
/// cancellations and deadlines are never refused for that reason, because they cannot wait.
pub fn adds_rows(view: &dyn RowSource, command: &Command, now: Millis) -> bool {
    let adds = matches!(
        command.action,
        Action::OrderCreate(_)
            | Action::OrderCreateFor(_)
            | Action::OrderReserve(_)
            | Action::WishlistReserve(_)
            | Action::WaitlistReserve(_)
            | Action::OrderReenter(_)
            | Action::OrderReinstate(_)
            | Action::WishlistOrder(_)
            | Action::WishlistSet(_)
            | Action::ReminderBook(_)
            | Action::NextDropAsk(_)
            | Action::WaitlistJoin(_)
            | Action::AddressAdd(_)
            | Action::UserSignUp(_)
            | Action::ProductCreate(_)
            | Action::VariantCreate(_)
            | Action::SaleCreate(_)
            | Action::AccessCodesAdd(_)
            | Action::SaleVariantAdd(_)
            | Action::MessageSend(_)
            | Action::ImageChunkPut(_)
    ) || matches!(&command.action, Action::TransferAdd(it) if it.reinstate_as.is_some())
        || matches!(&command.action, Action::StatementRecord(it) if matches!(it.purpose, Purpose::Reinstate { .. }))
        || matches!(&command.action, Action::SignIn(it) if it.creates_account(view, now));
    adds && receipt_key(command).is_none_or(|key| find_receipt(view, key.scope).is_none())
}

/// Returns a refusal if the command needs a higher feature level than `level`, or would raise the level
/// beyond what this release knows. Otherwise returns `None`. Call this before proposing a command: some
/// nodes may be unable to read or apply it, and [`decide`] would refuse it only once it is in every
/// node's log.
pub fn unavailable(action: &Action, level: Level) -> Option<Refusal> {
    let since = level_of(action);
    if since > level {
        return Some(Refusal::FeatureUnavailable { level: since.0 });
    }
    if let Action::FeatureLevelRaise(raise) = action
        && Level(raise.to) > Level::KNOWN
    {
        return Some(field::invalid("/to", "out_of_range"));
    }
    None
}

/// Returns the lowest feature level that accepts an action.
fn level_of(action: &Action) -> Level {
    let has_sealed_text = matches!(action.buyer_text(), Some((_, BuyerText::Sealed(_))));
    action.since().max(action.text_feature().level_if(has_sealed_text))
}

/// Returns the newest outcome stored for the idempotency key that `scope` identifies, expired or
/// not, and when it was decided.
pub fn find_receipt(view: &dyn RowSource, scope: ReceiptScope) -> Option<(Receipt, Stamp)> {
    let first = Revision::new(0);
    let last = Revision::new(u64::MAX);
    let head = scope.head();
    let found = view.scan::<ReceiptsByScope>((head, first), (head, last), RECEIPTS_MAX);
    found.into_iter().rev().find_map(|(_, revision)| {
        let row = view.get::<Journal>(revision)?;
        let receipt = row.receipt.as_ref().filter(|receipt| receipt.key.scope == scope)?;
        Some((receipt.clone(), row.stamp))
    })
}

/// The maximum number of stored outcomes (receipts) to read for one idempotency key. Besides the current
/// receipt, a key can have expired ones that no `Tick` command has dropped yet. A key can be reused
/// after an hour at the earliest, and an expired receipt waits at most 7 days to be dropped.
const RECEIPTS_MAX: usize = 1_000;

/// Returns the command's idempotency key, if it has one. Always returns `None` for the node's own
/// commands, which are idempotent without a key.
fn receipt_key(command: &Command) -> Option<ReceiptKey> {
    if command.actor == Actor::Node {
        return None;
    }
    command.receipt
}

/// Ends the decision with a refusal, without storing a receipt for retries.
fn refuse(draft: Draft<'_>, refusal: Refusal) -> Decision {
    end(draft, Answer::Decided(Outcome::Refused(refusal)), None, None)
}

fn end(
    mut draft: Draft<'_>,
    answer: Answer,
    receipt: Option<(ReceiptKey, Millis)>,
    staff: Option<Actor>,
) -> Decision {
    terms::follow(&mut draft);
    if let Some(staff) = staff {
        draft.act_as(staff);
        acts::follow(&mut draft);
        draft.act_as(Actor::Node);
    }
    notices::follow(&mut draft);
    reminders::follow(&mut draft);
    announcement::follow(&mut draft);
    calls::follow(&mut draft);
    transfer::follow(&mut draft);
    payment_events::follow(&mut draft);
    revenue::follow(&mut draft);
    reenter::drop_mails_of_mistakes(&mut draft);
    order_mails::follow(&mut draft);
    checks::ledger_explains_accounts(&draft);
    checks::orders_move_forward(&draft);
    checks::publish_stock(&mut draft);
    let (journal, changes) = draft.finish();
    Decision { answer, journal, changes, receipt }
}
