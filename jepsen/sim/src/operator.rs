//! The simulated operator: replaces a member as the runbook says to after a disk was lost. Remove
//! the old member, start an empty node, add it, promote it when it is in sync.
//!
//! The operator wipes a disk only once its member is known to be removed, either from the response
//! to the removal or because the node itself learned of it. Otherwise it could destroy data that
//! the cluster still relies on. As an exception, a disk is sometimes lost or damaged before the
//! removal. That happens to one disk at a time, and the empty node must not rejoin before it is
//! replaced.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use firstcome_raft::{ClusterStatus, Failure, FailureReason, MemberRole, MembershipChange, Node};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::cluster::{Cluster, Endpoint, Endpoints};
use crate::rng::Rng;
use crate::trace::Trace;

/// The timeout of each request by the operator.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(12);
/// Pause between two requests.
const PAUSE: Duration = Duration::from_millis(300);
/// How many times the operator tries a removal before giving up.
const REMOVALS_MAX: usize = 12;
/// How many times the operator polls a new member that has not learned its id, before adding it
/// again.
const POLLS_MAX: usize = 20;
/// The range of the delay, in ms, between the loss of a disk and the operator's reaction.
const LOST_MS: (u64, u64) = (500, 4_000);

/// The state of member replacement, shared by the driver, the nemesis and the operator.
#[derive(Default)]
pub struct ReplacementState {
    /// The machine whose member is to be replaced.
    pub wish: Mutex<Option<usize>>,
    /// The machine whose disk the driver must now lose, before its member is removed.
    pub lose: Mutex<Option<usize>>,
    /// The machine whose disk the driver must now damage, before its member is removed.
    pub damage: Mutex<Option<usize>>,
    /// The machine whose disk was damaged; its node may refuse to start until it is replaced.
    pub damaged: Mutex<Option<usize>>,
    /// The machine whose disk the driver must now wipe.
    pub wipe: Mutex<Option<usize>>,
    /// Machines whose node was told that it is removed.
    pub gone: Mutex<Vec<usize>>,
    /// The machine whose member is being replaced.
    pub busy: Mutex<Option<usize>>,
    /// Whether any replacement was requested. An abandoned one may still take effect.
    pub has_begun: AtomicBool,
    /// Whether new replacement requests are ignored.
    pub closed: AtomicBool,
    /// How many members were replaced.
    pub replaced: Mutex<u64>,
}

/// Replaces members on request until the run ends.
pub struct Operator {
    replacement: Arc<ReplacementState>,
    endpoints: Endpoints,
    trace: Arc<Trace>,
    rng: Rng,
}

impl Operator {
    /// Creates an idle operator.
    pub fn new(
        replacement: Arc<ReplacementState>,
        endpoints: Endpoints,
        trace: Arc<Trace>,
        rng: Rng,
    ) -> Self {
        Self { replacement, endpoints, trace, rng }
    }

    /// Performs the requested replacements, one at a time.
    pub async fn work(mut self) {
        loop {
            tokio::time::sleep(PAUSE).await;
            // An abandoned removal may complete later, so removed nodes are replaced too.
            let gone = self.replacement.gone.lock().first().copied();
            let wish = self.replacement.wish.lock().take().or(gone);
            if let Some(at) = wish {
                *self.replacement.busy.lock() = Some(at);
                if self.replace(at).await {
                    *self.replacement.replaced.lock() += 1;
                }
                *self.replacement.busy.lock() = None;
            }
        }
    }

    /// Returns the endpoint of a random running node other than `but`.
    fn endpoint(&mut self, but: usize) -> Option<Endpoint> {
        let open: Vec<Endpoint> = self
            .endpoints
            .iter()
            .enumerate()
            .filter(|(at, _)| *at != but)
            .filter_map(|(_, endpoint)| endpoint.lock().clone())
            .collect();
        let index = self.rng.index(open.len());
        open.get(index).cloned()
    }

