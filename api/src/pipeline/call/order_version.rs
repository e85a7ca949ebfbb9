//! Enforces the `If-Match` header on requests that change an order.

use firstcome_domain::Command;
use http::header::IF_MATCH;

use super::Call;
use crate::problem::Problem;

impl Call {
    /// Checks whether the request changes an order and has an `If-Match` other than `*`.
    pub(super) fn names_order_version(&self) -> bool {
        self.headers.get(IF_MATCH).is_some_and(|it| it != "*") && self.route.changes_an_order()
    }

    /// Makes the command conditional on the order version in `If-Match`, which is checked when the
    /// command is applied. Does nothing without that header, and fails unless it holds exactly one tag.
    pub(super) fn require_order_version(&self, command: &mut Command) -> Result<(), Problem> {
        if let Some(seen) = self.if_match_sent()? {
            command.if_version = Some(seen);
        }
        Ok(())
    }
}
