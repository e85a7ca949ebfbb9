//! The registry: every kind of row and every index there is.
//!
//! Each row kind is one name in `rows!`. That generates a variant of [`AnyRow`] (a row of any
//! kind), a description in [`TABLES`], and an arm of [`visit_kind`], which calls generic code with
//! the row type of a table number. A kind whose rows have due times is also listed in `timers!`. An
//! index is one line in [`INDEXES`]. `docs/internals/extending.md` shows how to add an aggregate.

use std::sync::Arc;

use crate::access_code::row::AccessCode;
use crate::access_code::row::KeptUse;
use crate::acme::row::Acme;
use crate::address::row::{Address, AddressesByCustomer, AddressesWithoutCountry};
use crate::alarm::row::AlarmMails;
use crate::api_key::row::{ApiKey, ApiKeysByEnd, ApiKeysByTicket};
use crate::audit::row::{AuditEntry, AuditHead, Restores};
use crate::cluster::row::FeatureLevel;
use crate::connection::row::Connection;
use crate::digest::row::Digest;
use crate::draw::report::act::DrawActs;
use crate::draw::report::row::{
    ClosedPlaces, DrawPlace, DrawReport, DrawsPastEntrants, EarlyStatus, RemovedAhead,
};
use crate::draw::row::{Draw, DrawLeaf, DrawsAwaited, Entrant};
use crate::effect::queue::MailByPriority;
use crate::effect::row::{BuyerMails, BuyerMailsByEnd, MailedOrder, MailsByOrder, MailsByUser};
use crate::effect::row::{CallsByQueue, Effect, EffectsByNext, EffectsByTicket, EffectsFailed};
use crate::email_code::issued::{IssuedCodes, IssuedCodesByEnd, IssuedCodesByMail};
use crate::email_code::row::{EmailCode, EmailCodesByEnd};
use crate::extension::row::{Extension, ExtensionWalk};
use crate::image::row::{Image, ImageChunk, ImageUpload, ImagesByTicket, ProductsByImage};
use crate::image::row::{ImagesBySmall, SmallImage};
use crate::image::sizes::ImageSizes;
use crate::invitation::row::Invitations;
use crate::journal::row::{Journal, LedgerByPool, ReceiptsByScope, Retention};
use crate::kernel::key::{Key, KeyPart};
use crate::kernel::row::{Due, IndexDef, IndexRow, IndexRows, LiveRows, Row, TableId};
use crate::kernel::value::{Millis, RowStamp};
use crate::keyring::row::{KeyCopy, Keyring};
use crate::label::row::Labels;
use crate::mailing::row::{Mailing, MailingQuota, MailingsUnderWay, MessagesByTicket, Recipient};
#[cfg(feature = "next")]
use crate::next::row::OrderNote;
use crate::order::number::KeptNumber;
use crate::order::row::AwaitedTransfers;
use crate::order::row::{
    EndedOrders, EndedOrdersByPool, ExchangedOrdersByPool, HandoversAfterParcel, HoldsDue,
    LiveOrders, LiveOrdersByPool, OngoingOrders, Order, OrdersByCharge, OrdersByConcern,
    OrdersByCustomer, OrdersByPool, OrdersByTicket, OrdersOwed, OrdersToReview, OwedByCustomer,
    PaidOrders, ReopenedOrders, UnpaidOrders, UnshippedByPool,
};
use crate::order_archive::row::{
    ArchiveFile, ArchivedByCustomer, ArchivedByTicket, ArchivedOrder, CarryForward,
};
use crate::payment::incident::Incidents;
use crate::payment::reminder::Reminder;
use crate::payment::statement_line::StatementLine;
use crate::payment::ways_row::PaymentWays;
use crate::person::row::{PersonCharge, PersonUsage};
use crate::product::row::{
    Product, ProductsByName, ProductsBySku, ProductsByTicket, ProductsOffered,
};
use crate::reconciliation::row::{Reconciliation, ReconciliationsWanted};
use crate::reminder::request::{
    AnnouncedProducts, NextDropList, NextDropRequest, RequestsByProduct,
};
use crate::reminder::row::{
    ReminderList, RemindersByCustomer, RemindersBySale, SaleReminder, UnfinishedReminderLists,
};
use crate::restore::row::{
    LostPayment, Reopening, RestorePoint, RestorePurpose, Restored, StaleData,
};
use crate::revenue::row::Revenue;
use crate::revenue::tax_sums::TaxSums;
use crate::revenue::transaction::Transaction;
use crate::sale::row::{Sale, SalesByClosed, SalesByProduct, SalesByTicket};
use crate::session::row::{IssuedByUser, LoginsByUser, Session, SessionsByEnd};
use crate::settings::row::Settings;
use crate::settings::row::SettingsExtra;
use crate::shop::FormerSeller;
use crate::shop::former_pick_up::FormerPickUp;
use crate::shop::row::Shop;
use crate::shop::terms::FormerPromises;
use crate::shop::terms::Terms;
use crate::shop::zone::ZoneOffsets;
use crate::shop_name::row::ShopNames;
use crate::stock::row::{Pool, Usage};
use crate::test_clock::row::TestClock;
use crate::throttle::row::{LoginFailures, LoginFailuresByEnd};
use crate::user::row::BlockedByMailbox;
use crate::user::row::{
    ActiveAdmins, StaffByRole, User, UsersByEmail, UsersByEmailKey, UsersByMaster, UsersByTicket,
    UsersWithoutMailbox,
};
use crate::waitlist::pace::Pace;
use crate::waitlist::row::EntryRemoval;
use crate::waitlist::row::UnitsWait;
use crate::waitlist::row::{
    EntriesByPool, WaitingBySize, WaitingByTicket, WaitingWithoutCountry, WaitlistByCustomer,
    WaitlistEnded, WaitlistEntry,
};
use crate::waitlist::row::{ReservingEntry, ShortHoldEntry};
use crate::waitlist::row::{ServedEntry, UnpaidTurns};
use crate::webhook::row::{Webhook, WebhookProgress};
use crate::wishlist::row::{WishlistByCustomer, WishlistItem};

