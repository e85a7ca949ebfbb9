//! Mails about orders, with the texts of `crates/i18n/locales/*/order-mails.ftl`.
//!
//! A notice names only its order and what happened. The mail is made from the order as it is when
//! the mail is sent, which may be hours later. So it includes later corrections, and a notice that
//! is out of date is not sent.
//!
//! - `compose`: what each mail says; `refunds`: what it says about money that goes back
//! - `withdrawal`: the acknowledgement of a withdrawal, and its rejection
//! - `writer`: sentences, prices and addresses in the customer's language

mod compose;
mod refunds;
mod withdrawal;
mod writer;

use std::sync::Arc;

use firstcome_api_types::address::DeliveryAddress;
use firstcome_domain::effect::row::OrderNotice;
use firstcome_domain::extension::lazy;
use firstcome_domain::order::row::BeforeReturn;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::product::Product;
use firstcome_domain::shop::Shop;
use firstcome_domain::{OrderId, RowSource, View as _};
use firstcome_i18n::Locale;

use self::writer::Writer;
use super::{Email, Storefront};

/// What happened to an order.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Topic {
    /// The order was created by a promotion from the waitlist.
    Promoted,
    /// It entered this status.
    Entered(Status),
    /// Anything else.
    Changed(OrderNotice),
}

impl Topic {
    pub(super) const fn shows_address(self) -> bool {
        matches!(
            self,
            Self::Entered(Status::Paid | Status::PaymentPending)
                | Self::Changed(
                    OrderNotice::AddressChanged
                        | OrderNotice::BalanceChanged
                        | OrderNotice::Reinstated
                )
        )
    }
}

/// What mails about an order are made from.
pub(super) struct OrderFacts {
    pub(super) order: Order,
    /// Decrypted by the caller, if the mail shows it.
    pub(super) address: Option<DeliveryAddress>,
    /// The decrypted name of the person who declared a withdrawal.
    pub(super) signature: Option<String>,
    /// The name of the expired order that it reinstates.
    replaces: Option<String>,
    return_window_ms: i64,
    /// The products of its lines, for their pictures.
    products: Vec<Arc<Product>>,
    /// The profile, for its legal texts and its delivery time.
    shop: Arc<Shop>,
}

impl OrderFacts {
    /// Collects the data for an order's mail: the order with its deadline extensions applied, its
    /// products and the shop. The address and signature are left unset. Returns `None` if there is
    /// no such order.
    pub(super) fn read(rows: &dyn RowSource, id: OrderId) -> Option<Self> {
        let order = rows.get::<Order>(id)?;
        let extended = lazy::extended(rows, &order);
        let name = |id| rows.get::<Order>(id).map_or_else(|| id.to_string(), |it| name_of(&it));
        Some(Self {
            address: None,
            signature: None,
            shop: rows.shop(),
            products: order.lines.iter().filter_map(|line| rows.get(line.product)).collect(),
            replaces: order.extra.reinstates.map(name),
            return_window_ms: order
                .extra
                .return_window_ms
                .unwrap_or_else(|| rows.settings().return_window_ms),
            order: extended.unwrap_or_else(|| (*order).clone()),
        })
    }

    /// Renders the order's mail about `topic`. Returns `None` if the mail is out of date and should
    /// not be sent.
    pub(super) fn render(
        &self,
        topic: Topic,
        recipient: String,
        locale: Locale,
        shop: &Storefront,
    ) -> Option<Email> {
        let mut writer = Writer::new(&self.order, &self.products, locale, shop);
        let subject = compose::write(&mut writer, self, topic)?;
        Some(writer.finish(recipient, subject))
    }
}

/// Returns the order's number as text, or its id if it has no number, as for orders placed at
/// feature level 1.
pub(super) fn name_of(order: &Order) -> String {
    order.number().map_or_else(|| order.id.to_string(), |number| number.to_string())
}

/// Returns the order's status, when it began, when its timer is due, and whether a timer may have
/// set it. While a return is requested, these are the values from before that request.
fn stage(order: &Order) -> BeforeReturn {
    let Order { status, entered_at, due_at, .. } = *order;
    let stage = BeforeReturn { status, entered_at, due_at, is_assumed: order.extra.is_assumed };
    let stage = order.extra.before_return.unwrap_or(stage);
    // Level 1 does not record whether a timer set the status.
    BeforeReturn { is_assumed: stage.is_assumed || order.number().is_none(), ..stage }
}

#[cfg(test)]
mod tests;
