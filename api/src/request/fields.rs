//! Limits of request fields, checked early so that one response lists every invalid field.
//! `decide` checks them again.

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::rfc3339;
use firstcome_domain::kernel::currency::currencies;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::value::{
    Currency, Money, STOCK_QUANTITY_MAX, TAX_BASIS_POINTS_MAX, clean_text, is_visible,
};
use firstcome_domain::{ImageId, Millis};
use firstcome_input::{blank, code, phone, tracking};
use firstcome_secrets::invalid::Invalid;

use crate::problem::{FieldError, Problem};

/// Invalid fields that a response lists. It only counts the rest: a file may have thousands.
const LISTED_MAX: usize = 100;

/// Collects the invalid fields of a request.
#[derive(Default)]
pub(crate) struct Fields {
    errors: Vec<FieldError>,
    unlisted: usize,
}

impl Fields {
    /// How many fields were invalid so far.
    pub(crate) fn count(&self) -> usize {
        self.errors.len() + self.unlisted
    }

    /// Records an invalid field.
    pub(crate) fn wrong(&mut self, pointer: impl Into<String>, code: &'static str, detail: &str) {
        if self.errors.len() == LISTED_MAX {
            self.unlisted += 1;
            return;
        }
        let error =
            FieldError { pointer: pointer.into(), code: code.into(), detail: detail.to_owned() };
        self.errors.push(error);
    }

    /// Records a field as invalid unless `right`.
    pub(crate) fn check(&mut self, right: bool, pointer: &str, code: &'static str, detail: &str) {
        if !right {
            self.wrong(pointer, code, detail);
        }
    }

    /// The value, or `None` after recording why the field is invalid.
    pub(crate) fn accept<T>(&mut self, pointer: &str, parsed: Result<T, Invalid>) -> Option<T> {
        parsed.inspect_err(|invalid| self.wrong(pointer, invalid.code, invalid.detail)).ok()
    }

    /// A field that only some kinds of a request must have.
    pub(crate) fn required<T>(&mut self, pointer: &str, value: Option<T>) -> Option<T> {
        self.check(value.is_some(), pointer, "required", "is required");
        value
    }

    /// A text, trimmed and checked as rows store it.
    pub(crate) fn text(
        &mut self,
        pointer: impl Into<String>,
        text: &str,
        chars_max: usize,
        multiline: bool,
    ) -> String {
        let trimmed = blank::trim(text);
        let lines = (multiline && trimmed.contains('\r')).then(|| trimmed.replace("\r\n", "\n"));
        let trimmed = lines.as_deref().unwrap_or(trimmed);
        if let Some(clean) = clean_text(trimmed, chars_max, multiline) {
            return clean;
        }
        let (code, detail) = if text.trim().is_empty() {
            ("required", "must not be empty".to_owned())
        } else if !text.chars().any(is_visible) {
            ("invalid", "has invisible characters only".to_owned())
        } else if trimmed.chars().count() > chars_max {
            ("too_long", format!("must have at most {chars_max} characters"))
        } else {
            let detail =
                "must not contain control characters, or characters that turn its direction";
            ("invalid", detail.to_owned())
        };
        self.wrong(pointer, code, &detail);
        String::new()
    }

    /// An optional text. A blank one is none.
    pub(crate) fn optional_text(
        &mut self,
        pointer: impl Into<String>,
        text: Option<String>,
        chars_max: usize,
        multiline: bool,
    ) -> Option<String> {
        let text = text.filter(|text| blank::filled(text).is_some());
        text.map(|text| self.text(pointer, &text, chars_max, multiline))
    }

    /// A phone number, as it is stored.
    pub(crate) fn phone(&mut self, pointer: impl Into<String>, text: &str) -> String {
        let number = phone::read(text);
        number
            .inspect_err(|why| self.wrong(pointer, "invalid", &why.to_string()))
            .unwrap_or_default()
    }

    /// A tracking number.
    pub(crate) fn tracking_no(&mut self, pointer: &str, text: &str) -> Option<String> {
        tracking::read(text)
            .inspect_err(|why| self.wrong(pointer, why.code(), &why.to_string()))
            .ok()
    }

    /// An optional address on the web, for browsers.
    pub(crate) fn optional_url(
        &mut self,
        pointer: impl Into<String>,
        text: Option<String>,
        chars_max: usize,
    ) -> Option<String> {
        let (pointer, before) = (pointer.into(), self.count());
        let text = self.optional_text(pointer.clone(), text, chars_max, false)?;
        if self.count() == before && !is_web_url(&text) {
            let detail = "must be a URL such as https://shop.example/cup.jpg, with letters outside \
                          ASCII percent-encoded";
            self.wrong(pointer, "invalid", detail);
        }
        Some(text)
    }

