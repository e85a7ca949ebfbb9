//! Sign-in by code, and the accounts that it makes.

use serde_json::{Value, json};

use super::{BERLIN, nordkick, runner, set_profile, shop};
use crate::accounts::{PASSWORD, code, login};
use crate::clock::advance;
use crate::mail::codes::{ask, codes};
use crate::mail::{start_with, until};
use crate::order_mails::Mail;
use crate::pages::Browser;
use crate::site::{Site, path};

const EMAIL: &str = "ann@example.com";

/// A sign-in code that is not among the `used` ones.
async fn mailed(site: &Site, used: &[&str]) -> String {
    let is_new = |line: &&str| {
        line.len() == 8 && line.bytes().all(|it| it.is_ascii_digit()) && !used.contains(line)
    };
    site.mailed(|mail| Mail::parse(mail).0.lines().find(is_new).map(str::to_owned)).await
}

impl Browser<'_> {
    /// Signs in by code from the login page, and returns the code.
    async fn sign_in(&mut self) -> String {
        self.submit("/login/code", &[("email", EMAIL)]).await;
        let code = mailed(self.site, &[]).await;
        self.submit("/login/code-session", &[("code", &code)]).await;
        code
    }

    async fn me(&self) -> Value {
        self.site.get("/v1/me").token(&self.cookies["__Host-fc_at"]).send().await.is(200)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_first_login_by_email_code_creates_the_account_and_places_the_pending_order_once() {
    let site = nordkick().await;
    set_profile(&site, json!({ "pages": { "terms": "Be kind." } })).await;
    let mut ann = Browser::new(&site);
    ann.open(&path(&runner(&site, 5, json!({})).await, "/products", "")).await;
    ann.submit("/orders", &[]).await;
    ann.submit("/login/code", &[("email", "<ann>")]).await;
    assert_eq!(ann.status, 422);
    ann.shows("value=\"&lt;ann&gt;\"");
    ann.submit("/login/code", &[("email", EMAIL)]).await;
    for text in ["Runner × 1", "autocomplete=\"one-time-code\"", "you accept the"] {
        ann.shows(text);
    }
    ann.submit("/login/code", &[]).await;
    assert_eq!(ann.status, 200);
    ann.shows("less than a minute ago");
    let code = mailed(&site, &[]).await;
    for wrong in ["12", if code == "00000000" { "00000001" } else { "00000000" }] {
        ann.submit("/login/code-session", &[("code", wrong)]).await;
        ann.shows("data-code=\"code_invalid\"");
    }

    // The response to the first click is lost, with its cookies.
    let form = ann.form("/login/code-session", &[("code", &code)]);
    let cookies = ann.cookies.clone();
    let mut orders = Vec::new();
    for _ in 0..2 {
        (ann.path, ann.cookies) = ("/login/code-session".to_owned(), cookies.clone());
        ann.request(Some(form.clone())).await;
        ann.shows("<h1>Enter your address</h1>");
        orders.push(ann.path.clone());
    }
    assert_eq!(orders[0], orders[1]);

    let address = format!("{}/address", ann.path);
    ann.submit(&address, &BERLIN).await;
    ann.submit(
        &address,
        &[&[("recipient", "Bo"), ("phone", "040-7654321")], &BERLIN[2..]].concat(),
    )
    .await;
    let me = ann.me().await;
    assert_eq!((&me["name"], &me["phone"]), (&json!("Ann"), &json!("030-1234567")));
    assert_eq!(me["terms_version"], 1);
    ann.open("/account").await;
    ann.shows("name=\"recipient\" value=\"Ann\"");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_visitor_who_logs_in_by_email_code_to_enter_a_draw_can_win_and_order_by_bank_transfer() {
    let site = shop().await;
    set_profile(&site, json!({ "payment_instructions": "IBAN DE00" })).await;
    let draw = json!({ "opens_at": site.instant(3_600_000), "opening": { "mode": "draw" } });
    let sale = site.sale_of(&site.product("Lamp", 1).await, draw).await;
    let mut ann = Browser::new(&site);
    ann.open(&path(&sale, "/sales", "")).await;
    ann.submit("/places", &[]).await;
    ann.sign_in().await;
    ann.shows("<h1>You are in the draw</h1>");
    advance(&site, 3_600).await;
    let mail_with = |text: &'static str| {
        site.mailed(move |mail| Some(Mail::parse(mail)).filter(|it| it.0.contains(text)))
    };
    mail_with("Subject: You won the draw").await.says(&["1 x Lamp"]).lacks(&["IBAN", "Please pay"]);
    ann.open(&ann.path.clone()).await;
    let order = ann.after("class=\"button big\" href=\"");
    ann.open(&format!("{order}/transfer")).await;
    ann.submit(&format!("{order}/commitments"), &[]).await;
    mail_with("Please pay").await.says(&["1 x Lamp", "with the reference", "IBAN DE00"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_passwordless_user_can_change_their_email_and_set_a_password_using_mailed_codes() {
    let site = shop().await;
    let mut ann = Browser::new(&site);
    let new = "lee@example.com";
    ann.open("/login").await;
    let first = ann.sign_in().await;
    advance(&site, 61).await;
    ann.open("/account/email").await;
    ann.lacks("current_password");
    ann.submit("/account/email", &[]).await;
    ann.submit("/account/email", &[("email", new), ("sign_in_code", &first)]).await;
    ann.shows("data-field=\"sign_in_code\"");
    let second = mailed(&site, &[&first]).await;
    ann.submit("/account/email", &[("email", new), ("sign_in_code", &second)]).await;
    ann.submit("/account/email/confirmation", &[("code", &code(&site, new, 1).await)]).await;
    ann.shows(new);
    ann.shows("Set a password");

    advance(&site, 61).await;
    ann.open("/account/password").await;
    ann.submit("/account/password", &[]).await;
    let third = mailed(&site, &[&first, &second]).await;
    ann.submit("/account/password", &[("password", "short"), ("sign_in_code", &third)]).await;
    assert_eq!(ann.status, 422);
    ann.submit("/account/password", &[("password", PASSWORD), ("sign_in_code", &third)]).await;
    ann.shows("Your password is saved");
    login(&site, new, PASSWORD).send().await.is(200);

    ann.open("/account/password").await;
    let form = [("password", "quite another one"), ("current_password", PASSWORD)];
    ann.submit("/account/password", &form).await;
    login(&site, new, "quite another one").send().await.is(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_login_page_offers_only_a_password_where_code_login_is_unavailable() {
    let asks_for_code = async |browser: &mut Browser<'_>, page: &str| {
        browser.open(page).await;
        browser.shows("name=\"password\"");
        browser.page.contains("action=\"/login/code\"")
    };
    let site = shop().await;
    let mut ann = Browser::new(&site);
    assert!(!asks_for_code(&mut ann, "/console").await);
    assert!(asks_for_code(&mut ann, "/login").await);
    ann.submit("/login", &[("email", EMAIL), ("password", PASSWORD)]).await;
    ann.lacks("<details>");
    ann.shows("Log in with a code instead");

    assert!(asks_for_code(&mut ann, "/login").await);
    super::edit(&site, "/v1/admin/settings", json!({ "code_login": false })).await;
    ann.submit("/login/code", &[("email", EMAIL)]).await;
    ann.shows("data-code=\"code_login_off\"");
    ann.lacks("action=\"/login/code");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_login_page_warns_of_a_mail_delay_and_accepts_the_code_that_arrives_late() {
    let (site, relay) = start_with(|_| ()).await;
    relay.stalls.send_replace(true);
    ask(&site, "bo@example.com").await.is(202);
    advance(&site, 150).await;
    until("the API names the wait", async || {
        ask(&site, "bo@example.com").await.is(202)["wait_seconds"].is_u64()
    })
    .await;
    let mut ann = Browser::new(&site);
    ann.open("/login").await;
    ann.submit("/login/code", &[("email", EMAIL)]).await;
    ann.shows(" minutes. It will still work when it arrives");
    relay.stalls.send_replace(false);
    let code = codes(&site, &relay, EMAIL).await.remove(0);
    ann.open("/login/code").await;
    ann.submit("/login/code-session", &[("email", EMAIL), ("code", "1234")]).await;
    ann.shows("Check it and try again");
    ann.submit("/login/code-session", &[("code", &code)]).await;
    assert!(ann.cookies.contains_key("__Host-fc_at"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_login_page_still_accepts_a_code_when_the_mailbox_is_rate_limited() {
    let site = shop().await;
    for tag in 0..5 {
        ask(&site, &format!("ann+{tag}@example.com")).await.is(202);
        advance(&site, 61).await;
    }
    let mut ann = Browser::new(&site);
    ann.open("/login").await;
    ann.submit("/login/code", &[("email", EMAIL)]).await;
    ann.shows("comes only if ann@example.com has an account");
    ann.shows("autocomplete=\"one-time-code\"");
}
