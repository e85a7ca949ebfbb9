//! The message catalogue: every text of pages, mails and problem documents.
//!
//! Texts are [Fluent](https://projectfluent.org) messages in `locales/<language tag>/*.ftl`, built
//! into the program. A language is one such folder. Code names a text by its id:
//!
//! ```text
//! units-left = { $count } left           text!(locale, "units-left", count = 3)
//! ```
//!
//! Messages and their arguments are plain text, so pages and mails escape the result. A text that a
//! language lacks is shown in English. The tests in `tests/catalogue.rs` find such gaps, and ids that
//! the code uses but English lacks.
//!
//! A [`Locale`] also formats amounts, country names, and times in a given [`Zone`].

mod format;
mod locale;
mod negotiate;
mod zone;

pub use fluent_bundle::{FluentArgs as Args, FluentValue as Value};
pub use locale::Locale;
pub use zone::{LocalTimeError, Zone};

/// Formats a message: `text!(locale, "id")` or `text!(locale, "id", name = value, ...)`.
///
/// Values are strings or numbers; a number can choose a plural form.
#[macro_export]
macro_rules! text {
    ($locale:expr, $id:literal $(,)?) => {
        $crate::Locale::from($locale).format($id, None)
    };
    ($locale:expr, $id:literal, $($name:ident = $value:expr),+ $(,)?) => {
        $crate::Locale::from($locale).format(
            $id,
            Some(&$crate::Args::from_iter([
                $((stringify!($name), $crate::Value::from($value))),+
            ])),
        )
    };
}