    /// A time.
    pub(crate) fn instant(&mut self, pointer: &str, text: &str) -> Millis {
        rfc3339::parse(blank::trim(text)).unwrap_or_else(|| {
            self.wrong(pointer, "invalid", "must be an RFC 3339 time such as 2026-11-22T01:00:00Z");
            Millis::default()
        })
    }

    /// A day.
    pub(crate) fn date(&mut self, pointer: &str, text: &str) -> Option<Date> {
        let date = rfc3339::parse_date(blank::trim(text));
        self.check(date.is_some(), pointer, "invalid", "must be a date such as 2027-03-01");
        date
    }

    /// The price of one unit.
    pub(crate) fn unit_price(&mut self, pointer: &str, price: &MoneyBody) -> Option<Money> {
        let currency = self.currency(pointer, &price.currency);
        if !(0..=Money::UNIT_PRICE_MAX).contains(&price.amount) {
            self.wrong(format!("{pointer}/amount"), "out_of_range", "must be 0 to 1000000000000");
        }
        currency.map(|currency| Money { amount: price.amount, currency })
    }

    /// The total the buyer saw. Any amount is valid: one that is wrong is a changed price.
    pub(crate) fn total(&mut self, pointer: &str, total: &MoneyBody) -> Option<Money> {
        let currency = self.currency(pointer, &total.currency);
        currency.map(|currency| Money { amount: total.amount, currency })
    }

    /// A tax rate.
    pub(crate) fn tax_rate(&mut self, basis_points: u16) -> u16 {
        let fits = basis_points <= TAX_BASIS_POINTS_MAX;
        self.check(fits, "/tax_basis_points", "out_of_range", "must be 0 to 10000; 1900 is 19 %");
        basis_points
    }

    /// The id of a picture.
    pub(crate) fn image(&mut self, pointer: &str, id: &str) -> Option<ImageId> {
        let id = code::id(id).parse().ok();
        self.check(id.is_some(), pointer, "invalid", "must be an id from POST /v1/admin/images");
        id
    }

    /// The field `currency` of the object at `pointer`.
    pub(crate) fn currency(&mut self, pointer: &str, text: &str) -> Option<Currency> {
        let listed = currencies().any(|(code, _)| code == text);
        let currency = Currency::new(text).filter(|_| listed);
        let detail = "must be a code of GET /v1/currencies, such as KRW";
        self.check(currency.is_some(), &format!("{pointer}/currency"), "invalid", detail);
        currency
    }

    /// The units of a stock command.
    pub(crate) fn units(&mut self, pointer: &str, units: u64, least: u64) {
        self.check(
            (least..=STOCK_QUANTITY_MAX).contains(&units),
            pointer,
            "out_of_range",
            &format!("must be {least} to {STOCK_QUANTITY_MAX} units"),
        );
    }

    /// Nothing if all fields are valid, else one problem that lists the invalid ones.
    pub(crate) fn finish(self) -> Result<(), Problem> {
        if self.errors.is_empty() { Ok(()) } else { Err(self.into_problem()) }
    }

    /// The problem that lists the first invalid fields, and counts the rest.
    pub(crate) fn into_problem(mut self) -> Problem {
        if self.unlisted > 0 {
            let detail = format!(
                "and {} more; only the first {LISTED_MAX} errors are listed",
                self.unlisted
            );
            self.errors.push(FieldError {
                pointer: String::new(),
                code: "more_errors".into(),
                detail,
            });
        }
        Problem::validation(self.errors)
    }
}

fn is_web_url(text: &str) -> bool {
    let Ok(uri) = text.parse::<http::Uri>() else { return false };
    let is_web = matches!(uri.scheme_str(), Some("http" | "https"));
    // Browsers do not load pictures from addresses with a user.
    let host = uri.authority().filter(|authority| !authority.as_str().contains('@'));
    is_web && host.is_some_and(|authority| !authority.host().is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_picture_has_an_address_that_browsers_load() {
        for url in ["https://shop.example/cup.jpg", "http://10.0.0.7:8080/a%20b?w=300"] {
            assert!(is_web_url(url), "{url}");
        }
        for url in [
            "cup.jpg",
            "//shop.example/cup.jpg",
            "https://",
            "https:///cup.jpg",
            "javascript:alert(1)",
            "data:image/png;base64,AAAA",
            "ftp://shop.example/cup.jpg",
            "https://ann:secret@shop.example/cup.jpg",
            "https://shop.example/a b",
        ] {
            assert!(!is_web_url(url), "{url}");
        }
    }
}
