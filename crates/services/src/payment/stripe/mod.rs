//! The Stripe client. Each payment has a `PaymentIntent`: the buyer's browser authorises the money, and
//! the shop's confirmation captures it. An authorisation that is no longer wanted is canceled instead of
//! refunded.
//!
//! Stripe rate-limits each endpoint separately, so a payment uses two endpoints and sends one request to
//! each.

mod callback;
mod create;
mod objects;
mod pre_orders;
pub(super) mod test_payment;

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::atomic::AtomicU32;
use std::time::Duration;

use firstcome_domain::Millis;
use firstcome_domain::order::Order;
use firstcome_domain::payment::facts::{
    self, ACTION_REQUIRED, Charge, DisputeCase, DisputeStatus, RefundEntry, RefundStatus, Unpayable,
};
use firstcome_domain::payment::{Provider, refunds};
use firstcome_domain::value::{Currency, Money};
use form_urlencoded::Serializer;
use futures_util::future::BoxFuture;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use serde::de::DeserializeOwned;
use zeroize::Zeroizing;

use self::objects::{ApiError, Dispute, ErrorBody, Expandable, Intent, Page, Refund, Statuses};
use super::callback::Claim;
use super::credentials::{check_pair, read_secret, read_secrets};
use super::gateway::{
    Buyer, CallError, CallbackResponse, ChargeList, ChargeRecord, Checkout, Created, Failure,
    Gateway, PaymentState, Progress, ProviderRequest, RefundResult, Response, name_in_path,
};
use super::http::{Content, HttpClient, Outgoing, with_retries};
use super::incidents::plain_code;
use super::incidents::{Notes, STATUS};
use super::limiter::{Limiter, Permit};
use super::options::{PaymentSetupError, ProviderUrl, StripeMethods, StripeOptions};
use crate::outbound::check::TestFailure;

/// The pinned Stripe API version. Without it, the account's default version would apply, and any request
/// could break when that default changes.
const API_VERSION: &str = "2026-12-16.endive";
/// The timeout for a response from Stripe. It need not be generous, because a timeout is followed by a
/// lookup of the payment.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
/// The largest amount in minor units: twelve digits, which is Stripe's limit for cards. Stripe itself
/// enforces the lower limits of other payment methods.
const AMOUNT_MAX: i64 = 999_999_999_999;
/// How far before the start of a period to look for refunds that have failed, when listing that period's
/// payments. A Stripe refund can fail up to 30 days after it was made.
const REFUND_FAILS_MS: i64 = 31 * 24 * 60 * 60 * 1_000;
/// The decline codes that are passed on to the buyer, because the buyer can act on them. Any other code
/// is reported as `card_declined`. Stripe asks shops not to reveal that a card is lost or stolen
/// (<https://docs.stripe.com/declines/codes>).
const DECLINED: &[&str] = &[
    "authentication_required",
    "card_not_supported",
    "card_velocity_exceeded",
    "currency_not_supported",
    "expired_card",
    "incorrect_cvc",
    "incorrect_number",
    "insufficient_funds",
    "processing_error",
    "withdrawal_count_limit_exceeded",
];
/// Stripe's error codes for a refused capture that affect only that one payment.
const NOT_CAPTURABLE: [&str; 4] = [
    "payment_intent_unexpected_state",
    "charge_expired_for_capture",
    "amount_too_large",
    "resource_missing",
];
/// The error code for a 403 from Stripe, which means that a restricted API key lacks a permission.
const PERMISSION_MISSING: &str = "permission_missing";
const SECRET_SETTING: &str = "payments.stripe.secret_file";
const WEBHOOK_SETTING: &str = "payments.stripe.webhook_secret_file";
const INTENTS: &str = "/v1/payment_intents";
const REFUNDS: &str = "/v1/refunds";
const DISPUTES: &str = "/v1/disputes";

