//! The WooCommerce driver. It uses WooCommerce's REST API, and needs no plugin.
//!
//! - `client`: single requests
//! - `order`, `create`: reading and creating a WooCommerce order
//! - `check`: the tests of a connection and of a sale
//! - `watch`: how the leader polls for changed orders

mod check;
mod client;
mod create;
mod order;
pub(in crate::payment) mod watch;

use std::collections::BTreeMap;
use std::time::Instant;

use firstcome_domain::payment::link::{ExternalOrderState, LinkCall, LinkState};
use http::StatusCode;
use parking_lot::Mutex;
use serde_json::{Value, json};

pub(super) use self::client::login;
use self::client::{BLOCKED, CRASHED, Client, UNREADABLE};
use self::create::Product;
pub use self::order::order_page;
use self::order::{ORIGIN, STATUS_BEFORE_FLAG, WooOrder};
use super::driver::{Answer, Cart, LinkRequest};
use crate::payment::gateway::{CallError, Failure};
use crate::payment::http::HttpClient;
use crate::payment::incidents::{REFUSAL, STATUS, VERSION};
use crate::payment::limiter::Permit;

const TOO_OLD: CallError = CallError { code: "version_too_old", kind: Failure::Misconfigured };
const FLAG_NOTE: &str = "Do not ship this order: firstcome has sold no units for this payment. \
                         Refund it, or decide about its review in firstcome.";
const RELEASE_NOTE: &str =
    "firstcome has now sold the units for this payment, and has lifted its hold.";

pub(in crate::payment) struct WooCommerce {
    pub(super) client: Client,
    /// A cache of the WooCommerce products for each SKU, with the time at which they were fetched.
    products: Mutex<BTreeMap<String, (Instant, Vec<Product>)>>,
    /// A cache of WooCommerce's states (regions) for each country, each with `code` and `name`.
    states: Mutex<BTreeMap<String, Vec<Value>>>,
    /// A cached copy of the WooCommerce setting for whether shipping is taxed at the rate of the goods,
    /// with the time at which it was fetched.
    inherits_tax: Mutex<Option<(Instant, bool)>>,
}

impl WooCommerce {
    pub(super) fn new(http: HttpClient, path: &str) -> Self {
        Self {
            client: Client::new(http, path),
            products: Mutex::default(),
            states: Mutex::default(),
            inherits_tax: Mutex::default(),
        }
    }

    /// Creates, reads, cancels, holds or releases the `WooCommerce` order at which a buyer pays, as the
    /// request says. Returns the order's resulting state, or `Answer::NONE` if there is no order. A
    /// custom status that does not show whether the order is paid is recorded as an incident.
    pub(super) async fn ask(&self, request: &LinkRequest<'_>) -> Result<Answer, CallError> {
        let LinkRequest { permit, order, link, .. } = *request;
        let found = if request.is_first_request {
            self.open(request).await?
        } else {
            let found = self.find(request).await?.map(|it| it.without_failed_capture(order, link));
            let changed = self.change(request, found).await;
            let Some(found) = changed.map_err(|error| self.about_one_order(permit, error))? else {
                return Ok(Answer::NONE);
            };
            found.without_failed_capture(order, link)
        };
        if found.has_unclear_status() {
            self.client.http.notes.failed(STATUS, &found.status);
        }
        let state = found.state(link.phase.is_flagged());
        let total = found.total_in(order.currency);
        let reference = found.id.to_string();
        let attempt = if link.phase.is_flagged() { None } else { found.attempt() };
        let number = found.number.or_else(|| Some(reference.clone()));
        Ok(Answer {
            seen: ExternalOrderState { state, reference, number, total, shop: None },
            url: found.payment_url,
            attempt,
        })
    }

