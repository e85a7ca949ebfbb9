//! The results of commands. An API response is built from the command's result alone, so the response to
//! a retried request is identical byte for byte.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::address::row::Address;
use crate::api_key::row::ApiKey;
use crate::extension::row::ExtensionLength;
use crate::image::Image;
use crate::kernel::date::Date;
use crate::kernel::id::{OrderId, ProductId, SaleId, UserId, WaitlistEntryId};
use crate::kernel::value::{CountryCode, Millis, Money, Sealed};
use crate::keyring::row::Keyring;
use crate::mailing::row::Mailing;
use crate::order::row::{Order, Status};
use crate::payment::facts::Review;
use crate::payment::row::PaymentStatus;
use crate::product::row::Product;
use crate::product::variant::Variant;
use crate::reconciliation::row::Reconciliation;
use crate::reminder::booking::Booking;
use crate::reminder::request::NextDropRequest;
use crate::sale::row::Sale;
use crate::session::row::Session;
use crate::settings::row::Settings;
use crate::settings::row::SettingsExtra;
use crate::shop::row::Shop;
use crate::stock::row::{Pool, PoolId};
use crate::waitlist::row::WaitlistEntry;
use crate::webhook::row::{Webhook, WebhookProgress};
use crate::wishlist::row::Wish;

/// The result of a command: a success or a refusal. A refusal is replicated like a success.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// The command succeeded.
    Done(Done),
    /// The command was refused.
    Refused(Refusal),
}

/// The result of a successful command, with the affected rows as they are after it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Done {
    /// A product and its general stock.
    Product(Box<Product>, Pool),
    /// A sale, its stock, and whether its product is discontinued.
    Sale(Box<Sale>, Pool, bool),
    /// The stock counts of a product or sale after an adjustment.
    Stock(Pool),
    /// An order. The `Arc` is shared with the command's write buffer, so the result of a purchase is
    /// encoded without copying the order.
    Order(Arc<Order>),
    /// The settings.
    Settings(Box<Settings>),
    /// The feature level.
    FeatureLevel(u16),
    /// A `Tick` command has run the timers that were due.
    Ticked {
        /// Whether more timers are already due.
        more: bool,
        /// When the next timer is due.
        next_due: Option<Millis>,
    },
    /// An item of a wishlist.
    Wish(Box<Wish>),
    /// Items were taken off a wishlist.
    WishesRemoved,
    /// A saved address after the command.
    Address(Arc<Address>),
    /// A saved address was removed.
    AddressRemoved,
    /// The keyring.
    Keyring(Box<Keyring>),
    /// The command succeeded and returns no data.
    Accepted,
    /// A user. Only the id is included, because this result is stored for idempotent retries, and may
    /// still exist after the user's personal data has been erased.
    User(UserId),
    /// A session, which the command may have closed.
    Session(Arc<Session>),
    /// An API key, which the command may have revoked.
    ApiKey(Arc<ApiKey>),
    /// A waitlist entry.
    WaitlistEntry {
        /// The entry.
        entry: Arc<WaitlistEntry>,
        /// How many entries are ahead of this one on the waitlist.
        position: u32,
    },
    /// The payment deadlines of a sale's unpaid orders were extended.
    SaleExtended {
        /// The sale.
        sale: SaleId,
        /// How much more time the orders got.
        more: ExtensionLength,
    },
    /// The command succeeded and returns no data. The string says what it acted on, for the audit log.
    Noted(String),
    /// A webhook, which the command may have removed.
    Webhook(Arc<Webhook>, Arc<WebhookProgress>),
    /// The reconciliation of one day with one payment provider.
    Reconciliation(Arc<Reconciliation>),
    /// The shop's profile.
    Shop(Arc<Shop>),
    /// A parent product and its general stock, with its variants.
    ParentProduct(Box<Product>, Pool, Vec<Variant>),
    /// A parent sale, its stock, whether its product is discontinued, and its variants.
    ParentSale(Box<Sale>, Pool, bool, Vec<Variant>),
    /// A picture, which the command may have removed.
    Image(Image),
    /// Access codes were added.
    AccessCodes {
        /// The sale that the access codes are for.
        sale: SaleId,
        /// The random bits that the access codes are derived from.
        batch: [u8; 16],
    },
    /// A message that staff send to buyers.
    Message(Arc<Mailing>),
    /// The shop's settings, including the extra ones that were added at feature level 3.
    SettingsWithExtra(Box<Settings>, Arc<SettingsExtra>),
    /// The encrypted response to a request, which is returned when the request is retried.
    Response(Sealed),
    /// A buyer has asked to be reminded of a sale's opening. From level 5 on.
    Reminder(Booking),
    /// A buyer has asked to be told of a product's next sale. From level 7 on.
    NextDropRequest(NextDropRequest),
}

