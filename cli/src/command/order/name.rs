//! How the command line names an order: by its id, or by the number that mails and pages show.

use std::convert::Infallible;
use std::fmt;
use std::str::FromStr;

use firstcome_api_types::list::List;
use firstcome_api_types::order::OrderBody;
use firstcome_domain::id::PaymentId;
use firstcome_domain::order::OrderNumber;
use firstcome_input::code;

use crate::client::{Client, escape, page};
use crate::exit::{Exit, ExitError};

/// An order's id or number. The node says whether it names an order.
#[derive(Clone)]
pub(crate) struct OrderName(String);

impl FromStr for OrderName {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<Self, Infallible> {
        let name = code::id(text);
        Ok(Self(name.strip_prefix('#').unwrap_or(&name).to_owned()))
    }
}

/// As a segment of a path.
impl fmt::Display for OrderName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&escape(&self.0))
    }
}

impl OrderName {
    /// Its path for staff.
    pub(crate) fn staff_path(&self) -> String {
        format!("/v1/admin/orders/{self}")
    }

    /// The path of its payment for staff. The payment's own id names it too.
    pub(crate) async fn payment_path(&self, client: &Client) -> anyhow::Result<String> {
        let id = if self.0.starts_with(PaymentId::PREFIX) {
            self.to_string()
        } else {
            client.get::<OrderBody>(&self.staff_path()).await?.payment.id
        };
        Ok(format!("/v1/admin/payments/{id}"))
    }

    /// Its path for its customer. That takes only ids, so a number is looked up among their orders.
    pub(super) async fn own_path(&self, client: &Client) -> anyhow::Result<String> {
        let Ok(number) = self.0.parse::<OrderNumber>() else {
            return Ok(format!("/v1/orders/{self}"));
        };
        let (wanted, mut cursor) = (number.to_string(), None::<String>);
        loop {
            let path = page("/v1/orders", 100, cursor.as_deref(), &[]);
            let orders: List<OrderBody> = client.get(&path).await?;
            if let Some(order) = orders.data.iter().find(|order| order.name() == wanted) {
                return Ok(format!("/v1/orders/{}", order.id));
            }
            cursor = orders.next_cursor;
            if cursor.is_none() {
                let message = format!(
                    "none of your orders has the number {wanted}; staff add --staff to show, cancel \
                     and address"
                );
                return Err(ExitError::new(Exit::Refused, message).into());
            }
        }
    }
}
