//! Builds the response bodies for users, with their personal data decrypted.

use firstcome_api_types::rfc3339;
use firstcome_api_types::user::{StaffUserBody, UserBody};
use firstcome_domain::user::{User, UserStatus};
use firstcome_secrets::account::{UnlockedAccount, external_name};
use firstcome_secrets::keys::Keys;

use crate::problem::Problem;

pub(crate) fn user_body(keys: &Keys, user: &User) -> Result<UserBody, Problem> {
    let opened = UnlockedAccount::of(keys, user)?;
    let email = opened.as_ref().map(UnlockedAccount::email).transpose()?;
    let profile = opened.as_ref().map(UnlockedAccount::profile).transpose()?;
    let given = |text: String| (!text.is_empty()).then_some(text);
    let (name, phone) = profile.map_or_default(|it| (given(it.name), given(it.phone)));
    let external = external_name(keys, user)?;
    let (issuer, external_subject) = external.map(|it| (it.issuer, it.subject)).unzip();
    let stamps = Stamps::of(user);
    Ok(UserBody {
        object: "user".into(),
        id: user.id.to_string(),
        email: email.map(|email| email.as_str().to_owned()),
        name,
        phone,
        language: user.account.as_ref().map(|it| it.language.tag().to_owned()),
        has_password: user.has_password(),
        external_subject,
        issuer,
        role: user.role.as_str().into(),
        second_factor: user.second_factor().is_some(),
        terms_version: user.extra.terms_version,
        created_at: stamps.created_at,
        updated_at: stamps.updated_at,
        version: user.row.version,
        revision: user.row.updated.revision.get(),
    })
}

pub(crate) fn staff_user_body(keys: &Keys, user: &User) -> Result<StaffUserBody, Problem> {
    let opened = UnlockedAccount::of(keys, user)?;
    let email = opened.as_ref().map(UnlockedAccount::email).transpose()?;
    let external = external_name(keys, user)?;
    let (issuer, external_subject) = external.map(|it| (it.issuer, it.subject)).unzip();
    let stamps = Stamps::of(user);
    Ok(StaffUserBody {
        object: "user".into(),
        id: user.id.to_string(),
        role: user.role.as_str().into(),
        status: match user.status {
            UserStatus::Active => "active".into(),
            UserStatus::Blocked => "blocked".into(),
            UserStatus::Erased => "erased".into(),
        },
        email: email.map(|email| email.mask()),
        external_subject,
        issuer,
        second_factor: user.second_factor().is_some(),
        terms_version: user.extra.terms_version,
        created_at: stamps.created_at,
        updated_at: stamps.updated_at,
        version: user.row.version,
        revision: user.row.updated.revision.get(),
    })
}

/// A user's creation and update times. They are `None` for a user who has no stored row.
struct Stamps {
    created_at: Option<String>,
    updated_at: Option<String>,
}

impl Stamps {
    fn of(user: &User) -> Self {
        let at = |stamp: firstcome_domain::Stamp| {
            if user.row.version > 0 { Some(rfc3339::format(stamp.now)) } else { None }
        };
        Self { created_at: at(user.row.created), updated_at: at(user.row.updated) }
    }
}