impl Done {
    /// Returns what the command acted on, for the audit log. This is an id or a word, or empty if there
    /// is none.
    pub(crate) fn target(&self) -> String {
        match self {
            Self::Product(product, _) | Self::ParentProduct(product, ..) => product.id.to_string(),
            Self::Sale(sale, ..) | Self::ParentSale(sale, ..) => sale.id.to_string(),
            Self::Stock(pool) => match pool.id {
                PoolId::Product(id) => id.to_string(),
                PoolId::Sale(id) => id.to_string(),
            },
            Self::Order(order) => order.id.to_string(),
            Self::User(id) => id.to_string(),
            Self::Noted(target) => target.clone(),
            Self::Session(session) => session.user.to_string(),
            Self::ApiKey(key) => key.id.to_string(),
            Self::Settings(_) | Self::SettingsWithExtra(..) => "settings".to_owned(),
            Self::Message(mailing) => mailing.id.to_string(),
            Self::Image(image) => image.id.to_string(),
            Self::Shop(_) => "shop".to_owned(),
            Self::Keyring(_) => "keyring".to_owned(),
            Self::FeatureLevel(_) => "feature_level".to_owned(),
            Self::Address(address) => address.id.to_string(),
            Self::WaitlistEntry { entry, .. } => entry.id.to_string(),
            Self::SaleExtended { sale, .. } | Self::AccessCodes { sale, .. } => sale.to_string(),
            Self::Webhook(webhook, _) => webhook.id.to_string(),
            Self::Reconciliation(row) => row.provider.as_str().to_owned(),
            Self::Ticked { .. }
            | Self::Wish(_)
            | Self::WishesRemoved
            | Self::AddressRemoved
            | Self::Response(_)
            | Self::Reminder(_)
            | Self::NextDropRequest(_)
            | Self::Accepted => String::new(),
        }
    }
}

/// The kind of row that was not found.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Kind {
    /// A product.
    Product,
    /// A sale.
    Sale,
    /// An order.
    Order,
    /// An item of a wishlist.
    WishlistItem,
    /// A saved address.
    Address,
    /// A version of the master key.
    MasterVersion,
    /// A user.
    User,
    /// A session.
    Session,
    /// An entry of the outbox: a mail or a call to a payment provider.
    Effect,
    /// An API key.
    ApiKey,
    /// A waitlist entry.
    WaitlistEntry,
    /// A webhook.
    Webhook,
    /// A picture.
    Image,
    /// A second factor, or its setup.
    SecondFactor,
    /// The settings for an external service, such as a payment provider or the mail server.
    Connection,
    /// An unexpired invitation for a new host to join the cluster.
    Invitation,
    /// A message that staff send to buyers.
    Message,
    /// A buyer's reminder of a sale's opening. From level 5 on.
    Reminder,
}

