//! A bridge: a program of the seller's that talks to their shop. Both directions are signed as webhooks are.

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;
use firstcome_domain::id::PaymentId;
use firstcome_domain::order::Line;
use firstcome_domain::payment::link::{Counterpart, LinkCall, LinkState};
use http::{HeaderMap, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};
use zeroize::Zeroizing;

use super::driver::{Answer, ENDPOINT, LinkRequest, require_success};
use crate::payment::gateway::CallError;
use crate::payment::http::{Content, HttpClient, Outgoing, Reply};
use crate::payment::incidents::{REFUSAL, STATUS};
use crate::payment::limiter::Permit;
use crate::webhook::signing;

pub(in crate::payment) struct Bridge {
    pub(super) http: HttpClient,
    path: String,
    secret: Zeroizing<Vec<u8>>,
}

#[derive(Deserialize)]
struct Response {
    state: String,
    url: Option<String>,
    number: Option<Value>,
    total: Option<MoneyBody>,
}

impl Bridge {
    pub(super) fn new(http: HttpClient, path: &str, secret: &str) -> Option<Self> {
        Some(Self { http, path: path.to_owned(), secret: signing::secret(secret)?.into() })
    }

    pub(super) fn has_signed(&self, headers: &HeaderMap, body: &[u8], now: Millis) -> bool {
        signing::is_valid(&self.secret, headers, body, now)
    }

    pub(super) async fn ask(&self, request: &LinkRequest<'_>) -> Result<Answer, CallError> {
        let LinkRequest { order, number, buyer, call, .. } = request;
        let action = match call {
            LinkCall::Open => "open",
            LinkCall::Close => "close",
            LinkCall::Flag => "flag",
            LinkCall::Read(_) | LinkCall::LastRead | LinkCall::Poll => "read",
        };
        let ours = order.number().map(|it| it.to_string());
        let mut body = envelope(action, order.payment_id(), *number, ours.as_deref());
        if *call == LinkCall::Open {
            let money = |amount| json!(MoneyBody::of(amount, order.currency));
            let line = |it: &Line| {
                json!({
                    "sku": it.extra.sku, "quantity": it.quantity,
                    "unit_price": money(it.unit_price.amount),
                    "tax_basis_points": it.extra.tax_basis_points,
                })
            };
            body["lines"] = order.lines.iter().map(line).collect();
            body["shipping"] = money(order.extra.shipping.amount);
            body["total"] = money(order.total);
            body["email"] = json!(buyer.email);
            body["address"] = json!(buyer.address);
            body["language"] = json!(buyer.language);
            body["pay_by"] = json!(order.pay_by.map(rfc3339::format));
        }
        let reply = self.send(request.permit, &body).await?;
        if reply.status == StatusCode::UNPROCESSABLE_ENTITY {
            let code = self.http.json::<Value>(&reply).unwrap_or_default();
            // A link that was never made cannot be found, and that is no fault.
            let exists = request.link.seen.as_ref().is_some_and(|it| it.number.is_some());
            if *call == LinkCall::Open || exists {
                self.http.notes.failed(REFUSAL, code["code"].as_str().unwrap_or_default());
            }
            return if exists { Err(CallError::refused("refused")) } else { Ok(Answer::NONE) };
        }
        let Response { state, url, number, total } =
            self.http.json(require_success(&self.http, &reply)?)?;
        let Some(state) = LinkState::ALL.into_iter().find(|it| it.as_str() == state) else {
            self.http.notes.failed(STATUS, &state);
            return Err(CallError::refused("status_unknown"));
        };
        let number = number.map(|it| it.as_str().map_or_else(|| it.to_string(), str::to_owned));
        let total = total.filter(|it| it.currency == order.currency.as_str()).map(|it| it.amount);
        Ok(Answer {
            seen: Counterpart { state, reference: String::new(), number, total, shop: None },
            url,
        })
    }

    /// Reads a link that nobody has, which still tests the secret.
    pub(super) async fn test(&self, permit: &Permit<'_>) -> Result<(), CallError> {
        let reply =
            self.send(permit, &envelope("read", PaymentId::new(0), 1, Some("000000"))).await?;
        if reply.status == StatusCode::UNPROCESSABLE_ENTITY {
            Ok(())
        } else {
            require_success(&self.http, &reply).map(drop)
        }
    }

    async fn send(&self, permit: &Permit<'_>, body: &Value) -> Result<Reply, CallError> {
        let id = format!("msg_{:032x}", rand::random::<u128>());
        let headers = signing::headers([self.secret.as_slice()], id, body.to_string().as_bytes());
        self.http
            .send(
                permit,
                Outgoing::post(ENDPOINT, &self.path, Content::Json(body.clone())).with(headers),
            )
            .await
    }
}

fn envelope(action: &str, payment: PaymentId, link: u32, order_number: Option<&str>) -> Value {
    json!({ "action": action, "payment_id": payment.to_string(), "link": link, "order_number": order_number })
}
