### `title` and `detail` of problem documents, for each code in crates/api-types/src/code/table.rs.
### They take no variables. Field names and headers stay as they are in every language.

problem-malformed_json-title = Malformed JSON
problem-malformed_json-detail = The body is not a single JSON value.

problem-malformed_request-title = Malformed request
problem-malformed_request-detail = The node cannot read this as one HTTP/1.1 request.

problem-unknown_parameter-title = Unknown query parameter
problem-unknown_parameter-detail = This route does not accept one of the query parameters.

problem-cursor_invalid-title = Invalid cursor
problem-cursor_invalid-detail = The cursor does not belong to this list with these filters. Start again without it.

problem-idempotency_key_required-title = Idempotency-Key required
problem-idempotency_key_required-detail = Send an Idempotency-Key header, and send the same key when you retry.

problem-idempotency_key_invalid-title = Invalid Idempotency-Key
problem-idempotency_key_invalid-detail = Send one Idempotency-Key of 1 to 255 visible ASCII characters.

problem-code_invalid-title = Invalid code
problem-code_invalid-detail = The code is wrong, used up or expired. Check it and try again, or ask for a new one.

problem-second_factor_invalid-title = Wrong code
problem-second_factor_invalid-detail = The code is wrong, or was used already. Wait for the next one in your app, or use a recovery code.

problem-token_missing-title = Missing token
problem-token_missing-detail = Send an access token: Authorization: Bearer TOKEN.

problem-token_invalid-title = Invalid token
problem-token_invalid-detail = This is not a valid access token of this cluster. Get a new one.

problem-token_expired-title = Expired token
problem-token_expired-detail = The access token has expired. Get a new one.

problem-token_revoked-title = Session over
problem-token_revoked-detail = The session of this token is over. Log in again.

problem-login_refused-title = Login refused
problem-login_refused-detail = There is no such account, or the password is wrong.

problem-second_factor_required-title = Code required
problem-second_factor_required-detail = This account has a second factor. Log in with a code from its app, or with a recovery code.

problem-session_reuse-title = Refresh token used twice
problem-session_reuse-detail = This refresh token was used before, so it may be in other hands. The session has ended: log in again.

problem-payment_declined-title = Payment declined
problem-payment_declined-detail = The provider declined the payment: see decline_code. While the order is unpaid, you can try again.

problem-permission_denied-title = Permission denied
problem-permission_denied-detail = The role of this token does not allow this.

problem-email_unverified-title = E-mail address not verified
problem-email_unverified-detail = Verify the e-mail address first. A verification lasts 30 minutes and is used once.

problem-user_blocked-title = User blocked
problem-user_blocked-detail = Staff have blocked this user, or the account was erased. Contact the shop.

problem-second_factor_missing-title = Second factor not set up
problem-second_factor_missing-detail = This shop requires a second factor of all staff. Set yours up in the console, or with `firstcome second-factor add`.

problem-not_found-title = Not found
problem-not_found-detail = It does not exist, or it is not yours.

problem-method_not_allowed-title = Method not allowed
problem-method_not_allowed-detail = The Allow header lists the methods that this path supports.

problem-request_timeout-title = Request timeout
problem-request_timeout-detail = The request body did not arrive within 10 seconds.

problem-sold_out-title = Sold out
problem-sold_out-detail = Not enough units are left.

problem-sale_not_open-title = Not open yet
problem-sale_not_open-detail = The sale has not opened yet, by the shop's clock: see opens_at.

problem-sale_closed-title = Closed
problem-sale_closed-detail = It has ended.

problem-sale_paused-title = Paused
problem-sale_paused-detail = Staff have paused it.

problem-shop_closed-title = Shop closed
problem-shop_closed-detail = The shop is not taking orders at the moment. Please try again later.

problem-second_factor_exists-title = Second factor already set up
problem-second_factor_exists-detail = You have a second factor. To use another app, remove it first.

problem-country_not_served-title = Country not served
problem-country_not_served-detail = The shop does not deliver to this country.

problem-sku_taken-title = SKU taken
problem-sku_taken-detail = Another product has this SKU.

problem-sale_only-title = Not sold directly
problem-sale_only-detail = This product can be bought only in a sale.

problem-part_of_sale-title = Part of a sale
problem-part_of_sale-detail = This variant changes only with the whole sale.

problem-variant_required-title = Variant required
problem-variant_required-detail = Choose a variant, such as a size.

