//! The Toss Payments client. The buyer authenticates in the browser, and the money moves when the shop
//! confirms the payment.
//!
//! Each attempt has its own order id at Toss, such as `pay_...-1` and `pay_...-2`, so the shop can look
//! it up without trusting what a browser sent. Callbacks are not signed, so they are treated only as
//! hints.

mod codes;
mod objects;

use std::ops::Range;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;
use firstcome_domain::order::Order;
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::facts::{RefundEntry, Unpayable};
use firstcome_domain::value::{Currency, Money};
use form_urlencoded::Serializer;
use http::{HeaderMap, HeaderValue, StatusCode, header};
use serde::de::DeserializeOwned;
use serde_json::json;

use self::codes::{
    ACCOUNT, ALREADY_DONE, DECLINED, KEY_IN_USE, KEY_REFUSED, LATER, NOT_FOUND, TEMPORARY,
};
pub use self::objects::attempt_of;
use self::objects::{ErrorBody, NO_DEPOSITS, Payment, Transaction, order_id};
use super::credentials::{check_pair, read_secret};
use super::gateway::{
    CallError, CallbackResponse, ChargeList, ChargeRecord, Checkout, Failure, Gateway,
    ListedCharge, PaymentState, Progress, ProviderRequest, RefundResult, Response, name_in_path,
};
use super::http::{Content, HttpClient, Outgoing, with_retries};
use super::incidents::plain_code;
use super::incidents::{KEY, Notes, STATUS};
use super::limiter::{Limiter, Permit};
use super::options::{PaymentSetupError, ProviderUrl, TossOptions};

/// The timeout for a response. Toss asks clients to allow 60 seconds for a confirmation and for a list
/// of transactions.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(65);
const SECRET_SETTING: &str = "payments.toss.secret_file";
/// The smallest amount that can be paid by card, in won.
const AMOUNT_MIN: i64 = 100;
/// The number of transactions per page of Toss's transaction list.
const TRANSACTIONS_MAX: usize = 1000;
/// Korea is nine hours ahead of UTC, all year.
const KOREA_MS: i64 = 9 * 60 * 60 * 1000;

/// The Toss Payments client for the shop's account.
pub(super) struct Toss {
    /// Whether the secret key moves real money, if it says so.
    is_live: Option<bool>,
    http: HttpClient,
    client_key: String,
}

/// Toss's response to a request that it understood: the object, or the error code.
type ApiResult<T = Payment> = Result<T, String>;

impl Gateway for Toss {
    fn is_live(&self) -> Option<bool> {
        self.is_live
    }

    fn refusal(&self, total: Money) -> Option<Unpayable> {
        if total.amount >= AMOUNT_MIN {
            return None;
        }
        Some(Unpayable::AmountTooSmall)
    }

    fn checkout(&self, order: &Order) -> Option<Checkout> {
        let next = order_id(order.payment_id(), order.payment.attempt.saturating_add(1));
        Some(Checkout {
            client_key: self.client_key.clone(),
            order_id: Some(next),
            email_chars_max: 100,
        })
    }

