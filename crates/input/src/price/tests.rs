use firstcome_domain::kernel::currency::{currencies, format_price};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;
use crate::{date, flag, number};

/// Parses a price, and returns it formatted, or the error message. `shop` is the shop's currency,
/// or empty.
fn outcome(text: &str, shop: &str) -> String {
    match read(text, Currency::new(shop)) {
        Ok(price) => format_price(price.amount, price.currency.as_str()),
        Err(error) => error.to_string(),
    }
}

#[test]
fn a_price_with_an_explicit_currency_parses_the_same_whatever_the_shops_currency() {
    let won = "15000\tKRW|15,000원|₩15,000|￦１５，０００|\\15,000|15,000 krw|KRW\u{a0}15000|15000.00KRW|\
               15.000 KRW|₩15,000원| ₩    15,000 |KRW ₩15,000|15,000 (원)|1만 5천원|1.5만 원|\
               1만5,000원|15천원|15000,00 Won|\u{feff}'15,000원";
    let euros = "1299EUR|1.299,00 €|€1,299.00|1\u{202f}299,00\u{a0}€|€ 1.299,-|1.299 €|€1,299|\
                 1299,0 Euro|eur 1299.000";
    for (price, texts) in [
        ("15000KRW", won),
        ("1299.00EUR", euros),
        ("1299.00USD", "US$1,299|$1,299.00 USD|1,299 usd|1 299,00 $ US|USD$1299"),
        ("0.99USD", "$.99 USD|0,99USD|0.990USD"),
        ("1299.00CHF", "CHF 1'299.00|CHF 1’299.–|SFr. 1299"),
        ("1299.00BRL", "R$ 1.299,00|R$1.299"),
        ("1299.00PLN", "1 299,00 zł|1299 ZŁ"),
        ("1299.00SEK", "1 299:- SEK|SEK 1.299 kr"),
        ("1299.00GBP", "£1,299"),
        ("123456.50INR", "₹1,23,456.50|Rs.123456.5 INR"),
        ("15000.00IDR", "Rp15.000|Rp. 15.000,-|15.000IDR"),
        ("15000JPY", "15,000円|JP¥15,000|1万5千円"),
        ("1.299KWD", "1.299KWD|001.299 KWD|1,2990KWD"),
        ("1299.000KWD", "KWD 1,299.000|1 299,000 KWD"),
    ] {
        for text in texts.split('|') {
            for shop in ["", "KRW", "CAD"] {
                assert_eq!(outcome(text, shop), price, "{text} in {shop}");
            }
        }
    }
}

#[test]
fn an_ambiguous_price_is_resolved_with_the_shops_currency() {
    for (text, shop, price) in [
        ("12", "EUR", "12.00EUR"),
        ("12,5", "EUR", "12.50EUR"),
        ("1.299,00", "KRW", "1299KRW"),
        ("1.299", "KRW", "1299KRW"),
        ("1,299", "USD", "1299.00USD"),
        ("1.299", "KWD", "1.299KWD"),
        ("$19.99", "CAD", "19.99CAD"),
        ("19,99 $", "CAD", "19.99CAD"),
        ("$1.299", "CLP", "1299CLP"),
        ("¥1,500", "JPY", "1500JPY"),
        ("¥1,500", "CNY", "1500.00CNY"),
        ("\\1,500", "JPY", "1500JPY"),
        ("88元", "TWD", "88.00TWD"),
        ("kr. 500,-", "ISK", "500ISK"),
        ("Rs.99", "INR", "99.00INR"),
        ("£5", "EGP", "5.00EGP"),
    ] {
        assert_eq!(outcome(text, shop), price, "{text} in {shop}");
    }
    let won = Currency::new("KRW");
    assert_eq!(["원", " krw", ""].map(|text| read_currency(text, won).ok()), [won; 3]);
}

