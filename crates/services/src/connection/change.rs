//! Turns a request to change the settings of an external service (a payment provider, the mail relay or
//! the backup bucket) into a command. New settings are tested against the service before the command is
//! proposed.

use firstcome_api_types::connection::ConnectionChange;
use firstcome_domain::OrderId;
use firstcome_domain::command::{ConnectionRemove, ConnectionSet};
use firstcome_domain::connection::{Connection, Service};
use firstcome_domain::effect::row::AdminNotice;
use firstcome_domain::order::Order;
use firstcome_domain::payment::Provider;
use firstcome_domain::restore::lost_time::is_rehearsal;
use firstcome_domain::{Millis, PaymentId, UserId, View as _};
use firstcome_input::secret;
use firstcome_raft::Failure;
use firstcome_secrets::seal::{SealError, seal_credentials};
use parking_lot::Mutex;
use zeroize::Zeroizing;

use super::Connections;
use crate::mail::RelayLogin;
use crate::outbound::check::{Invalid, TestFailure};
use crate::payment::connection::{
    Account, ProviderKeys, find_orders, is_open, is_refundable, reference,
};

/// The maximum length of each settings field, except the CA certificates.
const FIELD_BYTES_MAX: usize = 1024;
const CA_BYTES_MAX: usize = 32 * 1024;
const OWN_ACCOUNT_FOR_COPY: &str = "this is a copy for a rehearsal. If these are the real shop's keys, it can \
                                    refund real payments: give it its own account at the provider";
const OLD_WEBHOOK_SECRET: &str = "the webhook's signing secret is still that of the old account, so events \
                                  of the new one are refused: set its secret too";

/// Why a change to an external service's settings was refused.
#[derive(Debug)]
pub enum ChangeError {
    /// A field is invalid.
    Invalid(Invalid),
    /// The test of the external service with the new settings failed.
    Failed(TestFailure),
    /// The new provider key cannot find the shop's newest payment, so it seems to belong to another
    /// account.
    OtherAccount(PaymentId),
    /// Open payments still depend on the payment provider. Holds the number of these payments and the id
    /// of the newest.
    PaymentsOpen(usize, PaymentId),
    /// The node cannot read the replicated state.
    Node(Failure),
    /// The settings cannot be encrypted.
    Seal(SealError),
}

/// A change to an external service's settings that has been tested against that service.
#[derive(Debug)]
pub struct Prepared {
    /// The command that stores the new settings.
    pub command: ConnectionSet,
    /// If the change sets `new_account`, the number of refundable payments that the new provider keys
    /// cannot access.
    pub left_behind: Option<usize>,
    /// What the test of the new settings has found. A later test may replace these warnings.
    pub warnings: Vec<String>,
    /// What the operator should know about the change itself, such as payments left at the old account.
    pub change_warnings: Vec<String>,
}

impl From<Invalid> for ChangeError {
    fn from(invalid: Invalid) -> Self {
        Self::Invalid(invalid)
    }
}

impl From<Failure> for ChangeError {
    fn from(failure: Failure) -> Self {
        Self::Node(failure)
    }
}

