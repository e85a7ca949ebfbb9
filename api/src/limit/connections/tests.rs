//! Tests of slot allocation and eviction, in virtual time.

use futures_util::FutureExt as _;
use tokio::time::advance;

use super::*;
use crate::ApiOptions;

fn slots(max_connections: usize, max_connections_ip: usize) -> Slots {
    let trusted_proxies = vec!["198.51.100.0/24".parse().unwrap()];
    let limits = RateLimits { trusted_proxies, ..RateLimits::default() };
    let options = ApiOptions { max_connections, max_connections_ip, limits, ..Default::default() };
    options.slots()
}

fn take(slots: &Slots, peer: &str) -> Option<Slot> {
    slots.take(peer.parse().unwrap())
}

fn is_evicted(slot: &Slot) -> bool {
    slot.eviction().notified().now_or_never().is_some()
}

/// Story: a node whose connections were all taken failed its health checks, and was restarted.
#[tokio::test(start_paused = true)]
async fn a_full_node_says_so_and_has_slots_for_health_checks() {
    let slots = slots(1, 1);
    let only = take(&slots, "192.0.2.1").unwrap();
    assert!(slots.connections.is_full(1) && take(&slots, "192.0.2.2").is_none());
    let spare: Vec<_> = std::iter::from_fn(|| slots.take_spare()).collect();
    assert_eq!(spare.len(), SPARE_SLOTS);
    drop((only, spare));
    assert!(slots.connections.is_full(1), "one was refused just now");
    advance(FULL_TIME).await;
    assert!(!slots.connections.is_full(1) && slots.take_spare().is_some());
}

#[test]
fn one_client_cannot_take_all_slots_or_make_the_node_unready() {
    let slots = slots(10, 1);
    let first = take(&slots, "2001:db8::1").unwrap();
    assert!(take(&slots, "2001:db8::2").is_none(), "one network, one client");
    assert!(!slots.connections.is_full(10));
    assert!(take(&slots, "2001:db8:1::1").is_some());
    for many in ["127.0.0.1", "::ffff:127.0.0.1", "198.51.100.7"] {
        assert!([take(&slots, many), take(&slots, many)].iter().all(Option::is_some));
    }
    drop(first);
    assert!(take(&slots, "2001:db8::2").is_some());
}

#[tokio::test(start_paused = true)]
async fn the_connection_that_has_been_idle_longest_gives_way() {
    let slots = slots(3, 3);
    let mut open = [(); 3].map(|()| take(&slots, "127.0.0.1").unwrap());
    for slot in &mut open {
        slot.set_idle(Some(1));
    }
    open[0].set_idle(None);
    open[1].set_idle(Some(2));
    assert!(take(&slots, "127.0.0.1").is_none(), "they may be about to ask again");
    advance(IDLE_MIN).await;
    let new = take(&slots, "127.0.0.1").unwrap();
    assert_eq!(open.each_ref().map(is_evicted), [false, false, true]);
    // The evicted connection turns out to have had a request in flight.
    open[2].set_idle(Some(2));
    drop(open);
    let state = slots.connections.0.lock();
    assert_eq!((state.open, state.idle.len()), (1, 0), "a slot is released once");
    drop(state);
    drop(new);
}

#[tokio::test(start_paused = true)]
async fn a_client_at_its_limit_replaces_its_own_idle_connection() {
    let slots = slots(10, 1);
    let mut open = ["192.0.2.1", "192.0.2.2"].map(|peer| take(&slots, peer).unwrap());
    for slot in &mut open {
        slot.set_idle(Some(1));
    }
    advance(IDLE_MIN).await;
    let new = take(&slots, "192.0.2.2").unwrap();
    assert_eq!(open.each_ref().map(is_evicted), [false, true]);
    assert!(take(&slots, "192.0.2.2").is_none());
    drop((open, new));
    let state = slots.connections.0.lock();
    assert_eq!((state.open, state.by_client.len(), state.idle_by_client.len()), (0, 0, 0));
}