problem-image_in_use-title = Picture in use
problem-image_in_use-detail = A product shows this picture, or it is the shop's logo.

problem-setup_link_invalid-title = The setup link does not work
problem-setup_link_invalid-detail = It is incomplete, has expired, or belongs to another cluster.

problem-access_code_invalid-title = Access code invalid
problem-access_code_invalid-detail = This sale needs an access code that has a use left.

problem-sale_open-title = Sale already open
problem-sale_open-detail = This field cannot be changed once the sale is open.

problem-product_discontinued-title = Product discontinued
problem-product_discontinued-detail = The product no longer accepts orders.

problem-already_holding-title = Already reserved
problem-already_holding-detail = You have an unpaid order for this sale. Pay or cancel it first: see order_id.

problem-limit_reached-title = Purchase limit reached
problem-limit_reached-detail = The order exceeds the number of units one customer may have: see limit and used.

problem-too_many_pending_orders-title = Too many unpaid orders
problem-too_many_pending_orders-detail = Pay or cancel an existing order first.

problem-price_changed-title = Price changed
problem-price_changed-detail = The total would not be the one that was expected or paid. The new one is in total.

problem-currency_mixed-title = Mixed currencies
problem-currency_mixed-detail = All lines of an order, and its shipping fee, must have the same currency.

problem-currency_fixed-title = Currency cannot change
problem-currency_fixed-detail = A product keeps the currency it was created with.

problem-amount_overflow-title = Amount too large
problem-amount_overflow-detail = The total of the order is too large.

problem-not_cancelable-title = Not cancelable
problem-not_cancelable-detail = This order cannot be canceled: it has been shipped or has ended, its items are past the time for canceling, or the shop has already rejected a request. While it is being packed, a buyer can only ask the shop to cancel it.

problem-not_returnable-title = Not returnable
problem-not_returnable-detail = An order can be returned from its shipment until its return window ends, if its products are returnable.

problem-wrong_status-title = Wrong status
problem-wrong_status-detail = This step is not allowed in the current status of the order.

problem-order_not_payable-title = Order not payable
problem-order_not_payable-detail = The order is not awaiting payment.

problem-payment_in_progress-title = Payment in progress
problem-payment_in_progress-detail = The payment provider is taking the money, or has not said yet whether it did. Read the payment.

problem-payment_method_missing-title = No payment method
problem-payment_method_missing-detail = Choose a provider first: POST /v1/orders/{"{"}id{"}"}/payments.

problem-nothing_to_resolve-title = Nothing to resolve
problem-nothing_to_resolve-detail = This payment has no open question of this kind: see payment_status.

problem-refund_limit_exceeded-title = Refund too large
problem-refund_limit_exceeded-detail = Your role may give back up to limit of one order, in minor units. Ask an admin.

problem-payment_under_review-title = Payment under review
problem-payment_under_review-detail = Close the review of its payment before you ship this order, or cancel it: see review.

problem-too_many_refunds-title = Too many refunds
problem-too_many_refunds-detail = An order has at most 20 refunds. Give the rest back with a whole refund, or in another way and record that with a resolution.

problem-refund_exceeds_payment-title = Refund exceeds payment
problem-refund_exceeds_payment-detail = More money or more units than are left of this order. refundable is the money that is left.

problem-address_required-title = Address required
problem-address_required-detail = This order has no delivery address yet. Add one, then pay.

problem-already_reinstated-title = Already reinstated
problem-already_reinstated-detail = Another order has taken the place of this one: see order_id.

problem-wishlist_full-title = Wishlist full
problem-wishlist_full-detail = A wishlist holds at most 100 items. Remove one first.

problem-wishlist_empty-title = Wishlist empty
problem-wishlist_empty-detail = There is nothing on the wishlist to order.

problem-address_limit-title = Too many addresses
problem-address_limit-detail = A customer has at most 20 saved addresses. Remove one first.

problem-email_taken-title = E-mail address taken
problem-email_taken-detail = There is already an account with this e-mail address. Log in, or reset the password.

problem-admin_exists-title = Admin exists
problem-admin_exists-detail = There is already an admin, who can give others the role.

problem-last_admin-title = Last admin
problem-last_admin-detail = After this, nobody could log in as an admin. Make someone else an admin first.