/// The Stripe client for the shop's account.
pub(super) struct Stripe {
    /// Whether the secret key moves real money, if it says so.
    is_live: Option<bool>,
    http: HttpClient,
    client_key: String,
    methods: StripeMethods,
    /// The secrets that sign callbacks. There are two during a rotation.
    webhook_secrets: Vec<WebhookSecret>,
    /// The number of consecutive webhooks with a wrong signature, counted separately for Stripe's
    /// snapshot events and thin events.
    mismatches: [AtomicU32; 2],
}

/// A webhook secret, as `(expiry, secret)`.
type WebhookSecret = (Millis, Zeroizing<String>);

/// Stripe's response to a request that it understood: the object, or the status and the API error.
type ApiResult<T> = Result<T, (StatusCode, ApiError)>;

impl Gateway for Stripe {
    fn is_live(&self) -> Option<bool> {
        self.is_live
    }

    /// Returns why Stripe would refuse this amount, if it is too small or too large. Stripe's minimum
    /// depends on the account's settlement currency, so this checks only the minimums of common
    /// currencies (<https://docs.stripe.com/currencies>), and leaves the others to Stripe.
    fn refusal(&self, Money { amount, currency }: Money) -> Option<Unpayable> {
        let (least, most) = match currency.as_str() {
            "AUD" | "CAD" | "CHF" | "EUR" | "JPY" | "NZD" | "SGD" | "USD" => (50, AMOUNT_MAX),
            "GBP" => (30, AMOUNT_MAX),
            "COP" | "IDR" | "INR" => (1, i64::MAX),
            _ => (1, AMOUNT_MAX),
        };
        if amount < least {
            Some(Unpayable::AmountTooSmall)
        } else if amount > most {
            Some(Unpayable::AmountTooLarge)
        } else {
            None
        }
    }

    fn checkout(&self, _: &Order) -> Option<Checkout> {
        Some(Checkout {
            client_key: self.client_key.clone(),
            order_id: None,
            email_chars_max: usize::MAX,
        })
    }

    fn offers_other_methods(&self) -> bool {
        self.methods == StripeMethods::Automatic
    }

    fn lacks_webhook_secret(&self) -> bool {
        // A webhook secret gets an expiry time only when it is replaced, so a current secret is one
        // whose expiry is `Millis::MAX`.
        self.webhook_secrets.iter().all(|(until, _)| *until < Millis::MAX)
    }

