//! Rate limits: how many requests a client may send per period, by IP address and by account.
//!
//! Each limit uses the generic cell rate algorithm of the `governor` crate, and keeps its state in a
//! bounded map on this node alone. When the map is full, an old client is evicted, which resets that
//! client's limit. Clients that have sent more than others are kept longer. The response headers follow
//! draft-ietf-httpapi-ratelimit-headers.

use std::collections::{HashMap, VecDeque};
use std::net::IpAddr;
use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::UserId;
use firstcome_domain::throttle::Device;
use firstcome_domain::value::EmailIndex;
use firstcome_services::mail::MailOptions;
use governor::clock::{Clock as _, DefaultClock};
use governor::middleware::StateInformationMiddleware;
use governor::nanos::Nanos;
use governor::state::StateStore;
use governor::{Quota, RateLimiter};
use http::{HeaderMap, HeaderName, HeaderValue};
use ipnet::IpNet;
use parking_lot::Mutex;

use crate::caller::Caller;
use crate::limit::key::Client;
use crate::limit::kind::Budget;
use crate::problem::{Code, Problem};

const RATE_LIMIT: HeaderName = HeaderName::from_static("ratelimit");
const RATE_LIMIT_POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");

/// The maximum number of clients that one rate limiter tracks, which takes about 10 MB.
const CLIENTS_MAX: usize = 100_000;

/// The rate limits on pictures and on payment providers' callbacks, as a multiple of the limit on public
/// reads. A page has many pictures, and Stripe sends three callbacks per payment, at up to 25 payments a
/// second.
const PER_READ: u32 = 4;

/// The rate limit of an IPv6 /48, as a multiple of that of each /64 in it. It is a compromise: a /48 may
/// belong to a single customer of an internet provider, or be shared by 65 536 phones at a mobile
/// carrier.
const PER_NETWORK: u32 = 16;

/// The rate limit on renewing one session, as a multiple of the limit on logins. It is higher because
/// each open browser tab may renew the session.
const PER_LOGIN: u32 = 6;

/// The rate limit on mailed codes for each pair of IP address and e-mail address. Requesting a code and
/// submitting one are counted separately. This limit is higher than the domain crate's limit per e-mail
/// address. It is a tenth of the default overall limit per IP address.
const REPEATS: Rate = Rate::new(60, Duration::from_hours(1));

const TEN_SECONDS: Duration = Duration::from_secs(10);

/// When a rate limiter's map is full, the maximum number of heavy clients that are skipped in the search
/// for one to evict.
const SPARED_MAX: usize = 8;

/// A number of requests per period; a client may send them all at once after a pause.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Rate {
    /// The number of requests.
    pub requests: NonZeroU32,
    /// The period.
    pub per: Duration,
}

impl Rate {
    /// Creates a rate of `requests` per period. Zero requests is treated as one.
    pub const fn new(requests: u32, per: Duration) -> Self {
        let requests = match NonZeroU32::new(requests) {
            Some(requests) => requests,
            None => NonZeroU32::MIN,
        };
        Self { requests, per }
    }

    /// Returns a rate with `factor` times as many requests per period.
    const fn times(self, factor: u32) -> Self {
        Self::new(self.requests.get().saturating_mul(factor), self.per)
    }
}