impl Connections {
    /// Merges a change into an external service's stored settings, tests them against that service, and
    /// returns the command that stores them encrypted. Fails if a field is invalid or the test fails.
    ///
    /// New API keys for a payment provider are refused if the shop's newest payment cannot be looked up
    /// with them, unless the change sets `new_account`. For SMTP, also notifies the admins of the change
    /// through the old relay.
    pub async fn prepare(
        &self,
        service: Service,
        change: &ConnectionChange,
    ) -> Result<Prepared, ChangeError> {
        require_fields(service, change)?;
        let mut warnings = Vec::new();
        let mut change_warnings = Vec::new();
        let mut is_new_account = false;
        let row = self.node.read(|rows| rows.get::<Connection>(service.number()))?;
        let (if_version, since) =
            row.as_ref().map_or_default(|it| (it.row.version, it.account_since));
        let (plain, left_behind) = if let Some(provider) = service.provider() {
            let before = row.map_or_default(|row| self.open(&row));
            let keys = changed_keys(provider, before, change, self.node.log_time())?;
            let may_differ = change.new_account == Some(true);
            let account = self.providers.account_of(provider, &keys)?;
            is_new_account = self.test_keys((provider, &account), since, may_differ).await?;
            let tested = self.providers.test_payment(&self.node, (provider, &account)).await;
            warnings = tested.map_err(ChangeError::Failed)?;
            if self.node.read(|rows| is_rehearsal(rows))? {
                change_warnings.push(OWN_ACCOUNT_FOR_COPY.to_owned());
            }
            let mut left_behind = if may_differ { Some(0) } else { None };
            // The payments of an external shop are refunded and closed there, not with these keys.
            if is_new_account && provider != Provider::External {
                let is_wanted = |order: &Order| is_refundable(order, provider);
                left_behind = Some(find_orders(&self.node, since, usize::MAX, is_wanted).await?.0);
                if change.webhook_secret.is_none() && !keys.webhook_secret.is_empty() {
                    change_warnings.push(OLD_WEBHOOK_SECRET.to_owned());
                }
            }
            (serde_json::to_vec(&keys), left_behind)
        } else if service == Service::Backup {
            let before = row.map_or_default(|row| self.open(&row));
            let login;
            (login, warnings) = Box::pin(self.prepare_bucket(before, change)).await?;
            (serde_json::to_vec(&login), None)
        } else {
            let login = changed_login(row.map_or_default(|row| self.open(&row)), change);
            login.route(self.mailer.configured())?.test().await.map_err(ChangeError::Failed)?;
            (serde_json::to_vec(&login), None)
        };
        let plain = Zeroizing::new(plain.map_err(|_| ChangeError::Seal(SealError::Failed))?);
        let sealed = seal_credentials(&self.keyring.keys(), service.as_str(), &plain);
        let sealed = sealed.map_err(ChangeError::Seal)?;
        let told = self.notify_through_old_relay(service).await;
        let command = ConnectionSet { service, if_version, sealed, is_new_account, told };
        Ok(Prepared { command, left_behind, warnings, change_warnings })
    }

    /// Returns the command that removes a service's stored connection, even if there is none. Fails
    /// for a provider with open payments, unless `cluster.toml` configures that provider too. For a
    /// stored SMTP connection, first mails the admins through the current relay.
    pub async fn prepare_removal(&self, service: Service) -> Result<ConnectionRemove, ChangeError> {
        let Some(row) = self.node.read(|rows| rows.get::<Connection>(service.number()))? else {
            return Ok(ConnectionRemove { service, told: Vec::new() });
        };
        if let Some(provider) = service.provider().filter(|it| !self.providers.is_configured(*it)) {
            let is_wanted = |order: &Order| is_open(order, provider);
            let open = find_orders(&self.node, row.account_since, usize::MAX, is_wanted).await?;
            if let (count, Some(newest)) = open {
                return Err(ChangeError::PaymentsOpen(count, newest.payment_id()));
            }
        }
        Ok(ConnectionRemove { service, told: self.notify_through_old_relay(service).await })
    }

    /// Tests new API keys for a payment provider by using them to look up the newest payment made after
    /// `since`, if there is one.
    ///
    /// Returns whether the keys count as those of a new account. That needs `may_differ`; without it,
    /// the test fails if the payment is not found. Keys that find the payment are of the same account.
    async fn test_keys(
        &self,
        (provider, account): (Provider, &Account),
        since: Millis,
        may_differ: bool,
    ) -> Result<bool, ChangeError> {
        let (_, newest) =
            find_orders(&self.node, since, 1, |order| reference(order, provider).is_some()).await?;
        let name = newest.as_deref().and_then(|order| reference(order, provider));
        let is_found = self.providers.test_lookup((provider, account), name).await;
        let is_found = is_found.map_err(ChangeError::Failed)?;
        let Some(newest) = newest else { return Ok(may_differ) };
        if !is_found && !may_differ {
            return Err(ChangeError::OtherAccount(newest.payment_id()));
        }
        // An external shop is not asked for the payment, so only the operator can tell that it is new.
        if provider == Provider::External {
            return Ok(may_differ);
        }
        Ok(!is_found)
    }

