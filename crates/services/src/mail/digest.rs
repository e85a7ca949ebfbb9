//! Renders the daily mail that tells admins what is waiting.

use firstcome_domain::digest::Waiting;
use firstcome_domain::digest::row::COUNTED_MAX;
use firstcome_domain::value::Language;
use firstcome_i18n::text;

use super::block::Block;
use super::storefront::Page;
use super::{Email, Storefront};

/// Renders the daily mail to an admin, with the number of items waiting in each list.
pub(super) fn render(
    recipient: String,
    language: Language,
    shop: &Storefront,
    waiting: Waiting,
) -> Email {
    let (locale, name) = (shop.locale(language), shop.name.as_str());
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
    let lines = lists.into_iter().filter(|it| it.1 > 0).map(line).collect();
    let mut body = vec![Block::List { heading: text!(locale, "mail-digest-heading"), lines }];
    body.extend(shop.button(text!(locale, "mail-digest-link"), Page::Console));
    body.push(Block::Text(text!(locale, "mail-digest-outro")));
    Email::new(recipient, locale, shop, text!(locale, "mail-digest-subject", shop = name), body)
}
