//! Admission of connections: how many may be open, in total and per client.
//!
//! An idle connection keeps its slot only until a new one needs it: then the one that has been idle
//! longest is closed, as in nginx. If none is idle, a few spare slots remain for health checks.
//! Event streams are never idle; [`crate::response::stream`] limits them to a share.

/// Which requests a connection may make.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    Everything,
    /// Health checks and metrics, on their own port.
    HealthPort,
    /// One request for a health check or metrics, on a spare slot.
    OverLimit,
}

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use prometheus_client::metrics::counter::{ConstCounter, Counter};
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::limit::rate::{RateLimits, network};

/// Slots beyond the limit, for health checks and metrics.
const SPARE_SLOTS: usize = 64;
/// A client that has just had a response is likely to be sending its next request.
const IDLE_MIN: Duration = Duration::from_millis(250);
/// How long a node counts as full after a connection found no slot. Slots come and go all the time.
const FULL_TIME: Duration = Duration::from_secs(1);

/// The open connections of a port.
#[derive(Default, Debug)]
pub struct Connections(Mutex<State>);

#[derive(Default, Debug)]
struct State {
    open: usize,
    spare: usize,
    /// Open connections per network, for clients that are limited.
    by_client: HashMap<IpAddr, usize>,
    /// Idle connections, in the order in which they became idle.
    idle: BTreeMap<u64, Idle>,
    idle_by_client: BTreeSet<(IpAddr, u64)>,
    last_idle: u64,
    /// When a connection last found the node full.
    full_at: Option<Instant>,
    evictions: u64,
    over_node_limit: u64,
    over_address_limit: u64,
}

#[derive(Debug)]
struct Idle {
    since: Instant,
    client: Option<IpAddr>,
    eviction: Arc<Notify>,
}

impl Connections {
    pub(crate) fn open(&self) -> usize {
        self.0.lock().open
    }

    /// Whether new connections are being refused, given that `max` may be open.
    pub(crate) fn is_full(&self, max: usize) -> bool {
        let state = self.0.lock();
        (state.open >= max && state.idle.is_empty())
            || state.full_at.is_some_and(|at| at.elapsed() < FULL_TIME)
    }

    pub(crate) fn register_metrics(&self, max: usize, registry: &mut Registry) {
        let state = self.0.lock();
        let help = "Open client connections; each further HTTP/2 request counts as one";
        registry.register("connections", help, ConstGauge::new(state.open));
        registry.register("connections_max", "How many there may be", ConstGauge::new(max));
        let help = "Connections that give way to new ones";
        registry.register("connections_idle", help, ConstGauge::new(state.idle.len()));
        let help = "Idle connections that were closed to make room";
        registry.register("connections_evicted", help, ConstCounter::new(state.evictions));
        let over = Family::<_, Counter>::default();
        over.get_or_create(&[("limit", "node")]).inc_by(state.over_node_limit);
        over.get_or_create(&[("limit", "address")]).inc_by(state.over_address_limit);
        let help = "Connections beyond a limit, which get nothing but health checks";
        registry.register("connections_refused", help, over);
    }
}

impl State {
    fn remove_idle(&mut self, number: u64) -> Option<Idle> {
        let idle = self.idle.remove(&number)?;
        if let Some(client) = idle.client {
            self.idle_by_client.remove(&(client, number));
        }
        Some(idle)
    }

    fn release(&mut self, client: Option<IpAddr>) {
        self.open = self.open.saturating_sub(1);
        let Some(client) = client else { return };
        match self.by_client.get_mut(&client) {
            Some(count) if *count > 1 => *count -= 1,
            _ => drop(self.by_client.remove(&client)),
        }
    }

    /// Frees the slot of the connection that has been idle longest, of one client or of any.
    fn evict(&mut self, client: Option<IpAddr>) -> Option<()> {
        let oldest = match client {
            Some(client) => self.idle_by_client.range((client, 0)..=(client, u64::MAX)).next()?.1,
            None => *self.idle.first_key_value()?.0,
        };
        self.idle.get(&oldest).filter(|idle| idle.since.elapsed() >= IDLE_MIN)?;
        let idle = self.remove_idle(oldest)?;
        self.release(idle.client);
        self.evictions += 1;
        idle.eviction.notify_one();
        Some(())
    }
}

/// Hands out the slots of a port.
pub(crate) struct Slots {
    connections: Arc<Connections>,
    max: usize,
    scope: Scope,
    /// The limit per client, and who is exempt. `None` on a port that customers do not reach.
    per_client: Option<(usize, RateLimits)>,
}

