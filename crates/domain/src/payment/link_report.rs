//! The commands that report the state of a payment link in the seller's external shop. The [`compare`]
//! module applies such a report to the order. At feature level 4, [`level4_links`] does so instead.

use super::command::{LinkAttemptReport, LinkReport};
use super::link::{ExternalOrderState, LinkAttempt, LinkCall, LinkState};
use super::state::PROVIDER_REF_CHARS_MAX;
use super::{compare, level4_links};
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::value::{SEALED_BYTES_MAX, Sealed};
use crate::kernel::version::Level;
use crate::order::lifecycle::{done, load};
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};

impl Rule for LinkReport {
    const SINCE: Level = Feature::OtherShop.level();

    fn since(&self) -> Level {
        let is_new = self.call == LinkCall::Release || self.seen.state == LinkState::OnHold;
        Self::SINCE.max(Feature::ComparedStates.level_if(is_new))
    }

    fn needs(&self) -> Needs {
        Needs::Node
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.order)]
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.url.as_ref()
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        self.apply(draft, None)
    }
}

impl Rule for LinkAttemptReport {
    const SINCE: Level = Feature::PaymentGrace.level();

    fn needs(&self) -> Needs {
        self.report.needs()
    }

    fn touches(&self) -> Vec<Touch> {
        self.report.touches()
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.report.sealed()
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        self.report.apply(draft, Some(self.attempt))
    }
}

impl LinkReport {
    fn apply(&self, draft: &mut Draft<'_>, attempt: Option<LinkAttempt>) -> Result<Done, Refusal> {
        let ExternalOrderState { reference, number, shop, .. } = &self.seen;
        let fits = |text: &String| text.chars().count() <= PROVIDER_REF_CHARS_MAX;
        let has_room = self.url.as_ref().is_none_or(|it| it.0.len() <= SEALED_BYTES_MAX);
        field::require(
            fits(reference) && number.iter().chain(shop).all(fits) && has_room,
            "/seen",
            "too_long",
        )?;
        let order = load(draft, self.order)?;
        let external = order.payment.extra.external.clone();
        let external = external.ok_or_else(|| field::invalid("/order", "invalid"))?;
        if draft.has(Feature::ComparedStates) {
            return compare::apply(draft, order, self, attempt).map(done);
        }
        level4_links::apply(draft, order, external, self)
    }
}
