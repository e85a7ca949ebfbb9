//! Every operation of the API, declared once: method, path, request and response.
//!
//! Each server route refers to its operation's `OPERATION` constant, and adds who may call it. A client
//! calls the operation's function: `client.send(op::pause_sale(id))`.
//!
//! `#[since(Feature)]` marks an operation, or the fields listed after a colon, as available only from
//! that feature's level on. Below that level, the web pages do not use them. The server's request
//! pipeline refuses such an operation or query parameter, and the domain command refuses such a body
//! field.

use crate::list::List;
use crate::{
    access_code, address, api_key, audit, auth, certificate, checkout_test, cluster, connection,
    diagnosis, draw, effect, empty, event, extension, file, health, host, image, import, keyring,
    ledger, me, membership, message, money, month, name, operations, order, order_archive,
    order_batch, order_counts, order_search, outcome, packing, payment, payment_method, product,
    reconciliation, refund, reminder, reopening, revenue, sale, sale_totals, second_factor,
    session, settings, setup, shop, statement, stock, time, title, transfer, upgrade, user,
    waitlist, webhook, wishlist, withdrawal, withdrawal_channel,
};

operations! {
    // The shop, for buyers.
    get_time(): Get "/v1/time" => time::TimeBody;
    list_currencies(): Get "/v1/currencies" => money::CurrenciesBody;
    list_products(): Get "/v1/products" => List<product::ProductBody>;
    get_product(id): Get "/v1/products/{id}" => product::ProductBody;
    get_product_stock(id): Get "/v1/products/{id}/stock" => stock::StockBody;
    list_sales(): Get "/v1/sales" => List<sale::SaleBody>;
    get_sale(id): Get "/v1/sales/{id}" => sale::SaleBody;
    get_sale_stock(id): Get "/v1/sales/{id}/stock" => stock::StockBody;
    watch_sale(id): Get "/v1/sales/{id}/events" as "text/event-stream";
    get_draw(id): Get "/v1/sales/{id}/draw" => draw::DrawBody;
    list_draw_leaves(id): Get "/v1/sales/{id}/draw/leaves" => List<draw::LeafBody>;
    download_draw_leaves(id): Get "/v1/sales/{id}/draw/leaves.txt" as "text/plain";
    get_draw_outcome(id): Get "/v1/sales/{id}/draw/outcome" => outcome::OutcomeBody;
    list_draw_places(id): Get "/v1/sales/{id}/draw/outcome/places" => outcome::PlacesBody;
    get_line(id): Get "/v1/sales/{id}/line" => draw::WaitlistsBody;
    get_image(id): Get "/v1/images/{id}" as "image/*";
    create_order(): Post "/v1/orders", order::NewOrder => order::OrderBody;
    commit_order(id): Post "/v1/orders/{id}/commitments", order::NewCommitment => order::OrderBody;
    list_orders(): Get "/v1/orders" => List<order::OrderBody>;
    get_order(id): Get "/v1/orders/{id}" => order::OrderBody;
    cancel_order(id): Post "/v1/orders/{id}/cancellations" => order::OrderBody;
    request_cancellation(id): Post "/v1/orders/{id}/cancellation-requests" => order::OrderBody;
    return_order(id): Post "/v1/orders/{id}/returns", order::NewReturn => order::OrderBody;
    withdraw_return(id): Post "/v1/orders/{id}/return-withdrawals" => order::OrderBody;
    withdraw_from_order(id): Post "/v1/orders/{id}/withdrawals", order::NewWithdrawal
        => withdrawal::WithdrawalBody;
    decide_withdrawal(id): Post "/v1/admin/orders/{id}/withdrawal-decisions",
        withdrawal::WithdrawalDecision => order::OrderBody;
    record_withdrawal(id): Post "/v1/admin/orders/{id}/withdrawals", withdrawal_channel::RecordedWithdrawal
        => withdrawal::WithdrawalBody;
    request_withdrawal_code(): Post "/v1/auth/withdrawal-codes", auth::EmailRequest => auth::CodeQueuedBody;
    withdraw_with_code(): Post "/v1/auth/withdrawals", withdrawal_channel::WithdrawalWithCode => withdrawal::WithdrawalBody;
    confirm_order(id): Post "/v1/orders/{id}/receptions" => order::OrderBody;
    set_order_address(id): Put "/v1/orders/{id}/address", order::OrderAddress => order::OrderBody;
    set_any_order_address(id): Put "/v1/admin/orders/{id}/address", order::OrderAddress
        => order::OrderBody;
    create_payment(id): Post "/v1/orders/{id}/payments", payment::NewPayment
        => payment::PaymentBody;
    get_payment(id): Get "/v1/payments/{id}" => payment::PaymentBody;
    confirm_payment(id): Post "/v1/payments/{id}/confirmations", payment::Confirmation
        => payment::PaymentBody;
    receive_webhook(provider): Post "/v1/webhooks/{provider}", payment_method::SandboxCallback
        => payment_method::ReceivedBody;
    list_payment_methods(): Get "/v1/payment-methods" => payment_method::MethodsBody;
    get_shop(): Get "/v1/shop" => shop::ShopBody;
    get_terms(version): Get "/v1/shop/terms/{version}" => shop::TermsBody;
    update_shop(): Patch "/v1/admin/shop", shop::ShopChange => shop::ShopBody;
    join_sale_waitlist(id): Post "/v1/sales/{id}/waitlist-entries", waitlist::NewWaitlistEntry
        => waitlist::WaitlistEntryBody;
    join_product_waitlist(id): Post "/v1/products/{id}/waitlist-entries", waitlist::NewWaitlistEntry
        => waitlist::WaitlistEntryBody;
    get_waitlist_entry(id): Get "/v1/waitlist-entries/{id}" => waitlist::WaitlistEntryBody;
    update_waitlist_entry(id): Patch "/v1/waitlist-entries/{id}", waitlist::WaitlistEntryChange
        => waitlist::WaitlistEntryBody;
    leave_waitlist(id): Delete "/v1/waitlist-entries/{id}";
    list_waitlist_entries(): Get "/v1/me/waitlist-entries" => List<waitlist::WaitlistEntryBody>;
    book_reminder(id): Put "/v1/sales/{id}/reminder" => reminder::ReminderBody;
    get_reminder(id): Get "/v1/sales/{id}/reminder" => reminder::ReminderBody;
    cancel_reminder(id): Delete "/v1/sales/{id}/reminder";
    ask_for_next_drop(id): Put "/v1/products/{id}/next-drop-request" => reminder::NextDropRequestBody;
    get_next_drop_request(id): Get "/v1/products/{id}/next-drop-request" => reminder::NextDropRequestBody;
    cancel_next_drop_request(id): Delete "/v1/products/{id}/next-drop-request";
    list_wishlist(): Get "/v1/me/wishlist" => List<wishlist::WishBody>;
    set_wishlist_item(target_id): Put "/v1/me/wishlist/{target_id}", wishlist::NewQuantity
        => wishlist::WishBody;
    remove_wishlist_item(target_id): Delete "/v1/me/wishlist/{target_id}";
    clear_wishlist(): Delete "/v1/me/wishlist";
    order_wishlist(): Post "/v1/me/wishlist/orders", wishlist::NewWishlistOrder => order::OrderBody;

    // Accounts and sessions.
    add_address(): Post "/v1/me/addresses", address::DeliveryAddress => address::AddressBody;
    list_addresses(): Get "/v1/me/addresses" => List<address::AddressBody>;
    get_address(id): Get "/v1/me/addresses/{id}" => address::AddressBody;
    update_address(id): Patch "/v1/me/addresses/{id}", address::AddressChange
        => address::AddressBody;
    remove_address(id): Delete "/v1/me/addresses/{id}";
    request_email_verification(): Post "/v1/auth/email-verifications", auth::EmailRequest
        => auth::CodeQueuedBody;
    confirm_email_verification(): Post "/v1/auth/email-verifications/confirm", auth::CodeRequest
        => session::VerificationBody<'static>;
    sign_up(): Post "/v1/auth/sign-up", auth::SignUpRequest => user::UserBody;
    log_in(): Post "/v1/auth/login", auth::LoginRequest => session::LoginBody;
    request_sign_in_code(): Post "/v1/auth/sign-in-codes", auth::SignInCodeRequest
        => auth::CodeQueuedBody;
    log_in_with_code(): Post "/v1/auth/code-logins", auth::CodeLoginRequest => session::LoginBody;
    refresh_session(): Post "/v1/auth/refresh", auth::RefreshRequest => session::TokensBody;
    log_out(): Post "/v1/auth/logout";
    request_password_reset(): Post "/v1/auth/password-resets", auth::EmailRequest
        => empty::EmptyBody;
    preview_password_reset(): Post "/v1/auth/password-resets/preview", auth::ResetToken
        => auth::ResetPreviewBody;
    confirm_password_reset(): Post "/v1/auth/password-resets/confirm", auth::ResetRequest;
    create_bench_account(): Post "/v1/bench/accounts", empty::EmptyBody => empty::EmptyBody;
    request_email_change(): Post "/v1/me/email-changes", me::EmailChangeRequest => empty::EmptyBody;
    confirm_email_change(): Post "/v1/me/email-changes/confirm", auth::CodeRequest
        => user::UserBody;
    export_me(): Get "/v1/me/export" => me::ExportBody;
    get_me(): Get "/v1/me" => user::UserBody;
    update_me(): Patch "/v1/me", me::ProfileChange => user::UserBody;
    erase_me(): Delete "/v1/me";
    change_password(): Post "/v1/me/password", me::PasswordRequest;
    list_sessions(): Get "/v1/me/sessions" => List<session::SessionBody>;
    end_session(id): Delete "/v1/me/sessions/{id}";
    prove_serving(): Get "/v1/auth/serving-proof" => health::ServingProofBody;
    prove_node(): Post "/v1/auth/node-proofs", auth::NodeProofRequest => auth::NodeProofBody;
    get_second_factor(): Get "/v1/me/second-factor" => second_factor::SecondFactorBody;
    begin_second_factor(): Post "/v1/me/second-factor", second_factor::SecondFactorSetupRequest
        => second_factor::SecondFactorSetupBody;
    confirm_second_factor(): Post "/v1/me/second-factor/confirm",
        second_factor::SecondFactorConfirmRequest => second_factor::RecoveryCodesBody;
    renew_recovery_codes(): Post "/v1/me/second-factor/recovery-codes",
        second_factor::SecondFactorChangeRequest => second_factor::RecoveryCodesBody;
    remove_second_factor(): Post "/v1/me/second-factor/removals",
        second_factor::SecondFactorChangeRequest;

    // Staff.
    create_access_codes(id): Post "/v1/admin/sales/{id}/access-codes", access_code::NewAccessCodes
        => access_code::AccessCodesBody;
    revoke_access_codes(id): Post "/v1/admin/sales/{id}/access-code-revocations",
        access_code::NewRevocation => access_code::RevocationBody;
    create_api_key(): Post "/v1/admin/api-keys", api_key::ApiKeyRequest
        => api_key::NewApiKeyBody<'static>;
    list_api_keys(): Get "/v1/admin/api-keys" => List<api_key::ApiKeyBody>;
    get_api_key(id): Get "/v1/admin/api-keys/{id}" => api_key::ApiKeyBody;
    revoke_api_key(id): Delete "/v1/admin/api-keys/{id}";
    list_archive_files(): Get "/v1/admin/archive/files" => List<order_archive::FileBody>;
    get_archive_file(id): Get "/v1/admin/archive/files/{id}" => order_archive::ContentsBody;
    get_archived_order(order_id): Get "/v1/admin/archive/orders/{order_id}"
        => order_archive::ArchivedOrderBody;
    verify_archive_files(): Get "/v1/cluster/archive-copies" => List<order_archive::CopiesBody>;
    reveal_order(id): Post "/v1/admin/orders/{id}/reveals", audit::RevealRequest
        => audit::OrderRevealBody;
    reveal_orders(): Post "/v1/admin/order-reveals", audit::OrdersRevealRequest
        => audit::OrdersRevealBody;
    reveal_user(id): Post "/v1/admin/users/{id}/reveals", audit::RevealRequest
        => audit::UserRevealBody;
    list_audit_log(): Get "/v1/admin/audit-log" => List<audit::AuditEntryBody>;
    advance_test_clock(): Post "/v1/admin/test-clock/advances", time::Advance => time::TimeBody;
    list_effects(): Get "/v1/admin/effects" => List<effect::EffectBody>;
    resend_mail(id): Post "/v1/admin/effects/{id}/resends" => effect::ResendBody;
    list_events(): Get "/v1/admin/events" => List<event::EventBody>;
    export_orders(): Get "/v1/admin/exports/orders" as "text/csv";
    export_transactions(): Get "/v1/admin/exports/transactions" as "text/csv";
    export_door_list(): Get "/v1/admin/exports/door-list" as "text/csv";
    export_parcels(): Get "/v1/admin/exports/parcels" as "text/csv";
    get_revenue(): Get "/v1/admin/revenue" => revenue::RevenueBody;
    get_month_summary(): Get "/v1/admin/month-summary" => month::MonthBody;
    export_month_summary(): Get "/v1/admin/exports/month-summary" as "text/csv";
    export_products(): Get "/v1/admin/exports/products" as "text/csv";
    export_ledger(): Get "/v1/admin/exports/ledger" as "text/csv";
    export_waitlist_entries(): Get "/v1/admin/exports/waitlist-entries" as "text/csv";
    list_sale_entries(id): Get "/v1/admin/sales/{id}/waitlist-entries"
        => List<waitlist::StaffEntryBody>;
    remove_waitlist_entry(id): Post "/v1/admin/waitlist-entries/{id}/removals",
        waitlist::EntryRemoval => waitlist::StaffEntryBody;
    extend_order(id): Post "/v1/admin/orders/{id}/extensions", extension::NewExtension
        => order::OrderBody;
    extend_sale_orders(id): Post "/v1/admin/sales/{id}/extensions", extension::NewExtension
        => extension::ExtensionBody;
    upload_image(): Post "/v1/admin/images", file::ImageFile => image::ImageBody;
    list_images(): Get "/v1/admin/images" => List<image::ListedImageBody>;
    remove_image(id): Delete "/v1/admin/images/{id}";
    #[since(PriceScopes: price_applies_to)]
    import_products(): Post "/v1/admin/imports/products", file::ProductFile => import::ImportBody;
    import_shipments(): Post "/v1/admin/imports/shipments", file::ShipmentFile
        => import::ImportBody;
    import_statement(): Post "/v1/admin/imports/statements", file::StatementFile
        => statement::StatementBody;
    get_keyring(): Get "/v1/admin/keys" => keyring::KeyringBody;
    check_key_copy(): Post "/v1/admin/key-copy-checks", keyring::KeyCopyProof => keyring::KeyCopyBody;
    activate_key_version(version): Post "/v1/admin/keys/{version}/activations"
        => keyring::KeyringBody;
    retire_key_version(version): Post "/v1/admin/keys/{version}/retirements"
        => keyring::KeyringBody;
    rotate_cluster_key(name): Post "/v1/admin/keys/{name}/rotations", keyring::RotationRequest
        => keyring::KeyringBody;
    list_ledger(): Get "/v1/admin/stock-ledger" => List<ledger::LedgerRowBody>;
    get_opening_balance(pool_id): Get "/v1/admin/opening-balances/{pool_id}" => ledger::OpeningBody;
    acknowledge_orders(): Post "/v1/admin/order-acknowledgements", order::Acknowledgement;
    list_all_orders(): Get "/v1/admin/orders" => List<order::OrderBody>;
    create_order_for(): Post "/v1/admin/orders", order::NewOrderFor => order::OrderBody;
    get_any_order(id): Get "/v1/admin/orders/{id}" => order::OrderBody;
    settle_order(id): Post "/v1/admin/orders/{id}/settlements", order::PaidOutside
        => order::OrderBody;
    record_transfer(id): Post "/v1/admin/orders/{id}/transfers", transfer::NewTransfer => order::OrderBody;
    reverse_transfer(id): Post "/v1/admin/orders/{id}/transfer-reversals", transfer::TransferReversal
        => order::OrderBody;
    waive_rest(id): Post "/v1/admin/orders/{id}/waivers" => order::OrderBody;
    search_orders(): Post "/v1/admin/order-searches", order_search::NewOrderSearch
        => order_search::OrderSearchBody;
    cancel_any_order(id): Post "/v1/admin/orders/{id}/cancellations", order::NewCancellation
        => order::OrderBody;
    exchange_units(id): Post "/v1/admin/orders/{id}/exchanges", order::NewExchange
        => order::OrderBody;
    ship_order(id): Post "/v1/admin/orders/{id}/shipments", order::Shipment => order::OrderBody;
    deliver_order(id): Post "/v1/admin/orders/{id}/deliveries", order::DeliveryReport => order::OrderBody;
    redirect_order(id): Post "/v1/admin/orders/{id}/redirections", order::OrderAddress => order::OrderBody;
    #[since(Handovers)]
    hand_over_order(id): Post "/v1/admin/orders/{id}/handovers" => order::OrderBody;
    unpack_order(id): Post "/v1/admin/orders/{id}/unpackings" => order::OrderBody;
    reject_cancellation(id): Post "/v1/admin/orders/{id}/cancellation-rejections",
        packing::CancellationRejection => order::OrderBody;
    run_order_batch(): Post "/v1/admin/order-batches", order_batch::NewOrderBatch
        => order_batch::OrderBatchBody;
    get_titles(): Get "/v1/admin/titles" => title::TitlesBody;
    get_order_counts(): Get "/v1/admin/order-counts" => order_counts::OrderCountsBody;
    set_staff_note(id): Put "/v1/admin/orders/{id}/staff-note", order::StaffNote => order::OrderBody;
    list_awaited_transfers(): Get "/v1/admin/awaited-transfers" => List<order::OrderBody>;
    receive_return(id): Post "/v1/admin/orders/{id}/return-receipts", order::ReturnReceipt
        => order::OrderBody;
    reject_return(id): Post "/v1/admin/orders/{id}/return-rejections", order::ReturnRejection
        => order::OrderBody;
    reinstate_order(id): Post "/v1/admin/orders/{id}/reinstatements", order::Reinstatement
        => order::OrderBody;
    list_payments(): Get "/v1/admin/payments" => List<payment::PaymentDetailsBody>;
    get_any_payment(id): Get "/v1/admin/payments/{id}" => payment::PaymentDetailsBody;
    look_up_payment(id): Post "/v1/admin/payments/{id}/lookups", payment::AuditReason
        => payment::PaymentDetailsBody;
    resolve_payment(id): Post "/v1/admin/payments/{id}/resolutions", payment::NewResolution
        => payment::PaymentDetailsBody;
    retry_refund(id): Post "/v1/admin/payments/{id}/refund-retries", payment::AuditReason
        => payment::PaymentDetailsBody;
    review_payment(id): Post "/v1/admin/payments/{id}/reviews", payment::AuditReason
        => payment::PaymentDetailsBody;
    create_product(): Post "/v1/admin/products", product::NewProduct => product::ProductBody;
    #[since(PriceScopes: price_applies_to)]
    update_product(id): Patch "/v1/admin/products/{id}", product::ProductChange
        => product::ProductBody;
    discontinue_product(id): Delete "/v1/admin/products/{id}";
    list_reconciliations(): Get "/v1/admin/reconciliations"
        => List<reconciliation::ReconciliationBody>;
    reconcile(): Post "/v1/admin/reconciliations", reconciliation::NewReconciliation
        => reconciliation::ReconciliationBody;
    refund_order(id): Post "/v1/admin/orders/{id}/refunds", refund::NewRefund => order::OrderBody;
    #[since(DropDefaults: sale_only)]
    create_sale(): Post "/v1/admin/sales", sale::NewSale => sale::SaleBody;
    #[since(DropDefaults: sale_only)]
    update_sale(id): Patch "/v1/admin/sales/{id}", sale::SaleChange => sale::SaleBody;
    pause_sale(id): Post "/v1/admin/sales/{id}/pauses" => sale::SaleBody;
    resume_sale(id): Post "/v1/admin/sales/{id}/resumptions" => sale::SaleBody;
    close_sale(id): Post "/v1/admin/sales/{id}/closures" => sale::SaleBody;
    call_off_sale(id): Post "/v1/admin/sales/{id}/cancellations", sale::SaleCancellation
        => sale::SaleBody;
    add_sale_variant(id): Post "/v1/admin/sales/{id}/variants", sale::AddedSaleVariant
        => sale::SaleBody;
    send_sale_message(id): Post "/v1/admin/sales/{id}/messages", message::NewMessage
        => message::MessageBody;
    send_product_message(id): Post "/v1/admin/products/{id}/messages", message::NewMessage
        => message::MessageBody;
    get_message(id): Get "/v1/admin/messages/{id}" => message::MessageBody;
    list_messages(): Get "/v1/admin/messages" => List<message::MessageBody>;
    stop_message(id): Post "/v1/admin/messages/{id}/stops" => message::MessageBody;
    test_message(): Post "/v1/admin/message-tests", message::MessageTest => diagnosis::MailTestBody;
    get_sale_audience(id): Get "/v1/admin/sales/{id}/audience" => message::AudienceBody;
    get_product_audience(id): Get "/v1/admin/products/{id}/audience" => message::AudienceBody;
    allot_units(id): Post "/v1/admin/sales/{id}/allotments", sale::AllotmentChange
        => sale::SaleBody;
    allot_units_of_product(id): Post "/v1/admin/products/{id}/allotments", sale::ProductAllotment
        => sale::SaleBody;
    retry_sale_refunds(id): Post "/v1/admin/sales/{id}/refund-retries", refund::NewRefundRetry
        => refund::RefundRetryBody;
    test_checkout(id): Post "/v1/admin/sales/{id}/checkout-tests", checkout_test::NewCheckoutTest
        => checkout_test::CheckoutTestBody;
    get_sale_totals(id): Get "/v1/admin/sales/{id}/totals" => sale_totals::SaleTotalsBody;
    reset_second_factor(): Post "/v1/admin/second-factor-resets",
        second_factor::SecondFactorResetRequest => user::StaffUserBody;
    get_settings(): Get "/v1/admin/settings" => settings::SettingsBody;
    update_settings(): Patch "/v1/admin/settings", settings::SettingsChange
        => settings::SettingsBody;
    adjust_product_stock(id): Post "/v1/admin/products/{id}/stock-adjustments", stock::StockChange
        => stock::StockBody;
    adjust_sale_stock(id): Post "/v1/admin/sales/{id}/stock-adjustments", stock::StockChange
        => stock::StockBody;
    list_users(): Get "/v1/admin/users" => List<user::StaffUserBody>;
    get_user(id): Get "/v1/admin/users/{id}" => user::StaffUserBody;
    manage_user(id): Patch "/v1/admin/users/{id}", user::UserChange => user::StaffUserBody;
    erase_user(id): Delete "/v1/admin/users/{id}";
    list_user_sessions(id): Get "/v1/admin/users/{id}/sessions" => List<session::SessionBody>;
    end_user_session(id, session): Delete "/v1/admin/users/{id}/sessions/{session}";
    create_first_admin(): Post "/v1/admin/bootstrap", user::AdminRequest => user::UserBody;
    issue_token(): Post "/v1/admin/tokens", user::TokenRequest => session::IssuedTokenBody;
    create_webhook(): Post "/v1/admin/webhooks", webhook::NewWebhook
        => webhook::WebhookWithSecret<'static>;
    list_webhooks(): Get "/v1/admin/webhooks" => List<webhook::WebhookBody>;
    get_webhook(id): Get "/v1/admin/webhooks/{id}" => webhook::WebhookBody;
    update_webhook(id): Patch "/v1/admin/webhooks/{id}", webhook::WebhookChange
        => webhook::WebhookBody;
    remove_webhook(id): Delete "/v1/admin/webhooks/{id}";
    rotate_webhook_secret(id): Post "/v1/admin/webhooks/{id}/secret-rotations", webhook::Rotation
        => webhook::WebhookWithSecret<'static>;
    test_webhook(id): Post "/v1/admin/webhooks/{id}/tests" => webhook::DeliveryBody;
    list_webhook_deliveries(id): Get "/v1/admin/webhooks/{id}/deliveries"
        => webhook::DeliveriesBody;
    replay_webhook(id): Post "/v1/admin/webhooks/{id}/replays", webhook::Replay
        => webhook::WebhookBody;

    // The cluster.
    get_certificates(): Get "/v1/cluster/certs" => certificate::CertificatesBody;
    reload_certificates(): Post "/v1/cluster/certs/reloads" => certificate::CertificatesBody;
    renew_certificate(): Post "/v1/cluster/certs/renewals" => certificate::AcmeBody;
    list_connections(): Get "/v1/cluster/connections" => List<connection::ConnectionBody>;
    test_connection(name): Post "/v1/cluster/connections/{name}/tests" => connection::ConnectionTestBody;
    set_connection(name): Patch "/v1/cluster/connections/{name}", connection::ConnectionChange
        => connection::ConnectionBody;
    remove_connection(name): Delete "/v1/cluster/connections/{name}";
    get_installation(): Get "/v1/cluster/installation" => host::InstallationBody;
    create_invitation(): Post "/v1/cluster/invitations", host::NewInvitation => host::InvitationBody;
    list_invitations(): Get "/v1/cluster/invitations" => List<host::ListedInvitation>;
    revoke_invitation(id): Delete "/v1/cluster/invitations/{id}";
    list_names(): Get "/v1/cluster/names" => List<name::NameBody>;
    add_name(): Post "/v1/cluster/names", name::NewName => name::NameBody;
    use_name(name): Post "/v1/cluster/names/{name}/promotions" => name::NameBody;
    remove_name(name): Delete "/v1/cluster/names/{name}";
    get_checklist(): Get "/v1/admin/checklist" => diagnosis::ChecklistBody;
    send_test_mail(): Post "/v1/admin/mail-tests", diagnosis::MailTestRequest
        => diagnosis::MailTestBody;
    list_alarms(): Get "/v1/cluster/alarms" => List<cluster::Alarm>;
    get_diagnosis(): Get "/v1/cluster/diagnosis" => diagnosis::DiagnosisBody;
    get_dump(): Get "/v1/cluster/dump" => diagnosis::DumpBody;
    add_member(): Post "/v1/cluster/members", membership::NewMember => membership::MemberChangeBody;
    remove_member(id): Delete "/v1/cluster/members/{id}";
    promote_member(id): Post "/v1/cluster/members/{id}/promotions" => membership::MemberChangeBody;
    move_member(id): Post "/v1/cluster/members/{id}/addresses", membership::NewAddress
        => membership::MemberChangeBody;
    demote_member(id): Post "/v1/cluster/members/{id}/demotions" => membership::MemberChangeBody;
    replace_member(id): Post "/v1/cluster/members/{id}/replacements", membership::Replacement
        => membership::MemberChangeBody;
    drain_member(id): Post "/v1/cluster/members/{id}/drain" => membership::MemberChangeBody;
    undrain_member(id): Delete "/v1/cluster/members/{id}/drain";
    plan_member_change(id, change): Get "/v1/cluster/members/{id}/plans/{change}"
        => membership::PlanBody;
    get_cluster(): Get "/v1/cluster" => cluster::ClusterBody;
    list_members(): Get "/v1/cluster/members" => List<cluster::MemberBody>;
    get_hash(): Get "/v1/cluster/hash" => cluster::HashBody;
    transfer_leader(): Post "/v1/cluster/leader-transfers", membership::Transfer
        => membership::LeaderTransferBody;
    take_snapshot(): Post "/v1/cluster/snapshots" => membership::SnapshotBody;
    get_backup(): Get "/v1/cluster/backup" as "application/octet-stream";
    clear_refunds_alarm(): Delete "/v1/cluster/alarms/refunds_waiting";
    get_reopening_plan(): Get "/v1/cluster/reopening-plan" => reopening::PlanBody;
    reopen_shop(): Post "/v1/cluster/reopenings", reopening::NewReopening => reopening::ReopeningBody;
    set_up(): Post "/v1/auth/setup", setup::SetupRequest => user::UserBody;
    check_setup_token(): Post "/v1/auth/setup/checks", setup::SetupCheckRequest;
    clear_test_clock_alarm(): Delete "/v1/cluster/alarms/test_clock";
    get_upgrade(): Get "/v1/cluster/upgrade" => upgrade::UpgradeBody;
    finalize_upgrade(): Post "/v1/cluster/upgrade/finalizations", upgrade::Finalization => upgrade::UpgradeBody;

    // Health, documents and benchmarks.
    noop(): Post "/v1/bench/noop", empty::EmptyBody => stock::StockBody;
    openapi(): Get "/openapi.json" as "application/json";
    viewer(): Get "/docs" as "text/html";
    viewer_file(file): Get "/docs/{file}" as "text/javascript";
    error_codes(): Get "/docs/errors" as "text/html";
    live(): Get "/livez" => health::HealthBody;
    ready(): Get "/readyz" => health::HealthBody;
    alarm_free(): Get "/alarmz" => health::HealthBody;
    metrics(): Get "/metrics" as "text/plain";
}
