//! Creates the first admin from the setup link, which nodes print until an admin exists.

use firstcome_api_types::op;
use firstcome_api_types::setup::{SetupCheckRequest, SetupRequest};
use firstcome_domain::command::{AdminBootstrap, ShopUpdate};
use firstcome_domain::{Action, Actor, Role, UserId, View};
use firstcome_secrets::account;
use firstcome_secrets::seal::DataKey;
use uuid::Uuid;

use crate::app::setup_token;
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::response::user::user_body;
use crate::route::account::credentials::{NewAccount, email_index, mailbox};
use crate::route::table::routes;

routes! {
    with {
        tag: "accounts and sessions", permission: AuthPublic, budget: Auth, key: KeyRule::Unused,
    }

    /// Creates the first admin, using the token from the setup link that a node prints at startup.
    /// Refused once there is an admin.
    set_up { key: KeyRule::Stored, codes: &[SetupLinkInvalid, AdminExists, EmailTaken, AuthBusy] } => create;

    /// Checks that the token of the setup link for the first admin is still valid. Changes nothing.
    check_setup_token { status: 204, codes: &[SetupLinkInvalid, AdminExists] } => check;
}

async fn check(call: Call) -> Result<ApiResponse, Problem> {
    let SetupCheckRequest { token } = call.json()?;
    require_usable(&call, &token).await?;
    ApiResponse::json(call.route, &())
}

async fn create(call: Call) -> Result<ApiResponse, Problem> {
    let SetupRequest { token, email, password, name, phone } = call.json()?;
    require_usable(&call, &token).await?;
    let mut fields = Fields::default();
    let new = NewAccount { email: &email, password: &password, name: &name, phone: Some(&phone) };
    let (email, profile) = new.check(&call, &mut fields);
    fields.finish()?;
    let email = email.ok_or_else(|| Problem::new(Code::Internal))?;
    let index = email_index(&call, &email).await?;
    let hash = call.app.passwords.hash(password).await?;
    let id = UserId::new(Uuid::now_v7().as_u128());
    let actor = Actor::User { id, role: Role::Admin };
    let keys = &call.app.keys;
    // Store the shop's URL first: creating the admin uses up the setup link, so a failure after that
    // could not be retried.
    adopt_url(&call, actor).await?;
    let key = DataKey::draw(keys, id)?;
    let account = account::seal(keys, &key, (&email, index), &profile, &hash, call.language())?;
    let bootstrap = AdminBootstrap {
        id,
        data_key: key.wrapped,
        account,
        mailbox: Some(mailbox(&call, &email)?),
    };
    let reply = call.propose_as(actor, &[], Action::AdminBootstrap(bootstrap)).await?;
    let user = call.decided_user(&reply).await?;
    Ok(call.wrote(&user_body(keys, &user)?, &reply)?.located(format!("/v1/admin/users/{id}")))
}

async fn require_usable(call: &Call, token: &str) -> Result<(), Problem> {
    let token = firstcome_input::code::tidy(token);
    if !setup_token::is_valid(&call.app.keys, call.app.node.cluster_uuid(), &token, call.now()) {
        return Err(Problem::new(Code::SetupLinkInvalid));
    }
    let has_admin = call.read_current(setup_token::has_admin).await?.value;
    if has_admin { Err(Problem::new(Code::AdminExists)) } else { Ok(()) }
}

/// Stores the shop's URL in its profile, if `setup.url` is configured and the profile has no URL yet.
/// Prefers the URL under which the shop is currently served to `setup.url`, because its domain name may
/// have changed.
async fn adopt_url(call: &Call, actor: Actor) -> Result<(), Problem> {
    let options = &call.app.options;
    let Some(url) =
        options.setup_url.as_ref().and(options.site.url()).or_else(|| options.setup_url.clone())
    else {
        return Ok(());
    };
    let shop = call.read_applied(View::shop)?.value;
    if shop.profile.url.is_some() {
        return Ok(());
    }
    let mut update = ShopUpdate { if_version: shop.row.version, profile: shop.profile.clone() };
    update.profile.url = Some(url);
    match call.propose_as(actor, &[], Action::ShopUpdate(update)).await {
        // The setup form was submitted twice, and the other request has already stored the shop's URL.
        Err(problem) if problem.code() == Code::VersionMismatch => Ok(()),
        reply => reply.map(drop),
    }
}