/// Every index.
pub const INDEXES: &[IndexDef] = &[
    IndexDef::of::<Due>(),
    IndexDef::of::<ProductsByTicket>(),
    IndexDef::of::<ProductsOffered>(),
    IndexDef::of::<ProductsByName>(),
    IndexDef::of::<SalesByTicket>(),
    IndexDef::of::<SalesByClosed>(),
    IndexDef::of::<SalesByProduct>(),
    IndexDef::of::<OrdersByTicket>(),
    IndexDef::of::<OrdersByCustomer>(),
    IndexDef::of::<OrdersByPool>(),
    IndexDef::of::<LiveOrders>(),
    IndexDef::of::<EndedOrders>(),
    IndexDef::of::<LiveOrdersByPool>(),
    IndexDef::of::<EndedOrdersByPool>(),
    IndexDef::of::<HoldsDue>(),
    IndexDef::of::<UnpaidOrders>(),
    IndexDef::of::<PaidOrders>(),
    IndexDef::of::<OngoingOrders>(),
    IndexDef::of::<UsersByEmail>(),
    IndexDef::of::<UsersByTicket>(),
    IndexDef::of::<StaffByRole>(),
    IndexDef::of::<ActiveAdmins>(),
    IndexDef::of::<LoginsByUser>(),
    IndexDef::of::<SessionsByEnd>(),
    IndexDef::of::<EmailCodesByEnd>(),
    IndexDef::of::<EffectsByNext>(),
    IndexDef::of::<EffectsFailed>(),
    IndexDef::of::<EffectsByTicket>(),
    IndexDef::of::<WishlistByCustomer>(),
    IndexDef::of::<AddressesByCustomer>(),
    IndexDef::of::<IssuedByUser>(),
    IndexDef::of::<ApiKeysByTicket>(),
    IndexDef::of::<ApiKeysByEnd>(),
    IndexDef::of::<UsersByMaster>(),
    IndexDef::of::<UsersByEmailKey>(),
    IndexDef::of::<LedgerByPool>(),
    IndexDef::of::<ReceiptsByScope>(),
    IndexDef::of::<ReconciliationsWanted>(),
    IndexDef::of::<WaitingByTicket>(),
    IndexDef::of::<WaitingBySize>(),
    IndexDef::of::<WaitlistByCustomer>(),
    IndexDef::of::<WaitlistEnded>(),
    IndexDef::of::<LoginFailuresByEnd>(),
    IndexDef::of::<MailByPriority>(),
    IndexDef::of::<CallsByQueue>(),
    IndexDef::of::<OrdersOwed>(),
    IndexDef::of::<OrdersToReview>(),
    IndexDef::of::<OrdersByCharge>(),
    IndexDef::of::<OwedByCustomer>(),
    IndexDef::of::<ArchivedByCustomer>(),
    IndexDef::of::<ArchivedByTicket>(),
    IndexDef::of::<ProductsBySku>(),
    IndexDef::of::<AddressesWithoutCountry>(),
    IndexDef::of::<WaitingWithoutCountry>(),
    IndexDef::of::<ImagesByTicket>(),
    IndexDef::of::<ProductsByImage>(),
    IndexDef::of::<DrawsAwaited>(),
    IndexDef::of::<UsersWithoutMailbox>(),
    IndexDef::of::<MailingsUnderWay>(),
    IndexDef::of::<EntriesByPool>(),
    IndexDef::of::<ExchangedOrdersByPool>(),
    IndexDef::of::<DrawsPastEntrants>(),
    IndexDef::of::<ImagesBySmall>(),
    IndexDef::of::<IssuedCodesByEnd>(),
    IndexDef::of::<IssuedCodesByMail>(),
    IndexDef::of::<OrdersByConcern>(),
    IndexDef::of::<ReopenedOrders>(),
    IndexDef::of::<MessagesByTicket>(),
    IndexDef::of::<BuyerMailsByEnd>(),
    IndexDef::of::<UnshippedByPool>(),
    IndexDef::of::<Restores>(),
    IndexDef::of::<RemindersBySale>(),
    IndexDef::of::<RemindersByCustomer>(),
    IndexDef::of::<UnfinishedReminderLists>(),
    IndexDef::of::<AwaitedTransfers>(),
    IndexDef::of::<MailsByOrder>(),
    IndexDef::of::<MailsByUser>(),
    IndexDef::of::<BlockedByMailbox>(),
    IndexDef::of::<RequestsByProduct>(),
    IndexDef::of::<AnnouncedProducts>(),
    IndexDef::of::<HandoversAfterParcel>(),
    #[cfg(feature = "next")]
    IndexDef::of::<crate::next::index::OrdersByTotal>(),
    #[cfg(feature = "next")]
    IndexDef::of::<crate::next::index::OrdersByProduct>(),
];