/// Why a command was refused. The error code of each variant is a stable part of the API, and its fields
/// say what would have to change for the command to succeed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Refusal {
    /// The actor lacks the permission.
    PermissionDenied,
    /// The command needs a higher feature level than the cluster's.
    FeatureUnavailable {
        /// The feature level that the command needs.
        level: u16,
    },
    /// The idempotency key was already used for a different request.
    IdempotencyKeyReused,
    /// A field is out of range.
    InvalidField {
        /// JSON pointer into the request.
        pointer: String,
        /// A stable error code: `required`, `out_of_range`, `too_long`, `invalid`, ...
        code: String,
    },
    /// The requested object does not exist, or does not belong to the sender of the command.
    NotFound(Kind),
    /// The row has changed since the command's sender read it.
    VersionMismatch {
        /// The row's current version.
        current: u64,
    },
    /// A row with the proposed id exists.
    IdInUse,
    /// A product keeps the currency it was created with.
    CurrencyFixed,
    /// There are too few available units, or too few scrapped ones, for the requested stock change.
    NotEnoughUnits {
        /// The number of available or scrapped units, whichever the change would take.
        available: u64,
    },
    /// The change is not allowed while the sale is open.
    SaleOpen,
    /// The product is discontinued, so it cannot be ordered.
    ProductDiscontinued {
        /// The product.
        product: ProductId,
    },
    /// Staff stopped the sale for now.
    SalePaused,
    /// The sale has not opened yet.
    SaleNotOpen {
        /// When the sale opens.
        opens_at: Millis,
    },
    /// The sale has closed.
    SaleClosed {
        /// When the sale closed, if it closed by reaching its closing time.
        closes_at: Option<Millis>,
    },
    /// The order would mix currencies.
    CurrencyMixed,
    /// The total overflows.
    AmountOverflow,
    /// The total differs from the one that the buyer saw.
    PriceChanged {
        /// The order's current total.
        total: Money,
    },
    /// The customer already has an unpaid order on this sale.
    AlreadyHolding {
        /// The customer's existing unpaid order.
        order: OrderId,
        /// The order's payment deadline.
        pay_by: Millis,
    },
    /// Too many unpaid orders.
    TooManyPendingOrders {
        /// The most unpaid orders that a customer may have.
        limit: u32,
    },
    /// The order would exceed the sale's limit per customer.
    LimitReached {
        /// Units per customer.
        limit: u32,
        /// The units that the customer has already reserved or bought.
        used: u64,
    },
    /// Not enough units left.
    SoldOut {
        /// The product or sale that has too few units.
        pool: PoolId,
        /// The units left, if the sale shows exact stock counts or the order is not from a sale.
        available: Option<u64>,
        /// Whether customers may join a waitlist.
        waitlist: bool,
    },
    /// The order cannot be canceled, because its status is neither `PaymentPending` nor `Paid`, or
    /// because its buyer has no right to cancel it.
    NotCancelable {
        /// The order's status.
        status: Status,
    },
    /// The order's status does not allow this step.
    WrongStatus {
        /// The order's status.
        status: Status,
    },
    /// The order is not shipped, has nothing returnable, or its return window is over.
    NotReturnable {
        /// The order's status.
        status: Status,
    },
    /// The order is not awaiting payment.
    OrderNotPayable {
        /// The order's status.
        status: Status,
    },
    /// A provider is taking the money, or has not said whether it did.
    PaymentInProgress,
    /// The buyer has not selected a payment method.
    PaymentMethodMissing,
    /// The amount that the buyer saw is not the order's total.
    AmountMismatch {
        /// What the order costs.
        total: Money,
    },
    /// The payment has no open problem of the kind that the command resolves.
    NothingToResolve {
        /// The payment's status.
        payment: PaymentStatus,
    },
    /// The amount is more than the sender of the command may refund.
    RefundLimit {
        /// The most that is allowed, in minor units of the order's currency.
        limit: i64,
    },
    /// No room on the wishlist for another item.
    WishlistFull,
    /// Nothing on the wishlist to order.
    WishlistEmpty,
    /// The customer has the maximum number of saved addresses.
    AddressLimit,
    /// Some nodes do not have this version of the master key.
    KeyVersionMissing {
        /// The ids of the nodes that lack this version of the master key.
        nodes: Vec<u64>,
    },
    /// A version of the master key that cannot be retired yet.
    KeyVersionInUse {
        /// Whether this master key version is the active one, which signs and encrypts new values.
        active: bool,
        /// How many of the cluster's keys are wrapped (encrypted) by this master key version.
        wrapped_keys: u32,
        /// The earliest time at which this master key version can be retired, if it was in use recently.
        not_before: Option<Millis>,
    },
    /// A version of the master key that was retired.
    KeyVersionRetired,
    /// The session is over.
    SessionClosed,
    /// Staff have blocked the user.
    UserBlocked,
    /// An old refresh token was reused, so its session was closed.
    SessionReuse,
    /// No such account, a wrong password, or a blocked user.
    LoginRefused,
    /// Too many wrong passwords.
    LoginThrottled {
        /// When the next login may be attempted.
        until: Millis,
    },
    /// The e-mailed code or link is wrong, already used, or expired.
    CodeInvalid,
    /// A code was sent to this e-mail address too recently to send another.
    CodeTooSoon {
        /// When the next e-mailed code may be requested.
        until: Millis,
    },
    /// Too many codes were sent to this e-mail address.
    CodeTooMany {
        /// When the next e-mailed code may be requested.
        until: Millis,
    },
    /// The e-mail address is not verified.
    EmailUnverified,
    /// The e-mail address already has an account.
    EmailTaken,
    /// There is an admin already.
    AdminExists,
    /// The change would leave no admin who can log in.
    LastAdmin,
    /// The customer has open orders.
    OrdersOpen,
    /// The command's personal data was encrypted with a different key than the customer's stored data
    /// key.
    DataKeyDiffers,
    /// The sale or product has no waitlist.
    WaitlistOff,
    /// The customer is already on this waitlist.
    AlreadyWaiting {
        /// The customer's existing waitlist entry.
        entry: WaitlistEntryId,
    },
    /// Enough units are available to order directly.
    NotSoldOut,
    /// The waitlist is full, or the customer is on too many waitlists.
    WaitlistFull {
        /// The limit that was reached.
        limit: u32,
    },
    /// The command was not executed and should be retried. Overdue timers on the data that it uses must
    /// run first, and there are too many of them for one log entry.
    Backlog,
    /// The order is in an archive file, and no longer changes.
    Archived,
    /// Staff must review the payment before the order is shipped.
    PaymentUnderReview {
        /// The reason for the review.
        review: Review,
    },
    /// The order has the maximum number of refunds.
    TooManyRefunds,
    /// Only a mail that has failed can be sent again.
    MailNotFailed,
    /// The mail cannot be sent again, because the code or the offer in it has expired, or its content is
    /// no longer stored.
    MailExpired,
    /// The refund asks for more money or more units than the order has left.
    RefundExceedsPayment {
        /// The amount that can still be refunded.
        left: Money,
    },
    /// The order cannot be paid until it has an address.
    AddressRequired,
    /// The order was already reinstated.
    AlreadyReinstated {
        /// The new order that has already replaced the ended order.
        order: OrderId,
    },
    /// The shop owes the customer money.
    MoneyOwed {
        /// Whether the customer also has open orders.
        has_open_orders: bool,
    },
    /// After a restore, nothing is sold until an operator reopens the shop.
    ShopClosed,
    /// The product or sale has no units of its own, so one of its variants must be named.
    VariantRequired,
    /// A variant's sale can only be changed through its parent sale.
    PartOfSale {
        /// The parent sale.
        sale: SaleId,
    },
    /// The product is sold only in sales.
    SaleOnly,
    /// Another product has this stock keeping unit.
    SkuTaken {
        /// The product that already has this stock keeping unit.
        product: ProductId,
    },
    /// No shipping rule covers the country of the address.
    CountryNotServed {
        /// The country that the shop does not ship to.
        country: CountryCode,
    },
    /// Chunks of the picture are missing: it was removed during the upload.
    ImageIncomplete,
    /// A product shows the picture, or it is the shop's logo.
    ImageInUse {
        /// A product that uses the picture, if there is one.
        product: Option<ProductId>,
    },
    /// The password was right, but the account also needs a second-factor code.
    SecondFactorRequired,
    /// The code of a second factor is wrong, or was used.
    SecondFactorInvalid,
    /// The user has a second factor already.
    SecondFactorExists,
    /// The draw already has entries, so it cannot be changed. Its opening time is fixed too, except that
    /// it can be postponed from feature level 3 on.
    DrawEntered,
    /// The sale needs an access code, and the one sent is missing, unknown or used up.
    AccessCodeInvalid,
    /// The entry is no longer on the waitlist.
    NotWaiting,
    /// Staff have removed the customer's entry from this draw. From level 3 on.
    EntryRemoved,
    /// The setting `code_login` is off. From level 3 on.
    CodeLoginOff,
    /// The amount received differs from the order's total. This variant and those declared after it
    /// exist from feature level 4 on.
    AmountDiffers {
        /// What the order costs.
        total: Money,
    },
    /// The shop does not let buyers declare a legal withdrawal, and did not when the order was placed.
    WithdrawalOff,
    /// The order has no units left that the buyer could withdraw from buying.
    NothingToWithdraw,
    /// Staff must first accept or reject the buyer's withdrawal from the contract.
    WithdrawalOpen,
    /// All mails of the message have already been sent.
    MessageSent,
    /// The order is handled by the seller's external shop, so this action must be taken there.
    HandledElsewhere {
        /// The order's number in the seller's external shop.
        number: Option<String>,
    },
    /// The bank transfer cannot be reversed, because it already was, or its money was spent or paid
    /// back. This variant and those declared after it exist from feature level 5 on.
    NotReversible,
    /// No bank transfer has arrived for the order, so there is no remainder that staff could waive.
    NothingReceived,
    /// The order has the maximum number of bank transfers.
    TooManyTransfers,
    /// The units in general stock ship later than the sale or order that would take them. From feature
    /// level 8 on.
    UnitsNotDue {
        /// The units' first day of shipping.
        ships_from: Date,
    },
}

