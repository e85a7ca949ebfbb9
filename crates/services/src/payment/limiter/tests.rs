use futures_util::FutureExt as _;

use super::*;

/// Simulates sending as fast as the rate limiter allows, to a provider that accepts `allowed`
/// requests per second. Returns the numbers of accepted and refused requests.
fn run(limit: u64, allowed: u32, seconds: u64) -> (u32, u32) {
    let start = Instant::now();
    let mut pace = Pace::new(limit, start);
    let mut now = start;
    let mut window = (0, 0);
    let mut accepted = 0;
    let mut refused = 0;
    while (now - start).as_secs() < seconds {
        if let Err(at) = pace.take(now) {
            now = at;
            continue;
        }
        let second = (now - start).as_secs();
        window = (second, if window.0 == second { window.1 + 1 } else { 1 });
        if window.1 > allowed {
            refused += 1;
            pace.slow_down(now, REST.0);
        } else {
            accepted += 1;
        }
        now += Duration::from_micros(100);
    }
    (accepted, refused)
}

#[test]
fn throughput_reaches_90_percent_of_a_configured_rate_limit_without_exceeding_it() {
    let (accepted, refused) = run(25, 25, 60);
    assert_eq!(refused, 0);
    assert!(accepted >= 25 * 60 * 9 / 10, "{accepted}");
}

/// Regression test: under load each request was sent about 10 ms late, so Stripe was called at 75%
/// of its rate limit.
#[test]
fn timers_that_fire_late_barely_lower_the_request_rate_and_cause_no_burst() {
    let start = Instant::now();
    let mut pace = Pace::new(25, start);
    let mut now = start;
    let mut sent = Vec::new();
    for late_ms in [10, 3, 25, 8, 14].into_iter().cycle().take(500) {
        while let Err(at) = pace.take(now) {
            now = at + Duration::from_millis(late_ms);
        }
        sent.push(now);
    }
    assert!((now - start).as_secs_f64() < 500.0 / 25.0 / 0.92, "{:?}", now - start);
    assert!(sent.windows(26).all(|sent| sent[25] - sent[0] > SECOND));
}

#[test]
fn the_limiter_adapts_to_a_providers_lower_rate_limit_after_429_responses() {
    for (limit, allowed) in [(0, 100), (100, 25)] {
        let (accepted, refused) = run(limit, allowed, 300);
        assert!(accepted >= allowed * 300 * 8 / 10, "{limit}: {accepted}");
        assert!(refused * 25 < accepted, "{limit}: {refused} of {accepted}");
    }
}

#[test]
fn after_a_slowdown_the_request_rate_recovers_to_just_below_the_configured_limit() {
    let now = Instant::now();
    let mut pace = Pace::new(100, now);
    pace.slow_down(now, REST.0);
    assert!(pace.rate(now) < 70.0);
    assert!((pace.rate(now + Duration::from_hours(24)) - 97.0).abs() < 0.001);
}

#[test]
fn refunds_and_status_checks_leave_half_of_the_concurrency_limit_free_for_buyers_payments() {
    let limiter = Limiter::new(ProviderLimits { concurrency: 8, rate: 0, total_rate: 0 }, SECOND);
    let fill = |kind| (0..limiter.room(kind)).map(|_| limiter.permit(kind)).collect::<Vec<_>>();
    let permits = [CallKind::Refund, CallKind::Check, CallKind::Void, CallKind::Confirm].map(fill);
    assert_eq!(permits.each_ref().map(Vec::len), [2, 2, 0, 4]);
    assert_eq!(limiter.room(CallKind::Create), 0);
    drop(permits);
    assert_eq!(limiter.room(CallKind::Create), 8);
}

#[tokio::test]
async fn a_refund_waits_until_no_payment_confirmation_is_queued() {
    let limiter = Limiter::new(ProviderLimits { concurrency: 8, rate: 0, total_rate: 50 }, SECOND);
    let order = Mutex::new(Vec::new());
    let send = async |kind| {
        limiter.permit(kind).turn("any").await;
        order.lock().push(kind);
    };
    // Delay the rate limiter's next slot, so that all four calls queue up.
    limiter.total.pace.lock().next = Instant::now() + Duration::from_secs(1);
    let kinds = [CallKind::Confirm, CallKind::Refund, CallKind::Confirm, CallKind::Confirm];
    futures_util::future::join_all(kinds.map(|kind| send(kind).boxed_local())).await;
    assert_eq!(order.lock().last(), Some(&CallKind::Refund));
}

#[tokio::test]
async fn a_waiting_caller_gets_the_first_permit_that_is_released() {
    let limiter = Limiter::new(ProviderLimits { concurrency: 2, rate: 0, total_rate: 0 }, SECOND);
    let first = limiter.permit(CallKind::Create);
    let _second = limiter.permit(CallKind::Create);
    let mut next = limiter.next_permit().boxed();
    assert!((&mut next).now_or_never().is_none());
    drop(first);
    assert_eq!(limiter.room(CallKind::Create), 0);
    next.await;
}

#[test]
fn a_retry_after_header_pauses_the_endpoint_for_at_most_the_configured_maximum() {
    let limits = ProviderLimits::UNPUBLISHED;
    for (rest_max, rest) in [(REST.1, REST.1), (60 * SECOND, 30 * SECOND)] {
        let limiter = Limiter::new(limits, SECOND).resting_up_to(rest_max);
        let before = Instant::now();
        limiter.permit(CallKind::Create).slow_down("any", Some(30 * SECOND));
        let next = limiter.gate("any").pace.lock().next;
        assert!((before + rest..=Instant::now() + rest).contains(&next));
    }
}
