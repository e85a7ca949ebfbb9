//! The seller's other shop, which takes the money and does all that follows.
//!
//! - `woocommerce`, `bridge`: the two drivers
//! - `watch`: how the leader notices changes in WooCommerce, which sends none

mod bridge;
pub(super) mod driver;
pub(super) mod watch;
mod woocommerce;

use std::time::Duration;

use firstcome_api_types::checkout_test::CheckoutFinding;
use firstcome_domain::Millis;
use firstcome_domain::order::Order;
use firstcome_domain::payment::facts::RefundEntry;
use firstcome_domain::value::Currency;
use futures_util::future::ready;
use http::HeaderMap;

use self::bridge::Bridge;
use self::driver::{Answer, Goods, LinkRequest, note_reach};
use self::woocommerce::WooCommerce;
use super::callback::{Callback, CallbackError, Claim};
use super::gateway::{
    CallError, CallbackResponse, Checkout, Gateway, PaymentState, Progress, ProviderRequest,
    RefundResult, Response,
};
use super::http::HttpClient;
use super::incidents::Notes;
use super::limiter::{Limiter, Permit};
use super::options::{ExternalKind, ExternalOptions, PaymentSetupError};
use crate::outbound::WebUrl;
use crate::webhook::WebhookSender;

pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);
const NOT_SUPPORTED: CallError = CallError::refused("not_supported");

/// A driver with its keys.
pub(super) enum OtherShop {
    WooCommerce(WooCommerce),
    Bridge(Bridge),
}

impl OtherShop {
    pub(super) fn new(options: &ExternalOptions, secret: &str) -> Result<Self, PaymentSetupError> {
        let policy = WebhookSender::new(options.private_networks.clone());
        let wrong = |what: &str| PaymentSetupError::Contradiction {
            key: "payments.external.url",
            what: what.to_owned(),
        };
        if let Some(what) = policy.objection(&options.url) {
            return Err(wrong(what));
        }
        let url = WebUrl::parse(&options.url).ok_or_else(|| wrong("must be a URL"))?;
        let client = |headers| Ok(HttpClient::at(&url, headers)?.within(policy));
        let expected =
            |expected| PaymentSetupError::Secret { key: "payments.external.secret_file", expected };
        match options.kind {
            ExternalKind::WooCommerce if url.path().contains('?') => {
                Err(wrong("must be the shop's address, without a query"))
            }
            ExternalKind::WooCommerce => {
                let login = woocommerce::login(secret)
                    .ok_or_else(|| expected("USER:APPLICATION PASSWORD on one line"))?;
                Ok(Self::WooCommerce(WooCommerce::new(client(login)?, url.path())))
            }
            ExternalKind::Bridge => {
                let bridge = Bridge::new(client(HeaderMap::new())?, url.path(), secret);
                Ok(Self::Bridge(
                    bridge.ok_or_else(|| expected("whsec_ and at least 24 bytes in base64"))?,
                ))
            }
        }
    }

    pub(super) const fn own_notes(&self) -> &Notes {
        match self {
            Self::WooCommerce(it) => &it.http.notes,
            Self::Bridge(it) => &it.http.notes,
        }
    }

    /// Makes a call, and notes whether the shop has answered.
    pub(super) async fn ask(&self, request: &LinkRequest<'_>) -> Result<Answer, CallError> {
        let answer = match self {
            Self::WooCommerce(it) => it.ask(request).await,
            Self::Bridge(it) => it.ask(request).await,
        };
        note_reach(self.own_notes(), answer)
    }

    /// How long a link that can be paid waits between two looks. WooCommerce is also watched.
    pub(super) const fn poll_ms(&self) -> i64 {
        if matches!(self, Self::Bridge(_)) { 15_000 } else { 60_000 }
    }

    /// What would keep buyers from paying for these goods. It changes nothing.
    pub(super) async fn test(
        &self,
        permit: &Permit<'_>,
        goods: Option<(Currency, &[Goods])>,
    ) -> Result<Vec<CheckoutFinding>, CallError> {
        match self {
            Self::WooCommerce(it) => it.test(permit, goods).await,
            Self::Bridge(it) => it.test(permit).await.map(|()| Vec::new()),
        }
    }
}

/// It is only asked about links, and never for money.
impl Gateway for OtherShop {
    fn checkout(&self, _: &Order) -> Option<Checkout> {
        None
    }

    fn is_authentic(&self, headers: &HeaderMap, body: &[u8], now: Millis) -> bool {
        matches!(self, Self::Bridge(it) if it.has_signed(headers, body, now))
    }

    fn read_callback<'a>(&'a self, _: &'a Limiter, body: &'a [u8]) -> CallbackResponse<'a> {
        let read = serde_json::from_slice::<serde_json::Value>(body).unwrap_or_default();
        let id = read["payment_id"].as_str().ok_or(CallbackError::Unreadable);
        Box::pin(ready(id.map(|id| {
            Some(Callback { payment: id.parse().ok(), name: String::new(), claim: Claim::Changed })
        })))
    }

    fn notes(&self) -> Option<&Notes> {
        Some(self.own_notes())
    }

    fn has_payment<'a>(&'a self, permit: &'a Permit<'a>, _: Option<&'a str>) -> Response<'a, bool> {
        Box::pin(async { self.test(permit, None).await.map(|_| true) })
    }

    fn confirm<'a>(&'a self, _: &'a ProviderRequest<'a>) -> Response<'a, Progress> {
        Box::pin(ready(Err(NOT_SUPPORTED)))
    }

    fn inspect<'a>(&'a self, _: &'a ProviderRequest<'a>) -> Response<'a, PaymentState> {
        Box::pin(ready(Err(NOT_SUPPORTED)))
    }

    fn refund<'a>(
        &'a self,
        _: &'a ProviderRequest<'a>,
        _: &'a str,
        _: &'a RefundEntry,
    ) -> Response<'a, RefundResult> {
        Box::pin(ready(Err(NOT_SUPPORTED)))
    }
}
