//! The outbox, from a request to an SMTP server that is slow, busy, or refuses.

pub(crate) mod codes;
mod daily;
pub(crate) mod relay;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use firstcome_api::ApiOptions;
use firstcome_domain::{Role, UserId};
use serde_json::{Value, json};

use self::relay::Relay;
use crate::accounts::PASSWORD;
use crate::buying::path;
use crate::clock::advance;
use crate::site::{Reply, Site};

/// The recipient of the notices.
const OWNER: &str = "owner@example.com";
const DAY: u32 = 24 * 60 * 60;

pub(crate) async fn start_with(change: impl FnOnce(&mut ApiOptions)) -> (Site, Arc<Relay>) {
    let relay = Relay::start().await;
    let mut options = ApiOptions { test_clock: true, ..ApiOptions::default() };
    options.mail.transport = "smtp".parse().unwrap();
    "127.0.0.1".clone_into(&mut options.mail.smtp.host);
    options.mail.smtp.port = relay.port.into();
    options.mail.smtp.tls = "none".parse().unwrap();
    change(&mut options);
    (Site::start_with(options).await, relay)
}

async fn start() -> (Site, Arc<Relay>) {
    start_with(|_| ()).await
}

/// Waits until `holds` returns true. Panics with the description `what` after one minute.
#[track_caller]
pub(crate) fn until(what: &str, holds: impl AsyncFn() -> bool) -> impl Future<Output = ()> {
    let caller = std::panic::Location::caller();
    async move {
        let deadline = tokio::time::Instant::now() + Duration::from_mins(1);
        while !holds().await {
            assert!(tokio::time::Instant::now() < deadline, "{caller}: not true that {what}");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}

pub(crate) async fn ask_for_code(site: &Site, name: &str) {
    let body = json!({ "email": format!("{name}@example.com") });
    site.post("/v1/auth/email-verifications").json(&body).send().await.is(202);
}

async fn ask_for_codes(site: &Site, count: usize) {
    for number in 0..count {
        ask_for_code(site, &format!("buyer{number}")).await;
    }
}

/// Queues notices of canceled orders.
async fn cause_notices(site: &Site, count: usize) {
    let body = json!({ "email": OWNER, "password": PASSWORD, "name": "O", "phone": "01012345678" });
    let user = site.post("/v1/admin/bootstrap").token(&site.admin()).json(&body).send().await;
    let user: UserId = user.is(201)["id"].as_str().unwrap().parse().unwrap();
    let sale = site.sale(1, 1).await;
    for number in 0..count {
        let order = site.order(user.get(), &format!("k{number}"), &sale, 1).send().await.is(201);
        let cancel = site.post(&path(&order, "/v1/admin/orders", "/cancellations"));
        cancel.token(&site.admin()).key(&format!("c{number}")).send().await.is(201);
    }
}

async fn mails(site: &Site, state: &str) -> Vec<Value> {
    let path = format!("/v1/admin/effects?kind=mail&limit=100&state={state}");
    site.get(&path).token(&site.admin()).send().await.is(200)["data"].as_array().unwrap().clone()
}

pub(crate) async fn none_waits(site: &Site) {
    until("no mail waits", async || mails(site, "waiting").await.is_empty()).await;
}

async fn has_alarm(site: &Site, name: &str) -> bool {
    let alarms = site.get("/v1/cluster/alarms").token(&site.admin()).send().await.is(200);
    alarms["data"].as_array().unwrap().iter().any(|alarm| alarm["name"] == name)
}

async fn resend(site: &Site, mail: &Value, role: Role) -> Reply {
    site.post(&path(mail, "/v1/admin/effects", "/resends")).token(&site.token(9, role)).send().await
}

#[tokio::test]
async fn up_to_64_mails_are_sent_concurrently_and_none_is_sent_twice() {
    let (site, relay) = start().await;
    relay.stalls.send_replace(true);
    ask_for_codes(&site, 70).await;
    until("the pool is full", async || relay.received.lock().len() >= 64).await;
    assert_eq!(relay.received.lock().len(), 64);
    relay.stalls.send_replace(false);
    none_waits(&site).await;
    assert_eq!(relay.received.lock().len(), 70);
}

#[tokio::test]
async fn a_relay_connection_limit_lowers_concurrency_without_using_up_mail_attempts() {
    let (site, relay) = start().await;
    relay.connections_max.store(3, Ordering::SeqCst);
    relay.stalls.send_replace(true);
    ask_for_codes(&site, 20).await;
    until("three connections are left", async || {
        let metrics = String::from_utf8(site.get("/metrics").send().await.body).unwrap();
        metrics.contains("\nfirstcome_mail_connections 3\n")
    })
    .await;
    assert!(relay.turned_away.load(Ordering::SeqCst) > 0);
    let waiting = mails(&site, "waiting").await;
    assert!(waiting.len() == 20 && waiting.iter().all(|mail| mail["attempts"] == 0), "{waiting:?}");
    relay.stalls.send_replace(false);
    none_waits(&site).await;
    assert_eq!(relay.accepted.lock().len(), 20);
}

#[tokio::test]
async fn a_verification_code_is_sent_even_while_stalled_mails_occupy_the_other_smtp_connections() {
    let (site, relay) = start_with(|it| it.mail.connections = 4).await;
    relay.stalls.send_replace(true);
    cause_notices(&site, 10).await;
    until("notices are under way", async || relay.received.lock().len() >= 3).await;
    ask_for_code(&site, "ann").await;
    until("a fourth mail is", async || relay.received.lock().len() >= 4).await;
    assert_eq!(*relay.received.lock(), [OWNER, OWNER, OWNER, "ann@example.com"]);
}

#[tokio::test]
async fn the_alarm_about_undeliverable_mail_names_the_ip_address_that_requested_many_codes() {
    let behind_proxy =
        |it: &mut ApiOptions| it.limits.trusted_proxies = vec!["127.0.0.1/32".parse().unwrap()];
    let (site, relay) = start_with(behind_proxy).await;
    relay.refuse(|step, _| (step == "MAIL").then_some("554 5.7.1 Daily quota exceeded"));
    for (network, count) in [("192.0.2.7", 6), ("192.0.2.8", 1)] {
        for number in 0..count {
            let body = json!({ "email": format!("{number}@{count}.example.com") });
            let ask = site.post("/v1/auth/sign-in-codes").header("x-forwarded-for", network);
            ask.json(&body).send().await.is(202);
        }
    }
    let alarms = async || {
        site.get("/v1/cluster/alarms").token(&site.admin()).send().await.is(200).to_string()
    };
    until("the alarm names it", async || alarms().await.contains("192.0.2.7 (6)")).await;
    assert!(!alarms().await.contains("192.0.2.8"));
}

#[tokio::test]
async fn the_diagnosis_warns_if_the_sign_in_rate_limit_lets_one_ip_use_up_the_daily_mail_quota() {
    let daily = |count| Some(firstcome_api::Rate::new(count, Duration::from_hours(24)));
    let default = firstcome_api::RateLimits::default().sign_in_ip;
    for (cap, limit, is_named) in
        [(0, default, false), (300, default, true), (300, daily(50), false)]
    {
        let (site, _relay) = start_with(|it| {
            it.mail.notices_per_day = cap;
            it.limits.sign_in_ip = limit;
        })
        .await;
        let diagnosis = site.get("/v1/cluster/diagnosis").token(&site.admin()).send().await;
        let names_it = diagnosis.is(200).to_string().contains("limits.sign_in_ip");
        assert_eq!(names_it, is_named, "a cap of {cap}");
    }
}

/// Story: Amazon SES answered 554 while the sender was not verified, and each mail was discarded.
#[tokio::test]
async fn all_mail_is_held_and_none_is_lost_while_the_relay_rejects_the_sender_account() {
    let hold = async |stage: &'static str, reply: &'static str, code: &str| {
        let (site, relay) = start().await;
        relay.refuse(move |step, _| (step == stage).then_some(reply));
        ask_for_code(&site, "first").await;
        until("the alarm is raised", async || has_alarm(&site, "mail_held").await).await;
        assert_eq!(mails(&site, "waiting").await[0]["last_code"], code);
        ask_for_codes(&site, 20).await;
        let tried = async || {
            mails(&site, "waiting").await.iter().filter(|mail| mail["attempts"] != 0).count()
        };
        until("another mail is tried", async || tried().await > 1).await;
        assert!(tried().await < 10, "{reply}: the others are held");
        relay.accept_all();
        none_waits(&site).await;
        assert_eq!(relay.accepted.lock().len(), 21, "{reply}");
        assert!(!has_alarm(&site, "mail_held").await);
    };
    tokio::join!(
        hold(".", "554 Message rejected: Email address is not verified.", "smtp_account"),
        hold(".", "454 Throttling failure: Daily message quota exceeded", "smtp_quota"),
        hold("RCPT", "550 5.7.1 Daily SMTP relay limit exceeded", "smtp_quota"),
        hold("MAIL", "553 5.7.1 Not your address", "smtp_account"),
    );
}

#[tokio::test]
async fn mail_is_held_when_the_relay_rejects_every_recipient() {
    let hold = async |stage: &'static str, reply: &'static str, has_worked: bool, lost: usize| {
        let (site, relay) = start().await;
        if has_worked {
            ask_for_code(&site, "first").await;
            none_waits(&site).await;
        }
        relay.refuse(move |step, _| (step == stage).then_some(reply));
        ask_for_codes(&site, 10).await;
        until("the alarm is raised", async || has_alarm(&site, "mail_held").await).await;
        relay.accept_all();
        none_waits(&site).await;
        assert_eq!(mails(&site, "failed").await.len(), lost, "{reply}");
    };
    tokio::join!(
        hold("RCPT", "450 4.2.1 this recipient, later", true, 0),
        hold("RCPT", "450 4.2.1 this recipient, later", false, 0),
        hold("RCPT", "550 5.1.1 no such mailbox", true, 0),
        // The first few rejections look like faults of single mails, so those mails fail.
        hold("RCPT", "550 5.1.1 no such mailbox", false, 4),
        hold(".", "552 5.3.4 too large", true, 4),
    );
}

#[tokio::test]
async fn many_rejected_recipients_do_not_pause_sending_if_the_relay_has_accepted_another_mail() {
    let (site, relay) = start().await;
    relay.refuse(|step, to| {
        (step == "RCPT" && to.starts_with("buyer")).then_some("554 5.7.1 Access denied")
    });
    ask_for_code(&site, "first").await;
    none_waits(&site).await;
    ask_for_codes(&site, 20).await;
    none_waits(&site).await;
    let failed = mails(&site, "failed").await;
    assert!(failed.len() == 20 && failed.iter().all(|mail| mail["attempts"] == 1), "{failed:?}");
    assert_eq!(*relay.received.lock(), ["first@example.com"]);
}

#[tokio::test]
async fn notices_are_still_delivered_after_mail_was_held_for_more_than_a_day() {
    let (site, relay) = start().await;
    relay.refuse(|step, _| (step == ".").then_some("554 Access denied"));
    cause_notices(&site, 3).await;
    until("the alarm is raised", async || has_alarm(&site, "mail_held").await).await;
    advance(&site, DAY + 60).await;
    let before = relay.received.lock().len();
    until("one is tried after that", async || relay.received.lock().len() > before).await;
    relay.accept_all();
    none_waits(&site).await;
    // The owner is an admin, and may also have been mailed about the alarm.
    assert!(relay.accepted.lock().len() >= 3);
    assert!(mails(&site, "failed").await.is_empty());
}

/// In its sandbox, Amazon SES rejects an unverified recipient with the same reply as an unverified
/// sender.
#[tokio::test]
async fn a_rejected_recipient_fails_only_its_own_mail() {
    let (site, relay) = start().await;
    relay.refuse(|step, to| match (step, to) {
        (".", "unverified@example.com") => Some("554 Message rejected: not verified"),
        ("RCPT", "unknown@example.com") => Some("550 5.1.1 unknown"),
        _ => None,
    });
    ask_for_code(&site, "unverified").await;
    until("it looks like the account", async || has_alarm(&site, "mail_held").await).await;
    ask_for_codes(&site, 5).await;
    ask_for_code(&site, "unknown").await;
    none_waits(&site).await;
    let failed = mails(&site, "failed").await;
    let codes: Vec<_> = failed.iter().map(|mail| &mail["last_code"]).collect();
    assert_eq!(codes, ["smtp_refused"; 2]);
    assert_eq!(relay.accepted.lock().len(), 5);
    assert!(!has_alarm(&site, "mail_held").await);
}

/// Story: a server that took 12 s to answer the final dot got four copies in 50 s.
#[tokio::test]
async fn a_mail_is_not_sent_twice_if_the_smtp_server_is_slow_to_acknowledge_it() {
    let timeout = Duration::from_secs(1);
    let (site, relay) = start_with(|it| it.mail.smtp.timeout = timeout).await;
    relay.stalls.send_replace(true);
    ask_for_code(&site, "ann").await;
    until("it has arrived", async || !relay.received.lock().is_empty()).await;
    // Sleep in real time, long enough for the timeout and the first retry.
    tokio::time::sleep(3 * timeout).await;
    relay.stalls.send_replace(false);
    none_waits(&site).await;
    assert_eq!(relay.received.lock().len(), 1);
}

#[tokio::test]
async fn an_email_code_that_is_still_unsent_after_a_minute_raises_an_alarm() {
    let (site, relay) = start().await;
    relay.stalls.send_replace(true);
    cause_notices(&site, 1).await;
    advance(&site, 61).await;
    ask_for_code(&site, "ann").await;
    assert!(!has_alarm(&site, "mail_delayed").await, "a notice may wait");
    advance(&site, 61).await;
    assert!(has_alarm(&site, "mail_delayed").await);
    let metrics = String::from_utf8(site.get("/metrics").send().await.body).unwrap();
    assert!(metrics.contains("firstcome_alarm{name=\"mail_delayed\"} 1"), "{metrics}");
    relay.stalls.send_replace(false);
    none_waits(&site).await;
    assert!(!has_alarm(&site, "mail_delayed").await);
}

#[tokio::test]
async fn staff_can_resend_a_failed_mail_until_it_expires() {
    let (site, relay) = start().await;
    relay.refuse(|step, _| (step == "RCPT").then_some("550 5.1.1 unknown"));
    cause_notices(&site, 1).await;
    ask_for_codes(&site, 2).await;
    none_waits(&site).await;
    let [code, late, notice] = &mails(&site, "failed").await[..] else { panic!("three failed") };
    assert_eq!(code["resendable"], true);
    resend(&site, code, Role::Customer).await.is_problem(403, "permission_denied");

    relay.accept_all();
    relay.stalls.send_replace(true);
    assert_eq!(resend(&site, code, Role::Support).await.is(201)["id"], code["id"]);
    resend(&site, code, Role::Support).await.is_problem(409, "mail_not_failed");
    relay.stalls.send_replace(false);
    none_waits(&site).await;
    resend(&site, code, Role::Support).await.is_problem(404, "not_found");
    let audit = site.get("/v1/admin/audit-log").token(&site.admin()).send().await.is(200);
    let entry = audit["data"].as_array().unwrap().iter().find(|it| it["action"] == "MailResend");
    assert_eq!(entry.unwrap()["target"], code["id"]);

    advance(&site, 2 * DAY).await;
    assert_eq!(mails(&site, "failed").await[0]["resendable"], false);
    resend(&site, late, Role::Support).await.is_problem(410, "mail_expired");
    resend(&site, notice, Role::Support).await.is(201);
    none_waits(&site).await;
    assert_eq!(*relay.accepted.lock(), ["buyer1@example.com", OWNER]);
}