    fn test_payment<'a>(
        &'a self,
        permit: &'a Permit<'a>,
        currency: Option<Currency>,
    ) -> BoxFuture<'a, Result<Vec<String>, TestFailure>> {
        Box::pin(self.make_test_payment(permit, currency))
    }

    fn is_authentic(&self, headers: &HeaderMap, body: &[u8], now: Millis) -> bool {
        let header = headers.get("stripe-signature").and_then(|value| value.to_str().ok());
        header.is_some_and(|header| self.verify(header, body, now))
    }

    fn read_callback<'a>(&'a self, limiter: &'a Limiter, body: &'a [u8]) -> CallbackResponse<'a> {
        Box::pin(self.read_event(limiter, body))
    }

    fn notes(&self) -> Option<&Notes> {
        Some(&self.http.notes)
    }

    fn has_payment<'a>(
        &'a self,
        permit: &'a Permit<'a>,
        name: Option<&'a str>,
    ) -> Response<'a, bool> {
        Box::pin(async move { Ok(self.intent(permit, name.unwrap_or("pi_0")).await?.is_some()) })
    }

    fn is_canceled<'a>(&'a self, permit: &'a Permit<'a>, name: &'a str) -> Response<'a, bool> {
        Box::pin(async move {
            Ok(self.intent(permit, name).await?.is_some_and(|it| it.status == "canceled"))
        })
    }

    fn create<'a>(
        &'a self,
        request: &'a ProviderRequest<'a>,
        buyer: Buyer,
    ) -> Response<'a, Created> {
        Box::pin(self.create_intent(request, buyer))
    }

    fn confirm<'a>(&'a self, request: &'a ProviderRequest<'a>) -> Response<'a, Progress> {
        Box::pin(async move {
            let Some(id) = chosen(request.order) else { return Ok(Progress::Absent) };
            let path = format!("{INTENTS}/{}/capture", name_in_path(id)?);
            let key = request.attempt_key();
            let form = Content::Form(format!("amount_to_capture={}", request.order.total));
            let capture = Outgoing::post("capture", &path, form).keyed(&key);
            let capture = capture.only_if(&*request.may_take_money);
            Ok(match self.send::<Intent>(request.permit, capture).await? {
                Ok(intent) => bare_charge(&intent).map_or(Progress::Processing, Progress::Captured),
                Err((StatusCode::PAYMENT_REQUIRED, error)) => declined(&error),
                // The `PaymentIntent` is not ready to be captured. A later lookup of the payment shows
                // why.
                Err((_, ApiError { code, .. })) => {
                    if let Some(code) = code.filter(|it| !NOT_CAPTURABLE.contains(&it.as_str())) {
                        self.http.notes.refused("capture", &code, request.permit);
                    }
                    Progress::Processing
                }
            })
        })
    }

    fn inspect<'a>(&'a self, request: &'a ProviderRequest<'a>) -> Response<'a, PaymentState> {
        Box::pin(async move {
            let order = request.order;
            let captures = order.payment.captures.iter();
            let captures = captures.filter(|capture| capture.provider == Some(Provider::Stripe));
            let names: BTreeSet<&str> =
                captures.map(|it| it.provider_ref.as_str()).chain(chosen(order)).collect();
            let attempt = Progress::declined("not_found", true);
            let mut statement = PaymentState {
                charges: Vec::new(),
                disputed: Vec::new(),
                attempt,
                is_open: false,
                is_under_way: false,
            };
            for name in names {
                let Some(intent) = self.intent(request.permit, name).await? else { continue };
                let found =
                    self.charge_and_disputes(request.permit, &intent, has_refunds(order)).await?;
                let charge = found.as_ref().map(|(charge, _)| charge.clone());
                statement.disputed.extend(found.filter(|(_, cases)| !cases.is_empty()));
                if Some(name) == chosen(order) {
                    statement.is_open = intent.status == "processing";
                    statement.is_under_way =
                        statement.is_open || intent.status == "requires_action";
                    statement.attempt = progress(&intent, charge.as_ref(), order.total);
                }
                statement.charges.extend(charge);
            }
            Ok(statement)
        })
    }

    fn void<'a>(&'a self, request: &'a ProviderRequest<'a>) -> Response<'a, Option<Charge>> {
        Box::pin(async move {
            let method = request.order.payment.to_void.as_ref();
            let Some(id) = method.and_then(|method| method.reference.as_deref()) else {
                return Ok(None);
            };
            let path = format!("{INTENTS}/{}/cancel", name_in_path(id)?);
            let cancel = Outgoing::post("cancel", &path, Content::Nothing);
            let intent = match self.send::<Intent>(request.permit, cancel).await? {
                Ok(intent) => Some(intent),
                // The intent was already canceled or captured, so read it to find out which.
                Err(_) => self.intent(request.permit, id).await?,
            };
            match intent.filter(|intent| intent.status != "canceled") {
                None => Ok(None),
                Some(intent) if intent.taken().is_some() => {
                    self.charge(request.permit, &intent, false).await
                }
                Some(_) => Err(CallError::refused("void_refused")),
            }
        })
    }

    fn refund<'a>(
        &'a self,
        request: &'a ProviderRequest<'a>,
        name: &'a str,
        refund: &'a RefundEntry,
    ) -> Response<'a, RefundResult> {
        Box::pin(async move {
            let permit = request.permit;
            let charge = match self.intent(permit, name).await? {
                // On a retry, also fetch failed refunds: an earlier attempt may have made a refund that
                // has failed since.
                Some(intent) => self.charge(permit, &intent, request.was_tried()).await?,
                None => None,
            };
            let Some(mut charge) = charge else {
                return Ok(RefundResult::Refused("not_found".into()));
            };
            let amount = request.left_of(refund, &charge);
            // An earlier attempt has made this refund, or the charge has nothing left to refund.
            if amount <= 0 {
                return Ok(RefundResult::Charge(charge));
            }
            let form = Serializer::new(String::new())
                .append_pair("payment_intent", name)
                .append_pair("amount", &amount.to_string())
                .append_pair("metadata[refund_id]", &refund.id.to_string())
                .append_pair("metadata[payment_id]", &request.order.payment_id().to_string())
                .finish();
            let key = request.refund_key(refund);
            let create = Outgoing::post("refund", REFUNDS, Content::Form(form)).keyed(&key);
            match self.send::<Refund>(permit, create).await? {
                Ok(made) => {
                    let made = made.fact();
                    // Add the new refund only if the charge does not list it yet. Otherwise Stripe has
                    // replayed an earlier response, and the charge's own copy of the refund is more
                    // recent.
                    if charge.refunds.iter().all(|it| it.provider_ref != made.provider_ref) {
                        charge.refunds.push(made);
                    }
                    Ok(RefundResult::Charge(charge))
                }
                Err((_, error)) => match error.code.as_deref() {
                    // Somebody else has already refunded the charge. Retry, so that the next attempt
                    // sees their refund.
                    Some("charge_already_refunded") => Err(CallError::refused("temporary_error")),
                    code => Ok(RefundResult::Refused(plain_code(code.unwrap_or("refused")))),
                },
            }
        })
    }

    fn refund_rest<'a>(
        &'a self,
        permit: &'a Permit<'a>,
        name: &'a str,
    ) -> Response<'a, Result<(), String>> {
        Box::pin(with_retries(move || async move {
            let status = self.intent(permit, name).await?.map(|intent| intent.status);
            if status.as_deref() == Some("canceled") {
                return Ok(Ok(()));
            }
            if status.as_deref() == Some("requires_capture") {
                let path = format!("{INTENTS}/{}/cancel", name_in_path(name)?);
                let cancel = Outgoing::post("cancel", &path, Content::Nothing);
                return Ok(match self.send::<Intent>(permit, cancel).await? {
                    Ok(_) => Ok(()),
                    Err((_, error)) => Err(plain_code(error.code.as_deref().unwrap_or("refused"))),
                });
            }
            // Without an amount, Stripe refunds what is left of the charge, so the request is safe to
            // repeat without an idempotency key.
            let form = Content::Form(format!("payment_intent={}", name_in_path(name)?));
            Ok(match self.send::<Refund>(permit, Outgoing::post("refund", REFUNDS, form)).await? {
                Ok(made) if made.fact().status == RefundStatus::Failed => Err("failed".to_owned()),
                Ok(_) => Ok(()),
                Err((_, error)) => match error.code.as_deref() {
                    Some("charge_already_refunded") => Ok(()),
                    code => Err(plain_code(code.unwrap_or("refused"))),
                },
            })
        }))
    }

    fn list<'a>(
        &'a self,
        permit: &'a Permit<'a>,
        period: Range<Millis>,
    ) -> Response<'a, ChargeList> {
        Box::pin(async move {
            let mut listing = ChargeList::new();
            let mut add = |intent: &Intent, claim: Option<Claim>| {
                let (Some(payment), Some(taken)) = (intent.payment(), intent.taken()) else {
                    return;
                };
                let amount = taken.saturating_sub(intent.refunded());
                let kept = intent.currency().map(|currency| Money { amount, currency });
                let listed = intent.listed(payment, kept);
                listing.entry(intent.id.clone()).or_insert(listed).claims.extend(claim);
            };
            let query = created_in(&period, "data.latest_charge");
            self.each(permit, INTENTS, &query, |intent: Intent| {
                let claim = if intent.is_disputed() { Some(Claim::Dispute(None)) } else { None };
                add(&intent, claim);
                intent.id
            })
            .await?;
            let expand = "data.payment_intent.latest_charge";
            let earlier = period.start.plus(-REFUND_FAILS_MS)..period.start;
            for (period, failed_only) in [(&period, false), (&earlier, true)] {
                self.each(permit, REFUNDS, &created_in(period, expand), |refund: Refund| {
                    let counts = !failed_only || refund.fact().status == RefundStatus::Failed;
                    if let (true, Some(Expandable::Whole(intent))) =
                        (counts, &refund.payment_intent)
                    {
                        add(intent, Some(refund.claim()));
                    }
                    refund.id
                })
                .await?;
            }
            let query = created_in(&period, expand);
            let disputes = self.each(permit, DISPUTES, &query, |dispute: Dispute| {
                if let Some(Expandable::Whole(intent)) = &dispute.payment_intent {
                    add(intent, Some(dispute.claim()));
                }
                dispute.id
            });
            match disputes.await {
                // A restricted key may lack only the permission to list disputes. The rest of the
                // listing is still useful, so carry on.
                Err(error) if matches!(error.kind, Failure::Misconfigured | Failure::Refused) => {
                    tracing::error!(
                        "Stripe's disputes cannot be listed; let the key read them: {error}"
                    );
                }
                result => result?,
            }
            Ok(listing)
        })
    }

    fn list_authorized<'a>(
        &'a self,
        permit: &'a Permit<'a>,
        period: Range<Millis>,
    ) -> Response<'a, ChargeList> {
        Box::pin(async move {
            let mut listing = ChargeList::new();
            let query = created_in(&period, "data.latest_charge");
            self.each(permit, INTENTS, &query, |intent: Intent| {
                if let Some(payment) = intent.payment()
                    && intent.status == "requires_capture"
                {
                    let amount = intent.amount_capturable.unwrap_or(intent.amount);
                    let kept = intent.currency().map(|currency| Money { amount, currency });
                    let listed = intent.listed(payment, kept);
                    listing.insert(intent.id.clone(), listed);
                }
                intent.id
            })
            .await?;
            Ok(listing)
        })
    }

    fn charge_record<'a>(
        &'a self,
        permit: &'a Permit<'a>,
        name: &'a str,
    ) -> Response<'a, Option<ChargeRecord>> {
        Box::pin(with_retries(move || async move {
            let intent = self.intent(permit, name).await?;
            let Some(intent) = intent.filter(|it| it.payment().is_some()) else { return Ok(None) };
            let found = self.charge_and_disputes(permit, &intent, true).await?;
            Ok(intent.currency().zip(found).map(|(currency, (charge, cases))| ChargeRecord {
                cases,
                currency,
                charge,
            }))
        }))
    }
}