/// The configured rate limits of a node. `None` disables a limit.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RateLimits {
    /// The rate limit per IP address on reading the catalogue and stock. Pictures and the callbacks of
    /// payment providers each have a limit of their own, four times as high.
    pub public_read_ip: Option<Rate>,
    /// The rate limit per IP address on placing orders.
    pub purchase_ip: Option<Rate>,
    /// The rate limit per account on placing orders.
    pub purchase_account: Option<Rate>,
    /// The rate limit per IP address on payments and their confirmations.
    pub payment_ip: Option<Rate>,
    /// The rate limit per account on payments and their confirmations.
    pub payment_account: Option<Rate>,
    /// The rate limit per account on customer requests that have no limit of their own.
    pub customer_account: Option<Rate>,
    /// The rate limit per account on staff requests.
    pub admin_account: Option<Rate>,
    /// The rate limit per IP address on sign-up, login and the requests that precede them. The limit on
    /// renewing one session is six times as high.
    pub auth_ip: Option<Rate>,
    /// The rate limit per e-mail address for sign-up, login and the requests that precede them.
    pub auth_account: Option<Rate>,
    /// The rate limit per IP address on requesting mails with a code or a link.
    pub verification_ip: Option<Rate>,
    /// The rate limit per IP address on requests for sign-in codes. Submitting wrong codes has a
    /// separate limit of the same size.
    pub sign_in_ip: Option<Rate>,
    /// The rate limit per IP address on wrong presale access codes.
    pub access_code_ip: Option<Rate>,
    /// The rate limit per account on wrong presale access codes. Also applies to clients on this
    /// machine.
    pub access_code_account: Option<Rate>,
    /// Whether clients on this machine are limited too.
    pub loopback: bool,
    /// Whether requests from this machine are rate-limited as remote ones if they seem to come through a
    /// proxy that hides client addresses.
    pub detect_proxies: bool,
    /// Proxies whose `X-Forwarded-For` header is trusted.
    pub trusted_proxies: Vec<IpNet>,
}

impl Default for RateLimits {
    fn default() -> Self {
        const SECOND: Duration = Duration::from_secs(1);
        Self {
            public_read_ip: Some(Rate::new(50, SECOND)),
            // A campus or a mobile carrier has hundreds of buyers at one address.
            purchase_ip: Some(Rate::new(1000, TEN_SECONDS)),
            purchase_account: Some(Rate::new(5, TEN_SECONDS)),
            // Payments get twice the rate limit of orders, because paying for one order takes two
            // requests.
            payment_ip: Some(Rate::new(2000, TEN_SECONDS)),
            payment_account: Some(Rate::new(10, TEN_SECONDS)),
            customer_account: Some(Rate::new(60, Duration::from_mins(1))),
            admin_account: Some(Rate::new(20, SECOND)),
            auth_ip: Some(Rate::new(10, Duration::from_mins(1))),
            auth_account: Some(Rate::new(5, Duration::from_mins(1))),
            verification_ip: Some(Rate::new(20, Duration::from_hours(1))),
            sign_in_ip: Some(Rate::new(600, Duration::from_hours(1))),
            access_code_ip: Some(Rate::new(60, Duration::from_mins(10))),
            access_code_account: Some(Rate::new(10, Duration::from_mins(10))),
            loopback: false,
            detect_proxies: true,
            trusted_proxies: Vec::new(),
        }
    }
}

impl RateLimits {
    /// Returns a warning if one network may request enough sign-in codes to use up the daily quota of a
    /// small mail relay (SMTP server).
    pub(crate) fn advice_on_relay(&self, mail: &MailOptions) -> Option<String> {
        let quota = mail.small_daily_quota()?;
        let per_day = |rate: Rate| {
            let periods = Duration::from_hours(24).as_millis() / rate.per.as_millis().max(1);
            u128::from(rate.requests.get()) * periods.max(1)
        };
        if self.sign_in_ip.is_some_and(|rate| per_day(rate) < quota.into()) {
            return None;
        }
        Some(format!(
            "limits.sign_in_ip lets one network ask for more than {quota} codes in a day. That could use \
             up your relay's quota, and then nobody can sign in. Lower it in each node's settings, for \
             example to \"{}/24h\", or use a larger relay (/manual/sell/mail).",
            (quota / 2).max(1)
        ))
    }
}

