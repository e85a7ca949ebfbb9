//! Signing up, changing, blocking and erasing users.

use std::sync::Arc;

use super::command::{
    AdminBootstrap, NewCustomer, PasswordChange, PasswordReset, UserErase, UserManage, UserSignUp,
    UserUpdate,
};
use super::ending::{Change, end_issued};
use super::find::by_email;
use super::row::{Account, ActiveAdmins, User, UserExtra, UserStatus};
use crate::address::rules as address;
use crate::api_key::row::ApiKey;
use crate::api_key::rules::keys_of;
use crate::draft::Draft;
use crate::draw::report::places;
use crate::effect::row::Notice;
use crate::effect::rules as effect;
use crate::email_code::row::{CodePurpose, EmailCode};
use crate::email_code::rules as email_code;
use crate::email_code::typed::TypedCode;
use crate::field;
use crate::journal::event::{Event, UserEvent};
use crate::kernel::actor::{Actor, Permission, Role};
use crate::kernel::feature::Feature;
use crate::kernel::id::UserId;
use crate::kernel::value::{SEALED_BYTES_MAX, Sealed, Stamp};
use crate::kernel::version::Level;
use crate::keyring::rules::require_email_key;
use crate::order::{customer, unpaid};
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::{Needs, may, user};
use crate::reminder::rules as reminder;
use crate::restore::hold as restore;
use crate::rule::Rule;
use crate::seeded::accounts as seeded;
use crate::session::closing as session;
use crate::shop::terms::Terms;
use crate::throttle::row::Device;
use crate::throttle::rules as throttle;
use crate::view::{RowSource, View as _};
use crate::waitlist::queue as waitlist;
use crate::wishlist::rules as wishlist;

impl Rule for UserSignUp {
    fn since(&self) -> Level {
        let address = self.address.as_ref().map_or(Level::FIRST, Rule::since);
        let terms = Level::second_if(self.terms_version.is_some() || self.mailbox.is_some());
        self.account.language.since().max(address).max(terms)
    }

    fn needs(&self) -> Needs {
        Needs::Anyone
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.data_key)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        sign_up(draft, self)
    }
}

impl Rule for AdminBootstrap {
    fn since(&self) -> Level {
        self.account.language.since().max(Level::second_if(self.mailbox.is_some()))
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::UsersManage)
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.data_key)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        bootstrap(draft, self)
    }
}

impl Rule for UserUpdate {
    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        update(draft, user(actor)?, self)
    }
}

impl Rule for PasswordChange {
    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        change_password(draft, user(actor)?, self)
    }
}

impl Rule for PasswordReset {
    fn needs(&self) -> Needs {
        Needs::Anyone
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        reset_password(draft, self)
    }
}

impl Rule for UserManage {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::UsersManage)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        manage(draft, self, actor)
    }
}

impl Rule for UserErase {
    fn needs(&self) -> Needs {
        Needs::OwnerOr(Permission::UsersManage)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let is_own = user(actor)? == self.id;
        if !is_own && !may(actor, Permission::UsersManage) {
            return Err(Refusal::NotFound(Kind::User));
        }
        erase(draft, *self, actor)
    }
}

/// Creates a customer account, if the token proving that they verified the e-mail address is still
/// valid, and no account has that address.
fn sign_up(draft: &mut Draft<'_>, command: &UserSignUp) -> Result<Done, Refusal> {
    require_fits(&command.data_key, &command.account)?;
    require_email_key(draft, &command.account)?;
    let now = draft.now();
    let code = (CodePurpose::SignUp, command.account.email_index);
    let row = draft.get::<EmailCode>(EmailCode::key_of(code));
    let is_proven = row.is_some_and(|row| row.proves(&command.proof, now));
    if !is_proven && !seeded::trusts_the_node() {
        return Err(Refusal::EmailUnverified);
    }
    require_new(draft, command.id, &command.account)?;
    let terms_version = command.terms_version;
    require_terms(draft, terms_version)?;
    if let Some(first) = &command.address {
        address::add(draft, command.id, first)?;
    }
    email_code::revoke(draft, code);
    let extra = UserExtra { terms_version, mailbox: command.mailbox, ..UserExtra::default() };
    let user = User { extra, ..User::unknown(command.id) };
    Ok(create(draft, user, &command.data_key, &command.account))
}

