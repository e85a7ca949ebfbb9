//! The rate limits that only a handler can apply, because they depend on the request's body.

use firstcome_domain::SessionId;
use firstcome_domain::throttle::Device;
use firstcome_domain::value::EmailIndex;

use super::Call;
use crate::limit::key::{Client, network};
use crate::limit::rate::{is_refunded, is_repeated_code};
use crate::problem::Problem;

impl Call {
    /// Counts the request against the rate limit of the e-mail address that it names, and fails if
    /// that is exceeded.
    pub(crate) fn limit_email(&self, email: EmailIndex, device: Device) -> Result<(), Problem> {
        let checked = self.address.and_then(|_| self.app.limits.check_email(email, device));
        checked.and_then(|checked| checked.refusal()).map_or(Ok(()), Err)
    }

    /// Counts a requested mail against the rate limit of the client's IP address, and fails if that
    /// is exceeded.
    pub(crate) fn limit_mail(&self) -> Result<(), Problem> {
        let checked = self.address.and_then(|client| self.app.limits.check_mail(client.ip));
        checked.and_then(|checked| checked.refusal()).map_or(Ok(()), Err)
    }

    /// Counts a session renewal or logout against that session's rate limit and, unless the limit is
    /// exceeded, runs `work`. The count is undone if `work` fails because the node is unavailable.
    pub(crate) async fn limit_session<T>(
        &self,
        id: SessionId,
        is_logout: bool,
        work: impl Future<Output = Result<T, Problem>>,
    ) -> Result<T, Problem> {
        let session = Client::Session(id, is_logout);
        let checked = self.address.and_then(|_| self.app.limits.check_session(session));
        checked.and_then(|checked| checked.refusal()).map_or(Ok(()), Err)?;
        work.await.inspect_err(|problem| {
            if is_refunded(self.route.budget, problem.code()) {
                self.app.limits.refund_session(session);
            }
        })
    }

    /// Counts a session renewal or logout without a valid token against the rate limit of the client's
    /// IP address. Returns a `rate_limited` error if the limit is exceeded, and otherwise the error
    /// passed as `invalid`.
    pub(crate) fn limit_invalid_token(&self, invalid: Problem) -> Problem {
        let own = self.address.filter(|client| !client.is_shared);
        let checked = own.and_then(|client| self.app.limits.check_invalid_token(client.ip));
        checked.and_then(|checked| checked.refusal()).unwrap_or(invalid)
    }

    /// Counts a request to send or submit a mailed code, and fails if this client has made too many such
    /// requests for this e-mail address.
    pub(crate) fn limit_repeats(&self, email: EmailIndex, device: Device) -> Result<(), Problem> {
        let limits = &self.app.limits;
        let budget = self.route.budget;
        let checked =
            self.address.and_then(|client| limits.check_repeat(budget, (email, device), client.ip));
        checked.and_then(|checked| checked.refusal()).map_or(Ok(()), Err)
    }

    /// Undoes the count of this request against the rate limit of the client's IP address.
    pub(crate) fn refund_address(&self) {
        self.app.limits.refund(self.route.budget, self.address.map(|client| client.ip), None);
    }

    /// Undoes the count made by [`Self::limit_mail`] if no mail was sent, because the request was
    /// refused as coming too soon or too often for that e-mail address.
    pub(crate) fn refund_unsent_mail(&self, problem: &Problem) {
        if let Some(client) = self.address
            && is_repeated_code(problem.code())
        {
            self.app.limits.refund_mail(client.ip);
        }
    }

    /// Updates the count of sign-in codes that were requested from the client's network but not used.
    /// `change` is 1 when a code is mailed, and -1 when one is used.
    pub(crate) fn count_unused_codes(&self, change: i32) {
        if let Some(client) = self.address {
            self.app.unused_codes.count(&self.app.node, network(client.ip), change);
        }
    }
}
