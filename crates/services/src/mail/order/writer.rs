//! Collects the blocks of a mail about an order, in the customer's language.

use std::sync::Arc;

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::rfc3339;
use firstcome_api_types::variant::full_name;
use firstcome_domain::Millis;
use firstcome_domain::order::{Line, Order};
use firstcome_domain::product::Product;
use firstcome_domain::shop::agreed::Agreed;
use firstcome_i18n::{Args, Locale, text};

use super::{OrderFacts, name_of};
use crate::mail::block::{Block, File, PriceRow};
use crate::mail::storefront::Page;
use crate::mail::{Email, Storefront};
use firstcome_api_types::tracking;

/// A builder for a mail about an order. Every translated message in it can use the variables `$shop` and
/// `$order`.
pub(super) struct Writer<'a> {
    order: &'a Order,
    products: &'a [Arc<Product>],
    pickup_instructions: &'a [String],
    locale: Locale,
    shop: &'a Storefront,
    body: Vec<Block>,
}

impl<'a> Writer<'a> {
    pub(super) fn new(facts: &'a OrderFacts, locale: Locale, shop: &'a Storefront) -> Self {
        let OrderFacts { order, products, pickup_instructions, .. } = facts;
        Self { order, products, pickup_instructions, locale, shop, body: Vec::new() }
    }

    /// Appends the translated message `id` to the mail as a paragraph.
    pub(super) fn say(&mut self, id: &str) {
        self.body.push(Block::Text(self.message(id, None)));
    }

    /// Appends the translated message `id`, with its variable `name` set to `value`.
    pub(super) fn say_with(&mut self, id: &str, name: &str, value: &str) {
        self.body.push(Block::Text(self.message(id, Some((name, value)))));
    }

    /// Adds the translated message `id`, with its `$amount` variable in the order's currency.
    pub(super) fn say_amount(&mut self, id: &str, amount: i64) {
        self.say_with(id, "amount", &self.money(amount));
    }

    /// Adds the translated message `id`, with its `$time` variable in the shop's time zone.
    pub(super) fn say_time(&mut self, id: &str, at: Millis) {
        self.say_with(id, "time", &self.locale.date_time(at.get(), &self.shop.zone));
    }

    /// Adds the message `id`, with the time `at` formatted to the second.
    pub(super) fn say_exact_time(&mut self, id: &str, at: Millis) {
        self.say_with(id, "time", &self.locale.exact_date_time(at.get(), &self.shop.zone));
    }

    /// Adds the translated message `id`, with its `$span` variable set to this duration. The duration is
    /// shown in the largest unit that expresses it exactly.
    pub(super) fn say_span(&mut self, id: &str, span_ms: i64) {
        self.say_with(id, "span", &self.locale.span(span_ms / 1_000));
    }

    /// Appends a list of `lines` under the translated message `heading`. Does nothing if `lines` is
    /// empty.
    pub(super) fn list(&mut self, heading: &str, lines: Vec<String>) {
        if !lines.is_empty() {
            self.body.push(Block::List { heading: self.message(heading, None), lines });
        }
    }

    /// Appends the order's items under the translated message `heading`, each with the quantity
    /// that `units` returns. Lines with a quantity of zero are omitted, and so is an empty list.
    pub(super) fn items(&mut self, heading: &str, units: impl Fn(&Line) -> u32) {
        let lines = self.order.lines.iter().filter(|line| units(line) > 0);
        let items: Vec<_> = lines.map(|line| self.item(line, units(line))).collect();
        if !items.is_empty() {
            self.body.push(Block::Items { heading: self.message(heading, None), items });
        }
    }

    /// Appends the order's items with their remaining quantities, unless the mail already has a
    /// list of items or prices.
    pub(super) fn items_if_none(&mut self) {
        if !self.body.iter().any(|it| matches!(it, Block::Items { .. } | Block::Prices { .. })) {
            self.items("mail-order-items", Line::units_left);
        }
    }

    /// Returns whether the buyer may have sent a bank transfer for this order, because they may have
    /// seen the shop's bank details.
    pub(super) fn may_have_transferred(&self) -> bool {
        self.order.may_get_transfer(self.shop.payment_instructions.is_some())
    }

    /// Adds a warning that the parcel may still ship as first ordered, if the order was changed or
    /// canceled after a shipping label may have been printed.
    pub(super) fn earlier_label(&mut self) {
        if self.order.extra.had_label {
            self.say("order-earlier-label");
        }
    }

