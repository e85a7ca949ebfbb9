//! The currencies of ISO 4217 that people pay with, and how many decimals each has.
//!
//! Funds, metals and test codes are left out. The API refuses a new price in an unlisted currency.
//! The rules accept any three capital letters, because this list changes between releases, and
//! nodes of different releases must reach the same decision.
//!
//! People read and write prices in whole units: `12.50EUR`, `15000KRW`. Rows, commands and the REST
//! API have minor units ([`Money`](super::value::Money)).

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

/// Returns every known currency code with its number of decimals: 2 means that an amount of 1999 is
/// 19.99.
pub fn currencies() -> impl Iterator<Item = (&'static str, u8)> {
    BY_EXPONENT
        .iter()
        .flat_map(|(exponent, codes)| codes.split(' ').map(move |code| (code, *exponent)))
}

/// Returns a currency's number of decimals, or `None` if its code is unknown.
pub fn exponent(code: &str) -> Option<u8> {
    currencies().find(|(known, _)| *known == code).map(|(_, exponent)| exponent)
}

/// Formats an amount of minor units as a price, such as `12.50EUR` for 1250. For an unknown
/// currency, the text gives the minor units instead.
pub fn format_price(amount: i64, code: &str) -> String {
    let Some(exponent) = exponent(code) else {
        // The number of decimals is unknown.
        return format!("{amount} minor units of {code}");
    };
    let unit = 10_u64.pow(u32::from(exponent));
    let sign = if amount < 0 { "-" } else { "" };
    let amount = amount.unsigned_abs();
    let whole = amount.checked_div(unit).unwrap_or(amount);
    let decimals = amount.checked_rem(unit).unwrap_or(0);
    match usize::from(exponent) {
        0 => format!("{sign}{whole}{code}"),
        places => format!("{sign}{whole}.{decimals:0places$}{code}"),
    }
}
