console-action-add-node = Add a node
console-action-add-node-note = Start the node first. It joins as a learner, so the majority stays as it is.
console-action-add-variant = Add a variant
console-action-add-variant-note = Without a price, it has that of the product. It does not join sales that exist.
console-action-add-webhook = Add a webhook
console-action-allot = Allot
console-action-allot-note = Moves units from the product to this sale, or back.
console-action-cancel-order = Cancel the order
console-action-close-for-good = Close for good
console-action-close-review = Close the review
console-action-close-review-note = The order can be shipped again. Money that is owed stays owed.
console-action-close-sale-note = Units that are left go back to the product. Orders stay as they are.
console-action-copy-this-secret-now = Copy this secret now
console-action-correct-tracking = Correct the tracking
console-action-correct-tracking-note = An empty field keeps its value. While the parcel is on its way, the buyer gets a mail.
console-action-create-key = Create a key
console-action-create-product = Create a product
console-action-create-product-note = For a product with sizes or colours, enter a stock of 0, and add the variants on its page.
console-action-create-sale-note = By default it opens now, at the price of the product.
console-action-delete = Delete
console-action-done = Done
console-action-end-session = End session
console-action-extend = Give more time to pay
console-action-hand-over = Mark as handed over
console-line-handed-over = Handed over
console-action-irreversible = This cannot be undone.
console-action-mark-as-delivered = Mark as delivered
console-action-mark-as-paid = Mark as paid
console-action-mark-as-refunded = Mark as refunded
console-action-mark-as-shipped = Mark as shipped
console-action-mark-refunded-note = Only if you gave the money back yourself, such as by transfer. No money moves.
console-action-pause = Pause
console-action-personal-data = Personal data
console-action-receive-return = Receive the return
console-action-refund = Refund
console-action-reinstate = Reinstate
console-action-reinstate-note = Places a new order with the same items, prices and address, if the units are free and nobody waits for them. Transfers that you have not paid back count towards it.
console-action-reject-return = Reject the return
console-action-reject-return-note = The buyer sees the reason, and gets no money back.
console-action-resend = Resend
console-action-restock = Restock
console-action-restock-note = Adds new units, or writes some off.
console-action-resume = Resume
console-action-retry-refund = Retry the refund
console-action-retry-refund-note = The money that is owed goes back to the buyer.
console-action-reveal-note = This is noted in the audit log.
console-action-revoke = Revoke
console-action-rotate-secret = Rotate the secret
console-action-rotate-secret-note = Your server will need the new one.
console-action-secret-note = It will not be shown again.
console-action-send-test-event = Send a test event
console-action-show-personal-data = Show personal data
console-action-test-event = Test event

console-address-change = Change the address
console-address-note = Replaces the whole address. To start from the current one, show the personal data first.

console-all = All

console-audit-broken = The chain is broken at entry { $entry }
console-audit-verified = Chain verified: entries { $first }–{ $last }
console-audit-verify-hint = To check the whole log from outside: { $command }

console-call-off = Call the sale off
console-call-off-orders = Orders whose units of this sale will be canceled, and refunded if paid: { $count }. Shipped units stay, and so do other items of paid orders.
console-call-off-line = Places in line that will end: { $count }.
console-call-off-left = This sale is called off. Orders left to undo: { $orders }. Places left to end: { $entries }.
console-call-off-mail = Each of these people gets one mail with your reason.
console-call-off-shipped = Orders that were shipped or handed over, and are not refunded: { $count }.

console-chart-leader = { $node } leads
console-chart-seconds-ago = { $seconds } s ago

