//! Which sessions, codes and mails each change of an account invalidates.
//! `docs/reference/account-rules.md` has the same table.

use std::sync::Arc;

use super::row::User;
use crate::draft::Draft;
use crate::effect::row::{Effect, MailsByUser};
use crate::email_code::row::CodePurpose;
use crate::email_code::rules as email_code;
use crate::kernel::feature::Feature;
use crate::kernel::id::{EffectId, SessionId, UserId};
use crate::kernel::value::EmailIndex;
use crate::session::closing as session;
use crate::view::View as _;

/// The most queued mails that are deleted when a user is erased. Any further ones stay queued, but
/// cannot be sent, because the user's e-mail address is gone.
const MAILS_MAX: usize = 1_000;
/// The most pending requests to change the e-mail address that an account can have.
const ADDRESS_REQUESTS_MAX: usize = 16;

/// A change to an account, such as a new password, that invalidates some of its sessions or codes.
#[derive(Clone, Copy)]
pub(crate) enum Change {
    /// The owner sets a new password, from the given session.
    NewPassword(Option<SessionId>),
    /// A password is set with a mailed link.
    Reset,
    NewAddress,
    /// The owner sets up or removes a second factor, or renews its recovery codes.
    SecondFactor,
    /// An admin removes a lost second factor.
    SecondFactorReset,
    Blocking,
    Erasure,
}

/// A kind of session, code or mail that a change of the account can invalidate.
#[derive(Clone, Copy)]
enum Issued {
    /// All sessions, except the one from which a new password is set.
    Sessions,
    /// Password reset links, sign-in codes, and the codes that confirm a new e-mail address, with any
    /// unsent mails that contain them.
    Access,
    /// The e-mailed codes that let a buyer declare their legal withdrawal from a purchase, and any
    /// unsent mails with such codes.
    WithdrawalCodes,
    /// All other unsent mails.
    Mails,
}

impl Change {
    /// Returns the kinds of session, code and mail that this change invalidates. The rules of a change
    /// end API keys and other logins themselves, where that depends on more than its kind.
    const fn ends(self) -> &'static [Issued] {
        use Issued::{Access, Mails, Sessions, WithdrawalCodes};
        match self {
            Self::NewPassword(_) | Self::Reset | Self::SecondFactorReset => {
                &[Sessions, Access, WithdrawalCodes]
            }
            Self::NewAddress | Self::SecondFactor => &[Access, WithdrawalCodes],
            // The codes for withdrawing from a purchase stay valid, because a blocked buyer keeps that
            // legal right.
            Self::Blocking => &[Sessions, Access],
            Self::Erasure => &[Sessions, Access, WithdrawalCodes, Mails],
        }
    }
}

/// Invalidates the sessions, codes and mails that must not outlive this change of the account. `user` is
/// the row from before the change. Below feature level 7, only sessions are ended.
pub(crate) fn end_issued(draft: &mut Draft<'_>, user: &User, change: Change) {
    let address = user.account.as_ref().map(|account| account.email_index);
    for issued in change.ends() {
        match issued {
            Issued::Sessions => {
                let own = if let Change::NewPassword(own) = change { own } else { None };
                session::close_all(draft, user.id, own);
            }
            _ if !draft.has(Feature::AccountEndings) => {}
            Issued::Access => {
                for purpose in CodePurpose::OF_ACCESS {
                    end_codes(draft, purpose, address);
                }
                for (new_address, mac) in &user.extra.address_requests {
                    email_code::end_one(draft, (CodePurpose::EmailChange, *new_address), mac);
                }
            }
            Issued::WithdrawalCodes => end_codes(draft, CodePurpose::Withdrawal, address),
            Issued::Mails => drop_mails(draft, user),
        }
    }
}

fn end_codes(draft: &mut Draft<'_>, purpose: CodePurpose, address: Option<EmailIndex>) {
    if let Some(address) = address {
        email_code::end_all(draft, (purpose, address));
    }
}

fn drop_mails(draft: &mut Draft<'_>, user: &User) {
    let first = (user.id, EffectId::new(0));
    let last = (user.id, EffectId::new(u128::MAX));
    let stored = draft.base().scan::<MailsByUser>(first, last, MAILS_MAX);
    let mut mails: Vec<_> = stored.into_iter().map(|(_, id)| id).collect();
    // Include mails that timers have queued earlier in this same log entry.
    let new = draft.written::<Effect>().filter(|(_, mail)| mail.recipient() == Some(user.id));
    mails.extend(new.map(|(_, mail)| mail.id));
    mails.extend(&user.extra.former_address_mails);
    for id in mails {
        if draft.get::<Effect>(id).is_some() {
            draft.delete::<Effect>(id);
        }
    }
}

/// Records in a user's row that they requested a code for a new e-mail address, so that a later change
/// of the account can invalidate that code.
pub(super) fn note_address_request(
    draft: &mut Draft<'_>,
    id: UserId,
    request: (EmailIndex, [u8; 32]),
) {
    if !draft.has(Feature::AccountEndings) {
        return;
    }
    let Some(mut user) = draft.get::<User>(id).map(Arc::unwrap_or_clone) else { return };
    let requests = &mut user.extra.address_requests;
    requests.push(request);
    if requests.len() > ADDRESS_REQUESTS_MAX {
        let (address, mac) = requests.remove(0);
        email_code::end_one(draft, (CodePurpose::EmailChange, address), &mac);
    }
    draft.put_unstamped(user);
}
