//! Tests the shop's Stripe API keys by creating a payment that is never paid.
//!
//! The payment is created as a sale would create it, fetched as a buyer's browser would fetch it, and
//! canceled. It has no `payment_id` in its metadata, so callbacks and reconciliation ignore it.

use firstcome_domain::payment::Provider;
use firstcome_domain::value::{Currency, Money};
use form_urlencoded::Serializer;
use http::StatusCode;

use super::create::unpayable;
use super::objects::Intent;
use super::{DISPUTES, INTENTS, REFUNDS, Stripe, headers};
use crate::outbound::check::TestFailure;
use crate::payment::gateway::{CallError, name_in_path};
use crate::payment::http::{Content, Outgoing};
use crate::payment::limiter::Permit;
use crate::payment::options::StripeMethods;
use crate::payment::remedy::{
    CANNOT_CREATE, CLIENT_KEY_FOREIGN, CLIENT_KEY_REFUSED, CREATE_REFUSED, failure,
};

/// The amounts of a test payment, in minor units. The second is for currencies in which the first is
/// below Stripe's minimum.
const AMOUNTS: [i64; 2] = [5_000, 5_000_000];

impl Stripe {
    /// Makes a test payment, in `currency` if Stripe takes that. Fails if no buyer could pay, and otherwise
    /// returns warnings about what would not work.
    pub(super) async fn make_test_payment(
        &self,
        permit: &Permit<'_>,
        currency: Option<Currency>,
    ) -> Result<Vec<String>, TestFailure> {
        let failed = |error| failure(Provider::Stripe, permit, &error);
        let intent = self.create_test_intent(permit, currency).await.map_err(failed)?;
        let path = format!("{INTENTS}/{}", name_in_path(&intent.id).map_err(failed)?);
        let fetched = self.fetch_as_browser(permit, &path, &intent).await.map_err(failed);
        let cancel = format!("{path}/cancel");
        let canceled =
            self.send::<Intent>(permit, Outgoing::post("cancel", &cancel, Content::Nothing)).await;
        fetched?;

        // Test the key's permission to refund. Nothing was paid, so Stripe refuses this refund anyway,
        // but a 403 shows that the permission is missing.
        let refund = Content::Form(format!("payment_intent={}", intent.id));
        let disputes = format!("{DISPUTES}?limit=1");
        let has_only_cards = intent.payment_method_types.as_ref().is_some_and(|it| it == &["card"]);
        let foreign = currency.filter(|it| intent.currency().is_some_and(|used| used != *it));
        let warnings = [
            (
                self.client_key.is_empty(),
                "There is no publishable key, so the storefront's payment form cannot open: set payments.stripe.client_key.".to_owned(),
            ),
            (
                foreign.is_some(),
                "Stripe does not take the shop's currency: sell in another one, or ask Stripe to enable it.".to_owned(),
            ),
            (
                self.methods == StripeMethods::Automatic && has_only_cards,
                "Stripe offers only cards for this currency: turn on other methods in its dashboard.".to_owned(),
            ),
            (
                !matches!(canceled, Ok(Ok(_))),
                format!("The test payment {} could not be canceled: cancel it in Stripe's dashboard.", intent.id),
            ),
            (
                self.is_forbidden(permit, Outgoing::post("refund", REFUNDS, refund)).await,
                "The secret key may not make refunds: give it write access to them.".to_owned(),
            ),
            (
                self.is_forbidden(permit, Outgoing::get(DISPUTES, &disputes)).await,
                "The secret key may not read disputes, so the shop cannot see how they end: give it read access to them.".to_owned(),
            ),
        ];
        Ok(warnings.into_iter().filter(|it| it.0).map(|it| it.1).collect())
    }

    /// Creates the `PaymentIntent` for a test payment in `currency`. If that is `None` or Stripe does
    /// not accept it, uses US dollars, which every Stripe account accepts.
    async fn create_test_intent(
        &self,
        permit: &Permit<'_>,
        currency: Option<Currency>,
    ) -> Result<Intent, CallError> {
        let currencies = currency.into_iter().chain(Currency::new("USD"));
        for total in
            currencies.flat_map(|currency| AMOUNTS.map(|amount| Money { amount, currency }))
        {
            let description = vec![("description", "firstcome connection test".to_owned())];
            match self.post_intent(permit, total, None, description).await {
                Ok(Ok(intent)) => return Ok(intent),
                Ok(Err((_, error))) if unpayable(&error).is_some() => {}
                Ok(Err(_)) => break,
                Err(error) if error.code == super::PERMISSION_MISSING => {
                    return Err(CallError::refused(CANNOT_CREATE));
                }
                Err(error) => return Err(error),
            }
        }
        Err(CallError::refused(CREATE_REFUSED))
    }

    /// Fetches an intent with the publishable key and its client secret, as Stripe.js does. Does nothing if
    /// there is no publishable key.
    async fn fetch_as_browser(
        &self,
        permit: &Permit<'_>,
        path: &str,
        intent: &Intent,
    ) -> Result<(), CallError> {
        if self.client_key.is_empty() {
            return Ok(());
        }
        let headers = headers(&self.client_key).ok_or(CallError::refused(CLIENT_KEY_REFUSED))?;
        let secret = intent.client_secret.as_deref().unwrap_or_default();
        let query = Serializer::new(String::new()).append_pair("client_secret", secret).finish();
        let browser = self.http.anonymous_at(self.http.url());
        let target = format!("{path}?{query}");
        let reply = browser.send(permit, Outgoing::get("retrieve", &target).with(headers)).await?;
        match reply.status.as_u16() {
            200 => Ok(()),
            401 => Err(CallError::refused(CLIENT_KEY_REFUSED)),
            400..500 => Err(CallError::refused(CLIENT_KEY_FOREIGN)),
            _ => Err(reply.failure()),
        }
    }

    /// Returns whether Stripe refuses a request because the key lacks a permission. Records no incident.
    async fn is_forbidden(&self, permit: &Permit<'_>, request: Outgoing<'_>) -> bool {
        self.http.send(permit, request).await.is_ok_and(|it| it.status == StatusCode::FORBIDDEN)
    }
}
