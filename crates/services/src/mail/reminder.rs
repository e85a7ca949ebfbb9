//! Renders the mails that remind a buyer of a sale's opening, or announce a product's next sale to a
//! buyer who asked to be told. Each mail is rendered from the state at the time of sending, and dropped
//! if it is out of date by then.

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::variant::full_name;
use firstcome_domain::product::Product;
use firstcome_domain::reminder::announcement::{Service, sale_of_variant};
use firstcome_domain::reminder::{Booking, MailStatus, ReminderList, SaleReminder};
use firstcome_domain::sale::{Sale, variant};
use firstcome_domain::{Millis, ProductId, SaleId, UserId, View as _};
use firstcome_i18n::{Locale, text};
use firstcome_storage::query::ReadView;

use super::block::{Block, PriceRow};
use super::storefront::{Page, Storefront};

/// The reminder that a queued mail is for.
#[derive(Clone, Copy)]
pub(super) struct Queued {
    pub(super) sale: SaleId,
    pub(super) customer: UserId,
    /// The sale's opening time as of when the mail was queued.
    pub(super) opens_at: Millis,
}

/// Renders the subject and body of the mail that reminds a buyer of a sale's opening. Returns
/// `None` if the mail must not be sent any more: the reminder was canceled, the buyer has entered
/// the draw, or the sale was moved, withdrawn or is over.
pub(super) fn write(
    rows: &ReadView,
    queued: Queued,
    now: Millis,
    l: Locale,
    shop: &Storefront,
) -> Option<(String, Vec<Block>)> {
    let list = rows.get::<ReminderList>(queued.sale)?;
    let sale = rows.get::<Sale>(queued.sale).filter(|sale| !sale.is_over(now))?;
    let reminder = rows.get::<SaleReminder>((queued.sale, queued.customer))?;
    let booking = Booking::of(rows, &reminder, None)?;
    let product = rows.get::<Product>(sale.product)?;
    let is_current = sale.opens_at == queued.opens_at && now < list.mail_until;
    let is_offered = !product.extra.is_draft && !product.discontinued;
    if !is_current || !is_offered || booking.status != MailStatus::Sent {
        return None;
    }
    let (subject, news) = opening(&sale, now, l, shop);
    let body = [
        Some(Block::Text(news)),
        (reminder.mailed_for.len() > 1).then(|| Block::Text(text!(l, "reminder-mail-new-time"))),
        sale.paused.then(|| Block::Text(text!(l, "reminder-mail-paused"))),
        item(rows, &sale, booking.variant, l, shop),
        sale.extra.admission.needs_code.then(|| Block::Text(text!(l, "reminder-mail-code"))),
        shop.button(text!(l, "reminder-to-sale"), Page::Sale(sale.id, booking.variant)),
        Some(Block::Text(text!(l, "reminder-mail-why", shop = shop.name.as_str()))),
    ];
    Some((subject, body.into_iter().flatten().collect()))
}

/// Renders the subject and body of the mail that announces the sale `id` to a buyer who asked to be told
/// about a product's next sale. It is used for a draw, or when the sale opens too soon for a reminder, and
/// is then the buyer's only mail. `wanted` is the variant that the buyer chose. Returns `None` once the sale is sold
/// out or over.
pub(super) fn write_next_drop(
    rows: &ReadView,
    (id, wanted): (SaleId, Option<ProductId>),
    now: Millis,
    l: Locale,
    shop: &Storefront,
) -> Option<(String, Vec<Block>)> {
    let sale = rows.get::<Sale>(id)?;
    let is_past = matches!(Service::of(rows, &sale, now), Some(Service::Drop | Service::Keep));
    if is_past || !rows.get::<Product>(sale.product)?.is_offered() {
        return None;
    }
    let chosen = wanted.and_then(|variant| sale_of_variant(rows, &sale, variant));
    let (mut subject, news) = opening(&sale, now, l, shop);
    if sale.extra.admission.draw.is_some() && now < sale.opens_at {
        subject = text!(l, "next-drop-mail-draw-subject", name = sale.title.as_str());
    }
    let body = [
        Some(Block::Text(news)),
        (wanted.is_some() && chosen.is_none())
            .then(|| Block::Text(text!(l, "next-drop-mail-other-sizes"))),
        sale.paused.then(|| Block::Text(text!(l, "reminder-mail-paused"))),
        item(rows, &sale, chosen, l, shop),
        shop.button(text!(l, "reminder-to-sale"), Page::Sale(sale.id, chosen)),
        Some(Block::Text(text!(l, "next-drop-mail-why", shop = shop.name.as_str()))),
    ];
    Some((subject, body.into_iter().flatten().collect()))
}

/// Returns the subject and the first sentence of a mail about a sale's opening.
fn opening(sale: &Sale, now: Millis, l: Locale, shop: &Storefront) -> (String, String) {
    let name = sale.title.as_str();
    let time = l.date_time(sale.opens_at.get(), &shop.zone);
    if sale.opens_at <= now {
        (
            text!(l, "reminder-mail-open-subject", name = name),
            text!(l, "reminder-mail-open", name = name),
        )
    } else if sale.extra.admission.draw.is_some() {
        (
            text!(l, "reminder-mail-draw-subject", name = name),
            text!(l, "reminder-mail-draw", name = name, time = time),
        )
    } else {
        (
            text!(l, "reminder-mail-subject", name = name),
            text!(l, "reminder-mail", name = name, time = time),
        )
    }
}

/// Renders the picture, name and price of an item on sale. Uses `chosen`, the sale of the variant that
/// the buyer chose, or `sale` if they chose none. If the sale covers variants with different prices, the
/// lowest is shown as a "from" price. Returns `None` if the sale or its product does not exist.
pub(super) fn item(
    rows: &ReadView,
    sale: &Sale,
    chosen: Option<SaleId>,
    l: Locale,
    shop: &Storefront,
) -> Option<Block> {
    let shown = rows.get::<Sale>(chosen.unwrap_or(sale.id))?;
    let product = rows.get::<Product>(shown.product)?;
    let prices: Vec<_> = variant::all_of(rows, &shown).iter().map(|it| it.price.amount).collect();
    let lowest = prices.iter().min().copied().unwrap_or(shown.price.amount);
    let money = MoneyBody::of(lowest, shown.price.currency);
    let mut price = l.money(lowest, money.exponent(), &money.currency);
    if prices.iter().any(|it| *it != lowest) {
        price = text!(l, "catalogue-price-from", price = price);
    }
    let item = PriceRow {
        label: format!("{} · {price}", full_name(&sale.title, &product.extra.options)),
        notes: Vec::new(),
        amount: String::new(),
        picture: shop.picture_url(&product),
    };
    Some(Block::Items { heading: text!(l, "reminder-mail-item"), items: vec![item] })
}
