//! The state that all request handlers of a node share: the node, its keys, settings, counters and
//! concurrency limits.

mod consistency;
mod key_locks;
pub(crate) mod options;
mod readiness;
pub(crate) mod setup_token;

use std::sync::Arc;
use std::time::Instant;

use firstcome_raft::{ClusterStatus, Failure, Node};
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use firstcome_secrets::password::pool::PasswordPool;
use firstcome_services::mail::CodeWait;
use firstcome_services::mail::UnusedCodes;
use http::HeaderValue;
use parking_lot::Mutex;

use self::key_locks::KeyLocks;
use self::readiness::StreamSwitch;
use crate::app::options::ApiOptions;
use crate::limit::budget::Budgets;
use crate::limit::rate::Limits;
use crate::openapi::spec::Spec;
use crate::response::cache::ResponseCache;
use crate::response::coalesce::SharedRound;
use crate::response::outcomes::Outcomes;
use crate::response::pictures::PictureCache;
use crate::response::stream::Streams;
use crate::telemetry::metrics::Metrics;

/// The shared state of the router.
pub(crate) struct App {
    pub(crate) node: Node,
    pub(crate) keys: Arc<Keys>,
    /// Loads the cluster's keyring, which `keys` must match.
    pub(crate) keyring: KeyLoader,
    pub(crate) options: ApiOptions,
    pub(crate) metrics: Metrics,
    pub(crate) budgets: Budgets,
    pub(crate) limits: Limits,
    pub(crate) passwords: Arc<PasswordPool>,
    pub(crate) streams: Streams,
    stream_switch: StreamSwitch,
    pub(crate) responses: ResponseCache,
    pub(crate) pictures: PictureCache,
    pub(crate) outcomes: Outcomes,
    pub(crate) code_wait: CodeWait,
    pub(crate) unused_codes: UnusedCodes,
    pub(crate) keys_in_flight: KeyLocks,
    /// When a slow request was last logged.
    pub(crate) slow_logged_at: Mutex<Option<Instant>>,
    /// Lets concurrent status requests share one query of every member's replication progress.
    pub(crate) cluster_status: SharedRound<Result<ClusterStatus, Failure>>,
    /// The spec of every route, in the same order as the per-route metrics counters.
    pub(crate) specs: Vec<&'static Spec>,
    /// The node's name, as sent in the `X-Served-By` header.
    pub(crate) served_by: HeaderValue,
}

impl App {
    /// Checks whether the node is overloaded: its threads are falling behind, as measured by the load
    /// shedder, or TLS handshakes or submitted buy forms are queueing. The request rate would not show
    /// this, because a node that gets little CPU time is overloaded even at a low rate.
    pub(crate) fn is_overloaded(&self) -> bool {
        self.options.shedder.load() > 0
            || self.options.connections.handshakes.is_busy()
            || self.budgets.has_many_buy_forms()
    }

    /// Creates the state that all request handlers of a node share: keys, limits, caches and
    /// metrics.
    pub(crate) fn new(
        node: Node,
        keys: &Keys,
        options: ApiOptions,
        specs: Vec<&'static Spec>,
    ) -> Self {
        let keyring = KeyLoader::new(node.clone(), keys);
        let served_by = HeaderValue::from_str(node.name());
        Self {
            metrics: Metrics::new(&specs),
            budgets: Budgets::new(options.purchase_slots, Arc::clone(&options.connections)),
            limits: Limits::new(&options.limits),
            passwords: Arc::clone(&options.passwords),
            streams: Streams::new(options.max_connections, options.max_connections_ip),
            stream_switch: StreamSwitch::default(),
            responses: ResponseCache::new(),
            pictures: PictureCache::default(),
            outcomes: Outcomes::default(),
            code_wait: CodeWait::default(),
            unused_codes: UnusedCodes::default(),
            keys_in_flight: KeyLocks::default(),
            slow_logged_at: Mutex::default(),
            cluster_status: SharedRound::new(),
            served_by: served_by.unwrap_or(HeaderValue::from_static("unnamed")),
            node,
            keys: keyring.keys(),
            keyring,
            options,
            specs,
        }
    }
}
