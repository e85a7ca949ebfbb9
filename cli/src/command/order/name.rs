//! How the command line names an order: by its id, or by the number that mails and pages show.

use std::convert::Infallible;
use std::str::FromStr;

use firstcome_api_types::op;
use firstcome_domain::id::PaymentId;
use firstcome_domain::order::OrderNumber;
use firstcome_input::code;
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};

/// An order's id or number. Only the node checks whether such an order exists.
#[derive(Clone)]
pub(crate) struct OrderName(String);

impl FromStr for OrderName {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<Self, Infallible> {
        let name = code::id(text);
        Ok(Self(name.strip_prefix('#').unwrap_or(&name).to_owned()))
    }
}

impl OrderName {
    /// Returns the id or order number as text. Staff routes accept either.
    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    /// Looks up the id of the order's payment, as staff. If the user gave a payment id, returns it
    /// unchanged.
    pub(crate) async fn payment_id(&self, client: &Client) -> anyhow::Result<String> {
        if self.0.starts_with(PaymentId::PREFIX) {
            return Ok(self.0.clone());
        }
        Ok(client.get(op::get_any_order(&self.0)).await?.payment.id)
    }

    /// Returns the order's id. Customer routes accept only ids, so an order number is looked up
    /// among the customer's orders.
    pub(super) async fn own_id(&self, client: &Client) -> anyhow::Result<String> {
        let Ok(number) = self.0.parse::<OrderNumber>() else {
            return Ok(self.0.clone());
        };
        let wanted = number.to_string();
        let mut cursor = None::<String>;
        loop {
            let orders = client.get(op::list_orders().page(100, cursor.as_deref())).await?;
            if let Some(order) = orders.data.iter().find(|order| order.name() == wanted) {
                return Ok(order.id.clone());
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