    fn read_callback<'a>(&'a self, _: &'a Limiter, body: &'a [u8]) -> CallbackResponse<'a> {
        Box::pin(async { Ok(objects::parse_callback(body)) })
    }

    fn notes(&self) -> Option<&Notes> {
        Some(&self.http.notes)
    }

    fn has_payment<'a>(
        &'a self,
        permit: &'a Permit<'a>,
        name: Option<&'a str>,
    ) -> Response<'a, bool> {
        Box::pin(async move {
            let name = name.map_or(Ok("orders/no-such-order"), name_in_path)?;
            Ok(self.payment(permit, name).await?.is_some())
        })
    }

    fn confirm<'a>(&'a self, request: &'a ProviderRequest<'a>) -> Response<'a, Progress> {
        Box::pin(async move {
            let order = request.order;
            let key = request.attempt_key();
            let ours = order_id(order.payment_id(), order.payment.attempt);
            let body =
                json!({ "paymentKey": chosen(order), "orderId": ours, "amount": order.total });
            let confirm = Outgoing::post("confirm", "/v1/payments/confirm", Content::Json(body));
            let confirm = confirm.keyed(&key).only_if(&*request.may_take_money);
            match self.send::<Payment>(request.permit, confirm).await? {
                Ok(found) if found.order_id != ours => {
                    Err(CallError { code: "reply_mismatched", kind: Failure::Unknown })
                }
                Ok(found) => self.progress(request, &found).await,
                Err(code) if DECLINED.contains(&code.as_str()) => {
                    if ACCOUNT.contains(&code.as_str()) {
                        self.http.notes.refused("confirm", &code, request.permit);
                    }
                    Ok(Progress::declined(&plain_code(&code), false))
                }
                Err(code) => {
                    if !ALREADY_DONE.contains(&code.as_str()) {
                        self.unlisted(&code);
                    }
                    Ok(Progress::Processing)
                }
            }
        })
    }

    /// Fetches from Toss the charges of all of the order's payment attempts, and the state of the latest
    /// attempt. Earlier attempts are included because money may still arrive for one that the buyer
    /// abandoned.
    fn inspect<'a>(&'a self, request: &'a ProviderRequest<'a>) -> Response<'a, PaymentState> {
        Box::pin(async move {
            let order = request.order;
            let mut statement = PaymentState {
                disputed: Vec::new(),
                charges: Vec::new(),
                attempt: Progress::Absent,
                is_open: false,
                is_under_way: false,
            };
            for attempt in (1..=order.payment.attempt).rev() {
                let ours = order_id(order.payment_id(), attempt);
                let is_last = attempt == order.payment.attempt;
                // Look up the latest payment attempt by the payment key that the browser sent. Its Toss
                // order id may be ambiguous, because the buyer may have authenticated that attempt
                // twice.
                let key = chosen(order).filter(|key| is_last && name_in_path(key).is_ok());
                let name = key.map_or_else(|| format!("orders/{ours}"), str::to_owned);
                let found = self.payment(request.permit, &name).await?;
                // Skip a payment with another order id, because a browser may send the key of somebody
                // else's payment.
                let Some(found) = found.filter(|found| found.order_id == ours) else { continue };
                let progress = self.progress(request, &found).await?;
                statement.is_open |=
                    matches!(progress, Progress::Authorized | Progress::Processing);
                statement.charges.extend(found.charge());
                if is_last {
                    statement.attempt = progress;
                }
            }
            Ok(statement)
        })
    }

    fn refund<'a>(
        &'a self,
        request: &'a ProviderRequest<'a>,
        name: &'a str,
        refund: &'a RefundEntry,
    ) -> Response<'a, RefundResult> {
        Box::pin(async move {
            let refused = |code: &str| Ok(RefundResult::Refused(plain_code(code)));
            let Ok(name) = name_in_path(name) else { return refused("not_found") };
            let found = self.payment(request.permit, name).await?;
            let Some((charge, found)) = found.and_then(|it| Some((it.charge()?, it))) else {
                return refused("not_found");
            };
            let amount = request.left_of(refund, &charge);
            // An earlier attempt has made this refund, or the charge has nothing left to refund.
            if amount <= 0 {
                return Ok(RefundResult::Charge(charge));
            }
            if found.virtual_account.is_some() {
                // To refund a deposit into a virtual account, Toss needs the buyer's bank account, which
                // the shop does not know.
                return refused("refund_account_required");
            }
            let mut body = json!({ "cancelReason": refund.id.to_string() });
            // Send the amount of a partial refund explicitly. Without it, Toss refunds the whole
            // remaining balance, which may have changed since it was read.
            if amount < charge.amount {
                body["cancelAmount"] = amount.into();
                // Work out the refund's tax-free part. Toss treats the rest as taxed, and a payment that
                // was made without a tax-free part has none to refund.
                let ours = request.order.refund_tax_free(refund.id).unwrap_or_default();
                let tax_free = match found.tax_free_amount {
                    // Cap the taxed and the tax-free part of the refund at the payment's remaining taxed
                    // and tax-free amounts.
                    Some(left) => ours.max(amount - (charge.kept() - left)).min(left),
                    None if request.order.tax() > 0 => ours,
                    None => 0,
                }
                .min(amount);
                if tax_free > 0 {
                    body["taxFreeAmount"] = tax_free.into();
                }
            }
            let path = cancel_path(name)?;
            let key = request.refund_key(refund);
            let cancel = Outgoing::post("cancel", &path, Content::Json(body)).keyed(&key);
            match self.send::<Payment>(request.permit, cancel).await? {
                Ok(found) => {
                    let Some(mut charge) = found.charge() else { return refused("not_found") };
                    // Toss may not echo the cancellation reason, which carries our refund id. The
                    // response is still about this refund, so give that id to the last refund in it.
                    if charge.refunds.iter().all(|it| it.id != Some(refund.id))
                        && let Some(made) = charge.refunds.last_mut()
                    {
                        made.id.get_or_insert(refund.id);
                    }
                    Ok(RefundResult::Charge(charge))
                }
                // Somebody else has already refunded the payment. Retry, so that the next attempt sees
                // their refund.
                Err(code) if ALREADY_DONE.contains(&code.as_str()) => {
                    Err(CallError::refused("temporary_error"))
                }
                Err(code) => refused(&code),
            }
        })
    }

    fn refund_rest<'a>(
        &'a self,
        permit: &'a Permit<'a>,
        name: &'a str,
    ) -> Response<'a, Result<(), String>> {
        Box::pin(with_retries(move || async move {
            // Without an amount, Toss refunds the remaining balance, so the request is safe to repeat
            // without an idempotency key.
            let path = cancel_path(name)?;
            let body = json!({ "cancelReason": "order not found" });
            let cancel = Outgoing::post("cancel", &path, Content::Json(body));
            Ok(match self.send::<Payment>(permit, cancel).await? {
                Err(code) if !ALREADY_DONE.contains(&code.as_str()) => Err(plain_code(&code)),
                _ => Ok(()),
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
            let mut after = None;
            loop {
                let path = transactions_path(&period, after.as_deref());
                let page = with_retries(|| self.send(permit, Outgoing::get("transactions", &path)))
                    .await?;
                let page: Vec<Transaction> =
                    page.map_err(|_| CallError::refused("list_refused"))?;
                for found in &page {
                    let Some((payment, _)) = attempt_of(&found.order_id) else { continue };
                    let kept = found.taken();
                    let claims = Vec::new();
                    let listed = ListedCharge {
                        payment,
                        kept,
                        claims,
                        email: None,
                        order_number: None,
                        shop: None,
                    };
                    // If a payment has several transactions, the list does not show how much of it is
                    // still unrefunded. That takes a lookup of the payment itself.
                    let entry = listing.entry(found.payment_key.clone());
                    entry.and_modify(|listed| listed.kept = None).or_insert(listed);
                }
                let last = page.last().map(|last| last.key.clone());
                if page.len() < TRANSACTIONS_MAX || last == after {
                    return Ok(listing);
                }
                after = last;
            }
        })
    }

    fn charge_record<'a>(
        &'a self,
        permit: &'a Permit<'a>,
        name: &'a str,
    ) -> Response<'a, Option<ChargeRecord>> {
        Box::pin(async move {
            let Ok(name) = name_in_path(name) else { return Ok(None) };
            let found = with_retries(|| self.payment(permit, name)).await?;
            let found = found.filter(|found| attempt_of(&found.order_id).is_some());
            Ok(found.and_then(|found| {
                Some(ChargeRecord {
                    cases: Vec::new(),
                    currency: Currency::new(&found.currency)?,
                    charge: found.charge()?,
                })
            }))
        })
    }
}