    /// Appends the amount due and the shop's bank transfer instructions. Does nothing if the shop has no
    /// such instructions, or the order is paid through an external shop.
    pub(super) fn transfer(&mut self) {
        if let Some(instructions) = self.shop.payment_instructions.as_ref()
            && !self.order.is_external()
        {
            let due = match self.order.payment.underpaid() {
                0 => self.order.total - self.order.payment.deposit(),
                missing => missing,
            };
            self.say_amount("mail-order-transfer", due);
            self.body.push(Block::Lines(instructions.clone()));
        }
    }

    /// Adds the delivery time that the buyer agreed to, if there is one. For a pre-order, it counts from the
    /// first day of shipping.
    pub(super) fn delivery_time(&mut self, agreed: &Agreed) {
        let Some(time) = agreed.delivery_time.as_deref() else { return };
        // Mention a pre-order's shipping date only if it was still in the future when the order was placed.
        let day = self.order.ships_from().filter(|day| self.order.ticket.now < day.start());
        let counted = day.map(|day| {
            let date = self.locale.calendar_date(&rfc3339::format_date(day));
            text!(self.locale, "delivery-ships-from-then", date = date, time = time)
        });
        self.say_with("delivery-time", "time", counted.as_deref().unwrap_or(time));
    }

    /// Adds where to pick up the items that are not shipped.
    pub(super) fn pickup(&mut self) {
        if !self.pickup_instructions.is_empty() {
            self.say("order-pickup");
            self.body.extend(self.pickup_instructions.iter().cloned().map(Block::Lines));
        }
    }

    /// Appends the ordered items with their prices and terms, followed by the shipping fee and the tax.
    pub(super) fn prices(&mut self) {
        let order = self.order;
        let locale = self.locale;
        let items = order.lines.iter().map(|line| self.price_row(line)).collect();
        let mut sums = Vec::new();
        let is_fee_open = order.extra.shipping.amount == 0
            && order.lacks_address()
            && self.shop.has_shipping_rules;
        if order.needs_shipping() {
            let fee = match order.extra.shipping.amount {
                0 if is_fee_open => text!(locale, "mail-order-shipping-fee-unknown"),
                0 => text!(locale, "mail-order-shipping-fee-none"),
                fee => self.money(fee),
            };
            let subtotal = self.money(order.subtotal());
            sums.push(PriceRow::new(text!(locale, "mail-order-subtotal"), subtotal));
            sums.push(PriceRow::new(text!(locale, "mail-order-shipping-fee"), fee));
        }
        let label = if is_fee_open {
            text!(locale, "order-total-before-shipping")
        } else {
            text!(locale, "mail-order-total")
        };
        let mut total = PriceRow::new(label, self.money(order.total));
        let shares =
            if order.payment.waived() > 0 { order.paid_tax_shares() } else { order.tax_shares() };
        total.notes.extend(shares.into_iter().map(|share| {
            let amount = self.money(share.tax);
            let rate = locale.percent(share.basis_points);
            text!(locale, "mail-order-tax", amount = amount, rate = rate)
        }));
        let adds_tax = order.payment.extra.external.as_ref().is_some_and(|it| it.adds_tax);
        total.notes.extend(adds_tax.then(|| text!(locale, "elsewhere-plus-tax")));
        self.body.push(Block::Prices { items, sums, total });
    }

    pub(super) fn address(&mut self, address: &DeliveryAddress) {
        let country = address.country.as_deref().map(|code| self.locale.country(code));
        let mut lines = address.lines(country.as_deref());
        if !address.phone.is_empty() {
            lines.push(text!(self.locale, "mail-order-phone", phone = address.phone.as_str()));
        }
        self.list("mail-order-address", lines);
    }

    /// Attaches the shop's terms and its returns policy as text files, each if it exists. They are
    /// attached rather than linked, because the shop could later change a linked page.
    pub(super) fn legal_texts(&mut self, agreed: &Agreed) {
        let files = [
            (text!(self.locale, "mail-file-terms"), &agreed.terms),
            (text!(self.locale, "mail-file-returns"), &agreed.returns),
        ];
        for (name, content) in files {
            let media_type = "text/plain; charset=utf-8";
            self.body.extend(
                content
                    .clone()
                    .map(|content| Block::Attachment(File { name, media_type, content })),
            );
        }
    }

