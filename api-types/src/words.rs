//! The words and ids that responses use for the values of the domain.

use firstcome_domain::Actor;
use firstcome_domain::order::{self, EndReason, RefundState, Source, Status};
use firstcome_domain::payment::Provider;
use firstcome_domain::sale::{self, Phase};
use firstcome_domain::stock::{Bucket, Pool, PoolId};
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::{ObjectBuilder, Schema, Type};
use utoipa::{PartialSchema, ToSchema};

/// The id of a pool: that of its product or sale.
pub fn pool_text(pool: PoolId) -> String {
    match pool {
        PoolId::Product(id) => id.to_string(),
        PoolId::Sale(id) => id.to_string(),
    }
}

/// Reads the id of a pool.
pub fn pool_of(text: &str) -> Option<PoolId> {
    let sale = text.parse().map(PoolId::Sale).ok();
    sale.or_else(|| text.parse().map(PoolId::Product).ok())
}

/// The derived status of a product.
pub fn status_word(discontinued: bool, pool: &Pool) -> &'static str {
    if discontinued {
        "discontinued"
    } else if pool.balances.available == 0 {
        "out_of_stock"
    } else {
        "available"
    }
}

pub fn actor_text(actor: Actor) -> String {
    match actor {
        Actor::Node => "node".to_owned(),
        Actor::Anyone => "anyone".to_owned(),
        Actor::User { id, .. } | Actor::Session { user: id, .. } => id.to_string(),
        Actor::ApiKey { key, .. } => key.to_string(),
    }
}

pub const fn bucket_word(account: Bucket) -> &'static str {
    match account {
        Bucket::Outside => "outside",
        Bucket::Available => "available",
        Bucket::Held => "held",
        Bucket::Sold => "sold",
        Bucket::Scrapped => "scrapped",
    }
}

pub const fn payment_word(status: order::PaymentStatus) -> &'static str {
    match status {
        order::PaymentStatus::Pending => "pending",
        order::PaymentStatus::Confirming => "confirming",
        order::PaymentStatus::Paid => "paid",
        order::PaymentStatus::Failed => "failed",
        order::PaymentStatus::Canceled => "canceled",
        order::PaymentStatus::RefundPending => "refund_pending",
        order::PaymentStatus::Refunded => "refunded",
    }
}

/// How far the giving back of a capture is.
pub const fn refund_word(refund: RefundState) -> &'static str {
    match refund {
        RefundState::None => "none",
        RefundState::Pending => "pending",
        RefundState::Done => "done",
    }
}

/// The word for a source.
pub const fn source_word(source: Source) -> &'static str {
    match source {
        Source::Direct => "direct",
        Source::Wishlist => "wishlist",
        Source::Waitlist => "waitlist",
    }
}

pub const fn end_reason_word(reason: EndReason) -> &'static str {
    match reason {
        EndReason::Unpaid => "unpaid",
        EndReason::ByCustomer => "by_customer",
        EndReason::ByStaff => "by_staff",
        EndReason::PaymentRefused => "payment_refused",
    }
}

/// The word for a phase.
pub const fn phase_word(phase: Phase) -> &'static str {
    match phase {
        Phase::Closed => "closed",
        Phase::Discontinued => "discontinued",
        Phase::Paused => "paused",
        Phase::Scheduled => "scheduled",
        Phase::SoldOut => "sold_out",
        Phase::Open => "open",
    }
}

/// Every phase with its word, for filters.
pub const PHASES: [(&str, Phase); 6] = [
    ("scheduled", Phase::Scheduled),
    ("open", Phase::Open),
    ("closed", Phase::Closed),
    ("sold_out", Phase::SoldOut),
    ("paused", Phase::Paused),
    ("discontinued", Phase::Discontinued),
];

/// The word for a disclosure.
pub const fn disclosure_word(disclosure: sale::Disclosure) -> &'static str {
    match disclosure {
        sale::Disclosure::Exact => "exact",
        sale::Disclosure::Bucketed => "bucketed",
        sale::Disclosure::Hidden => "hidden",
    }
}

