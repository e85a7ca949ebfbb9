//! Creates the `PaymentIntent` of an order.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_domain::payment::facts::Unpayable;
use firstcome_domain::value::Money;
use form_urlencoded::Serializer;
use zeroize::Zeroizing;

use super::objects::{ApiError, Intent};
use super::{ApiResult, INTENTS, Stripe, pre_orders};
use crate::payment::gateway::{Buyer, CallError, Created, ProviderRequest, description};
use crate::payment::http::{Content, Outgoing};
use crate::payment::incidents::STATUS;
use crate::payment::limiter::Permit;
use crate::payment::options::StripeMethods;

/// The names and values of a request's parameters.
pub(super) type Parameters = Vec<(&'static str, String)>;

impl Stripe {
    /// Creates a `PaymentIntent` for the order's total. If Stripe refuses the buyer's e-mail address or
    /// delivery address, the intent is created without it, so that the buyer can still pay.
    pub(super) async fn create_intent(
        &self,
        request: &ProviderRequest<'_>,
        mut buyer: Buyer,
    ) -> Result<Created, CallError> {
        let order = request.order;
        let permit = request.permit;
        let total = Money { amount: order.total, currency: order.currency };
        buyer.address.take_if(|_| self.methods == StripeMethods::Card);
        let allowed = pre_orders::suited_methods(order, request.now);
        let error = loop {
            let parameters = parameters(request, &buyer);
            let error =
                match self.post_intent(permit, total, allowed.as_deref(), parameters).await? {
                    Ok(Intent { id: reference, client_secret, .. }) => {
                        let client_secret = Zeroizing::new(client_secret.unwrap_or_default());
                        return Ok(Created::Object { reference, client_secret });
                    }
                    Err((_, error)) => error,
                };
            let param = error.param.as_deref().unwrap_or_default();
            let is_email =
                param == "receipt_email" || error.code.as_deref() == Some("email_invalid");
            let is_dropped = buyer.email.take_if(|_| is_email).is_some()
                || buyer.address.take_if(|_| param.starts_with("shipping")).is_some();
            if !is_dropped {
                break error;
            }
        };
        if let Some(cause) = unpayable(&error) {
            return Ok(Created::Refused(cause));
        }
        let payment = order.payment_id();
        let ApiError { code, param, request_log_url, .. } = error;
        let explanation = permit.explanation();
        tracing::error!(%payment, code, param, explanation, request_log_url, "Stripe refused to create a payment");
        // An error that names a parameter may affect only this order, so it is not recorded as a general
        // failure to create payments.
        let subject = if param.is_some() { STATUS } else { "create" };
        let code = code.or(param);
        self.http.notes.refused(subject, code.as_deref().unwrap_or("create_refused"), permit);
        Err(CallError::refused("create_refused"))
    }

    /// Asks Stripe for a `PaymentIntent` with manual capture, so Stripe offers only payment methods that
    /// can authorise now and capture later. `allowed` limits them further. The request needs no idempotency key: if a reply gets lost,
    /// a second intent does no harm, because nobody ever sees the first.
    pub(super) async fn post_intent(
        &self,
        permit: &Permit<'_>,
        total: Money,
        allowed: Option<&[&str]>,
        more: Parameters,
    ) -> Result<ApiResult<Intent>, CallError> {
        let methods =
            match if self.methods == StripeMethods::Card { Some(&["card"][..]) } else { allowed } {
                Some(all) => all.iter().map(|it| ("allowed_payment_method_types[]", *it)).collect(),
                None => vec![("automatic_payment_methods[enabled]", "true")],
            };
        let form = Serializer::new(String::new())
            .append_pair("amount", &total.amount.to_string())
            .append_pair("currency", &total.currency.as_str().to_ascii_lowercase())
            .append_pair("capture_method", "manual")
            .extend_pairs(methods)
            .extend_pairs(more)
            .finish();
        self.send(permit, Outgoing::post("create", INTENTS, Content::Form(form))).await
    }
}

/// Returns why the order's total can never be paid with Stripe, if `error` says that the amount is too
/// small or too large, or that the currency is not supported.
pub(super) fn unpayable(error: &ApiError) -> Option<Unpayable> {
    match (error.code.as_deref(), error.param.as_deref()) {
        (Some("amount_too_small"), _) => Some(Unpayable::AmountTooSmall),
        (Some("amount_too_large"), _) => Some(Unpayable::AmountTooLarge),
        (_, Some("currency")) => Some(Unpayable::CurrencyNotSupported),
        _ => None,
    }
}

/// Returns what Stripe is told about an order and its buyer. Stripe refuses empty values, so those are left
/// out.
fn parameters(request: &ProviderRequest<'_>, buyer: &Buyer) -> Parameters {
    let order = request.order;
    let number = order.number().map(|it| it.to_string());
    let suffix = number.as_ref().map_or_default(|it| format!(" ({it})"));
    let of_order = [
        ("description", Some(description(order) + &suffix)),
        ("receipt_email", buyer.email.clone()),
        ("metadata[payment_id]", Some(order.payment_id().to_string())),
        ("metadata[order_id]", Some(order.id.to_string())),
        ("metadata[order_number]", number),
        ("metadata[shop_id]", Some(request.shop.to_owned())),
    ];
    let all = of_order.into_iter().chain(buyer.address.iter().flat_map(shipping));
    all.filter_map(|(name, value)| Some((name, value.filter(|it| !it.is_empty())?))).collect()
}

fn shipping(it: &DeliveryAddress) -> [(&'static str, Option<String>); 7] {
    [
        ("shipping[name]", Some(it.recipient.clone())),
        ("shipping[address][line1]", Some(it.line1.clone())),
        ("shipping[address][line2]", it.line2.clone()),
        ("shipping[address][city]", it.city.clone()),
        ("shipping[address][state]", it.region.clone()),
        ("shipping[address][postal_code]", it.postcode.clone()),
        ("shipping[address][country]", it.country.clone()),
    ]
}
