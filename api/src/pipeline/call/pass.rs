//! The credentials that a buyer presents when ordering or joining a waitlist: a presale access code, and
//! the claim in their token that identifies the person across accounts.

use std::sync::Arc;

use firstcome_domain::access_code::AccessCode;
use firstcome_domain::kernel::identity::{Digest, Pass};
use firstcome_domain::{UserId, View as _};
use firstcome_secrets::access_code;
use firstcome_secrets::keys::LoadedKeyring;

use super::Call;
use crate::problem::{Code, Problem};

impl Call {
    /// Builds the caller's credentials for a sale, from a presale access code and the identity claim in
    /// their token. Fails if the caller has sent too many wrong codes.
    pub(crate) fn pass(&self, access_code: Option<&str>) -> Result<Pass, Problem> {
        self.pass_of(self.caller()?.id, access_code)
    }

    /// Builds a customer's credentials for a sale: the hashes of the presale access code and of the
    /// identity claim in the caller's token. If staff order on the customer's behalf, the token is not
    /// the customer's, so its claim is left out. Fails after too many wrong codes.
    pub(crate) fn pass_of(&self, customer: UserId, code: Option<&str>) -> Result<Pass, Problem> {
        let caller = self.caller()?;
        let claim = if caller.id == customer { caller.claim } else { None };
        if claim.is_none() && code.is_none() {
            return Ok(Pass::default());
        }
        let ring = self.ring()?;
        let keys = &ring.own.fairness;
        let access_code = code.and_then(|typed| access_code::hash(keys, typed));
        if let Some(hash) = access_code {
            self.limit_guesses(customer, hash)?;
        }
        let claim = claim.map(|claim| claim.digest(keys));
        Ok(Pass { access_code, claim })
    }

    /// Returns the cluster's keyring, or fails with `not_ready` if it is not loaded yet. The
    /// pipeline loads it before the handler of a write runs.
    pub(crate) fn ring(&self) -> Result<Arc<LoadedKeyring>, Problem> {
        self.app.keys.ring().ok_or_else(|| Problem::new(Code::NotReady))
    }

    /// Applies the rate limit on wrong access codes. It runs before the command is proposed, so that
    /// parallel guesses get no more tries than sequential ones. An unknown code is not rejected here,
    /// because it may not have been replicated to this node yet. That happens when the command is
    /// applied.
    fn limit_guesses(&self, customer: UserId, hash: Digest) -> Result<(), Problem> {
        let exists = self.app.node.read(|rows| rows.get::<AccessCode>(hash).is_some())?;
        let address = self.address.filter(|address| !address.is_shared).map(|address| address.ip);
        self.app.limits.check_access_code(customer, address, exists)
    }
}
