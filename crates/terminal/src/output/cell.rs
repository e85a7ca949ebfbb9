//! Fields of typed responses as text.

use std::borrow::Cow;

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::words;
use firstcome_domain::kernel::currency::format_price;

/// A value that fits a table cell.
pub trait Cell {
    /// Formats the value for a table cell: `-` if it is missing, and money as it is written on the
    /// command line.
    fn cell(&self) -> String;
}

/// A table row of values of different types.
#[macro_export]
macro_rules! cells {
    ($($value:expr),+ $(,)?) => { vec![$($crate::output::Cell::cell(&$value)),+] };
}
pub use cells;

macro_rules! displayed {
    ($($kind:ty),+) => {$(
        impl Cell for $kind {
            fn cell(&self) -> String {
                self.to_string()
            }
        }
    )+};
}
displayed!(bool, u16, u32, u64, usize, String, Cow<'_, str>);
displayed!(words::OrderStatus, words::SaleState, words::DrawState, words::Availability);
displayed!(words::PaymentProvider, words::PaymentStatus, words::PaymentReview);
displayed!(words::StockAccount, words::StockReason, words::ReconciliationDifference);
displayed!(words::Role, words::UserStatus, words::SessionKind, words::MemberRole);
displayed!(words::EffectKind, words::EffectSubject, words::EffectState, words::BreakerState);
displayed!(words::WaitlistEntryStatus, words::WishlistItemState, words::WebhookDisabler);
displayed!(words::ClusterKeyState, words::MasterKeyState, words::WaitlistEntryEnd);

impl Cell for MoneyBody {
    fn cell(&self) -> String {
        format_price(self.amount, &self.currency)
    }
}

impl<T: Cell> Cell for Option<T> {
    fn cell(&self) -> String {
        self.as_ref().map_or_else(|| "-".to_owned(), Cell::cell)
    }
}

impl<T: Cell> Cell for &T {
    fn cell(&self) -> String {
        T::cell(self)
    }
}
