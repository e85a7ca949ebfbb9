//! Staff: users, their roles, and blocking. E-mail addresses are masked.

use std::sync::Arc;

use firstcome_api_types::op;
use firstcome_api_types::rfc3339;
use firstcome_api_types::session::IssuedTokenBody;
use firstcome_api_types::user::{AdminRequest, TokenRequest, UserChange};
use firstcome_domain::command::{
    AdminBootstrap, SessionClose, SessionIssue, UserErase, UserManage,
};
use firstcome_domain::user::User;
use firstcome_domain::{Action, Done, Outcome, Role, SessionId, UserId, View as _};
use firstcome_raft::Reply;
use firstcome_secrets::account;
use firstcome_secrets::email::EmailAddress;
use firstcome_secrets::seal::DataKey;
use firstcome_secrets::token::access::{SessionClaim, Validity};
use firstcome_storage::query::{Cursor, Page};
use uuid::Uuid;

use crate::openapi::spec::MasterKey;
use crate::openapi::spec::{Form, IfMatch, KeyRule, parameter};
use crate::pipeline::call::{Call, Customer, PageRequest, Read, unexpected};
use crate::problem::{Code, Problem};
use crate::request::fields::Fields;
use crate::request::paging::ListName;
use crate::response::success::ApiResponse;
use crate::response::user::{staff_user_body, user_body};
use crate::route::account::credentials::{NewAccount, email_index, mailbox};
use crate::route::account::me::sessions_of;
use crate::route::table::routes;

const TAG: &str = "staff: users";

routes! {
    with { tag: TAG, permission: UsersManage, budget: Admin, key: KeyRule::Lenient }

    /// Lists users, newest first by default. Users for whom nothing has been stored yet are not listed.
    list_users {
        sortable: true,
        query: &[
            parameter(
                "role",
                Form::Words(&["customer", "support", "operator", "admin"]),
                "`customer`, `support`, `operator` or `admin`.",
            ),
            parameter("email", Form::Text, "The one user with this e-mail address."),
        ],
    } => list;

    /// Returns a user. An unknown ID is shown as an active customer, because nothing is stored at first
    /// for users whom a shop manages in its own system.
    get_user => get;

    /// Changes a user's role, or blocks or unblocks them. Blocking ends their sessions on every
    /// node.
    manage_user { codes: &[LastAdmin] } => manage;

    /// Erases a user, as `DELETE /v1/me` does. Their orders, payments and refunds stay for
    /// bookkeeping, without a name or an address. Refused while an order is not finished or the
    /// shop owes money.
    erase_user { codes: &[OrdersOpen, LastAdmin] } => erase;

    /// Lists a user's open sessions, newest first by default. This includes both logins and the sessions
    /// of tokens that were issued for the user.
    list_user_sessions { sortable: true } => sessions;

    /// Ends one of a user's sessions, so that no node accepts its token any more.
    end_user_session { if_match: IfMatch::Unused } => end_session;

    /// Creates the first admin. Needs a token from `firstcome token --role admin`, a command that
    /// requires the master key. Refused once there is an admin.
    create_first_admin {
        master_key: MasterKey::Accepted,
        codes: &[AdminExists, EmailTaken, IdInUse, AuthBusy],
    } => bootstrap;

    /// Issues a short-lived token for a customer, so that a shop's own server needs no signing keys.
    issue_token { permission: TokensIssue, codes: &[IdInUse] } => issue;
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let role = call.query.get("role").map(|word| {
        let detail = "must be customer, support, operator or admin";
        Role::parse(word).ok_or_else(|| Problem::field("/query/role", "invalid", detail))
    });
    let role = role.transpose()?;
    let mut fields = Fields::default();
    let typed = call.query.get("email");
    let email =
        typed.and_then(|typed| fields.accept("/query/email", EmailAddress::for_lookup(typed)));
    fields.finish()?;
    let ring = call.app.keys.ring().ok_or_else(|| Problem::new(Code::NotReady))?;
    let list = ListName::new("users");
    let PageRequest { list, direction, after, limit } = call.page_of(list, &["role", "email"])?;
    let read = call.read(|rows| match &email {
        None => rows.users(role, direction, after, limit),
        Some(email) => {
            let user = account::find(rows, &ring.own, email);
            let user = user.filter(|user| role.is_none_or(|role| user.role == role));
            Page { items: user.into_iter().collect(), next: None::<Cursor<UserId>> }
        }
    });
    let Read { value: page, revision } = read.await?;
    let shown = |user: &Arc<User>| staff_user_body(&call.app.keys, user);
    let items = page.items.iter().map(shown).collect::<Result<Vec<_>, _>>()?;
    call.page(&list, &items, page.next.as_ref(), revision)
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let id: UserId = call.id()?;
    let Read { value, revision } = call.read(|rows| rows.get::<User>(id)).await?;
    let user = value.unwrap_or_else(|| Arc::new(User::unknown(id)));
    let shown = call.shown(&staff_user_body(&call.app.keys, &user)?, revision)?;
    Ok(shown.tagged(user.row.version))
}