console-cluster-alarms = Alarms
console-help = Help
console-help-steps = Read the steps in the manual
console-alarms-see-all = { $count ->
    [one] See what to do
   *[other] See all { $count } alarms, and what to do
}
console-names-intro = The shop answers under these names, and has a certificate for each. A change needs the master key, so run its command on one of the hosts.
console-names-none = This shop does not order its own certificates, so its names are set in its proxy or its certificate files.
console-names-primary = This is the shop’s address.
console-names-redirects = Its pages redirect to the shop’s address.
console-names-records = DNS records
console-names-no-certificate = It has no certificate yet.
console-names-add = To add a name:
console-names-use = To change the shop’s address:
console-names-remove = To remove a name:
console-cluster-revoke = The token of an invitation yields the master key. To make one useless:
console-connections-intro = Payment providers, the mail relay and the bucket for backups are set once for all nodes. A change needs the master key, so run its command on one of the shop’s hosts.
console-connections-smtp = Mail relay
console-connections-backup = Bucket for backups
console-connections-change = To set or change it:
console-connections-in-file = This node uses its section in cluster.toml, which wins over the cluster’s connection.
console-connections-changed = Changed
console-cluster-backup-hint = The followers make the scheduled backups. The certificate is the one that browsers see.
console-cluster-backups-and-certificates = Backups and certificates
console-close-line = { $count ->
    [one] 1 person in line will lose their place and get a mail.
   *[other] { $number } people in line will lose their places and get a mail.
}
console-close-units = After closing, the units that are left (now { $number }) can be bought at once from general stock, without a limit per customer. To prevent that, set the product to “Only in sales”.

console-confirm-back = Back to the order
console-confirm-button = Refund { $amount }
console-confirm-ends = This ends the order.
console-confirm-kept = The shop keeps { $amount }.
console-confirm-no-units = Only money goes back. The units and the status stay as they are.
console-confirm-outside = It was paid outside the shop: send the money yourself, then mark it as refunded.
console-confirm-restock = These units go on sale again.
console-confirm-scrap = These units are scrapped, and not sold again.
console-confirm-title = Refund { $amount }?
console-confirm-with-fee = This is all that is left of the payment, including the shipping fee of { $fee }.
console-codes-revoke = Withdraw codes
console-codes-revoke-note = Orders and places that were made with these codes stay.

console-customers-unavailable = Customers cannot be shown right now, because that is noted in the audit log. Reload the page to try again.

console-drop-closing-early = Choose a time in the future, after the opening.
console-drop-new = New drop
console-drop-opening-far = This is more than five years away. Check the year.
console-drop-opening-past = This time has passed. To open now, leave the field empty.
console-drop-product-exists = This form has already created a product:
console-drop-profile-missing = The shop has no time zone or no currency yet. Without them, times are in UTC and a price needs its currency.
console-drop-sale = Sale
console-drop-sent-before = This form was sent before, with other values
console-drop-sent-before-detail = Look under Products for what it created, and edit that. Sending the form below creates another drop.
console-drop-ships = Does it ship?
console-drop-ships-nothing = No: a ticket or a pickup
console-drop-ships-parcel = Yes, as a parcel
console-drop-size-twice = This size is already in the list.
console-drop-sizes-or-units = Enter either sizes or colours with their units, or the units of a product that has neither.
console-drop-to-profile = Set them first
console-drop-units-without-sizes = Or units, if it has no sizes or colours
console-drop-waitlist-hint = Buyers who come too late can wait in line for units that are not paid for.
console-draw-fixed-note = Buyers enter before the opening, and the sale has a waitlist. After the first entry, the draw is fixed, and the opening can only be put off.
console-draw-entered = Buyers have entered the draw, so it can no longer be changed. You can put the opening off.
console-draw-postpone-note = Entries and receipts stay valid. Anybody who checks the draw sees that it was put off.

console-edit-archive-note = Customers no longer see archived orders. This cannot be undone.
console-edit-block-note = The user can no longer log in or order.
console-edit-deadline-note = Unpaid orders keep their deadline.
console-edit-discard = Discard
console-edit-discontinue-note = The product and its sales take no more orders.
console-edit-draft-note = Buyers no longer see the product or its sales.
console-edit-general-stock-note = Units that are in no sale can then be bought at any time, without a limit per customer.
console-edit-limit-note = Customers keep the units that they already have.
console-edit-opening-note = Waiting buyers see the new countdown.
console-edit-preview-changes = Preview the changes
console-edit-price-note = Existing orders keep their price.
console-edit-return-timer-note = Returns are refunded after this time, even if nothing came back. Their units are not sold again.
console-edit-role-note = The new role applies at once.
console-edit-save = Save
console-edit-settings-hint = Write times with a unit, such as 15 minutes, 2 hours or 30 days. To switch a timer off, leave its field empty.
console-edit-ship-timer-note = Paid orders count as shipped after this time, even if nobody shipped them, and leave the list for labels.
console-edit-tax-note = Existing orders keep their tax rate.
console-edit-terms-note = Existing orders keep the terms that their buyers were shown.
console-edit-timer-off-note = Only staff take this step from now on, also for orders that are already waiting for it.
console-edit-what-will-change = What will change

