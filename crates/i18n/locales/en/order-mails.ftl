### Mails about orders. crates/services/src/mail/order/ puts each one together from these messages.
### An empty line starts a new paragraph. $shop is the name of the shop, and $order the order's number.
### $amount has its currency, and $time its date and time zone.

## Parts of several mails

mail-order-test-subject = [Test] { $subject }
mail-order-test = This is a test order. No real money was charged or will be paid back.

mail-order-items = Items:
mail-order-item = { $quantity } x { $name }
mail-order-item-each = { $amount } each
mail-order-item-ships-from = Pre-order: ships from { $date }
mail-order-item-not-returnable = Not returnable
mail-order-subtotal = Subtotal
mail-order-shipping-fee = Shipping
mail-order-shipping-fee-none = Free
# Until the order has an address.
mail-order-shipping-fee-unknown = Not yet included
mail-order-total = Total
# $rate has its percent sign.
mail-order-tax = Includes { $amount } tax at { $rate }
mail-order-phone = Phone: { $phone }
mail-order-address = Delivery address:
mail-order-carrier = Carrier: { $carrier }
mail-order-tracking-number = Tracking number: { $number }
mail-order-not-returnable = Not returnable:
mail-order-no-return = The items in this order cannot be returned.
# What staff wrote.
mail-order-reason = Reason: { $reason }
# Labels of buttons. Without the shop's URL, they are left out.
mail-order-link = View your order
mail-order-link-pay = Pay for your order

## An order waits for payment

mail-order-promoted-subject = You got one at { $shop }: order { $order }
mail-order-promoted = You were in line at { $shop }, and you got one. We are holding this for you as order { $order }:
mail-order-won-subject = You won the draw at { $shop }: order { $order }
mail-order-won = You won the draw at { $shop }! We are holding this for you as order { $order }:
mail-order-promoted-pay-by = Please pay by { $time }. After that, the next customer in line gets it.
mail-order-held = Thank you for your order { $order }! We are holding this for you:
mail-order-held-pay-by = Please pay by { $time }. After that, the order expires.

mail-order-extended-subject = More time to pay for order { $order } at { $shop }
mail-order-extended = We are holding order { $order } for you a little longer:
mail-order-extended-pay-by = You now have until { $time } to pay.

# $expired is the number of the order that had ended.
mail-order-reinstated-subject = Your order at { $shop } was reinstated as { $order }
mail-order-reinstated = Your order { $expired } had ended. We have placed it again for you, at the same prices, as order { $order }:
mail-order-reinstated-pay-by = Please pay by { $time }. If you have already sent the money, do not pay again: we will write when we have recorded it.

mail-order-address-missing = We still need your delivery address. Please add it before you pay.
mail-order-transfer = To pay by bank transfer, send { $amount } with the reference { $order }:
# For a free order, instead of the deadline to pay.
mail-order-address-by = We still need your delivery address. Please add it by { $time }, or the order expires.

## The confirmation

mail-order-paid-subject = Your order { $order } at { $shop } is paid
mail-order-paid = Thank you! We have received your payment for order { $order }.
mail-order-free-subject = We have received your order { $order } at { $shop }
mail-order-free = Thank you for your order { $order }! There is nothing to pay.
mail-order-won-free = You won the draw at { $shop }! Your order is { $order }, and there is nothing to pay.
mail-order-replaces = It replaces order { $expired }, which had ended.
mail-order-placed = Ordered on { $time }:
mail-order-until-shipped-binding = We will write again when it is on its way. Until we pack it, you can change the address.
mail-order-until-shipped = We will write again when it is on its way. Until we pack it, you can change the address or cancel the order.
# $span is one of mail-days, mail-hours, mail-minutes and mail-seconds.
mail-order-return-window = You have the right to return your order within { $span } of delivery.
mail-order-return-window-except = You have the right to return your order within { $span } of delivery, except for items marked as not returnable.

mail-order-address-changed-subject = New delivery address for order { $order } at { $shop }
mail-order-address-changed = The delivery address of order { $order } was changed.
mail-order-address-check = If this address is wrong, or you did not ask for the change, please contact { $shop } at once.

## The parcel. "Assumed" means that a timer set the status: claim nothing about the parcel.

mail-order-shipping-subject = Your order { $order } from { $shop } is on its way
mail-order-shipping = Order { $order } has been shipped.
mail-order-shipping-assumed-subject = An update on your order { $order } at { $shop }
mail-order-shipping-assumed =
    Order { $order } is due for dispatch, so you can no longer cancel it or change its address.

    We have no tracking details for it yet.

mail-order-tracking-changed-subject = New tracking details for order { $order } from { $shop }
mail-order-tracking-changed = We have updated the tracking details of order { $order }.

mail-order-delivered-subject = Your order { $order } from { $shop } was delivered
mail-order-delivered = Order { $order } has been delivered.
mail-order-delivered-assumed-subject = Have you received your order { $order } from { $shop }?
mail-order-delivered-assumed = Order { $order } should have reached you by now. If it has not, please contact { $shop }.
mail-order-return-by = You can return it until { $time }.

## Returns

mail-order-return-requested-subject = Your return request for order { $order } at { $shop }
mail-order-return-requested = We received your request to return order { $order } on { $time }.
mail-order-return-items = You are returning:
mail-order-return-send = Please send these items back to { $shop }, with your order number.
# The seller's address follows.
mail-order-return-send-to = Please send these items, with your order number, to:
mail-order-return-in-transit = The parcel has already left us, so it may still be on its way to you.
mail-order-return-next = We will write again when we have processed your return.

