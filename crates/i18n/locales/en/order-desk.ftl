# The order desk: transfers, conflicts, the search, packing slips and the summary of a month.

console-transfer = Record a transfer
console-transfer-note = Enter what has arrived. Transfers add up until they pay the order, and anything beyond the total is listed as owed.
console-transfer-ended-note = This order has ended. You can place it again and pay it with this money, if its units are free. Otherwise the money is listed as owed.
console-transfer-reverse = Correct or reverse a transfer
console-transfer-reverse-note = Enter its number from the list. To correct it, add the right amount or date; if a paid order is then short, the difference is waived. Without either, the transfer is reversed, and an order that it paid is canceled.
console-waive = Waive the rest
console-waive-note = The order counts as paid with what has arrived. The rest counts against your refund limit.
console-withdrawal-record = Record a withdrawal
console-withdrawal-record-note = Use this for a statement that came by letter or mail. It covers the whole order and takes effect like the buyer’s own, so it may refund at once.
console-withdrawal-holidays = Public holidays are not counted here. If the last day was one, the period ended on the next working day.
console-conflict = Nothing was saved, because the order changed after you opened its page. Check what has happened, and send the form again if it is still right.
console-conflict-no-history = Your role cannot see the order’s history. This is the order as it is now; its address may have changed too.
console-address-conflict-reason = Comparing addresses after a conflicting change
console-search-reach = { $count ->
        [one] One order was
       *[other] { $count } orders were
    } searched, back to { $time }.
console-search-older = Search older orders
console-slips = Packing slips
console-month-title = Summary of { $month }
console-month-note = Money counts on the day on which it arrived, and a refund on the day on which it was granted, in { $zone }. Part payments, surpluses and chargebacks are not for goods, and have no tax.
console-import-publish = Publish the products that an import of this file leaves as drafts
field-no-such-transfer = The order has no transfer with this number.
field-before-the-order = That is before the order was placed.
refusal-too-little-to-reinstate = That is less than the order’s total, so the order cannot be placed again. Answer “No” to record the money, and add the rest when it arrives.
word-month = Month
word-month_total = Sales less refunds
word-month_sales = Sales
word-month_rate = Tax rate
word-month_net = Net
word-month_tax = Tax
word-month_gross = Gross
word-not_for_goods = Not for goods
word-bank_transfer = Transfer
word-transfers = Transfers
word-transfer-received = Received
word-transfer-reversed = Reversed
word-transfer-carried_over = From the earlier order
word-missing = Still to pay
word-reinstate = Place the order again
word-arrived_at = Arrived
word-period_ends_at = End of the period
word-withdrawn_at = Statement
word-sender = Sender
word-changed_meanwhile = Changed in the meantime
word-value_now = Now
word-daily_mail = Daily mail to admins
word-hint-daily_mail = Sent at 7:00 in the shop’s time zone, and only if something is waiting.
word-payment-received = Transfer received
word-payment-transfer_reversed = Transfer reversed
word-payment-refund_changed = Refund changed to
word-payment-carried_over = Money moved to the new order
word-order-total_changed = Total changed
word-order-delivery_reported = Delivery reported
console-stock-on-hand = Units that should be on the shelf, including sales and unshipped orders: { $units }
console-products-search = Name or SKU
