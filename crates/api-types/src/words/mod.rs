//! Enums for the API's string fields that have a fixed set of values.
//!
//! Each has the variant `Other`, which keeps a value that a later release has added.

mod of_rows;

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::{ObjectBuilder, Schema, Type};
use utoipa::{PartialSchema, ToSchema};

pub use self::of_rows::*;

macro_rules! words {
    ($($(#[$doc:meta])* $name:ident { $($variant:ident $word:literal),* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, Debug)]
        pub enum $name {
            $($variant,)*
            Other(String),
        }

        impl $name {
            /// All string values of this enum that this release knows.
            pub const WORDS: &[&str] = &[$($word),*];

            pub fn as_str(&self) -> &str {
                match self {
                    $(Self::$variant => $word,)*
                    Self::Other(word) => word,
                }
            }
        }

        impl From<&str> for $name {
            fn from(word: &str) -> Self {
                match word {
                    $($word => Self::$variant,)*
                    other => Self::Other(other.to_owned()),
                }
            }
        }

        impl AsRef<str> for $name {
            fn as_ref(&self) -> &str {
                self.as_str()
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(self.as_str())
            }
        }

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                to.serialize_str(self.as_str())
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                String::deserialize(from).map(|word| word.as_str().into())
            }
        }

        impl PartialSchema for $name {
            fn schema() -> RefOr<Schema> {
                schema(Self::WORDS)
            }
        }

        impl ToSchema for $name {}
    )*};
}

fn schema(words: &[&str]) -> RefOr<Schema> {
    ObjectBuilder::new().schema_type(Type::String).enum_values(Some(words.iter().copied())).into()
}

