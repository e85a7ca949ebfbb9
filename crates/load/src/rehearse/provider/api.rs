//! What the stand-ins of all providers have in common.

use firstcome_api_types::payment::{CheckoutBody, Confirmation};
use serde_json::Value;

use crate::connection::Post;

/// The API and the books of one provider.
pub(super) trait Api {
    /// Method and path of each endpoint, with `{id}` for a name.
    fn endpoints(&self) -> &'static [&'static str];
    /// The `Authorization` that each call must have.
    fn authorization(&self) -> String;
    /// The provider's way to say so.
    fn refuse(&self, refusal: Refusal) -> Reply;
    /// Carries out a call. It is not called again for the same idempotency key.
    fn execute(&mut self, call: &Call<'_>) -> Reply;
    /// The buyer agrees to a `payment` of our API at the provider; returns its confirmation.
    fn authorize(
        &mut self,
        order: &str,
        amount: i64,
        checkout: &CheckoutBody,
    ) -> Result<Confirmation, String>;
    /// The webhooks that are due since the last time.
    fn take_webhooks(&mut self) -> Vec<Post>;
    /// All money that was taken.
    fn charges(&self) -> Vec<Charge>;
    /// The orders whose payment was refused.
    fn declined(&self) -> Vec<String>;
}

/// Money that was taken from a buyer, in minor units.
#[derive(Clone)]
pub(crate) struct Charge {
    /// The order that the buyer meant to pay for, whatever the node told the provider.
    pub order: String,
    pub amount: i64,
    pub refunded: i64,
}

pub(super) struct Call<'a> {
    pub(super) endpoint: &'static str,
    /// The `{id}` of the path; empty if it has none.
    pub(super) id: &'a str,
    pub(super) query: &'a str,
    pub(super) body: &'a [u8],
}

#[derive(Clone)]
pub(super) struct Reply {
    pub(super) status: u16,
    pub(super) body: Value,
    /// What was wrong, if no correct client makes such a call.
    pub(super) invalid: Option<String>,
}

impl Reply {
    pub(super) const fn new(status: u16, body: Value) -> Self {
        Self { status, body, invalid: None }
    }

    pub(super) fn invalid(self, wrong: &str) -> Self {
        Self { invalid: Some(wrong.to_owned()), ..self }
    }
}

/// Why a call is not carried out.
#[derive(Clone, Copy)]
pub(super) enum Refusal {
    WrongKey,
    NoSuchEndpoint,
    RateLimited,
    /// The first call with this idempotency key is still in flight.
    KeyInUse,
    /// The idempotency key belongs to another request.
    KeyReused,
}

/// The endpoint of `METHOD /path`, and its `{id}`.
pub(super) fn route<'t>(
    endpoints: &[&'static str],
    target: &'t str,
) -> Option<(&'static str, &'t str)> {
    endpoints.iter().find_map(|endpoint| {
        let Some((before, after)) = endpoint.split_once("{id}") else {
            return (*endpoint == target).then_some((*endpoint, ""));
        };
        let id = target.strip_prefix(before)?.strip_suffix(after)?;
        (!id.is_empty() && !id.contains('/')).then_some((*endpoint, id))
    })
}