impl Stripe {
    pub(super) fn new(options: &StripeOptions) -> Result<Self, PaymentSetupError> {
        let secret = read_secret(SECRET_SETTING, &options.secret_file)?;
        let mut webhook_secrets = Vec::new();
        if !options.webhook_secret_file.is_empty() {
            let lines = read_secrets(WEBHOOK_SETTING, &options.webhook_secret_file)?;
            webhook_secrets.extend(lines.into_iter().map(|line| (Millis::MAX, line)));
        }
        Self::of(&options.url, &secret, &options.client_key, webhook_secrets, options.methods)
    }

    pub(super) fn of(
        url: &ProviderUrl,
        secret: &str,
        client_key: &str,
        webhook_secrets: Vec<WebhookSecret>,
        methods: StripeMethods,
    ) -> Result<Self, PaymentSetupError> {
        let key = SECRET_SETTING;
        check_pair((key, secret), ("payments.stripe.client_key", client_key))?;
        let headers =
            headers(secret).ok_or(PaymentSetupError::Secret { key, expected: "a secret key" })?;
        let is_api_key = |it: &str| ["sk_", "rk_", "pk_"].iter().any(|kind| it.starts_with(kind));
        if webhook_secrets.iter().any(|(_, secret)| is_api_key(secret)) {
            let expected = "signing secrets (whsec_...), not an API key";
            return Err(PaymentSetupError::Secret { key: WEBHOOK_SETTING, expected });
        }
        Ok(Self {
            is_live: super::options::is_live(secret),
            http: HttpClient::new(url, headers)?,
            client_key: client_key.to_owned(),
            methods,
            webhook_secrets,
            mismatches: Default::default(),
        })
    }