    /// Runs `verb` on a random node other than `but`, in that node's runtime. Returns `None` if the
    /// node died or timed out.
    async fn ask<T: Send + 'static, F>(
        &mut self,
        but: usize,
        verb: impl FnOnce(Node) -> F,
    ) -> Option<T>
    where
        F: Future<Output = T> + Send + 'static,
    {
        let endpoint = self.endpoint(but)?;
        let (answer, answered) = oneshot::channel();
        let asked = verb(endpoint.node.clone());
        drop(endpoint.handle.spawn(async move { drop(answer.send(asked.await)) }));
        tokio::time::timeout(REQUEST_TIMEOUT, answered).await.ok()?.ok()
    }

    fn is_gone(&self, at: usize) -> bool {
        self.replacement.gone.lock().contains(&at)
    }

    fn id_of(&self, at: usize) -> Option<u64> {
        let endpoint = self.endpoints.get(at)?.lock().clone()?;
        Some(endpoint.node.observe().id)
    }

    async fn replace(&mut self, at: usize) -> bool {
        if !self.is_gone(at) {
            let Some(id) = self.id_of(at) else { return false };
            // Destroys or damages the disk only if the cluster reports that it can tolerate losing
            // a member. The previous membership change may still be incomplete.
            let wished = self.rng.per_mille(400);
            let lost = wished && self.can_lose_one(at).await;
            if lost {
                let how = if self.rng.per_mille(500) {
                    &self.replacement.lose
                } else {
                    &self.replacement.damage
                };
                *how.lock() = Some(at);
                let unnoticed = self.rng.between(LOST_MS.0, LOST_MS.1);
                tokio::time::sleep(Duration::from_millis(unnoticed)).await;
            }
            self.trace.event("operator", &format!("removes n{}, member {id}", at + 1));
            let mut removed = self.remove(at, id).await;
            // Keeps retrying if the disk is gone or the removal has begun. If leadership changes
            // during a removal, the member is left as a learner and must be removed again.
            while !removed && (lost || self.is_half_removed(id)) {
                removed = self.remove(at, id).await;
            }
            if !removed {
                self.trace.event("operator", "lets the removal be");
                return false;
            }
        }
        self.wipe(at).await;
        self.add(at).await;
        true
    }

    /// Returns whether a leader has started or finished removing this member from the voters.
    fn is_half_removed(&self, id: u64) -> bool {
        let seen = self
            .endpoints
            .iter()
            .filter_map(|endpoint| Some(endpoint.lock().as_ref()?.node.observe()));
        seen.filter(|node| node.leads)
            .any(|node| node.voters.iter().any(|half| !half.contains(&id)))
    }

    async fn can_lose_one(&mut self, at: usize) -> bool {
        let status: Option<Result<ClusterStatus, Failure>> =
            self.ask(at, |node| async move { node.cluster(false).await }).await;
        matches!(status, Some(Ok(status)) if status.can_lose > 0)
    }

    async fn remove(&mut self, at: usize, id: u64) -> bool {
        for _ in 0..REMOVALS_MAX {
            if self.is_gone(at) {
                return true;
            }
            let removed: Option<Result<(), Failure>> = self
                .ask(at, |node| async move { node.change(MembershipChange::Remove(id)).await })
                .await;
            match removed {
                Some(Ok(())) => return true,
                // An earlier attempt succeeded, but its response was lost.
                Some(Err(Failure { reason: FailureReason::Rejected(why), .. }))
                    if why == format!("there is no member {id}") =>
                {
                    return true;
                }
                _ => tokio::time::sleep(PAUSE).await,
            }
        }
        false
    }

    /// Has the driver wipe the disk and start an empty node.
    async fn wipe(&self, at: usize) {
        *self.replacement.wipe.lock() = Some(at);
        while self.replacement.wipe.lock().is_some() {
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Adds the machine's node to the cluster and promotes it, retrying until it is a voter.
    async fn add(&mut self, at: usize) {
        let name = format!("n{}", at + 1);
        // The highest member id seen for this node. Ids only increase, so a lower one comes from a
        // lagging node and is ignored.
        let mut newest = 0;
        let mut looks = 0;
        loop {
            tokio::time::sleep(PAUSE).await;
            if self.is_gone(at) {
                self.wipe(at).await;
            }
            let status: Option<Result<ClusterStatus, Failure>> =
                self.ask(at, |node| async move { node.cluster(false).await }).await;
            let Some(Ok(status)) = status else { continue };
            let Some(member) = status.members.iter().find(|member| member.name == name) else {
                let name = name.clone();
                let api = Cluster::api(at);
                let peer = Cluster::peer(at);
                let added: Option<Result<u64, Failure>> = self
                    .ask(at, |node| async move { node.add_member(name, api, peer).await })
                    .await;
                self.trace.event("operator", &format!("adds n{}: {added:?}", at + 1));
                if let Some(Ok(id)) = added {
                    newest = id;
                }
                looks = 0;
                continue;
            };
            let id = member.id;
            if id < newest.max(self.id_of(at).unwrap_or(0)) {
                continue;
            }
            newest = id;
            if self.id_of(at) == Some(id) {
                looks = 0;
                if member.role == MemberRole::Voter {
                    self.trace.event("operator", &format!("n{} votes as member {id}", at + 1));
                    return;
                }
                let _: Option<Result<(), Failure>> = self
                    .ask(at, |node| async move { node.change(MembershipChange::Promote(id)).await })
                    .await;
                continue;
            }
            looks += 1;
            if looks > POLLS_MAX {
                // The node was added but never learned its member id. Removes it and adds it again,
                // as the product's error message advises.
                looks = 0;
                self.trace.event("operator", &format!("takes member {id} back"));
                if self.remove(at, id).await {
                    // The node may have learned its id by now, but not its peers' addresses. It
                    // would then never find out that it was removed, so its disk is wiped.
                    self.wipe(at).await;
                }
            }
        }
    }

    /// Returns whether a replacement is in progress or pending.
    pub fn is_needed(replacement: &ReplacementState) -> bool {
        replacement.busy.lock().is_some()
            || replacement.wish.lock().is_some()
            || !replacement.gone.lock().is_empty()
    }

    /// Requests a replacement, unless one is in progress or replacements are closed.
    pub fn wish(replacement: &ReplacementState, at: usize) {
        if !replacement.closed.load(Ordering::Relaxed) && !Self::is_needed(replacement) {
            *replacement.wish.lock() = Some(at);
            replacement.has_begun.store(true, Ordering::Relaxed);
        }
    }
}
