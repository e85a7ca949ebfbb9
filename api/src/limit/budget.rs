//! Concurrency budgets: how many requests of each kind may be in flight, and how long the next one
//! waits before it gets 503. A flood of one kind does not slow down the others.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};

use crate::problem::{Code, Problem};

/// A body up to this size is always read or sent: 10 000 connections with one each take 160 MB.
const SMALL_BODY_BYTES: usize = 16 * 1024;
const KIB: usize = 1024;
/// Maximum number of requests that wait for a payment provider. Each one holds a connection.
const PROVIDER_WAITS_MAX: usize = 4096;
/// About 500 KiB per uploading node: the most that can be queued ahead of a heartbeat or a purchase.
const CHUNKS_PROPOSED_MAX: usize = 8;
/// About 64 MiB. A slow client holds one or two.
const CHUNKS_UNSENT_MAX: usize = 1024;
/// How long a chunk waits for buffer space: as long as a client may go without reading.
const CHUNK_WAIT: Duration = Duration::from_secs(30);

/// A body that counts against a memory budget until it is sent.
struct BufferedBody {
    body: Bytes,
    _room: OwnedSemaphorePermit,
}

impl AsRef<[u8]> for BufferedBody {
    fn as_ref(&self) -> &[u8] {
        &self.body
    }
}

/// A request's permit from a budget; `None` if the budget is unbounded.
pub(crate) type Permit<'a> = Option<SemaphorePermit<'a>>;

/// Which budget a route draws from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Budget {
    /// Health, metrics, documents and cluster changes. Never refused, because operators need them
    /// to diagnose and fix problems.
    Unbounded,
    /// Cluster status. Cheap, because concurrent requests share one round trip to the members.
    ClusterStatus,
    /// State hashes: each asks every member.
    StateHash,
    /// Catalogue and stock.
    PublicRead,
    /// Pictures. A page has many, and they must not use up the limits for reading a sale.
    Image,
    /// Placing an order.
    Purchase,
    /// Paying, which may wait for a provider: a slow one must not hold up purchases.
    Payment,
    /// Callbacks from payment providers.
    Callback,
    /// All other customer requests.
    Customer,
    /// Sign-up, login and the steps before them. Passwords are hashed in a separate pool.
    Auth,
    /// Sign-in by code, which hashes nothing. It shares the slots of `Auth`, but not its rate limits.
    SignIn,
    /// All staff requests.
    Admin,
    /// Files that staff upload. Each is held in memory while it is processed.
    Import,
    /// Used by the pages of winners and staff instead of the budgets that a crowd can exhaust.
    Reserved,
}

impl Budget {
    /// Returns `Reserved` instead of a crowded budget if the request has top priority.
    pub(crate) const fn reserved_if(self, is_first: bool) -> Self {
        match self {
            Self::PublicRead | Self::Image | Self::Customer | Self::Auth | Self::SignIn
                if is_first =>
            {
                Self::Reserved
            }
            other => other,
        }
    }
}

/// The slots of one budget.
struct Slots {
    places: Semaphore,
    size: usize,
    refusals: Counter,
}

impl Slots {
    fn new(size: usize) -> Self {
        Self { places: Semaphore::new(size), size, refusals: Counter::default() }
    }
}

/// The semaphores of one node.
pub(crate) struct Budgets {
    cluster_status: Slots,
    state_hash: Slots,
    public_read: Slots,
    image: Slots,
    purchase: Slots,
    payment: Slots,
    provider_waits: Semaphore,
    callback: Slots,
    customer: Slots,
    auth: Slots,
    admin: Slots,
    import: Slots,
    reserved: Slots,
    waits: Semaphore,
    public_waits: Semaphore,
    /// Memory for large request bodies, in KiB.
    bodies: Semaphore,
    public_bodies: Semaphore,
    /// Memory for responses that clients have not read yet, in KiB.
    responses: Arc<Semaphore>,
    public_responses: Arc<Semaphore>,
    /// Chunks of pictures that are proposed and not decided.
    chunks_proposed: Semaphore,
    /// Chunks of pictures that their clients have not read yet.
    chunks_unsent: Arc<Semaphore>,
}

