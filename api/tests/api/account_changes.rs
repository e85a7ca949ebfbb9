//! Tests each kind of account change against each session, code, key or mail issued before it. The
//! expected results are read from the table in the manual.

use serde_json::{Value, json};

use crate::accounts::{PASSWORD, access, code, logged_in, manage, post, signed_up};
use crate::second_factor::{patch, set_up};
use crate::site::{Reply, Site, path};

const MANUAL: &str = include_str!("../../../docs/reference/account-rules.md");
const ANN: &str = "ann@example.com";
/// The address that the change "A new e-mail address" moves to.
const MOVED: &str = "moved@example.com";
/// The target of an e-mail change that is requested during setup and left unconfirmed. The test
/// tries its code after the account change.
const WISHED: &str = "wished@example.com";
const NEW_PASSWORD: &str = "quite another one";

/// An account with one of each kind of session, code, key and queued mail.
struct Account {
    site: Site,
    id: Value,
    own_session: Value,
    other_session: Value,
    order: Value,
    reset_link: String,
    sign_in_code: String,
    withdrawal_code: String,
    api_key: String,
    queued_code: Value,
    queued_notice: Value,
}

async fn ask_by_mail(site: &Site, route: &str, is_wanted: fn(&&str) -> bool) -> String {
    let before = site.mails();
    post(site, route, &json!({ "email": ANN })).send().await.is(202);
    site.mailed(|mail| {
        if before.iter().any(|it| it == mail) {
            return None;
        }
        mail.replace("=\r\n", "").split_whitespace().find(is_wanted).map(str::to_owned)
    })
    .await
}

async fn ask_to_move(site: &Site, session: &Value, email: &str) {
    let body = json!({ "email": email, "current_password": PASSWORD });
    post(site, "/v1/me/email-changes", &body).token(access(session)).send().await.is(202);
}

async fn create_key(site: &Site, session: &Value) -> String {
    let body = json!({ "name": "till", "scopes": ["orders:read"], "current_password": PASSWORD });
    let created = post(site, "/v1/admin/api-keys", &body).token(access(session)).send().await;
    created.is(201)["key"].as_str().unwrap().to_owned()
}

/// Returns the ids of the mails that wait, newest first.
async fn queued(site: &Site) -> Vec<Value> {
    let list = site.get("/v1/admin/effects?kind=mail&state=waiting").token(&site.admin());
    let list = list.send().await.is(200);
    list["data"].as_array().unwrap().iter().map(|it| it["id"].clone()).collect()
}

impl Account {
    async fn new(has_second_factor: bool) -> Self {
        let site = Site::start().await;
        crate::accounts::admin(&site).await;
        patch(&site, "shop", &json!({ "withdrawal": true })).await;
        let id = signed_up(&site, ANN).await["id"].take();
        let is_code = |word: &&str| word.len() == 8 && word.parse::<u32>().is_ok();
        let sign_in_code = ask_by_mail(&site, "/v1/auth/sign-in-codes", is_code).await;

        // Only staff have API keys, and only customers get sign-in codes.
        manage(&site, &site.admin(), &id, &json!({ "role": "admin" })).await.is(200);
        let own_session = logged_in(&site, ANN).await;
        let other_session = logged_in(&site, ANN).await;
        let api_key = create_key(&site, &own_session).await;
        if has_second_factor {
            set_up(&site, access(&own_session)).await;
        }
        let song = json!({ "product_id": site.product("Song", 1).await["id"], "quantity": 1 });
        let order = post(&site, "/v1/orders", &json!({ "lines": [song] })).key("o");
        let order = order.token(access(&own_session)).send().await.is(201);
        let cancel = site.post(&path(&order, "/v1/orders", "/cancellations")).key("c");
        cancel.token(access(&own_session)).send().await.is(201);

        let withdrawal_code = ask_by_mail(&site, "/v1/auth/withdrawal-codes", is_code).await;
        let is_link = |word: &&str| word.starts_with("rst_");
        let reset_link = ask_by_mail(&site, "/v1/auth/password-resets", is_link).await;
        for email in [MOVED, WISHED] {
            ask_to_move(&site, &own_session, email).await;
            code(&site, email, 1).await;
        }

        crate::mail::none_waits(&site).await;
        site.stop_sending_mail();
        ask_to_move(&site, &own_session, "queued@example.com").await;
        let queued_code = queued(&site).await.remove(0);
        create_key(&site, &own_session).await;
        let queued_notice = queued(&site).await.into_iter().find(|it| *it != queued_code).unwrap();
        Self {
            site,
            id,
            own_session,
            other_session,
            order,
            reset_link,
            sign_in_code,
            withdrawal_code,
            api_key,
            queued_code,
            queued_notice,
        }
    }

    async fn post_as_owner(&self, route: &str, body: Value) -> Reply {
        post(&self.site, route, &body).token(access(&self.own_session)).send().await
    }

    async fn manage(&self, change: Value) -> Reply {
        manage(&self.site, &self.site.admin(), &self.id, &change).await
    }

    async fn use_reset_link(&self) -> Reply {
        let body = json!({ "reset_token": self.reset_link, "new_password": NEW_PASSWORD });
        post(&self.site, "/v1/auth/password-resets/confirm", &body).send().await
    }