impl Toss {
    pub(super) fn new(options: &TossOptions) -> Result<Self, PaymentSetupError> {
        let secret = read_secret(SECRET_SETTING, &options.secret_file)?;
        Self::of(&options.url, &secret, &options.client_key)
    }

    pub(super) fn of(
        url: &ProviderUrl,
        secret: &str,
        client_key: &str,
    ) -> Result<Self, PaymentSetupError> {
        let key = SECRET_SETTING;
        check_pair((key, secret), ("payments.toss.client_key", client_key))?;
        let credentials = format!("Basic {}", STANDARD.encode(format!("{secret}:")));
        let authorization = HeaderValue::try_from(credentials)
            .map_err(|_| PaymentSetupError::Secret { key, expected: "a secret key" })?;
        let headers = HeaderMap::from_iter([(header::AUTHORIZATION, authorization)]);
        Ok(Self {
            is_live: super::options::is_live(secret),
            http: HttpClient::new(url, headers)?,
            client_key: client_key.to_owned(),
        })
    }

    /// Returns the progress of a Toss payment. A payment that awaits a bank transfer into a virtual
    /// account is canceled first: the transfer could arrive hours later, when the order's units are no
    /// longer reserved, and could not be refunded without the buyer's bank account.
    async fn progress(
        &self,
        request: &ProviderRequest<'_>,
        found: &Payment,
    ) -> Result<Progress, CallError> {
        if found.status != "WAITING_FOR_DEPOSIT" {
            return in_currency_of(request.order, found)?
                .progress()
                .map_err(|status| self.unlisted(status));
        }
        // Send the cancellation without an idempotency key, so that Toss does not replay an earlier
        // failure. That is safe, because no money can move.
        let path = cancel_path(&found.key)?;
        let body = json!({ "cancelReason": NO_DEPOSITS });
        let cancel = Outgoing::post("cancel", &path, Content::Json(body));
        match self.send::<Payment>(request.permit, cancel).await {
            Ok(Ok(closed)) => closed.progress().map_err(|status| self.unlisted(status)),
            // If the cancellation fails, report the payment as still processing, so that it is looked
            // up again later. Toss has already accepted our request to confirm it.
            _ => Ok(Progress::Processing),
        }
    }

