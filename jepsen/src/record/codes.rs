//! The error codes of the REST contract, by status. A response with any other code breaks it.

/// The codes of `docs/reference/errors.md` that clients of the harness can meet.
const CODES: &[(u16, &[&str])] = &[
    (
        400,
        &[
            "code_invalid",
            "second_factor_invalid",
            "cursor_invalid",
            "idempotency_key_invalid",
            "idempotency_key_required",
            "malformed_json",
            "malformed_request",
            "unknown_parameter",
        ],
    ),
    (
        401,
        &[
            "login_refused",
            "second_factor_required",
            "session_reuse",
            "token_expired",
            "token_invalid",
            "token_missing",
            "token_revoked",
        ],
    ),
    (402, &["payment_declined"]),
    (
        403,
        &[
            "email_unverified",
            "permission_denied",
            "user_blocked",
            "access_code_invalid",
            "second_factor_missing",
            "setup_link_invalid",
        ],
    ),
    (404, &["not_found"]),
    (
        409,
        &[
            "address_limit",
            "address_required",
            "admin_exists",
            "already_holding",
            "already_reinstated",
            "already_waiting",
            "amount_differs",
            "amount_overflow",
            "cluster_change_rejected",
            "code_login_off",
            "connection_failed",
            "currency_fixed",
            "currency_mixed",
            "draw_intervention",
            "email_taken",
            "entry_removed",
            "feature_unavailable",
            "handled_elsewhere",
            "id_in_use",
            "key_version_in_use",
            "key_version_missing",
            "key_version_retired",
            "last_admin",
            "limit_reached",
            "mail_not_failed",
            "message_sent",
            "not_cancelable",
            "not_disclosed",
            "not_enough_units",
            "not_returnable",
            "not_reversible",
            "nothing_received",
            "nothing_to_resolve",
            "nothing_to_withdraw",
            "not_sold_out",
            "not_waiting",
            "order_not_payable",
            "orders_open",
            "other_account",
            "payments_open",
            "payment_in_progress",
            "payment_method_missing",
            "payment_under_review",
            "price_changed",
            "product_discontinued",
            "refund_exceeds_payment",
            "refund_limit_exceeded",
            "sale_closed",
            "sale_not_open",
            "sale_open",
            "sale_paused",
            "shipping_not_chosen",
            "shop_closed",
            "tax_not_chosen",
            "second_factor_exists",
            "image_in_use",
            "variant_required",
            "part_of_sale",
            "sale_only",
            "sku_taken",
            "country_not_served",
            "sold_out",
            "test_clock_off",
            "too_many_pending_orders",
            "too_many_refunds",
            "too_many_transfers",
            "units_not_due",
            "waitlist_full",
            "waitlist_off",
            "wishlist_empty",
            "wishlist_full",
            "withdrawal_off",
            "withdrawal_open",
            "wrong_status",
        ],
    ),
    (412, &["version_mismatch"]),
    (422, &["amount_mismatch", "idempotency_key_reused", "validation_failed"]),
    (429, &["code_too_many", "code_too_soon", "login_throttled", "rate_limited"]),
    (500, &["internal"]),
    (
        503,
        &[
            "auth_busy",
            "disk_low",
            "node_draining",
            "no_quorum",
            "not_ready",
            "overloaded",
            "provider_unavailable",
            "revision_not_reached",
            "stale_node",
        ],
    ),
    (504, &["outcome_unknown"]),
];

/// Whether this code belongs to this status.
pub(crate) fn belongs(status: u16, code: &str) -> bool {
    CODES.iter().any(|(of, codes)| *of == status && codes.contains(&code))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_harness_knows_exactly_the_documented_error_codes_for_each_http_status_that_it_handles() {
        let page = include_str!("../../../docs/reference/errors.md");
        let mut status = 0;
        let mut documented = BTreeSet::new();
        for line in page.lines() {
            if let Some(text) = line.strip_prefix("## ") {
                status = text.parse().unwrap_or(0);
            } else if let Some(code) = line.strip_prefix("### ")
                && CODES.iter().any(|(of, _)| *of == status)
            {
                documented.insert((status, code.trim_matches('`')));
            }
        }
        let known: BTreeSet<(u16, &str)> = CODES
            .iter()
            .flat_map(|(status, codes)| codes.iter().map(move |code| (*status, *code)))
            .collect();
        assert_eq!(known, documented);
    }
}