#[test]
fn a_price_that_could_be_misread_is_refused_with_its_cause() {
    for (text, shop, cause) in [
        ("1,299KWD", "", "as 1299 or as 1.299"),
        ("1,299", "EUR", "as 1299 or as 1.299"),
        ("12.500", "EUR", "as 12500 or as 12.5"),
        ("€ 1,299", "", "two ways"),
        ("1,299 €", "", "two ways"),
        ("€1.299", "", "two ways"),
        ("$1.299", "USD", "two ways"),
        ("1,299 $", "USD", "two ways"),
        ("1.299", "BRL", "two ways"),
        ("12.505EUR", "", "EUR has 2 decimals, for example 12.50EUR"),
        ("0.125", "USD", "USD has 2 decimals"),
        ("90.50", "KRW", "KRW has no decimals, for example 15000KRW"),
        ("15,00원", "", "KRW has no decimals"),
        ("1,0000원", "", "KRW has no decimals"),
        ("$19.99", "", "several currencies"),
        ("$19.99", "KRW", "several currencies"),
        ("99 kr", "EUR", "several currencies"),
        ("€12 USD", "", "two different currencies"),
        ("USD€12", "", "two different currencies"),
        ("1.299,00", "", "the currency is missing"),
        ("5XYZ", "", "XYZ is not a currency"),
        ("15k", "KRW", "k is not a currency"),
        ("5", "XXX", "XXX is not a currency"),
        ("1.5E+4", "KRW", "exponent"),
        ("1e3KRW", "", "exponent"),
        ("-€5", "", "negative"),
        ("($5.00)", "USD", "negative"),
        ("5,00-", "EUR", "negative"),
        ("$10 – $20", "USD", "range"),
        ("15,000원~", "", "range"),
        (" ₩ - ", "", "dash"),
        ("92233720368547758.08EUR", "", "too large"),
        ("12,99.00", "EUR", "separators"),
        ("1,299.000,00", "EUR", "separators"),
        ("12 50", "EUR", "separators"),
        ("12,50,-", "EUR", "separators"),
        ("1만 5", "KRW", "not a number"),
        ("5천만원", "", "not a number"),
        ("1만 15천원", "", "not a number"),
        ("", "KRW", "not a number"),
        ("+5", "EUR", "not a price"),
        ("5%", "EUR", "not a price"),
        ("USD.99", "", "not a price"),
    ] {
        let message = outcome(text, shop);
        assert!(message.contains(cause), "{text} in {shop}: {message}");
    }
}

#[test]
fn a_dot_in_a_machine_formatted_price_is_always_the_decimal_point() {
    let plain = |text, shop| read_plain(text, Currency::new(shop)).map(|price| price.amount).ok();
    assert_eq!(plain("12.500", "EUR"), Some(1250));
    assert_eq!(plain("15000.00", "KRW"), Some(15000));
    assert_eq!(plain("1.299", "KRW"), None);
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        cases: 2000,
        ..ProptestConfig::default()
    })]

    #[test]
    fn formatted_prices_parse_back_to_the_same_value(
        code in prop::sample::select(currencies().map(|(code, _)| code).collect::<Vec<_>>()),
        shop in prop::sample::select(vec!["", "KRW", "USD", "KWD"]),
        bits in 0..=i64::MAX,
        shift in 0..63_u32,
    ) {
        let printed = format_price(bits >> shift, code);
        prop_assert_eq!(outcome(&printed, shop), printed);
    }

    #[test]
    fn input_parsers_never_panic_on_random_text(
        text in "([0-9]{1,4}|[0-9]{19}|[-+.,:/ '()~eE$€₩원만천]|USD|mar|오전|\\PC){0,9}",
    ) {
        for shop in ["", "KRW", "EUR", "KWD"].map(Currency::new) {
            for price in [read(&text, shop), read_plain(&text, shop)].into_iter().flatten() {
                prop_assert!(price.amount >= 0);
            }
        }
        prop_assert!(number::percent(&text).unwrap_or(0) <= 10_000);
        prop_assert!(date::read(&text).ok().is_none_or(|date| date.start().is_valid()));
        if let Ok(flag) = flag::read(&text) {
            prop_assert!(number::signed(&text).ok().is_none_or(|count| count == i64::from(flag)));
        }
    }
}