impl Refusal {
    /// Returns whether this refusal must be confirmed with a linearizable read. A node may refuse a
    /// command based on its local state, without proposing it to Raft, and that state may be stale. A
    /// refusal such as `NotFound` would then be wrong if the row had just been created. Refusals because
    /// of the time or the stock may be based on slightly stale state.
    pub const fn needs_current_rows(&self) -> bool {
        matches!(self, Self::NotFound(_) | Self::InvalidField { .. } | Self::AccessCodeInvalid)
    }

    /// Returns whether a command that gets this refusal may still change the state. For example, a wrong
    /// code counts as a failed attempt, and a reused refresh token closes its session. A request for a
    /// sign-in code that the rate limit refuses may still mail the code, if the account exists.
    pub(crate) const fn may_write(&self) -> bool {
        matches!(
            self,
            Self::CodeInvalid
                | Self::CodeTooSoon { .. }
                | Self::CodeTooMany { .. }
                | Self::SecondFactorInvalid
                | Self::SessionReuse
        )
    }

    /// Returns whether the refusal is stored under the idempotency key, so that a retry gets the same
    /// refusal. Temporary refusals are not stored, because the retry may succeed, for example with a
    /// valid session or once a rate limit has passed.
    pub(crate) const fn is_lasting(&self) -> bool {
        !matches!(
            self,
            Self::SessionClosed
                | Self::UserBlocked
                | Self::SessionReuse
                | Self::LoginRefused
                | Self::LoginThrottled { .. }
                | Self::SecondFactorRequired
                | Self::SecondFactorInvalid
                | Self::CodeInvalid
                | Self::CodeTooSoon { .. }
                | Self::CodeTooMany { .. }
                | Self::EmailUnverified
                | Self::Backlog
                | Self::ImageIncomplete
                | Self::AccessCodeInvalid
        )
    }

