//! Garbage collection: the periodic `Tick` command deletes expired sessions, API keys, e-mail codes,
//! login failures, failed outbox entries, counts of buyers' mails, ended waitlist entries and abandoned
//! uploads.
//!
//! This only saves space: rules compare expiry times with log time themselves.

use crate::api_key::row::{ApiKey, ApiKeysByEnd};
use crate::draft::Draft;
use crate::effect::row::EffectsFailed;
use crate::effect::row::{BuyerMails, BuyerMailsByEnd};
use crate::effect::rules as effect;
use crate::email_code::issued::{IssuedCodes, IssuedCodesByEnd};
use crate::email_code::row::{EmailCode, EmailCodeKey, EmailCodesByEnd};
use crate::extension::lazy;
use crate::extension::row::Extension;
use crate::image::rules as image;
use crate::kernel::id::{ApiKeyId, EffectId, SessionId, UserId, WaitlistEntryId};
use crate::kernel::row::Index;
use crate::kernel::value::Millis;
use crate::session::row::{Session, SessionsByEnd};
use crate::throttle::row::{LoginFailures, LoginFailuresByEnd};
use crate::view::{RowSource, View as _};
use crate::waitlist::queue;
use crate::waitlist::row::WaitlistEnded;

const FIRST: Millis = Millis::new(i64::MIN);

/// How long a customer can look up a waitlist entry after it has ended: 30 days.
const ENDED_ENTRY_LIFE_MS: i64 = 30 * 24 * 60 * 60 * 1000;

/// Returns whether any expired row, such as a session, an API key or an e-mail code, is ready to be
/// cleaned up at `now`.
pub fn is_due(view: &dyn RowSource, now: Millis) -> bool {
    !sessions(view, now, 1).is_empty()
        || !api_keys(view, now, 1).is_empty()
        || !codes::<EmailCodesByEnd>(view, now, 1).is_empty()
        || !codes::<IssuedCodesByEnd>(view, now, 1).is_empty()
        || !effects(view, now, 1).is_empty()
        || !entries(view, now, 1).is_empty()
        || !lazy::over(view, 1).is_empty()
        || !failures(view, now, 1).is_empty()
        || !buyer_mails(view, now, 1).is_empty()
        || image::abandoned(view, now).is_some()
}

/// Deletes at most `room` expired rows, such as sessions, API keys and e-mail codes. Returns how
/// many it deleted.
pub(crate) fn run(draft: &mut Draft<'_>, room: usize) -> usize {
    let now = draft.now();
    let mut left = room;
    for (_, id) in sessions(draft.base(), now, left) {
        draft.delete::<Session>(id);
        left = left.saturating_sub(1);
    }
    for (_, id) in api_keys(draft.base(), now, left) {
        draft.delete::<ApiKey>(id);
        left = left.saturating_sub(1);
    }
    for (_, key) in codes::<EmailCodesByEnd>(draft.base(), now, left) {
        draft.delete::<EmailCode>(key);
        left = left.saturating_sub(1);
    }
    for (_, key) in codes::<IssuedCodesByEnd>(draft.base(), now, left) {
        draft.delete::<IssuedCodes>(key);
        left = left.saturating_sub(1);
    }
    for (_, id) in effects(draft.base(), now, left) {
        effect::expire(draft, id);
        left = left.saturating_sub(1);
    }
    for (_, id) in entries(draft.base(), now, left) {
        queue::delete(draft, id);
        left = left.saturating_sub(1);
    }
    for revision in lazy::over(draft.base(), left) {
        draft.delete::<Extension>(revision);
        left = left.saturating_sub(1);
    }
    for (_, slot) in failures(draft.base(), now, left) {
        draft.delete::<LoginFailures>(slot);
        left = left.saturating_sub(1);
    }
    for (end, user) in buyer_mails(draft.base(), now, left) {
        // Check the current row before deleting it. A timer that ran earlier in this log entry may have
        // sent the buyer another mail, which postpones the expiry of their mail count.
        if draft.get::<BuyerMails>(user).is_some_and(|it| it.counted_until.last() == Some(&end)) {
            draft.delete::<BuyerMails>(user);
        }
        left = left.saturating_sub(1);
    }
    left = left.saturating_sub(image::drop_abandoned(draft, left));
    room.saturating_sub(left)
}

fn sessions(view: &dyn RowSource, now: Millis, limit: usize) -> Vec<(Millis, SessionId)> {
    let last = (now, SessionId::new(u128::MAX));
    view.scan::<SessionsByEnd>((FIRST, SessionId::new(0)), last, limit)
}

fn api_keys(view: &dyn RowSource, now: Millis, limit: usize) -> Vec<(Millis, ApiKeyId)> {
    let last = (now, ApiKeyId::new(u128::MAX));
    view.scan::<ApiKeysByEnd>((FIRST, ApiKeyId::new(0)), last, limit)
}

/// Returns up to `limit` keys of e-mail code rows that have expired by `now`, from the index `I`.
fn codes<I: Index<Key = (Millis, EmailCodeKey)>>(
    view: &dyn RowSource,
    now: Millis,
    limit: usize,
) -> Vec<I::Key> {
    let last = (now, (u8::MAX, [u8::MAX; 32]));
    view.scan::<I>((FIRST, (0, [0; 32])), last, limit)
}

fn effects(view: &dyn RowSource, now: Millis, limit: usize) -> Vec<(Millis, EffectId)> {
    let last = (now, EffectId::new(u128::MAX));
    view.scan::<EffectsFailed>((FIRST, EffectId::new(0)), last, limit)
}

fn entries(view: &dyn RowSource, now: Millis, limit: usize) -> Vec<(Millis, WaitlistEntryId)> {
    let last = Millis::new(now.get().saturating_sub(ENDED_ENTRY_LIFE_MS));
    let first = (FIRST, WaitlistEntryId::new(0));
    let last = (last, WaitlistEntryId::new(u128::MAX));
    view.scan::<WaitlistEnded>(first, last, limit)
}

fn failures(view: &dyn RowSource, now: Millis, limit: usize) -> Vec<(Millis, u32)> {
    view.scan::<LoginFailuresByEnd>((FIRST, 0), (now, u32::MAX), limit)
}

/// Returns up to `limit` buyers whose daily mail count has expired by `now`, each with its expiry.
fn buyer_mails(view: &dyn RowSource, now: Millis, limit: usize) -> Vec<(Millis, UserId)> {
    view.scan::<BuyerMailsByEnd>((FIRST, UserId::new(0)), (now, UserId::new(u128::MAX)), limit)
}
