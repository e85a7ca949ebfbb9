//! Tests purchase limits per person instead of per account. With `limit_by`, accounts share a limit
//! if they have the same mailbox, or the same identity claim in an external token.

use std::sync::Arc;

use firstcome_api::ApiOptions;
use firstcome_domain::command::{AdminBootstrap, UserSignUp};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::user::User;
use firstcome_domain::value::{EmailIndex, Language};
use firstcome_domain::{Action, Actor, Command, Role, UserId, View as _};
use firstcome_secrets::account::{Profile, email_indexes, seal};
use firstcome_secrets::email::EmailAddress;
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::seal::DataKey;
use firstcome_secrets::token::one_time::hash_of;
use firstcome_services::leader_job;
use firstcome_services::mailboxes::FillMailboxes;
use serde_json::{Value, json};

use crate::accounts::{PASSWORD, admin, code, signed_up};
use crate::buying::settle;
use crate::clock::advance;
use crate::issuers::{claims, issuers, token_of};
use crate::site::{Reply, Site, path};
use crate::support::shop::eventually;
use crate::support::sign_up::verified;

async fn start() -> Site {
    let issuers = Arc::new(issuers());
    Site::start_with(ApiOptions { issuers, test_clock: true, ..ApiOptions::default() }).await
}

fn id_of(text: &Value) -> UserId {
    text.as_str().unwrap().parse().unwrap()
}

/// The token of a new account.
async fn account(site: &Site, email: &str) -> String {
    site.customer(id_of(&signed_up(site, email).await["id"]).get())
}

/// The token of a shop's own user.
fn external(user: &str, person: Value) -> String {
    let mut claims = claims(user);
    claims["person"] = person;
    token_of(&claims)
}

/// A sale with plenty of units and a limit of one.
async fn sale(site: &Site, mut more: Value) -> Value {
    (more["units"], more["per_customer_limit"]) = (json!(20), json!(1));
    site.sale_of(&site.product("Cap", 20).await, more).await
}

async fn limited_by(site: &Site, identity: &str) -> Value {
    sale(site, json!({ "limit_by": [identity] })).await
}

async fn draw(site: &Site, identity: &str) -> Value {
    let opening = json!({ "mode": "draw" });
    let opens_at = site.instant(3_600_000);
    sale(site, json!({ "opening": opening, "opens_at": opens_at, "limit_by": [identity] })).await
}

pub(crate) fn fresh_key() -> String {
    uuid::Uuid::now_v7().to_string()
}

async fn order(site: &Site, token: &str, sale: &Value) -> Reply {
    let body = json!({ "lines": [{ "sale_id": sale["id"], "quantity": 1 }] });
    site.post("/v1/orders").token(token).key(&fresh_key()).json(&body).send().await
}

pub(crate) async fn cancel(site: &Site, token: &str, order: &Value) {
    let ask = site.post(&path(order, "/v1/orders", "/cancellations"));
    ask.token(token).key(&fresh_key()).send().await.is(201);
}

async fn enter(site: &Site, token: &str, sale: &Value) -> Reply {
    let ask = site.post(&path(sale, "/v1/sales", "/waitlist-entries"));
    ask.token(token).json(&json!({ "quantity": 1 })).send().await
}

pub(crate) async fn leave(site: &Site, token: &str, entry: &Value) {
    let ask = site.ask("DELETE", &path(entry, "/v1/waitlist-entries", ""));
    assert_eq!(ask.token(token).send().await.status, 204);
}

async fn erase(site: &Site, id: &Value) {
    let user = format!("/v1/admin/users/{}", id_of(id));
    let admin = site.admin();
    let shown = site.get(&user).token(&admin).send().await;
    let ask = site.ask("DELETE", &user).token(&admin);
    let erased = ask.header("if-match", shown.header("etag").unwrap()).send().await;
    assert_eq!(erased.status, 204, "{}", String::from_utf8_lossy(&erased.body));
}

async fn move_to(site: &Site, token: &str, email: &str) {
    let body = json!({ "email": email, "current_password": PASSWORD });
    site.post("/v1/me/email-changes").token(token).json(&body).send().await.is(202);
    let body = json!({ "email": email, "code": code(site, email, 1).await });
    site.post("/v1/me/email-changes/confirm").token(token).json(&body).send().await.is(200);
}

/// Asserts that the reply is `limit_reached`, and reveals nothing about another account or its
/// order.
#[track_caller]
fn assert_refused(reply: &Reply) {
    let problem = reply.is_problem(409, "limit_reached");
    assert_eq!((&problem["limit"], &problem["used"]), (&json!(1), &json!(0)), "{problem}");
    for foreign in ["usr_", "ord_", "@", "pay_by", "entry_id"] {
        assert!(!problem.to_string().contains(foreign), "{problem}");
    }
}

