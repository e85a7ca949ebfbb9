### When plans change: messages, calling a sale off, and corrections.

plans-revoke = Withdraw codes
plans-revoke-note = Orders and places that were made with these codes stay.
plans-exchange = Exchange
plans-exchange-note = For another variant at the same price, if it has free units. The buyer gets a mail.
plans-call-off = Call the sale off
plans-call-off-orders = Orders that will be canceled, and refunded if paid: { $count }. Shipped ones stay, and so do items of other sales.
plans-call-off-line = Places in line that will end: { $count }.
plans-call-off-mail = Each of these people gets one mail with your reason.
plans-call-off-units = The units go back to the product. Unless that is sold only in sales, they can be bought at once.
plans-call-off-left = This sale is called off. Orders left to undo: { $orders }. Places left to end: { $entries }.
plans-call-off-shipped = Orders that were shipped or handed over, and are not refunded: { $count }.
plans-message = Write to buyers
plans-to = To
plans-to-buyers = Buyers ({ $count })
plans-to-line = People in line ({ $count })
plans-to-all = Both (at most { $count })
plans-preview = Preview
plans-send = Send to all of them
plans-send-test = Send a test to me
plans-edit = Edit
plans-outbox = See what is still in the outbox
plans-sent = All mails are queued: { $count }.
plans-sending = Mails queued so far: { $count }.
plans-one-per-person = One share per person
plans-accounts-alone = Limits count accounts alone, so ann@ and ann+1@ both get a share.
plans-not-cancelable = Cannot be canceled once paid
plans-cancel-until = Can be canceled until { $time }
plans-date-changed = The date has changed since you ordered
plans-called-off = The shop has called this sale off
plans-not-on-offer = This is not on offer at present. You keep your place.
plans-terms-changed = The terms have changed since you got in line.

## Before an edit

plans-mail-line = { $count ->
    [one] 1 person in line will get a mail.
   *[other] { $number } people in line will get a mail.
}
plans-mail-buyers = { $count ->
    [one] 1 order that is not shipped gets the new date, and its buyer a mail.
   *[other] { $number } orders that are not shipped get the new date, and their buyers a mail.
}
plans-mail-shipping = People in line: { $number }. Each gets a mail if you change the fee for their parcel, or stop shipping to their country.
plans-keeps-price = The sale “{ $title }” keeps its own price: { $price }.
plans-takes-price = The sale “{ $title }” takes the new price.
plans-stops-following = From now on, this sale keeps its own price when the product's changes.
plans-price-of-all = Every variant gets this price, also those that have another one now.
plans-follows = Follows the product's price until it opens
plans-pause-first = To change the price, pause the sale first.
plans-change-price = Change price
plans-draw-note = Buyers enter before the opening, and the sale has a waitlist. After the first entry, the draw is fixed, and the opening can only be put off.
plans-entered = Buyers have entered the draw, so it can no longer be changed. You can put the opening off.
plans-put-off = Entries and receipts stay valid. Anybody who checks the draw sees that it was put off.
plans-close-line = { $count ->
    [one] 1 person in line will lose their place and get a mail.
   *[other] { $number } people in line will lose their places and get a mail.
}
plans-close-units = After closing, the units that are left (now { $number }) can be bought at once from general stock, without a limit per customer. To prevent that, set the product to “Only in sales”.
plans-pay-default = If the time to pay is empty, it is { $time }, or { $draw } in a draw, whose winners first have to read their mail.

## Orders, for staff

plans-exchange-for = Exchange for
plans-exchange-none = This product has no other variant on offer.
plans-no-free-units = This variant has too few free units, or people are in line for them.
plans-refund-fee-note = The shipping fee of { $fee } goes back with the last unit, or as soon as nothing is left to ship.
plans-with-fee = Nothing is left to ship, so this includes the shipping fee of { $fee }.
plans-returning = Being returned: { $count }
plans-no-account = People without an account get no mail.

## For buyers

plans-unnamed = An item that is not on offer
plans-withdrawn = Not on offer at present
plans-terms-now = They are now:
plans-price-each = Price: { $price } each
plans-capped = You asked for more, and will be offered { $count } at most.
plans-passed-holding = You have another unpaid order in this sale. You keep your place until that is paid or has ended.
plans-lower = Ask for fewer
plans-lower-hint = You keep your place, but you cannot raise the quantity again.
plans-lower-save = Lower the quantity
plans-bound-final = You cannot cancel this order, because { $name } needs no shipping and cannot be returned.
plans-bound-late = You can no longer cancel this order: { $name } could be canceled until { $time }.
plans-return-units = { $name } ({ $price } each)
plans-return-some = That is for all of them. If you keep some, you get back the price of those that you return.
plans-return-nothing = Choose at least one unit to return.
plans-check-put-off = The shop put this draw off after people had entered. Their entries and receipts stay valid. It was first set for:
