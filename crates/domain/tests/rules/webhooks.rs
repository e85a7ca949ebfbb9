//! Tests how staff manage webhooks, and how the leader's delivery reports are recorded.

use firstcome_domain::command::*;
use firstcome_domain::event::EventPosition;
use firstcome_domain::id::EventId;
use firstcome_domain::outcome::Kind;
use firstcome_domain::value::{Revision, Sealed, WEBHOOKS_MAX};
use firstcome_domain::webhook::row::DELIVERIES_MAX;
use firstcome_domain::webhook::{Delivery, DisabledBy, Missed, Webhook, WebhookProgress};
use firstcome_domain::{Refusal, View as _, WebhookId};

use crate::shop::*;

const HOOK: WebhookId = WebhookId::new(1);

fn create(id: u128) -> WebhookCreate {
    WebhookCreate {
        id: WebhookId::new(id),
        url: "https://shop.example/hook".into(),
        events: vec!["order.paid".into()],
        secret: Sealed(vec![1; 60]),
    }
}

fn update(if_version: u64) -> WebhookUpdate {
    WebhookUpdate { id: HOOK, if_version, url: None, events: None, enabled: None }
}

fn shop() -> Shop {
    let mut shop = Shop::with_sale(5);
    shop.done(STAFF, Action::WebhookCreate(create(1)));
    shop
}

fn webhook(shop: &Shop) -> Webhook {
    (*shop.memory.get::<Webhook>(HOOK).unwrap()).clone()
}

fn progress(shop: &Shop) -> WebhookProgress {
    (*shop.memory.get::<WebhookProgress>(HOOK).unwrap()).clone()
}

fn attempt(offset: u32, code: Option<&str>) -> Delivery {
    let revision = Revision::new(900);
    Delivery {
        event: EventId::new(offset.into()),
        place: EventPosition { revision, offset },
        at: firstcome_domain::Millis::new(5),
        took_ms: 7,
        status: Some(200),
        code: code.map(str::to_owned),
    }
}

/// Builds the leader's report of a delivery round that started from the stored progress.
fn round(shop: &Shop, deliveries: Vec<Delivery>, end: RoundEnd) -> WebhookReport {
    let progress = progress(shop);
    let if_version = progress.row.version;
    let after = progress.after;
    WebhookReport { id: HOOK, if_version, after, missed_until: None, deliveries, end }
}

fn fail(shop: &mut Shop) {
    let end = RoundEnd::Failed { wait_ms: MINUTE };
    let report = round(shop, vec![attempt(1, Some("timeout"))], end);
    shop.done(Actor::Node, Action::WebhookReport(report));
}

#[test]
fn a_new_webhook_receives_only_events_from_after_its_creation() {
    let shop = shop();
    let row = webhook(&shop);
    let progress = progress(&shop);
    assert_eq!(progress.after, EventPosition::end_of(row.row.created.revision));
    assert_eq!((row.disabled, progress.failures, progress.missed), (None, 0, None));
    assert!(row.wants("order.paid") && !row.wants("order.created"));
    assert!(Webhook { events: Vec::new(), ..row }.wants("order.created"), "none are all");
}

#[test]
fn a_repeated_delivery_report_changes_nothing() {
    let mut shop = shop();
    let mut report = round(&shop, vec![attempt(0, None)], RoundEnd::Fine);
    report.after.revision = Revision::new(900);
    shop.done(Actor::Node, Action::WebhookReport(report.clone()));
    let first = progress(&shop);
    assert_eq!((first.after.revision.get(), first.deliveries.len()), (900, 1));
    // The report arrives again, because its response was lost or a former leader is late.
    shop.done(Actor::Node, Action::WebhookReport(report));
    assert_eq!(progress(&shop), first);
}