    /// Applies `request` to the WooCommerce order at which a buyer pays, and returns the resulting
    /// order. `found` is that order, if it already exists. `Open` creates the order only if there is
    /// none. `Close` cancels it, unless it is paid or may stay open. `Flag` puts it on hold unless it is
    /// closed, and `Release` takes it off hold if it is on hold.
    async fn change(
        &self,
        request: &LinkRequest<'_>,
        found: Option<WooOrder>,
    ) -> Result<Option<WooOrder>, CallError> {
        let permit = request.permit;
        Ok(Some(match (found, request.call) {
            (Some(found), LinkCall::Close) => self.close(request, found).await?,
            // The buyer has paid in WooCommerce, but firstcome has not sold them any units for that
            // payment. Put the WooCommerce order on hold, so that it does not ship until staff refund it
            // or decide otherwise.
            (Some(found), LinkCall::Flag) if found.state(false) != LinkState::Closed => {
                self.flag(permit, &found).await?
            }
            // The order was put on hold because the buyer had paid without getting any units. They have
            // now got them after all, so lift the hold: the seller keeps the money and may ship.
            (Some(found), LinkCall::Release) if found.status == "on-hold" => {
                self.add_note(permit, found.id, RELEASE_NOTE).await?;
                self.set_status(permit, found.id, found.status_before_flag()).await?
            }
            (Some(found), _) => found,
            (None, LinkCall::Open) => self.open(request).await?,
            (None, _) => return Ok(None),
        }))
    }

    /// Turns a failed write into a refusal that affects only this order, if the order's own data may
    /// have caused the failure. WooCommerce has just answered a read, so it is not down, and the calls
    /// for other buyers must continue.
    fn about_one_order(&self, permit: &Permit<'_>, error: CallError) -> CallError {
        if ![BLOCKED, CRASHED].contains(&error.code) {
            return error;
        }
        self.client.http.notes.refused(REFUSAL, error.code, permit);
        CallError::refused(error.code)
    }

    /// Fetches the WooCommerce order at which the buyer pays, or returns `None` if there is none.
    /// Creating an order is not idempotent, so every request but the first looks for an existing one. If
    /// WooCommerce is too old to search orders by `created_via`, this returns an error for `Open`, and
    /// `None` for any other request.
    async fn find(&self, request: &LinkRequest<'_>) -> Result<Option<WooOrder>, CallError> {
        let Some(id) = request.link.seen.as_ref().and_then(|it| it.reference.parse::<u64>().ok())
        else {
            return match self.find_marked(request.permit, &marker(request)).await {
                // This WooCommerce version is too old for us to have opened an order for payment in it,
                // so there is nothing to close or to read.
                Err(error) if error.code == TOO_OLD.code && request.call != LinkCall::Open => {
                    Ok(None)
                }
                found => found,
            };
        };
        let response = self.client.read(request.permit, &format!("/orders/{id}"), &[]).await?;
        // Only WooCommerce's own `invalid_id` error means that the order is gone. Any other 404 may come
        // from a proxy, or from a shop whose API is switched off.
        let code = response.code();
        if response.status == StatusCode::NOT_FOUND
            && code.starts_with("woocommerce_rest")
            && code.ends_with("invalid_id")
        {
            return Ok(None);
        }
        let found: WooOrder = self.client.success(request.permit, response)?;
        if found.id == id { Ok(Some(found)) } else { Err(UNREADABLE) }
    }

    /// Searches WooCommerce for the oldest order whose `created_via` field holds this marker, which
    /// identifies one payment link. Fails if the shop is too old to filter by that field.
    async fn find_marked(
        &self,
        permit: &Permit<'_>,
        marker: &str,
    ) -> Result<Option<WooOrder>, CallError> {
        let all: Vec<WooOrder> =
            self.client.get(permit, "/orders", &[("created_via", marker)]).await?;
        if all.iter().any(|it| it.created_via != marker) {
            return Err(self.too_old());
        }
        Ok(all.into_iter().min_by_key(|it| it.id))
    }

    /// Creates the `WooCommerce` order at which a buyer pays. If `WooCommerce` is too old to store the
    /// `created_via` value by which we find the order later, cancels the order again and fails.
    async fn open(&self, request: &LinkRequest<'_>) -> Result<WooOrder, CallError> {
        let permit = request.permit;
        let marker = marker(request);
        let cart = Cart::of(request.order);
        let made = self.create(permit, &marker, (&cart, &request.buyer)).await?;
        if made.created_via != marker {
            self.set_status(permit, made.id, "cancelled").await?;
            return Err(self.too_old());
        }
        self.client.http.notes.worked(VERSION);
        Ok(made)
    }