/// Describes fields whose value is one of a few words: `#[schema(value_type = words::OrderStatus)]`.
macro_rules! words {
    ($($(#[$doc:meta])* $name:ident: $words:expr;)*) => {$(
        $(#[$doc])*
        pub struct $name;

        impl PartialSchema for $name {
            fn schema() -> RefOr<Schema> {
                let text = ObjectBuilder::new().schema_type(Type::String);
                text.enum_values(Some($words)).into()
            }
        }

        impl ToSchema for $name {}
    )*};
}

words! {
    /// Where an order is.
    OrderStatus: Status::ALL.map(Status::as_str);
    /// How an order came about.
    OrderSource: ["direct", "wishlist", "waitlist"];
    /// Why an order ended early.
    OrderEnd: ["unpaid", "by_customer", "by_staff", "payment_refused"];
    /// Where a payment is.
    PaymentStatus: [
        "pending", "confirming", "paid", "failed", "canceled", "refund_pending", "refunded",
    ];
    /// Whether money that was taken goes back.
    RefundStatus: ["none", "pending", "done"];
    /// How far a refund is.
    RefundProgress: ["pending", "succeeded", "failed"];
    /// How a dispute stands, for the shop.
    DisputeStatus: ["open", "won", "lost"];
    /// Why staff have to look at a payment.
    PaymentReview: ["refund_failed", "refunded_at_provider", "disputed"];
    /// Why a provider does not take a payment.
    ProviderRefusal: ["amount_too_small", "amount_too_large", "currency_not_supported"];
    /// Who takes money.
    PaymentProvider: Provider::ALL.map(Provider::as_str);
    /// What a provider is asked.
    ProviderCall: ["create", "confirm", "lookup", "void", "refund"];
    /// Where a sale is.
    SaleState: PHASES.map(|(word, _)| word);
    /// How much of the stock the public sees.
    Disclosure: ["exact", "bucketed", "hidden"];
    /// Who is served first when a sale opens.
    OpeningMode: ["first_come", "draw"];
    /// Where the randomness of a draw comes from.
    DrawRandomness: ["beacon", "local"];
    /// Where a draw is.
    DrawState: ["collecting", "frozen", "drawn"];
    /// What counts as one person.
    Identity: ["account", "mailbox", "claim"];
    /// Who may buy in a sale.
    SaleAccess: ["open", "code"];
    /// About how much is left.
    StockLevel: ["none", "low", "plenty"];
    /// Whether a product can be ordered.
    Availability: ["available", "out_of_stock", "discontinued"];
    /// Whether something on a wishlist can be ordered.
    WishlistItemState: [
        "available", "out_of_stock", "scheduled", "open", "closed", "sold_out", "paused",
        "discontinued",
    ];
    /// What became of a place in line.
    WaitlistEntryStatus: ["waiting", "promoted", "left", "closed"];
    /// Why a place in line ended without an order.
    WaitlistEntryEnd: [
        "by_customer", "bought", "sale_closed", "user_blocked", "already_holding",
        "too_many_pending_orders", "limit_reached", "not_orderable",
    ];
    /// What a user may do.
    Role: ["customer", "support", "operator", "admin"];
    /// Whether a user can log in.
    UserStatus: ["active", "blocked", "erased"];
    /// How a session began.
    SessionKind: ["login", "issued"];
    /// Where units are.
    StockAccount: ["outside", "available", "held", "sold", "scrapped"];
    /// Why units moved.
    StockReason: [
        "stock_in", "stock_out", "scrap", "unscrap", "allot", "leftover", "hold", "pay", "release",
        "cancel", "restock", "return_scrap",
    ];
    /// Whether a member votes.
    MemberRole: ["voter", "learner"];
    /// Whether a version of the master key is in use.
    MasterKeyState: ["known", "active", "retired"];
    /// Whether a key of the cluster is in use.
    ClusterKeyState: ["next", "active", "retiring"];
    /// What is to be done.
    EffectKind: ["mail", "payment"];
    /// What a mail is about, or what a provider is asked.
    EffectSubject: [
        "code", "already_registered", "password_changed", "session_reuse", "promoted", "order",
        "create", "confirm", "lookup", "void", "refund", "second_factor_changed",
        "second_factor_guessed",
    ];
    /// Whether there will be another attempt.
    EffectState: ["waiting", "failed"];
    /// Whether attempts are let through.
    BreakerState: ["closed", "open", "half_open"];
    /// Who disabled a webhook.
    WebhookDisabler: ["staff", "failures", "gone"];
    /// Why a delivery failed.
    DeliveryFailure: [
        "status", "timeout", "not_reachable", "name_unknown", "address_not_allowed", "tls",
        "connection_broken",
    ];
    /// How the books of a provider differ from the orders.
    ReconciliationDifference: [
        "capture_missing_here", "capture_missing_there", "amount_differs", "refunded_there",
        "refund_missing_there", "unknown_order",
    ];
    /// What a health check found.
    HealthStatus: ["live", "ready"];
}