#[tokio::test]
async fn aliases_of_one_email_address_share_a_purchase_limit_if_the_limit_is_per_mailbox() {
    let site = start().await;
    let ann = account(&site, "annlee@gmail.com").await;
    let own = limited_by(&site, "mailbox").await;
    order(&site, &ann, &own).await.is(201);
    let mut alias = String::new();
    for email in ["annlee+2@gmail.com", "ann.lee@gmail.com", "annlee@googlemail.com"] {
        alias = account(&site, email).await;
        // The error is `limit_reached`. `already_holding` would reveal the other account's unpaid
        // order.
        assert_refused(&order(&site, &alias, &own).await);
        assert_eq!(site.get("/v1/me").token(&alias).send().await.is(200)["email"], email);
    }
    order(&site, &account(&site, "annlee@example.com").await, &own).await.is(201);
    // Users without a mailbox do not share one limit.
    for user in [1, 2] {
        order(&site, &site.customer(user), &own).await.is(201);
    }

    let both = async |sale: Value| {
        order(&site, &ann, &sale).await.is(201);
        order(&site, &alias, &sale).await
    };
    assert_refused(&both(sale(&site, json!({})).await).await);
    both(limited_by(&site, "account").await).await.is(201);
    let settings = site.get("/v1/admin/settings").token(&site.admin()).send().await;
    let change = site.ask("PATCH", "/v1/admin/settings").token(&site.admin());
    let change = change.header("if-match", settings.header("etag").unwrap());
    change.json(&json!({ "limit_by": ["account"] })).send().await.is(200);
    both(sale(&site, json!({})).await).await.is(201);
}

#[tokio::test]
async fn a_purchase_still_counts_against_the_mailbox_limit_after_its_buyer_is_erased() {
    let site = start().await;
    let sale = limited_by(&site, "mailbox").await;
    let ann = account(&site, "ann@example.com").await;
    let bought = order(&site, &ann, &sale).await.is(201);
    settle(&site, &bought).await;
    let step = |list, step, token: &str| site.post(&path(&bought, list, step)).token(token).send();
    step("/v1/admin/orders", "/deliveries", &site.operator()).await.is(201);
    step("/v1/orders", "/receptions", &ann).await.is(201);
    erase(&site, &bought["customer_id"]).await;
    // An address gets one code a minute.
    advance(&site, 120).await;
    assert_refused(&order(&site, &account(&site, "ann@example.com").await, &sale).await);
}

#[tokio::test]
async fn an_order_still_counts_against_the_limit_of_the_old_mailbox_after_an_email_change() {
    let site = start().await;
    let sale = limited_by(&site, "mailbox").await;
    let ann = account(&site, "old@example.com").await;
    let old = account(&site, "old+2@example.com").await;
    let new = account(&site, "new@example.com").await;
    let held = order(&site, &ann, &sale).await.is(201);
    order(&site, &new, &sale).await.is(201);
    move_to(&site, &ann, "new+2@example.com").await;
    assert_refused(&order(&site, &old, &sale).await);

    cancel(&site, &ann, &held).await;
    // The cancellation frees the old mailbox's limit. Ann's new mailbox is still at its limit.
    assert_refused(&order(&site, &ann, &sale).await);
    order(&site, &old, &sale).await.is(201);
}

#[tokio::test]
async fn a_mailbox_gets_one_draw_entry_even_if_the_entrant_changes_their_email_or_is_erased() {
    let site = start().await;
    let sale = draw(&site, "mailbox").await;
    let ann = account(&site, "ann@example.com").await;
    let alias = account(&site, "ann+2@example.com").await;
    let entry = enter(&site, &ann, &sale).await.is(201);
    assert_refused(&enter(&site, &alias, &sale).await);
    move_to(&site, &ann, "elsewhere@example.com").await;
    assert_refused(&enter(&site, &alias, &sale).await);
    leave(&site, &ann, &entry).await;
    assert_refused(&enter(&site, &alias, &sale).await);
    assert_eq!(enter(&site, &ann, &sale).await.is(201)["draw"]["index"], 0);
    erase(&site, &site.get("/v1/me").token(&ann).send().await.is(200)["id"]).await;
    assert_refused(&enter(&site, &alias, &sale).await);
    let next = enter(&site, &site.customer(1), &sale).await.is(201);
    assert_eq!(next["draw"]["index"], 1, "the refusals left no leaf");
}

