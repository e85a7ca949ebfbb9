//! A group of background tasks (workers) that are started, stopped and monitored together.
//!
//! A worker runs for as long as its node does, so one that ends by itself has a bug. It keeps its
//! durable state in the replicated log, so it can be stopped safely at any `await`.

use std::collections::HashMap;
use std::future::pending;

use firstcome_raft::Node;
use tokio::task::{AbortHandle, Id, JoinSet};

use crate::leader_job::{self, LeaderJob};

/// The running background workers of a node. Dropping this value stops them.
#[derive(Debug, Default)]
pub struct Workers {
    tasks: JoinSet<()>,
    names: HashMap<Id, (&'static str, AbortHandle)>,
}

/// A worker returned or panicked.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the worker {0} ended by itself")]
pub struct WorkerEnded(&'static str);

impl Workers {
    /// Starts a worker on the current runtime. It runs until `Workers` is dropped. If it returns or
    /// panics, it is not restarted, and `failed` reports its `name`.
    pub fn spawn(&mut self, name: &'static str, work: impl Future<Output = ()> + Send + 'static) {
        tracing::debug!(worker = name, "worker started");
        let task = self.tasks.spawn(work);
        self.names.insert(task.id(), (name, task));
    }

    /// Starts a worker that runs the steps of `job` whenever `node` leads.
    pub(crate) fn spawn_job<Job: LeaderJob + 'static>(&mut self, node: &Node, job: Job) {
        self.spawn_at_floor(node, Job::NAME, leader_job::run(node.clone(), job));
    }

    /// Starts a worker that begins its work once `node` has a feature level at which it sells.
    pub(crate) fn spawn_at_floor(
        &mut self,
        node: &Node,
        name: &'static str,
        work: impl Future<Output = ()> + Send + 'static,
    ) {
        let node = node.clone();
        let work = Box::pin(work);
        self.spawn(name, async move {
            node.floor_reached().await;
            work.await;
        });
    }

    /// Stops the workers whose names satisfy `is_chosen`. Only tests need that.
    pub fn stop(&self, is_chosen: impl Fn(&str) -> bool) {
        for (name, task) in self.names.values() {
            if is_chosen(name) {
                task.abort();
            }
        }
    }

    /// Waits until any worker returns or panics, which none should, and returns its name. Waits
    /// forever if there are no workers. Cancel safe.
    pub async fn failed(&mut self) -> WorkerEnded {
        let id = match self.tasks.join_next_with_id().await {
            Some(Ok((id, ()))) => id,
            Some(Err(error)) => error.id(),
            None => pending().await,
        };
        WorkerEnded(self.names.remove(&id).map_or("", |(name, _)| name))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::sync::oneshot;
    use tokio::time::timeout;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_worker_that_returns_or_panics_is_reported_by_name() {
        let mut workers = Workers::default();
        workers.spawn("steady", pending());
        workers.spawn("returns", async {});
        assert_eq!(workers.failed().await, WorkerEnded("returns"));
        workers.spawn("panics", async { panic!("as the test wants") });
        assert_eq!(workers.failed().await, WorkerEnded("panics"));
        assert!(timeout(Duration::from_hours(1), workers.failed()).await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn dropping_the_worker_set_stops_its_running_tasks() {
        let (held, released) = oneshot::channel::<()>();
        let mut workers = Workers::default();
        workers.spawn("holds", async move {
            let _held = held;
            pending::<()>().await;
        });
        drop(workers);
        assert!(timeout(Duration::from_hours(1), released).await.unwrap().is_err());
    }
}