/// Checks whether a request that failed with the error `code` should not count against its rate limits.
/// This is true for `auth_busy`, and for authentication requests that met an overloaded or unavailable
/// node, because a few retries would use up the tight login limits.
///
/// It is also true if a request to send or submit a mailed code has invalid fields, or comes too soon or
/// too often. Such a request neither sends a mail nor makes a guess.
pub(crate) fn is_refunded(budget: Budget, code: Code) -> bool {
    let is_unavailable = matches!(code, Code::Overloaded | Code::NoQuorum | Code::NotReady);
    let is_about_code = matches!(budget, Budget::SignIn | Budget::CodeUse);
    let is_invalid = matches!(code, Code::ValidationFailed | Code::MalformedJson);
    code == Code::AuthBusy
        || (budget.is_auth() && is_unavailable)
        || (is_about_code && (is_invalid || is_repeated_code(code)))
}

/// Checks whether the error `code` means that a request for a mailed code was refused because of earlier
/// requests for the same e-mail address.
pub(crate) const fn is_repeated_code(code: Code) -> bool {
    matches!(code, Code::EmailCodeTooSoon | Code::EmailCodeTooMany)
}

/// The time at which each client's rate-limit bucket will be full again. Clients with a full bucket need
/// no entry.
#[derive(Clone, Debug)]
struct Buckets {
    kept: Arc<Mutex<BucketMap>>,
    clients_max: usize,
}

#[derive(Default, Debug)]
struct BucketMap {
    full_at: HashMap<Client, Nanos>,
    /// The clients that have a rate-limit bucket, oldest first.
    order: VecDeque<Client>,
}

impl BucketMap {
    /// Makes room in the map by evicting one client's rate-limit bucket, normally the oldest.
    ///
    /// Eviction resets a client's limit, and a flood of new addresses must not do that for a heavy
    /// client. So up to `SPARED_MAX` heavily used buckets are first moved to the back of the queue. A
    /// bucket counts as heavily used if it refills later than a new client's bucket, which refills at
    /// `full_at`.
    fn forget_one(&mut self, full_at: Nanos) {
        for _ in 0..SPARED_MAX {
            let oldest = self.order.front().and_then(|oldest| self.full_at.get(oldest));
            if oldest.is_none_or(|oldest| *oldest <= full_at) {
                break;
            }
            self.order.rotate_left(1);
        }
        if let Some(oldest) = self.order.pop_front() {
            self.full_at.remove(&oldest);
        }
    }
}

impl StateStore for Buckets {
    type Key = Client;

    fn measure_and_replace<T, F, E>(&self, client: &Client, measure: F) -> Result<T, E>
    where
        F: Fn(Option<Nanos>) -> Result<(T, Nanos), E>,
    {
        let mut kept = self.kept.lock();
        let (answer, full_at) = measure(kept.full_at.get(client).copied())?;
        if kept.full_at.insert(*client, full_at).is_none() {
            kept.order.push_back(*client);
            if kept.order.len() > self.clients_max {
                kept.forget_one(full_at);
            }
        }
        Ok(answer)
    }
}

/// A rate limit, with a separate bucket for each client.
pub(super) struct Limit {
    limiter: RateLimiter<Client, Buckets, DefaultClock, StateInformationMiddleware>,
    /// A shared handle to the limiter's buckets, kept because the limiter itself cannot undo the count
    /// of a request.
    buckets: Buckets,
    rate: Rate,
    name: &'static str,
    policy: HeaderValue,
    /// The wider limit that all addresses of an IPv6 /48 share, if there is one.
    of_network: Option<Box<Self>>,
}

impl Limit {
    fn new(name: &'static str, rate: Rate, clients_max: usize) -> Option<Self> {
        let quota = Quota::with_period(rate.per / rate.requests.get())?.allow_burst(rate.requests);
        let buckets = Buckets { kept: Arc::default(), clients_max };
        let limiter = RateLimiter::new(quota, buckets.clone(), DefaultClock::default());
        let seconds = rate.per.as_secs().max(1);
        let policy = format!("\"{name}\";q={};w={seconds}", rate.requests);
        let policy = HeaderValue::try_from(policy).ok()?;
        Some(Self { limiter, buckets, rate, name, policy, of_network: None })
    }