    /// Returns the orders with a payment or a refund that is open at the provider's current account, newest
    /// first.
    pub async fn open_payments(&self, service: Service) -> Result<Vec<OrderId>, ChangeError> {
        let row = self.node.read(|rows| rows.get::<Connection>(service.number()))?;
        let Some(provider) = service.provider() else { return Ok(Vec::new()) };
        let open = Mutex::new(Vec::new());
        let note = |order: &Order| {
            open.lock().extend(is_open(order, provider).then_some(order.id));
            false
        };
        find_orders(&self.node, row.map_or_default(|it| it.account_since), usize::MAX, note)
            .await?;
        Ok(open.into_inner())
    }

    /// Mails the admins through the current relay that the SMTP connection is changing, so that the
    /// new relay cannot suppress the notice. Returns the admins who were mailed. Does nothing for
    /// other services.
    async fn notify_through_old_relay(&self, service: Service) -> Vec<UserId> {
        if service != Service::Smtp {
            return Vec::new();
        }
        let notice = AdminNotice::ConnectionChanged(service);
        self.mailer.route().tell_admins(&self.node, &self.keyring.keys(), notice).await
    }
}

/// Refuses fields of another service, and text that is too long or has control characters such as
/// line breaks. `ca` may have several lines, and the content of `bulk_headers` is not checked here.
fn require_fields(service: Service, change: &ConnectionChange) -> Result<(), Invalid> {
    let is_smtp = service == Service::Smtp;
    let is_stripe = service == Service::Stripe;
    let is_provider = service.provider().is_some();
    let is_bucket = service == Service::Backup;
    let present = |is_sent: bool| is_sent.then_some("");
    for (pointer, belongs, value) in [
        ("/secret_key", !is_smtp, change.secret_key.as_ref().map(AsRef::as_ref)),
        ("/client_key", is_provider && service != Service::External, change.client_key.as_deref()),
        ("/kind", service == Service::External, change.kind.as_deref()),
        ("/api_url", is_provider, change.api_url.as_deref()),
        ("/force", is_provider, present(change.force.is_some())),
        ("/new_account", is_provider, present(change.new_account.is_some())),
        ("/webhook_secret", is_stripe, change.webhook_secret.as_ref().map(AsRef::as_ref)),
        ("/methods", is_stripe, change.methods.as_deref()),
        ("/bucket_url", is_bucket, change.bucket_url.as_deref()),
        ("/region", is_bucket, change.region.as_deref()),
        ("/key_id", is_bucket, change.key_id.as_deref()),
        ("/host", is_smtp, change.host.as_deref()),
        ("/port", is_smtp, present(change.port.is_some())),
        ("/tls", is_smtp, change.tls.as_deref()),
        ("/user", is_smtp, change.user.as_deref()),
        ("/password", is_smtp, change.password.as_ref().map(AsRef::as_ref)),
        ("/from", is_smtp, change.from.as_deref()),
        ("/ca", is_smtp, present(change.ca.is_some())),
        ("/dns_checked", is_smtp, present(change.dns_checked.is_some())),
        ("/notices_per_day", is_smtp, present(change.notices_per_day.is_some())),
        ("/bulk_from", is_smtp, change.bulk_from.as_deref()),
        ("/bulk_headers", is_smtp, present(change.bulk_headers.is_some())),
    ] {
        let Some(value) = value else { continue };
        if !belongs {
            return Err(Invalid::new(
                pointer,
                &format!("is not a setting of {}", service.as_str()),
            ));
        }
        if value.len() > FIELD_BYTES_MAX || value.trim().contains(char::is_control) {
            return Err(Invalid::new(pointer, &"must be one line of at most 1024 bytes"));
        }
    }
    let fits = change.ca.as_ref().is_none_or(|ca| ca.len() <= CA_BYTES_MAX);
    if fits { Ok(()) } else { Err(Invalid::new("/ca", &"must be at most 32 KiB")) }
}

