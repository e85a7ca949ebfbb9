//! Every node follows the certificate in the rows, and the leader orders the next one when it is due.

use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::acme::command::PROBLEM_CHARS_MAX;
use firstcome_domain::acme::{Acme, AcmeAccount, AcmeCertificate};
use firstcome_domain::command::AcmeReport;
use firstcome_domain::{Action, Actor, Command, Feature, Outcome, View as _};
use firstcome_raft::Node;
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use firstcome_secrets::seal::{open_credentials, seal_credentials};
use tokio::time::{Instant, sleep};

use super::client::{Client, OrderError};
use super::options::{AcmeOptions, Authority};
use super::probe;
use crate::certificate::{Certificates, Issued};

const FOLLOW_PERIOD: Duration = Duration::from_millis(100);
const PERIOD: Duration = Duration::from_secs(1);
/// How long a first order waits for every address: hosts are still joining. After that it is sent
/// anyway, because some networks do not let a host reach its own public address.
const FIRST_WAIT: Duration = Duration::from_mins(10);
/// How long a renewal waits: for the others to learn of a new account, but not for a dead host.
const RENEWAL_WAIT: Duration = Duration::from_secs(3);
/// How often a result is proposed. A certificate that is lost counts against the authority's limits.
const REPORTS_MAX: u32 = 60;
/// What the two values are sealed for.
const ACCOUNT: &str = "acme_account";
const CERTIFICATE: &str = "acme_certificate";

/// Keeps a node's certificate for browsers up to date.
pub(crate) struct AcmeWorker {
    node: Node,
    keyring: KeyLoader,
    options: AcmeOptions,
    client: Client,
    /// The port on which this node answers challenges.
    http_port: u16,
    certificates: Arc<Certificates>,
}

impl AcmeWorker {
    pub(crate) fn new(
        node: Node,
        keys: &Keys,
        authority: Authority,
        certificates: Arc<Certificates>,
    ) -> Self {
        let Authority { options, tls, http_port } = authority;
        let keyring = KeyLoader::new(node.clone(), keys);
        Self { node, keyring, options, client: Client(tls), http_port, certificates }
    }

    /// Runs for as long as the node does. Never returns.
    pub(crate) async fn run(self) {
        tokio::join!(self.follow(), self.lead());
    }

    fn row(&self) -> Arc<Acme> {
        self.node.read(|rows| rows.get::<Acme>(())).ok().flatten().unwrap_or_default()
    }

    async fn follow(&self) {
        let mut served = None;
        loop {
            let row = self.row();
            self.certificates.set_thumbprint(row.account.as_ref().map(|it| it.thumbprint.clone()));
            let newest = row.certificate.as_ref().filter(|it| it.name == self.options.name);
            if let Some(newest) = newest.filter(|it| Some(*it) != served.as_ref())
                && matches!(self.keyring.follow(), Ok(true))
            {
                let pem = open_credentials(&self.keyring.keys(), CERTIFICATE, &newest.sealed);
                match Issued::read(&pem.unwrap_or_default(), &newest.name) {
                    Ok(issued) => self.certificates.serve(issued),
                    Err(why) => tracing::error!("the stored certificate cannot be used: {why}"),
                }
                served = Some(newest.clone());
            }
            self.node.pause(FOLLOW_PERIOD, |_| false).await;
        }
    }

    async fn lead(&self) {
        let mut has_warned = false;
        loop {
            sleep(PERIOD).await;
            if !self.node.is_leader() || !matches!(self.keyring.follow(), Ok(true)) {
                continue;
            }
            if !self.node.level().has(Feature::Acme) {
                if !std::mem::replace(&mut has_warned, true) {
                    tracing::warn!(
                        "tls.acme.name has no effect before `firstcome upgrade finalize`"
                    );
                }
                continue;
            }
            // A new leader may not have applied the last result yet.
            if self.is_due() && self.node.linearize().await.is_ok() && self.is_due() {
                self.attempt().await;
            }
        }
    }

    fn is_due(&self) -> bool {
        let (row, AcmeOptions { name, url, .. }) = (self.row(), &self.options);
        let is_for_other_settings =
            row.certificate.as_ref().is_some_and(|it| (&it.name, &it.directory) != (name, url));
        let is_untried = row.failures == 0 && row.unfinished == 0;
        !row.is_paused
            && (row.next_at <= self.node.log_time() || (is_for_other_settings && is_untried))
    }

