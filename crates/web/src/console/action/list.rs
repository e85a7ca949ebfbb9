//! Defines the label, note and form fields of every console button that sends a single API request.

use firstcome_api_types::op;
use firstcome_api_types::operation::Operation;
use firstcome_i18n::{Locale, text};

use crate::console::field::Kind::{
    Amount, Codes, Fixed, Flag, Given, Number, Password, Price, Question, Scopes, Text, Time,
    VariantOptions, Words,
};
use crate::console::field::{Field, PRODUCT_DETAILS};

const FROM_OTHER_SALE: Field = Field("from_other_sale", Flag);

const SHIPMENT: &[Field] = &[Field("tracking_no", Text), Field("carrier", Text)];

const TRANSFER: &[Field] = &[
    Field("reference", Text),
    Field("amount", Amount),
    Field("received_at", Time),
    Field("accept_difference", Flag),
];

pub(super) struct Action {
    pub(super) operation: &'static Operation,
    pub(super) label: String,
    /// A note that staff should read before they press the action's button.
    pub(super) note: Option<String>,
    pub(super) required: &'static [Field],
    pub(super) optional: &'static [Field],
}

pub(super) fn action(locale: Locale, path: &str) -> Option<Action> {
    let labelled =
        |operation, label| Action { operation, label, note: None, required: &[], optional: &[] };
    let irreversible = || Some(text!(locale, "console-action-irreversible"));
    Some(match path.split('/').collect::<Vec<_>>()[..] {
        ["products"] => Action {
            note: Some(text!(locale, "console-action-create-product-note")),
            required: &[Field("name", Text), Field("price", Price), Field("stock", Number)],
            optional: &PRODUCT_DETAILS,
            ..labelled(
                op::create_product::OPERATION,
                text!(locale, "console-action-create-product"),
            )
        },
        ["products", "variant"] => Action {
            note: Some(text!(locale, "console-action-add-variant-note")),
            required: &[
                Field("parent_id", Given),
                Field("options", VariantOptions),
                Field("stock", Number),
            ],
            optional: &[Field("sku", Text), Field("price", Price)],
            ..labelled(op::create_product::OPERATION, text!(locale, "console-action-add-variant"))
        },
        ["sales", _, "pauses"] => {
            labelled(op::pause_sale::OPERATION, text!(locale, "console-action-pause"))
        }
        ["sales", _, "resumptions"] => {
            labelled(op::resume_sale::OPERATION, text!(locale, "console-action-resume"))
        }
        ["sales", _, "closures"] => Action {
            note: Some(text!(locale, "console-action-close-sale-note")),
            ..labelled(op::close_sale::OPERATION, text!(locale, "console-action-close-for-good"))
        },
        ["sales", _, "access-codes"] => Action {
            note: Some(text!(locale, "console-codes-note")),
            required: &[Field("count", Number), Field("uses", Number)],
            ..labelled(op::create_access_codes::OPERATION, text!(locale, "console-codes-create"))
        },
        ["sales", _, "access-code-revocations"] => Action {
            note: Some(text!(locale, "console-codes-revoke-note")),
            required: &[Field("codes", Codes)],
            ..labelled(op::revoke_access_codes::OPERATION, text!(locale, "console-codes-revoke"))
        },
        ["sales", _, "variants"] => Action {
            required: &[Field("product_id", Given), Field("units", Number)],
            optional: &[Field("price", Price)],
            ..labelled(op::add_sale_variant::OPERATION, text!(locale, "console-action-add-variant"))
        },
        ["sales", _, "cancellations"] => Action {
            note: irreversible(),
            required: &[Field("reason", Text)],
            ..labelled(op::call_off_sale::OPERATION, text!(locale, "console-call-off"))
        },
        ["waitlist-entries", _, "removals"] => Action {
            note: Some(text!(locale, "console-entries-remove-note")),
            required: &[Field("reason", Text)],
            ..labelled(
                op::remove_waitlist_entry::OPERATION,
                text!(locale, "console-entries-remove"),
            )
        },
        ["orders", _, "exchanges"] => Action {
            note: Some(text!(locale, "console-exchange-note")),
            optional: &[FROM_OTHER_SALE],
            required: &[Field("from", Given), Field("to", Given), Field("quantity", Number)],
            ..labelled(op::exchange_units::OPERATION, text!(locale, "console-exchange"))
        },
        ["sales", _, "allotments"] => Action {
            note: Some(text!(locale, "console-action-allot-note")),
            required: &[Field("delta", Number)],
            ..labelled(op::allot_units::OPERATION, text!(locale, "console-action-allot"))
        },
        ["sales" | "products", _, "stock-adjustments"] => Action {
            note: Some(text!(locale, "console-action-restock-note")),
            required: &[Field("delta", Number), Field("reason", Text)],
            ..labelled(
                if path.starts_with("sales") {
                    op::adjust_sale_stock::OPERATION
                } else {
                    op::adjust_product_stock::OPERATION
                },
                text!(locale, "console-action-restock"),
            )
        },
        ["sales" | "orders", _, "extensions"] => Action {
            required: &[Field("add_seconds", Number)],
            ..labelled(
                if path.starts_with("sales") {
                    op::extend_sale_orders::OPERATION
                } else {
                    op::extend_order::OPERATION
                },
                text!(locale, "console-action-extend"),
            )
        },
        ["orders", _, "settlements"] => Action {
            optional: TRANSFER,
            ..labelled(op::settle_order::OPERATION, text!(locale, "console-action-mark-as-paid"))
        },
        ["orders", _, "transfers"] => Action {
            note: Some(text!(locale, "console-transfer-note")),
            required: &[Field("amount", Amount)],
            optional: &[Field("reference", Text), Field("received_at", Time)],
            ..labelled(op::record_transfer::OPERATION, text!(locale, "console-transfer"))
        },
        ["orders", _, "transfers", "late"] => Action {
            note: Some(text!(locale, "console-transfer-ended-note")),
            required: &[Field("amount", Amount), Field("reinstate", Question)],
            optional: &[FROM_OTHER_SALE, Field("reference", Text), Field("received_at", Time)],
            ..labelled(op::record_transfer::OPERATION, text!(locale, "console-late-transfer"))
        },
        ["orders", _, "transfer-reversals"] => Action {
            note: Some(text!(locale, "console-transfer-reverse-note")),
            required: &[Field("number", Number)],
            optional: &[Field("amount", Amount), Field("received_at", Time)],
            ..labelled(op::reverse_transfer::OPERATION, text!(locale, "console-transfer-reverse"))
        },
        ["orders", _, "waivers"] => Action {
            note: Some(text!(locale, "console-waive-note")),
            ..labelled(op::waive_rest::OPERATION, text!(locale, "console-waive"))
        },
        ["orders", _, "withdrawals"] => Action {
            note: Some(text!(locale, "console-withdrawal-record-note")),
            required: &[Field("name", Text)],
            optional: &[Field("received_at", Time)],
            ..labelled(op::record_withdrawal::OPERATION, text!(locale, "console-withdrawal-record"))
        },
        ["orders", _, "withdrawal-decisions", "acceptance"] => Action {
            note: Some(text!(locale, "console-withdrawal-accept-note")),
            required: &[Field("accept", Fixed(true))],
            optional: &[Field("reason", Text)],
            ..labelled(op::decide_withdrawal::OPERATION, text!(locale, "console-withdrawal-accept"))
        },
        ["orders", _, "withdrawal-decisions", "shipped"] => Action {
            note: Some(text!(locale, "console-withdrawal-shipped-note")),
            required: &[Field("accept", Fixed(true)), Field("shipped", Fixed(true))],
            ..labelled(
                op::decide_withdrawal::OPERATION,
                text!(locale, "console-withdrawal-shipped"),
            )
        },
        ["orders", _, "withdrawal-decisions", "rejection"] => Action {
            note: Some(text!(locale, "console-withdrawal-reject-note")),
            required: &[Field("accept", Fixed(false)), Field("reason", Text)],
            ..labelled(op::decide_withdrawal::OPERATION, text!(locale, "console-withdrawal-reject"))
        },
        ["sales", _, "refund-retries"] => Action {
            optional: &[Field("reason", Text)],
            ..labelled(op::retry_sale_refunds::OPERATION, text!(locale, "console-retry-refunds"))
        },
        ["messages", _, "stops"] => {
            labelled(op::stop_message::OPERATION, text!(locale, "console-message-stop"))
        }
        ["orders", _, "shipments"] => Action {
            optional: SHIPMENT,
            ..labelled(op::ship_order::OPERATION, text!(locale, "console-action-mark-as-shipped"))
        },
        ["orders", _, "shipments", "correction"] => Action {
            note: Some(text!(locale, "console-action-correct-tracking-note")),
            optional: SHIPMENT,
            ..labelled(op::ship_order::OPERATION, text!(locale, "console-action-correct-tracking"))
        },
        ["orders", _, "deliveries", "handover"] => {
            labelled(op::deliver_order::OPERATION, text!(locale, "console-action-hand-over"))
        }
        ["orders", _, "handovers"] => {
            labelled(op::hand_over_order::OPERATION, text!(locale, "console-action-hand-over"))
        }
        ["orders", _, "deliveries"] => Action {
            optional: &[Field("delivered_at", Time)],
            ..labelled(
                op::deliver_order::OPERATION,
                text!(locale, "console-action-mark-as-delivered"),
            )
        },
        ["orders", _, "unpackings"] => Action {
            note: Some(text!(locale, "console-unpack-note")),
            ..labelled(op::unpack_order::OPERATION, text!(locale, "console-unpack"))
        },
        ["orders", _, "cancellation-rejections"] => Action {
            required: &[Field("reason", Text)],
            ..labelled(
                op::reject_cancellation::OPERATION,
                text!(locale, "console-cancellation-reject"),
            )
        },
        ["orders", _, "return-receipts"] => Action {
            required: &[Field("restock", Question)],
            ..labelled(
                op::receive_return::OPERATION,
                text!(locale, "console-action-receive-return"),
            )
        },
        ["orders", _, "cancellations"] => Action {
            note: irreversible(),
            optional: &[Field("restock", Question)],
            ..labelled(
                op::cancel_any_order::OPERATION,
                text!(locale, "console-action-cancel-order"),
            )
        },
        ["orders", _, "return-rejections"] => Action {
            note: Some(text!(locale, "console-action-reject-return-note")),
            required: &[Field("reason", Text)],
            ..labelled(op::reject_return::OPERATION, text!(locale, "console-action-reject-return"))
        },
        ["orders", _, "reinstatements"] => Action {
            note: Some(text!(locale, "console-action-reinstate-note")),
            optional: &[FROM_OTHER_SALE],
            ..labelled(op::reinstate_order::OPERATION, text!(locale, "console-action-reinstate"))
        },
        ["payments", _, "refund-retries"] => Action {
            note: Some(text!(locale, "console-action-retry-refund-note")),
            required: &[Field("reason", Text)],
            ..labelled(op::retry_refund::OPERATION, text!(locale, "console-action-retry-refund"))
        },
        ["payments", _, "resolutions"] => Action {
            note: Some(text!(locale, "console-action-mark-refunded-note")),
            required: &[Field("outcome", Given), Field("reason", Text)],
            ..labelled(
                op::resolve_payment::OPERATION,
                text!(locale, "console-action-mark-as-refunded"),
            )
        },
        ["payments", _, "reviews"] => Action {
            note: Some(text!(locale, "console-action-close-review-note")),
            required: &[Field("reason", Text)],
            ..labelled(op::review_payment::OPERATION, text!(locale, "console-action-close-review"))
        },
        ["orders" | "users", _, "reveals"] => Action {
            note: Some(text!(locale, "console-action-reveal-note")),
            required: &[Field("reason", Text)],
            ..labelled(
                if path.starts_with("orders") {
                    op::reveal_order::OPERATION
                } else {
                    op::reveal_user::OPERATION
                },
                text!(locale, "console-action-show-personal-data"),
            )
        },
        ["users", _, "sessions", _, "removal"] => {
            labelled(op::end_user_session::OPERATION, text!(locale, "console-action-end-session"))
        }
        ["api-keys"] => Action {
            required: &[Field("name", Text), Field("current_password", Password)],
            optional: &[
                Field("ttl_seconds", Number),
                Field("networks", Words),
                Field("scopes", Scopes),
            ],
            ..labelled(op::create_api_key::OPERATION, text!(locale, "console-action-create-key"))
        },
        ["api-keys", _, "removal"] => Action {
            note: irreversible(),
            ..labelled(op::revoke_api_key::OPERATION, text!(locale, "console-action-revoke"))
        },
        ["effects", _, "resends"] => {
            labelled(op::resend_mail::OPERATION, text!(locale, "console-action-resend"))
        }
        ["webhooks"] => Action {
            required: &[Field("url", Text)],
            optional: &[Field("events", Words)],
            ..labelled(op::create_webhook::OPERATION, text!(locale, "console-action-add-webhook"))
        },
        ["webhooks", _, "tests"] => {
            labelled(op::test_webhook::OPERATION, text!(locale, "console-action-send-test-event"))
        }
        ["webhooks", _, "secret-rotations"] => Action {
            note: Some(text!(locale, "console-action-rotate-secret-note")),
            ..labelled(
                op::rotate_webhook_secret::OPERATION,
                text!(locale, "console-action-rotate-secret"),
            )
        },
        ["webhooks", _, "removal"] => Action {
            note: irreversible(),
            ..labelled(op::remove_webhook::OPERATION, text!(locale, "console-action-delete"))
        },
        ["cluster", "members"] => Action {
            note: Some(text!(locale, "console-action-add-node-note")),
            required: &[Field("name", Text), Field("api", Text), Field("peer", Text)],
            ..labelled(op::add_member::OPERATION, text!(locale, "console-action-add-node"))
        },
        _ => return None,
    })
}
