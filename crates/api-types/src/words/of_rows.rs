//! Converts domain values to the enums and ids that API responses use.

use firstcome_domain::Actor;
use firstcome_domain::order::{self, EndReason, RefundState, Source};
use firstcome_domain::sale::{self, Phase};
use firstcome_domain::stock::{Pool, PoolId, UnitState};

use super::{
    Availability, Disclosure, OrderEnd, OrderSource, PaymentStatus, RefundStatus, SaleState,
    StockAccount,
};

/// Returns the id of the product or sale that a stock pool belongs to, as text.
pub fn pool_text(pool: PoolId) -> String {
    match pool {
        PoolId::Product(id) => id.to_string(),
        PoolId::Sale(id) => id.to_string(),
    }
}

/// Parses a sale's or a product's id as the id of its stock pool. Returns `None` for any other
/// text.
pub fn pool_of(text: &str) -> Option<PoolId> {
    let sale = text.parse().map(PoolId::Sale).ok();
    sale.or_else(|| text.parse().map(PoolId::Product).ok())
}

/// Returns a product's availability: discontinued, else out of stock if `pool` has no available
/// units, else available.
pub fn status_word(discontinued: bool, pool: &Pool) -> Availability {
    if discontinued {
        Availability::Discontinued
    } else if pool.balances.available == 0 {
        Availability::OutOfStock
    } else {
        Availability::Available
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

pub const fn stock_account_word(account: UnitState) -> StockAccount {
    match account {
        UnitState::Outside => StockAccount::Outside,
        UnitState::Available => StockAccount::Available,
        UnitState::Held => StockAccount::Held,
        UnitState::Sold => StockAccount::Sold,
        UnitState::Scrapped => StockAccount::Scrapped,
    }
}

pub const fn payment_word(status: order::PaymentStatus) -> PaymentStatus {
    match status {
        order::PaymentStatus::Pending => PaymentStatus::Pending,
        order::PaymentStatus::Confirming => PaymentStatus::Confirming,
        order::PaymentStatus::Paid => PaymentStatus::Paid,
        order::PaymentStatus::Failed => PaymentStatus::Failed,
        order::PaymentStatus::Canceled => PaymentStatus::Canceled,
        order::PaymentStatus::RefundPending => PaymentStatus::RefundPending,
        order::PaymentStatus::Refunded => PaymentStatus::Refunded,
    }
}

/// Converts the refund state of a captured payment to the API's enum.
pub const fn refund_word(refund: RefundState) -> RefundStatus {
    match refund {
        RefundState::None => RefundStatus::None,
        RefundState::Pending => RefundStatus::Pending,
        RefundState::Done => RefundStatus::Done,
    }
}

/// Converts an order's source to the API's enum.
pub const fn source_word(source: Source) -> OrderSource {
    match source {
        Source::Direct => OrderSource::Direct,
        Source::Wishlist => OrderSource::Wishlist,
        Source::Waitlist => OrderSource::Waitlist,
    }
}

pub const fn end_reason_word(reason: EndReason) -> OrderEnd {
    match reason {
        EndReason::Unpaid => OrderEnd::Unpaid,
        EndReason::ByCustomer => OrderEnd::ByCustomer,
        EndReason::ByStaff => OrderEnd::ByStaff,
        EndReason::PaymentRefused => OrderEnd::PaymentRefused,
    }
}

/// Converts a sale's phase to the API's enum.
pub const fn phase_word(phase: Phase) -> SaleState {
    match phase {
        Phase::Closed => SaleState::Closed,
        Phase::Discontinued => SaleState::Discontinued,
        Phase::Paused => SaleState::Paused,
        Phase::Scheduled => SaleState::Scheduled,
        Phase::SoldOut => SaleState::SoldOut,
        Phase::Open => SaleState::Open,
    }
}

/// Every phase of a sale with its name in the API, for list filters.
pub const PHASES: [(&str, Phase); 6] = [
    ("scheduled", Phase::Scheduled),
    ("open", Phase::Open),
    ("closed", Phase::Closed),
    ("sold_out", Phase::SoldOut),
    ("paused", Phase::Paused),
    ("discontinued", Phase::Discontinued),
];

/// Converts a sale's stock disclosure setting to the API's enum.
pub const fn disclosure_word(disclosure: sale::Disclosure) -> Disclosure {
    match disclosure {
        sale::Disclosure::Exact => Disclosure::Exact,
        sale::Disclosure::Bucketed => Disclosure::Bucketed,
        sale::Disclosure::Hidden => Disclosure::Hidden,
    }
}
