//! Builds the error responses for commands that the business rules refused, and for commands that failed
//! without producing a result.

use firstcome_api_types::rfc3339;
use firstcome_api_types::words::payment_word;
use firstcome_domain::field::Invalid;
use firstcome_domain::order::Status;
use firstcome_domain::outcome::Kind;
use firstcome_domain::stock::PoolId;
use firstcome_domain::{Millis, Refusal, Stamp};
use firstcome_i18n::Locale;
use firstcome_raft::{Executed, Failure, FailureReason};
use serde_json::json;

use super::Code;
use super::document::Problem;
use super::text::Text;

impl Problem {
    /// Builds the error response for a command that the business rules refused. Its `ticket` field is
    /// the index of the command's log entry. If `early` is set, the command was refused without being
    /// logged, so the response instead has `revision`, the log index of the state that was checked.
    pub(crate) fn refused(refusal: &Refusal, decided: Stamp, early: bool) -> Self {
        let problem = of_refusal(refusal, decided.now).at(decided.revision);
        if early {
            problem.member("early", true).member("revision", decided.revision.get())
        } else {
            problem.member("ticket", decided.revision.get())
        }
    }

    /// Creates the `outcome_unknown` problem, for a write that timed out and may have taken effect.
    pub(crate) fn outcome_unknown() -> Self {
        let failure = Failure { reason: FailureReason::OutcomeUnknown, executed: Executed::Maybe };
        Self::from(failure)
    }
}