#[tokio::test]
async fn accounts_with_the_same_identity_claim_share_one_purchase_limit() {
    let site = start().await;
    let sale = limited_by(&site, "claim").await;
    let ann = external("ann", json!("4711"));
    let alias = external("alias", json!(4711));
    let held = order(&site, &ann, &sale).await.is(201);
    assert_refused(&order(&site, &alias, &sale).await);
    order(&site, &external("bo", json!("4712")), &sale).await.is(201);
    for (at, unchecked) in [json!(null), json!(""), json!(false)].into_iter().enumerate() {
        for user in [format!("a{at}"), format!("b{at}")] {
            order(&site, &external(&user, unchecked.clone()), &sale).await.is(201);
        }
    }
    cancel(&site, &ann, &held).await;
    order(&site, &alias, &sale).await.is(201);
    // The identity claim is stored with the account. So the limit also applies to a token without
    // the claim, and to orders that staff place for this user.
    assert_refused(&order(&site, &token_of(&claims("ann")), &sale).await);
    let lines = json!([{ "sale_id": sale["id"], "quantity": 1 }]);
    let ask = site.post("/v1/admin/orders").token(&site.admin()).key("k");
    assert_refused(&ask.json(&json!({ "external_subject": "ann", "lines": lines })).send().await);

    let draw = draw(&site, "claim").await;
    enter(&site, &ann, &draw).await.is(201);
    assert_refused(&enter(&site, &alias, &draw).await);
}

fn row(site: &Site, id: UserId) -> Arc<User> {
    site.node.read(|rows| rows.get::<User>(id)).unwrap().unwrap()
}

/// Runs the leader's mailbox backfill until each of these users has a mailbox.
async fn fill(site: &Site, users: &[UserId]) {
    let job = FillMailboxes::new(KeyLoader::new(site.node.clone(), &site.keys));
    let worker = leader_job::run(site.node.clone(), job);
    let filled = eventually(async || {
        let lacking = users.iter().find(|id| row(site, **id).lacks_mailbox());
        lacking.map_or(Ok(()), |id| Err(format!("no mailbox for {id}")))
    });
    tokio::select! {
        () = worker => panic!("the worker ended"),
        () = filled => {}
    }
}

/// Creates an account as release 0.1.0 did, without the hash of its mailbox.
async fn sign_up_without_mailbox(site: &Site, email: &str) -> UserId {
    let id = UserId::new(2);
    let proof = hash_of(&verified(site, email).await);
    let email = EmailAddress::parse(email).unwrap();
    let keyring = KeyLoader::new(site.node.clone(), &site.keys);
    keyring.ensure().await.unwrap();
    let keys = keyring.keys();
    let (_, index) = email_indexes(&keys.ring().unwrap().own, &email).next().unwrap();
    let key = DataKey::draw(&keys, id).unwrap();
    let profile = Profile { name: "Ann".to_owned(), phone: String::new() };
    let account = seal(&keys, &key, (&email, index), &profile, "", Language::English).unwrap();
    let sign_up = UserSignUp {
        id,
        data_key: key.wrapped,
        account,
        proof,
        address: None,
        terms_version: None,
        mailbox: None,
    };
    site.propose(Command::new(Actor::Anyone, Action::UserSignUp(sign_up))).await;
    id
}

#[tokio::test]
async fn the_mailbox_backfill_after_an_upgrade_skips_a_damaged_account_and_continues() {
    let site = Site::start_at(Level::FIRST, ApiOptions::default()).await;
    let ann = sign_up_without_mailbox(&site, "ann@example.com").await;
    let before = row(&site, ann);
    // Damage the user with the lowest id: its key and address were encrypted for another user.
    let id = UserId::new(1);
    let mut copied = before.account.clone().unwrap();
    copied.email_index = EmailIndex([7; 32]);
    let data_key = before.data_key.clone().unwrap();
    let action =
        Action::AdminBootstrap(AdminBootstrap { id, data_key, account: copied, mailbox: None });
    let actor = Actor::User { id, role: Role::Admin };
    site.propose(Command::new(actor, action)).await;

    site.finalize_upgrade().await;
    fill(&site, &[ann]).await;
    assert!(row(&site, id).lacks_mailbox());
    assert_eq!(row(&site, ann).row.version, before.row.version);
    let sale = limited_by(&site, "mailbox").await;
    order(&site, &account(&site, "ann+2@example.com").await, &sale).await.is(201);
    assert_refused(&order(&site, &site.customer(ann.get()), &sale).await);
}

#[tokio::test]
async fn the_per_mailbox_limit_also_applies_to_the_first_admin() {
    let site = start().await;
    let root = id_of(&admin(&site).await["user_id"]);
    fill(&site, &[root]).await;
    let sale = limited_by(&site, "mailbox").await;
    order(&site, &site.customer(root.get()), &sale).await.is(201);
    assert_refused(&order(&site, &account(&site, "root+2@example.com").await, &sale).await);
}
