# A day's work in the console: lists, batches and bank statements.

console-close = Close
console-previous-page = Previous page
console-import-page = { $first }–{ $last } of { $total }
word-all = All
word-awaiting_payment = Awaiting payment
word-to_pack = To pack
word-to_look_at = To look at
word-note = Note
word-payer = Payer
word-on_the_shelf = On the shelf
word-cancellation_rejection = Cancellation rejected
word-with_packed = Also those that are being packed
word-attention-postponed = Postponed while being packed
word-hint-attention-postponed = Its first day of shipping has moved into the future. Keep the parcel back, or ship it early if the goods are there.
console-order-refunded-units = { $count } of { $total } refunded
console-note-add = Add a note
console-note-change = Change the note
console-note-hint = Only staff see it. An empty note removes it.
console-transfer-further = Record a further payment
console-transfer-further-note = This order is already paid. The money first covers anything that you waived, and the rest is owed back to the buyer.
console-today-all-sales = All sales
console-sale-all-orders = All orders of this sale
console-stock-left = { $count } left
console-stock-in-sales = Of the available units, { $count } are in the sales below.
console-pay-within-draw = In a draw it is { $time }, because winners first have to read their mail.
drop-new-option = New: { $option }
drop-variant-twice = The new size or colour is already in the grid.
word-system-settings = System settings
word-group-mail = Mail
word-shop-look = Look
word-shop-payment = Payment
word-shop-delivery = Delivery
word-shop-legal = Legal
console-shop-main-language = Main language
console-shop-other-languages = Further languages
console-shop-money = Currency and tax
console-shop-money-hint = Prices and the shipping fee include the tax. Existing products keep their currency, and existing orders their tax rate.
console-shop-transfers = Bank transfers
console-batch-all = Select all that match
console-batch-print = Print slips
console-batch-print-all = Print the new packing slips
console-batch-print-one = Print the packing slip
console-batch-export = Courier’s file
console-batch-cancel = Cancel orders
console-batch-block = Cancel and block
console-batch-continue = Continue
console-batch-back = Back to the orders
console-batch-empty = No order is selected, or none matches any more.
console-batch-cut-short = A batch takes at most 5,000 orders, and more may match. Repeat it for the rest.
console-batch-left-out = { $count ->
    [one] 1 order is left out
   *[other] { $count } orders are left out
}
console-batch-will-ship = { $count ->
    [one] 1 order will be marked as shipped, without a tracking number. Its buyer gets a mail.
   *[other] { $count } orders will be marked as shipped, without tracking numbers. Their buyers get a mail.
}
console-batch-will-extend = { $count ->
    [one] 1 order gets time to pay until { $time }.
   *[other] { $count } orders get time to pay until { $time }.
}
console-batch-will-cancel = { $count ->
    [one] 1 order will be canceled. This cannot be undone.
   *[other] { $count } orders will be canceled. This cannot be undone.
}
console-batch-will-block = { $count ->
    [one] 1 buyer will be blocked.
   *[other] { $count } buyers will be blocked.
}
console-batch-refunds = The buyers who have paid get { $amount } back.
console-batch-progress = { $done } of { $total } orders are done. Keep this page open.
console-batch-interrupted = The shop did not respond in time. Continuing is safe: no order is changed twice.
console-batch-done = { $count ->
    [one] Done for 1 order.
   *[other] Done for { $count } orders.
}
console-batch-download = { $count ->
    [one] Download the file for 1 order
   *[other] Download the file for { $count } orders
}
console-batch-packed-too = Include those that are being packed
console-slips-marked = { $count ->
    [one] 1 order is marked as being packed, so it is not offered again.
   *[other] { $count } orders are marked as being packed, so they are not offered again.
}
console-slips-rest = { $count ->
    [one] Go on with the last order
   *[other] Go on with the other { $count } orders
}
console-slip-copy = Copy
word-left_out-changed = Changed since you selected it
word-left_out-wrong_status = Its status does not allow this
word-left_out-no_parcel = It has no parcel
word-left_out-open_request = It waits for your decision about a request or a payment
word-left_out-pre_order = A pre-order that is not due yet
word-left_out-being_packed = Already being packed
word-left_out-test_order = A test order
word-left_out-no_address = Its address was erased
word-left_out-not_blocked = Its buyer could not be blocked, so try again
word-left_out-out_of_range = The new deadline must be later than its present one, and at most 14 days from now
word-import-statements = Import a bank statement
word-import-shipments = Import tracking numbers
word-import-products = Import products
console-statement-note = Choose the file as your bank exports it. You see each line before anything is recorded, and statements may overlap.
console-statement-file = CSV file, Excel workbook (.xlsx) or CAMT.053
console-statement-settings = How the file is read
console-statement-checked = Nothing has been recorded yet. Lines that need your decision come first.
console-statement-submit = Record the transfers
console-statement-done = { $count ->
    [one] 1 transfer was recorded.
   *[other] { $count } transfers were recorded.
}
console-statement-refused = Line { $line } was not recorded.
console-statement-differs = The order lacks { $amount }.
console-statement-choice = What to do with line { $line }
console-statement-record = Record
console-statement-leave = Do not record
console-statement-pay = Record for { $order }
console-statement-reinstate = Reinstate and pay { $order }
console-statement-pay-back = Pay back: { $order }
console-statement-repeat = A further transfer. { $choice }
console-statement-other-order = Another order number
word-to_record = To record
word-left_for_you = Left for you
word-recorded_earlier = Recorded
word-date_order = Order of the dates
word-date_order-dmy = Day, month, year
word-date_order-mdy = Month, day, year
word-date_order-ymd = Year, month, day
word-skipped-outgoing = skipped, because the money has left the account.
word-skipped-pending = skipped, because the bank has not booked it.
word-skipped-other_currency = skipped, because it is in another currency.
word-skipped-no_transaction = skipped, because it has no date, or its amount is missing or zero.
word-undecided-no_order = It names no order.
word-undecided-several_orders = It names several orders.
word-undecided-similar_number = Its order number may be a misspelling of another unpaid order of this amount.
word-undecided-no_such_order = There is no such order.
word-undecided-archived = Its order is archived.
word-undecided-same_amount = The order already has a transfer of this amount. It may be the same one.
word-undecided-paid = The order is already paid. More money first covers anything that you waived, and the rest is owed back.
word-undecided-ended = The order has expired or was canceled.
word-undecided-unpaid = The order awaits payment.
word-undecided-no_address = The order has no address yet, so its total is not final.
word-undecided-other_line = Another line is for the same order. Record that one first.
word-undecided-other_currency = The order is in another currency.
word-undecided-too_long_ago = It is more than a year old.
word-undecided-in_the_future = Its date is in the future.
word-undecided-left_out = You have left it out.
console-statement-order-of = asks for { $amount }
word-undecided-similar_line = A line of this day and amount, with the same order or payer, was recorded before. It may be the same one.
word-undecided-before_order = Its date is more than 60 days before the order.
word-skipped-taken_back = This outgoing line names an order that has received the same amount. If the bank has taken that money back, do not record its line, or reverse the transfer. If you paid it back, mark it as refunded.
console-batch-print-packed = Print the slips of all that are being packed
console-batch-repeats-too = Download the file with these too
console-batch-changed-too = Include the changed orders as they are now
word-batch_warning-being_packed = These are being packed, so their parcels may have left. Stop them first.
word-batch_warning-label_outdated = The address or the items of these have changed since their slip or label was made.
word-batch_warning-has_note = These have a note.
word-batch_warning-exported_before = These were in an earlier file, so they may have a label already.
console-statement-extra = Record as an extra payment for { $order }
word-undecided-too_little = This is too little to reinstate the order. Choose “Pay back” now, and reinstate it with the line that completes the total.
word-batch_warning-not_packed = No slip was printed for these, and they were in no courier’s file.