console-export-download = Download
console-export-labels = Shipping labels
console-export-labels-note = Paid orders with their addresses, without refunded units. This is noted in the audit log.
console-export-orders-note = One row for each line of an order. To add up money, use line_total, paid_amount and refunded_amount: order_total repeats in each row.
console-export-sale = Sale
console-export-title = Export
console-exchange = Exchange
console-exchange-note = For another variant at the same price, if it has free units. The buyer gets a mail.
console-exchange-none = This product has no other variant on offer.
console-exchange-no-free-units = This variant has too few free units, or people are in line for them.
console-exchange-for = Exchange for

console-field-invalid-options = Write each option once, as a name and a value, such as “Size: 42”.

console-history-expired = Events this old are no longer kept.
console-history-history = History
console-history-keep-searching = There may be more in between: keep searching

console-member-no-spare-voter = After this, one more failure stops all sales.
console-member-voters-unchanged = The voters stay the same. May still fail: { $count }
console-message-write = Write to buyers
console-message-to = To
console-message-to-buyers = Buyers ({ $count })
console-message-to-line = People in line ({ $count })
console-message-to-all = Both (at most { $count })
console-message-preview = Preview
console-message-send = Send to all of them
console-message-send-test = Send a test to me
console-message-sending = Mails queued so far: { $count }.
console-message-sent = All mails are queued: { $count }.
console-message-edit = Edit
console-message-outbox = See what is still in the outbox
console-message-no-promotions = Write only about this order or sale. These mails have no way to unsubscribe, so promotions do not belong in them, and can get your codes treated as spam.
console-message-no-account = People without an account get no mail.

console-new-sale-no-variant = Enter the units of at least one variant.
console-new-sale-units-of-variants = Units of each variant. One that is left empty is not in the sale.

console-next-page = Next page

console-nothing-here = Nothing here.
console-notice-line = { $count ->
    [one] 1 person in line will get a mail.
   *[other] { $number } people in line will get a mail.
}
console-notice-buyers = { $count ->
    [one] 1 order that is not shipped gets the new date, and its buyer a mail.
   *[other] { $number } orders that are not shipped get the new date, and their buyers a mail.
}
console-notice-shipping = People in line: { $number }. Each gets a mail if you change the fee for their parcel, or stop shipping to their country.
console-notice-leftovers = A delay also reaches the later sales and orders that have this sale’s unsold units.

console-order-address-required = The address is still to follow. Until then, this order cannot be paid.
console-order-assumed = assumed by a timer
console-order-assumed-note = A timer set this status. Nobody has reported it.
console-order-test = This is a test order: no real money was paid. Do not ship it.
console-order-title = Order { $number }

console-orders-by-customer = All orders of this customer
console-orders-no-address = This order has no delivery address.
console-orders-search-label = Order number, name, e-mail, @domain, street or phone

console-outbox-intro = Mail and payment calls that are not done yet.
console-outbox-latest-deliveries = Latest deliveries

console-payments-under-review = This order is not shipped until you decide.
console-pay-within-default = If the time to pay is empty, it is { $time }.

console-percent-invalid = Enter a percentage from 0 to 100, such as 19 or 7.7.

console-price-ambiguous = “{ $typed }” can be read in two ways. Write it without a thousands separator, such as { $example }.
console-price-invalid = Write an amount such as { $example }.
console-price-no-currency = Add the currency, for example 12.50EUR.
console-price-unknown-currency = { $code } is not a currency.
console-price-sale-keeps = The sale “{ $title }” keeps its own price: { $price }.
console-price-sale-takes = The sale “{ $title }” takes the new price.
console-price-stops-following = From now on, this sale keeps its own price when the product's changes.
console-price-of-all-variants = Every variant gets this price, also those that have another one now.
console-price-follows-product = Follows the product's price until it opens
console-price-pause-first = To change the price, pause the sale first.
console-price-change = Change price