words! {
    /// The status of an order.
    OrderStatus {
        PaymentPending "payment_pending", Paid "paid", Shipping "shipping", Delivered "delivered",
        ReturnRequested "return_requested", PaymentFailed "payment_failed", Expired "expired",
        Confirmed "confirmed", Canceled "canceled", Returned "returned"
    }
    /// The status of a buyer's reminder of a sale's opening. `scheduled`: a mail will be sent. `sent`:
    /// it was sent for the current opening time. With any other status no mail is sent: the reminder was
    /// booked in the last hour before the opening (`too_late`), the buyer has already had three for this
    /// sale (`limit_reached`), the buyer has no e-mail address in this shop (`no_mailbox`), or the buyer
    /// has already entered the sale's draw (`entered`).
    ReminderStatus {
        Scheduled "scheduled", Sent "sent", TooLate "too_late", LimitReached "limit_reached",
        NoMailbox "no_mailbox", Entered "entered"
    }
    /// The code of a warning about a sale. `/manual/reference/sale-rules#warnings` explains each code.
    SaleWarningCode {
        OtherSale "other_sale",
        VariantWithoutUnits "variant_without_units", NoUnits "no_units", ShipsFromPast "ships_from_past"
    }
    /// How an order was placed.
    OrderSource { Direct "direct", Wishlist "wishlist", Waitlist "waitlist" }
    /// Why an order ended early.
    OrderEnd {
        Unpaid "unpaid", ByCustomer "by_customer", ByStaff "by_staff",
        PaymentRefused "payment_refused"
    }
    /// The effect of a buyer's withdrawal from a purchase. `canceled`: the unpaid order was canceled.
    /// `refunded`: the units were refunded. `return_requested`: the units are to be sent back.
    /// `with_staff`: the order is on hold until staff decide.
    WithdrawalEffect {
        Canceled "canceled", Refunded "refunded", ReturnRequested "return_requested",
        WithStaff "with_staff"
    }
    /// The status of a bank transfer. `received`: staff recorded it. `reversed`: it was recorded by
    /// mistake, and does not count. `carried_over`: it was moved here from an earlier order that ended,
    /// and that this order replaces.
    TransferStatus { Received "received", Reversed "reversed", CarriedOver "carried_over" }
    /// Why an order needs the attention of staff. `withdrawal`: staff must accept or reject the buyer's
    /// withdrawal from the purchase. `label_outdated`: the parcel has changed since its address was
    /// exported for a shipping label. `called_off`: the sale was called off after the goods were handed
    /// over. `refund_held`: the payment provider is delaying a refund because the shop's balance is too
    /// low. `cancellation_requested`: the buyer has asked to cancel the order. `postponed`: the first
    /// day of shipping moved into the future while the order was being packed.
    OrderConcern {
        Withdrawal "withdrawal", LabelOutdated "label_outdated", CalledOff "called_off",
        RefundHeld "refund_held", CancellationRequested "cancellation_requested", Postponed "postponed"
    }
    /// The action that a bulk operation performs on each of its orders.
    BatchAction { Print "print", Export "export", Ship "ship", Extend "extend", Cancel "cancel" }
    /// The result of importing one line of a bank statement.
    StatementOutcome { Recorded "recorded", Known "known", Undecided "undecided" }
    /// Something that a buyer or a member of staff can do with an order.
    OrderAction {
        Commit "commit", Pay "pay", SetAddress "set_address",
        Cancel "cancel", RequestCancellation "request_cancellation", Withdraw "withdraw",
        Return "return", WithdrawReturn "withdraw_return", Confirm "confirm",
        Settle "settle", RecordTransfer "record_transfer", ReverseTransfer "reverse_transfer",
        Waive "waive", Extend "extend", Exchange "exchange",
        Pack "pack", Unpack "unpack", Ship "ship",
        CorrectShipment "correct_shipment", Redirect "redirect", Deliver "deliver", HandOver "hand_over",
        Refund "refund", ReceiveReturn "receive_return", RejectReturn "reject_return",
        DecideWithdrawal "decide_withdrawal", RejectCancellation "reject_cancellation", Reinstate "reinstate",
        Acknowledge "acknowledge"
    }
    /// The status of a payment.
    PaymentStatus {
        Pending "pending", Confirming "confirming", Paid "paid", Failed "failed",
        Canceled "canceled", RefundPending "refund_pending", Refunded "refunded"
    }
    /// Whether captured money is kept, is being refunded, or was refunded.
    RefundStatus { None "none", Pending "pending", Done "done" }
    /// The status of a refund.
    RefundProgress { Pending "pending", Succeeded "succeeded", Failed "failed" }
    /// Whether a dispute is open, or the shop has won or lost it.
    DisputeStatus { Open "open", Won "won", Lost "lost" }
    /// Why staff have to look at a payment.
    PaymentReview {
        RefundFailed "refund_failed", RefundedAtProvider "refunded_at_provider", Disputed "disputed",
        PaidLate "paid_late", ClosedElsewhere "closed_elsewhere", TotalDiffers "total_differs",
        UnpaidElsewhere "unpaid_elsewhere", AddressDiffers "address_differs",
        AwaitingCapture "awaiting_capture", PaymentInterrupted "payment_interrupted",
        Underpaid "underpaid", AccountMoved "account_moved"
    }
    /// Why the seller's external shop has put an order on hold.
    LinkHold { Transfer "transfer", Authorized "authorized", OtherPayment "other" }
    /// Why a payment provider cannot accept a payment.
    ProviderRefusal {
        AmountTooSmall "amount_too_small", AmountTooLarge "amount_too_large",
        CurrencyNotSupported "currency_not_supported"
    }
    /// A payment provider.
    PaymentProvider { Sandbox "sandbox", Toss "toss", Stripe "stripe", External "external" }
    /// Where new orders are paid.
    CheckoutPlace { Here "here", External "external" }
    /// Whether the seller's external shop may add tax to an order's total.
    ExternalTotal { Exact "exact", PlusTax "plus_tax" }
    /// The state of an order in the seller's external shop, as that shop reports it.
    LinkState { Open "open", Paid "paid", Fulfilled "fulfilled", Closed "closed" }
    /// The kind of call to a payment provider.
    ProviderCall {
        Create "create", Confirm "confirm", Lookup "lookup", Void "void", Refund "refund"
    }
    /// The state of a sale.
    SaleState {
        Scheduled "scheduled", Open "open", Closed "closed", SoldOut "sold_out", Paused "paused",
        Discontinued "discontinued"
    }
    /// How much of the stock the public sees.
    Disclosure { Exact "exact", Bucketed "bucketed", Hidden "hidden" }
    /// Who is served first when a sale opens.
    OpeningMode { FirstCome "first_come", Draw "draw" }
    /// Where the randomness of a draw comes from.
    DrawRandomness { Beacon "beacon", Local "local" }
    /// The state of a draw.
    DrawState { Collecting "collecting", Frozen "frozen", Drawn "drawn" }
    /// The state of a sale, as shown in the report on its draw.
    OutcomeState { Serving "serving", Closed "closed", CalledOff "called_off" }
    /// Which of a sale's terms, such as its price, was changed during its draw.
    DrawChange {
        Price "price", PerCustomerLimit "per_customer_limit", PayWithinSeconds "pay_within_seconds",
        Shipping "shipping"
    }
    /// The kind of a staff intervention in a draw.
    DrawActKind {
        Pause "pause", Closing "closing", UnitsWithdrawn "units_withdrawn",
        UnitsHeldBack "units_held_back", UnitsTakenBack "units_taken_back", Terms "terms", Item "item",
        Shipping "shipping", Settings "settings", Order "order", Account "account"
    }
    /// What happened to the entrant at one position in the drawn order.
    Fate {
        Holding "holding", Paid "paid", Unpaid "unpaid", Left "left", OverLimit "over_limit",
        Waiting "waiting", RemovedByShop "removed_by_shop"
    }
    /// A way to recognise buyers as the same person for purchase limits.
    Identity { Account "account", Mailbox "mailbox", Claim "claim" }
    /// Who may buy in a sale.
    SaleAccess { Open "open", Code "code" }
    /// The approximate stock level.
    StockLevel { None "none", Low "low", Plenty "plenty" }
    /// Whether a product can be ordered.
    Availability { Available "available", OutOfStock "out_of_stock", Discontinued "discontinued" }
    /// Whether something on a wishlist can be ordered.
    WishlistItemState {
        Available "available", OutOfStock "out_of_stock", Scheduled "scheduled", Open "open",
        Closed "closed", SoldOut "sold_out", Paused "paused", Discontinued "discontinued"
    }
    /// The status of a waitlist entry.
    WaitlistEntryStatus { Waiting "waiting", Promoted "promoted", Left "left", Closed "closed" }
    /// The sending status of a message from staff to customers. `sent` means that all of its mails are
    /// queued in the outbox or have already left it.
    MessageStatus { Sending "sending", Sent "sent", Stopped "stopped" }
    /// Why a waitlist entry ended without an order.
    WaitlistEntryEnd {
        ByCustomer "by_customer", Bought "bought", SaleClosed "sale_closed",
        UserBlocked "user_blocked", AlreadyHolding "already_holding",
        TooManyPendingOrders "too_many_pending_orders", LimitReached "limit_reached",
        NotOrderable "not_orderable", RemovedByShop "removed_by_shop"
    }
    /// What a user may do.
    Role { Customer "customer", Support "support", Operator "operator", Admin "admin" }
    /// Whether a user can log in.
    UserStatus { Active "active", Blocked "blocked", Erased "erased" }
    /// How a session began.
    SessionKind { Login "login", Issued "issued" }
    /// The state that units of stock are in, such as available, held or sold.
    StockAccount {
        Outside "outside", Available "available", Held "held", Sold "sold", Scrapped "scrapped"
    }
    /// The reason for a stock movement.
    StockReason {
        StockIn "stock_in", StockOut "stock_out", Scrap "scrap", Unscrap "unscrap", Allot "allot",
        Leftover "leftover", Hold "hold", Pay "pay", Release "release", Cancel "cancel",
        Restock "restock", ReturnScrap "return_scrap", Unpay "unpay"
    }
    /// The Raft role of a cluster member: whether it votes.
    MemberRole { Voter "voter", Learner "learner" }
    /// Whether a version of the master key is in use.
    MasterKeyState { Known "known", Active "active", Retired "retired" }
    /// Whether a key of the cluster is in use.
    ClusterKeyState { Next "next", Active "active", Retiring "retiring" }
    /// The kind of an effect: a mail or a call to a payment provider.
    EffectKind { Mail "mail", Payment "payment" }
    /// What a mail is about, or which call is made to a payment provider.
    EffectSubject {
        Code "code", AlreadyRegistered "already_registered", PasswordChanged "password_changed",
        SessionReuse "session_reuse", Promoted "promoted", Order "order", Create "create",
        Confirm "confirm", Lookup "lookup", Void "void", Refund "refund",
        SecondFactorChanged "second_factor_changed", SecondFactorGuessed "second_factor_guessed",
        ApiKeyCreated "api_key_created",
        Mailing "mailing", PlaceEnded "place_ended", UsePassword "use_password",
        AdminNotice "admin_notice", Reminder "reminder"
    }
    /// Whether a mail or a call to a payment provider will be attempted again.
    EffectState { Waiting "waiting", Failed "failed" }
    /// The state of a circuit breaker, which decides whether attempts are allowed.
    BreakerState { Closed "closed", Open "open", HalfOpen "half_open" }
    /// Who disabled a webhook.
    WebhookDisabler { Staff "staff", Failures "failures", Gone "gone" }
    /// Why a webhook delivery failed.
    DeliveryFailure {
        Status "status", Timeout "timeout", NotReachable "not_reachable",
        NameUnknown "name_unknown", AddressNotAllowed "address_not_allowed", Tls "tls",
        ConnectionBroken "connection_broken"
    }
    /// How a payment provider's transactions differ from the shop's orders.
    ReconciliationDifference {
        CaptureMissingHere "capture_missing_here", CaptureMissingThere "capture_missing_there",
        AmountDiffers "amount_differs", RefundedThere "refunded_there",
        RefundMissingThere "refund_missing_there", UnknownOrder "unknown_order"
    }
    /// What a health check found.
    HealthStatus { Live "live", Ready "ready" }
}
