//! The words for enum variants, which are stored and shown to clients. They are derived from the
//! variants' names, so renaming a variant must not change its word unnoticed.

use firstcome_domain as domain;
use strum::VariantNames;

#[track_caller]
fn has_words<Enum: VariantNames>(words: &str) {
    assert_eq!(Enum::VARIANTS, words.split_whitespace().collect::<Vec<_>>());
}

#[test]
fn each_variant_keeps_its_word() {
    has_words::<domain::connection::row::Service>("stripe toss smtp external backup");
    has_words::<domain::draw::report::act::ActKind>(
        "pause closing units_withdrawn units_held_back units_taken_back terms item shipping \
         settings order account",
    );
    has_words::<domain::draw::report::row::PlaceStatus>(
        "holding paid unpaid left over_limit waiting removed_by_shop",
    );
    has_words::<domain::draw::row::DrawState>("collecting frozen drawn");
    has_words::<domain::kernel::actor::Role>("customer support operator admin");
    has_words::<domain::keyring::row::MasterState>("known active retired");
    has_words::<domain::keyring::row::Purpose>(
        "request_fingerprint access_token refresh_token email_code email_index audit_reason \
         webhook_secret",
    );
    has_words::<domain::keyring::row::KeyState>("next active retiring");
    has_words::<domain::order::row::Status>(
        "payment_pending paid shipping delivered return_requested payment_failed expired \
         confirmed canceled returned",
    );
    has_words::<domain::order::row::Concern>(
        "withdrawal label_outdated called_off refund_held cancellation_requested postponed",
    );
    has_words::<domain::order::statement::WithdrawalEffect>(
        "canceled refunded return_requested with_staff",
    );
    has_words::<domain::payment::balance::TransferStatus>("received reversed carried_over");
    has_words::<domain::payment::facts::RefundStatus>("pending succeeded failed");
    has_words::<domain::payment::facts::DisputeStatus>("open won lost");
    has_words::<domain::payment::facts::Review>(
        "refund_failed refunded_at_provider disputed paid_late closed_elsewhere address_differs \
         total_differs unpaid_elsewhere awaiting_capture payment_interrupted underpaid account_moved",
    );
    has_words::<domain::payment::facts::Unpayable>(
        "amount_too_small amount_too_large currency_not_supported",
    );
    has_words::<domain::payment::row::Provider>("sandbox toss stripe external");
    has_words::<domain::payment::statement::Obstacle>(
        "other_currency same_amount similar_line paid ended unpaid no_address amount_differs",
    );
    has_words::<domain::reconciliation::row::Difference>(
        "capture_missing_here capture_missing_there amount_differs refunded_there \
         refund_missing_there unknown_order",
    );
    has_words::<domain::revenue::transaction::TransactionKind>(
        "payment refund chargeback reversal correction",
    );
    assert_eq!(
        domain::sale::Warning::CURRENT.map(domain::sale::Warning::as_str),
        ["other_sale", "variant_without_units", "no_units", "ships_from_past"]
    );
    has_words::<domain::stock::row::Reason>(
        "stock_in stock_out scrap unscrap allot leftover hold pay release cancel restock \
         return_scrap unpay",
    );
    has_words::<domain::waitlist::row::EntryEnd>(
        "by_customer bought sale_closed user_blocked already_holding too_many_pending_orders \
         limit_reached not_orderable removed_by_shop",
    );
    has_words::<domain::webhook::row::DisabledBy>("staff failures gone");
}