    async fn intent(&self, permit: &Permit<'_>, id: &str) -> Result<Option<Intent>, CallError> {
        let Ok(id) = name_in_path(id) else { return Ok(None) };
        let path = format!("{INTENTS}/{id}?expand%5B%5D=latest_charge");
        match self.send(permit, Outgoing::get("retrieve", &path)).await? {
            Ok(intent) => Ok(Some(intent)),
            Err((StatusCode::NOT_FOUND, _)) => Ok(None),
            Err(_) => Err(CallError::refused("refused")),
        }
    }

    /// Returns the charge that a payment intent has captured, fetching its refunds and dispute from
    /// Stripe, or `None` if nothing was captured. If `may_have_refunds` is set, refunds are fetched even
    /// when the intent shows none, because an intent does not show failed refunds.
    async fn charge(
        &self,
        permit: &Permit<'_>,
        intent: &Intent,
        may_have_refunds: bool,
    ) -> Result<Option<Charge>, CallError> {
        let found = self.charge_and_disputes(permit, intent, may_have_refunds).await?;
        Ok(found.map(|(charge, _)| charge))
    }

    /// Like [`Self::charge`], but also returns all disputes, oldest first.
    async fn charge_and_disputes(
        &self,
        permit: &Permit<'_>,
        intent: &Intent,
        may_have_refunds: bool,
    ) -> Result<Option<(Charge, Vec<DisputeCase>)>, CallError> {
        let Some(mut charge) = bare_charge(intent) else { return Ok(None) };
        let query = format!("?payment_intent={}&limit=100", name_in_path(&intent.id)?);
        let is_its =
            |of: &Option<Expandable<Intent>>| of.as_ref().is_none_or(|of| of.id() == intent.id);
        if may_have_refunds || intent.refunded() > 0 {
            let page: Page<Refund> = self.page(permit, REFUNDS, &query).await?;
            let refunds = page.data.iter().rev().filter(|refund| is_its(&refund.payment_intent));
            charge.refunds = refunds.map(Refund::fact).collect();
        }
        let mut cases = Vec::new();
        if intent.is_disputed() {
            cases = match self.page::<Dispute>(permit, DISPUTES, &query).await {
                Ok(page) => page
                    .data
                    .iter()
                    .rev()
                    .filter(|it| is_its(&it.payment_intent))
                    .map(Dispute::fact)
                    .collect(),
                // The API key lacks the permission to read disputes. Record the dispute as open, because
                // its existence is enough to stop the shipment.
                Err(error) if error.code == PERMISSION_MISSING => {
                    tracing::error!("Stripe's disputes cannot be read; let the key read them");
                    let provider_ref = intent.id.clone();
                    let amount = charge.amount;
                    vec![
                        facts::Dispute { provider_ref, status: DisputeStatus::Open, amount }.into(),
                    ]
                }
                Err(error) => return Err(error),
            };
        }
        charge.dispute = cases.last().map(|case| case.dispute.clone());
        Ok(Some((charge, cases)))
    }

