//! What the drivers are asked, and what they answer.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_domain::order::Order;
use firstcome_domain::payment::link::{Counterpart, Link, LinkCall, LinkState};

use crate::payment::gateway::{CallError, Failure};
use crate::payment::http::{HttpClient, Reply};
use crate::payment::incidents::{KEY, Notes, REACH, REFUSAL};
use crate::payment::limiter::Permit;

/// A small shop has one limit for all its routes.
pub(super) const ENDPOINT: &str = "shop";
pub(in crate::payment) const KEY_REFUSED: &str = "secret_key_refused";

/// Notes whether the shop has answered.
pub(in crate::payment) fn note_reach<T>(
    notes: &Notes,
    answer: Result<T, CallError>,
) -> Result<T, CallError> {
    match &answer {
        Ok(_) => notes.worked(REACH),
        Err(CallError { code, kind: Failure::NotSent | Failure::Unknown }) => {
            notes.failed(REACH, code);
        }
        Err(_) => {}
    }
    answer
}

/// A SKU, and how many units of it may be sold.
pub type Goods = (String, u64);

/// One call about a link.
pub(in crate::payment) struct LinkRequest<'a> {
    pub(in crate::payment) permit: &'a Permit<'a>,
    pub(in crate::payment) call: LinkCall,
    /// The order that the link was made for.
    pub(in crate::payment) order: &'a Order,
    pub(in crate::payment) number: u32,
    pub(in crate::payment) link: &'a Link,
    /// Only filled in to make the link.
    pub(in crate::payment) buyer: Buyer,
}

#[derive(Default)]
pub(in crate::payment) struct Buyer {
    pub(in crate::payment) email: Option<String>,
    pub(in crate::payment) address: Option<DeliveryAddress>,
    pub(in crate::payment) language: Option<String>,
}

/// What the other shop says of a link.
pub(in crate::payment) struct Answer {
    pub(in crate::payment) seen: Counterpart,
    pub(in crate::payment) url: Option<String>,
}

impl Answer {
    /// For a link that it does not have, or refuses to make.
    pub(super) const NONE: Self = Self {
        seen: Counterpart {
            state: LinkState::Closed,
            reference: String::new(),
            number: None,
            total: None,
            shop: None,
        },
        url: None,
    };
}

pub(super) fn require_success<'r>(
    http: &HttpClient,
    reply: &'r Reply,
) -> Result<&'r Reply, CallError> {
    match reply.status.as_u16() {
        200 | 201 => Ok(reply),
        401 | 403 => {
            http.notes.failed(KEY, KEY_REFUSED);
            Err(CallError { code: KEY_REFUSED, kind: Failure::Misconfigured })
        }
        500.. => Err(reply.failure()),
        status => {
            let code = http.json::<serde_json::Value>(reply).unwrap_or_default();
            http.notes.failed(REFUSAL, code["code"].as_str().unwrap_or(&format!("http_{status}")));
            Err(CallError::refused("refused"))
        }
    }
}
