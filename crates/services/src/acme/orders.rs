//! The leader orders a TLS certificate for each of the shop's DNS names when one is due.
//!
//! The certificate authority allows only a few failed orders, so the leader first sends a test request
//! (a probe) to check that the name is reachable. If probes keep failing, it orders anyway after a
//! while, because some networks do not let a host reach its own public address.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::acme::{Acme, AcmeAccount, AcmeCertificate};
use firstcome_domain::command::{AcmeReport, FailureCause, NameReport, OrderStep};
use firstcome_domain::shop_name::{ListedName, ShopNames};
use firstcome_domain::{Action, View as _};
use firstcome_raft::Node;
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::seal::{open_credentials, seal_credentials};
use tokio::time::{Instant, sleep};

use super::client::{Client, OrderError};
use crate::certificate::Issued;
use crate::names::{NameProbe, Site, create_list, one_line, propose, record_reached};

const PERIOD: Duration = Duration::from_secs(1);
/// How long the first certificate order for a DNS name waits for all of the name's IP addresses to
/// answer a probe. Hosts may still be joining.
const FIRST_WAIT: Duration = Duration::from_mins(10);
/// How long the order that replaces an expired certificate waits for the DNS name's IP addresses to
/// answer a probe. Hosts may still be booting.
const EXPIRED_WAIT: Duration = Duration::from_mins(1);
/// How long a certificate renewal waits for the DNS name's IP addresses to answer a probe. That is
/// enough for the other nodes to learn of a new ACME account, but too short to wait for a dead host.
const RENEWAL_WAIT: Duration = Duration::from_secs(3);
/// How many times the leader tries to store the result of a certificate order in the Raft log. A lost
/// certificate has to be ordered again, which counts against the authority's limits.
const REPORTS_MAX: u32 = 60;
/// The labels that bind an encrypted key to its use: the ACME account's key, or a certificate's key.
const ACCOUNT: &str = "acme_account";
pub(super) const CERTIFICATE: &str = "acme_certificate";

pub(super) struct Orders<'a> {
    pub(super) node: &'a Node,
    pub(super) keyring: &'a KeyLoader,
    pub(super) site: &'a Site,
    /// The URL of the certificate authority's ACME directory.
    pub(super) directory: String,
    pub(super) client: Client,
}