    /// Appends the seller's postal address for returns, or a general request to send the items back
    /// if the shop has no address.
    pub(super) fn return_address(&mut self) {
        match self.shop.postal_address() {
            Some(lines) => self.list("mail-order-return-send-to", lines),
            None => self.say("mail-order-return-send"),
        }
    }

    /// Inserts the message `id` as a banner at the top of the mail.
    pub(super) fn banner(&mut self, id: &str) {
        self.body.insert(0, Block::Banner(self.message(id, None)));
    }

    /// Appends the carrier, the tracking number and a button to the tracking page, each if it is
    /// known.
    pub(super) fn tracking(&mut self) {
        let order = self.order;
        if let Some(carrier) = &order.extra.carrier {
            self.say_with("mail-order-carrier", "carrier", carrier);
        }
        if let Some(number) = order.tracking_no.as_ref().and_then(|it| it.readable()) {
            self.say_with("mail-order-tracking-number", "number", number);
            let label = self.message("order-track", None);
            self.body.extend(
                tracking::url(order.extra.carrier.as_deref(), number)
                    .map(|url| Block::Button { label, url }),
            );
        }
    }

    /// Appends a button to the order's page, if the shop's URL is known. `label` is the message id
    /// of its text.
    pub(super) fn link(&mut self, label: &str) {
        self.body.extend(self.shop.button(self.message(label, None), Page::Order(self.order.id)));
    }

    /// Builds the finished mail. `subject` is a message id. Subject and body are marked if the
    /// order is a test.
    pub(super) fn finish(mut self, recipient: String, subject: &str) -> Email {
        let mut subject = self.message(subject, None);
        if self.order.is_test() {
            subject = text!(self.locale, "mail-order-test-subject", subject = subject);
            self.body.insert(0, Block::Text(text!(self.locale, "mail-order-test")));
        }
        // Omit the withdrawal link for a reservation: it is not a contract yet, so there is nothing to
        // withdraw from.
        let of_reservation =
            if self.order.is_uncommitted() { Some(self.shop.without_withdrawal()) } else { None };
        Email::new(
            recipient,
            self.locale,
            of_reservation.as_ref().unwrap_or(self.shop),
            subject,
            self.body,
        )
    }

    fn message(&self, id: &str, variable: Option<(&str, &str)>) -> String {
        let mut variables = Args::new();
        variables.set("shop", self.shop.name.as_str());
        variables.set("order", name_of(self.order));
        if let Some((name, value)) = variable {
            variables.set(name, value);
        }
        self.locale.format(id, Some(&variables))
    }

    fn money(&self, amount: i64) -> String {
        let money = MoneyBody::of(amount, self.order.currency);
        self.locale.money(amount, money.exponent(), &money.currency)
    }

    fn item(&self, line: &Line, quantity: u32) -> PriceRow {
        let name = full_name(&line.name, &line.extra.options);
        let label = text!(self.locale, "mail-order-item", name = name, quantity = quantity);
        let product = self.products.iter().find(|it| it.id == line.product);
        let picture = product.and_then(|it| self.shop.picture_url(it));
        PriceRow { picture, ..PriceRow::new(label, String::new()) }
    }

    fn price_row(&self, line: &Line) -> PriceRow {
        let mut notes = Vec::new();
        if line.quantity > 1 {
            let amount = self.money(line.unit_price.amount);
            notes.push(text!(self.locale, "mail-order-item-each", amount = amount));
        }
        if let Some(day) = line.extra.ships_from
            && self.order.row.updated.now < day.start()
        {
            let date = self.locale.calendar_date(&rfc3339::format_date(day));
            notes.push(text!(self.locale, "mail-order-item-ships-from", date = date));
        }
        if line.extra.is_final_sale {
            notes.push(text!(self.locale, "mail-order-item-not-returnable"));
        }
        if line.extra.is_final_sale
            && line.extra.no_shipping
            && self.order.extra.return_window_ms.is_some()
        {
            notes.push(text!(self.locale, "mail-order-item-not-cancelable"));
        } else if let Some(at) = line.extra.cancel_until {
            let time = self.locale.date_time(at.get(), &self.shop.zone);
            notes.push(text!(self.locale, "mail-order-item-cancel-until", time = time));
        }
        let amount = self.money(line.price_of(line.quantity));
        PriceRow { notes, amount, ..self.item(line, line.quantity) }
    }
}