impl Slots {
    /// The slots of the API port.
    pub(crate) const fn of_api(
        connections: Arc<Connections>,
        max: usize,
        per_client: (usize, RateLimits),
    ) -> Self {
        Self { connections, max, scope: Scope::Everything, per_client: Some(per_client) }
    }

    /// The slots of a port that serves only health checks and metrics.
    pub(crate) fn of_health_port() -> Self {
        let (connections, scope) = (Arc::default(), Scope::HealthPort);
        Self { connections, max: SPARE_SLOTS, scope, per_client: None }
    }

    /// Whether customers reach this port.
    pub(crate) const fn is_public(&self) -> bool {
        self.per_client.is_some()
    }

    /// The network that a peer is counted under, and its limit. As with rate limits, trusted
    /// proxies are exempt, and so are local clients unless `limits.loopback` is set.
    fn client(&self, peer: IpAddr) -> Option<(IpAddr, usize)> {
        let ((max, limits), peer) = (self.per_client.as_ref()?, peer.to_canonical());
        (!limits.trusts(peer) && (limits.loopback || !peer.is_loopback()))
            .then(|| (network(peer), *max))
    }

    /// Takes a slot, if the limits allow it.
    pub(crate) fn take(&self, peer: IpAddr) -> Option<Slot> {
        let client = self.client(peer);
        let mut state = self.connections.0.lock();
        if let Some((client, max)) = client
            && state.by_client.get(&client).is_some_and(|count| *count >= max)
            && state.evict(Some(client)).is_none()
        {
            state.over_address_limit += 1;
            return None;
        }
        if state.open >= self.max && state.evict(None).is_none() {
            state.over_node_limit += 1;
            state.full_at = Some(Instant::now());
            return None;
        }
        let client = client.map(|(client, _)| client);
        state.open += 1;
        if let Some(client) = client {
            *state.by_client.entry(client).or_default() += 1;
        }
        Some(self.slot(self.scope, client))
    }

    /// Takes a spare slot beyond the limits, good for one health check.
    pub(crate) fn take_spare(&self) -> Option<Slot> {
        let mut state = self.connections.0.lock();
        (state.spare < SPARE_SLOTS).then(|| {
            state.spare += 1;
            self.slot(Scope::OverLimit, None)
        })
    }

    fn slot(&self, scope: Scope, client: Option<IpAddr>) -> Slot {
        let (connections, eviction) = (Arc::clone(&self.connections), Arc::default());
        Slot { connections, scope, client, eviction, status: Status::Busy }
    }
}

/// An open connection; it counts until this is dropped, or until it is evicted.
pub(crate) struct Slot {
    connections: Arc<Connections>,
    pub(crate) scope: Scope,
    client: Option<IpAddr>,
    eviction: Arc<Notify>,
    status: Status,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Status {
    Busy,
    /// Listed under `number`, unless it has been evicted since.
    Idle {
        number: u64,
        requests: u64,
    },
    Evicted,
}

impl Slot {
    /// Notified once the slot has gone to another connection.
    pub(crate) fn eviction(&self) -> Arc<Notify> {
        Arc::clone(&self.eviction)
    }

    /// Marks the connection as idle after this many requests, or as busy if `after` is `None`.
    pub(crate) fn set_idle(&mut self, after: Option<u64>) {
        let is_unchanged = match self.status {
            Status::Busy => after.is_none() || self.scope == Scope::OverLimit,
            Status::Idle { requests, .. } => after == Some(requests),
            Status::Evicted => true,
        };
        if is_unchanged {
            return;
        }
        let mut state = self.connections.0.lock();
        if let Status::Idle { number, .. } = self.status
            && state.remove_idle(number).is_none()
        {
            self.status = Status::Evicted;
            return;
        }
        self.status = after.map_or(Status::Busy, |requests| {
            state.last_idle += 1;
            let (number, client, eviction) = (state.last_idle, self.client, self.eviction());
            state.idle.insert(number, Idle { since: Instant::now(), client, eviction });
            state.idle_by_client.extend(client.map(|client| (client, number)));
            Status::Idle { number, requests }
        });
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.set_idle(None);
        let mut state = self.connections.0.lock();
        if self.scope == Scope::OverLimit {
            state.spare = state.spare.saturating_sub(1);
        } else if self.status != Status::Evicted {
            state.release(self.client);
        }
    }
}