/// Creates the first admin. The caller has an admin token made with the master key.
fn bootstrap(draft: &mut Draft<'_>, command: &AdminBootstrap) -> Result<Done, Refusal> {
    require_fits(&command.data_key, &command.account)?;
    require_email_key(draft, &command.account)?;
    if !active_admins(draft).is_empty() {
        return Err(Refusal::AdminExists);
    }
    require_new(draft, command.id, &command.account)?;
    let extra = UserExtra { mailbox: command.mailbox, ..UserExtra::default() };
    let user = User { role: Role::Admin, extra, ..User::unknown(command.id) };
    Ok(create(draft, user, &command.data_key, &command.account))
}

pub(crate) fn require_terms(draft: &mut Draft<'_>, version: Option<u64>) -> Result<(), Refusal> {
    let are_known = version.is_none_or(|version| draft.get::<Terms>(version).is_some());
    field::require(are_known, "/terms_version", "unknown_terms")
}

pub(crate) fn require_new(
    draft: &mut Draft<'_>,
    id: UserId,
    account: &Account,
) -> Result<(), Refusal> {
    if by_email(draft.base(), account.email_index).is_some() && !seeded::trusts_the_node() {
        return Err(Refusal::EmailTaken);
    }
    if draft.get::<User>(id).is_some() {
        return Err(Refusal::IdInUse);
    }
    Ok(())
}

fn create(draft: &mut Draft<'_>, user: User, data_key: &Sealed, account: &Account) -> Done {
    Done::User(insert(draft, user, data_key, Account { password_version: 1, ..account.clone() }).id)
}

pub(crate) fn insert(
    draft: &mut Draft<'_>,
    user: User,
    data_key: &Sealed,
    account: Account,
) -> Arc<User> {
    // Another account may be about to switch to this e-mail address, so revoke the code that would
    // confirm that switch. Feature level 1 has no such codes.
    email_code::revoke(draft, (CodePurpose::EmailChange, account.email_index));
    let data_key = Some(data_key.clone());
    let user = draft.put(User { data_key, account: Some(account), ..user });
    draft.publish(Event::User { user: user.id, what: UserEvent::SignedUp });
    user
}

fn update(draft: &mut Draft<'_>, id: UserId, command: &UserUpdate) -> Result<Done, Refusal> {
    require_sealed(&command.profile)?;
    let (user, account) = with_account(draft, id)?;
    field::version(user.row, Some(command.if_version))?;
    let language = command.extra.language.unwrap_or(account.language);
    let account = Some(Account { profile: command.profile.clone(), language, ..account });
    draft.put(User { account, ..(*user).clone() });
    draft.publish(Event::User { user: id, what: UserEvent::Updated });
    Ok(Done::User(id))
}

/// Sets a new password. Every other session ends, because it may have been opened by someone
/// who knows the old password.
fn change_password(
    draft: &mut Draft<'_>,
    id: UserId,
    command: &PasswordChange,
) -> Result<Done, Refusal> {
    require_sealed(&command.password)?;
    let (user, account) = with_account(draft, id)?;
    if account.password_version != command.password_version {
        return Err(Refusal::VersionMismatch { current: user.row.version });
    }
    throttle::require_no_wait(draft, account.email_index, Device::Known)?;
    end_issued(draft, &user, Change::NewPassword(command.session));
    let next = with_password(draft, &account, &command.password);
    draft.put(User { account: Some(next), ..(*user).clone() });
    password_changed(draft, id);
    Ok(Done::User(id))
}

/// Sets a new password, authorised by a mailed password reset link. Closes all the user's sessions.
fn reset_password(draft: &mut Draft<'_>, command: &PasswordReset) -> Result<Done, Refusal> {
    require_sealed(&command.password)?;
    let (user, account) = with_account(draft, command.user).map_err(|_| Refusal::CodeInvalid)?;
    let link = TypedCode::of(CodePurpose::PasswordReset, account.email_index, command.secret);
    if !link.holds(draft) || !user.is_active() {
        return Err(Refusal::CodeInvalid);
    }
    email_code::revoke(draft, (CodePurpose::PasswordReset, account.email_index));
    seeded::at_reset(|| end_issued(draft, &user, Change::Reset));
    let next = with_password(draft, &account, &command.password);
    let mut user =
        User { account: Some(next), ..seeded::after_reset(&user, next_epoch(&user, draft)) };
    if draft.has(Feature::AccountEndings) {
        user.extra.password_resets = user.extra.password_resets.saturating_add(1);
    }
    draft.put(user);
    if draft.has(Feature::EndedLogins) {
        // Revoke the API keys too, because someone who stole the old password could have created one.
        for key in keys_of(draft.base(), command.user, draft.now()) {
            if !command.extra.kept_keys.contains(&key.id) {
                draft.delete::<ApiKey>(key.id);
            }
        }
    }
    password_changed(draft, command.user);
    Ok(Done::User(command.user))
}

