//! Error codes, each with its HTTP status and whether a retry can help.
//!
//! The code and its status are the contract. Its title and detail are in the message catalogue.

use serde::{Deserialize, Deserializer};

macro_rules! codes {
    ($($name:ident $code:literal $status:literal $retry:ident;)*) => {
        /// A stable error code.
        #[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
        pub enum Code {
            $(#[doc = concat!("`", $code, "`")] $name,)*
            /// One that a later release has added. No node responds with it.
            #[default]
            Other,
        }

        impl Code {
            /// Every code that this build can respond with, in the order of the table.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// Returns the error code's name in the API, its HTTP status, and whether it is
            /// retryable.
            const fn row(self) -> (&'static str, u16, bool) {
                match self {
                    $(Self::$name => ($code, $status, codes!(@ $retry)),)*
                    Self::Other => ("other", 500, false),
                }
            }
        }

        impl From<&str> for Code {
            fn from(word: &str) -> Self {
                match word {
                    $($code => Self::$name,)*
                    _ => Self::Other,
                }
            }
        }
    };
    (@ retry) => { true };
    (@ final) => { false };
}

codes! {
    MalformedJson "malformed_json" 400 final;
    MalformedRequest "malformed_request" 400 final;
    UnknownParameter "unknown_parameter" 400 final;
    CursorInvalid "cursor_invalid" 400 final;
    IdempotencyKeyRequired "idempotency_key_required" 400 final;
    IdempotencyKeyInvalid "idempotency_key_invalid" 400 final;
    EmailCodeInvalid "code_invalid" 400 final;
    SecondFactorInvalid "second_factor_invalid" 400 final;
    TokenMissing "token_missing" 401 final;
    TokenInvalid "token_invalid" 401 final;
    TokenExpired "token_expired" 401 final;
    TokenRevoked "token_revoked" 401 final;
    LoginRefused "login_refused" 401 final;
    SecondFactorRequired "second_factor_required" 401 final;
    SessionReuse "session_reuse" 401 final;
    PaymentDeclined "payment_declined" 402 final;
    PermissionDenied "permission_denied" 403 final;
    EmailUnverified "email_unverified" 403 final;
    UserBlocked "user_blocked" 403 final;
    SecondFactorMissing "second_factor_missing" 403 final;
    NotFound "not_found" 404 final;
    MethodNotAllowed "method_not_allowed" 405 final;
    RequestTimeout "request_timeout" 408 retry;
    SoldOut "sold_out" 409 final;
    SaleNotOpen "sale_not_open" 409 final;
    SaleClosed "sale_closed" 409 final;
    SalePaused "sale_paused" 409 final;
    ShopClosed "shop_closed" 409 final;
    AccessCodeInvalid "access_code_invalid" 403 final;
    SecondFactorExists "second_factor_exists" 409 final;
    SetupLinkInvalid "setup_link_invalid" 403 final;
    ImageInUse "image_in_use" 409 final;
    VariantRequired "variant_required" 409 final;
    PartOfSale "part_of_sale" 409 final;
    SaleOnly "sale_only" 409 final;
    SkuTaken "sku_taken" 409 final;
    CountryNotServed "country_not_served" 409 final;
    SaleOpen "sale_open" 409 final;
    ProductDiscontinued "product_discontinued" 409 final;
    AlreadyHolding "already_holding" 409 final;
    LimitReached "limit_reached" 409 final;
    TooManyPendingOrders "too_many_pending_orders" 409 final;
    PriceChanged "price_changed" 409 final;
    CurrencyMixed "currency_mixed" 409 final;
    CurrencyFixed "currency_fixed" 409 final;
    AmountOverflow "amount_overflow" 409 final;
    NotCancelable "not_cancelable" 409 final;
    NotReturnable "not_returnable" 409 final;
    WrongStatus "wrong_status" 409 final;
    OrderNotPayable "order_not_payable" 409 final;
    PaymentInProgress "payment_in_progress" 409 retry;
    PaymentMethodMissing "payment_method_missing" 409 final;
    NothingToResolve "nothing_to_resolve" 409 final;
    RefundLimitExceeded "refund_limit_exceeded" 409 final;
    PaymentUnderReview "payment_under_review" 409 final;
    TooManyRefunds "too_many_refunds" 409 final;
    RefundExceedsPayment "refund_exceeds_payment" 409 final;
    AddressRequired "address_required" 409 final;
    AlreadyReinstated "already_reinstated" 409 final;
    WishlistFull "wishlist_full" 409 final;
    WishlistEmpty "wishlist_empty" 409 final;
    AddressLimit "address_limit" 409 final;
    EmailTaken "email_taken" 409 final;
    AdminExists "admin_exists" 409 final;
    LastAdmin "last_admin" 409 final;
    OrdersOpen "orders_open" 409 final;
    WaitlistOff "waitlist_off" 409 final;
    AlreadyWaiting "already_waiting" 409 final;
    NotWaiting "not_waiting" 409 final;
    EntryRemoved "entry_removed" 409 final;
    NotDisclosed "not_disclosed" 409 final;
    DrawIntervention "draw_intervention" 409 final;
    CodeLoginOff "code_login_off" 409 final;
    AmountDiffers "amount_differs" 409 final;
    WithdrawalOff "withdrawal_off" 409 final;
    NothingToWithdraw "nothing_to_withdraw" 409 final;
    WithdrawalOpen "withdrawal_open" 409 final;
    HandledElsewhere "handled_elsewhere" 409 final;
    MessageSent "message_sent" 409 final;
    NotReversible "not_reversible" 409 final;
    NothingReceived "nothing_received" 409 final;
    TooManyTransfers "too_many_transfers" 409 final;
    NotSoldOut "not_sold_out" 409 final;
    WaitlistFull "waitlist_full" 409 final;
    NotEnoughUnits "not_enough_units" 409 final;
    KeyVersionMissing "key_version_missing" 409 final;
    KeyVersionInUse "key_version_in_use" 409 final;
    KeyVersionRetired "key_version_retired" 409 final;
    TestClockOff "test_clock_off" 409 final;
    IdInUse "id_in_use" 409 retry;
    FeatureUnavailable "feature_unavailable" 409 retry;
    ClusterChangeRejected "cluster_change_rejected" 409 final;
    ConnectionFailed "connection_failed" 409 final;
    OtherAccount "other_account" 409 final;
    PaymentsOpen "payments_open" 409 final;
    MailNotFailed "mail_not_failed" 409 final;
    MailExpired "mail_expired" 410 final;
    Archived "archived" 410 final;
    CursorExpired "cursor_expired" 410 final;
    VersionMismatch "version_mismatch" 412 final;
    BodyTooLarge "body_too_large" 413 final;
    UriTooLong "uri_too_long" 414 final;
    UnsupportedMediaType "unsupported_media_type" 415 final;
    ValidationFailed "validation_failed" 422 final;
    AmountMismatch "amount_mismatch" 422 final;
    IdempotencyKeyReused "idempotency_key_reused" 422 final;
    PreconditionRequired "precondition_required" 428 final;
    HeadTooLarge "head_too_large" 431 final;
    RateLimited "rate_limited" 429 retry;
    LoginThrottled "login_throttled" 429 retry;
    EmailCodeTooSoon "code_too_soon" 429 retry;
    EmailCodeTooMany "code_too_many" 429 retry;
    Internal "internal" 500 final;
    Overloaded "overloaded" 503 retry;
    AuthBusy "auth_busy" 503 retry;
    NoQuorum "no_quorum" 503 retry;
    DiskLow "disk_low" 503 retry;
    RevisionNotReached "revision_not_reached" 503 retry;
    ProviderUnavailable "provider_unavailable" 503 retry;
    StaleNode "stale_node" 503 retry;
    NodeDraining "node_draining" 503 retry;
    NotReady "not_ready" 503 retry;
    OutcomeUnknown "outcome_unknown" 504 retry;
}

impl Code {
    /// Returns the error code's name in the API.
    pub const fn as_str(self) -> &'static str {
        self.row().0
    }

    /// Returns the HTTP status.
    pub const fn status(self) -> u16 {
        self.row().1
    }

    /// Returns whether repeating the request can help.
    pub const fn is_retryable(self) -> bool {
        self.row().2
    }

    /// Returns this code's position in [`Code::ALL`].
    pub const fn index(self) -> usize {
        self as usize
    }
}

impl std::fmt::Display for Code {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(self.as_str())
    }
}

impl<'de> Deserialize<'de> for Code {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        String::deserialize(from).map(|word| word.as_str().into())
    }
}
