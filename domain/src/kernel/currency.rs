//! The currencies of ISO 4217 that people pay with, and how many decimals each has.
//!
//! Left out are funds, metals and test codes. The edge refuses a new price in any other currency;
//! rules take every three capital letters, because this list changes from one release to the next,
//! and nodes of both must decide the same.
//!
//! People read and write prices in whole units: `12.50EUR`, `15000KRW`. Rows, commands and the REST
//! API have minor units ([`Money`]).

use super::value::{Currency, Money};

/// Codes by their number of decimals, which ISO 4217 calls the exponent.
const BY_EXPONENT: [(u8, &str); 3] = [
    (0, "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX VND VUV XAF XOF XPF"),
    (
        2,
        "AED AFN ALL AMD AOA ARS AUD AWG AZN BAM BBD BDT BMD BND BOB BRL BSD BTN BWP BYN BZD CAD \
         CDF CHF CNY COP CRC CUP CVE CZK DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD \
         GTQ GYD HKD HNL HTG HUF IDR ILS INR IRR JMD KES KGS KHR KPW KYD KZT LAK LBP LKR LRD LSL \
         MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MYR MZN NAD NGN NIO NOK NPR NZD PAB PEN \
         PGK PHP PKR PLN QAR RON RSD RUB SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP \
         SZL THB TJS TMT TOP TRY TTD TWD TZS UAH USD UYU UZS VED VES WST XCD XCG YER ZAR ZMW ZWG",
    ),
    (3, "BHD IQD JOD KWD LYD OMR TND"),
];

/// Every code with its exponent: 2 means that an amount of 1999 is 19.99.
pub fn currencies() -> impl Iterator<Item = (&'static str, u8)> {
    BY_EXPONENT
        .iter()
        .flat_map(|(exponent, codes)| codes.split(' ').map(move |code| (code, *exponent)))
}

/// Reads a price such as `12.50EUR`, with or without a space before the currency. The error is a
/// sentence for whoever wrote it, with a right example.
pub fn parse_price(text: &str) -> Result<Money, String> {
    let text = text.trim_ascii();
    let wrong = |why: &str, example: &str| {
        Err(format!("invalid price {text:?}: {why}, for example {example}"))
    };
    let unclear = || wrong("write an amount and a currency", "12.50EUR");
    let number_end = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let (number, code) = text.split_at(number_end);
    let code = code.trim_ascii_start();
    let (whole, decimals) = number.split_once('.').unwrap_or((number, "0"));
    let is_number = !whole.is_empty() && !decimals.is_empty() && !decimals.contains('.');
    if !is_number || code.is_empty() || !code.bytes().all(|b| b.is_ascii_alphabetic()) {
        return unclear();
    }
    let Some((code, exponent)) = currencies().find(|(known, _)| *known == code) else {
        return wrong(&format!("{code} is not a currency; use a code of ISO 4217"), "12.50EUR");
    };
    let Some(currency) = Currency::new(code) else { return unclear() };
    let places = usize::from(exponent);
    if number.contains('.') && decimals.len() > places {
        let most = if exponent == 0 { "no".to_owned() } else { exponent.to_string() };
        let example = if exponent == 0 { 15000 } else { 1250 };
        return wrong(&format!("{code} has {most} decimals"), &format_price(example, code));
    }
    let minor = if places == 0 { whole.to_owned() } else { format!("{whole}{decimals:0<places$}") };
    minor.parse().map_or_else(
        |_| wrong("the amount is too large", &format_price(1250, code)),
        |amount| Ok(Money { amount, currency }),
    )
}

/// Writes an amount of minor units as [`parse_price`] reads it.
pub fn format_price(amount: i64, code: &str) -> String {
    let Some((_, exponent)) = currencies().find(|(known, _)| *known == code) else {
        // Nobody here knows how many decimals it has.
        return format!("{amount} minor units of {code}");
    };
    let unit = 10_u64.pow(u32::from(exponent));
    let (sign, amount) = (if amount < 0 { "-" } else { "" }, amount.unsigned_abs());
    let whole = amount.checked_div(unit).unwrap_or(amount);
    let decimals = amount.checked_rem(unit).unwrap_or(0);
    match usize::from(exponent) {
        0 => format!("{sign}{whole}{code}"),
        places => format!("{sign}{whole}.{decimals:0places$}{code}"),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn every_code_is_listed_once_with_its_exponent() {
        let all: BTreeMap<_, _> = currencies().collect();
        assert_eq!(all.len(), currencies().count());
        assert!(all.keys().all(|code| Currency::new(code).is_some()));
        for (code, exponent) in [("KRW", 0), ("JPY", 0), ("EUR", 2), ("USD", 2), ("KWD", 3)] {
            assert_eq!(all.get(code), Some(&exponent), "{code}");
        }
        assert!(!all.contains_key("XXX") && !all.contains_key("XAU"));
    }

    /// Story: `12 EUR` was a price of twelve cents.
    #[test]
    fn prices_are_written_in_whole_units() {
        for (text, amount, shown) in [
            ("12.50EUR", 1250, "12.50EUR"),
            ("12.50 EUR", 1250, "12.50EUR"),
            ("12 EUR", 1200, "12.00EUR"),
            ("12.5EUR", 1250, "12.50EUR"),
            ("0.05USD", 5, "0.05USD"),
            ("15000KRW", 15000, "15000KRW"),
            ("1.250KWD", 1250, "1.250KWD"),
            (" 007.1KWD ", 7100, "7.100KWD"),
        ] {
            let price = parse_price(text).unwrap();
            assert_eq!(price.amount, amount, "{text}");
            assert_eq!(format_price(price.amount, price.currency.as_str()), shown);
        }
        assert_eq!(format_price(-5, "EUR"), "-0.05EUR");
        assert_eq!(format_price(5, "XXX"), "5 minor units of XXX");
        assert_eq!(parse_price(&format_price(i64::MAX, "EUR")).unwrap().amount, i64::MAX);
    }

    #[test]
    fn a_wrong_price_is_refused_with_a_right_example() {
        for (text, why, example) in [
            ("12.505EUR", "EUR has 2 decimals", "12.50EUR"),
            ("1.2500KWD", "KWD has 3 decimals", "1.250KWD"),
            ("15000.0KRW", "KRW has no decimals", "15000KRW"),
            ("12XYZ", "XYZ is not a currency", "12.50EUR"),
            ("12eur", "eur is not a currency", "12.50EUR"),
            ("12EURO", "EURO is not a currency", "12.50EUR"),
            ("92233720368547758.08EUR", "too large", "12.50EUR"),
        ] {
            let message = parse_price(text).unwrap_err();
            assert!(message.contains(why) && message.contains(text), "{message}");
            assert!(message.ends_with(example), "{message}");
        }
        for text in
            ["", "12", "EUR", ".5EUR", "12.EUR", "1.2.3EUR", "12,50EUR", "-1EUR", "1 000EUR"]
        {
            let message = parse_price(text).unwrap_err();
            assert!(message.ends_with("write an amount and a currency, for example 12.50EUR"));
        }
    }
}
