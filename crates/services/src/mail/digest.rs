//! Renders the daily mail that tells admins what is waiting.

use firstcome_api_types::money::MoneyBody;
use firstcome_domain::digest::Waiting;
use firstcome_domain::digest::row::COUNTED_MAX;
use firstcome_domain::order::Order;
use firstcome_domain::value::Language;
use firstcome_i18n::text;

use super::block::Block;
use super::order::name_of;
use super::storefront::Page;
use super::{Email, Storefront};

/// The maximum number of expected bank transfers that the mail lists.
pub(super) const TRANSFERS_MAX: usize = 20;

/// Renders the daily summary mail for an admin. It shows how many items of each kind are waiting for
/// staff, and lists the `awaited` orders, whose bank transfers have not arrived in full.
pub(super) fn render(
    recipient: String,
    language: Language,
    shop: &Storefront,
    waiting: Waiting,
    awaited: &[Order],
) -> Email {
    let locale = shop.locale(language);
    let name = shop.name.as_str();
    let lists = [
        (text!(locale, "mail-digest-withdrawals"), waiting.withdrawals),
        (text!(locale, "mail-digest-to-ship"), waiting.to_ship),
        (text!(locale, "mail-digest-returns"), waiting.returns),
        (text!(locale, "mail-digest-reviews"), waiting.reviews),
        (text!(locale, "mail-digest-owed"), waiting.owed),
        (text!(locale, "mail-digest-listed"), waiting.listed),
    ];
    let line = |(label, count): (String, u32)| {
        format!("{label}: {count}{}", if count >= COUNTED_MAX { "+" } else { "" })
    };
    let transfer = |order: &Order| {
        let missing = MoneyBody::of(order.amount_missing(), order.currency);
        let amount = locale.money(missing.amount, missing.exponent(), &missing.currency);
        let time = locale.date_time(order.pay_by?.get(), &shop.zone);
        Some(text!(
            locale,
            "mail-digest-transfer",
            order = name_of(order),
            amount = amount,
            time = time
        ))
    };
    let sections: [(_, Vec<_>); 2] = [
        (
            text!(locale, "mail-digest-heading"),
            lists.into_iter().filter(|it| it.1 > 0).map(line).collect(),
        ),
        (text!(locale, "mail-digest-transfers"), awaited.iter().filter_map(transfer).collect()),
    ];
    let sections = sections.into_iter().filter(|(_, lines)| !lines.is_empty());
    let mut body: Vec<_> =
        sections.map(|(heading, lines)| Block::List { heading, lines }).collect();
    body.extend(shop.button(text!(locale, "mail-digest-link"), Page::Console));
    body.push(Block::Text(text!(locale, "mail-digest-outro")));
    Email::new(recipient, locale, shop, text!(locale, "mail-digest-subject", shop = name), body)
}