async fn manage(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let if_version = call.if_match()?;
    let UserChange { role, blocked } = call.json()?;
    let role = role.map(|word| {
        let detail = "must be customer, support, operator or admin";
        Role::parse(&word).ok_or_else(|| Problem::field("/role", "invalid", detail))
    });
    let ask = UserManage { id, if_version, role: role.transpose()?, blocked };
    let reply = call.propose(Action::UserManage(ask)).await?;
    let user = call.decided_user(&reply).await?;
    Ok(call.wrote(&staff_user_body(&call.app.keys, &user)?, &reply)?.tagged(user.row.version))
}

async fn erase(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let if_version = Some(call.if_match()?);
    let reply = call.propose(Action::UserErase(UserErase { id, if_version })).await?;
    call.wrote(&(), &reply)
}

async fn sessions(call: Call) -> Result<ApiResponse, Problem> {
    let user = call.id()?;
    sessions_of(&call, user).await
}

async fn end_session(call: Call) -> Result<ApiResponse, Problem> {
    let close = SessionClose { id: call.inner_id()?, user: call.id()? };
    let reply = call.propose(Action::SessionClose(close)).await?;
    call.wrote(&(), &reply)
}

async fn bootstrap(call: Call) -> Result<ApiResponse, Problem> {
    let body: AdminRequest = call.json()?;
    let mut fields = Fields::default();
    let AdminRequest { email, password, name, phone } = body;
    let new = NewAccount { email: &email, password: &password, name: &name, phone: Some(&phone) };
    let (email, profile) = new.check(&call, &mut fields);
    fields.finish()?;
    let email = email.ok_or_else(|| Problem::new(Code::Internal))?;
    if call.caller()?.session.is_some() {
        let detail = "The first admin is made with a token of `firstcome token --role admin`.";
        return Err(Problem::new(Code::PermissionDenied).detail(detail));
    }
    let index = email_index(&call, &email).await?;
    let hash = call.app.passwords.hash(password).await?;
    let id = UserId::new(Uuid::now_v7().as_u128());
    let keys = &call.app.keys;
    let key = DataKey::draw(keys, id)?;
    let account = account::seal(keys, &key, (&email, index), &profile, &hash, call.language())?;
    let ask = AdminBootstrap {
        id,
        data_key: key.wrapped,
        account,
        mailbox: Some(mailbox(&call, &email)?),
    };
    let reply = call.propose(Action::AdminBootstrap(ask)).await?;
    let user = call.decided_user(&reply).await?;
    let answer = call.wrote(&user_body(keys, &user)?, &reply)?;
    Ok(answer
        .located(format!("{}/{}", op::list_users::OPERATION.path, user.id))
        .tagged(user.row.version))
}

async fn issue(call: Call) -> Result<ApiResponse, Problem> {
    let make = || {
        let TokenRequest { user_id, issuer, external_subject, ttl_seconds } = call.json()?;
        let id = user_id.as_deref();
        let subject = external_subject.as_deref();
        let customer = Customer::named(&call, ("user_id", id), issuer.as_deref(), subject)?;
        let user = customer.id;
        if customer.name.is_some() {
            call.data_key_or_create(customer)?;
        }
        let id = SessionId::new(Uuid::now_v7().as_u128());
        let life_ms = ttl_seconds.clamp(0, 3_601).saturating_mul(1_000);
        Ok(Action::SessionIssue(SessionIssue { id, user, life_ms }))
    };
    issued(&call, &call.propose_sealed(make).await?)
}

fn issued(call: &Call, reply: &Reply) -> Result<ApiResponse, Problem> {
    let Outcome::Done(Done::Session(session)) = &reply.outcome else {
        return Err(unexpected(reply));
    };
    let life_ms = session.expires_at.get().saturating_sub(session.row.created.now.get());
    let claim = SessionClaim {
        user: session.user,
        session: session.id,
        epoch: session.epoch,
        revision: session.row.created.revision,
        life: Validity::new(
            session.row.created.now,
            u64::try_from(life_ms / 1_000).unwrap_or_default(),
        ),
    };
    let token = call.app.keys.mint_for(&claim);
    let body = IssuedTokenBody {
        access_token: token.ok_or_else(|| Problem::new(Code::NotReady))?,
        expires_at: rfc3339::format(session.expires_at),
        user_id: session.user.to_string(),
    };
    call.wrote(&body, reply)
}
