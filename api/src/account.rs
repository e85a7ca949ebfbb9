//! Accounts of users, opened and sealed on the node that takes a request.

use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::user::{Account, User, by_email};
use firstcome_domain::value::{EmailIndex, Language, Sealed};
use hmac::Mac as _;
use serde::{Deserialize, Serialize};

use crate::email::EmailAddress;
use crate::issuer::ExternalName;
use crate::keys::{Keys, OwnKeys, feed};
use crate::problem::{Code, Problem};
use crate::seal::{AccountField, DataKey};

/// What others may know of a person: sealed as one value.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Profile {
    pub(crate) name: String,
    pub(crate) phone: String,
}

/// The keyed hashes that an account may be found by, with the numbers of their keys. The first one is
/// that of new accounts; there are others only while the key is being replaced.
pub(crate) fn email_indexes(
    own: &OwnKeys,
    email: &EmailAddress,
) -> impl Iterator<Item = (u32, EmailIndex)> {
    own.email.all().map(|(number, key)| {
        let mut mac = key.clone();
        for part in [b"email".as_slice(), email.as_str().as_bytes()] {
            feed(&mut mac, part);
        }
        (*number, EmailIndex(mac.finalize().into_bytes().into()))
    })
}

/// The user with an address. All hashes are looked at in one view, as the account may be moving from
/// one to the other.
pub(crate) fn find(rows: &impl View, own: &OwnKeys, email: &EmailAddress) -> Option<Arc<User>> {
    let mut indexes = email_indexes(own, email);
    let id = indexes.find_map(|(_, index)| by_email(rows, index))?;
    rows.get::<User>(id)
}

/// Seals a new account under its owner's key.
pub(crate) fn seal(
    keys: &Keys,
    key: &DataKey,
    email: (&EmailAddress, EmailIndex),
    profile: &Profile,
    password_hash: &str,
    language: Language,
) -> Result<Account, Problem> {
    let ring = keys.ring().ok_or_else(|| Problem::new(Code::NotReady))?;
    let made_with = email_indexes(&ring.own, email.0).find(|(_, index)| *index == email.1);
    Ok(Account {
        email_index: email.1,
        email_key: made_with.ok_or_else(|| Problem::new(Code::NotReady))?.0,
        email: key.seal(AccountField::Email, email.0.as_str().as_bytes())?,
        profile: seal_profile(key, profile)?,
        password: key.seal(AccountField::Password, password_hash.as_bytes())?,
        password_version: 1,
        language,
    })
}

/// Seals name and phone number.
pub(crate) fn seal_profile(key: &DataKey, profile: &Profile) -> Result<Sealed, Problem> {
    let plain = serde_json::to_vec(profile).map_err(|_| Problem::new(Code::Internal))?;
    key.seal(AccountField::Profile, &plain)
}

/// Seals how a shop's own user is called there.
pub(crate) fn seal_name(key: &DataKey, name: &ExternalName) -> Result<Sealed, Problem> {
    let plain = serde_json::to_vec(name).map_err(|_| Problem::new(Code::Internal))?;
    key.seal(AccountField::External, &plain)
}

/// How a user is called in the shop that they come from, if they do.
pub(crate) fn external_name(keys: &Keys, user: &User) -> Result<Option<ExternalName>, Problem> {
    let Some(sealed) = &user.external else { return Ok(None) };
    let damaged = || Problem::new(Code::Internal);
    let key = DataKey::of(keys, Some(user))?.ok_or_else(damaged)?;
    let plain = key.open_field(AccountField::External, sealed)?;
    serde_json::from_slice(&plain).map(Some).map_err(|_| damaged())
}

/// An account with its key.
pub(crate) struct Opened<'u> {
    pub(crate) account: &'u Account,
    pub(crate) key: DataKey,
}

impl<'u> Opened<'u> {
    /// Opens the key of a user's account; `None` if they have none.
    pub(crate) fn of(keys: &Keys, user: &'u User) -> Result<Option<Self>, Problem> {
        let key = DataKey::of(keys, Some(user))?;
        Ok(user.account.as_ref().zip(key).map(|(account, key)| Self { account, key }))
    }

    /// The e-mail address.
    pub(crate) fn email(&self) -> Result<EmailAddress, Problem> {
        self.text(AccountField::Email, &self.account.email).map(EmailAddress::stored)
    }

    /// Name and phone number.
    pub(crate) fn profile(&self) -> Result<Profile, Problem> {
        let plain = self.key.open_field(AccountField::Profile, &self.account.profile)?;
        serde_json::from_slice(&plain).map_err(|_| Problem::new(Code::Internal))
    }

    /// The hash of the password.
    pub(crate) fn password(&self) -> Result<String, Problem> {
        self.text(AccountField::Password, &self.account.password)
    }

    fn text(&self, field: AccountField, sealed: &Sealed) -> Result<String, Problem> {
        let plain = self.key.open_field(field, sealed)?;
        String::from_utf8(plain).map_err(|_| Problem::new(Code::Internal))
    }
}
