//! What the rules know about the shop's payment providers. From feature level 8 on.
//!
//! Providers may be set in each node's own file, so the leader reports whether buyers have one. A provider
//! is paused while the shop waits for its open payments, before it moves to another account there.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::facts::Review;
use super::row::Provider;
pub use super::ways_row::PaymentWays;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::OrderId;
use crate::kernel::value::Millis;
use crate::kernel::version::{Level, Versioned};
use crate::order::row::Order;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::view::{RowSource, View as _};

/// How long a pause lasts unless it is renewed, so that a move that was given up does not stop the shop.
pub const PAUSE_MS: i64 = 5 * 60_000;
/// The most orders that one [`ProviderPause`] gives a review.
pub const STRANDED_MAX: usize = 100;

/// The leader reports whether buyers can pay through a provider.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProvidersReport {
    /// Whether they can.
    pub has_provider: bool,
}

/// A step of `PATCH /v1/cluster/connections/{name}` with `new_account`: stops new payments at a provider.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProviderPause {
    /// The provider.
    pub provider: Provider,
    /// Orders whose open payments the shop no longer waits for. Each gets a review.
    pub stranded: Vec<OrderId>,
}

impl Versioned for ProvidersReport {}
impl Versioned for ProviderPause {}

/// Returns whether a provider takes no new payments at `now`.
pub fn is_paused(rows: &dyn RowSource, provider: Provider, now: Millis) -> bool {
    let ways = rows.get::<PaymentWays>(());
    ways.is_some_and(|it| {
        it.paused.iter().any(|(paused, until)| *paused == provider && now < *until)
    })
}

/// Ends the pause of a provider.
pub(crate) fn resume(draft: &mut Draft<'_>, provider: Provider) {
    let ways = draft.get::<PaymentWays>(());
    if let Some(ways) = ways.filter(|it| it.paused.iter().any(|it| it.0 == provider)) {
        let mut ways = Arc::unwrap_or_clone(ways);
        ways.paused.retain(|it| it.0 != provider);
        draft.put(ways);
    }
}

impl Rule for ProvidersReport {
    const SINCE: Level = Feature::TransferTime.level();

    fn needs(&self) -> Needs {
        Needs::Node
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let ways = Arc::unwrap_or_clone(draft.get::<PaymentWays>(()).unwrap_or_default());
        draft.put(PaymentWays { has_provider: self.has_provider, ..ways });
        Ok(Done::Accepted)
    }
}

impl Rule for ProviderPause {
    const SINCE: Level = Feature::AccountMoves.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ClusterAdmin)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        field::check().list("/stranded", &self.stranded, STRANDED_MAX).refuse()?;
        resume(draft, self.provider);
        let mut ways = Arc::unwrap_or_clone(draft.get::<PaymentWays>(()).unwrap_or_default());
        ways.paused.push((self.provider, draft.now().plus(PAUSE_MS)));
        draft.put(ways);
        for id in &self.stranded {
            if let Some(order) =
                draft.get::<Order>(*id).filter(|it| it.payment.extra.review.is_none())
            {
                let mut order = Arc::unwrap_or_clone(order);
                order.payment.extra.review = Some(Review::AccountMoved);
                draft.put(order);
            }
        }
        Ok(Done::Noted(self.provider.as_str().to_owned()))
    }
}