fn of_refusal(refusal: &Refusal, decided: Millis) -> Problem {
    use Code as C;
    let new = Problem::new;
    match refusal {
        Refusal::PermissionDenied => new(C::PermissionDenied),
        Refusal::IdempotencyKeyReused => new(C::IdempotencyKeyReused),
        Refusal::InvalidField { pointer, code } => Problem::invalid(Invalid::stored(pointer, code)),
        Refusal::NotFound(kind) => new(C::NotFound).detail(match kind {
            Kind::Product => "There is no such product.",
            Kind::Sale => "There is no such sale.",
            Kind::Order => "There is no such order, or it is not yours.",
            Kind::WishlistItem => "It is not on your wishlist.",
            Kind::Address => "There is no such address, or it is not yours.",
            Kind::MasterVersion => "No node has reported such a version of the master key.",
            Kind::User => "There is no such account.",
            Kind::Session => "There is no such session, or it is not yours.",
            Kind::Effect => "It is done, or was never asked for.",
            Kind::ApiKey => "There is no such API key.",
            Kind::WaitlistEntry => "There is no such place in line, or it is not yours.",
            Kind::Message => "There is no such message.",
            Kind::Reminder => "You have no reminder of this sale.",
            Kind::Image => "There is no such picture.",
            Kind::Webhook => "There is no such webhook.",
            Kind::Connection => "The cluster has no such connection.",
            Kind::Invitation => "There is no such invitation, or it has expired.",
            Kind::SecondFactor => "There is no second factor, or its setup has expired.",
        }),
        Refusal::VersionMismatch { current } => {
            new(C::VersionMismatch).member("current_version", *current)
        }
        Refusal::FeatureUnavailable { level } => new(C::FeatureUnavailable).member("level", *level),
        Refusal::IdInUse => new(C::IdInUse),
        Refusal::CurrencyFixed => new(C::CurrencyFixed),
        Refusal::NotEnoughUnits { available } => {
            new(C::NotEnoughUnits).member("available", *available)
        }
        Refusal::SaleOpen => new(C::SaleOpen),
        Refusal::DrawEntered => new(C::SaleOpen).detail(DRAW_ENTERED),
        Refusal::AccessCodeInvalid => new(C::AccessCodeInvalid),
        Refusal::ProductDiscontinued { product } => {
            new(C::ProductDiscontinued).member("product_id", product.to_string())
        }
        Refusal::SalePaused => new(C::SalePaused),
        Refusal::ShopClosed => new(C::ShopClosed),
        Refusal::VariantRequired => new(C::VariantRequired),
        Refusal::PartOfSale { sale } => new(C::PartOfSale).member("sale_id", sale.to_string()),
        Refusal::SaleOnly => new(C::SaleOnly),
        Refusal::SecondFactorRequired => new(C::SecondFactorRequired),
        Refusal::SecondFactorInvalid => new(C::SecondFactorInvalid),
        Refusal::SecondFactorExists => new(C::SecondFactorExists),
        Refusal::SkuTaken { product } => new(C::SkuTaken).member("product_id", product.to_string()),
        Refusal::CountryNotServed { country } => {
            new(C::CountryNotServed).member("country", country.as_str())
        }
        Refusal::SaleNotOpen { opens_at } => {
            new(C::SaleNotOpen).member("opens_at", rfc3339::format(*opens_at))
        }
        Refusal::SaleClosed { closes_at } => match closes_at {
            Some(at) => new(C::SaleClosed).member("closes_at", rfc3339::format(*at)),
            None => new(C::SaleClosed),
        },
        Refusal::CurrencyMixed => new(C::CurrencyMixed),
        Refusal::AmountOverflow => new(C::AmountOverflow),
        Refusal::PriceChanged { total } => {
            let total = json!({ "amount": total.amount, "currency": total.currency.as_str() });
            new(C::PriceChanged).member("total", total)
        }
        Refusal::AlreadyHolding { order, pay_by } => new(C::AlreadyHolding)
            .member("order_id", order.to_string())
            .member("pay_by", rfc3339::format(*pay_by)),
        Refusal::TooManyPendingOrders { limit } => {
            new(C::TooManyPendingOrders).member("limit", *limit)
        }
        Refusal::LimitReached { limit, used } => {
            new(C::LimitReached).member("limit", *limit).member("used", *used)
        }
        Refusal::SoldOut { pool, available, waitlist } => sold_out(*pool, *available, *waitlist),
        Refusal::NotCancelable { status } => in_status(C::NotCancelable, *status),
        Refusal::WrongStatus { status } => in_status(C::WrongStatus, *status),
        Refusal::NotReturnable { status } => in_status(C::NotReturnable, *status),
        Refusal::OrderNotPayable { status } => in_status(C::OrderNotPayable, *status),
        Refusal::PaymentInProgress => new(C::PaymentInProgress),
        Refusal::PaymentMethodMissing => new(C::PaymentMethodMissing),
        Refusal::AmountMismatch { total } => {
            let total = json!({ "amount": total.amount, "currency": total.currency.as_str() });
            new(C::AmountMismatch).member("total", total)
        }
        Refusal::NothingToResolve { payment } => {
            new(C::NothingToResolve).member("payment_status", payment_word(*payment).as_str())
        }
        Refusal::RefundLimit { limit } => new(C::RefundLimitExceeded).member("limit", *limit),
        Refusal::PaymentUnderReview { review } => {
            new(C::PaymentUnderReview).member("review", review.as_str())
        }
        Refusal::TooManyRefunds => new(C::TooManyRefunds),
        Refusal::AmountDiffers { total } => new(C::AmountDiffers).member(
            "total",
            json!({ "amount": total.amount, "currency": total.currency.as_str() }),
        ),
        Refusal::WithdrawalOff => new(C::WithdrawalOff),
        Refusal::NothingToWithdraw => new(C::NothingToWithdraw),
        Refusal::WithdrawalOpen => new(C::WithdrawalOpen),
        Refusal::HandledElsewhere { number } => {
            new(C::HandledElsewhere).member("external_number", number.clone())
        }
        Refusal::MessageSent => new(C::MessageSent),
        Refusal::NotReversible => new(C::NotReversible),
        Refusal::NothingReceived => new(C::NothingReceived),
        Refusal::TooManyTransfers => new(C::TooManyTransfers),
        Refusal::UnitsNotDue { ships_from } => {
            new(C::UnitsNotDue).member("ships_from", rfc3339::format_date(*ships_from))
        }
        Refusal::RefundExceedsPayment { left } => {
            let left = json!({ "amount": left.amount, "currency": left.currency.as_str() });
            new(C::RefundExceedsPayment).member("refundable", left)
        }
        Refusal::AddressRequired => new(C::AddressRequired),
        Refusal::AlreadyReinstated { order } => {
            new(C::AlreadyReinstated).member("order_id", order.to_string())
        }
        Refusal::WishlistFull => new(C::WishlistFull),
        Refusal::WishlistEmpty => new(C::WishlistEmpty),
        Refusal::AddressLimit => new(C::AddressLimit),
        Refusal::KeyVersionMissing { nodes } => {
            new(C::KeyVersionMissing).member("node_ids", nodes.clone())
        }
        Refusal::KeyVersionInUse { active, wrapped_keys, not_before } => {
            let problem = new(C::KeyVersionInUse)
                .member("active", *active)
                .member("wrapped_keys", *wrapped_keys);
            match not_before {
                Some(at) => problem.member("not_before", rfc3339::format(*at)),
                None => problem,
            }
        }
        Refusal::KeyVersionRetired => new(C::KeyVersionRetired),
        Refusal::SessionClosed => new(C::TokenRevoked),
        Refusal::UserBlocked => new(C::UserBlocked),
        Refusal::SessionReuse => new(C::SessionReuse),
        Refusal::LoginRefused => new(C::LoginRefused),
        Refusal::LoginThrottled { until } => new(C::LoginThrottled).retry_from(*until, decided),
        Refusal::CodeInvalid => new(C::EmailCodeInvalid),
        Refusal::CodeTooSoon { until } => new(C::EmailCodeTooSoon).retry_from(*until, decided),
        Refusal::CodeTooMany { until } => new(C::EmailCodeTooMany).retry_from(*until, decided),
        Refusal::EmailUnverified => new(C::EmailUnverified),
        Refusal::EmailTaken => new(C::EmailTaken),
        Refusal::AdminExists => new(C::AdminExists),
        Refusal::LastAdmin => new(C::LastAdmin),
        Refusal::OrdersOpen => erasure_waits(&[OPEN_ORDERS]),
        Refusal::MoneyOwed { has_open_orders: false } => erasure_waits(&[MONEY_OWED]),
        Refusal::MoneyOwed { has_open_orders: true } => erasure_waits(&[OPEN_ORDERS, MONEY_OWED]),
        Refusal::DataKeyDiffers | Refusal::ImageIncomplete => new(C::NotReady),
        Refusal::ImageInUse { product: None } => new(C::ImageInUse),
        Refusal::ImageInUse { product: Some(product) } => {
            new(C::ImageInUse).member("product_id", product.to_string())
        }
        Refusal::Backlog => new(C::Overloaded),
        Refusal::Archived => new(C::Archived),
        Refusal::MailNotFailed => new(C::MailNotFailed),
        Refusal::MailExpired => new(C::MailExpired),
        Refusal::WaitlistOff => new(C::WaitlistOff),
        Refusal::AlreadyWaiting { entry } => {
            new(C::AlreadyWaiting).member("waitlist_entry_id", entry.to_string())
        }
        Refusal::NotWaiting => new(C::NotWaiting),
        Refusal::EntryRemoved => new(C::EntryRemoved),
        Refusal::CodeLoginOff => new(C::CodeLoginOff),
        Refusal::NotSoldOut => new(C::NotSoldOut),
        Refusal::WaitlistFull { limit } => new(C::WaitlistFull).member("limit", *limit),
    }
}