/// A type-erased description of a table, for listings and storage.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TableDef {
    /// The table's number.
    pub table: TableId,
    /// The table's name.
    pub name: &'static str,
    /// Which rows of the table a node reads at startup.
    pub live: LiveRows,
    /// The length of a key, in bytes.
    pub key_bytes: usize,
    /// Whether the table's rows are large and never change. See [`Row::BLOB`].
    pub is_blob: bool,
    /// Whether nearly every command reads the table's rows. See [`Row::HOT`].
    pub is_hot: bool,
}

/// A row kind that is in the registry.
pub trait Declared: Row {
    /// Wraps the row as a row of any kind.
    fn into_any(row: Arc<Self>) -> AnyRow;
    /// Unwraps a row of any kind; `None` if it is of another kind.
    fn from_any(row: &AnyRow) -> Option<&Arc<Self>>;
}

/// Generic code that works on a row of any type.
pub trait RowVisitor {
    /// The visitor's result.
    type Output;
    /// Visits a row as its concrete type.
    fn row<R: Declared>(self, row: &R) -> Self::Output;
}

/// Generic code that works on a row type, without needing a row of that type.
pub trait KindVisitor {
    /// The visitor's result.
    type Output;
    /// Visits the row type `R`, without a row.
    fn kind<R: Declared>(self) -> Self::Output;
}