console-product-all-variants = All variants
console-product-draft = This is a draft: buyers see neither the product nor its sales.
console-product-publish = Publish
console-product-variants = { $count ->
    [one] 1 variant
   *[other] { $count } variants
}

console-refund-fee-note = Refunding everything, or the last unit, includes the shipping fee of { $fee }.
console-refund-fee-last-unit = The shipping fee of { $fee } goes back with the last unit, or as soon as nothing is left to ship.
console-refund-invalid-amount = Write an amount above zero in the order's currency, such as { $example }.
console-refund-invalid-units = Enter a whole number of units, from 1 to what is left ({ $left }).
console-refund-includes-fee = Nothing is left to ship, so this includes the shipping fee of { $fee }.
console-refund-note = { $left } is left. Enter an amount, units, or both; leave both empty to refund everything. Units without an amount are refunded at their price. The buyer sees the reason.
console-refund-restock = Refunded units
console-refund-review = Review the refund
console-refund-too-much = At most { $left } can be refunded.
console-refund-units = Units of { $name } (up to { $left })

console-sale-as-buyers-see-it = As buyers see it
console-sale-latest-orders = Latest orders
console-sale-per-second-whole-shop = Per second, whole shop
console-sale-traffic-per-second = Traffic per second
console-sale-units = Units

console-ships-from = Ships from { $day }

console-shop-brand = Name and look
console-shop-brand-hint = Pages and mails show these. The URL is where buyers reach the shop, such as https://shop.example; mails link to it.
console-shop-conflict = Somebody saved the profile while you were editing. The form now has their changes, and yours to: { $fields }. Save again to keep both.
console-shop-country-twice = { $country } is named twice.
console-shop-pages-hint = Every page and mail links to these. Write them in Markdown.
console-shop-pick-colour = Pick a colour
console-shop-region = Languages and time
console-shop-region-hint = Times are typed and shown in this zone.
console-shop-rest-of-world = All other countries
console-shop-rule-tax-hint = A row's tax rate applies to everything shipped to its countries; enter 0 for exports. Left empty, each product's rate applies.
console-shop-saved = Saved.
console-shop-seller-hint = Who buyers make their contract with. This is public.
console-shop-shipping = Shipping
console-shop-shipping-hint = One row per fee, in the shop's currency. Separate countries by commas, as names or codes: “Germany, AT”. EU stands for the rest of the European Union, and * for the rest of the world. Other countries cannot order. Without any row, shipping is free everywhere.
console-shop-terms-version = The terms are at version { $version }. Each change makes a new version, and a sign-up records the one that was accepted.
console-shop-unknown-country = “{ $typed }” is not a country. Use its name, or a code such as DE.
console-shop-use = Use { $value }
console-shop-use-zone = Use this device's zone ({ $value })

console-stock-summary = { $sold } paid, { $held } held, { $available } left

console-tax-included = Includes { $rate } tax

console-time-after = After the clocks change
console-time-before = Before the clocks change
console-time-invalid = Enter a date and a time, such as 2027-03-05 10:00.
console-time-repeated = The clocks in { $zone } go back that night, so this time comes twice. Choose one below.
console-time-skipped = The clocks in { $zone } go forward that night, and skip this time. Choose another below.
console-time-which = Which do you mean?

console-today-counted-from = Orders from before { $time } are not counted.
console-today-days = Last { $days } days
console-today-drops = Open and upcoming sales
console-today-refunds = Refunds count from the day they are granted, even if the money has not gone back yet. They include lost disputes.
console-today-revenue = Revenue, net of refunds
console-today-sum = Revenue, { $days } days
console-today-tests = Test orders, if there are any, are included.

console-totals-archived = Sold units in archived orders, which are not counted: { $count }
console-totals-tests-included = Test orders in these sums: { $count }
console-totals-tests-left-out = Test orders that are not counted: { $count }
console-totals-title = Paid, refunded and owed