    /// Fetches all pages of the Stripe list at path `list`, and calls `visit` with each object.
    /// `visit` must return the object's id, which is the cursor for the next page.
    async fn each<T: DeserializeOwned>(
        &self,
        permit: &Permit<'_>,
        list: &'static str,
        query: &str,
        mut visit: impl FnMut(T) -> String,
    ) -> Result<(), CallError> {
        let mut next = query.to_owned();
        loop {
            let page: Page<T> = with_retries(|| self.page(permit, list, &next)).await?;
            let mut cursor = None;
            for object in page.data {
                cursor = Some(visit(object));
            }
            let Some(cursor) = cursor else { return Ok(()) };
            if !page.has_more {
                return Ok(());
            }
            next = format!("{query}&starting_after={}", name_in_path(&cursor)?);
        }
    }

    async fn page<T: DeserializeOwned>(
        &self,
        permit: &Permit<'_>,
        list: &'static str,
        query: &str,
    ) -> Result<Page<T>, CallError> {
        let page = self.send(permit, Outgoing::get(list, &format!("{list}{query}"))).await?;
        page.map_err(|_| CallError::refused("list_refused"))
    }

    async fn send<T: DeserializeOwned>(
        &self,
        permit: &Permit<'_>,
        request: Outgoing<'_>,
    ) -> Result<ApiResult<T>, CallError> {
        let endpoint = request.endpoint;
        let reply = self.http.send(permit, request).await?;
        let failed = |code, kind| Err(CallError { code, kind });
        match reply.status {
            StatusCode::OK => {
                if let Some(status) = self.http.json::<Statuses>(&reply)?.unknown() {
                    self.http.notes.failed(STATUS, &status);
                }
                self.http.json(&reply).map(Ok)
            }
            StatusCode::UNAUTHORIZED => failed("secret_key_refused", Failure::Misconfigured),
            StatusCode::FORBIDDEN => {
                self.http.notes.refused(endpoint, PERMISSION_MISSING, permit);
                failed(PERMISSION_MISSING, Failure::Misconfigured)
            }
            // An earlier request with the same idempotency key is still running.
            StatusCode::CONFLICT => failed("busy", Failure::Busy(reply.retry_after)),
            status if status.is_client_error() => {
                self.http.json(&reply).map(|ErrorBody { error }| Err((status, error)))
            }
            _ => Err(reply.failure()),
        }
    }
}

