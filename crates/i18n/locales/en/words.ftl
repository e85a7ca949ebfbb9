### Labels for the names that the API uses. The id is `word-` and the name, with `-` for `.`.

## Pages

word-sales = Sales
word-products = Products
word-orders = Orders
word-payments = Payments
word-files = CSV files
word-shop = Shop
word-connections = Connections
word-unset = Not set
word-set = Set
word-outbox = Outbox
word-webhooks = Webhooks
word-users = Users
word-api-keys = API keys
word-audit = Audit log
word-settings = Settings
word-cluster = Cluster
word-ledger = Stock ledger
word-edit = Edit

## States

word-scheduled = Scheduled
word-open = Open
word-closed = Closed
word-sold_out = Sold out
word-paused = Paused
word-discontinued = Discontinued
word-available = Available
word-out_of_stock = Out of stock
word-payment_pending = Payment pending
word-paid = Paid
word-shipping = Shipping
word-delivered = Delivered
word-return_requested = Return requested
word-confirmed = Confirmed
word-canceled = Canceled
word-returned = Returned
word-expired = Expired
word-payment_failed = Payment failed
word-pending = Pending
word-confirming = Confirming
word-failed = Failed
word-refund_pending = Refund pending
word-refunded = Refunded
word-waiting = Waiting
word-active = Active
word-blocked = Blocked
word-erased = Erased
word-enabled = Enabled
word-disabled = Disabled
word-failing = Failing
word-sent = Sent
word-test = Test
word-off = Off
word-unlimited = No limit
word-true = Yes
word-false = No
word-exact = The exact number
word-bucketed = Plenty, low or none
word-hidden = Nothing

## Roles

word-customer = Customer
word-support = Support
word-operator = Operator
word-admin = Admin
word-leader = Leader
word-voter = Voter
word-learner = Learner
word-drained = Drained
word-unreachable = Unreachable

## Fields and columns

word-name = Name
word-title = Title
word-opening = Opening
word-price = Price
word-units = Units
word-stock = Stock
word-description = Description
word-image_url = Picture URL
word-no_shipping = Sold without shipping
word-returnable = Can be returned
word-not_returnable = Cannot be returned
word-ships_from = Ships from (pre-order)
word-waitlist = Waitlist
word-product_id = Product
word-opens_at = Opens at
word-closes_at = Closes at
word-per_customer_limit = Limit per customer
word-disclosure = What buyers see of the stock
word-delta = Units, such as 10 or -5
word-reason = Reason
word-add_seconds = Seconds to add
word-tracking_no = Tracking number
word-carrier = Carrier
word-reference = Reference, such as of the transfer
word-pay_by = Pay by
word-paid_at = Paid at
word-returnable_until = Can be returned until
word-return_rejection = Return rejected
word-reinstates = Takes the place of
word-reinstated_as = Reinstated as
word-placed_after = Placed after
word-placed_before = Placed before
word-restock = Restock
word-status = Status
word-role = Role
word-email = E-mail
word-phone = Phone
word-recipient = Recipient
word-line1 = Address
word-line2 = Address, second line
word-postcode = Postcode
word-city = City
word-region = State or province
word-country = Country
word-password = Password
word-current_password = Your password
word-scopes = Permissions
word-networks = Networks
word-ttl_seconds = Lifetime (seconds)
word-url = URL
word-events = Events
word-after = After
word-before = Before
word-field = Field
word-time = Time
word-created = Created
word-expires = Expires
word-last_used = Last used
word-action = Action
word-actor = By
word-target = Target
word-number = No.
word-total = Total
word-items = Items
word-event = Event
word-kind = Kind
word-attempts = Attempts
word-last_error = Last error
word-next_attempt = Next attempt
word-failures = Failures
word-response = Response
word-duration = Duration
word-shipments = Shipments
word-line = Line
word-column = Column
word-problem = Problem
word-to_import = To import
word-imported = Imported
word-unchanged = Unchanged
word-user = User

## Stock

word-held = Held
word-sold = Sold
word-scrapped = Scrapped
word-stock_in = Stock in
word-stock_out = Stock out
word-scrap = Scrap
word-sell_again = Sell again
word-unscrap = Unscrap
word-allot = Allot
word-leftover = Leftover
word-hold = Hold
word-pay = Pay
word-release = Release
word-cancel = Cancel
word-return_scrap = Return scrap

## Mail and payments

word-mail = Mail
word-payment = Payment
word-code = Code
word-already_registered = Already registered
word-admin_notice = Notice to admins
word-use_password = Reminder to use the password
word-password_changed = Password changed
word-session_reuse = Session reuse
word-promoted = Promoted
word-order = Order
word-create = Create
word-confirm = Confirm
word-lookup = Lookup
word-void = Void
word-refund = Refund
word-toss = Pay with Toss Payments
word-stripe = Pay by card

## Events

