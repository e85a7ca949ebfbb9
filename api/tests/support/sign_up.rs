//! The steps from a mailed code to an account.

use serde_json::{Value, json};

use crate::site::{Ask, Site};

pub(crate) const PASSWORD: &str = "correct horse battery";

/// The codes that were mailed to an address, oldest first.
pub(crate) fn codes(site: &Site, email: &str) -> Vec<String> {
    let to = format!("To: {}", email.trim().to_lowercase());
    let is_code = |line: &&str| line.len() == 6 && line.bytes().all(|b| b.is_ascii_digit());
    let mails = site.mails().into_iter().filter(|mail| mail.contains(&to));
    mails.filter_map(|mail| mail.lines().map(str::trim).find(is_code).map(str::to_owned)).collect()
}

/// Waits until `count` codes have been mailed to `email`, and returns the latest.
pub(crate) async fn code(site: &Site, email: &str, count: usize) -> String {
    let newest = |_: &str| codes(site, email).into_iter().skip(count - 1).last();
    site.mailed(newest).await
}

pub(crate) fn post<'s>(site: &'s Site, path: &str, body: &Value) -> Ask<'s> {
    site.post(path).json(body)
}

pub(crate) async fn verified(site: &Site, email: &str) -> String {
    let body = json!({ "email": email });
    let before = codes(site, email).len();
    post(site, "/v1/auth/email-verifications", &body).send().await.is(202);
    let body = json!({ "email": email, "code": code(site, email, before + 1).await });
    let confirmed = post(site, "/v1/auth/email-verifications/confirm", &body).send().await.is(200);
    confirmed["verification_token"].as_str().unwrap().to_owned()
}

pub(crate) fn sign_up_body(email: &str, token: &str) -> Value {
    json!({
        "email": email, "password": PASSWORD, "name": "Kim \u{c724}", "phone": "010-1234-5678",
        "verification_token": token,
    })
}

pub(crate) async fn signed_up(site: &Site, email: &str) -> Value {
    let token = verified(site, email).await;
    post(site, "/v1/auth/sign-up", &sign_up_body(email, &token)).send().await.is(201)
}
