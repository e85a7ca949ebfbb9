//! Makes one call to the seller's external shop, such as WooCommerce.

use firstcome_domain::View as _;
use firstcome_domain::command::LinkReport;
use firstcome_domain::order::Order;
use firstcome_domain::payment::link::{
    External, ExternalOrderState, LinkAttempt, LinkCall, LinkState, PaymentLink, Phase,
};
use firstcome_domain::payment::{grace, mismatch};
use firstcome_domain::settings::row::SettingsExtra;

use super::call::{NOT_READY, Next, ProviderCall};
use crate::outbound::WebUrl;
use crate::payment::external::OtherShop;
use crate::payment::external::driver::{Answer, LinkRequest, report};
use crate::payment::gateway::CallError;
use crate::payment::incidents::{REFUSAL, TOTAL, WAIT};

/// The longest interval between polls of a payment link that has been paid. The interval doubles until
/// it reaches this.
const POLL_MAX_MS: i64 = 6 * 3_600_000;
/// Admins get an alarm if a buyer has waited this long for their first link to pay in the external shop.
const LONG_WAIT_MS: i64 = 3 * 60_000;
const NUMBER_CHARS_MAX: usize = 64;
const URL_BYTES_MAX: usize = 2_000;

impl ProviderCall<'_> {
    /// Creates, reads or changes the external shop's order for the payment link `number`, as `call`
    /// says, and returns the report to propose. A poll that finds no change schedules the next poll
    /// instead. A call that may change the external order is first recorded in the log. If that
    /// fails, or this node no longer leads, nothing is sent and the result is `Next::Nothing`.
    pub(super) async fn link(&self, number: u32, call: LinkCall) -> Result<Next, CallError> {
        let shop = self
            .other_shop
            .as_deref()
            .ok_or_else(|| self.gateway.clone().err().unwrap_or(NOT_READY))?;
        let external = self.order.payment.extra.external.as_ref().ok_or(NOT_READY)?;
        let link = external.link(number).ok_or(NOT_READY)?;
        let origin =
            external.origin.and_then(|id| self.node.read(|rows| rows.get::<Order>(id)).ok()?);
        let (key, buyer) = if call == LinkCall::Open {
            self.note_long_wait(shop, external);
            self.buyer().ok_or(NOT_READY).map(|(key, buyer)| (Some(key), buyer))?
        } else {
            Default::default()
        };
        let settings = self.node.read(|rows| rows.get::<SettingsExtra>(())).ok().flatten();
        let transfer_ms = settings.and_then(|it| it.transfer_ms(self.node.level()));
        let stays_open = |it: &LinkAttempt| grace::stays_open(&self.order, number, *it);
        let request = LinkRequest {
            permit: &self.permit,
            call,
            order: origin.as_deref().unwrap_or(&self.order),
            number,
            link,
            is_first_request: call == LinkCall::Open
                && number == 1
                && self.effect.attempts == 0
                && self.wanted.begun_at.is_none()
                && self.order.ticket.now >= shop.connected_at,
            stays_open_for_transfer: mismatch::stays_open_for_transfer(
                &self.order,
                number,
                transfer_ms,
            ),
            stays_open_for: [LinkAttempt::UnderWay, LinkAttempt::Authorized]
                .into_iter()
                .filter(stays_open)
                .collect(),
            buyer,
        };
        let answer = if matches!(call, LinkCall::Read(_) | LinkCall::LastRead | LinkCall::Poll) {
            let response = shop.ask(&request).await?;
            // A separate poller lists the external shop's changed orders. Discard this response if that
            // poller recorded a newer state of the order while the request was in flight.
            if self.has_same_report(number, link) { Some(response) } else { None }
        } else {
            self.begun(Box::pin(shop.ask(&request))).await?
        };
        let Some(Answer { mut seen, url, attempt }) = answer else { return Ok(Next::Nothing) };
        if call == LinkCall::Poll && self.is_known((number, link), &seen, attempt) {
            let doublings =
                if link.phase == Phase::Paid { self.effect.attempts.min(12) } else { 0 };
            let wait_ms = (shop.poll_ms() << doublings).min(POLL_MAX_MS);
            self.repeat_after(wait_ms, seen.state.as_str()).await;
            return Ok(Next::Nothing);
        }
        seen.number = seen
            .number
            .map(|it| it.chars().filter(|c| !c.is_control()).take(NUMBER_CHARS_MAX).collect());
        seen.shop = url
            .as_deref()
            .filter(|it| it.len() <= URL_BYTES_MAX)
            .and_then(WebUrl::parse)
            .map(|it| it.host().chars().take(NUMBER_CHARS_MAX).collect());
        // Store the link's URL only if its host name could be parsed.
        let url = match (key, url) {
            (Some(key), Some(url)) if seen.shop.is_some() => {
                let sealed = key.seal_client_secret(self.order.payment_id(), &url);
                Some(sealed.map_err(|_| NOT_READY)?)
            }
            _ => None,
        };
        if call == LinkCall::Open && seen.state == LinkState::Open {
            self.note_unusable_link(shop, &seen, url.is_some());
        }
        let link_report = LinkReport { order: self.order.id, link: number, call, seen, url };
        Ok(Next::Propose(report(link_report, attempt).into()))
    }

    /// Records an incident if the buyer has waited too long for their first link to pay in the external
    /// shop.
    fn note_long_wait(&self, shop: &OtherShop, external: &External) {
        let asked_at = if external.links.len() == 1 { external.asked_at } else { None };
        if asked_at.is_some_and(|at| at.plus(LONG_WAIT_MS) < self.node.log_time()) {
            shop.own_notes().failed(WAIT, "over_3_minutes");
        }
    }

    /// Records an incident if a new payment link cannot be offered to the buyer: either it has no URL,
    /// or its total in the external shop differs too much from our order's total. Different tax rates in
    /// the two shops cause such a difference.
    fn note_unusable_link(&self, shop: &OtherShop, seen: &ExternalOrderState, has_url: bool) {
        if !mismatch::fits(&self.order, seen.total) {
            let theirs =
                seen.total.map_or_else(|| "another_currency".to_owned(), |it| it.to_string());
            let there = seen.number.as_deref().unwrap_or(&seen.reference);
            let code = format!("{theirs}_instead_of_{}_in_order_{there}", self.order.total);
            shop.own_notes().failed(TOTAL, &code);
        } else if !has_url {
            shop.own_notes().failed(REFUSAL, "no_url");
        }
    }

    /// Returns whether our record of the external shop's order (payment link `number`) still has the
    /// state that it had when this call began. `before` is the record from that time.
    fn has_same_report(&self, number: u32, before: &PaymentLink) -> bool {
        let order = self.node.read(|rows| rows.get::<Order>(self.order.id)).ok().flatten();
        let external = order.as_ref().and_then(|it| it.payment.extra.external.as_ref());
        external.and_then(|it| it.link(number)).is_some_and(|now| now.seen == before.seen)
    }

    /// Returns whether the payment link's state in the external shop (`seen`) and the buyer's payment
    /// `attempt` are already recorded, so that no log entry is needed. Our
    /// order's flag for staff review must be up to date too, and the external order's total must be
    /// unchanged unless that order is closed.
    fn is_known(
        &self,
        (number, link): (u32, &PaymentLink),
        seen: &ExternalOrderState,
        attempt: Option<LinkAttempt>,
    ) -> bool {
        let has_same_total = link.seen.as_ref().is_some_and(|it| it.total == seen.total);
        // An order that was last written at feature level 4 may have a missing or outdated flag for
        // staff review.
        let has_right_review = mismatch::review_of(&self.order) == self.order.payment.extra.review;
        link.state() == Some(seen.state)
            && self.order.payment.attempt_at(number) == attempt
            && has_right_review
            && (has_same_total || seen.state == LinkState::Closed)
    }
}