/// Returns the headers of a request with this API key, or `None` if the key cannot be sent in a header.
fn headers(key: &str) -> Option<HeaderMap> {
    let authorization = HeaderValue::try_from(format!("Bearer {key}")).ok()?;
    let version =
        (HeaderName::from_static("stripe-version"), HeaderValue::from_static(API_VERSION));
    Some(HeaderMap::from_iter([(header::AUTHORIZATION, authorization), version]))
}

/// Returns the id of the order's Stripe payment intent, or `None` if it has none.
fn chosen(order: &Order) -> Option<&str> {
    let method = order.payment.method.as_ref().filter(|it| it.provider == Provider::Stripe);
    method?.reference.as_deref()
}

fn has_refunds(order: &Order) -> bool {
    !refunds::listed(order).is_empty()
}

/// Returns the charge that an intent has captured, without its refunds and its dispute; `None` if
/// nothing was captured.
fn bare_charge(intent: &Intent) -> Option<Charge> {
    let provider_ref = intent.id.clone();
    let amount = intent.taken()?;
    Some(Charge { provider_ref, amount, refunds: Vec::new(), dispute: None })
}

fn progress(intent: &Intent, charge: Option<&Charge>, total: i64) -> Progress {
    match (intent.status.as_str(), charge) {
        (_, Some(charge)) if charge.kept() > 0 => Progress::Captured(charge.clone()),
        ("canceled", _) | (_, Some(_)) => Progress::declined("canceled_at_provider", true),
        ("requires_capture", _) if intent.amount_capturable.unwrap_or(intent.amount) == total => {
            Progress::Authorized
        }
        ("requires_capture", _) => Progress::declined("amount_mismatch", true),
        // The buyer has not authorised the payment.
        ("requires_payment_method" | "requires_confirmation" | "requires_action", _) => {
            let error = intent.last_payment_error.as_ref();
            error.map_or_else(|| Progress::declined(ACTION_REQUIRED, false), declined)
        }
        _ => Progress::Processing,
    }
}

fn declined(error: &ApiError) -> Progress {
    let code = error.decline_code.as_deref().or(error.code.as_deref());
    Progress::declined(code.filter(|it| DECLINED.contains(it)).unwrap_or("card_declined"), false)
}

/// Builds the query string that lists the Stripe objects created in `period`, 100 per page, with
/// the field `expand` expanded.
fn created_in(period: &Range<Millis>, expand: &str) -> String {
    let seconds = |at: Millis| at.get().div_euclid(1000).to_string();
    Serializer::for_suffix("?".to_owned(), 1)
        .append_pair("created[gte]", &seconds(period.start))
        .append_pair("created[lt]", &seconds(period.end))
        .append_pair("limit", "100")
        .append_pair("expand[]", expand)
        .finish()
}