    /// Records an incident for a Toss status or error code that this release does not know, and returns
    /// the error that the provider call should fail with.
    fn unlisted(&self, word: &str) -> CallError {
        self.http.notes.failed(STATUS, word);
        CallError::refused("unlisted_code")
    }

    /// Fetches a Toss payment. `name` is its payment key, or `orders/ORDER_ID`. Returns `None` if
    /// Toss has no such payment.
    async fn payment(&self, permit: &Permit<'_>, name: &str) -> Result<Option<Payment>, CallError> {
        match self
            .send::<Payment>(permit, Outgoing::get("retrieve", &format!("/v1/payments/{name}")))
            .await?
        {
            Ok(found) => {
                if let Some(status) = found.unknown_cancel_status() {
                    self.unlisted(status);
                }
                Ok(Some(found))
            }
            Err(code) if NOT_FOUND.contains(&code.as_str()) => Ok(None),
            Err(code) => Err(self.unlisted(&code)),
        }
    }

    async fn send<T: DeserializeOwned>(
        &self,
        permit: &Permit<'_>,
        request: Outgoing<'_>,
    ) -> Result<ApiResult<T>, CallError> {
        let reply = self.http.send(permit, request).await?;
        let failed = |code, kind| Err(CallError { code, kind });
        if reply.status == StatusCode::OK {
            return self.http.json(&reply).map(Ok);
        }
        if !reply.status.is_client_error() {
            return Err(reply.failure());
        }
        let ErrorBody { code } = self.http.json(&reply)?;
        match code.as_str() {
            KEY_IN_USE => failed("busy", Failure::Busy(reply.retry_after)),
            code if LATER.contains(&code) => {
                failed(reply.code_of_temporary_error(), Failure::Busy(reply.retry_after))
            }
            code if TEMPORARY.contains(&code) => {
                failed(reply.code_of_temporary_error(), Failure::Unknown)
            }
            code if KEY_REFUSED.contains(&code) => {
                self.http.notes.refused(KEY, code, permit);
                failed("secret_key_refused", Failure::Misconfigured)
            }
            _ => Ok(Err(code)),
        }
    }
}

/// Returns the Toss payment key that the buyer's browser submitted for the order. Returns `None` if
/// there is none, or the order uses another provider.
fn chosen(order: &Order) -> Option<&str> {
    let method = order.payment.method.as_ref().filter(|it| it.provider == Provider::Toss);
    method?.reference.as_deref()
}

fn cancel_path(name: &str) -> Result<String, CallError> {
    Ok(format!("/v1/payments/{}/cancel", name_in_path(name)?))
}

/// Returns the Toss payment `found` if it is in the order's currency. Otherwise fails, because the
/// amounts cannot be compared and staff must check the payment.
fn in_currency_of<'p>(order: &Order, found: &'p Payment) -> Result<&'p Payment, CallError> {
    if found.currency != order.currency.as_str() {
        return Err(CallError::refused("currency_differs"));
    }
    Ok(found)
}

/// Returns the path of one page of a period's transactions. Toss reads times without a zone as
/// Korean time, and includes the end time.
fn transactions_path(period: &Range<Millis>, after: Option<&str>) -> String {
    let in_korea = |at: Millis| rfc3339::format(at.plus(KOREA_MS)).replace('Z', "");
    let mut query = Serializer::new(String::new());
    query
        .append_pair("startDate", &in_korea(period.start))
        .append_pair("endDate", &in_korea(period.end.plus(-1)))
        .append_pair("limit", &TRANSACTIONS_MAX.to_string());
    if let Some(after) = after {
        query.append_pair("startingAfter", after);
    }
    format!("/v1/transactions?{}", query.finish())
}