    /// Creates a rate limit per address, plus one that is `factor` times as high per IPv6 /48.
    /// Returns `None` if `rate` has a period of zero, or `name` is not valid in a header.
    pub(super) fn by_address(name: &'static str, rate: Rate, factor: u32) -> Option<Self> {
        let of_network = Self::new(name, rate.times(factor), CLIENTS_MAX).map(Box::new);
        Some(Self { of_network, ..Self::new(name, rate, CLIENTS_MAX)? })
    }

    /// Counts a request against the rate limit of its IP address and, if that allows it, against
    /// the limit of its IPv6 /48 network. If the network's limit refuses it, undoes the count
    /// against the address and returns that refusal. Otherwise returns the result for the address.
    pub(super) fn check_address(&self, address: IpAddr) -> Checked<'_> {
        let own = self.check(Client::at(address));
        let wider = self.of_network.as_ref().zip(Client::network_of(address));
        match wider.filter(|_| !own.is_over).map(|(limit, network)| limit.check(network)) {
            Some(refused) if refused.is_over => {
                self.refund(Client::at(address));
                refused
            }
            _ => own,
        }
    }

    /// Undoes the count of one request against the rate limits of an IP address and its IPv6 /48.
    fn refund_address(&self, address: IpAddr) {
        self.refund(Client::at(address));
        if let Some((limit, network)) = self.of_network.as_ref().zip(Client::network_of(address)) {
            limit.refund(network);
        }
    }

    /// Undoes the count of one request against this client's rate limit.
    pub(super) fn refund(&self, client: Client) {
        if let Some(full_at) = self.buckets.kept.lock().full_at.get_mut(&client) {
            *full_at = full_at.saturating_sub((self.rate.per / self.rate.requests.get()).into());
        }
    }

    /// Counts a request against a client's rate limit. The result says whether the limit is
    /// exceeded, how many requests are left and how long to wait.
    pub(super) fn check(&self, client: Client) -> Checked<'_> {
        match self.limiter.check_key(&client) {
            Ok(state) => {
                let left = state.remaining_burst_capacity();
                // Compute when the token bucket is full again: it regains one request every
                // `per / requests`.
                let missing = self.rate.requests.get().saturating_sub(left);
                let full_in = self.rate.per / self.rate.requests.get() * missing;
                Checked { limit: self, left, wait: full_in, is_over: false }
            }
            Err(early) => {
                let wait = early.wait_time_from(DefaultClock::default().now());
                Checked { limit: self, left: 0, wait, is_over: true }
            }
        }
    }
}

/// The result of checking a request against a limit.
pub(crate) struct Checked<'a> {
    limit: &'a Limit,
    left: u32,
    /// Time until the bucket is full or, if this request was refused, until the next is allowed.
    wait: Duration,
    is_over: bool,
}

impl Checked<'_> {
    fn seconds(&self) -> u32 {
        let whole = u32::try_from(self.wait.as_secs()).unwrap_or(u32::MAX);
        whole.saturating_add(u32::from(self.wait.subsec_nanos() > 0))
    }

    /// Checks whether the client still had its whole allowance before this request, so that this is
    /// its only recent one.
    pub(super) const fn is_first(&self) -> bool {
        !self.is_over && self.left + 1 == self.limit.rate.requests.get()
    }

    /// Returns whether the request exceeded the limit.
    pub(crate) const fn is_over(&self) -> bool {
        self.is_over
    }

    /// Returns the `rate_limited` error if the request is over the limit.
    pub(crate) fn refusal(&self) -> Option<Problem> {
        let problem = || Problem::new(Code::RateLimited).retry_after(self.seconds().max(1));
        self.is_over.then(problem)
    }

    /// Adds the `RateLimit` and `RateLimit-Policy` header fields.
    pub(crate) fn show(&self, headers: &mut HeaderMap) {
        headers.insert(RATE_LIMIT_POLICY, self.limit.policy.clone());
        let state = format!("\"{}\";r={};t={}", self.limit.name, self.left, self.seconds());
        if let Ok(state) = HeaderValue::try_from(state) {
            headers.insert(RATE_LIMIT, state);
        }
    }
}

