//! The table of error codes: variant, name in the API, HTTP status, and whether a retry can help.
//!
//! Each doc comment says what happened, and then what to do. `docs/reference/errors.md` is generated
//! from them, so they address the API's user.

macro_rules! codes {
    ($($(#[doc = $doc:literal])+ $name:ident $code:literal $status:literal $retry:ident;)*) => {
        /// A stable error code.
        #[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
        pub enum Code {
            $($(#[doc = $doc])+ $name,)*
            /// An error code that a later release has added. This release never responds with it.
            #[default]
            Other,
        }

        impl Code {
            /// Every code that this build can respond with, in the order of the table.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// Returns the error code's name in the API, its HTTP status, and whether it is
            /// retryable.
            pub(super) const fn row(self) -> (&'static str, u16, bool) {
                match self {
                    $(Self::$name => ($code, $status, codes!(@ $retry)),)*
                    Self::Other => ("other", 500, false),
                }
            }

            /// Returns the lines of this code's doc comment, which say what happened and what to do.
            pub const fn explanation(self) -> &'static [&'static str] {
                match self {
                    $(Self::$name => &[$($doc),+],)*
                    Self::Other => &[],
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
    /// The body is empty, cut off, or not a single JSON value.
    ///
    /// Fix the body and send it again.
    MalformedJson "malformed_json" 400 final;

    /// The bytes are not an HTTP/1.1 request, or could be read as several: there is no `Host`
    /// header, there are two, or there are two lengths. The connection is closed.
    ///
    /// Use an HTTP client library, and check any proxy between it and the node.
    MalformedRequest "malformed_request" 400 final;

    /// The route does not accept the query parameter named in `parameter`.
    ///
    /// Remove it, or correct its spelling.
    UnknownParameter "unknown_parameter" 400 final;

    /// The cursor was changed, or belongs to another list or to other filters.
    ///
    /// Start again without `cursor`, or send the filters the cursor was made with.
    CursorInvalid "cursor_invalid" 400 final;

    /// This route moves stock or money, and the request has no `Idempotency-Key`.
    ///
    /// Generate a random key for each new request, and send the same key when you retry.
    IdempotencyKeyRequired "idempotency_key_required" 400 final;

    /// The key is empty, longer than 255 characters, not visible ASCII, or was sent twice.
    ///
    /// Send one key, for example a UUID.
    IdempotencyKeyInvalid "idempotency_key_invalid" 400 final;

    /// The mailed code or the token of a password reset is wrong, was used, has expired, or was
    /// tried five times; the response does not say which. A wrong code counts as a try.
    ///
    /// Try again, or ask for a new code.
    EmailCodeInvalid "code_invalid" 400 final;

    /// The code of the [second factor](/manual/operate/accounts#second-factor) is wrong, or was
    /// already used. Either counts as a wrong code.
    ///
    /// Wait for the app's next code, or use a recovery code. If every code fails, check the clock
    /// of the phone.
    SecondFactorInvalid "second_factor_invalid" 400 final;

    /// Missing token. The route needs an `Authorization` header.
    ///
    /// Send `Authorization: Bearer TOKEN`.
    TokenMissing "token_missing" 401 final;

    /// The token was not signed by this cluster or one of its configured issuers, was changed, is
    /// not valid yet, or is not an access token. Where issuers are configured, `detail` says which
    /// rule of [the token format](/manual/reference/issuers#token-requirements) it breaks.
    ///
    /// Get a new token.
    TokenInvalid "token_invalid" 401 final;

    /// The token has expired.
    ///
    /// Get a new token and retry, with the same key if there was one.
    TokenExpired "token_expired" 401 final;

    /// The session was ended or was not renewed in time, or the API key was revoked.
    ///
    /// Log in again, or ask an admin for another key.
    TokenRevoked "token_revoked" 401 final;

    /// There is no account with this e-mail address, the password is wrong, or the user is blocked;
    /// the answer does not tell which.
    ///
    /// Check both, or reset the password.
    LoginRefused "login_refused" 401 final;

    /// The password is right, and the account has a [second
    /// factor](/manual/operate/accounts#second-factor).
    ///
    /// Send the login again with `code`.
    SecondFactorRequired "second_factor_required" 401 final;

    /// An old refresh token was sent after its successor was used, or more than 5 minutes after
    /// that was made. Someone may have copied it, so the session has ended.
    ///
    /// Log in again, and change the password if you do not know who sent it.
    SessionReuse "session_reuse" 401 final;

    /// The provider took no money. `decline_code` is its reason, and `order_status` says whether
    /// the order still holds its units.
    ///
    /// While the order is `payment_pending`, choose a provider again if you like, and confirm with
    /// a new key.
    PaymentDeclined "payment_declined" 402 final;

    /// The role of the token does not allow this route or command. For an API key: it lacks the
    /// scope, its owner lacks the permission, or the request came from an address outside the key's
    /// networks.
    ///
    /// Ask someone who has the permission; `/openapi.json` names it for each route.
    PermissionDenied "permission_denied" 403 final;

    /// The `verification_token` is wrong, was used, or is more than 30 minutes old, or belongs to
    /// another address.
    ///
    /// Ask for a new code with `POST /v1/auth/email-verifications`.
    EmailUnverified "email_unverified" 403 final;

    /// Staff have blocked the user.
    ///
    /// Contact the shop.
    UserBlocked "user_blocked" 403 final;

    /// The setting `require_second_factor` is on, and this member of staff has none.
    ///
    /// [Set one up](/manual/operate/accounts#second-factor). The current session then gets its
    /// staff permissions, without a new login.
    SecondFactorMissing "second_factor_missing" 403 final;

    /// The path or the object does not exist, or the object belongs to another customer. The
    /// response does not tell which.
    ///
    /// Check the ID. Staff reach other customers' objects under `/v1/admin`.
    NotFound "not_found" 404 final;

    /// The path exists, but not with this method.
    ///
    /// Use a method from the `Allow` header.
    MethodNotAllowed "method_not_allowed" 405 final;

    /// The body did not arrive within 10 seconds, or a CSV file within a minute.
    ///
    /// Send it again.
    RequestTimeout "request_timeout" 408 retry;

    /// Fewer units are available than the order asks for. `product_id` or `sale_id` names the
    /// stock, and `available` is the number of units left, if the sale discloses it. Units that
    /// customers in line are about to get count as sold, so `available` may be more than you asked
    /// for.
    ///
    /// Try again later: units come back when unpaid orders expire or are canceled. Or `POST` to
    /// `waitlist_url` to get in line; it is `null` if there is no waitlist.
    SoldOut "sold_out" 409 final;

    /// The sale opens at `opens_at`, in log time.
    ///
    /// Count down with `GET /v1/time`, then order with a new key.
    SaleNotOpen "sale_not_open" 409 final;

    /// The sale has ended, either at `closes_at` or because staff closed it or called it off.
    ///
    /// Stop ordering from this sale.
    SaleClosed "sale_closed" 409 final;

    /// Staff have paused new orders. Payments and timers continue.
    ///
    /// Wait. `GET /v1/sales/{id}` shows when the sale is open again.
    SalePaused "sale_paused" 409 final;

    /// The shop was [restored](/manual/reference/restore-rules#after-a-restore-or-a-recovery), and sells
    /// nothing until an operator opens it.
    ///
    /// Try again later, with a new key. Operators open the shop with `firstcome reopen`.
    ShopClosed "shop_closed" 409 final;

    /// The sale needs an `access_code`, and this one is missing, wrong, used up or for another
    /// sale.
    ///
    /// Check the code. Wrong codes are rate limited.
    AccessCodeInvalid "access_code_invalid" 403 final;

    /// The user already has a second factor.
    ///
    /// To move to another app, remove it first. If the response with the recovery codes was lost,
    /// ask for new ones.
    SecondFactorExists "second_factor_exists" 409 final;

    /// The link that creates the first admin is incomplete, more than an hour old, or from another
    /// cluster.
    ///
    /// Restart a node: it prints a new link while there is no admin. `firstcome admin create` works
    /// too.
    SetupLinkInvalid "setup_link_invalid" 403 final;

    /// A product (`product_id`) shows the picture, or it is the shop's logo.
    ///
    /// Take it out of `images` or `logo` first.
    ImageInUse "image_in_use" 409 final;

    /// The product or sale has [variants](/manual/sell/shop#variants), and no units of its own.
    ///
    /// Name one of its `variants`.
    VariantRequired "variant_required" 409 final;

    /// This is one variant's part of a [sale with variants](/manual/sell/shop#variants). Opening
    /// times, pausing and the limit are set on the whole sale, which is `sale_id`.
    ///
    /// Send the request for `sale_id`.
    PartOfSale "part_of_sale" 409 final;

    /// The product has `sale_only`, so its general stock cannot be ordered.
    ///
    /// Order by the `sale_id` of one of its sales.
    SaleOnly "sale_only" 409 final;

    /// `product_id` has this `sku`, even if it is discontinued.
    ///
    /// Choose another, or remove it from that product.
    SkuTaken "sku_taken" 409 final;

    /// No [shipping rule](/manual/sell/shop#shipping) covers `country`.
    ///
    /// Use an address in a country that `GET /v1/shop` lists.
    CountryNotServed "country_not_served" 409 final;

    /// Once a sale is open, its opening is fixed, its price can change only while it is paused, and
    /// a draw takes no more variants. A draw with entries can only be postponed.
    ///
    /// To correct the price, pause the sale. Otherwise close it and create a new one.
    SaleOpen "sale_open" 409 final;

    /// The product in `product_id` and its sales no longer accept orders.
    ///
    /// Choose another product.
    ProductDiscontinued "product_discontinued" 409 final;

    /// Each customer may have one unpaid order per sale. `order_id` holds units until `pay_by`.
    ///
    /// Pay or cancel that order first.
    AlreadyHolding "already_holding" 409 final;

    /// Each customer may hold or own `limit` units of the sale, and this customer has `used`.
    ///
    /// Order fewer units, or cancel an order.
    LimitReached "limit_reached" 409 final;

    /// The customer already has `limit` unpaid orders.
    ///
    /// Pay or cancel one of them first.
    TooManyPendingOrders "too_many_pending_orders" 409 final;

    /// The total is now `total`, not the `expected_total` of the request.
    ///
    /// Show the buyer the new total and order again with a new key.
    PriceChanged "price_changed" 409 final;

    /// The lines of the order have prices in different currencies, or in another one than the
    /// shipping fee.
    ///
    /// Place one order per currency.
    CurrencyMixed "currency_mixed" 409 final;

    /// A product's currency cannot change.
    ///
    /// Create another product.
    CurrencyFixed "currency_fixed" 409 final;

    /// The total of the order is too large to represent.
    ///
    /// Order fewer units.
    AmountOverflow "amount_overflow" 409 final;

    /// Only orders in `payment_pending` or `paid` can be canceled. This one is in `order_status`. A
    /// buyer also cannot cancel a paid order after its `cancel_until`, or if an item needs no
    /// shipping and is not returnable.
    ///
    /// If it was shipped, return it. Otherwise ask the shop.
    NotCancelable "not_cancelable" 409 final;

    /// An order can be returned from its shipment until its return window ends, if any of its
    /// products is returnable. This one is in `order_status`.
    ///
    /// There is nothing to do. The order is confirmed when the window ends.
    NotReturnable "not_returnable" 409 final;

    /// The step is not allowed while the order is in `order_status`.
    ///
    /// Read the order.
    WrongStatus "wrong_status" 409 final;

    /// The order is not awaiting payment; it is in `order_status`.
    ///
    /// Read the order. If it expired, order again.
    OrderNotPayable "order_not_payable" 409 final;

    /// A provider is taking the money, or was asked and has not reported the outcome. Until that is
    /// known, the order can be neither paid in another way nor canceled.
    ///
    /// Read the payment. The shop keeps asking the provider until it answers.
    ///
    /// In [the other shop](/manual/sell/other-shop), it also means that the order is on hold there,
    /// as for a bank transfer, or that the buyer has paid another total.
    PaymentInProgress "payment_in_progress" 409 retry;

    /// The customer has not chosen a payment method, or the provider has not prepared the payment
    /// yet.
    ///
    /// Send `POST /v1/orders/{id}/payments` until it succeeds.
    ///
    /// For a checkout test, connect the other shop first.
    PaymentMethodMissing "payment_method_missing" 409 final;

    /// The payment is in `payment_status`: no outcome is unknown, no refund is owed or has failed,
    /// or no review is open.
    ///
    /// Read the payment.
    NothingToResolve "nothing_to_resolve" 409 final;

    /// Support, operators and API keys may refund up to `limit` minor units of one order (the
    /// setting `refund_limit`). Refunds, cancellations and received returns all count.
    ///
    /// Ask an admin.
    RefundLimitExceeded "refund_limit_exceeded" 409 final;

    /// The order is not shipped while `review` is open: a refund failed, the payment is disputed,
    /// or money was refunded at the provider.
    ///
    /// Look at the payment. Then close the review (`POST /v1/admin/payments/{id}/reviews`), or
    /// cancel the order.
    PaymentUnderReview "payment_under_review" 409 final;

    /// An order has at most 20 refunds, failed ones included.
    ///
    /// Give the money back in another way, and record that with a resolution (`refunded`).
    TooManyRefunds "too_many_refunds" 409 final;

    /// The refund names more money or more units than are left of the order. `refundable` is the
    /// money that is left.
    ///
    /// Read the order again: `payment.refundable`, and `refunded_quantity` of each line.
    RefundExceedsPayment "refund_exceeds_payment" 409 final;

    /// The order was placed with `address_later`, and cannot be paid until it has an address.
    ///
    /// Send the address with `PUT /v1/orders/{id}/address`, then pay. If the order has expired,
    /// record the transfer without `reinstate`, and then reinstate the order.
    AddressRequired "address_required" 409 final;

    /// The order `order_id` has taken the place of this expired one.
    ///
    /// Use that order. If it has expired too, reinstate it.
    AlreadyReinstated "already_reinstated" 409 final;

    /// A wishlist holds at most 100 items.
    ///
    /// Remove an item first, or order the list.
    WishlistFull "wishlist_full" 409 final;

    /// The wishlist is empty. Items leave it when they are ordered.
    ///
    /// If an earlier attempt may have ordered it, look at your orders. Otherwise put something on
    /// the list.
    WishlistEmpty "wishlist_empty" 409 final;

    /// A customer has at most 20 saved addresses.
    ///
    /// Remove or change one, or order to an address without saving it.
    AddressLimit "address_limit" 409 final;

    /// An account with this e-mail address exists.
    ///
    /// Log in, or reset the password.
    EmailTaken "email_taken" 409 final;

    /// The first admin already exists.
    ///
    /// Log in as that admin and give the role with `PATCH /v1/admin/users/{id}`.
    AdminExists "admin_exists" 409 final;

    /// Nobody else could sign in as an admin after this change.
    ///
    /// Make somebody else an admin first.
    LastAdmin "last_admin" 409 final;

    /// The customer cannot be [erased](/manual/operate/accounts#erasure) yet. `causes` lists why:
    /// `open_orders` if an order of theirs is not finished, and `money_owed` if a refund is pending
    /// or has failed, or a provider may have taken money for an order that has ended.
    ///
    /// Wait until the order is confirmed or returned, or cancel it. Staff find what is owed with
    /// `GET /v1/admin/payments?attention=owed`.
    OrdersOpen "orders_open" 409 final;

    /// Staff have not turned on `waitlist` for this sale or product.
    ///
    /// Try to order later.
    WaitlistOff "waitlist_off" 409 final;

    /// The customer already has a place in this line: `waitlist_entry_id`.
    ///
    /// Wait. You can lower its quantity. To raise it, leave and join again at the end of the line.
    AlreadyWaiting "already_waiting" 409 final;

    /// The waitlist entry has ended or become an order, so you can neither lower its quantity nor
    /// remove it.
    ///
    /// Read the entry.
    NotWaiting "not_waiting" 409 final;

    /// Staff have removed the customer's entry from this draw, so they cannot enter it again.
    ///
    /// After the opening, they can join the line behind the draw's entrants.
    EntryRemoved "entry_removed" 409 final;

    /// The sale's `disclosure` is not `exact`, and the outcome of its draw would show its stock.
    ///
    /// Read it once the sale has closed.
    NotDisclosed "not_disclosed" 409 final;

    /// The request has `X-Draw-Interventions: refuse`, and buyers would see it as an
    /// [intervention](/manual/reference/draws#interventions) in the draw `sale_id`. `causes` names
    /// the fields of the outcome that would grow.
    ///
    /// To go ahead, send it again without that header, with the same key.
    DrawIntervention "draw_intervention" 409 final;

    /// The setting `code_login` is off, so no sign-in code is sent.
    ///
    /// Log in with a password. An account without one gets it by a password reset.
    CodeLoginOff "code_login_off" 409 final;

    /// The `amount` is not the order's `total`.
    ///
    /// Check the transfer. To mark an order paid all the same, send `accept_difference`. A transfer
    /// with `reinstate` needs the whole total.
    AmountDiffers "amount_differs" 409 final;

    /// The shop does not offer [withdrawal](/manual/sell/orders#withdrawal), and did not for this order.
    ///
    /// Contact the shop.
    WithdrawalOff "withdrawal_off" 409 final;

    /// The order has no units left.
    ///
    /// Read the order.
    NothingToWithdraw "nothing_to_withdraw" 409 final;

    /// The buyer's withdrawal waits for staff.
    ///
    /// Accept or reject it first.
    WithdrawalOpen "withdrawal_open" 409 final;

    /// This order is handled in [your other shop](/manual/sell/other-shop), where its number is
    /// `external_number`.
    ///
    /// Make the change there.
    HandledElsewhere "handled_elsewhere" 409 final;

    /// The message cannot be stopped, because all its mails have been sent.
    ///
    /// Send a correction.
    MessageSent "message_sent" 409 final;

    /// The transfer was reversed already, or its money was paid back or moved to a reinstated order.
    ///
    /// Cancel or refund the order instead.
    NotReversible "not_reversible" 409 final;

    /// No transfer has arrived for the order, so there is no remaining balance to waive.
    ///
    /// Record what has arrived first.
    NothingReceived "nothing_received" 409 final;

    /// An order records at most 20 transfers, including reversed ones.
    ///
    /// Pay further money back without recording it.
    TooManyTransfers "too_many_transfers" 409 final;

    /// The units in general stock come from a pre-order, and ship from `ships_from`. That is later than
    /// the sale or order that would take them.
    ///
    /// Give the sale that day or a later one. If the units have arrived, clear the product's `ships_from`.
    UnitsNotDue "units_not_due" 409 final;

    /// There are enough units, and nobody in line is about to get them.
    ///
    /// Place an order.
    NotSoldOut "not_sold_out" 409 final;

    /// The line has `limit` places (the setting `waitlist_cap`), or the customer already waits in
    /// 20 lines.
    ///
    /// If `limit` is 20, leave another line first. Otherwise try again later.
    WaitlistFull "waitlist_full" 409 final;

    /// The change would remove more units than are `available`. Held and sold units are never
    /// removed.
    ///
    /// Remove fewer units.
    NotEnoughUnits "not_enough_units" 409 final;

    /// A version of the master key cannot become active, because the members in `nodes` (names) and
    /// `node_ids` lack it.
    ///
    /// Put the key file with the new line on those nodes, restart them, and ask again ([key
    /// rotation](/manual/operate/accounts#rotate-the-master-key)).
    KeyVersionMissing "key_version_missing" 409 final;

    /// A version of the master key cannot be retired while it is `active`, while it wraps keys of
    /// the cluster (`wrapped_keys`), while users (`users`) or mails (`mails`) need it, or for ten
    /// minutes after it was in use (`not_before`).
    ///
    /// Activate another version first, or wait: users move to the active version within minutes.
    KeyVersionInUse "key_version_in_use" 409 final;

    /// A retired version of the master key cannot become active again.
    ///
    /// Add a new version: `firstcome keys add FILE`.
    KeyVersionRetired "key_version_retired" 409 final;

    /// The node was not started with `--test-clock`.
    ///
    /// Use a test cluster. In production, time passes by itself.
    TestClockOff "test_clock_off" 409 final;

    /// Two requests drew the same random ID.
    ///
    /// Retry with a new key.
    IdInUse "id_in_use" 409 retry;

    /// The cluster runs at a lower feature level than this request needs, because it is being
    /// upgraded; `level` names the level.
    ///
    /// Retry once all nodes are upgraded and the level was raised.
    FeatureUnavailable "feature_unavailable" 409 retry;

    /// The cluster cannot change its members or leader this way now; `detail` says why.
    ///
    /// Look at `GET /v1/cluster`, then decide.
    ClusterChangeRejected "cluster_change_rejected" 409 final;

    /// The provider, the relay or the bucket refused the new settings, or did not answer.
    ///
    /// Follow `detail`.
    ConnectionFailed "connection_failed" 409 final;

    /// The provider does not find the shop's newest payment with the new key, so the key probably
    /// belongs to another account.
    ///
    /// Use a key of the same account, or send `new_account` to switch accounts. Earlier payments
    /// can then no longer be refunded from this shop.
    OtherAccount "other_account" 409 final;

    /// Payments or refunds still need this provider.
    ///
    /// Remove it, or move to another account, when they have ended.
    PaymentsOpen "payments_open" 409 final;

    /// A shop in production needs a [tax rate](/manual/sell/shop#tax) before it publishes anything with
    /// a price.
    ///
    /// Run `firstcome shop set --tax PERCENT`, with 0 if you charge none. A draft needs no rate.
    TaxNotChosen "tax_not_chosen" 409 final;

    /// A shop in production needs a [shipping rule](/manual/sell/shop#shipping) before it publishes
    /// anything that is shipped.
    ///
    /// Run `firstcome shop set --shipping COUNTRY=FEE`, with 0 if shipping is free.
    ShippingNotChosen "shipping_not_chosen" 409 final;

    /// Only a mail that has failed can be [resent](/manual/sell/mail#resend-a-failed-mail). This
    /// one is still queued, or the id belongs to a call to a payment provider.
    ///
    /// There is nothing to do: whatever is queued is retried automatically.
    MailNotFailed "mail_not_failed" 409 final;

    /// The code or link in the mail has expired, the order that a waitlist mail offers no longer
    /// waits for payment, or the content was dropped because the mail failed before the upgrade was
    /// finalized.
    ///
    /// Have the customer ask for a new code, or join the waitlist again.
    MailExpired "mail_expired" 410 final;

    /// The order is older than `order_retention_seconds` and has moved to the order archive. Only
    /// its customer and staff are told so.
    ///
    /// Staff can read it with `firstcome archive show`. It can no longer be changed.
    Archived "archived" 410 final;

    /// Events up to `removed_until` have been removed, or ledger rows archived, so reading on would
    /// leave a gap.
    ///
    /// A position in the events is also refused if a restore has discarded that part of the
    /// history: see its [`reason`](/manual/integrate/events#when-the-position-is-refused).
    ///
    /// Read the current state, then follow the events from the lowest `X-Revision` of the responses.
    /// Read the ledger again from its start.
    CursorExpired "cursor_expired" 410 final;

    /// The object is at `current_version`, not at the version in `If-Match`.
    ///
    /// Read it again and decide whether your change still makes sense.
    VersionMismatch "version_mismatch" 412 final;

    /// A JSON body may have at most 64 KiB, a CSV file 10 MiB. `limit_bytes` is the limit of the
    /// route.
    ///
    /// Send less.
    BodyTooLarge "body_too_large" 413 final;

    /// A URI, with its query, may have at most 8 KiB.
    ///
    /// Send a shorter one.
    UriTooLong "uri_too_long" 414 final;

    /// Bodies must be JSON; those of imports must be CSV.
    ///
    /// Send `Content-Type: application/json` or, to `/v1/admin/imports/...`, `text/csv`.
    UnsupportedMediaType "unsupported_media_type" 415 final;

    /// `errors` lists the invalid fields, each with a JSON pointer, a `code` and a sentence in
    /// `detail`. Programs should never parse `detail`. If a value is out of range, its entry also
    /// has `min`, `max` or both. For a control character, it has the `code_point`, and the `line`
    /// if the text has several.
    ///
    /// The pointers `/query/NAME` and `/header/NAME` point outside the body, and `/lines/7/price`
    /// into line 7 of a CSV file. The first 100 are listed; a last entry with the code
    /// `more_errors` counts the rest.
    ///
    /// Some codes depend on the shop's state: `only_lower` for an entry's quantity,
    /// `postponed_too_often` for a draw, `other_tax`, `already_published`, `sold_outside_sales`,
    /// `draw_without_entries` or `sale_time_passed` for publishing, `variants_keep_prices` or
    /// `sale_keeps_price` for a price,
    /// `would_end_places` for shipping, `not_of_this_sale` for an access code, `not_returnable` or
    /// `more_than_announced` for a return, `already_recorded` or `no_such_transfer` for a transfer,
    /// `before_the_order` for a withdrawal, and `not_another_variant`, `other_price`,
    /// `not_in_sale`, `bought_separately`, `handed_over`, `more_than_ordered` or `too_many_lines` for an
    /// exchange.
    ///
    /// Fix the fields.
    ValidationFailed "validation_failed" 422 final;

    /// The confirmed amount is not the `total` of the order. No provider was asked for money.
    ///
    /// Show the customer the total, and confirm that.
    AmountMismatch "amount_mismatch" 422 final;

    /// The caller already used this key on this route for a different request.
    ///
    /// Use a new key for a new request, and look for the client that reuses keys.
    IdempotencyKeyReused "idempotency_key_reused" 422 final;

    /// A staff change must name the version it was made for.
    ///
    /// Read the object and send its `ETag` as `If-Match`.
    PreconditionRequired "precondition_required" 428 final;

    /// The request has more than 100 headers, or more than 64 KiB of them.
    ///
    /// Send fewer or shorter headers. Often a proxy or a browser adds cookies that the node does
    /// not need.
    HeadTooLarge "head_too_large" 431 final;

    /// The address or the account sent more requests of this kind than the node allows (`limits.*`
    /// in `cluster.toml`). `RateLimit-Policy` names the limit, as `q` requests in `w` seconds.
    ///
    /// Wait and retry.
    RateLimited "rate_limited" 429 retry;

    /// After six wrong passwords for an e-mail address, the next attempt has to wait: 1 second,
    /// then twice as long each time, up to 15 minutes. This also happens if the address has no
    /// account. Logins with a `device_token` are counted separately, and so is a wrong
    /// `current_password`. Wrong codes of a second factor cause the same waits, and neither a
    /// device token nor a reset avoids those.
    ///
    /// Wait, or log in with the `device_token` of the last login on this device. A password reset
    /// ends the wait, and so does a day without a wrong password.
    LoginThrottled "login_throttled" 429 retry;

    /// A code was requested for this mailbox less than a minute ago. An existing account [may still
    /// get a new one](/manual/reference/account-rules#sign-in-by-code).
    ///
    /// Use a code that has arrived, or wait.
    EmailCodeTooSoon "code_too_soon" 429 retry;

    /// Five codes were requested for this mailbox within an hour. An existing account [may still
    /// get a new one](/manual/reference/account-rules#sign-in-by-code).
    ///
    /// Use an earlier code, or wait.
    EmailCodeTooMany "code_too_many" 429 retry;

    /// The node has a bug or is missing a key. Only its log says more.
    ///
    /// Report the `request_id` to the operators.
    Internal "internal" 500 final;

    /// The node is handling as many requests of this kind as it accepts, or has no connection or
    /// [event stream](/manual/reference/traffic#event-streams) left. Or the units you asked for are held by
    /// many overdue orders, which are being released.
    ///
    /// Wait and retry.
    Overloaded "overloaded" 503 retry;

    /// A node checks only a few passwords at once. This one has 64 waiting, or the request waited
    /// for a second. It counts neither as a wrong password nor against a rate limit.
    ///
    /// Wait and retry, or use another node.
    AuthBusy "auth_busy" 503 retry;

    /// The node cannot reach a leader backed by a majority. Nothing was written.
    ///
    /// Wait and retry, or use another node. Reads with `?consistency=local` still work. If `detail`
    /// says that the data of the nodes differs, an operator has to act: `firstcome doctor` says
    /// how.
    NoQuorum "no_quorum" 503 retry;

    /// A majority of the nodes have less free disk space than `disk.low`, so orders, sign-ups and
    /// other new data have to wait. Payments, cancellations and reads go on.
    ///
    /// Wait and retry. Operators: free some space; no restart is needed.
    DiskLow "disk_low" 503 retry;

    /// The node did not apply the revision in `Min-Revision` within 2 seconds.
    ///
    /// Retry, or use another node.
    RevisionNotReached "revision_not_reached" 503 retry;

    /// The provider has not prepared the payment yet: it does not answer, many buyers are ahead, or
    /// calls to it are paused after repeated failures. No money was taken. With `executed:
    /// "maybe"`, the payment method was chosen and the provider is still preparing it.
    ///
    /// Wait and retry, or pay in another way.
    ProviderUnavailable "provider_unavailable" 503 retry;

    /// The node has not heard from a leader for 10 seconds, so it cannot tell whether the session
    /// of the token is still open.
    ///
    /// Use another node. If none has a leader, see [what works without
    /// one](/manual/runbook/no-leader#what-works-without-a-leader).
    StaleNode "stale_node" 503 retry;

    /// The node is shutting down.
    ///
    /// Use another node.
    NodeDraining "node_draining" 503 retry;

    /// From `GET /readyz`: the node is waiting for what `failing` lists. From other routes: the
    /// node does not know its cluster's keyring yet, or its master key does not fit it.
    ///
    /// Send no traffic to the node until `/readyz` answers 200.
    NotReady "not_ready" 503 retry;

    /// No outcome arrived in time. The command may still take effect.
    ///
    /// Retry with the same `Idempotency-Key` to get the true outcome. Without a key, read the state
    /// before you decide.
    OutcomeUnknown "outcome_unknown" 504 retry;
}