    /// Returns the stable error code in the API.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::PermissionDenied => "permission_denied",
            Self::FeatureUnavailable { .. } => "feature_unavailable",
            Self::IdempotencyKeyReused => "idempotency_key_reused",
            Self::InvalidField { .. } => "invalid_field",
            Self::NotFound(_) => "not_found",
            Self::VersionMismatch { .. } => "version_mismatch",
            Self::IdInUse => "id_in_use",
            Self::CurrencyFixed => "currency_fixed",
            Self::NotEnoughUnits { .. } => "not_enough_units",
            Self::SaleOpen | Self::DrawEntered => "sale_open",
            Self::AccessCodeInvalid => "access_code_invalid",
            Self::ProductDiscontinued { .. } => "product_discontinued",
            Self::SalePaused => "sale_paused",
            Self::SaleNotOpen { .. } => "sale_not_open",
            Self::SaleClosed { .. } => "sale_closed",
            Self::CurrencyMixed => "currency_mixed",
            Self::AmountOverflow => "amount_overflow",
            Self::PriceChanged { .. } => "price_changed",
            Self::AlreadyHolding { .. } => "already_holding",
            Self::TooManyPendingOrders { .. } => "too_many_pending_orders",
            Self::LimitReached { .. } => "limit_reached",
            Self::SoldOut { .. } => "sold_out",
            Self::NotCancelable { .. } => "not_cancelable",
            Self::WrongStatus { .. } => "wrong_status",
            Self::NotReturnable { .. } => "not_returnable",
            Self::OrderNotPayable { .. } => "order_not_payable",
            Self::PaymentInProgress => "payment_in_progress",
            Self::PaymentMethodMissing => "payment_method_missing",
            Self::AmountMismatch { .. } => "amount_mismatch",
            Self::NothingToResolve { .. } => "nothing_to_resolve",
            Self::RefundLimit { .. } => "refund_limit_exceeded",
            Self::WishlistFull => "wishlist_full",
            Self::WishlistEmpty => "wishlist_empty",
            Self::AddressLimit => "address_limit",
            Self::KeyVersionMissing { .. } => "key_version_missing",
            Self::KeyVersionInUse { .. } => "key_version_in_use",
            Self::KeyVersionRetired => "key_version_retired",
            Self::SessionClosed => "session_closed",
            Self::UserBlocked => "user_blocked",
            Self::SessionReuse => "session_reuse",
            Self::LoginRefused => "login_refused",
            Self::LoginThrottled { .. } => "login_throttled",
            Self::CodeInvalid => "code_invalid",
            Self::CodeTooSoon { .. } => "code_too_soon",
            Self::CodeTooMany { .. } => "code_too_many",
            Self::EmailUnverified => "email_unverified",
            Self::EmailTaken => "email_taken",
            Self::AdminExists => "admin_exists",
            Self::LastAdmin => "last_admin",
            Self::OrdersOpen | Self::MoneyOwed { .. } => "orders_open",
            Self::DataKeyDiffers | Self::ImageIncomplete => "not_ready",
            Self::ImageInUse { .. } => "image_in_use",
            Self::NotWaiting => "not_waiting",
            Self::EntryRemoved => "entry_removed",
            Self::CodeLoginOff => "code_login_off",
            Self::AmountDiffers { .. } => "amount_differs",
            Self::WithdrawalOff => "withdrawal_off",
            Self::NothingToWithdraw => "nothing_to_withdraw",
            Self::WithdrawalOpen => "withdrawal_open",
            Self::HandledElsewhere { .. } => "handled_elsewhere",
            Self::MessageSent => "message_sent",
            Self::NotReversible => "not_reversible",
            Self::NothingReceived => "nothing_received",
            Self::TooManyTransfers => "too_many_transfers",
            Self::UnitsNotDue { .. } => "units_not_due",
            Self::WaitlistOff => "waitlist_off",
            Self::AlreadyWaiting { .. } => "already_waiting",
            Self::NotSoldOut => "not_sold_out",
            Self::WaitlistFull { .. } => "waitlist_full",
            Self::Backlog => "overloaded",
            Self::Archived => "archived",
            Self::PaymentUnderReview { .. } => "payment_under_review",
            Self::TooManyRefunds => "too_many_refunds",
            Self::MailNotFailed => "mail_not_failed",
            Self::MailExpired => "mail_expired",
            Self::RefundExceedsPayment { .. } => "refund_exceeds_payment",
            Self::AddressRequired => "address_required",
            Self::AlreadyReinstated { .. } => "already_reinstated",
            Self::ShopClosed => "shop_closed",
            Self::VariantRequired => "variant_required",
            Self::PartOfSale { .. } => "part_of_sale",
            Self::SaleOnly => "sale_only",
            Self::SecondFactorRequired => "second_factor_required",
            Self::SecondFactorInvalid => "second_factor_invalid",
            Self::SecondFactorExists => "second_factor_exists",
            Self::SkuTaken { .. } => "sku_taken",
            Self::CountryNotServed { .. } => "country_not_served",
        }
    }
}