problem-orders_open-title = Orders not finished
problem-orders_open-detail = The customer has orders that are not finished, or a refund that is not confirmed yet.

problem-waitlist_off-title = No waitlist
problem-waitlist_off-detail = Customers cannot wait in line for this sale or product.

problem-already_waiting-title = Already in line
problem-already_waiting-detail = You are already in line for this: see waitlist_entry_id.

problem-not_sold_out-title = Not sold out
problem-not_sold_out-detail = There are enough units. Place an order instead.

problem-waitlist_full-title = Waitlist full
problem-waitlist_full-detail = There are as many places as there may be, in this line or for you in all lines: see limit.

problem-not_enough_units-title = Not enough units
problem-not_enough_units-detail = Fewer units are available than the change would remove.

problem-key_version_missing-title = Key version missing
problem-key_version_missing-detail = Not every node has this version of the master key: see node_ids.

problem-key_version_in_use-title = Key version in use
problem-key_version_in_use-detail = This version of the master key is still needed.

problem-key_version_retired-title = Key version retired
problem-key_version_retired-detail = A retired version of the master key is not used again. Add a new one.

problem-test_clock_off-title = No test clock
problem-test_clock_off-detail = Log time can be moved only on nodes that were started with --test-clock.

problem-id_in_use-title = ID in use
problem-id_in_use-detail = Two requests drew the same ID. Retry with a new key.

problem-feature_unavailable-title = Feature unavailable
problem-feature_unavailable-detail = The cluster must be upgraded before it can do this.

problem-cluster_change_rejected-title = Cluster change rejected
problem-cluster_change_rejected-detail = The cluster cannot make this change now.

problem-connection_failed-title = Connection failed
problem-connection_failed-detail = The service did not accept these settings, so nothing was changed.

problem-other_account-title = Another account
problem-other_account-detail = This key does not find the shop’s newest payment, so nothing was changed. Use a key of the same account, or confirm that the account is new.

problem-payments_open-title = Payments are open
problem-payments_open-detail = Payments or refunds still need this provider’s account. Try again when they have ended.
problem-tax_not_chosen-title = Choose a tax rate first
problem-tax_not_chosen-detail = The shop needs a tax rate before it sells anything. Enter it under Shop in the console, or run “firstcome shop set --tax PERCENT”. Use 0 if you charge none.
problem-shipping_not_chosen-title = Choose where you ship first
problem-shipping_not_chosen-detail = The shop needs a shipping rule before it sells parcels. Enter one under Shop in the console, or run “firstcome shop set --shipping COUNTRY=FEE”. The fee may be 0.

problem-mail_not_failed-title = Not a failed mail
problem-mail_not_failed-detail = Only a mail that has failed can be resent. This one is still queued, or it is not a mail.

problem-mail_expired-title = Mail expired
problem-mail_expired-detail = The code or the offer in this mail has expired, or its content is no longer kept. The customer has to ask again.

problem-archived-title = Order archived
problem-archived-detail = This order is old and has been archived. Staff can still look it up.

problem-cursor_expired-title = Cursor expired
problem-cursor_expired-detail = Events this old have been removed. Read the current state again, and continue from the lowest X-Revision.

problem-version_mismatch-title = Version mismatch
problem-version_mismatch-detail = The object has changed since you read it. Read it again.

problem-body_too_large-title = Body too large
problem-body_too_large-detail = A JSON body may have at most 64 KiB, a picture 2 MiB and a file to import 10 MiB. limit_bytes has the limit of this route.

problem-uri_too_long-title = URI too long
problem-uri_too_long-detail = A URI, with its query, may have at most 8 KiB.

problem-unsupported_media_type-title = Unsupported media type
problem-unsupported_media_type-detail = Send Content-Type: application/json.

problem-validation_failed-title = Validation failed
problem-validation_failed-detail = See errors for each invalid field.

problem-amount_mismatch-title = Amount mismatch
problem-amount_mismatch-detail = The amount is not the total of the order: see total.

problem-idempotency_key_reused-title = Idempotency-Key reused
problem-idempotency_key_reused-detail = This key was used for a different request. Use a new key for a new request.

problem-precondition_required-title = If-Match required
problem-precondition_required-detail = Send If-Match with the ETag of the object you read.

problem-head_too_large-title = Request head too large
problem-head_too_large-detail = A request may have 100 headers, and 64 KiB of them.