/// Lists the row kinds, in the order of their numbers.
macro_rules! rows {
    ($($(#[$cfg:meta])? $kind:ident),*) => {
        /// A row of any kind. Cheap to clone.
        #[derive(Clone, PartialEq, Debug)]
        #[expect(missing_docs, reason = "each variant is the row type of its name")]
        pub enum AnyRow {
            $($(#[$cfg])? $kind(Arc<$kind>)),*
        }

        impl AnyRow {
            /// Calls the visitor with the concrete row.
            pub fn visit<V: RowVisitor>(&self, visitor: V) -> V::Output {
                match self {
                    $($(#[$cfg])? Self::$kind(row) => visitor.row(&**row)),*
                }
            }

            /// Returns the id of the table that stores this row.
            pub const fn table(&self) -> TableId {
                match self {
                    $($(#[$cfg])? Self::$kind(_) => <$kind as Row>::TABLE),*
                }
            }

            /// Returns the row's primary key, encoded as bytes.
            pub fn key(&self) -> Key {
                match self {
                    $($(#[$cfg])? Self::$kind(row) => Key::of(&row.key())),*
                }
            }

            /// Returns the row's version and when it was created and updated, or `None` if its type
            /// does not record them.
            pub fn stamp(&self) -> Option<RowStamp> {
                match self {
                    $($(#[$cfg])? Self::$kind(row) => row.stamp()),*
                }
            }

            /// Returns when the row's timer is due.
            pub fn due_at(&self) -> Option<Millis> {
                match self {
                    $($(#[$cfg])? Self::$kind(row) => row.due_at()),*
                }
            }

            /// Returns all index entries derived from this row.
            pub fn index_rows(&self) -> Vec<IndexRow> {
                match self {
                    $($(#[$cfg])? Self::$kind(row) => index_rows(&**row)),*
                }
            }
        }

        $($(#[$cfg])? impl Declared for $kind {
            fn into_any(row: Arc<Self>) -> AnyRow {
                AnyRow::$kind(row)
            }

            fn from_any(row: &AnyRow) -> Option<&Arc<Self>> {
                if let AnyRow::$kind(row) = row { Some(row) } else { None }
            }
        })*

        /// Every table of rows.
        pub const TABLES: &[TableDef] = &[$($(#[$cfg])? TableDef {
            table: <$kind as Row>::TABLE,
            name: <$kind as Row>::NAME,
            live: <$kind as Row>::LIVE,
            key_bytes: <<$kind as Row>::Key as KeyPart>::WIDTH,
            is_blob: <$kind as Row>::BLOB,
            is_hot: <$kind as Row>::HOT,
        }),*];

        /// Calls the visitor with the row type that `table` stores. Returns `None` if this release
        /// has no such table.
        pub fn visit_kind<V: KindVisitor>(table: TableId, visitor: V) -> Option<V::Output> {
            match table {
                $($(#[$cfg])? <$kind as Row>::TABLE => Some(visitor.kind::<$kind>()),)*
                _ => None,
            }
        }
    };
}

rows! {
    Settings, Product, Sale, Pool, Order, Usage, Journal, Retention, FeatureLevel, User, Session,
    EmailCode, Effect, ApiKey, LoginFailures, WishlistItem, Address, Keyring, AuditEntry,
    AuditHead, WaitlistEntry, Extension, TestClock, Webhook, WebhookProgress, Reconciliation,
    Restored, ArchiveFile, ArchivedOrder, CarryForward, Shop, Terms, Image, ImageChunk, ImageUpload,
    Draw, DrawLeaf, Entrant, PersonUsage, PersonCharge, AccessCode, Pace, Mailing, Recipient,
    MailingQuota, SettingsExtra, FormerSeller, UnitsWait, KeptUse, DrawReport, DrawPlace, EarlyStatus,
    RemovedAhead, EntryRemoval, Revenue, SmallImage, Incidents, Connection, Invitations, Acme,
    IssuedCodes, Labels, Reminder, Transaction, DrawActs, AlarmMails, RestorePurpose, ImageSizes,
    BuyerMails, ShopNames, ClosedPlaces, ZoneOffsets, TaxSums, Digest, SaleReminder, ReminderList,
    ReservingEntry, RestorePoint, StaleData, KeyCopy, MailedOrder, ShortHoldEntry, FormerPromises,
    ExtensionWalk, KeptNumber, Reopening, LostPayment, UnpaidTurns, ServedEntry, StatementLine,
    NextDropRequest, NextDropList, FormerPickUp, PaymentWays,
    #[cfg(feature = "next")]
    OrderNote
}

/// Lists the kinds of rows that have due times.
macro_rules! timers {
    ($($kind:ident),*) => {
        /// A row whose timer ran out, by its kind and key.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub(crate) enum DueRow {
            $($kind(<$kind as Row>::Key)),*
        }

        impl DueRow {
            /// Converts a table and id from the timer index [`Due`] into a typed row id. Returns
            /// `None` if that table's rows have no timers.
            pub(crate) fn of(table: TableId, id: u128) -> Option<Self> {
                match table {
                    $(<$kind as Row>::TABLE => Key::of(&id).decode().map(Self::$kind),)*
                    _ => None,
                }
            }
        }

        $(const _: () = {
            assert!(<<$kind as Row>::Key as KeyPart>::WIDTH == DUE_ID_BYTES, "`Due` has ids of 16 bytes");
            assert!(
                !matches!(<$kind as Row>::LIVE, LiveRows::None),
                "a start reads rows that are due"
            );
        };)*
    };
}

/// The length in bytes of the row ids in the timer index [`Due`].
const DUE_ID_BYTES: usize = 16;

timers! { Product, Sale, Order, Reminder, ExtensionWalk }

/// Returns all index entries derived from a row, including the one for its timer.
pub fn index_rows<R: Row>(row: &R) -> Vec<IndexRow> {
    let mut rows = IndexRows::default();
    row.index(&mut rows);
    if let Some(at) = row.due_at() {
        let id = Key::of(&row.key()).decode::<u128>();
        let id = id.expect("`timers!` has every kind with due times, and checks its key");
        assert!(DueRow::of(R::TABLE, id).is_some(), "{} is not in `timers!`", R::NAME);
        rows.add::<Due>((at, R::TABLE.0, id));
    }
    rows.0
}