#[test]
fn a_replay_position_set_by_staff_is_not_overwritten_by_a_late_delivery_report() {
    let mut shop = shop();
    let mut late = round(&shop, vec![attempt(0, None)], RoundEnd::Fine);
    late.after.revision = Revision::new(900);
    let after = EventPosition { revision: Revision::new(1), offset: 0 };
    shop.done(STAFF, Action::WebhookReplay(WebhookReplay { id: HOOK, after }));
    shop.done(Actor::Node, Action::WebhookReport(late));
    assert_eq!(progress(&shop).after, after);
    // A replay cannot start in the future, or at events that were already deleted.
    let ahead = WebhookReplay { id: HOOK, after: EventPosition::end_of(Revision::new(1 << 40)) };
    let refused = |shop: &mut Shop, ask, code: &str| {
        let refusal = shop.refused(STAFF, Action::WebhookReplay(ask));
        let wanted = Refusal::InvalidField { pointer: "/after".into(), code: code.into() };
        assert_eq!(refusal, wanted);
    };
    refused(&mut shop, ahead, "out_of_range");
    shop.now = 8 * DAY;
    shop.tick();
    let gone = shop.memory.retention().events;
    assert!(gone > after.revision, "{gone}");
    refused(&mut shop, WebhookReplay { id: HOOK, after }, "expired");
    let within = EventPosition { revision: gone, offset: 0 };
    refused(&mut shop, WebhookReplay { id: HOOK, after: within }, "expired");
    let after = EventPosition::end_of(gone);
    shop.done(STAFF, Action::WebhookReplay(WebhookReplay { id: HOOK, after }));
}

#[test]
fn failed_deliveries_back_off_and_three_days_of_failures_disable_the_webhook() {
    let mut shop = shop();
    fail(&mut shop);
    let first = progress(&shop);
    assert_eq!((first.failures, first.next_at.get()), (1, shop.now + MINUTE));
    let began = shop.now;
    shop.now = began + 2 * DAY;
    fail(&mut shop);
    // A successful delivery resets the failure count, even if the round ends with a failure.
    let mixed = vec![attempt(1, None), attempt(2, Some("status"))];
    let report = round(&shop, mixed, RoundEnd::Failed { wait_ms: 1 });
    shop.done(Actor::Node, Action::WebhookReport(report));
    assert_eq!(progress(&shop).failures, 1);
    shop.now = began + 5 * DAY - 1;
    fail(&mut shop);
    assert_eq!(webhook(&shop).disabled, None);
    shop.now = began + 5 * DAY;
    fail(&mut shop);
    assert_eq!(webhook(&shop).disabled, Some(DisabledBy::Failures));
    // When staff re-enable the webhook, delivery is retried at once, and it can fail for another
    // three days before it is disabled again.
    let version = webhook(&shop).row.version;
    let enable = WebhookUpdate { enabled: Some(true), ..update(version) };
    shop.done(STAFF, Action::WebhookUpdate(enable));
    let again = progress(&shop);
    assert_eq!((again.failures, again.failing_since, again.next_at.get()), (0, None, shop.now));
    fail(&mut shop);
    assert_eq!(webhook(&shop).disabled, None);
    let gone = round(&shop, vec![attempt(1, Some("status"))], RoundEnd::Gone);
    shop.done(Actor::Node, Action::WebhookReport(gone));
    assert_eq!(webhook(&shop).disabled, Some(DisabledBy::Gone));
    // Staff acknowledge the failure by disabling the webhook themselves, which ends its alarm.
    let version = webhook(&shop).row.version;
    let disable = WebhookUpdate { enabled: Some(false), ..update(version) };
    shop.done(STAFF, Action::WebhookUpdate(disable));
    assert_eq!(webhook(&shop).disabled, Some(DisabledBy::Staff));
}

#[test]
fn the_delivery_history_keeps_only_the_recent_attempts_and_the_last_failure() {
    let mut shop = shop();
    let before = progress(&shop).after;
    let failure = attempt(100, Some("timeout"));
    let all: Vec<_> = (0..30).map(|n| attempt(n, None)).collect();
    for part in [std::slice::from_ref(&failure)].into_iter().chain(all.chunks(DELIVERIES_MAX - 5)) {
        let report = round(&shop, part.to_vec(), RoundEnd::Fine);
        shop.done(Actor::Node, Action::WebhookReport(report));
    }
    let kept = progress(&shop).deliveries;
    assert_eq!(kept[0], failure, "successes do not push it out");
    assert_eq!(kept[1..], all[30 - DELIVERIES_MAX..]);
    let until = Revision::new(500);
    let after = EventPosition::end_of(until);
    let missed_until = Some(until);
    let gap = WebhookReport { after, missed_until, ..round(&shop, Vec::new(), RoundEnd::Fine) };
    shop.done(Actor::Node, Action::WebhookReport(gap));
    let now = progress(&shop);
    assert_eq!((now.after, now.missed), (after, Some(Missed { after: before, until })));
}

