//! Counts one request against the rate limits: an API call, or a click on Buy for a sold-out sale.

use std::net::IpAddr;

use firstcome_http::{PeerAddress, Priority};
use http::HeaderMap;

use crate::app::App;
use crate::caller::Caller;
use crate::limit::client::ClientAddress;
use crate::limit::kind::Budget;
use crate::limit::rate::{Checked, is_refunded, tighter};
use crate::openapi::spec::Spec;
use crate::problem::Problem;

/// What a request was counted against so far.
#[derive(Default)]
pub(super) struct RateLimits<'a> {
    /// The client's address, if rate limits apply to it.
    pub(super) address: Option<ClientAddress>,
    /// The limit that is closest to being reached.
    pub(super) tightest: Option<Checked<'a>>,
}

impl<'a> RateLimits<'a> {
    /// Counts the request against the rate limit of the client's address, and fails if that is
    /// exceeded. Public reads for a top-priority user's page count against that user instead.
    /// Exempt clients are not counted, and an address that all clients share is counted only on the
    /// routes that `limited_address` selects.
    pub(super) fn check_client(
        &mut self,
        app: &'a App,
        route: &Spec,
        (peer, headers): (Option<PeerAddress>, &HeaderMap),
        visit: Option<Priority>,
    ) -> Result<(), Problem> {
        self.address = peer.and_then(|it| app.options.limits.counted(it, headers, route.budget));
        let limited = self.address.and_then(|address| limited_address(route, address));
        self.enforce(limited.and_then(|ip| match (visit, route.budget) {
            (Some(Priority::First(user)), Budget::PublicRead) => app.limits.check_own_reads(user),
            _ => app.limits.check_address(route.budget, ip),
        }))
    }

    /// Counts the request against the rate limit of the caller's account or API key, and fails if
    /// that is exceeded. Call it after [`Self::check_client`]: clients that are exempt there are
    /// exempt here too.
    pub(super) fn check_caller(
        &mut self,
        app: &'a App,
        route: &Spec,
        caller: Option<Caller>,
    ) -> Result<(), Problem> {
        let caller = caller.filter(|_| self.address.is_some());
        self.enforce(caller.and_then(|caller| app.limits.check_account(route.budget, caller)))
    }

    /// Refunds the request to its address and account rate limits if it failed with `auth_busy`, or
    /// if it is an authentication request that met an overloaded or unavailable node.
    pub(super) fn refund(
        &mut self,
        app: &App,
        route: &Spec,
        caller: Option<Caller>,
        problem: &Problem,
    ) {
        if let Some(address) = self.address
            && is_refunded(route.budget, problem.code())
        {
            app.limits.refund(route.budget, limited_address(route, address), caller);
            self.tightest = None;
        }
    }

    /// Fails with `rate_limited` if `checked` is over its limit. Also remembers the result with the
    /// fewest requests left so far, for the response headers.
    fn enforce(&mut self, checked: Option<Checked<'a>>) -> Result<(), Problem> {
        let refusal = checked.as_ref().and_then(Checked::refusal);
        self.tightest = tighter(self.tightest.take(), checked);
        refusal.map_or(Ok(()), Err)
    }
}

/// Returns the IP address to rate-limit a request by. If all clients share that address because a
/// proxy hides theirs, returns `None` except on routes that check passwords or send mail. Limiting
/// the other routes would let a stranger lock out logged-in users and payment callbacks.
fn limited_address(route: &Spec, address: ClientAddress) -> Option<IpAddr> {
    let is_open_to_abuse = matches!(route.budget, Budget::Auth | Budget::SignIn)
        && !matches!(route.operation.name, "refresh_session" | "log_out");
    (!address.is_shared || is_open_to_abuse).then_some(address.ip)
}
