### Why a form was refused, in the words of the person who sent it.

## What is wrong with a field. Each is a whole sentence, shown beside it.

field-required = Fill this in.
field-choose-one = Choose at least one.
field-invalid = This is not accepted here. Check it for typing errors.
field-invisible = Remove line breaks and invisible characters, or type it again.
field-invisible-at = Line { $line } has the character { $character }.
field-too-long = Use at most { $max } characters.
field-too-long-whole = This is too long. Please shorten it.
field-too-short = Use at least { $min } characters.
field-too-many = At most { $max } are allowed.
field-too-common = This password is too easy to guess. Choose another one.
field-number = Enter a whole number, such as 3 or 1000.
field-number-range = Enter a whole number from { $min } to { $max }.
field-number-least = Enter a whole number, { $min } or more.
field-number-signed = Enter a whole number other than 0, from -{ $max } to { $max }.
field-out-of-range = This is too large or too small.
field-amount-range = Enter an amount from 0 to { $max }, counted in the currency’s smallest unit.
field-flag = Choose yes or no.
field-date = Enter a date with the year first, such as 2027-03-01.
field-email = Enter an e-mail address such as ann@example.com.
field-email-too-long = An e-mail address has at most 254 characters, and 64 before the @.
field-email-unchanged = Your account has this address already.
field-phone = Enter one phone number of up to 15 digits with its area code, such as 010-1234-5678 or +33 6 12 34 56 78.
field-country = Choose a country from the list.
field-required-in-country = An address in { $country } needs this.
field-choice = Choose one from the list.
field-url = Enter a full web address, such as https://shop.example/cup.jpg, without spaces.
field-shop-url = Enter a web address such as https://shop.example, without “?” or “#”.
field-webhook-url = Enter a public address that begins with https://, without a password or “#”. A private address must be allowed in cluster.toml.
field-colour = Enter a colour such as #d9412b.
field-networks = Enter IP addresses or networks, such as 203.0.113.0/24.
field-events = Enter types of events, such as order.paid, or nothing for all.
field-sale-id = Paste the ID from the page of the sale.
field-picture = This picture is no longer there. Upload it again.
field-tracking-shortened = A spreadsheet has shortened this number. Format its column as text, or copy it from the carrier.
field-tracking = Enter the number that the carrier gave you. It has at least one digit.
field-closing = The closing must be after the opening.
field-sale-times = The sale would be over, or would open more than a day ago or more than five years from now.
field-options-count = Enter from { $min } to { $max } options.
field-duplicate = This is there already.
field-inherited = A variant takes this from its product. Change it there.
field-is-variant = A variant cannot have variants. Add it to the product.
field-has-stock = This product has had units or a sale of its own. Variants need a product that is created with a stock of 0.
field-other-currency = Use the shop’s currency, and the same one in every row.
field-no-units = This refund gives back no units. Enter units, or leave this at its default.
field-too-precise = The provider refunds this currency in steps of 10. Enter an amount that ends in 0.
field-only-later = Buyers have entered the draw, so choose a later time.
field-postponed-too-often = This draw has been put off too often.
field-only-lower = The quantity can only be lowered.
field-more-than-ordered = The order does not have that many units.
field-other-variant = Choose another variant of this product.
field-other-price = This variant has another price. Refund the units, and have the buyer order again.
field-not-in-sale = While the order is unpaid, choose a variant of the same sale.
field-handed-over = This item was already handed over.
field-bought-separately = The order already has this variant from outside the sale. Refund the unit instead.
field-sale-keeps-price = A sale of this product would keep its old price. Choose what the new price applies to.
field-variants-keep-prices = Every variant has its own price, so no buyer would pay this one. Choose what the new price applies to.
field-sale-time-passed = A sale of this product would close at once, or hold its draw without entries. Change its times first.
field-sold-outside-sales = The product also sells outside sales. Choose whether that should stop.
field-other-tax = This country has another tax than you paid. Please ask the shop to change the address.
field-too-many-lines = The order cannot have more different items.
field-not-of-this-sale = This is not an access code of this sale.
field-account-required = A test goes to the address of your account, and you are logged in without one.
field-reload = The page is out of date. Load it again.
field-provider = This way to pay is not available. Choose another one.

## Refusals whose text in the API names its fields, headers or commands.

refusal-failed-title = That did not work
refusal-busy-title = Please try again
refusal-changed-title = Changed in the meantime
refusal-changed-kept = It was changed while you were editing. The form has your changes, and the newest values in its other fields. Check it, and send it again.
refusal-sent-before = This form was already sent with other values. Load the page again to see what was saved.
refusal-form-too-large = This form is too long: it may have at most { $kib } KiB. Go back and shorten it.
refusal-wrong-code = That code did not work. Check it and try again. After five wrong tries, or ten minutes after its mail, you need a new one.
refusal-wrong-password = The password is wrong.
refusal-wait-seconds = Try again in { $count ->
        [one] 1 second
       *[other] { $count } seconds
    }.
refusal-wait-minutes = Try again in { $count } minutes.
refusal-internal = Something went wrong on our side. Try again, and contact the shop if it goes on.
refusal-price-changed = The total has changed. Go back, check it, and try again.
refusal-payment-declined = The payment was declined. While the order is unpaid, you can try again.
refusal-payment-in-progress = A payment is under way. Wait until the order shows its result.
refusal-payment-method-missing = Choose a way to pay first.
refusal-too-many-pending = You can have { $count } unpaid orders at a time. Pay or cancel one first.
refusal-waitlist-full = The limit of { $count } places is reached, in this line or for you in all lines.
refusal-not-enough-units = Not enough units are available: { $count }.
refusal-nothing-to-resolve = This payment has no open question of this kind.
refusal-refund-limit = Your role may give back at most { $limit } of one order, counted in the currency’s smallest unit. Ask an admin.
refusal-refund-exceeds = That is more money, or more units, than is left of this order.
refusal-under-review = Close the review of its payment before you ship this order, or cancel it.
refusal-already-reinstated = Another order has taken the place of this one.
refusal-second-factor-missing = This shop requires a second factor of all staff. Set yours up in the console.
field-not-plain-text = This is the source of a file, such as RTF or HTML. Paste the text itself.
field-in-the-future = Enter a time that has passed.
field-too-long-ago = Enter a time within the last year.
field-already-recorded = Money with this reference is already recorded for the order.
field-more-than-announced = That is more than the buyer has announced.
refusal-amount-differs = That is not the order’s total. To mark an order paid all the same, accept the difference. Reinstating one with a transfer needs the whole total.
field-would-end-places = People are waiting for a product whose price is in another currency than the shipping fees. Close its sale first.