impl Budgets {
    /// Purchases are sized by the options; the other sizes are fixed.
    pub(crate) fn new(purchase_slots: usize) -> Self {
        Self {
            cluster_status: Slots::new(256),
            state_hash: Slots::new(8),
            // These requests hardly ever wait, so more slots would only delay everybody else.
            public_read: Slots::new(64),
            image: Slots::new(64),
            purchase: Slots::new(purchase_slots.clamp(1, Semaphore::MAX_PERMITS)),
            // At most half may wait for a provider, so a confirmation is always recorded at once.
            payment: Slots::new(2 * PROVIDER_WAITS_MAX),
            provider_waits: Semaphore::new(PROVIDER_WAITS_MAX),
            callback: Slots::new(256),
            customer: Slots::new(256),
            auth: Slots::new(256),
            admin: Slots::new(32),
            import: Slots::new(4),
            reserved: Slots::new(1024),
            waits: Semaphore::new(1024),
            public_waits: Semaphore::new(128),
            bodies: Semaphore::new(64 * KIB),
            public_bodies: Semaphore::new(16 * KIB),
            responses: Arc::new(Semaphore::new(64 * KIB)),
            public_responses: Arc::new(Semaphore::new(64 * KIB)),
            chunks_proposed: Semaphore::new(CHUNKS_PROPOSED_MAX),
            chunks_unsent: Arc::new(Semaphore::new(CHUNKS_UNSENT_MAX)),
        }
    }

    /// Takes a slot to wait for a revision, before the request enters its budget. Anonymous
    /// requests have separate slots, so that they cannot crowd out customers.
    pub(crate) fn wait(&self, has_token: bool) -> Result<SemaphorePermit<'_>, Problem> {
        let places = if has_token { &self.waits } else { &self.public_waits };
        places.try_acquire().map_err(|_| Problem::new(Code::RevisionNotReached))
    }

    /// Counts a request that waits for a payment provider; `None` if too many do.
    pub(crate) fn wait_for_provider(&self) -> Option<SemaphorePermit<'_>> {
        self.provider_waits.try_acquire().ok()
    }

    /// Waits for a permit, but only briefly.
    pub(crate) async fn enter(&self, budget: Budget) -> Result<Permit<'_>, Problem> {
        let (slots, wait_ms) = match budget {
            Budget::Unbounded => return Ok(None),
            Budget::ClusterStatus => (&self.cluster_status, 1000),
            Budget::StateHash => (&self.state_hash, 3000),
            Budget::PublicRead => (&self.public_read, 200),
            Budget::Image => (&self.image, 1000),
            Budget::Purchase => (&self.purchase, 500),
            Budget::Payment => (&self.payment, 500),
            Budget::Callback => (&self.callback, 1000),
            Budget::Customer => (&self.customer, 500),
            Budget::Auth | Budget::SignIn => (&self.auth, 1000),
            Budget::Admin => (&self.admin, 1000),
            Budget::Import => (&self.import, 1000),
            Budget::Reserved => (&self.reserved, 3000),
        };
        let place = take(&slots.places, 1, wait_ms).await;
        if place.is_err() {
            slots.refusals.inc();
        }
        place.map(Some)
    }

    /// Registers the metrics of budget usage.
    pub(crate) fn register_metrics(&self, registry: &mut Registry) {
        let (used, sizes) = (Family::<_, Gauge>::default(), Family::<_, Gauge>::default());
        let refusals = Family::<_, Counter>::default();
        for (name, slots) in [
            ("cluster_status", &self.cluster_status),
            ("state_hash", &self.state_hash),
            ("public_read", &self.public_read),
            ("image", &self.image),
            ("purchase", &self.purchase),
            ("payment", &self.payment),
            ("callback", &self.callback),
            ("customer", &self.customer),
            ("auth", &self.auth),
            ("admin", &self.admin),
            ("import", &self.import),
            ("reserved", &self.reserved),
        ] {
            let (labels, number) = ([("budget", name)], |n| i64::try_from(n).unwrap_or(i64::MAX));
            let free = slots.places.available_permits();
            used.get_or_create(&labels).set(number(slots.size.saturating_sub(free)));
            sizes.get_or_create(&labels).set(number(slots.size));
            refusals.get_or_create(&labels).inc_by(slots.refusals.get());
        }
        registry.register("budget_requests", "Requests in flight, by kind", used);
        registry.register("budget_requests_max", "How many there may be, by kind", sizes);
        let help = "Requests refused because their budget was full";
        registry.register("budget_refusals", help, refusals);
    }

    /// Waits briefly for memory for a body of up to `bytes`. Anonymous requests have a separate
    /// allowance, so that they cannot use up that of customers and staff.
    pub(crate) async fn room(&self, bytes: usize, has_token: bool) -> Result<Permit<'_>, Problem> {
        if bytes <= SMALL_BODY_BYTES {
            return Ok(None);
        }
        let room = if has_token { &self.bodies } else { &self.public_bodies };
        let kib = u32::try_from(bytes.div_ceil(KIB)).unwrap_or(u32::MAX);
        take(room, kib, 1000).await.map(Some)
    }

    /// Reserves memory for a response body until it is sent. A client that does not read holds that
    /// memory while it stays connected, so a large response is refused when none is left. Anonymous
    /// requests have a separate allowance.
    pub(crate) fn unsent(&self, body: Bytes, has_token: bool) -> Result<Bytes, Problem> {
        if body.len() <= SMALL_BODY_BYTES {
            return Ok(body);
        }
        let kib = u32::try_from(body.len().div_ceil(KIB)).unwrap_or(u32::MAX);
        let room = if has_token { &self.responses } else { &self.public_responses };
        let room = Arc::clone(room).try_acquire_many_owned(kib);
        let room = room.map_err(|_| Problem::new(Code::Overloaded))?;
        Ok(Bytes::from_owner(BufferedBody { body, _room: room }))
    }

    /// Waits for a permit to propose a chunk of a picture.
    pub(crate) async fn propose_chunk(&self) -> Permit<'_> {
        self.chunks_proposed.acquire().await.ok()
    }

    /// Waits for memory for a chunk of a picture, then reads it. The memory stays reserved until
    /// the chunk is sent.
    pub(crate) async fn unsent_chunk(&self, read: impl FnOnce() -> Option<Bytes>) -> Option<Bytes> {
        let room = Arc::clone(&self.chunks_unsent).acquire_owned();
        let room = tokio::time::timeout(CHUNK_WAIT, room).await.ok()?.ok()?;
        Some(Bytes::from_owner(BufferedBody { body: read()?, _room: room }))
    }
}