const DRAW_ENTERED: &str = "Somebody has entered the draw, so the draw cannot be changed, and its opening cannot be moved to an earlier time.";

/// A reason why a customer cannot be erased yet: a machine-readable code, and a message.
type Cause = (&'static str, &'static str);

const OPEN_ORDERS: Cause = ("open_orders", "The customer has orders that are not finished.");
const MONEY_OWED: Cause =
    ("money_owed", "The shop owes the customer money: a refund or a payment is not settled yet.");

fn erasure_waits(causes: &[Cause]) -> Problem {
    let (words, sentences): (Vec<_>, Vec<_>) = causes.iter().copied().unzip();
    Problem::new(Code::OrdersOpen).detail(sentences.join(" ")).member("causes", words)
}

/// Creates a problem with `code` that states the order's status, both in its detail and as
/// `order_status`.
fn in_status(code: Code, status: Status) -> Problem {
    let status = status.as_str();
    let detail = &Text::of(code, Locale::ENGLISH).detail;
    Problem::new(code)
        .detail(format!("The order is {status}. {detail}"))
        .member("order_status", status)
}

/// Builds the `sold_out` error, with the sale's or product's id and the URL of its waitlist if it
/// has one.
fn sold_out(pool: PoolId, available: Option<u64>, waitlist: bool) -> Problem {
    let problem = Problem::new(Code::SoldOut);
    let (name, id, list) = match pool {
        PoolId::Product(id) => ("product_id", id.to_string(), "products"),
        PoolId::Sale(id) => ("sale_id", id.to_string(), "sales"),
    };
    let url = if waitlist { Some(format!("/v1/{list}/{id}/waitlist-entries")) } else { None };
    let problem = problem.member(name, id).member("waitlist_url", json!(url));
    match available {
        Some(available) => problem.member("available", json!(available)),
        None => problem,
    }
}