    async fn change(&self, change: &str) {
        let site = &self.site;
        let reply = match change {
            "Nothing" => return,
            "A new password" => {
                let body = json!({ "current_password": PASSWORD, "new_password": NEW_PASSWORD });
                self.post_as_owner("/v1/me/password", body).await
            }
            "A password reset" => self.use_reset_link().await,
            "A new e-mail address" => {
                let body = json!({ "email": MOVED, "code": code(site, MOVED, 1).await });
                self.post_as_owner("/v1/me/email-changes/confirm", body).await
            }
            "The owner adds a second factor" => {
                set_up(site, access(&self.own_session)).await;
                return;
            }
            "An admin resets the second factor" => {
                let root = logged_in(site, "root@example.com").await;
                let reset = post(site, "/v1/admin/second-factor-resets", &json!({ "email": ANN }));
                reset.token(access(&root)).send().await
            }
            "Blocking" => self.manage(json!({ "blocked": true })).await,
            "Erasure" => site.ask("DELETE", "/v1/me").token(access(&self.own_session)).send().await,
            other => panic!("the manual has a change that this test lacks: {other}"),
        };
        assert!(reply.status < 300, "{change}: {}", reply.json());
    }

    /// Returns whether something that was issued before the change still works.
    async fn works(&self, issued: &str, change: &str) -> bool {
        let site = &self.site;
        if issued == "API keys" {
            return site.get("/v1/admin/orders").token(&self.api_key).send().await.status == 200;
        }
        // Credentials that a block revoked must stay revoked after the block is lifted.
        if change == "Blocking" {
            self.manage(json!({ "blocked": false })).await.is(200);
        }
        let reply = match issued {
            "Other sessions" => site.get("/v1/me").token(access(&self.other_session)).send().await,
            "Reset links" => self.use_reset_link().await,
            "Sign-in codes" => {
                self.manage(json!({ "role": "customer" })).await;
                let body = json!({ "email": ANN, "code": self.sign_in_code });
                post(site, "/v1/auth/code-logins", &body).send().await
            }
            "Codes for a new address" => {
                let id: firstcome_domain::UserId = self.id.as_str().unwrap().parse().unwrap();
                let body = json!({ "email": WISHED, "code": code(site, WISHED, 1).await });
                let confirm = post(site, "/v1/me/email-changes/confirm", &body);
                confirm.token(&site.customer(id.get())).send().await
            }
            "Withdrawal codes" => {
                let body = json!({
                    "email": ANN, "code": self.withdrawal_code, "order": self.order["number"],
                    "name": "Ann",
                });
                // The order has ended, so only the error tells whether the code was accepted.
                let reply = post(site, "/v1/auth/withdrawals", &body).key("w").send().await;
                return reply.json()["code"] != "code_invalid";
            }
            "Unsent links and codes" => return queued(site).await.contains(&self.queued_code),
            "Other unsent mails" => return queued(site).await.contains(&self.queued_notice),
            other => panic!("the manual has a column that this test lacks: {other}"),
        };
        reply.status < 300
    }
}

/// Returns the cells of the manual's table, by row.
fn table() -> Vec<Vec<&'static str>> {
    let section = MANUAL.split("## What a change of an account ends").nth(1).unwrap();
    let lines = section.lines().skip_while(|line| !line.starts_with('|'));
    let lines = lines.take_while(|line| line.starts_with('|')).filter(|line| !line.contains("---"));
    lines.map(|line| line.trim_matches('|').split('|').map(str::trim).collect()).collect()
}

/// Checks one row. Each cell gets its own shop, because using one thing may end others.
async fn check(change: &str, expected: &[&str]) {
    let table = table();
    let mut actual = Vec::new();
    for issued in &table[0][1..] {
        let account = Account::new(change == "An admin resets the second factor").await;
        account.change(change).await;
        actual.push(if account.works(issued, change).await { "stay" } else { "end" });
        account.site.stop().await;
    }
    assert_eq!(actual, expected, "{change}: {:?}", &table[0][1..]);
}

#[tokio::test]
async fn all_credentials_stay_valid_if_the_account_is_not_changed() {
    check("Nothing", &["stay"; 8]).await;
}

#[tokio::test]
async fn each_account_change_revokes_the_credentials_that_the_manual_lists() {
    let table = table();
    assert_eq!(table.len(), 8, "seven changes, and the head");
    for row in &table[1..] {
        check(row[0], &row[1..]).await;
    }
}

#[tokio::test]
async fn an_api_key_owner_is_mailed_about_the_key_on_creation_and_after_a_password_reset() {
    let site = Site::start().await;
    let id = signed_up(&site, ANN).await["id"].take();
    manage(&site, &site.admin(), &id, &json!({ "role": "admin" })).await.is(200);
    create_key(&site, &logged_in(&site, ANN).await).await;
    let keys = site.get("/v1/admin/api-keys").token(&site.admin()).send().await.is(200);
    let names_key = |mail: &&String| mail.contains(&format!("To: {ANN}")) && mail.contains("till");
    crate::mail::none_waits(&site).await;
    assert_eq!(site.mails().iter().filter(names_key).count(), 1);

    let link = ask_by_mail(&site, "/v1/auth/password-resets", |it| it.starts_with("rst_")).await;
    let reset = async |password: &str| {
        let body = json!({
            "reset_token": link, "new_password": password, "keep_api_keys": [keys["data"][0]["id"]],
        });
        post(&site, "/v1/auth/password-resets/confirm", &body).send().await
    };
    let refused = reset("Ann@example.com").await.is_problem(422, "validation_failed");
    assert_eq!(refused["errors"][0]["code"], "too_common");
    assert!(reset(NEW_PASSWORD).await.status < 300);
    crate::mail::none_waits(&site).await;
    assert_eq!(site.mails().iter().filter(names_key).count(), 2);
}