mail-order-return-rejected-subject = Your return of order { $order } at { $shop } was declined
mail-order-return-rejected = We are sorry, but we cannot accept the return of order { $order }.
mail-order-questions = If you have any questions, please contact { $shop }.

mail-order-returned-subject = Your return of order { $order } at { $shop } was accepted
mail-order-returned = We have accepted the return of order { $order }.
mail-order-returned-in-part = We have accepted the return of some items of order { $order }. You keep the others.

## An order ends early

mail-order-payment-failed-subject = Your payment for order { $order } at { $shop } did not go through
mail-order-payment-failed = The payment for order { $order } did not go through, so the order was canceled.
mail-order-again = If the items are still available, you can order them again.

mail-order-expired-subject = Your order { $order } at { $shop } has expired
mail-order-expired = Order { $order } was not paid in time, so we no longer hold its items for you.
mail-order-expired-free = Order { $order } did not get a delivery address in time, so we no longer hold its items for you.

mail-order-canceled-subject = Your order { $order } at { $shop } was canceled
mail-order-canceled = We have canceled order { $order }.
mail-order-canceled-by-customer = Order { $order } was canceled, as you requested.
mail-cancellation-requested-subject = Your request to cancel order { $order } at { $shop }
mail-cancellation-requested = We received your request to cancel order { $order } on { $time }. It is not canceled yet, because we were already packing it. We will write again when we know whether we can stop the parcel.
mail-cancellation-passed-on = We received your request to cancel order { $order } on { $time }. It is not canceled yet. We will check your request, and write again.
mail-cancellation-rejected-subject = Your order { $order } at { $shop } cannot be canceled
mail-cancellation-rejected = We are sorry, but we can no longer cancel order { $order }.
mail-order-return-over = The time for returning it has ended.
# For a mail that had failed, and that staff sent again after the order had changed.
mail-order-delayed = This mail was delayed. It describes your order as of { $time }, and the order has changed since.
mail-order-exchanged = We have exchanged items in order { $order }. The price stays the same.
mail-order-exchanged-subject = An exchange in your order { $order } at { $shop }
mail-order-item-cancel-until = Can be canceled until { $time }
mail-order-item-not-cancelable = Cannot be canceled once paid

## Money

mail-order-was-free = The order was free of charge.
mail-order-not-charged = You were not charged.
mail-order-not-paid = We have received no payment for this order. If you have already sent one, please contact { $shop }.
mail-order-payment-unknown = Your payment is still being checked. If it goes through, we will refund it.

mail-order-refund-subject = A refund for your order { $order } at { $shop }
mail-order-refund = You are getting money back for order { $order }.
mail-order-refund-pending = We are refunding { $amount }. It can take a few days to reach you.
mail-order-refund-succeeded = We have refunded { $amount }. It can take a few days to show in your account.
mail-order-refund-failed = A refund of { $amount } did not go through. We still owe you this amount.
mail-order-refund-none = There is nothing left to refund.
mail-order-refunds-earlier = Earlier refunds for this order come to { $amount }.
mail-order-refund-shipping = The shipping fee of { $amount } is part of the refund.
mail-order-refunds-shipping = These refunds include the shipping fee of { $amount }.
mail-order-refund-tax = This refund includes { $amount } tax.
mail-order-refunded-items = No longer part of the order:
mail-order-units-removed = Some items are no longer part of order { $order }. No money goes back for them.
mail-order-units-removed-subject = A change to your order { $order } at { $shop }
mail-order-nothing-recorded = We have recorded no payment for this order.
mail-order-total-changed-subject = A new total for order { $order } at { $shop }
mail-order-total-changed = The total of order { $order } has changed with its address. This replaces our earlier mail:
mail-order-reminder-subject = Reminder: order { $order } at { $shop } is waiting for your payment
mail-order-reminder = We have not recorded a payment for order { $order } yet, and are still holding this for you:
mail-order-late-transfer = Your transfer of { $amount } has arrived, but order { $order } was no longer waiting for it. We are paying it back.
mail-order-accepted-amount = We have accepted { $amount } as full payment.
mail-order-refund-failed-subject = The refund for your order { $order } at { $shop } is delayed
mail-order-refund-again = We will try again, or ask you for another way to pay it back.
order-all-waits = Everything is sent in one parcel, so it all waits for the pre-order.
mail-order-balance-subject = Order { $order } at { $shop } is not fully paid yet
mail-order-address-subject = We still need your address for order { $order } at { $shop }
mail-order-received-so-far = So far, we have received { $amount } for order { $order }.
mail-order-carried-over = For your earlier order, we have received { $amount } from you. Instead of paying it back, we are counting it towards your new order.
mail-order-still-missing = { $amount } is still missing.
mail-order-set-off = Returns and refunds have lowered what you owe for order { $order } by { $amount } in all.
mail-order-nothing-missing = Nothing is left to pay.
mail-order-rest-by = Please pay the rest by { $time }.
mail-order-correction-subject = A correction to order { $order } at { $shop }
mail-order-transfer-reversed = We had recorded a transfer for order { $order } by mistake, and have corrected that.
mail-order-nothing-owed = No repayment to you is outstanding.
mail-order-still-owed = The amount that we still have to pay back to you is { $amount }.
mail-order-surplus = We have received { $amount } more than order { $order } costs, and are paying that back.
