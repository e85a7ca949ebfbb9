//! The currency that a price names, by its code, its symbol or both.

use firstcome_domain::kernel::currency::currencies;

use super::PriceError;

/// Currency symbols and words in lower case, each with the currencies that use it. A symbol means the
/// first of its currencies, unless the shop's currency is one of the others.
const SYMBOLS: &[(&str, &str)] = &[
    ("₩ 원 won", "KRW KPW"),
    // A backslash may mean won or yen: Korean and Japanese code pages have their currency sign at its
    // ASCII code.
    ("\\", "KRW JPY"),
    ("€ euro euros 유로", "EUR"),
    ("£", "GBP EGP FKP GIP LBP SHP SSP SYP"),
    ("円 엔 yen jp¥", "JPY"),
    ("cn¥ rmb yuan 위안", "CNY"),
    ("us$ $us u$s", "USD"),
    ("a$ au$ $au", "AUD"),
    ("ca$ can$ $ca", "CAD"),
    ("c$", "CAD NIO"),
    ("ec$", "XCD"),
    ("hk$", "HKD"),
    ("mx$ mex$", "MXN"),
    ("nt$", "TWD"),
    ("nz$", "NZD"),
    ("r$", "BRL"),
    ("s$ sg$", "SGD"),
    ("sfr sfr.", "CHF"),
    ("zł zl", "PLN"),
    ("kč", "CZK"),
    ("ft", "HUF"),
    ("lei", "RON MDL"),
    ("₺ tl", "TRY"),
    ("₽ руб руб.", "RUB BYN"),
    ("₴ грн грн.", "UAH"),
    ("₸", "KZT"),
    ("₾", "GEL"),
    ("₼", "AZN"),
    ("₮", "MNT"),
    ("₪", "ILS"),
    ("₹", "INR"),
    ("৳", "BDT"),
    ("฿ บาท", "THB"),
    ("₫ đ vnđ", "VND"),
    ("₱", "PHP"),
    ("rp rp.", "IDR"),
    ("rm", "MYR"),
    ("₦", "NGN"),
    ("ksh", "KES"),
    ("s/ s/.", "PEN"),
    ("₡", "CRC"),
    ("₲", "PYG"),
];

/// Currency symbols with no default, such as `$`. A currency code or the shop's currency must decide
/// which currency is meant.
const SHARED_SYMBOLS: &[(&str, &str)] = &[
    (
        "$ dollar dollars 달러",
        "USD CAD AUD NZD SGD HKD TWD MXN ARS BBD BMD BND BRL BSD BZD CLP COP CUP DOP FJD GYD JMD \
         KYD LRD MOP NAD SBD SRD TTD UYU XCD",
    ),
    ("¥", "JPY CNY"),
    ("元", "CNY TWD HKD MOP"),
    ("kr kr.", "SEK NOK DKK ISK"),
    ("fr fr.", "CHF XAF XOF XPF"),
    ("rs rs. ₨", "INR PKR LKR NPR MUR SCR"),
    ("r", "ZAR BRL"),
];

/// The currency marker of a price: a code, a symbol, or a combination of them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Sign {
    /// The symbol, unless there is only a code.
    pub(super) symbol: Option<&'static str>,
    /// The codes of the currencies that the marker can stand for. Never empty.
    codes: Vec<&'static str>,
    is_shared: bool,
}

impl Sign {
    /// Parses the currency code or symbol beside an amount, such as `usd`, `$` or `USD $`. Returns
    /// `None` for a blank text.
    pub(super) fn read(text: &str) -> Result<Option<Self>, PriceError> {
        let is_padding = |c: char| c.is_whitespace() || matches!(c, '(' | ')');
        let text = text.trim_matches(is_padding);
        if text.is_empty() {
            return Ok(None);
        }
        let word = text.replace(is_padding, "").to_lowercase();
        if let Some(sign) = Self::of_code(&word).or_else(|| Self::of_symbol(&word)) {
            return Ok(Some(sign));
        }
        let code_first = word.split_at_checked(3);
        let code_last = word.split_at_checked(word.len().saturating_sub(3)).map(|(a, b)| (b, a));
        for (code, symbol) in [code_first, code_last].into_iter().flatten() {
            if let (Some(code), Some(symbol)) = (Self::of_code(code), Self::of_symbol(symbol)) {
                return code.and(&symbol).map(Some);
            }
        }
        let is_word = text.len() <= 12 && text.chars().all(char::is_alphabetic);
        Err(if is_word {
            PriceError::UnknownCurrency(text.to_owned())
        } else {
            PriceError::Invalid
        })
    }

    /// Combines two currency markers of one price, such as `USD` and `$`, keeping the currencies that
    /// both can stand for.
    pub(super) fn and(mut self, other: &Self) -> Result<Self, PriceError> {
        self.codes.retain(|code| other.codes.contains(code));
        if self.codes.is_empty() {
            return Err(PriceError::Conflict);
        }
        self.symbol = self.symbol.or(other.symbol);
        self.is_shared &= other.is_shared && self.codes.len() > 1;
        Ok(self)
    }

    /// Checks whether this symbol or code can mean only one currency, unlike `$`.
    pub(super) const fn is_certain(&self) -> bool {
        self.codes.len() == 1
    }

    /// Returns the currency code that this symbol or code stands for: `given` if that is one of its
    /// currencies, and otherwise the first of them. Fails if a shared symbol such as `$` stays
    /// ambiguous.
    pub(super) fn code(&self, given: Option<&str>) -> Result<&'static str, PriceError> {
        let usual = self.codes.iter().find(|code| Some(**code) == given);
        let code = usual.or_else(|| self.codes.first().filter(|_| !self.is_shared));
        code.copied().ok_or_else(|| PriceError::SharedSymbol {
            symbol: self.symbol.unwrap_or_default(),
            example: self.codes.first().copied().unwrap_or_default(),
        })
    }

    fn of_code(word: &str) -> Option<Self> {
        let (code, _) = currencies().find(|(code, _)| code.eq_ignore_ascii_case(word))?;
        Some(Self { symbol: None, codes: vec![code], is_shared: false })
    }

    fn of_symbol(word: &str) -> Option<Self> {
        let find = |table: &[(&'static str, &'static str)], is_shared| {
            table.iter().find_map(|&(symbols, codes)| {
                let symbol = symbols.split(' ').find(|symbol| *symbol == word)?;
                Some(Self { symbol: Some(symbol), codes: codes.split(' ').collect(), is_shared })
            })
        };
        find(SYMBOLS, false).or_else(|| find(SHARED_SYMBOLS, true))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_currency_symbol_is_listed_once_with_known_currencies() {
        let mut seen = BTreeSet::new();
        for (symbols, codes) in SYMBOLS.iter().chain(SHARED_SYMBOLS) {
            assert!(codes.split(' ').all(|code| Sign::of_code(code).is_some()), "{codes}");
            for symbol in symbols.split(' ') {
                assert!(seen.insert(symbol) && Sign::of_code(symbol).is_none(), "{symbol}");
                assert_eq!(symbol, symbol.to_lowercase());
            }
        }
    }
}
