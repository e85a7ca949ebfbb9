//! Mails about orders, with the texts of `crates/i18n/locales/*/order-mails.ftl`.
//!
//! A mail is made from the copy of its order that was stored when it was queued, and from the terms that
//! the buyer agreed to. So it says the same however late it is sent. The current order only decides
//! whether a mail that asks for an action is still needed. A mail that was queued below feature level 6
//! has no copy, and is made from the current order.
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
use firstcome_domain::effect::row::{MailedOrder, Notice, OrderNotice};
use firstcome_domain::extension::lazy;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::product::Product;
use firstcome_domain::shop::agreed::Agreed;
use firstcome_domain::shop::pick_up;
use firstcome_domain::{EffectId, OrderId, RowSource, View as _};
use firstcome_i18n::Locale;

use self::writer::Writer;
use super::{Email, Storefront};

/// What happened to an order.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Topic {
    /// The order was created by a promotion from the waitlist.
    Promoted,
    /// The order entered the given status.
    Entered(Status),
    /// The order changed in some other way, which the `OrderNotice` describes.
    Changed(OrderNotice),
}

impl Topic {
    /// Returns whether this mail asks the buyer for something that the order no longer needs, such as
    /// payment. `then` is the version of the order that the mail is rendered from, and `now` is its
    /// current version.
    fn is_needless(self, then: &Order, now: &Order) -> bool {
        use OrderNotice::{
            AddressWanted, BalanceChanged, Extended, Reinstated, Reminder, TotalChanged,
        };
        let is_done = now.status != Status::PaymentPending
            || (then.awaits_commitment() && !now.awaits_commitment());
        match self {
            Self::Promoted
            | Self::Entered(Status::PaymentPending)
            | Self::Changed(BalanceChanged | Extended | Reinstated | Reminder | TotalChanged) => {
                is_done
            }
            Self::Changed(OrderNotice::AuthorizationFailed) => now.status != Status::PaymentPending,
            Self::Changed(AddressWanted) => is_done || !now.lacks_address(),
            Self::Changed(OrderNotice::TransferReversed) => {
                then.status == Status::PaymentPending && now.status != Status::PaymentPending
            }
            Self::Changed(OrderNotice::RefundFailed(_)) => now.payment.owed() == 0,
            Self::Entered(_) | Self::Changed(_) => false,
        }
    }

    /// Returns the order id and the topic of an automatic mail (`notice`), if it is about an order.
    pub(super) const fn of(notice: Notice) -> Option<(OrderId, Self)> {
        match notice {
            Notice::Promoted { order } => Some((order, Self::Promoted)),
            Notice::Order { order, status } => Some((order, Self::Entered(status))),
            Notice::OrderChanged { order, change } => Some((order, Self::Changed(change))),
            _ => None,
        }
    }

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

/// The data from which a mail about an order is rendered.
pub(super) struct OrderFacts {
    pub(super) order: Order,
    /// The delivery address. The caller decrypts it and sets it here if the mail shows it.
    pub(super) address: Option<DeliveryAddress>,
    /// The decrypted name of the person who declared a withdrawal.
    pub(super) signature: Option<String>,
    /// The number, or else the id, of the expired order that this order replaces.
    replaces: Option<String>,
    return_window_ms: i64,
    /// The ordered products, whose pictures the mail shows.
    products: Vec<Arc<Product>>,
    /// The legal texts and the delivery time that applied when the order became binding.
    agreed: Agreed,
    /// The distinct pick-up instructions of the order's lines.
    pickup_instructions: Vec<String>,
    /// Whether staff have queued this mail again after it failed, so that newer mails about the order
    /// may have arrived before it.
    is_resent: bool,
}

impl OrderFacts {
    /// Collects the data needed to render the queued mail `mail`. `now` is the current version of its
    /// order. The delivery address and the signature are left unset. Returns `None` if the mail is no
    /// longer needed.
    pub(super) fn read(
        rows: &dyn RowSource,
        mail: EffectId,
        topic: Topic,
        now: &Order,
    ) -> Option<Self> {
        let copy = rows.get::<MailedOrder>(mail);
        let current = || lazy::extended(rows, now).unwrap_or_else(|| now.clone());
        let order = copy.as_ref().map_or_else(current, |it| it.order.clone());
        let name = |id| rows.get::<Order>(id).map_or_else(|| id.to_string(), |it| name_of(&it));
        let agreed_at = order.bound().map_or(order.row.updated.revision, |it| it.revision);
        (!topic.is_needless(&order, now)).then(|| Self {
            address: None,
            signature: None,
            agreed: Agreed::at(rows, agreed_at),
            pickup_instructions: pickup_instructions(rows, &order),
            is_resent: copy
                .is_some_and(|it| it.is_resent && it.order.row.version != now.row.version),
            products: order.lines.iter().filter_map(|line| rows.get(line.product)).collect(),
            replaces: order.extra.reinstates.map(name),
            return_window_ms: order
                .extra
                .return_window_ms
                .unwrap_or_else(|| rows.settings().return_window_ms),
            order,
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
        let mut writer = Writer::new(self, locale, shop);
        if self.is_resent {
            writer.say_time("mail-order-delayed", self.order.row.updated.now);
        }
        let subject = compose::write(&mut writer, self, topic)?;
        Some(writer.finish(recipient, subject))
    }
}

fn pickup_instructions(rows: &dyn RowSource, order: &Order) -> Vec<String> {
    let mut all = Vec::new();
    for text in order.lines_left().filter_map(|line| pick_up::of_line(rows, order, line)) {
        if !all.contains(&text) {
            all.push(text);
        }
    }
    all
}

/// Returns the order's number as text, or its id if it has no number, as for orders placed at
/// feature level 1.
pub(super) fn name_of(order: &Order) -> String {
    order.number().map_or_else(|| order.id.to_string(), |number| number.to_string())
}

#[cfg(test)]
mod history_tests;
#[cfg(test)]
mod tests;
