//! What the pages read from the responses of the API.

use serde::Deserialize;

#[derive(Deserialize)]
pub(super) struct List<T> {
    pub(super) data: Vec<T>,
    pub(super) next_cursor: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Money {
    pub(super) amount: i64,
    pub(super) currency: String,
}

#[derive(Deserialize)]
pub(super) struct Stock {
    pub(super) stocked: Option<u64>,
    pub(super) held: Option<u64>,
    pub(super) sold: Option<u64>,
    pub(super) waiting: Option<u64>,
    /// `None` if the sale does not disclose it.
    pub(super) available: Option<u64>,
    pub(super) level: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Sale {
    pub(super) id: String,
    pub(super) product_id: String,
    pub(super) title: String,
    pub(super) price: Money,
    pub(super) opens_at: String,
    pub(super) closes_at: Option<String>,
    pub(super) per_customer_limit: u32,
    pub(super) paused: bool,
    pub(super) state: String,
    pub(super) waitlist: bool,
    pub(super) stock: Stock,
}

#[derive(Deserialize)]
pub(super) struct Product {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) description: Option<String>,
    pub(super) image_url: Option<String>,
    pub(super) price: Money,
    pub(super) status: String,
    pub(super) waitlist: bool,
    pub(super) stock: Stock,
    #[serde(default)]
    pub(super) sales: Vec<Sale>,
}

#[derive(Deserialize)]
pub(super) struct Order {
    pub(super) id: String,
    pub(super) customer_id: String,
    pub(super) status: String,
    pub(super) lines: Vec<Line>,
    pub(super) total: Money,
    pub(super) pay_by: Option<String>,
    pub(super) placed_at: String,
    pub(super) payment: Payment,
    pub(super) tracking_no: Option<String>,
    pub(super) reason: Option<String>,
    pub(super) address: Option<Address>,
    pub(super) ticket: u64,
    /// The log entry that last changed it.
    pub(super) revision: u64,
}

#[derive(Deserialize)]
pub(super) struct Line {
    pub(super) sale_id: Option<String>,
    pub(super) product_id: String,
    pub(super) name: String,
    pub(super) quantity: u32,
    pub(super) unit_price: Money,
}

#[derive(Deserialize)]
pub(super) struct Payment {
    pub(super) id: String,
    pub(super) status: String,
    pub(super) decline_code: Option<String>,
    pub(super) refunds: Vec<Refund>,
    #[serde(default)]
    pub(super) refusals: Vec<Refusal>,
    pub(super) provider: Option<String>,
    pub(super) checkout: Option<Checkout>,
}

/// What the script of a payment provider needs.
#[derive(Deserialize)]
pub(super) struct Checkout {
    pub(super) client_key: String,
    pub(super) client_secret: Option<String>,
    pub(super) provider_order_id: Option<String>,
    pub(super) order_name: String,
    pub(super) customer_email: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Refund {
    pub(super) amount: Money,
    pub(super) status: String,
    pub(super) reason: String,
    pub(super) failure_code: Option<String>,
    pub(super) created_at: String,
}

/// A provider that does not take a payment.
#[derive(Deserialize)]
pub(super) struct Refusal {
    pub(super) provider: String,
    pub(super) code: String,
}

#[derive(Deserialize)]
pub(super) struct Method {
    pub(super) provider: String,
    pub(super) available: bool,
}

#[derive(Deserialize)]
pub(super) struct Address {
    /// Only of a saved address.
    #[serde(default)]
    pub(super) id: String,
    #[serde(default)]
    pub(super) is_default: bool,
    pub(super) recipient: String,
    pub(super) phone: String,
    pub(super) postcode: Option<String>,
    pub(super) region: Option<String>,
    pub(super) city: Option<String>,
    pub(super) line1: String,
    pub(super) line2: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Wish {
    pub(super) target_id: String,
    pub(super) name: String,
    pub(super) title: Option<String>,
    pub(super) quantity: u32,
    pub(super) unit_price: Money,
    pub(super) state: String,
}

#[derive(Deserialize)]
pub(super) struct Place {
    pub(super) id: String,
    pub(super) status: String,
    pub(super) sale_id: Option<String>,
    pub(super) product_id: Option<String>,
    pub(super) quantity: u32,
    pub(super) position: Option<u32>,
    pub(super) position_exact: bool,
    pub(super) order_id: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct User {
    pub(super) name: Option<String>,
    pub(super) email: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Proof {
    pub(super) verification_token: String,
}

#[derive(Deserialize)]
pub(super) struct Tokens {
    pub(super) access_token: String,
    pub(super) refresh_token: String,
    pub(super) expires_in_seconds: u64,
}

/// A new session.
#[derive(Deserialize)]
pub(super) struct Login {
    #[serde(flatten)]
    pub(super) tokens: Tokens,
    pub(super) device_token: String,
}

/// Log time.
#[derive(Deserialize)]
pub(super) struct Now {
    pub(super) now: String,
}

#[derive(Deserialize)]
pub(super) struct Revealed {
    pub(super) address: Option<Address>,
}

/// A problem document. The API has put its texts into the visitor's language.
#[derive(Deserialize)]
pub(super) struct Problem {
    pub(super) status: u16,
    pub(super) code: String,
    pub(super) title: String,
    pub(super) detail: Option<String>,
    #[serde(default)]
    pub(super) retryable: bool,
    /// From the header, in seconds.
    #[serde(skip)]
    pub(super) retry_after: Option<u32>,
    #[serde(default)]
    pub(super) errors: Vec<FieldError>,
    pub(super) order_id: Option<String>,
    pub(super) ticket: Option<u64>,
    waitlist_url: Option<String>,
    sale_id: Option<String>,
    product_id: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct FieldError {
    pub(super) pointer: String,
    pub(super) detail: String,
}

impl Problem {
    /// The sale or product that the buyer may wait in line for.
    pub(super) fn line(&self) -> Option<&str> {
        self.waitlist_url.as_ref()?;
        self.sale_id.as_deref().or(self.product_id.as_deref())
    }

    /// Whether only the delivery address is missing.
    pub(super) fn wants_address(&self) -> bool {
        self.errors.iter().any(|error| error.pointer.starts_with("/address"))
    }

    /// A field that a page could not make sense of itself.
    pub(super) fn field(title: &str, name: &str, detail: String) -> Self {
        Self {
            retry_after: None,
            status: 422,
            code: "validation_failed".to_owned(),
            title: title.to_owned(),
            detail: None,
            retryable: false,
            errors: vec![FieldError { pointer: format!("/{name}"), detail }],
            order_id: None,
            ticket: None,
            waitlist_url: None,
            sale_id: None,
            product_id: None,
        }
    }
}