impl From<Failure> for Problem {
    fn from(failure: Failure) -> Self {
        // If the command may have been executed, the client must be told to retry with the same
        // idempotency key, whatever the failure's reason.
        if failure.executed == Executed::Maybe {
            let problem = Self::new(Code::OutcomeUnknown).executed(Executed::Maybe);
            return match failure.reason {
                FailureReason::Rejected(why) => problem.detail(why),
                _ => problem,
            };
        }
        match failure.reason {
            FailureReason::NoQuorum => Self::new(Code::NoQuorum),
            FailureReason::Overloaded => Self::new(Code::Overloaded),
            FailureReason::HashMismatch => Self::new(Code::NoQuorum)
                .detail("Writes are stopped, because the data of the nodes differs."),
            FailureReason::BelowFloor(why) => {
                Self::new(Code::NoQuorum).detail(format!("Writes are stopped, because {why}."))
            }
            FailureReason::RuleFailed => {
                Self::new(Code::Internal).detail("The request ran into a bug, and was skipped.")
            }
            FailureReason::DiskLow => Self::new(Code::DiskLow),
            FailureReason::Draining => Self::new(Code::NodeDraining),
            FailureReason::RevisionNotReached => Self::new(Code::RevisionNotReached),
            FailureReason::OutcomeUnknown => Self::new(Code::OutcomeUnknown),
            FailureReason::Rejected(why) => Self::new(Code::ClusterChangeRejected).detail(why),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use firstcome_domain::order::PaymentStatus;
    use firstcome_domain::value::{Currency, Money};
    use firstcome_domain::{Millis, OrderId, ProductId, Revision, SaleId, WaitlistEntryId};
    use serde_json::Value;

    use super::*;

    fn document(problem: &Problem) -> Value {
        serde_json::from_slice(&problem.to_json("/v1/orders", "r-1", Locale::ENGLISH)).unwrap()
    }

    /// One of each refusal. The match has no wildcard, so a new variant does not compile until it is
    /// listed here, and so tested.
    macro_rules! one_of_each {
        ($($variant:pat => $example:expr, $code:literal, $status:literal, $members:expr;)*) => {
            fn one_of_each() -> Vec<(Refusal, &'static str, u16, &'static [&'static str])> {
                let all = vec![$(($example, $code, $status, $members as &[&str])),*];
                for (refusal, code, ..) in &all {
                    let listed = match refusal { $($variant => $code),* };
                    assert_eq!(listed, *code, "the example is of another variant");
                }
                all
            }
        };
    }

    const AT: Millis = Millis::new(5);
    const PAID: Status = Status::Paid;

    one_of_each! {
        Refusal::PermissionDenied => Refusal::PermissionDenied, "permission_denied", 403, &[];
        Refusal::IdempotencyKeyReused => Refusal::IdempotencyKeyReused,
            "idempotency_key_reused", 422, &[];
        Refusal::InvalidField { .. } =>
            Refusal::InvalidField { pointer: "/lines".to_owned(), code: "too_long".to_owned() },
            "validation_failed", 422, &["errors"];
        Refusal::NotFound(_) => Refusal::NotFound(Kind::Sale), "not_found", 404, &[];
        Refusal::VersionMismatch { .. } => Refusal::VersionMismatch { current: 3 },
            "version_mismatch", 412, &["current_version"];
        Refusal::FeatureUnavailable { .. } => Refusal::FeatureUnavailable { level: 2 },
            "feature_unavailable", 409, &["level"];
        Refusal::IdInUse => Refusal::IdInUse, "id_in_use", 409, &[];
        Refusal::CurrencyFixed => Refusal::CurrencyFixed, "currency_fixed", 409, &[];
        Refusal::NotEnoughUnits { .. } => Refusal::NotEnoughUnits { available: 1 },
            "not_enough_units", 409, &["available"];
        Refusal::SaleOpen => Refusal::SaleOpen, "sale_open", 409, &[];
        Refusal::DrawEntered => Refusal::DrawEntered, "sale_open", 409, &[];
        Refusal::AccessCodeInvalid => Refusal::AccessCodeInvalid, "access_code_invalid", 403, &[];
        Refusal::ProductDiscontinued { .. } =>
            Refusal::ProductDiscontinued { product: ProductId::new(1) },
            "product_discontinued", 409, &["product_id"];
        Refusal::SalePaused => Refusal::SalePaused, "sale_paused", 409, &[];
        Refusal::ShopClosed => Refusal::ShopClosed, "shop_closed", 409, &[];
        Refusal::VariantRequired => Refusal::VariantRequired, "variant_required", 409, &[];
        Refusal::PartOfSale { .. } => Refusal::PartOfSale { sale: SaleId::new(1) },
            "part_of_sale", 409, &["sale_id"];
        Refusal::SaleOnly => Refusal::SaleOnly, "sale_only", 409, &[];
        Refusal::SecondFactorRequired => Refusal::SecondFactorRequired,
            "second_factor_required", 401, &[];
        Refusal::SecondFactorInvalid => Refusal::SecondFactorInvalid,
            "second_factor_invalid", 400, &[];
        Refusal::SecondFactorExists => Refusal::SecondFactorExists,
            "second_factor_exists", 409, &[];
        Refusal::SkuTaken { .. } => Refusal::SkuTaken { product: ProductId::new(1) },
            "sku_taken", 409, &["product_id"];
        Refusal::CountryNotServed { .. } =>
            Refusal::CountryNotServed { country: firstcome_domain::value::CountryCode::new("US").unwrap() },
            "country_not_served", 409, &["country"];
        Refusal::SaleNotOpen { .. } => Refusal::SaleNotOpen { opens_at: AT },
            "sale_not_open", 409, &["opens_at"];
        Refusal::SaleClosed { .. } => Refusal::SaleClosed { closes_at: Some(AT) },
            "sale_closed", 409, &["closes_at"];
        Refusal::CurrencyMixed => Refusal::CurrencyMixed, "currency_mixed", 409, &[];
        Refusal::AmountOverflow => Refusal::AmountOverflow, "amount_overflow", 409, &[];
        Refusal::PriceChanged { .. } => Refusal::PriceChanged {
                total: Money { amount: 1, currency: Currency::new("KRW").unwrap() },
            },
            "price_changed", 409, &["total"];
        Refusal::AlreadyHolding { .. } =>
            Refusal::AlreadyHolding { order: OrderId::new(1), pay_by: AT },
            "already_holding", 409, &["order_id", "pay_by"];
        Refusal::TooManyPendingOrders { .. } => Refusal::TooManyPendingOrders { limit: 1 },
            "too_many_pending_orders", 409, &["limit"];
        Refusal::LimitReached { .. } => Refusal::LimitReached { limit: 1, used: 1 },
            "limit_reached", 409, &["limit", "used"];
        Refusal::SoldOut { .. } => Refusal::SoldOut {
                pool: PoolId::Sale(SaleId::new(1)),
                available: Some(0),
                waitlist: true,
            },
            "sold_out", 409, &["sale_id", "waitlist_url", "available"];
        Refusal::NotCancelable { .. } => Refusal::NotCancelable { status: PAID },
            "not_cancelable", 409, &["order_status"];
        Refusal::WrongStatus { .. } => Refusal::WrongStatus { status: PAID },
            "wrong_status", 409, &["order_status"];
        Refusal::NotReturnable { .. } => Refusal::NotReturnable { status: PAID },
            "not_returnable", 409, &["order_status"];
        Refusal::OrderNotPayable { .. } => Refusal::OrderNotPayable { status: PAID },
            "order_not_payable", 409, &["order_status"];
        Refusal::PaymentInProgress => Refusal::PaymentInProgress,
            "payment_in_progress", 409, &[];
        Refusal::PaymentMethodMissing => Refusal::PaymentMethodMissing,
            "payment_method_missing", 409, &[];
        Refusal::AmountMismatch { .. } => Refusal::AmountMismatch {
                total: Money { amount: 1, currency: Currency::new("KRW").unwrap() },
            },
            "amount_mismatch", 422, &["total"];
        Refusal::NothingToResolve { .. } =>
            Refusal::NothingToResolve { payment: PaymentStatus::Paid },
            "nothing_to_resolve", 409, &["payment_status"];
        Refusal::RefundLimit { .. } => Refusal::RefundLimit { limit: 1 },
            "refund_limit_exceeded", 409, &["limit"];
        Refusal::PaymentUnderReview { .. } =>
            Refusal::PaymentUnderReview { review: firstcome_domain::payment::facts::Review::Disputed },
            "payment_under_review", 409, &["review"];
        Refusal::TooManyRefunds => Refusal::TooManyRefunds, "too_many_refunds", 409, &[];
        Refusal::RefundExceedsPayment { .. } => Refusal::RefundExceedsPayment {
            left: Money { amount: 500, currency: Currency::new("KRW").unwrap() },
        }, "refund_exceeds_payment", 409, &["refundable"];
        Refusal::AddressRequired => Refusal::AddressRequired, "address_required", 409, &[];
        Refusal::AlreadyReinstated { .. } => Refusal::AlreadyReinstated { order: OrderId::new(1) },
            "already_reinstated", 409, &["order_id"];
        Refusal::WishlistFull => Refusal::WishlistFull, "wishlist_full", 409, &[];
        Refusal::WishlistEmpty => Refusal::WishlistEmpty, "wishlist_empty", 409, &[];
        Refusal::AddressLimit => Refusal::AddressLimit, "address_limit", 409, &[];
        Refusal::KeyVersionMissing { .. } => Refusal::KeyVersionMissing { nodes: vec![2] },
            "key_version_missing", 409, &["node_ids"];
        Refusal::KeyVersionInUse { .. } => Refusal::KeyVersionInUse {
                active: true,
                wrapped_keys: 1,
                not_before: Some(AT),
            },
            "key_version_in_use", 409, &["active", "wrapped_keys", "not_before"];
        Refusal::KeyVersionRetired => Refusal::KeyVersionRetired,
            "key_version_retired", 409, &[];
        Refusal::SessionClosed => Refusal::SessionClosed, "token_revoked", 401, &[];
        Refusal::UserBlocked => Refusal::UserBlocked, "user_blocked", 403, &[];
        Refusal::SessionReuse => Refusal::SessionReuse, "session_reuse", 401, &[];
        Refusal::LoginRefused => Refusal::LoginRefused, "login_refused", 401, &[];
        Refusal::LoginThrottled { .. } => Refusal::LoginThrottled { until: AT },
            "login_throttled", 429, &[];
        Refusal::CodeInvalid => Refusal::CodeInvalid, "code_invalid", 400, &[];
        Refusal::CodeTooSoon { .. } => Refusal::CodeTooSoon { until: AT },
            "code_too_soon", 429, &[];
        Refusal::CodeTooMany { .. } => Refusal::CodeTooMany { until: AT },
            "code_too_many", 429, &[];
        Refusal::EmailUnverified => Refusal::EmailUnverified, "email_unverified", 403, &[];
        Refusal::EmailTaken => Refusal::EmailTaken, "email_taken", 409, &[];
        Refusal::AdminExists => Refusal::AdminExists, "admin_exists", 409, &[];
        Refusal::LastAdmin => Refusal::LastAdmin, "last_admin", 409, &[];
        Refusal::OrdersOpen => Refusal::OrdersOpen, "orders_open", 409, &["causes"];
        Refusal::MoneyOwed { .. } => Refusal::MoneyOwed { has_open_orders: true },
            "orders_open", 409, &["causes"];
        Refusal::DataKeyDiffers => Refusal::DataKeyDiffers, "not_ready", 503, &[];
        Refusal::ImageIncomplete => Refusal::ImageIncomplete, "not_ready", 503, &[];
        Refusal::ImageInUse { .. } => Refusal::ImageInUse { product: Some(ProductId::new(1)) },
            "image_in_use", 409, &["product_id"];
        Refusal::Backlog => Refusal::Backlog, "overloaded", 503, &[];
        Refusal::Archived => Refusal::Archived, "archived", 410, &[];
        Refusal::MailNotFailed => Refusal::MailNotFailed, "mail_not_failed", 409, &[];
        Refusal::MailExpired => Refusal::MailExpired, "mail_expired", 410, &[];
        Refusal::WaitlistOff => Refusal::WaitlistOff, "waitlist_off", 409, &[];
        Refusal::AlreadyWaiting { .. } =>
            Refusal::AlreadyWaiting { entry: WaitlistEntryId::new(1) },
            "already_waiting", 409, &["waitlist_entry_id"];
        Refusal::NotWaiting => Refusal::NotWaiting, "not_waiting", 409, &[];
        Refusal::EntryRemoved => Refusal::EntryRemoved, "entry_removed", 409, &[];
        Refusal::CodeLoginOff => Refusal::CodeLoginOff, "code_login_off", 409, &[];
        Refusal::NotSoldOut => Refusal::NotSoldOut, "not_sold_out", 409, &[];
        Refusal::WaitlistFull { .. } => Refusal::WaitlistFull { limit: 20 },
            "waitlist_full", 409, &["limit"];
        Refusal::AmountDiffers { .. } => Refusal::AmountDiffers { total: firstcome_testing::samples::money(5) },
            "amount_differs", 409, &["total"];
        Refusal::WithdrawalOff => Refusal::WithdrawalOff, "withdrawal_off", 409, &[];
        Refusal::NothingToWithdraw => Refusal::NothingToWithdraw, "nothing_to_withdraw", 409, &[];
        Refusal::WithdrawalOpen => Refusal::WithdrawalOpen, "withdrawal_open", 409, &[];
        Refusal::NotReversible => Refusal::NotReversible, "not_reversible", 409, &[];
        Refusal::NothingReceived => Refusal::NothingReceived, "nothing_received", 409, &[];
        Refusal::TooManyTransfers => Refusal::TooManyTransfers, "too_many_transfers", 409, &[];
        Refusal::UnitsNotDue { .. } => Refusal::UnitsNotDue { ships_from: firstcome_domain::kernel::date::Date::of(AT) },
            "units_not_due", 409, &["ships_from"];
        Refusal::HandledElsewhere { .. } => Refusal::HandledElsewhere { number: Some("7".into()) },
            "handled_elsewhere", 409, &["external_number"];
        Refusal::MessageSent => Refusal::MessageSent, "message_sent", 409, &[];
    }

    #[test]
    fn every_refusal_maps_to_its_error_code_http_status_and_problem_fields() {
        for (refusal, code, status, members) in one_of_each() {
            let problem = of_refusal(&refusal, AT);
            let json = document(&problem);
            let wire = match refusal.code() {
                // One code on the wire, whether the pipeline or the domain found it.
                "invalid_field" => "validation_failed",
                "session_closed" => "token_revoked",
                code => code,
            };
            assert_eq!((wire, problem.status().as_u16()), (code, status));
            assert_eq!((&json["code"], &json["status"]), (&json!(code), &json!(status)));
            let standard = [
                "type",
                "title",
                "status",
                "code",
                "detail",
                "instance",
                "request_id",
                "executed",
                "retryable",
            ];
            let sent: BTreeSet<&str> =
                json.as_object().unwrap().keys().map(String::as_str).collect();
            let wanted: BTreeSet<&str> = standard.iter().chain(members).copied().collect();
            assert_eq!(sent, wanted, "{code}");
        }
    }

    #[test]
    fn fields_mentioned_in_a_problem_detail_are_present_in_the_problem_document() {
        let mut missing = Vec::new();
        for (refusal, code, ..) in one_of_each() {
            let json = document(&of_refusal(&refusal, AT));
            let detail = json["detail"].as_str().unwrap();
            let words = detail.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
            let seen = detail.split_once(": see ").map_or("", |(_, names)| names);
            let seen = seen.trim_end_matches('.').split(" and ").filter(|name| !name.is_empty());
            let named = words.filter(|word| word.contains('_')).chain(seen);
            missing.extend(
                named.filter(|name| json.get(name).is_none()).map(|name| format!("{code}: {name}")),
            );
        }
        // This is a field of the request, not of the problem document.
        assert_eq!(missing, ["amount_differs: accept_difference"]);
    }

    #[test]
    fn every_error_code_is_either_a_domain_refusal_or_a_known_api_error() {
        // Codes of requests refused before there is a command, and of failures without an outcome.
        let ours = [
            "malformed_json",
            "malformed_request",
            "head_too_large",
            "unknown_parameter",
            "cursor_invalid",
            "idempotency_key_required",
            "idempotency_key_invalid",
            "token_missing",
            "token_invalid",
            "token_expired",
            "second_factor_missing",
            "setup_link_invalid",
            "method_not_allowed",
            "request_timeout",
            "cluster_change_rejected",
            "connection_failed",
            "other_account",
            "payments_open",
            "tax_not_chosen",
            "shipping_not_chosen",
            "cursor_expired",
            "body_too_large",
            "uri_too_long",
            "unsupported_media_type",
            "precondition_required",
            "rate_limited",
            "internal",
            "auth_busy",
            "disk_low",
            "no_quorum",
            "revision_not_reached",
            "stale_node",
            "node_draining",
            "outcome_unknown",
            "payment_declined",
            "provider_unavailable",
            "test_clock_off",
            "draw_intervention",
            "not_disclosed",
        ];
        let all = one_of_each();
        let mut codes: Vec<&str> = all.iter().map(|(_, code, ..)| *code).chain(ours).collect();
        // Refusals that share a code are adjacent.
        codes.dedup();
        let unique: BTreeSet<&str> = codes.iter().copied().collect();
        assert_eq!(unique.len(), codes.len(), "a code is listed twice");
        let table: BTreeSet<&str> = Code::ALL.iter().map(|code| code.as_str()).collect();
        assert_eq!(unique, table);
    }

    #[test]
    fn an_error_response_has_a_ticket_field_only_if_the_refused_command_was_written_to_the_log() {
        let refusal = Refusal::AlreadyHolding { order: OrderId::new(7), pay_by: Millis::new(0) };
        let stamp = Stamp { revision: Revision::new(12), now: AT };
        let problem = Problem::refused(&refusal, stamp, false);
        let json = document(&problem);
        assert_eq!(json["ticket"], 12);
        assert_eq!(json["executed"], "no");
        assert_eq!(json["order_id"], OrderId::new(7).to_string());
        assert_eq!(problem.revision(), Some(Revision::new(12)));
        let json = document(&Problem::refused(&Refusal::SalePaused, stamp, true));
        assert_eq!(json["early"], true);
        assert_eq!(json["revision"], 12);
        assert!(json.get("ticket").is_none());
    }

    #[test]
    fn a_failed_request_that_may_have_been_applied_always_gets_the_outcome_unknown_error() {
        for reason in [FailureReason::NoQuorum, FailureReason::OutcomeUnknown] {
            let failure = Failure { reason, executed: Executed::Maybe };
            let problem = Problem::from(failure);
            assert_eq!(problem.code(), Code::OutcomeUnknown);
            assert_eq!(problem.retry_after_seconds(), None);
            assert_eq!(document(&problem)["executed"], "maybe");
        }
        let failure = Failure { reason: FailureReason::NoQuorum, executed: Executed::No };
        let problem = Problem::from(failure);
        assert_eq!(problem.code(), Code::NoQuorum);
        assert_eq!(problem.retry_after_seconds(), Some(1));
    }
}
