//! One call to the seller's other shop.

use firstcome_domain::command::LinkReport;
use firstcome_domain::order::Order;
use firstcome_domain::payment::link::{
    ExternalOrderState, LinkCall, LinkState, PaymentLink, Phase,
};
use firstcome_domain::payment::mismatch;
use firstcome_domain::settings::row::SettingsExtra;
use firstcome_domain::user::User;
use firstcome_domain::{Action, Feature, View};
use firstcome_secrets::account::UnlockedAccount;
use firstcome_secrets::seal::DataKey;

use super::call::{Next, ProviderCall};
use crate::outbound::WebUrl;
use crate::payment::external::driver::{Answer, Buyer, LinkRequest, state_at};
use crate::payment::external::wrong_totals::WrongTotals;
use crate::payment::gateway::CallError;
use crate::payment::incidents::{REFUSAL, TOTAL};

/// The longest polling interval of a paid link. The interval doubles until it reaches this.
const POLL_MAX_MS: i64 = 6 * 3_600_000;
const NUMBER_CHARS_MAX: usize = 64;
const URL_BYTES_MAX: usize = 2_000;
const NOT_READY: CallError = CallError::refused("not_ready");

impl ProviderCall<'_> {
    /// Creates, reads or changes the external shop's order for the payment link `number`, as `call`
    /// says, and returns the report to propose. A poll that finds no change schedules the next poll
    /// instead. For `Open`, a wrong total records an incident, and makes the same cart fail for a
    /// while. A call that may change the external order is first recorded in the log. If that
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
            self.buyer().ok_or(NOT_READY).map(|(key, buyer)| (Some(key), buyer))?
        } else {
            Default::default()
        };
        let cart = (call == LinkCall::Open).then(|| WrongTotals::key(&self.order, &buyer));
        if let Some(code) =
            cart.as_ref().and_then(|it| shop.wrong_totals.recall(it, self.node.log_time()))
        {
            shop.own_notes().failed(TOTAL, &code);
            return Err(CallError::refused("total_differs"));
        }
        let settings = self.node.read(|rows| rows.get::<SettingsExtra>(())).ok().flatten();
        let transfer_ms = settings.and_then(|it| it.external_transfer_ms);
        let request = LinkRequest {
            permit: &self.permit,
            call,
            order: origin.as_deref().unwrap_or(&self.order),
            number,
            link,
            stays_open_for_transfer: self.compares_states()
                && mismatch::stays_open_for_transfer(&self.order, number, transfer_ms),
            buyer,
        };
        let answer = if matches!(call, LinkCall::Read(_) | LinkCall::LastRead | LinkCall::Poll) {
            Some(shop.ask(&request).await?)
        } else {
            self.begun(Box::pin(shop.ask(&request))).await?
        };
        let Some(Answer { mut seen, url }) = answer else { return Ok(Next::Nothing) };
        seen.state = state_at(self.node, seen.state);
        if call == LinkCall::Poll && self.is_known(link, &seen) {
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
        let url = key
            .zip(url.filter(|_| seen.shop.is_some()))
            .map(|(key, url)| key.seal_client_secret(self.order.payment_id(), &url));
        let url = url.transpose().map_err(|_| NOT_READY)?;
        if let Some(cart) = cart.filter(|_| seen.state == LinkState::Open) {
            let fits = if self.compares_states() {
                mismatch::fits(&self.order, seen.total)
            } else {
                external.accepts(self.order.total, seen.total)
            };
            // The other shop would charge a total that we do not accept, for example because of
            // another tax rate. The same cart would fail again, so it is remembered.
            if !fits {
                let theirs =
                    seen.total.map_or_else(|| "another_currency".to_owned(), |it| it.to_string());
                let there = seen.number.as_deref().unwrap_or(&seen.reference);
                let code = format!("{theirs}_instead_of_{}_in_order_{there}", self.order.total);
                shop.own_notes().failed(TOTAL, &code);
                shop.wrong_totals.remember(cart, self.node.log_time(), code);
            } else if url.is_none() {
                shop.own_notes().failed(REFUSAL, "no_url");
            }
        }
        Ok(Next::Propose(
            Action::LinkReport(LinkReport { order: self.order.id, link: number, call, seen, url })
                .into(),
        ))
    }

    /// Returns whether the state `seen` in the other shop is already recorded for the link, so that
    /// no log entry is needed. With `Feature::ComparedStates`, the order's review flag must be up
    /// to date too, and the total must be unchanged unless the external order is closed.
    fn is_known(&self, link: &PaymentLink, seen: &ExternalOrderState) -> bool {
        let has_same_total = link.seen.as_ref().is_some_and(|it| it.total == seen.total);
        // The review of an order from level 4 may be missing or out of date.
        let has_right_review = mismatch::review_of(&self.order) == self.order.payment.extra.review;
        link.state() == Some(seen.state)
            && (!self.compares_states()
                || (has_right_review && (has_same_total || seen.state == LinkState::Closed)))
    }

    /// Returns whether the cluster's feature level has `Feature::ComparedStates`, which compares an
    /// order's state and total with those in the external shop to find mismatches.
    pub(super) fn compares_states(&self) -> bool {
        self.node.read(View::level).is_ok_and(|level| level.has(Feature::ComparedStates))
    }

    /// Returns the buyer's data key, which seals the payment URL, and their decrypted details for
    /// the other shop. Returns `None` if they cannot be read.
    fn buyer(&self) -> Option<(DataKey, Buyer)> {
        self.keyring.follow().ok()?;
        let (keys, user) = (
            self.keyring.keys(),
            self.node.read(|rows| rows.get::<User>(self.order.customer)).ok()??,
        );
        let key = DataKey::of(&keys, Some(&user)).ok()??;
        let email =
            UnlockedAccount::of(&keys, &user).ok()?.map(|it| it.email()).transpose().ok()?;
        let address = match &self.order.address {
            Some(sealed) => Some(key.open_address(sealed)?),
            None => None,
        };
        let language = user.account.as_ref().map(|it| it.language.tag().to_owned());
        Some((key, Buyer { email: email.map(|it| it.as_str().to_owned()), address, language }))
    }
}