console-users-sessions = Sessions
console-variants-sort = Sort the variants
console-variants-sort-note = Buyers see the lowest number first, also in this product's sales. To move one variant, change only its number.

## Labels of fields

word-accent_color = Accent colour
word-code_login = Buyers sign in with a mailed code
word-countries = Countries
word-currency = Currency
word-day = Day
word-details = Details
word-draft = Draft
word-fee = Fee
word-free_from = Free from (subtotal)
word-images = Pictures
word-included_tax = Of which tax
word-intro = Text on the front page
word-logo = Logo
word-option = What the rows are called
word-options = Options
word-pages = Legal pages
word-pages-privacy = Privacy notice
word-pages-returns = Returns policy
word-pages-terms = Terms
word-paid_tax = Tax in payments
word-parent_id = Product
word-payment_instructions = How to pay by transfer
word-position = Position
word-refunded_tax = Tax in refunds
word-sale_only = Only in sales
word-seller = Seller
word-seller-address = Postal address
word-seller-email = E-mail
word-seller-legal_name = Legal name
word-seller-phone = Phone
word-seller-registration = Register and tax numbers
word-setup = Setup
word-shipping_fee = Shipping fee
word-show_customers = Orders show their customer
word-size = Size
word-sku = SKU
word-subtotal = Subtotal
word-system = System
word-tax_basis_points = Tax rate
word-tax_rate = Tax rate (%)
word-time_zone = Time zone
word-to_refund = Refunds owed
word-to_ship = To ship
word-today = Today
word-variant = Variant

## Hints, shown below the field with the same name

word-hint-accent_color = Of buttons and links, such as #d9412b.
word-hint-closes_at = Empty: when you close it.
word-hint-code_login = Passwords keep working. Staff always need theirs.
word-hint-description = Markdown: **bold**, - lists, [links](https://…).
word-hint-draft = Only staff see the product and its sales, until you publish it.
word-hint-intro = A few lines of plain text, up to 1,000 characters.
word-hint-opens_at = Empty: now.
word-hint-options = Such as “Size: 42” or “Colour: Red, Size: 42”.
word-hint-payment_instructions = Shown to buyers who pay by transfer: account holder, bank and account number.
word-hint-per_customer_limit = Over all sizes together.
word-hint-sale_only = Units that are in no sale, or are left when it closes, cannot be bought.
word-hint-show_customers = Each page is noted in the audit log. With No, staff type a reason for each address.
console-attention-seen = { $count ->
    [one] Mark as seen
   *[other] Mark these { $count } as seen
}
console-order-reinstated = This order was reinstated, so money that you record here is owed back. Record transfers on the new order, even if they name this one:
console-late-transfer = Record a late transfer
console-retry-refunds = Retry all failed refunds
console-totals-failed-refunds = Orders whose refund has failed: { $count }.
console-message-stop = Stop sending
console-message-stopped = Stopped. Mails that had left by then: { $count }.
console-message-to-called-off = Buyers whose order was called off ({ $count })
console-export-door-list = Door list
console-export-transactions-note = One row for each payment and refund, with its day and its tax.
console-receive-part = Receive less, or damaged items
console-receive-part-note = Only the units that you enter are refunded.
console-receive-good = { $name }: can be sold again
console-receive-damaged = { $name }: damaged
console-confirm-restock-some = Some of these units go on sale again, and the others are scrapped.
console-call-off-mixed = Unpaid orders with other items, which are canceled whole: { $count }.
console-call-off-handed-over = Orders that you marked as handed over, and that are not refunded automatically: { $count }.
console-call-off-listed = Handed over, and left for you to decide: { $count }.
console-field-duration = Enter a time such as 15 minutes, 2 hours or 30 days.
console-field-duration-range = Enter a time from { $min } to { $max }.
console-entries-search-id = Customer id
console-copy-link = Copy link
console-copied = Copied
console-embed = Show on your site
console-embed-needs-url = Set the shop’s URL first, under Shop.
console-drop-more = More options
console-inquiry-advice = This is not a chargeback yet. It may be a return that the buyer has reported to Klarna. Refund this amount in time, and it ends without a fee.
