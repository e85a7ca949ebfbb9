//! Requesting and confirming codes.

use std::sync::Arc;

use super::command::{EmailCodeConfirm, EmailCodeRequest};
use super::row::{
    CODE_LIFE_MS, CodePurpose, EmailCode, PROOF_LIFE_MS, Proof, RESEND_AFTER_MS, SENDS_MAX,
    SENDS_WITHIN_MS,
};
use crate::draft::Draft;
use crate::effect::row::{Effect, Mail, Notice};
use crate::effect::rules as effect;
use crate::field;
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::value::{EmailIndex, Millis, RowStamp, SEALED_BYTES_MAX, Sealed};
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::seeded::accounts as seeded;
use crate::user::find::by_email;
use crate::user::row::User;
use crate::view::View;

impl Rule for EmailCodeRequest {
    fn since(&self) -> Level {
        match self.purpose {
            CodePurpose::SignUp | CodePurpose::PasswordReset => Level::FIRST,
            CodePurpose::EmailChange => Level::SECOND,
            CodePurpose::SignIn => Feature::CodeLogin.level(),
        }
    }

    fn needs(&self) -> Needs {
        Needs::Anyone
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.letter)
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        // The other purposes have their own commands.
        let is_plain = matches!(self.purpose, CodePurpose::SignUp | CodePurpose::PasswordReset);
        field::require(is_plain, "/purpose", "invalid")?;
        request(draft, self)
    }
}

impl Rule for EmailCodeConfirm {
    fn needs(&self) -> Needs {
        Needs::Anyone
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        confirm(draft, self)
    }
}

/// Sends a code and invalidates the previous one. An existing proof stays valid, because anybody
/// can request a code. For a sign-up or a change of address, an address that has an account gets a
/// notice instead; for a password reset, an address without an account gets nothing. The outcome is
/// the same in all cases.
pub(crate) fn request<V: View>(
    draft: &mut Draft<'_, V>,
    command: &EmailCodeRequest,
) -> Result<Done, Refusal> {
    request_for(draft, command, command.email)
}

/// Like `request`, but looks up the account by `account`, which may differ from the hash that keys
/// the code's row.
pub(crate) fn request_for<V: View>(
    draft: &mut Draft<'_, V>,
    command: &EmailCodeRequest,
    account: EmailIndex,
) -> Result<Done, Refusal> {
    field::require(command.letter.0.len() <= SEALED_BYTES_MAX, "", "too_long")?;
    let now = draft.now();
    let before = draft.get::<EmailCode>(EmailCode::key_of((command.purpose, command.email)));
    let (counted_from, sends) = may_send(before.as_deref(), draft)?;
    if draft.get::<Effect>(command.effect).is_some() {
        return Err(Refusal::IdInUse);
    }
    let owner = by_email(draft.base(), account).and_then(|id| draft.get::<User>(id));
    let is_sent = match command.purpose {
        CodePurpose::SignUp | CodePurpose::EmailChange => owner.is_none(),
        CodePurpose::SignIn => owner.as_deref().is_none_or(User::takes_codes),
        CodePurpose::PasswordReset => match &owner {
            Some(user) => user.is_active(),
            None => return Ok(Done::Accepted),
        },
    };
    // A code that is not sent expires at once, but the request still counts.
    let expires_at = if is_sent { now.plus(CODE_LIFE_MS) } else { now };
    draft.put(EmailCode {
        purpose: command.purpose,
        email: command.email,
        mac: command.mac,
        attempts: 0,
        sent_at: now,
        expires_at,
        counted_from,
        sends,
        proof: before.and_then(|row| row.proof),
        row: RowStamp::default(), // The draft sets it.
    });
    if is_sent {
        let letter = Mail::Letter { sealed: command.letter.clone(), expires_at };
        effect::mail(draft, command.effect, letter);
    } else if let Some(user) = owner {
        match command.purpose {
            CodePurpose::SignUp | CodePurpose::EmailChange => {
                effect::notify(draft, user.id, Notice::AlreadyRegistered);
            }
            CodePurpose::SignIn if user.is_active() => {
                effect::notify(draft, user.id, Notice::UsePassword);
            }
            CodePurpose::SignIn | CodePurpose::PasswordReset => {}
        }
    }
    Ok(Done::Accepted)
}

/// The start of the counting period, and the number of codes in it including this one.
fn may_send<V: View>(
    before: Option<&EmailCode>,
    draft: &Draft<'_, V>,
) -> Result<(Millis, u32), Refusal> {
    let now = draft.now();
    let Some(before) = before else { return Ok((now, 1)) };
    let next = before.sent_at.plus(RESEND_AFTER_MS);
    if now < next {
        return Err(Refusal::CodeTooSoon { until: next });
    }
    let counted_until = before.counted_from.plus(SENDS_WITHIN_MS);
    if counted_until <= now {
        return Ok((now, 1));
    }
    if before.sends >= SENDS_MAX {
        return Err(Refusal::CodeTooMany { until: counted_until });
    }
    Ok((before.counted_from, before.sends.saturating_add(1)))
}

/// Exchanges the right code for a proof, once.
fn confirm<V: View>(draft: &mut Draft<'_, V>, command: &EmailCodeConfirm) -> Result<Done, Refusal> {
    let now = draft.now();
    let code = require_code(draft, (CodePurpose::SignUp, command.email), &command.mac)?;
    let proof = Proof { hash: command.proof, expires_at: now.plus(PROOF_LIFE_MS) };
    let code = Arc::unwrap_or_clone(code);
    draft.put(EmailCode { proof: Some(proof), expires_at: now, ..code });
    Ok(Done::Accepted)
}

/// Returns the row of a correctly typed code. A wrong code is counted, whichever node received it.
pub(crate) fn require_code<V: View>(
    draft: &mut Draft<'_, V>,
    sent_for: (CodePurpose, EmailIndex),
    mac: &[u8; 32],
) -> Result<Arc<EmailCode>, Refusal> {
    let now = draft.now();
    let code = draft.get::<EmailCode>(EmailCode::key_of(sent_for)).filter(|code| code.is_live(now));
    let code = code.ok_or(Refusal::CodeInvalid)?;
    if !code.matches(mac) {
        let attempts = code.attempts.saturating_add(seeded::one_try());
        draft.put(EmailCode { attempts, ..(*code).clone() });
        return Err(Refusal::CodeInvalid);
    }
    Ok(code)
}

/// Voids the code or link of an address, and its proof.
pub(crate) fn revoke<V: View>(draft: &mut Draft<'_, V>, sent_for: (CodePurpose, EmailIndex)) {
    let key = EmailCode::key_of(sent_for);
    if draft.get::<EmailCode>(key).is_some() {
        draft.delete::<EmailCode>(key);
    }
}
