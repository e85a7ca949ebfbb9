drop-colour-pictures = Pictures per colour
drop-colour-twice = This colour is already in the grid.
drop-colour-without-units = Enter units for this colour, or remove it.
drop-existing-product = Use a product that you already have
drop-grid-hint = Put sizes down the side, colours along the top, and units in the cells. You can leave out either sizes or colours. An empty cell is a combination that does not exist. All units go into the sale.
drop-option-colour = Colour
drop-option-size = Size
drop-options-alike = Give the rows and the columns different names.
drop-pictures-of = Pictures: { $colour }
drop-preview = Preview
drop-preview-back = Back to the console
drop-preview-notice = This is the preview of a draft. Only staff can see it, and nobody can order.
drop-preview-publish = Publish
drop-no-stock = This product has no available units. A sale takes its units from the stock.
drop-add-stock = Add stock first
drop-publish = Publish the drop
drop-save-draft = Save as a draft
drop-too-many-variants = A product can have at most { $count } variants. Leave some cells empty.
drop-units = Sizes, colours and units
drop-up-to = up to { $left }
drop-use-product = Continue
word-colour = Colour
word-colour_option = What the columns are called
# By the code of a warning about a sale. The API sends the English text.

word-sale-warning-other_sale = Another sale of this product has units left, which anybody can buy beside this one. Close it if it should be over.
word-sale-warning-variant_without_units = A size or colour of this sale has no units. Buyers cannot choose it until you restock it.
word-sale-warning-no_units = The sale has no units, so nobody can buy. Restock it.
word-sale-warning-ships_from_past = The first day of shipping is in the past, so its orders can ship at once. Check the year.
# The next drop.

drop-copied = The terms and prices are those of the last drop, “{ $title }”. Its dates and access codes are not copied.
drop-in-stock = { $left } in stock
drop-new-units = Enter how many units this drop has. Those in stock are used first, and the rest are added as new units.
drop-units-elsewhere = This sale still holds units ({ $count }). To sell the same ones in the new drop, close it first.
drop-product-ships-from = Without a date of its own, this drop ships when its stock does, from { $date }.
drop-sale-draft = This sale is a draft. Buyers do not see it, and its product stays as it is.
drop-units-to-take = Until you publish it, units from the product’s stock ({ $count }) stay on sale there. The sale then takes those that are left.
drop-sell-only-in-sales = Sell the product only in sales
console-call-off-units-kept = The units that are not shipped go back to the product’s stock. Nobody can buy them until you put them into another sale.
console-sale-closed-note = The sale is closed. Only the shipping day and the pick-up instructions for its orders can still change.
console-notice-reminders = Those who have booked a reminder ({ $number }) are mailed the change, unless they have had three such mails.
console-import-unread-values = This column is not read. Its values: { $values }
word-pay_unit-days = Days
word-to_hand_over = Orders to hand over
console-call-off-units-of-draft = The new units of this draft are removed, and the others go back to the product’s stock.
successor-size = In the next drop
successor-size-link = Get { $size } in the next drop
word-from_other_sale = Take units from another drop
word-hint-from_other_sale = Only if the order’s own drop has none. The order keeps its drop and its price.
console-try-other-sale = The order’s own drop has no free units for this. If another drop of the product has some, choose “Take units from another drop”.
console-no-other-sale = No drop of the product can spare these units. It must be published and open, have no draw and nobody waiting, and ship no later than this order.
console-statement-reinstate-from-other-sale = Reinstate and pay { $order }, with units from another drop if needed
drop-discard = Discard the draft
drop-discard-note = Buyers have never seen it.
drop-has-draft = This product already has a draft. Publish or discard that first:
drop-still-waiting = { $count ->
    [one] One person still waits in the line of this sale. Restocking it would serve them; a new drop does not.
   *[other] { $count } people still wait in the line of this sale. Restocking it would serve them; a new drop does not.
}
drop-requests = { $count ->
    [one] One buyer has asked to hear of the next drop, and gets a mail unless it needs an access code.
   *[other] { $count } buyers have asked to hear of the next drop, and get a mail unless it needs an access code.
}
drop-own-prices = Other prices for single sizes
drop-own-prices-hint = Leave a cell empty for the usual price.
drop-last-is-pre-order = The last drop is a pre-order that ships from { $date }. Without a date of its own, this one ships at once.
next-drop-mail-other-sizes = It does not have the size or version that you had chosen.