impl Orders<'_> {
    /// Orders each TLS certificate when it is due, while this node is the leader and has loaded the
    /// keyring. Creates the stored list of domain names if that is missing. Never returns.
    pub(super) async fn run(&self) {
        self.node.floor_reached().await;
        // For each DNS name, when its certificate order began to wait for the name's IP addresses to
        // answer a probe.
        let mut waiting = BTreeMap::<String, Instant>::new();
        loop {
            sleep(PERIOD).await;
            if !self.node.is_leader() || !matches!(self.keyring.follow(), Ok(true)) {
                waiting.clear();
            } else if create_list(self.site, self.node).await {
                let before = std::mem::take(&mut waiting);
                for ListedName { name, .. } in &self.names().all {
                    let since = before.get(name).copied().unwrap_or_else(Instant::now);
                    if self.order_if_due(name, since.elapsed()).await == Progress::Waiting {
                        waiting.insert(name.clone(), since);
                    }
                }
            }
        }
    }

    /// Reads the stored ACME state, or returns the default if there is none.
    fn acme(&self) -> Arc<Acme> {
        self.node.read(|rows| rows.get::<Acme>(())).ok().flatten().unwrap_or_default()
    }

    /// Reads the shop's DNS names, or returns an empty list if there are none.
    fn names(&self) -> Arc<ShopNames> {
        self.node.read(|rows| self.site.names(rows)).ok().flatten().unwrap_or_default()
    }

    /// Returns whether a certificate should be ordered for the DNS name now. That is the case once its
    /// scheduled time has come. It is also the case if the current certificate is not from the
    /// configured authority, and no order has failed or begun since it was issued.
    fn is_due(&self, entry: &ListedName) -> bool {
        let is_of_other_authority =
            entry.certificate.as_ref().is_some_and(|it| it.directory != self.directory);
        let is_untried = entry.failures == 0 && entry.unfinished == 0;
        entry.next_at <= self.node.log_time() || (is_of_other_authority && is_untried)
    }

    /// Returns the DNS name's entry if a certificate should be ordered for it. That is so if the order
    /// is due, or if the name has no valid certificate and the order was put off because the name's IP
    /// addresses did not answer. Returns `None` on a follower, and while ordering is paused.
    fn pending(&self, name: &str) -> Option<ListedName> {
        let entry = self
            .names()
            .find(name)
            .cloned()
            .filter(|_| self.node.is_leader() && !self.acme().is_paused)?;
        let is_blocked = entry.awaits_addresses && !entry.is_certified(self.node.log_time());
        if is_blocked || self.is_due(&entry) { Some(entry) } else { None }
    }

    /// Orders a DNS name's certificate if it is due, and records the result. Without an ACME account,
    /// only registers one.
    ///
    /// First probes the name's IP addresses, and records those that answer. A failed probe puts the
    /// order off until `waited`, the delay so far, exceeds `probe_wait_limit`. Returns `Waiting` if the
    /// order is put off, and otherwise `Idle`.
    ///
    /// If the name has no valid certificate and its order was put off because the addresses did not
    /// answer, the order is placed as soon as they do, even before it is due. Until then, each call
    /// sleeps for `RENEWAL_WAIT` and returns `Idle`.
    async fn order_if_due(&self, name: &str, waited: Duration) -> Progress {
        // Check again after catching up with the log, because a new leader may not have applied the
        // result of the last certificate order yet.
        if self.pending(name).is_none()
            || self.node.linearize().await.is_err()
            || self.pending(name).is_none()
        {
            return Progress::Idle;
        }
        let account = self.acme().account.clone().filter(|it| it.directory == self.directory);
        let Some(account) = account else {
            return match self.register().await {
                Ok(_) => Progress::Idle,
                Err(error) => self.finish(name, Err(error)).await,
            };
        };
        // The reachability probe below checks the response against this node's cached thumbprint of the
        // ACME account, so wait until the cached value is that of the current account.
        if self.site.thumbprint().as_ref() != Some(&account.thumbprint) {
            return Progress::Waiting;
        }
        let probe = self.site.probe(self.node, name).await;
        record_reached(self.node, std::slice::from_ref(&probe)).await;
        let Some(entry) = self.pending(name) else { return Progress::Idle };
        let unreachable = probe.challenge_problem().map(|it| one_line(&it));
        if let Some(problem) = &unreachable {
            if !self.is_due(&entry) {
                sleep(RENEWAL_WAIT).await;
                return Progress::Idle;
            }
            if waited <= self.probe_wait_limit(&entry, &probe) {
                // Report a failing reachability probe only if the failure lasts. Probes also fail
                // briefly after a new ACME account is registered, until all nodes have learned of it.
                if waited > RENEWAL_WAIT && entry.problem.as_ref() != Some(problem) {
                    tracing::warn!("the certificate for {name} is not ordered yet: {problem}");
                    self.record(name, OrderStep::Waiting(problem.clone())).await;
                }
                return Progress::Waiting;
            }
        }
        if self.record(name, OrderStep::Begun).await != Some(true) {
            return Progress::Waiting;
        }
        let result = self.order(name, &account).await.map_err(|error| match unreachable {
            Some(problem) if error.cause == FailureCause::Refused => OrderError {
                problem: format!("{problem}; {}", error.problem),
                cause: FailureCause::RefusedWhileUnreachable,
                ..error
            },
            _ => error,
        });
        self.finish(name, result).await
    }

    /// Returns how long to keep probing an unreachable DNS name before ordering its certificate anyway.
    ///
    /// That is `RENEWAL_WAIT` if the name has a valid certificate. It is also `RENEWAL_WAIT` if the
    /// probe is inconclusive and any of the shop's names has a certificate. Otherwise it is
    /// `EXPIRED_WAIT` if the name's certificate has expired, and `FIRST_WAIT` if it has none.
    fn probe_wait_limit(&self, entry: &ListedName, probe: &NameProbe) -> Duration {
        let names = self.names();
        // An earlier certificate shows that the certificate authority can reach the shop, even if this
        // node cannot reach the shop's public addresses itself. In that case, do not wait long for the
        // reachability probe to give a clear result.
        let is_blind = names.all.iter().any(|it| it.certificate.is_some())
            && probe.is_inconclusive(&names, self.node.id());
        match entry.certificate {
            _ if is_blind || entry.is_certified(self.node.log_time()) => RENEWAL_WAIT,
            Some(_) => EXPIRED_WAIT,
            None => FIRST_WAIT,
        }
    }

    /// Orders a certificate for the name, and seals it for storage. If the authority no longer
    /// accepts the account, registers a new one and tries once more.
    async fn order(
        &self,
        name: &str,
        account: &AcmeAccount,
    ) -> Result<AcmeCertificate, OrderError> {
        let keys = self.keyring.keys();
        let send = async |account: &AcmeAccount| {
            let credentials = open_credentials(&keys, ACCOUNT, &account.sealed).unwrap_or_default();
            self.client.order(&credentials, name).await
        };
        let pem = match send(account).await {
            Err(error) if error.drops_account => {
                tracing::warn!("the account is replaced, because {}", one_line(&error.problem));
                let account = self.register().await?;
                // Give the other nodes time to learn of the new ACME account. Until then, they cannot
                // answer its challenges.
                sleep(RENEWAL_WAIT).await;
                send(&account).await
            }
            other => other,
        }?;
        let (begins_at, expires_at) = Issued::read(pem.as_bytes(), name)?.validity();
        let sealed =
            seal_credentials(&keys, CERTIFICATE, pem.as_bytes()).map_err(|why| why.to_string())?;
        let name = name.to_owned();
        let directory = self.directory.clone();
        Ok(AcmeCertificate { name, directory, begins_at, expires_at, sealed })
    }

    /// Registers an ACME account with the certificate authority, and stores it in the cluster.
    async fn register(&self) -> Result<AcmeAccount, OrderError> {
        let directory = self.directory.clone();
        let (thumbprint, credentials) = self.client.register(&directory).await?;
        let sealed = seal_credentials(&self.keyring.keys(), ACCOUNT, &credentials);
        let account =
            AcmeAccount { directory, thumbprint, sealed: sealed.map_err(|why| why.to_string())? };
        match propose(self.node, Action::AcmeReport(AcmeReport::Registered(account.clone()))).await
        {
            Some(true) => Ok(account),
            _ => Err("the new account could not be stored".to_owned().into()),
        }
    }

    /// Logs the result of a certificate order, and proposes it to the cluster up to `REPORTS_MAX`
    /// times. If all proposals fail, the result is dropped, even an issued certificate. Always
    /// returns `Progress::Idle`.
    async fn finish(&self, name: &str, result: Result<AcmeCertificate, OrderError>) -> Progress {
        let step = match result {
            Ok(certificate) => {
                tracing::info!(name, "the authority has issued a certificate");
                OrderStep::Issued(certificate)
            }
            Err(OrderError { problem, cause, .. }) => {
                let problem = one_line(&problem);
                tracing::warn!("no certificate for {name}: {problem}");
                OrderStep::Failed { problem, cause }
            }
        };
        for _ in 0..REPORTS_MAX {
            if self.record(name, step.clone()).await.is_some() {
                break;
            }
            sleep(PERIOD).await;
        }
        Progress::Idle
    }

    /// Proposes a step of the name's certificate order to the cluster. Returns whether the step was
    /// accepted, or `None` if the proposal failed.
    async fn record(&self, name: &str, step: OrderStep) -> Option<bool> {
        let report = NameReport::Order { name: name.to_owned(), step };
        propose(self.node, Action::NameReport(report)).await
    }
}

/// Whether a certificate order is being put off, usually until the DNS name's IP addresses answer a
/// probe.
#[derive(PartialEq, Eq)]
enum Progress {
    Idle,
    Waiting,
}
