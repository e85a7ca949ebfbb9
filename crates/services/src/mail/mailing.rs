//! Renders bulk mails to the buyers and the waitlist of a sale or product, and the mail that tells a
//! buyer that the shop has removed them from a waitlist. The texts are in
//! `crates/i18n/locales/*/mailings.ftl`.
//!
//! Each mail is rendered from the state at the time of sending, and dropped if it is out of date.

use std::sync::Arc;

use firstcome_api_types::draw::EntryDrawBody;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::rfc3339;
use firstcome_api_types::variant::full_name;
use firstcome_domain::draw::tree;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::mailing::row::Detail;
use firstcome_domain::mailing::{About, Content, Mailing, MailingMail, is_too_late, people};
use firstcome_domain::order::short_hold::TURN_HOLD_MS;
use firstcome_domain::order::{LineExtra, Order, PaymentStatus};
use firstcome_domain::payment::facts::{RefundEntry, RefundStatus};
use firstcome_domain::product::Product;
use firstcome_domain::sale::{Disclosure, Sale, pay_within_ms, ships_from};
use firstcome_domain::shop::{ShippingRule, pick_up};
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_domain::value::{CountryCode, Money};
use firstcome_domain::waitlist::row::EntryRemoval;
use firstcome_domain::waitlist::row::ShortHoldEntry;
use firstcome_domain::waitlist::{EntryEnd, WaitlistEntry};
use firstcome_domain::{Millis, UserId, View as _, WaitlistEntryId};
use firstcome_i18n::{Locale, text};
use firstcome_secrets::buyer_text::TextReader;
use firstcome_secrets::fairness::{FairnessKeys, Statement};
use firstcome_storage::query::{Direction, OrderFilter, ReadView};
use serde_json::json;

use super::block::{Block, File};
use super::order::name_of;
use super::storefront::{Page, Storefront};

/// The most orders that a mail about a cancelled sale lists.
const ORDERS_MAX: usize = 100;

/// What a mail is about.
#[derive(Clone, Copy)]
pub(super) enum Topic {
    Mailing(MailingMail),
    PlaceEnded(WaitlistEntryId),
}

/// A rendered mail's subject and body.
pub(super) type Written = (String, Vec<Block>);

/// Renders a mail for one recipient.
pub(super) struct Writer<'a> {
    pub(super) rows: &'a ReadView,
    pub(super) keys: &'a FairnessKeys,
    pub(super) texts: &'a TextReader,
    pub(super) locale: Locale,
    pub(super) shop: &'a Storefront,
    pub(super) user: UserId,
    pub(super) now: Millis,
}

/// The product, and the sale if any, that a mail's recipient has ordered or is waiting for.
pub(super) struct Offer {
    pub(super) name: String,
    pub(super) product: Arc<Product>,
    pub(super) sale: Option<Arc<Sale>>,
    /// The first day of shipping that applies to the recipient.
    pub(super) day: Option<Date>,
}

