### From a reservation to a binding order, and the end of a draw for those who did not win.

order-status-reserved = Waiting for payment
order-status-reservation-expired = Reservation expired
order-not-binding-yet = You have not ordered yet.
order-to-payment = Continue to payment
order-use-address = Use this address
order-cancel-reservation = Cancel reservation
confirm-release-title = Cancel reservation { $id }?
confirm-release-yes = Yes, cancel the reservation
confirm-keep-reservation = No, keep the reservation
progress-order = Order

# The binding button of an order that costs nothing.
checkout-order-free = Place the order
# For an order that already binds its buyer.
checkout-pay-now = Pay now
checkout-pay-now-sandbox = Pay now (test, no money moves)
checkout-to-transfer = Pay by bank transfer
checkout-commit-again = The total has changed with your address. Please check it, and order again.
checkout-transfer-follows = You pay by bank transfer, and get the bank details once you have ordered.
elsewhere-final-total = Total with tax: { $total }

# $time is the shop's own text, or one of the messages below.
delivery-time = Delivery time: { $time }
delivery-available-from = available from { $date }
delivery-no-parcel = none, as nothing is shipped
delivery-once-ordered = ships once you have ordered
delivery-once-paid = ships once your payment has arrived
delivery-ships-from = ships from { $date }
delivery-ships-from-then = ships from { $date }, then { $time }

wishlist-quantity-saved = Please check the new total
wishlist-quantity-saved-hint = We have updated the quantities in your cart. Nothing is reserved yet.

room-not-drawn = You were not drawn
room-not-drawn-hint = Everything is reserved for people who drew a better place. You have not been charged.
room-comes-back = You keep your place in case one comes back. This page shows if it is your turn.
room-comes-back-mail = You keep your place. If one comes back and it is your turn, we will mail you.
room-account-not-drawn = Not drawn, but you keep your place

mail-order-reserved-subject = Reserved for you at { $shop }: { $order }
mail-order-reservation-expired-subject = Your reservation { $order } at { $shop } has expired
mail-order-reserved = We are holding this for you as { $order }:
mail-order-complete-by = This is only a reservation. To order, please complete it by { $time }. After that, it expires.
mail-order-link-complete = Complete your order
mail-order-reservation-expired = Reservation { $order } was not completed in time, so we no longer hold its items for you.
# The names of attached files.
mail-file-terms = terms-and-conditions.txt
mail-file-returns = returns-policy.txt

word-delivery_time = Delivery time
word-hint-delivery_time = Shown above the button that orders, for example “2 to 4 working days”.
word-pickup_instructions = Pick-up
word-hint-pickup_instructions = Where and when buyers get the items that are not shipped. If you change those of a drop, its open orders get a mail.
order-pickup = Where to pick it up:
checkout-copy = Copy
checkout-copy-this = Copy: { $what }
checkout-copied = Copied
checkout-or-pay-online = If you have not sent the transfer yet, you can pay online instead.
address-doubt-title = Please check your address.
address-doubt-house-number = Is the house number missing?
address-doubt-postcode = Is this right? Postcodes look different in this country: { $country }.
address-doubt-keep = If the address is right as it is, press the button again to keep it.
waitlist-joined = You are on the waitlist
waitlist-joined-next = When it is your turn, we reserve the item for you and send you a mail. You can close this page.
gallery-enlarge = { $name } (enlarge)
gallery-close = Close
slip-sender = Sender
slip-item = Item
slip-sku = SKU
order-next-address = Enter your address
order-next-name = Enter your name
order-next-order = Check and order
order-next-order-by-transfer = Order by bank transfer
order-next-transfer = Transfer { $amount }
order-next-pay = Pay for your order
order-next-pay-amount = Pay { $amount }
order-name-for-pick-up = Your name, for the pick-up
order-total-with-shipping = Total: { $total }, with { $fee } for shipping
terms-pick-up = Pick-up, not shipped
auth-other-ways = Other ways to log in