problem-rate_limited-title = Too many requests
problem-rate_limited-detail = You sent too many requests of this kind. Retry after the time in Retry-After.

problem-login_throttled-title = Too many wrong attempts
problem-login_throttled-detail = Too many wrong passwords or codes were tried. Retry after the time in Retry-After.

problem-code_too_soon-title = Code sent just now
problem-code_too_soon-detail = A code was requested for this mailbox less than a minute ago. If that was for another spelling, a sign-in code comes only if this address has an account. Otherwise retry after the time in Retry-After.

problem-code_too_many-title = Too many codes
problem-code_too_many-detail = Too many codes were requested for this mailbox. A sign-in code comes only if this address has an account. Otherwise retry after the time in Retry-After.

problem-internal-title = Internal error
problem-internal-detail = This node failed unexpectedly. Report the request_id to its operators.

problem-overloaded-title = Overloaded
problem-overloaded-detail = The node is handling too many requests. Retry after the time in Retry-After.

problem-auth_busy-title = Too many logins
problem-auth_busy-detail = The node is checking as many passwords as it can. Retry after the time in Retry-After.
problem-code_login_off-detail = This shop does not send sign-in codes. Sign in with a password.
problem-code_login_off-title = Sign-in by code is off

problem-no_quorum-title = No quorum
problem-no_quorum-detail = A majority of nodes cannot be reached. Retry after the time in Retry-After.

problem-disk_low-title = Disks almost full
problem-disk_low-detail = The disks of this shop are almost full, so it takes nothing new for now. Payments and cancellations go on.
problem-draw_intervention-detail = Buyers would see this in the outcome of a draw. To go ahead, send it again without X-Draw-Interventions.
problem-draw_intervention-title = Intervention in a draw
problem-entry_removed-detail = The shop has removed your entry from this draw. Contact the shop if that was a mistake.
problem-entry_removed-title = Entry removed

problem-revision_not_reached-title = Revision not reached
problem-revision_not_reached-detail = This node has not applied the requested revision yet.

problem-provider_unavailable-title = Payment provider unavailable
problem-provider_unavailable-detail = The payment provider does not answer at the moment. No money was taken.

problem-stale_node-title = Node cut off
problem-stale_node-detail = This node has not heard from a leader for 10 seconds, so it cannot tell whether a session is still open. Use another node.

problem-node_draining-title = Node draining
problem-node_draining-detail = This node is shutting down. Use another node.
problem-not_disclosed-detail = This sale does not show its stock. Read its outcome once it has closed.
problem-not_disclosed-title = Not disclosed yet

problem-not_ready-title = Not ready
problem-not_ready-detail = This node cannot do this yet. Retry after the time in Retry-After.
problem-not_waiting-detail = This place has ended, or has become an order. Read the entry again to see which.
problem-not_waiting-title = No longer in line

problem-outcome_unknown-title = Outcome unknown
problem-outcome_unknown-detail = The request may have taken effect. Retry with the same Idempotency-Key to find out.
problem-amount_differs-title = Another amount
problem-amount_differs-detail = The amount is not the order's total. To mark an order paid all the same, send accept_difference. Reinstating one with a transfer needs the whole total.
problem-withdrawal_off-title = No withdrawal function
problem-withdrawal_off-detail = This shop does not take withdrawals here. Please contact it.
problem-nothing_to_withdraw-title = Nothing to withdraw from
problem-nothing_to_withdraw-detail = This order has no items left.
problem-withdrawal_open-title = A withdrawal is open
problem-withdrawal_open-detail = The buyer has withdrawn from this order. Accept or reject that first.
problem-message_sent-title = Already sent
problem-message_sent-detail = All mails of this message have left.
problem-handled_elsewhere-title = Handled in the other shop
problem-handled_elsewhere-detail = Only the shop where this order is paid can do that.
problem-not_reversible-title = The transfer cannot be reversed
problem-not_reversible-detail = It was reversed already, or its money was paid back or moved to another order.
problem-nothing_received-title = No transfer has arrived
problem-nothing_received-detail = Record what has arrived before you waive the rest.
problem-too_many_transfers-title = Too many transfers
problem-too_many_transfers-detail = An order records at most 20 transfers, including reversed ones.
problem-units_not_due-title = Units not due yet
problem-units_not_due-detail = These units come from a pre-order that ships later, so they cannot be promised for an earlier day. If they have arrived, clear the shipping day of the product or variant.