word-order-created = Order placed
word-order-extended = More time to pay
word-order-paid = Order paid
word-order-shipping = Order shipped
word-order-delivered = Order delivered
word-order-confirmed = Order confirmed
word-order-canceled = Order canceled
word-order-expired = Order expired
word-order-return_requested = Return requested
word-order-returned = Order returned
word-order-payment_failed = Order ended unpaid
word-order-address_changed = Address changed
word-order-tracking_changed = Tracking changed
word-order-return_rejected = Return rejected
word-order-return_withdrawn = Return withdrawn
word-order-units_refunded = Units refunded
word-order-reinstated = Order reinstated
word-order-exchanged = Units exchanged
word-order-ships_from_changed = Shipping date changed
word-payment-confirming = Provider asked for the money
word-payment-paid = Money received
word-payment-declined = Payment declined
word-payment-failed = Payment failed
word-payment-canceled = Payment canceled
word-payment-duplicate_capture = Money received twice
word-payment-refund_requested = Refund requested
word-payment-refunded = Payment refunded
word-payment-refund_failed = Refund failed
word-payment-disputed = Dispute opened
word-payment-dispute_closed = Dispute decided
word-payment-reviewed = Review closed

## Refunds and disputes

word-refunds = Refunds
word-amount = Amount
word-provider = Provider
word-succeeded = Succeeded
word-review = To review
word-owed = Owed to buyers
word-refund_failed = A refund failed
word-refunded_at_provider = Refunded at the provider
word-disputed = The payment is disputed
word-order_canceled = Order canceled
word-order_returned = Order returned
word-granted_by_staff = Granted by staff
word-lines = Units per line
word-refunded_quantity = Refunded units
word-charged_back = Lost in disputes
word-net = Kept
word-payment_not_accepted = Paid late, twice, or another amount
word-dispute-open = Open dispute
word-dispute-won = Dispute won
word-dispute-lost = Dispute lost

## Why a payment failed, for its buyer

word-amount_too_small = One way to pay is not offered, because the amount is too small for it.
word-amount_too_large = One way to pay is not offered, because the amount is too large for it.
word-currency_not_supported = One way to pay is not offered, because it lacks this currency.
word-decline-card_declined = The card issuer did not approve it.
word-decline-reject_card_company = The card issuer did not approve it.
word-decline-insufficient_funds = The card's funds or limit do not cover it.
word-decline-reject_card_payment = The card's funds or limit do not cover it.
word-decline-expired_card = The card has expired.
word-decline-invalid_card_expiration = Check the card's expiry date.
word-decline-incorrect_cvc = The security code is wrong.
word-decline-incorrect_number = The card number is wrong.
word-decline-invalid_card_number = The card number is wrong.
word-decline-action_required = The payment form was not completed.
word-decline-authentication_required = The card could not be authenticated.
word-decline-authentication_expired = The authentication has expired.
word-decline-pay_process_canceled = You canceled it.
word-decline-pay_process_aborted = The payment provider stopped it.
word-decline-deposit_not_supported = This shop does not take virtual accounts.
word-waitlist-promoted = Promoted from the waitlist

## Settings

word-pay_within_seconds = Time to pay (seconds)
word-pay_attempts = Payment attempts
word-confirm_grace_seconds = Extra time while paying (seconds)
word-max_pending_orders = Unpaid orders per customer
word-waitlist_cap = Places in a waitlist
word-refund_limit = Refund limit of staff (minor units)
word-ship_after_seconds = Counts as shipped after (seconds)
word-deliver_after_seconds = Counts as delivered after (seconds)
word-return_window_seconds = Return window (seconds)
word-return_after_seconds = Counts as returned after (seconds)
word-outage_grace_min_seconds = Shortest outage made up for (seconds)
word-outage_grace_max_seconds = Most time given back after it (seconds)
word-access_token_seconds = Access token lifetime (seconds)
word-refresh_idle_seconds = Idle session lifetime (seconds)
word-refresh_absolute_seconds = Longest session (seconds)
word-event_retention_seconds = Events are kept (seconds)
word-order_retention_seconds = Finished orders are archived after (seconds)
word-ledger_retention_seconds = Ledger rows are archived after (seconds)
word-receipt_retention_seconds = Idempotency keys are kept (seconds)

## The cluster

word-node = Node
word-api = API address
word-peer = Peer address
word-lag = Entries behind
word-disk_free = Disk free
word-clock = Clock
word-version = Version
word-newest_backup = Newest backup
word-certificate_expires = Certificate expires
word-voters = Voters
word-responding = Responding
word-majority = Needed for a majority
word-can_lose = May still fail
word-cancel_until = Buyers can cancel until
word-codes = Codes
word-promote = Promote
word-demote = Demote
word-remove = Remove
word-replace = Replace
word-drain = Drain
word-undrain = Undrain
word-transfer = Make leader
word-requests = Requests
word-refusals = Refusals
word-expiries = Expiries
word-line_mails = Mail people in line when they enter and when all is sold
word-subject = Subject
word-text = Text
word-from = Item
word-to = To
word-quantity = Quantity
word-called_off = Called off
word-mailing = Notice or message
word-place_ended = Place in line ended
word-pay_within = Time to pay
word-pay_unit = Minutes or hours
word-pay_unit-minutes = Minutes
word-pay_unit-hours = Hours