/// Returns `keys` with the fields of `change` applied, or fails for a malformed key. A new URL for
/// an external shop discards the old shop's secret. A replaced webhook secret stays valid for three
/// days from `now`.
fn changed_keys(
    provider: Provider,
    mut keys: ProviderKeys,
    change: &ConnectionChange,
    now: Millis,
) -> Result<ProviderKeys, Invalid> {
    let key = |pointer, text: &str| match secret::key(text) {
        Err(secret::SecretError::Empty) => Ok(String::new()),
        read => read.map(str::to_owned).map_err(|why| Invalid::new(pointer, &why)),
    };
    if provider == Provider::External {
        // If the URL of the seller's external shop changes, discard the stored password, so that it is
        // never sent to a different shop. That password may contain spaces, so it is not validated like
        // an API key.
        if change.api_url.as_ref().is_some_and(|url| url.trim() != keys.url) {
            keys.secret_key.clear();
        }
        set(&mut keys.secret_key, change.secret_key.as_ref().map(AsRef::as_ref));
        set(&mut keys.kind, change.kind.as_deref());
    } else if let Some(text) = &change.secret_key {
        keys.secret_key = key("/secret_key", text.as_ref())?;
    }
    if let Some(text) = &change.client_key {
        keys.client_key = key("/client_key", text)?;
    }
    if let Some(text) = &change.webhook_secret {
        keys.set_webhook_secret(key("/webhook_secret", text.as_ref())?, now);
    }
    // The default, `card`, is stored as an empty string, as in earlier releases.
    set(
        &mut keys.methods,
        change.methods.as_deref().map(|it| if it.trim() == "card" { "" } else { it }),
    );
    set(&mut keys.url, change.api_url.as_deref());
    Ok(keys)
}

/// Returns the SMTP relay's settings with the fields of `change` applied. If the host changes, all old
/// settings except the sender's address are discarded first. An empty user name clears the old password.
fn changed_login(mut login: RelayLogin, change: &ConnectionChange) -> RelayLogin {
    // Discard the old login if the host changes, so that the old SMTP server's password is never sent to
    // a different server.
    if change.host.as_ref().is_some_and(|host| host.trim() != login.host) {
        login = RelayLogin { from: login.from, ..RelayLogin::default() };
    }
    set(&mut login.host, change.host.as_deref());
    set(&mut login.tls, change.tls.as_deref());
    set(&mut login.user, change.user.as_deref());
    set(&mut login.from, change.from.as_deref());
    set(&mut login.ca, change.ca.as_deref());
    if let Some(password) = &change.password {
        password.as_ref().clone_into(&mut login.password);
    } else if login.user.is_empty() {
        login.password.clear();
    }
    login.port = change.port.unwrap_or(login.port);
    set(&mut login.bulk_from, change.bulk_from.as_deref());
    set(&mut login.bulk_headers, change.bulk_headers.as_ref().map(|it| it.join("\n")).as_deref());
    login.notices_per_day = change.notices_per_day.unwrap_or(login.notices_per_day);
    login.dns_checked = change.dns_checked.unwrap_or(login.dns_checked);
    login
}

/// Overwrites `field` with the trimmed text of `change`, if there is one.
pub(super) fn set(field: &mut String, change: Option<&str>) {
    if let Some(text) = change {
        text.trim().clone_into(field);
    }
}