/// Returns the account with a new password. Also clears its failed logins.
fn with_password(draft: &mut Draft<'_>, account: &Account, password: &Sealed) -> Account {
    for device in [Device::Unknown, Device::Known] {
        throttle::clear(draft, account.email_index, device);
    }
    let password_version = account.password_version.saturating_add(1);
    Account { password: password.clone(), password_version, ..account.clone() }
}

fn password_changed(draft: &mut Draft<'_>, user: UserId) {
    draft.publish(Event::User { user, what: UserEvent::PasswordChanged });
    effect::notify(draft, user, Notice::PasswordChanged);
}

/// Changes a user's role, or blocks or unblocks them. At least one admin who can log in must
/// remain. Blocking closes all the user's sessions, and a promotion closes those that were not
/// authenticated strongly enough for the new role.
fn manage(draft: &mut Draft<'_>, command: &UserManage, actor: Actor) -> Result<Done, Refusal> {
    let changes = command.role.is_some() || command.blocked.is_some();
    field::require(changes, "", "required")?;
    let user = draft.get::<User>(command.id).unwrap_or_else(|| Arc::new(User::unknown(command.id)));
    if user.status == UserStatus::Erased {
        return Err(Refusal::NotFound(Kind::User));
    }
    field::version(user.row, Some(command.if_version))?;
    let role = command.role.unwrap_or(user.role);
    // Staff log in with a password, so they need an account.
    let is_staff = role != Role::Customer;
    field::require(!is_staff || user.account.is_some(), "/role", "account_required")?;
    field::require(!is_staff || user.has_password(), "/role", "password_required")?;
    let status = match command.blocked {
        Some(true) => UserStatus::Blocked,
        Some(false) => UserStatus::Active,
        None => user.status,
    };
    let is_blocked_now = user.is_active() && status == UserStatus::Blocked;
    let next = User { role, status, ..(*user).clone() };
    if !next.is_active_admin() && is_last_admin(draft, &user) && !restore::is_repeat(draft, actor) {
        return Err(Refusal::LastAdmin);
    }
    let next = if is_blocked_now {
        places::mark_customer_blocked(draft, command.id);
        customer::end_reservations(draft, command.id);
        end_issued(draft, &user, Change::Blocking);
        User { role, status, ..next_epoch(&user, draft) }
    } else {
        next
    };
    let lacks_factor = draft.settings().require_second_factor && user.second_factor().is_none();
    if lacks_factor && role > user.role {
        // The user is being promoted and has no second factor. Close their sessions, because one that
        // was opened before second factors became mandatory would gain the higher role without one.
        session::close_all(draft, command.id, None);
    }
    if is_staff {
        session::close_logins(draft, command.id, |it| user.extra.code_sessions.contains(&it.id));
    }
    if role != user.role {
        draft.publish(Event::User { user: command.id, what: UserEvent::RoleChanged });
    }
    if status != user.status {
        let what = if is_blocked_now { UserEvent::Blocked } else { UserEvent::Unblocked };
        draft.publish(Event::User { user: command.id, what });
    }
    draft.put(next);
    Ok(Done::User(command.id))
}

/// Returns whether the encryption key in `new` is, or will become, the customer's data key. Returns
/// `false` if another command has already stored a different key for them.
pub(crate) fn has_their_key(draft: &mut Draft<'_>, new: &NewCustomer) -> bool {
    let user = draft.get::<User>(new.id);
    user.and_then(|user| user.data_key.clone()).is_none_or(|key| key == new.data_key)
}