/// All rate limiters of a node.
pub(crate) struct Limits {
    public_read_ip: Option<Limit>,
    image_ip: Option<Limit>,
    callback_ip: Option<Limit>,
    purchase_ip: Option<Limit>,
    purchase_account: Option<Limit>,
    payment_ip: Option<Limit>,
    payment_account: Option<Limit>,
    /// The purchase and payment limits for requests without a valid token.
    purchase_stranger: Option<Limit>,
    payment_stranger: Option<Limit>,
    customer_account: Option<Limit>,
    admin_account: Option<Limit>,
    auth_ip: Option<Limit>,
    auth_account: Option<Limit>,
    verification_ip: Option<Limit>,
    sign_in_ip: Option<Limit>,
    code_use_ip: Option<Limit>,
    code_repeats: Option<Limit>,
    session: Option<Limit>,
    invalid_token_ip: Option<Limit>,
    pub(super) access_code_ip: Option<Limit>,
    pub(super) access_code_account: Option<Limit>,
}

impl Limits {
    pub(crate) fn new(limits: &RateLimits) -> Self {
        let limit = |name, rate: Option<Rate>| Limit::new(name, rate?, CLIENTS_MAX);
        // Only routes for anonymous callers get an additional limit per IPv6 /48. Signed-in buyers are
        // limited per account instead.
        let anonymous = |name, rate: Option<Rate>| Limit::by_address(name, rate?, PER_NETWORK);
        let wider = |rate: Rate| rate.times(PER_READ);
        Self {
            public_read_ip: anonymous("public-read-ip", limits.public_read_ip),
            image_ip: anonymous("image-ip", limits.public_read_ip.map(wider)),
            callback_ip: limit("callback-ip", limits.public_read_ip.map(wider)),
            purchase_ip: limit("purchase-ip", limits.purchase_ip),
            purchase_account: limit("purchase-account", limits.purchase_account),
            payment_ip: limit("payment-ip", limits.payment_ip),
            payment_account: limit("payment-account", limits.payment_account),
            purchase_stranger: limit("purchase-ip", limits.purchase_ip),
            payment_stranger: limit("payment-ip", limits.payment_ip),
            customer_account: limit("customer-account", limits.customer_account),
            admin_account: limit("admin-account", limits.admin_account),
            auth_ip: anonymous("auth-ip", limits.auth_ip),
            auth_account: limit("auth-account", limits.auth_account),
            verification_ip: anonymous("verification-ip", limits.verification_ip),
            sign_in_ip: anonymous("sign-in-ip", limits.sign_in_ip),
            code_use_ip: anonymous("sign-in-ip", limits.sign_in_ip),
            code_repeats: limit("sign-in-repeats", limits.sign_in_ip.and(Some(REPEATS))),
            session: limit("session", limits.auth_ip.map(|rate| rate.times(PER_LOGIN))),
            invalid_token_ip: anonymous("auth-ip", limits.auth_ip),
            access_code_ip: limit("access-code-ip", limits.access_code_ip),
            access_code_account: limit("access-code-account", limits.access_code_account),
        }
    }