async fn take(
    places: &Semaphore,
    count: u32,
    wait_ms: u64,
) -> Result<SemaphorePermit<'_>, Problem> {
    if let Ok(permit) = places.try_acquire_many(count) {
        return Ok(permit);
    }
    match tokio::time::timeout(Duration::from_millis(wait_ms), places.acquire_many(count)).await {
        Ok(Ok(permit)) => Ok(permit),
        Ok(Err(_)) | Err(_) => Err(Problem::new(Code::Overloaded)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn overload_is_refused_fast() {
        let budgets = Budgets::new(1);
        let held = budgets.enter(Budget::Purchase).await.unwrap();
        let refused = budgets.enter(Budget::Purchase).await.err().unwrap();
        assert_eq!(refused.code(), Code::Overloaded);
        assert_eq!(refused.retry_after_seconds(), Some(1));
        assert!(budgets.enter(Budget::Admin).await.is_ok());
        drop(held);
        assert!(budgets.enter(Budget::Purchase).await.is_ok());
    }

    /// Story: ten thousand bodies of 128 KiB took more than a gigabyte.
    #[tokio::test(start_paused = true)]
    async fn bodies_in_flight_take_a_bounded_amount_of_memory() {
        const LARGE: usize = 64 * KIB;
        let budgets = Budgets::new(1);
        let mut held = Vec::new();
        while let Ok(room) = budgets.room(LARGE, false).await {
            held.push(room);
        }
        assert_eq!(held.len() * LARGE, 16 * KIB * KIB);
        assert!(budgets.room(SMALL_BODY_BYTES, false).await.is_ok(), "small ones always fit");
        assert!(budgets.room(LARGE, true).await.is_ok(), "customers have room of their own");
        held.pop();
        assert!(budgets.room(LARGE, false).await.is_ok());
    }

    /// Story: clients that asked for long lists and read nothing took all memory.
    #[test]
    fn responses_that_nobody_reads_take_a_bounded_amount_of_memory() {
        let budgets = Budgets::new(1);
        let list = Bytes::from(vec![0; KIB * KIB]);
        let mut unread = Vec::new();
        while let Ok(body) = budgets.unsent(list.clone(), false) {
            unread.push(body);
        }
        assert_eq!(unread.len(), 64);
        assert!(budgets.unsent(list.clone(), true).is_ok(), "customers have room of their own");
        let short = list.slice(..SMALL_BODY_BYTES);
        assert!(budgets.unsent(short, false).is_ok(), "short ones always fit");
        // A part that is not written yet still counts.
        let rest = unread.pop().unwrap().slice(KIB..);
        assert!(budgets.unsent(list.clone(), false).is_err());
        drop(rest);
        assert!(budgets.unsent(list, false).is_ok());
    }
}