    /// Cancels a `WooCommerce` order, unless it is paid or `request` lets it stay open for a payment in
    /// progress. Returns the resulting order.
    ///
    /// `WooCommerce` does not refund when it cancels. So if the buyer paid just before this
    /// cancellation, or before an earlier, interrupted one, the order's paid status is restored. If the
    /// buyer had just chosen a bank transfer instead, the order goes back on hold, provided that
    /// `request` lets it stay open for a transfer.
    async fn close(
        &self,
        request: &LinkRequest<'_>,
        found: WooOrder,
    ) -> Result<WooOrder, CallError> {
        let LinkRequest { permit, link, stays_open_for_transfer, .. } = *request;
        let is_paying = found.attempt().is_some_and(|it| request.stays_open_for.contains(&it));
        let (canceled, was_finished_meanwhile) = match found.state(false) {
            LinkState::Paid | LinkState::Fulfilled => return Ok(found),
            LinkState::Open | LinkState::OnHold if is_paying => return Ok(found),
            // The buyer has chosen a bank transfer, whose money may be on its way.
            LinkState::OnHold if stays_open_for_transfer => return Ok(found),
            LinkState::Open | LinkState::OnHold => {
                let canceled = self.set_status(permit, found.id, "cancelled").await?;
                let has_changed =
                    !found.has_failed_capture && canceled.payment() != found.payment();
                (canceled, has_changed)
            }
            LinkState::Closed => {
                (found, matches!(link.state(), None | Some(LinkState::Open | LinkState::OnHold)))
            }
        };
        // If the buyer paid just before the cancellation, the shop has their money, so the
        // cancellation is undone.
        let before =
            if was_finished_meanwhile { canceled.status_before_cancellation() } else { None };
        match before.filter(|status| *status != "on-hold" || stays_open_for_transfer) {
            Some(status) => self.set_status(permit, canceled.id, status).await,
            None => Ok(canceled),
        }
    }

    /// Puts a paid `WooCommerce` order on hold so that it is not shipped, adds an explanatory note,
    /// and returns the updated order. Saves the previous status in a custom field, to restore it
    /// when the hold is lifted.
    async fn flag(&self, permit: &Permit<'_>, order: &WooOrder) -> Result<WooOrder, CallError> {
        let mut change = json!({ "status": "on-hold" });
        if order.status != "on-hold" {
            change["meta_data"] = json!([{ "key": STATUS_BEFORE_FLAG, "value": order.status }]);
        }
        let route = format!("/orders/{}", order.id);
        let flagged = self.client.post(permit, &route, change).await?;
        self.add_note(permit, order.id, FLAG_NOTE).await?;
        Ok(flagged)
    }

    async fn set_status(
        &self,
        permit: &Permit<'_>,
        id: u64,
        status: &str,
    ) -> Result<WooOrder, CallError> {
        let route = format!("/orders/{id}");
        self.client.post(permit, &route, json!({ "status": status })).await
    }

    async fn add_note(&self, permit: &Permit<'_>, id: u64, note: &str) -> Result<(), CallError> {
        let route = format!("/orders/{id}/notes");
        self.client.post::<Value>(permit, &route, json!({ "note": note })).await.map(drop)
    }

    /// Records an incident about a `WooCommerce` older than 9.9, and returns the matching error.
    /// Such versions neither store `created_via` nor filter by it, so payments would go unseen.
    fn too_old(&self) -> CallError {
        self.client.http.notes.failed(VERSION, TOO_OLD.code);
        TOO_OLD
    }
}

/// Returns the `created_via` value that identifies a payment link's order in `WooCommerce`.
fn marker(request: &LinkRequest<'_>) -> String {
    format!("{ORIGIN}{}:{}", request.order.payment_id(), request.number)
}