    /// Counts a request against the per-address rate limit for `budget`. Returns `None` if there is
    /// no such limit.
    pub(crate) fn check_address(&self, budget: Budget, address: IpAddr) -> Option<Checked<'_>> {
        Some(self.of_address(budget)?.check_address(address))
    }

    /// Counts a purchase or payment without a valid token against a per-IP rate limit, which is separate
    /// from that of signed-in buyers at the same address. Returns `None` if there is no such limit.
    pub(crate) fn check_stranger(&self, budget: Budget, address: IpAddr) -> Option<Checked<'_>> {
        let limit = if budget == Budget::Purchase {
            &self.purchase_stranger
        } else {
            &self.payment_stranger
        };
        Some(limit.as_ref()?.check_address(address))
    }

    /// Counts a signed-in user's public read or picture request in a per-user bucket, which has the same
    /// rate as the per-IP limit. Other visitors on the same network thus cannot use up the user's
    /// allowance. Returns `None` if that limit is disabled.
    pub(crate) fn check_own_reads(&self, budget: Budget, user: UserId) -> Option<Checked<'_>> {
        Some(self.of_address(budget)?.check(Client::Account(user)))
    }

    /// Counts a session renewal or logout against that session's rate limit. Returns `None` if the
    /// limit is disabled.
    pub(crate) fn check_session(&self, session: Client) -> Option<Checked<'_>> {
        Some(self.session.as_ref()?.check(session))
    }

    /// Counts a session renewal or logout without a valid token against a per-IP rate limit, which is
    /// separate from the one for logins. Returns `None` if the limit is disabled.
    pub(crate) fn check_invalid_token(&self, address: IpAddr) -> Option<Checked<'_>> {
        Some(self.invalid_token_ip.as_ref()?.check_address(address))
    }

    /// Counts a request to send or submit a mailed code against the rate limit for this pair of IP
    /// address and e-mail address. If that limit is exceeded, takes the request back out of the IP
    /// address's overall count, so that one broken script does not lock out others at the same IP
    /// address. Returns `None` if the limit is disabled.
    pub(crate) fn check_repeat(
        &self,
        budget: Budget,
        email: (EmailIndex, Device),
        address: IpAddr,
    ) -> Option<Checked<'_>> {
        let checked = self.code_repeats.as_ref()?.check(Client::repeat(budget, email, address));
        if checked.is_over {
            self.refund(budget, Some(address), None);
        }
        Some(checked)
    }

    fn of_address(&self, budget: Budget) -> Option<&Limit> {
        let limit = match budget {
            Budget::PublicRead => &self.public_read_ip,
            Budget::Callback => &self.callback_ip,
            Budget::Image => &self.image_ip,
            Budget::Purchase => &self.purchase_ip,
            Budget::Payment => &self.payment_ip,
            Budget::Auth => &self.auth_ip,
            Budget::SignIn => &self.sign_in_ip,
            Budget::CodeUse => &self.code_use_ip,
            Budget::Unbounded
            | Budget::Session
            | Budget::ClusterStatus
            | Budget::StateHash
            | Budget::Customer
            | Budget::Admin
            | Budget::Import
            | Budget::Reserved => &None,
        };
        limit.as_ref()
    }

    /// Counts a request against the rate limit of its account or API key. Returns `None` if
    /// `budget` has no such limit.
    pub(crate) fn check_account(&self, budget: Budget, caller: Caller) -> Option<Checked<'_>> {
        Some(self.of_account(budget)?.check(Client::of(caller)))
    }

    fn of_account(&self, budget: Budget) -> Option<&Limit> {
        let limit = match budget {
            Budget::Purchase => &self.purchase_account,
            Budget::Payment => &self.payment_account,
            Budget::Customer => &self.customer_account,
            Budget::Admin | Budget::Import | Budget::ClusterStatus | Budget::StateHash => {
                &self.admin_account
            }
            Budget::Auth => &self.auth_account,
            Budget::Unbounded
            | Budget::PublicRead
            | Budget::Image
            | Budget::Callback
            | Budget::SignIn
            | Budget::CodeUse
            | Budget::Session
            | Budget::Reserved => &None,
        };
        limit.as_ref()
    }

    /// Undoes the count of one request against the per-address and per-account rate limits, as made by
    /// [`Self::check_address`] and [`Self::check_account`].
    pub(crate) fn refund(&self, budget: Budget, address: Option<IpAddr>, caller: Option<Caller>) {
        if let (Some(limit), Some(address)) = (self.of_address(budget), address) {
            limit.refund_address(address);
        }
        if let (Some(limit), Some(caller)) = (self.of_account(budget), caller) {
            limit.refund(Client::of(caller));
        }
    }

    /// Undoes the count of one request against a session's rate limit, as made by
    /// [`Self::check_session`].
    pub(crate) fn refund_session(&self, session: Client) {
        if let Some(limit) = &self.session {
            limit.refund(session);
        }
    }

    /// Undoes the count of one request against an IP address's limit on mails, as made by
    /// [`Self::check_mail`].
    pub(crate) fn refund_mail(&self, address: IpAddr) {
        if let Some(limit) = &self.verification_ip {
            limit.refund_address(address);
        }
    }

    /// Undoes the count of one request against an e-mail address's rate limit, as made by
    /// [`Self::check_email`].
    pub(crate) fn refund_email(&self, email: EmailIndex, device: Device) {
        if let Some(limit) = &self.auth_account {
            limit.refund(Client::email(email, device));
        }
    }

    /// Counts an anonymous request against the rate limit of the e-mail address in it. Devices that have
    /// signed in with that address before have a separate bucket, so strangers cannot use up the owner's
    /// limit. Returns `None` if the limit is disabled.
    pub(crate) fn check_email(&self, email: EmailIndex, device: Device) -> Option<Checked<'_>> {
        Some(self.auth_account.as_ref()?.check(Client::email(email, device)))
    }

    /// Counts a request for a mail with a code or link against the rate limit of the client's IP
    /// address. Returns `None` if the limit is disabled.
    pub(crate) fn check_mail(&self, address: IpAddr) -> Option<Checked<'_>> {
        Some(self.verification_ip.as_ref()?.check_address(address))
    }
}

