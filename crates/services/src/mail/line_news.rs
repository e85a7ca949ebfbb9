//! Renders status mails for buyers: to entrants who did not win a draw, to buyers who have joined a
//! waitlist, to buyers who booked a reminder for a sale that has changed, and to buyers whose pre-order
//! has a new shipping date.

use std::collections::BTreeSet;

use firstcome_api_types::rfc3339;
use firstcome_api_types::variant::full_name;
use firstcome_domain::View as _;
use firstcome_domain::draw::row::Draw;
use firstcome_domain::mailing::row::Detail;
use firstcome_domain::mailing::{About, Content, Mailing};
use firstcome_domain::order::Order;
use firstcome_domain::reminder::SaleReminder;
use firstcome_domain::sale::Sale;
use firstcome_domain::stock::PoolId;
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_i18n::text;

use super::block::Block;
use super::mailing::{Offer, Writer, Written};
use super::reminder;
use super::storefront::Page;

impl Writer<'_> {
    /// Renders the mail to a buyer who entered a sale's random draw and has not won yet. It gives their
    /// position in the draw's result.
    pub(super) fn not_drawn(&self, name: &str, entry: &WaitlistEntry) -> Option<Written> {
        let (l, PoolId::Sale(sale)) = (self.locale, entry.pool) else { return None };
        let draw = self.rows.get::<Draw>(sale)?;
        let place = i64::from(draw.shuffle()?.place_of(entry.lot?.index)) + 1;
        let place = l.amount(place, 0);
        let entries = l.amount(draw.entries.into(), 0);
        let body = [
            text!(l, "mailing-not-drawn", name = name),
            text!(l, "mailing-not-drawn-place", place = place, entries = entries),
            text!(l, "room-comes-back-mail"),
        ];
        Some((text!(l, "mailing-not-drawn-subject", name = name), body.map(Block::Text).into()))
    }

    /// Renders the confirmation for a buyer who has joined a waitlist.
    pub(super) fn joined(&self, offer: &Offer, entry: &WaitlistEntry) -> Option<Written> {
        let l = self.locale;
        let name = offer.name.as_str();
        let body = vec![
            Block::Text(text!(l, "mailing-joined", name = name, quantity = entry.quantity)),
            self.terms(offer, entry),
        ];
        if !offer.product.is_offered_in(entry.pool) {
            return None;
        }
        Some((text!(l, "mailing-joined-subject", name = name), body))
    }

    /// Renders the mail that tells a buyer who booked a reminder that `details` of the sale have
    /// changed. Returns `None` if the buyer has since canceled the reminder.
    pub(super) fn new_plan(&self, offer: &Offer, details: &BTreeSet<Detail>) -> Option<Written> {
        let l = self.locale;
        let name = offer.name.as_str();
        let sale = offer.sale.as_deref()?;
        let why = Block::Text(text!(l, "reminder-mail-why", shop = self.shop.name.as_str()));
        if sale.closed {
            let body = self.called_off(sale).into_iter().chain([why]).collect();
            return Some((text!(l, "mailing-called-off-subject", name = name), body));
        }
        let booked = self.rows.get::<SaleReminder>((sale.id, self.user));
        let variant = booked.filter(|it| it.booked.is_some())?.variant;
        if !offer.product.is_offered() {
            let news = Block::Text(text!(l, "reminder-plan-withdrawn", name = name));
            return Some((text!(l, "mailing-withdrawn-subject", name = name), vec![news, why]));
        }
        let changes = details.iter().filter_map(|detail| match detail {
            Detail::Opening => Some(text!(l, "reminder-plan-opening")),
            Detail::Price => Some(text!(l, "reminder-plan-price")),
            Detail::Offer => Some(text!(l, "mailing-offered", name = name)),
            Detail::ShipsFrom => Some(self.ships_from(offer).map_or_else(
                || text!(l, "mailing-ships-at-once", name = name),
                |date| text!(l, "mailing-ships-from", name = name, date = date),
            )),
            _ => None,
        });
        let time = self.time(sale.opens_at);
        let opening = if sale.extra.admission.draw.is_some() {
            text!(l, "reminder-mail-draw", name = name, time = time)
        } else {
            text!(l, "reminder-plan-opens", name = name, time = time)
        };
        let mut body: Vec<_> = changes.chain([opening]).map(Block::Text).collect();
        body.extend(reminder::item(self.rows, sale, variant, l, self.shop));
        body.extend(self.shop.button(text!(l, "reminder-to-sale"), Page::Sale(sale.id, variant)));
        body.push(why);
        Some((text!(l, "reminder-plan-subject", name = name), body))
    }

    /// Renders the paragraphs on how a product's new shipping date affects the rest of the recipient's
    /// order. They name other ordered variants whose date has changed too, and give the parcel's
    /// shipping date if another item delays it.
    pub(super) fn rest_of_order(&self, offer: &Offer, about: About) -> Vec<Block> {
        let (l, About::Order(id)) = (self.locale, about) else { return Vec::new() };
        let Some(order) = self.rows.get::<Order>(id) else { return Vec::new() };
        let product = &offer.product;
        let day = offer.day;
        let date = |day| l.calendar_date(&rfc3339::format_date(day));
        let moved = order.lines_left().filter(|line| {
            let is_sibling =
                product.extra.parent.is_some() && line.extra.parent_product == product.extra.parent;
            is_sibling
                && line.product != product.id
                && line.extra.ordered_ships_from.is_some()
                && line.extra.ships_from == day
        });
        let moved = moved.filter_map(|line| {
            Some(text!(
                l,
                "mailing-ships-from",
                name = full_name(&line.name, &line.extra.options),
                date = date(day?)
            ))
        });
        let later = order.ships_from().filter(|last| Some(*last) > day && !product.no_shipping);
        let waits = later.map(|last| text!(l, "mailing-parcel-waits", date = date(last)));
        moved.chain(waits).map(Block::Text).collect()
    }

    /// Renders the notice that a sale was canceled and will never open, with the reason if staff have
    /// given one.
    fn called_off(&self, sale: &Sale) -> Vec<Block> {
        let l = self.locale;
        let shop = self.shop.name.as_str();
        let id = Content::CalledOff(String::new()).notice_id(PoolId::Sale(sale.id));
        let reason = self.rows.get::<Mailing>(id).and_then(|it| match &it.content {
            Content::CalledOff(reason) => {
                Some(text!(l, "mail-order-reason", reason = reason.as_str()))
            }
            _ => None,
        });
        let news = text!(l, "mailing-called-off", name = sale.title.as_str(), shop = shop);
        [news].into_iter().chain(reason).map(Block::Text).collect()
    }
}
