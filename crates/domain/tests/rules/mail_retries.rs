//! How long a mail is retried, and what is kept of one that has failed.

use firstcome_domain::command::*;
use firstcome_domain::effect::queue::{MailBlocker, MailByPriority};
use firstcome_domain::effect::{Effect, Mail, Work};
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::{EffectId, Millis, View as _};

use crate::shop::*;

const HOUR: i64 = 60 * MINUTE;
/// An error code for a failure that affects only one mail, as opposed to a mail server outage.
const MAILBOX_FULL: &str = "mailbox_full";

/// Returns a shop, and the id of a payment confirmation that it has queued at time 0.
fn shop_with_notice(level: Level) -> (Shop, EffectId) {
    let mut shop = Shop::at(level).and_product();
    shop.sign_up(1);
    shop.order(1, P, 1);
    shop.pay(1);
    let id = shop.memory.all::<Effect>().find(|it| it.order().is_some()).unwrap().id;
    (shop, id)
}

fn mail(shop: &Shop, id: EffectId) -> Effect {
    (*shop.memory.get::<Effect>(id).unwrap()).clone()
}

fn report(shop: &mut Shop, id: EffectId, attempt: Attempt) {
    let attempts = mail(shop, id).attempts;
    shop.done(Actor::Node, Action::EffectReport(EffectReport { id, attempts, attempt }));
}

fn retry(code: &str) -> Attempt {
    Attempt::Retry { wait_ms: MINUTE, code: code.into() }
}

#[test]
fn a_mail_error_is_classified_as_an_account_problem_a_server_problem_or_specific_to_one_mail() {
    assert_eq!(MailBlocker::of("smtp_login"), Some(MailBlocker::Account));
    assert_eq!(MailBlocker::of("smtp_timeout"), Some(MailBlocker::Server));
    assert_eq!(MailBlocker::of(MAILBOX_FULL), None);
}

#[test]
fn a_mail_stays_in_the_sending_queue_while_it_is_retried_and_leaves_it_when_it_has_failed() {
    let (mut shop, id) = shop_with_notice(Level::NEWEST);
    let is_in_queue = |shop: &Shop| {
        let first = (0, false, Millis::new(0), EffectId::new(0));
        let last = (u8::MAX, true, Millis::new(i64::MAX), EffectId::new(u128::MAX));
        shop.memory.scan::<MailByPriority>(first, last, 10).iter().any(|(.., it)| *it == id)
    };
    assert!(is_in_queue(&shop));
    report(&mut shop, id, retry(MAILBOX_FULL));
    assert!(is_in_queue(&shop));
    report(&mut shop, id, Attempt::Failed { code: MAILBOX_FULL.into() });
    assert!(!is_in_queue(&shop));
}

#[test]
fn above_feature_level_1_a_mails_24_hour_retry_period_starts_at_its_first_attempt() {
    for (level, last_hour) in [(Level::NEWEST, 34), (Level::FIRST, 24)] {
        let (mut shop, id) = shop_with_notice(level);
        for hour in [10, last_hour - 1, last_hour] {
            shop.now = hour * HOUR;
            report(&mut shop, id, retry(MAILBOX_FULL));
            assert_eq!(mail(&shop, id).failed, hour == last_hour, "{level:?}, hour {hour}");
        }
    }
}

#[test]
fn an_outage_of_the_mail_server_does_not_use_up_the_time_in_which_a_notice_is_retried() {
    let (mut shop, id) = shop_with_notice(Level::NEWEST);
    // A notice is retried for one day. That period restarts with the first attempt after the
    // outage, on day 4.
    for (day, code, has_failed) in [
        (0, MAILBOX_FULL, false),
        (2, "smtp_unreachable", false),
        (4, MAILBOX_FULL, false),
        (5, MAILBOX_FULL, true),
    ] {
        shop.now = day * DAY;
        report(&mut shop, id, retry(code));
        assert_eq!(mail(&shop, id).failed, has_failed, "day {day}");
    }
}

#[test]
fn from_feature_level_2_a_failed_verification_mail_keeps_its_body_until_its_code_expires() {
    for (level, ms_left, is_kept) in
        [(Level::NEWEST, 1, true), (Level::NEWEST, 0, false), (Level::FIRST, 1, false)]
    {
        let mut shop = Shop::at(level);
        shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 1));
        let id = EffectId::new(1);
        let expiry = mail(&shop, id).give_up_at.get();
        shop.now = expiry - ms_left;
        report(&mut shop, id, Attempt::Failed { code: MAILBOX_FULL.into() });

        let failed = mail(&shop, id);
        let Work::Mail(Mail::Letter { sealed, .. }) = failed.work else { panic!("a letter") };
        assert_eq!(sealed.0.len(), if is_kept { 40 } else { 0 }, "{level:?}, {ms_left} ms left");
        let cleanup = if is_kept { expiry } else { shop.now + 7 * DAY };
        assert_eq!(failed.next_at, Millis::new(cleanup));
    }
}