impl Writer<'_> {
    /// Renders the subject and body of one recipient's mail: either a bulk mail to buyers or people on a
    /// waitlist, or the notice that the recipient's waitlist entry has ended. Returns `None` if the mail
    /// is out of date.
    pub(super) fn write(&self, topic: Topic) -> Option<Written> {
        let ((subject, mut body), about) = match topic {
            Topic::Mailing(mail) => (self.of_mailing(&mail)?, mail.about),
            Topic::PlaceEnded(id) => (self.place_ended(&*self.rows.get(id)?)?, About::Entry(id)),
        };
        let has_lot = |id| self.rows.get::<WaitlistEntry>(id).is_some_and(|it| it.lot.is_some());
        let (label, page) = match about {
            About::Order(id) => (text!(self.locale, "mailing-link-order"), Page::Order(id)),
            // Reminder mails get no standard link at the end, unlike mails about an order or a waitlist
            // entry. They add any link themselves, because the sale may have no page.
            About::Reminder { .. } => return Some((subject, body)),
            About::Entry(id) => (
                text!(self.locale, "mailing-link-place"),
                if has_lot(id) { Page::Place(id) } else { Page::Places },
            ),
        };
        body.extend(self.shop.button(label, page));
        Some((subject, body))
    }

    fn of_mailing(&self, mail: &MailingMail) -> Option<Written> {
        let mailing = self.rows.get::<Mailing>(mail.mailing);
        let mailing = mailing.filter(|it| !it.has_replaced(mail) && !is_too_late(self.rows, it))?;
        let l = self.locale;
        let mut offer = self.offer(mail.pool)?;
        let order =
            if let About::Order(id) = mail.about { self.rows.get::<Order>(id) } else { None };
        let line = order.iter().flat_map(|it| &it.lines).find(|it| it.is_under(mail.pool));
        if let Some(line) = line.filter(|_| mailing.content == Content::ShipsFrom) {
            offer.day = line.extra.ships_from;
        }
        let name = offer.name.as_str();
        let shop = self.shop.name.as_str();
        let entry = if let About::Entry(id) = mail.about {
            self.rows.get::<WaitlistEntry>(id)
        } else {
            None
        };
        let waiting = entry.as_deref().filter(|entry| entry.is_waiting());
        let kept = waiting.map(|_| Block::Text(text!(l, "mailing-place-kept")));
        let say = |subject: String, text: String, more: Vec<Block>| {
            Some((subject, [Block::Text(text)].into_iter().chain(more).collect()))
        };
        match &mailing.content {
            Content::Message { subject, text, .. } => {
                let why = Block::Text(text!(l, "mailing-message-why", name = name, shop = shop));
                Some((subject.clone(), vec![Block::Lines(text.clone()), why]))
            }
            Content::CalledOff(reason) => {
                let title: &str = &offer.sale.as_ref()?.title;
                say(
                    text!(l, "mailing-called-off-subject", name = title),
                    text!(l, "mailing-called-off", name = title, shop = shop),
                    self.undone(&mailing, reason),
                )
            }
            Content::Terms | Content::Shipping(_) => {
                let more = [self.terms(&offer, entry.as_deref()?)].into_iter().chain(kept);
                say(
                    text!(l, "mailing-terms-subject", name = name),
                    text!(l, "mailing-terms", name = name),
                    more.collect(),
                )
            }
            Content::ShipsFrom => say(
                text!(l, "mailing-ships-from-subject", name = name),
                self.new_day(&offer),
                self.rest_of_order(&offer, mail.about).into_iter().chain(kept).collect(),
            ),
            Content::PickUp => {
                let place = pick_up::of_line(self.rows, order.as_ref()?, line?);
                say(
                    text!(l, "mailing-pick-up-subject", name = name),
                    text!(l, "mailing-pick-up", name = name),
                    vec![place.map_or_else(
                        || Block::Text(text!(l, "mail-order-questions")),
                        Block::Lines,
                    )],
                )
            }
            Content::Offer if offer.product.is_offered_in(mail.pool) => say(
                text!(l, "mailing-offered-subject", name = name),
                text!(l, "mailing-offered", name = name),
                vec![kept?],
            ),
            Content::Offer => say(
                text!(l, "mailing-withdrawn-subject", name = name),
                text!(l, "mailing-withdrawn", name = name),
                vec![kept?],
            ),
            Content::Entered => {
                let entry = waiting?;
                let more = vec![
                    self.terms(&offer, entry),
                    Block::Text(text!(l, "mailing-receipt")),
                    self.receipt(entry)?,
                ];
                say(
                    text!(l, "mailing-entered-subject", name = name),
                    text!(l, "mailing-entered", name = name, quantity = entry.quantity),
                    more,
                )
            }
            Content::SoldOut => {
                let balances = self.rows.get::<Pool>(mail.pool)?.balances;
                let kept = kept?;
                if balances.available != 0 {
                    return None;
                }
                say(
                    text!(l, "mailing-sold-out-subject", name = name),
                    text!(l, "mailing-sold-out", name = name),
                    vec![kept],
                )
            }
            Content::Changed(details) => {
                let entry = entry.as_deref();
                let details = if entry.is_some() {
                    details.iter().copied().collect()
                } else {
                    vec![Detail::Item]
                };
                let mut body: Vec<_> = details
                    .iter()
                    .filter_map(|it| self.change(&offer, mail.pool, *it))
                    .map(Block::Text)
                    .collect();
                body.extend(entry.map(|it| self.terms(&offer, it)).into_iter().chain(kept));
                let subject = if details.contains(&Detail::Opening) {
                    text!(l, "mailing-postponed-subject", name = name)
                } else {
                    text!(l, "mailing-terms-subject", name = name)
                };
                Some((subject, body))
            }
            Content::Fees => say(
                text!(l, "mailing-fees-subject", name = name),
                text!(l, "mailing-fees", name = name),
                [self.fees()].into_iter().chain(kept).collect(),
            ),
            Content::Delayed => say(
                text!(l, "mailing-delayed-subject", name = name),
                text!(l, "mailing-delayed", name = name),
                vec![kept.filter(|_| offer.sale.as_ref().is_some_and(|it| it.paused))?],
            ),
            Content::NotDrawn { .. } => self.not_drawn(name, waiting?),
            Content::Joined => self.joined(&offer, waiting?),
            Content::Plan { details, .. } => self.new_plan(&offer, details),
            Content::Stopped { .. } | Content::RefundRetry | Content::CancelUntil => None,
            Content::Closed => say(
                text!(l, "mailing-closed-subject", name = name),
                text!(l, "mailing-closed", name = name),
                Vec::new(),
            ),
        }
    }

    fn place_ended(&self, entry: &WaitlistEntry) -> Option<Written> {
        let l = self.locale;
        let name = self.offer(entry.pool)?.name;
        if let Some(removal) = self.rows.get::<EntryRemoval>(entry.id) {
            let reason = text!(l, "mail-order-reason", reason = self.texts.open(&removal.reason)?);
            let removed = text!(l, "mailing-removed", name = name.as_str());
            let body = [removed, reason, text!(l, "mailing-ended-other")].map(Block::Text);
            return Some((text!(l, "mailing-ended-subject", name = name), body.into()));
        }
        if entry.reason == Some(EntryEnd::Bought) {
            let ordered = Block::Text(text!(l, "mailing-ended-ordered", name = name.as_str()));
            return Some((text!(l, "mailing-ended-subject", name = name), vec![ordered]));
        }
        let why = match entry.reason? {
            EntryEnd::LimitReached => text!(l, "mailing-ended-limit"),
            EntryEnd::UserBlocked => text!(l, "mailing-ended-blocked"),
            _ => text!(l, "mailing-ended-other"),
        };
        let body = [text!(l, "mailing-ended", name = name.as_str()), why].map(Block::Text);
        Some((text!(l, "mailing-ended-subject", name = name), body.into()))
    }

    fn offer(&self, pool: PoolId) -> Option<Offer> {
        let (product, sale) = people::offer(self.rows, pool)?;
        let name =
            full_name(sale.as_ref().map_or(&product.name, |it| &it.title), &product.extra.options);
        let day = ships_from(&product, sale.as_deref());
        Some(Offer { name, product, sale, day })
    }

    /// Returns the sentence that tells a buyer about a changed detail of a sale or product, such as its
    /// price. Returns `None` if that kind of change is announced in a separate mail, or does not apply.
    fn change(&self, offer: &Offer, pool: PoolId, detail: Detail) -> Option<String> {
        let l = self.locale;
        let name = offer.name.as_str();
        let product = &offer.product;
        let sale = offer.sale.as_deref();
        Some(match detail {
            Detail::Opening => {
                text!(l, "mailing-postponed", name = name, time = self.time(sale?.opens_at))
            }
            Detail::Item => text!(l, "mailing-changed-item", name = name),
            Detail::Price => text!(
                l,
                "mailing-changed-price",
                amount = self.money(sale.map_or(product.price, |it| it.price))
            ),
            Detail::Units => match self
                .rows
                .get::<Pool>(pool)
                .filter(|_| sale.is_some_and(|it| it.disclosure == Disclosure::Exact && !it.opened))
            {
                Some(pool) => text!(l, "mailing-changed-units", count = pool.balances.available),
                None => text!(l, "mailing-changed-fewer"),
            },
            Detail::Limit => text!(l, "mailing-changed-limit", count = sale?.per_customer_limit),
            Detail::Tax => text!(l, "mailing-changed-tax"),
            Detail::PayWithin => text!(l, "mailing-changed-hold"),
            Detail::Closing => text!(l, "mailing-changed-closing"),
            Detail::Parcel => text!(l, "mailing-changed-parcel"),
            Detail::Returnable | Detail::CancelUntil => text!(l, "mailing-changed-returns"),
            Detail::ShipsFrom => self.new_day(offer),
            // Changes to the shipping rules, or to whether the product is on offer, are announced by
            // separate notices.
            Detail::Shipping | Detail::Offer => return None,
        })
    }

    /// Returns the sentence that announces the new shipping date of a product or sale.
    fn new_day(&self, offer: &Offer) -> String {
        let name = offer.name.as_str();
        match self.ships_from(offer) {
            Some(date) => text!(self.locale, "mailing-ships-from", name = name, date = date),
            None => text!(self.locale, "mailing-ships-at-once", name = name),
        }
    }

    /// Renders the shop's current shipping countries and fees as a list.
    fn fees(&self) -> Block {
        let l = self.locale;
        let line = |rule: &ShippingRule| {
            let name = |it: &Option<CountryCode>| {
                it.as_ref().map_or_else(
                    || text!(l, "mailing-other-countries"),
                    |it| l.country(it.as_str()),
                )
            };
            format!(
                "{}: {}",
                rule.countries.iter().map(name).collect::<Vec<_>>().join(", "),
                self.money(rule.fee)
            )
        };
        Block::List {
            heading: text!(l, "mailing-fees-now"),
            lines: self.rows.shop().profile.shipping.iter().map(line).collect(),
        }
    }

    /// Builds the mail block with the current purchase terms for a waiting list entry, such as
    /// price, shipping fee and time to pay.
    pub(super) fn terms(&self, offer: &Offer, entry: &WaitlistEntry) -> Block {
        let l = self.locale;
        let product = &offer.product;
        let sale = offer.sale.as_deref();
        let price = sale.map_or(product.price, |sale| sale.price);
        let hold_ms = pay_within_ms(sale, self.rows.settings().pay_within_ms, self.rows.level());
        let profile = &self.rows.shop().profile;
        let has_fee =
            !profile.shipping.is_empty() && !product.no_shipping && entry.country.is_some();
        let fee = if has_fee {
            Some(match people::fee(self.rows, profile, entry) {
                Some(fee) => text!(l, "mailing-term-fee", amount = self.money(fee)),
                None => text!(l, "mailing-term-not-served"),
            })
        } else {
            None
        };
        let limit = sale.map(|sale| sale.per_customer_limit);
        let is_final = product.extra.is_final_sale;
        let is_short = TURN_HOLD_MS < hold_ms
            && entry.lot.is_none()
            && self.rows.get::<ShortHoldEntry>(entry.id).is_some();
        let lines = [
            Some(text!(l, "mailing-term-price", amount = self.money(price))),
            fee,
            limit.map(|limit| text!(l, "mailing-term-limit", count = limit)),
            limit
                .filter(|limit| *limit < entry.quantity)
                .map(|limit| text!(l, "mailing-term-capped", count = limit)),
            is_short
                .then(|| text!(l, "mailing-term-short-hold", span = l.span(TURN_HOLD_MS / 1_000))),
            Some(text!(l, "mailing-term-hold", span = l.span(hold_ms / 1_000))),
            sale.filter(|sale| !sale.opened)
                .map(|it| text!(l, "mailing-term-opens", time = self.time(it.opens_at))),
            sale.and_then(|sale| sale.closes_at)
                .map(|at| text!(l, "mailing-term-closes", time = self.time(at))),
            self.ships_from(offer).map(|date| text!(l, "mail-order-item-ships-from", date = date)),
            product.no_shipping.then(|| text!(l, "mailing-term-no-parcel")),
            is_final.then(|| text!(l, "mail-order-item-not-returnable")),
            (is_final && product.no_shipping).then(|| text!(l, "mail-order-item-not-cancelable")),
            product
                .extra
                .cancel_until
                .map(|at| text!(l, "mail-order-item-cancel-until", time = self.time(at))),
        ];
        Block::List {
            heading: text!(l, "mailing-terms-now"),
            lines: lines.into_iter().flatten().collect(),
        }
    }

    /// Builds the signed `receipt.json` attachment that `firstcome verify draw --receipt` reads.
    /// Returns `None` if the entry is not in a draw.
    fn receipt(&self, entry: &WaitlistEntry) -> Option<Block> {
        let (PoolId::Sale(sale), Some(lot)) = (entry.pool, entry.lot) else { return None };
        let index = lot.index;
        let leaf = tree::leaf(entry.id, &lot.salt);
        let draw =
            EntryDrawBody::of(lot, leaf, &self.keys.sign(&Statement::Entry { sale, index, leaf }));
        let receipt =
            json!({ "id": entry.id.to_string(), "sale_id": sale.to_string(), "draw": draw });
        let name = "receipt.json".to_owned();
        let content = format!("{receipt:#}\n");
        Some(Block::Attachment(File { name, media_type: "application/json", content }))
    }

    /// Renders the body of the mail about a cancelled sale: the reason, and what happens to each of
    /// the recipient's orders and payments.
    fn undone(&self, mailing: &Mailing, reason: &str) -> Vec<Block> {
        let l = self.locale;
        let filter = OrderFilter {
            customer: Some(self.user),
            pool: Some(mailing.target),
            ..OrderFilter::default()
        };
        let mut orders = self.rows.orders(filter, Direction::Descending, None, ORDERS_MAX).items;
        let has = |order: &Order, holds: fn(&LineExtra) -> bool| {
            order.lines.iter().any(|it| it.is_from(mailing.target) && holds(&it.extra))
        };
        orders.retain(|order| has(order, |it| it.is_called_off || it.outlasts_call_off));
        let fate = |order: &Arc<Order>| {
            let name = name_of(order);
            let payment = &order.payment;
            let sum = |counts: &dyn Fn(&RefundEntry) -> bool| -> i64 {
                payment.extra.refunds.iter().filter(|it| counts(it)).map(|it| it.amount).sum()
            };
            // Add the money that is still owed because a refund failed. It is derived from the total
            // owed, so that it counts once however often the refund is retried.
            let failed = payment.owed() - sum(&|it| it.status == RefundStatus::Pending);
            let amount =
                sum(&|it| it.created_at >= mailing.since.now && it.status != RefundStatus::Failed)
                    + failed.max(0);
            let money = self.money(Money { amount, currency: order.currency });
            let is_unpaid = order.paid_at().is_none() && payment.captures.is_empty();
            let may_have_sent =
                is_unpaid && order.may_get_transfer(self.shop.payment_instructions.is_some());
            let is_taken = has(order, |it| it.is_called_off);
            let main = match payment.status {
                _ if order.is_external() && (!is_taken || !order.status.is_terminal()) => {
                    text!(l, "elsewhere-called-off", order = name)
                }
                _ if !is_taken
                    && (order.is_handed_over() || has(order, |it| it.is_handed_over)) =>
                {
                    text!(l, "mailing-order-handed-over", order = name)
                }
                _ if !is_taken => text!(l, "mailing-order-shipped", order = name),
                _ if order.status.is_sold() => {
                    text!(l, "mailing-order-in-part", order = name, amount = money)
                }
                _ if amount > 0 => text!(l, "mailing-order-refunded", order = name, amount = money),
                PaymentStatus::Confirming => text!(l, "mailing-order-unknown", order = name),
                _ if may_have_sent => text!(l, "mailing-order-unpaid", order = name),
                _ => text!(l, "mailing-order-canceled", order = name),
            };
            let is_by_transfer = payment.captures.first().is_some_and(|it| it.provider.is_none());
            let has_others = order.lines.iter().any(|it| !it.is_from(mailing.target));
            let has_rest =
                order.status.is_sold() && order.lines.iter().any(|it| it.units_left() > 0);
            let more = [
                (is_taken && has_rest && !order.is_external())
                    .then(|| text!(l, "mailing-order-rest-stays")),
                may_have_sent.then(|| text!(l, "order-transfer-ended")),
                (is_by_transfer && amount > 0).then(|| text!(l, "order-refund-by-transfer")),
                (is_unpaid && has_others).then(|| text!(l, "mailing-order-other-items")),
                order.extra.had_label.then(|| text!(l, "order-earlier-label")),
            ];
            Block::Text(
                [main].into_iter().chain(more.into_iter().flatten()).collect::<Vec<_>>().join(" "),
            )
        };
        let place = if orders.is_empty() {
            Some(Block::Text(text!(l, "mailing-called-off-place")))
        } else {
            None
        };
        let reason = Block::Text(text!(l, "mail-order-reason", reason = reason));
        [reason].into_iter().chain(orders.iter().map(fate)).chain(place).collect()
    }

    /// Returns the first day of shipping for a product or sale, if that day is still in the future.
    pub(super) fn ships_from(&self, offer: &Offer) -> Option<String> {
        let day = offer.day?;
        if self.now >= day.start() {
            return None;
        }
        Some(self.locale.calendar_date(&rfc3339::format_date(day)))
    }

    pub(super) fn time(&self, at: Millis) -> String {
        self.locale.date_time(at.get(), &self.shop.zone)
    }

    fn money(&self, Money { amount, currency }: Money) -> String {
        let money = MoneyBody::of(amount, currency);
        self.locale.money(amount, money.exponent(), &money.currency)
    }
}