#[test]
fn the_old_secret_is_kept_for_the_overlap_period_after_a_rotation() {
    let mut shop = shop();
    let rotate = |overlap_ms| {
        let secret = Sealed(vec![2; 60]);
        Action::WebhookRotate(WebhookRotate { id: HOOK, secret, overlap_ms })
    };
    let old = webhook(&shop).secret;
    shop.done(STAFF, rotate(DAY));
    let row = webhook(&shop);
    assert_eq!(row.secret, Sealed(vec![2; 60]));
    assert_eq!(
        row.old_secret.map(|(secret, until)| (secret, until.get())),
        Some((old, shop.now + DAY))
    );
    shop.done(STAFF, rotate(0));
    assert_eq!(webhook(&shop).old_secret, None, "it was known to others");
    for wrong in [-1, 7 * DAY + 1] {
        let refusal = shop.refused(STAFF, rotate(wrong));
        assert!(matches!(refusal, Refusal::InvalidField { .. }), "{refusal:?}");
    }
}

#[test]
fn commands_on_a_removed_webhook_get_not_found_and_late_delivery_reports_are_ignored() {
    let mut shop = shop();
    let report = round(&shop, Vec::new(), RoundEnd::Fine);
    let remove = Action::WebhookRemove(WebhookRemove { id: HOOK });
    assert_eq!(shop.refused(SUPPORT, remove.clone()), Refusal::PermissionDenied);
    shop.done(STAFF, remove.clone());
    assert_eq!(shop.memory.all::<WebhookProgress>().count(), 0);
    shop.done(Actor::Node, Action::WebhookReport(report));
    assert_eq!(shop.memory.all::<WebhookProgress>().count(), 0, "a late report changes nothing");
    let after = EventPosition::end_of(Revision::new(1));
    for action in [
        remove,
        Action::WebhookUpdate(update(1)),
        Action::WebhookTest(WebhookTest { id: HOOK }),
        Action::WebhookReplay(WebhookReplay { id: HOOK, after }),
    ] {
        assert_eq!(shop.refused(STAFF, action), Refusal::NotFound(Kind::Webhook));
    }
}

#[test]
fn malformed_webhook_commands_and_delivery_reports_are_refused() {
    let mut shop = shop();
    let right = create(2);
    let many = vec!["order.paid".to_owned(); 101];
    for (ask, pointer) in [
        (WebhookCreate { url: String::new(), ..right.clone() }, "/url"),
        (WebhookCreate { url: "ftp://shop.example".into(), ..right.clone() }, "/url"),
        (WebhookCreate { url: format!("https://{}", "a".repeat(993)), ..right.clone() }, "/url"),
        (WebhookCreate { events: many, ..right.clone() }, "/events"),
        (WebhookCreate { events: vec![String::new()], ..right.clone() }, "/events"),
        (WebhookCreate { secret: Sealed(Vec::new()), ..right.clone() }, "/secret"),
    ] {
        match shop.refused(STAFF, Action::WebhookCreate(ask)) {
            Refusal::InvalidField { pointer: at, .. } => assert_eq!(at, pointer),
            other => panic!("{pointer}: {other:?}"),
        }
    }
    let stale = Action::WebhookUpdate(update(7));
    assert_eq!(shop.refused(STAFF, stale), Refusal::VersionMismatch { current: 1 });
    assert_eq!(shop.refused(STAFF, Action::WebhookCreate(create(1))), Refusal::IdInUse);
    let report = round(&shop, Vec::new(), RoundEnd::Fine);
    let back = EventPosition { revision: Revision::new(0), offset: 0 };
    let too_many = vec![attempt(1, None); DELIVERIES_MAX + 1];
    for wrong in [
        WebhookReport { after: back, ..report.clone() },
        WebhookReport { deliveries: too_many, ..report.clone() },
        WebhookReport { end: RoundEnd::Failed { wait_ms: -1 }, ..report.clone() },
        WebhookReport { deliveries: vec![attempt(1, Some("\n"))], ..report.clone() },
    ] {
        let refusal = shop.refused(Actor::Node, Action::WebhookReport(wrong));
        assert!(matches!(refusal, Refusal::InvalidField { .. }), "{refusal:?}");
    }
    assert_eq!(shop.refused(ADMIN, Action::WebhookReport(report)), Refusal::PermissionDenied);
    for id in 2..=WEBHOOKS_MAX as u128 {
        shop.done(STAFF, Action::WebhookCreate(create(id)));
    }
    let refusal = shop.refused(STAFF, Action::WebhookCreate(create(99)));
    let wanted = Refusal::InvalidField { pointer: String::new(), code: "too_many".into() };
    assert_eq!(refusal, wanted);
}