/// Stores a new customer's encryption key and their identity at the seller's identity provider, once the
/// command that carried `new` has succeeded.
pub(crate) fn keep(draft: &mut Draft<'_>, new: &NewCustomer) {
    let user = draft.get::<User>(new.id);
    let user = user.map_or_else(|| User::unknown(new.id), |user| (*user).clone());
    // Never store an encryption key for an erased customer again. Whatever this command encrypted with
    // the new key stays unreadable.
    if user.status == UserStatus::Erased && draft.has(Feature::SealedTexts) {
        return;
    }
    let external = user.external.clone().or_else(|| new.external.clone());
    draft.put(User { data_key: Some(new.data_key.clone()), external, ..user });
}

/// Erases a user: deletes their account, data key, sessions, addresses, wishlist, waitlist entries
/// and reminders, but keeps their orders. Without the key, any copy of their encrypted data is
/// unreadable. Refuses for the last admin, and for a user who has open orders or is owed money.
fn erase(draft: &mut Draft<'_>, command: UserErase, actor: Actor) -> Result<Done, Refusal> {
    let user = draft.get::<User>(command.id).filter(|user| user.status != UserStatus::Erased);
    let user = user.ok_or(Refusal::NotFound(Kind::User))?;
    field::version(user.row, command.if_version)?;
    if !restore::is_repeat(draft, actor) {
        require_erasable(draft, &user)?;
    }
    end_issued(draft, &user, Change::Erasure);
    address::clear(draft, command.id);
    wishlist::clear(draft, command.id);
    waitlist::forget(draft, command.id);
    reminder::forget(draft, command.id);
    customer::erase_texts(draft, command.id);
    draft.put(User {
        role: Role::Customer,
        status: UserStatus::Erased,
        data_key: None,
        account: None,
        external: None,
        extra: UserExtra { terms_version: user.extra.terms_version, ..UserExtra::default() },
        ..next_epoch(&user, draft)
    });
    draft.publish(Event::User { user: command.id, what: UserEvent::Erased });
    Ok(Done::User(command.id))
}

/// Returns whether a user may be erased: they are not the last admin, have no open orders, and are
/// owed no money. Also `true` for an unknown user.
pub fn may_be_erased(rows: &dyn RowSource, id: UserId) -> bool {
    let mut draft = Draft::new(rows, Stamp::default());
    draft.get::<User>(id).is_none_or(|user| require_erasable(&mut draft, &user).is_ok())
}

/// Refuses to erase the last admin, or a user who has open orders or is owed money.
fn require_erasable(draft: &mut Draft<'_>, user: &User) -> Result<(), Refusal> {
    if is_last_admin(draft, user) {
        return Err(Refusal::LastAdmin);
    }
    let has_open_orders = unpaid::has_open(draft, user.id);
    if draft.has(Feature::PartialRefunds) && unpaid::is_owed(draft, user.id) {
        return Err(Refusal::MoneyOwed { has_open_orders });
    }
    if has_open_orders { Err(Refusal::OrdersOpen) } else { Ok(()) }
}

fn is_last_admin(draft: &Draft<'_>, user: &User) -> bool {
    user.is_active_admin() && active_admins(draft).len() < 2
}

/// Returns the user with `token_epoch` incremented, which invalidates all earlier sessions and tokens.
fn next_epoch(user: &User, draft: &Draft<'_>) -> User {
    let token_epoch = user.token_epoch.saturating_add(1);
    User { token_epoch, epoch_at: Some(draft.now()), ..user.clone() }
}

/// Returns up to two admins who can sign in. Reads the state from before this log entry. That is up to
/// date, because only timers run before the command, and they never change users.
fn active_admins(draft: &Draft<'_>) -> Vec<UserId> {
    draft.base().scan::<ActiveAdmins>(UserId::new(0), UserId::new(u128::MAX), 2)
}

pub(crate) fn with_account(
    draft: &mut Draft<'_>,
    id: UserId,
) -> Result<(Arc<User>, Account), Refusal> {
    let user = draft.get::<User>(id).ok_or(Refusal::NotFound(Kind::User))?;
    let account = user.account.clone().ok_or(Refusal::NotFound(Kind::User))?;
    Ok((user, account))
}

pub(crate) fn require_fits(data_key: &Sealed, account: &Account) -> Result<(), Refusal> {
    let Account { email, profile, password, .. } = account;
    [data_key, email, profile, password].into_iter().try_for_each(require_sealed)
}

pub(crate) fn require_sealed(value: &Sealed) -> Result<(), Refusal> {
    field::require(value.0.len() <= SEALED_BYTES_MAX, "", "too_long")
}
