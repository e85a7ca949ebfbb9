//! The life of an issued code: its mail waits, leaves, or is no longer needed.

use std::sync::Arc;

use super::issued::{IssuedCode, IssuedCodes, IssuedCodesByMail, half};
use super::row::{CODE_LIFE_MS, EmailCodeKey};
use crate::draft::Draft;
use crate::effect::row::Effect;
use crate::kernel::id::EffectId;
use crate::kernel::value::Millis;
use crate::view::View;

const KEY_MIN: EmailCodeKey = (0, [0; 32]);
const KEY_MAX: EmailCodeKey = (u8::MAX, [u8::MAX; 32]);

/// Whether the mail of a live code is still to be sent.
pub(super) fn has_unsent<V: View>(draft: &mut Draft<'_, V>, row: &IssuedCodes) -> bool {
    let now = draft.now();
    let mut mails = row.codes.iter().filter(|code| code.is_live(now)).filter_map(|code| code.mail);
    mails.any(|id| draft.get::<Effect>(id).is_some_and(|it| !it.failed && now < it.give_up_at))
}

/// Whether any code's ten minutes have yet to begin.
pub(crate) fn any_unsent(view: &impl View) -> bool {
    !view.scan::<IssuedCodesByMail>((0, KEY_MIN), (u64::MAX, KEY_MAX), 1).is_empty()
}

/// Begins the ten minutes of the code in this mail, if it has one.
pub(crate) fn sent<V: View>(draft: &mut Draft<'_, V>, mail: EffectId, at: Millis) {
    let (first, last) = ((half(mail), KEY_MIN), (half(mail), KEY_MAX));
    for (_, key) in draft.base().scan::<IssuedCodesByMail>(first, last, usize::MAX) {
        let Some(mut row) = draft.get::<IssuedCodes>(key).map(Arc::unwrap_or_clone) else {
            continue;
        };
        for code in row.codes.iter_mut().filter(|code| code.mail == Some(mail)) {
            (code.mail, code.expires_at) = (None, code.expires_at.min(at.plus(CODE_LIFE_MS)));
        }
        draft.put(row);
    }
}

/// Changes each live code. A mail whose code dies of that is not sent.
pub(super) fn change<V: View>(
    draft: &mut Draft<'_, V>,
    key: EmailCodeKey,
    change: impl Fn(&mut IssuedCode),
) {
    let Some(before) = draft.get::<IssuedCodes>(key) else { return };
    let (mut row, now) = ((*before).clone(), draft.now());
    for code in row.codes.iter_mut().filter(|code| code.is_live(now)) {
        change(code);
        if !code.is_live(now)
            && let Some(mail) = code.mail.take()
        {
            draft.delete::<Effect>(mail);
        }
    }
    if row != *before {
        draft.put(row);
    }
}