    async fn attempt(&self) {
        let report = match self.order().await {
            Ok(None) => return,
            Ok(Some(certificate)) => {
                tracing::info!(name = certificate.name, "the authority has issued a certificate");
                AcmeReport::Issued(certificate)
            }
            Err(OrderError { problem, drops_account }) => {
                let problem = one_line(&problem);
                tracing::warn!("no certificate for {}: {problem}", self.options.name);
                AcmeReport::Failed { problem, drops_account }
            }
        };
        for _ in 0..REPORTS_MAX {
            if self.report(report.clone()).await {
                return;
            }
            sleep(PERIOD).await;
        }
    }

    /// `None` if this node has stopped leading, or cannot write, before anything was ordered.
    async fn order(&self) -> Result<Option<AcmeCertificate>, OrderError> {
        let Some(account) = self.account().await? else { return Ok(None) };
        let seen = self.await_addresses(&account.thumbprint).await;
        if !self.node.is_leader() || !self.is_due() || !self.report(AcmeReport::Begun).await {
            return Ok(None);
        }
        let (AcmeOptions { name, url, .. }, keys) = (&self.options, self.keyring.keys());
        let credentials = open_credentials(&keys, ACCOUNT, &account.sealed).unwrap_or_default();
        let pem = self.client.order(&credentials, name).await.map_err(|mut error| {
            error.problem = seen.into_iter().chain([error.problem]).collect::<Vec<_>>().join("; ");
            error
        })?;
        let (begins_at, expires_at) = Issued::read(pem.as_bytes(), name)?.validity();
        let sealed = seal_credentials(&keys, CERTIFICATE, pem.as_bytes());
        let (name, directory) = (name.clone(), url.clone());
        let sealed = sealed.map_err(|why| why.to_string())?;
        Ok(Some(AcmeCertificate { name, directory, begins_at, expires_at, sealed }))
    }

    /// The account at this authority, which is created if needed.
    async fn account(&self) -> Result<Option<AcmeAccount>, OrderError> {
        let directory = self.options.url.clone();
        if let Some(account) = self.row().account.clone().filter(|it| it.directory == directory) {
            return Ok(Some(account));
        }
        let (thumbprint, credentials) = self.client.register(&directory).await?;
        let sealed = seal_credentials(&self.keyring.keys(), ACCOUNT, &credentials);
        let sealed = sealed.map_err(|why| why.to_string())?;
        let account = AcmeAccount { directory, thumbprint, sealed };
        Ok(self.report(AcmeReport::Registered(account.clone())).await.then_some(account))
    }

    /// Waits for a while until every address answers. Returns what is wrong if one does not.
    async fn await_addresses(&self, thumbprint: &str) -> Option<String> {
        let name = &self.options.name;
        let is_first = self.row().certificate.as_ref().is_none_or(|it| it.name != *name);
        let since = Instant::now();
        loop {
            let problem = one_line(&probe::problem(name, thumbprint, self.http_port).await?);
            // The nodes need a moment to apply a new account, and that is not worth a report.
            let has_waited = since.elapsed() > RENEWAL_WAIT;
            if (has_waited && !is_first) || since.elapsed() > FIRST_WAIT || !self.node.is_leader() {
                return Some(problem);
            }
            if has_waited && self.row().problem.as_ref() != Some(&problem) {
                tracing::warn!("the certificate is not ordered yet: {problem}");
                self.report(AcmeReport::Waiting(problem)).await;
            }
            sleep(PERIOD).await;
        }
    }

    /// Returns whether the report was decided.
    async fn report(&self, report: AcmeReport) -> bool {
        let action = Action::AcmeReport(report);
        let command = Command { actor: Actor::Node, receipt: None, newcomer: None, action };
        self.node.propose(command).await.is_ok_and(|it| matches!(it.outcome, Outcome::Done(_)))
    }
}

/// Makes a text from outside fit for a row and a log line.
fn one_line(text: &str) -> String {
    let plain = |c: char| if c.is_ascii_graphic() { c } else { ' ' };
    text.chars().map(plain).take(PROBLEM_CHARS_MAX).collect::<String>().trim().to_owned()
}