/// Returns whichever rate-limit result has fewer requests left, or the only one that is given.
pub(crate) fn tighter<'a>(
    one: Option<Checked<'a>>,
    other: Option<Checked<'a>>,
) -> Option<Checked<'a>> {
    match (one, other) {
        (Some(one), Some(other)) => Some(if other.left < one.left { other } else { one }),
        (one, other) => one.or(other),
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv6Addr;

    use firstcome_domain::ApiKeyId;

    use firstcome_domain::Role;
    use firstcome_domain::command::Scopes;

    use super::*;
    use crate::caller::KeyGrant;

    const HOUR: Duration = Duration::from_hours(1);

    fn limits(rate: Rate) -> Limits {
        Limits::new(&RateLimits {
            public_read_ip: Some(rate),
            purchase_ip: Some(Rate::new(100, HOUR)),
            purchase_account: Some(rate),
            ..RateLimits::default()
        })
    }

    fn customer(id: u128) -> Caller {
        Caller::new(UserId::new(id), Role::Customer)
    }

    fn address(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    #[test]
    fn a_client_gets_its_burst_and_then_a_refusal_that_says_when_to_come_back() {
        let limits = limits(Rate::new(3, HOUR));
        let buy = |id| limits.check_account(Budget::Purchase, customer(id));
        for left in [2, 1, 0] {
            let checked = buy(1).unwrap();
            assert!(checked.refusal().is_none());
            assert_eq!(checked.left, left);
        }
        let checked = buy(1).unwrap();
        let mut headers = HeaderMap::new();
        checked.show(&mut headers);
        assert_eq!(headers[RATE_LIMIT_POLICY], "\"purchase-account\";q=3;w=3600");
        assert!(headers[RATE_LIMIT].to_str().unwrap().starts_with("\"purchase-account\";r=0;t=1"));
        let refused = checked.refusal().unwrap();
        assert_eq!(refused.code(), Code::RateLimited);
        let wait = refused.retry_after_seconds().unwrap();
        assert!((1100..=1200).contains(&wait), "a third of the hour: {wait}");
        assert!(!buy(2).unwrap().is_over, "another account has a bucket of its own");
        let other = limits.check_account(Budget::Customer, customer(1)).unwrap();
        assert!(!other.is_over, "and so has another class");
    }

    #[test]
    fn an_api_key_is_rate_limited_separately_from_its_owner() {
        let limits = limits(Rate::new(1, HOUR));
        let key = |id| {
            let id = ApiKeyId::new(id);
            let scopes = Scopes::default();
            Caller { key: Some(KeyGrant { id, scopes }), ..customer(1) }
        };
        let is_over = |caller| limits.check_account(Budget::Purchase, caller).unwrap().is_over;
        assert!(!is_over(customer(1)) && !is_over(key(1)) && !is_over(key(2)));
        assert!(is_over(customer(1)) && is_over(key(1)) && is_over(key(2)));
    }

    #[test]
    fn ipv6_clients_are_rate_limited_by_their_64_bit_prefix() {
        let limits = limits(Rate::new(1, HOUR));
        let read = |text| !limits.check_address(Budget::PublicRead, address(text)).unwrap().is_over;
        assert!(read("2001:db8:1:2::1"));
        assert!(!read("2001:db8:1:2:ffff::9"));
        assert!(read("2001:db8:1:3::1"));
        assert!(read("203.0.113.7"));
        assert!(!read("::ffff:203.0.113.7"), "the same client over a dual-stack socket");
    }

    /// A stranger with many addresses costs a bounded amount of memory.
    #[test]
    fn a_full_rate_limiter_evicts_its_oldest_client() {
        let limit = Limit::new("test", Rate::new(1, HOUR), 10).unwrap();
        for id in 0..100 {
            assert!(!limit.check(Client::Account(UserId::new(id))).is_over);
        }
        assert!(limit.check(Client::Account(UserId::new(99))).is_over);
        assert!(!limit.check(Client::Account(UserId::new(5))).is_over);
        let kept = limit.limiter.into_state_store();
        assert_eq!(kept.kept.lock().full_at.len(), 10);
    }

    /// Story: a client that was over its limit only had to wait until others had come.
    #[test]
    fn a_full_rate_limiter_keeps_a_client_that_is_over_its_limit_and_evicts_others() {
        let limit = Limit::new("test", Rate::new(3, HOUR), 10).unwrap();
        let is_over = |id| limit.check(Client::Account(UserId::new(id))).is_over;
        assert!((0..4).map(|_| is_over(0)).eq([false, false, false, true]));
        for id in 1..100 {
            assert!(!is_over(id));
        }
        assert!(is_over(0));
        // If all clients have sent equally much, one of them is still evicted.
        for id in 200..220 {
            assert!((0..3).all(|_| !is_over(id)));
        }
        let buckets = limit.limiter.into_state_store();
        let kept = buckets.kept.lock();
        assert_eq!((kept.full_at.len(), kept.order.len()), (10, 10));
    }

    /// Regression test: one ISP customer had 65 536 addresses, each allowed twenty mails an hour.
    #[test]
    fn ipv6_clients_in_one_48_bit_prefix_share_a_mail_limit_16_times_that_of_one_client() {
        let limits = Limits::new(&RateLimits::default());
        let is_allowed = |network, number| {
            let address = Ipv6Addr::new(0x2001, 0xdb8, network, number, 0, 0, 0, 1);
            limits.check_mail(address.into()).unwrap().refusal().is_none()
        };
        assert_eq!((0..1000).filter(|number| is_allowed(1, *number)).count(), 16 * 20);
        assert!(is_allowed(2, 0));
    }
}
