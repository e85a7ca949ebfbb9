### The detail of an invalid field in the API; see api/src/problem/field.rs.
### The id is detail-CODE, or detail-limit-CODE with $min and $max. Add -FIELD for one field.

## With limits

detail-limit-required = must not be empty
detail-limit-out_of_range = must be { $min } to { $max }
detail-limit-out_of_range-delta = must be { $min } to { $max } units, and not 0
detail-limit-out_of_range-quantity = must be { $min } to { $max }, in all lines of one product together
detail-limit-out_of_range-tax_basis_points = must be { $min } to { $max }; 1900 is 19 %
detail-limit-out_of_range-countries = must have { $min } to { $max } countries
detail-limit-out_of_range-lines = must have { $min } to { $max } lines
detail-limit-out_of_range-options = must have { $min } to { $max } options, such as Size
detail-limit-out_of_range-variants = must have { $min } to { $max } variants
detail-limit-too_long = must have at most { $max } characters
detail-limit-too_long-body = must have at most { $max } bytes when it is encrypted
detail-limit-too_long-address = is too long: the limit is { $max } characters, or bytes once it is encrypted
detail-limit-too_long-images = must have at most { $max } pictures
detail-limit-too_long-shipping = must have at most { $max } rules
detail-limit-too_long-wishlist = must have at most { $max } lines for one order
detail-limit-too_many-networks = must have at most { $max } networks
detail-limit-too_many-keys = a cluster has at most { $max } keys: wait until old ones are retired
detail-limit-too_many-versions = a master key has at most { $max } versions
detail-limit-too_many_variants = has { $max } variants, the most that a product may have

## Without limits

detail-required = is required
detail-required-body = send at least one field
detail-required-address = is required: the order has to be shipped
detail-invalid = is not valid here
detail-invalid-currency = must be the currency that the product or the sale has
detail-invalid-owner_id = must name an active user: log in as an admin, or pass their ID
detail-invalid-provider_ref = must be the provider's own id of the payment
detail-hidden_characters = must have visible characters, and none that are control characters or turn its direction
detail-too_long = is too long
detail-too_many = has too many items
detail-too_many-body = a shop has at most 32 webhooks and 1000 API keys
detail-out_of_range = is out of range
detail-out_of_range-pay_by = the new deadline must be later than the present one, and at most 14 days from now (only 1 day in a shop whose last upgrade is not finalized)
detail-out_of_range-add_seconds = { detail-out_of_range-pay_by }
detail-out_of_range-closes_at = must be later than opens_at, and in the future
detail-out_of_range-day = must not be later than today, in UTC
detail-out_of_range-after = must name an event that has happened
detail-out_of_range-amount = must be above 0
detail-out_of_range-to = must be the next feature level
detail-needs_allow_past = the sale would be over, or its opening is more than a day past or five years ahead: send "allow_past": true if that is meant
detail-needed_by_draw = a sale with a draw has a waitlist
detail-after_opening = must be earlier than opens_at
detail-not_in_order = must name one line of this order, by its sale_id if it has one
detail-inherited = a variant has that of its parent: change it there
detail-unknown_terms = must be the terms_version of GET /v1/shop, or an earlier one
detail-needs_parent = only a variant has options
detail-is_variant = is a variant itself: name its parent
detail-has_stock = has had units or a sale of its own: create the parent with a stock of 0
detail-not_a_variant = must be a variant of the sale's product
detail-duplicate = is there already
detail-not_found = names no uploaded picture
detail-other_currency = must be the shop's currency, and the same in all rules
detail-no_units = this refund moves no units: send lines, or leave restock out
detail-too_precise = Stripe refunds this currency in steps of 10: send an amount that ends in 0
detail-expired = the events after it are no longer kept
detail-unchanged = is the same as before
detail-blocked = names a user who is blocked or erased
detail-not_a_customer = names a member of staff: it must be a customer
detail-account_required = only a user with an account can be staff
detail-more_than_ordered = is more than the order has left of that item
detail-not_allowed = has a permission that the key's owner lacks
detail-not_another_variant = must be another variant of the same product, and not one in another sale
detail-not_available = does not take this amount or this currency
detail-not_in_sale = must be in the same sale while the order is unpaid
detail-not_its_variants = must name each variant of the product once
detail-not_of_this_sale = is not an access code of this sale; check it for typos
detail-not_returnable = names more units than can be returned
detail-not_smaller = must name a picture whose file is larger than this one
detail-already_published = cannot be set once the sale is published; pause it instead
detail-only_lower = can only be lowered; for more, leave the line and join it again
detail-other_price = has another price; refund the units and place a new order
detail-password_required = staff need a password; have the user set one first
detail-postponed_too_often = cannot be moved more than 100 times; close the sale and create a new one
detail-too_many_lines = would give the order more than 20 lines; refund the units and place a new order
detail-refused-character = must not have control characters: { $line ->
    [0] it
   *[other] line { $line }
} has { $character }
detail-in_the_future = must not be in the future
detail-too_long_ago = must be within the last 366 days
detail-already_recorded = is already used by a payment of this order; give each transfer its own reference
detail-more_than_announced = names more units than the return announced
detail-only_with_accept = must be sent only with accept
detail-would_end_places = would end the places of people who wait for a product in another currency than the shipping fees; close its sale first
detail-handed_over = was already handed over
detail-bought_separately = the order already has this variant from outside the sale
detail-sale_keeps_price = a sale would keep its old price; say what the new price applies to: sales, all, or only the product
detail-variants_keep_prices = every variant has its own price; say what the new price applies to: variants, all, or only the product
detail-sale_time_passed = a sale of the product would close at once, or hold its draw without entries; change its times first
detail-draw_without_entries = must be in the future, or nobody could enter the draw
detail-sold_outside_sales = the product also sells outside sales; send true to stop that, or false to keep it
detail-other_tax = has another tax than the order was paid with; ask the shop to change it
detail-no_such_transfer = must be the number of one of the order's transfers
detail-before_the_order = must not be earlier than the order
detail-never_restored = works only in a shop that was restored or recovered; leave it out to place an ordinary order
detail-not_lost = belongs to an order that the shop has, so that order is not lost or was entered already; if you entered it wrongly, reverse its transfers and cancel it before it ships or expires, and then enter it again
detail-never_issued = is not a number that this shop can have issued; check it for typing errors
