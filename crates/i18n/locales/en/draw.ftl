## The page of a sale

draw-badge = Sold by draw
draw-explained = Everyone who enters in time gets a random place in line, so being fast does not help.
draw-in = Entries close in { $countdown }
draw-at = Entries close { $time }
draw-entries-open-at = You can enter from { $time }.
draw-enter = Enter the draw
draw-enter-hint = Entering is free and does not bind you. If you win, you decide whether to order.
draw-join-back = Join the back of the line
draw-join-back-hint = Joining does not bind you. Those who are already in line come first. If one is left for you, you get a mail.
draw-entries-closed = The draw takes no more entries.
draw-own-place = Already entered? See your place
draw-no-entry = You have no place in this line
draw-no-entry-hint = If you entered with another account, log in with that one.
draw-to-sale = To the drop
draw-units-free = There is no need to wait
draw-units-free-hint = It is in stock, so you can reserve it now. Nothing has been ordered yet.
draw-check-postponed = The shop put this draw off after people had entered. Their entries and receipts stay valid. It was first set for:

access-code-label = Access code
access-code-hint = This drop is for people with a code.
access-code-refused = This code does not work
access-code-refused-hint = Check it for typing errors. It may also be for another drop, or used up.
access-code-missing = This drop needs an access code

## The waiting room

room-entered = You are in the draw
room-leave-page = You can leave this page. If you get one, we will mail you.
room-frozen = The list is closed
room-frozen-beacon = The draw is waiting for its random number from a public beacon. That usually takes a few seconds. If it is late, everybody waits.
room-frozen-local = The places are being drawn.
room-in-line = You are in line
room-place = Your place in the draw
room-place-of = of { $count }
room-late = You joined after the opening, so those in the draw come first.
room-passed = You asked for more than was available. You keep your place until there is enough.
room-entries = Entries
room-ahead = People ahead of you
room-at-most = At most { $count }
room-units = Left in stock
room-units-hidden = Not disclosed
room-held = Held, but not paid for yet
room-speed = The line moves
room-speed-paced = Up to { $count } a second
room-speed-unpaced = As items become available
room-speed-measured = About { $count } a minute
room-speed-still = Not at the moment
room-outlook-short = There are more people ahead of you than items left. You get one only if enough of them leave the line or do not pay.
room-outlook-close = There is none for you right now. What is not paid for in time goes to the next in line.
room-outlook-good = There are more items left than people ahead of you.
room-paused = The drop is paused. You keep your place.
room-turn = You got one!
room-pay = Go to checkout
room-served = You got one
room-left = You gave up your place
room-left-early = Until the opening you can enter again, with the same chance as before.
room-bought = You have bought from this drop
room-closed = The drop ended before there was one for you. You have not been charged.
room-ended = You were next, but no order could be made
room-ended-holding = You had another unpaid order in this drop.
room-ended-pending = You had too many unpaid orders.
room-ended-other = Please contact the shop. You have not been charged.
room-removed-title = You lost your place
room-removed = The shop removed your entry.
room-removed-reason = Its reason:
room-blocked = The shop had blocked your account when you were next, so you were passed over.
room-not-orderable = You were next, but the shop did not accept an order for your entry. You have not been charged.
room-leave-draw = Leave the draw
room-leave-line = Leave the line
room-leave-final = You cannot get this place back.
room-leave-confirm = Yes, give up my place
room-change = Change size or version
room-change-save = Change my entry
room-change-with-code = To choose another size or version, leave the draw and enter again with your code.
room-change-too-late = Your entry was not changed: the draw is about to begin, or the drop is paused.
room-change-refused = Your entry was not changed.
room-check = Check this draw
room-receipt = Download your proof of entry
room-account-entered = In the draw
room-account-ahead-at-most = At most { $count } ahead of you

## Checking a draw

check-intro = The shop fixes the list of entries first. Then one random number decides the order, which your browser recomputes. Who was served is the shop's own signed statement.
check-choose = Each size or version has its own draw. Choose one to check it:
check-needs-script = The checks need JavaScript. Without it, use the command below.
check-needs-crypto = This browser offers no cryptography here (WebCrypto needs HTTPS), so nothing was checked. Use the command below.
check-unreachable = The data of the draw could not be loaded. Reload the page to try again.
check-early = The draw has not happened yet. Come back after the opening to check the rest.
check-all-passed = The order and the signatures check out.
check-some-passed = No check failed, but some were not run.
check-some-failed = A check failed. Keep your receipt and the files below, and ask the shop to explain.
check-passed = Passed
check-failed = Failed
check-skipped = Not checked
check-running = Checking…
check-unsupported = Not possible in this browser
check-draw-heading = The draw
check-signature = The shop signed the list
check-signature-how = Its signature covers the number of entries and the list's fingerprint, so it cannot deny them later.
check-list = The published list is the one that was signed
check-list-how = All entries together give the same fingerprint. Adding, removing or moving one would change it.
check-list-run = Check all { $count } entries ({ $megabytes } MB)
check-commitment = The random number is the one that the shop committed to
check-commitment-how = It matches the fingerprint that was published with the drop.
check-round = The beacon's round came after the opening
check-round-how = Round { $round } is the first one at least 6 seconds after the opening.
check-randomness = The random number follows from the beacon's signature
check-randomness-how = It is the SHA-256 hash of that signature.
check-entry-heading = Your entry
check-own-entry = Entered this draw? Check your own entry
check-receipt-file = Or choose a saved receipt. It stays on your device.
check-receipt-invalid = This file is not a receipt for this draw.
check-leaf = Your receipt matches your entry
check-leaf-how = The entry's id and your secret number give the fingerprint on the receipt.
check-receipt = The shop signed your receipt
check-receipt-how = So it cannot deny that you entered.
check-included = Your entry is in the list
check-included-how = Its fingerprint is part of the fingerprint of the whole list.
check-place = Your place follows from the random number
check-place-how = Your browser repeats the shuffle for your entry.
check-place-found = It gives place { $place }.
check-limits-heading = What this page does not check
check-limit-beacon = That the beacon really made this signature: browsers cannot verify its kind (BLS). The command below does.
check-limit-compare = You can also compare the signature under “{ $section }” with { $link }.
check-limit-drand = round { $round } at drand
check-limit-other-chain = This shop's beacon is not drand's public quicknet. Ask the shop who runs it.
check-limit-witness = That the list was fixed before the beacon's round, unless your waiting room was open then and saved it.
check-limit-local = This draw trusts the shop. It made the random number itself, so it could pick the winner by adding entries.
check-limit-people = That every entry belongs to a different person, and none to the shop.
check-limit-script = Its own script, which comes from the shop. For an independent check, run this command:
check-data-heading = The numbers
check-data-root = Fingerprint of the list (Merkle root)
check-data-commitment = Commitment
check-data-beacon = Signature of the beacon
check-data-randomness = Random number
check-data-key = Public key of the shop
check-file-draw = The draw (JSON)
check-file-leaves = All entries (text)
check-file-outcome = The outcome (JSON)
check-no-outcome = No check failed, but there is no outcome to check: it kept changing, or did not load. Reload the page to try again.
check-outcome = The shop signed the outcome, and its numbers add up
check-outcome-how = So it cannot deny what it says about the items.
check-places = The outcome accounts for every place that was reached
check-places-how = The list of those places gives the fingerprint and the counts that were signed.
check-witness = The draw is the one that this browser saved
check-witness-before = Your waiting room saved the signed list before the beacon's round, by this device's clock. With an honest beacon, nobody could know the order then.
check-witness-after = Your waiting room saved the signed list, but not before the random number existed. That can only show later changes.
check-kept-draw = The draw as this browser saved it (JSON)
check-kept-receipt = Your receipt as this browser saved it (JSON)
check-limit-outcome = That the outcome is true. It is the shop's signed statement, so compare your place with what happened to you. “Left” includes what was done with a token that the shop issued for a buyer.

## The outcome of a draw

outcome-closed-before-draw = The shop closed this drop before its draw. Nobody was drawn, and nobody will be.
outcome-undisclosed = The shop does not disclose the outcome until the drop closes. Until then, nobody can see whether it intervened.
outcome-missing = This draw has no outcome: it was made before the shop published them. The order can be checked, but not who was served.
outcome-unit-count = { $count ->
    [one] 1 item
   *[other] { $number } items
}
outcome-units = { $count ->
    [0] { $units }: no place has been reached.
    [one] { $units }: { $served } went to the first place.
   *[other] { $units }: { $served } went to the first { $number } places.
}
outcome-holding = { $count ->
    [one] 1 person has yet to pay.
   *[other] { $number } people have yet to pay.
}
outcome-unpaid = { $count ->
    [one] 1 person did not pay.
   *[other] { $number } people did not pay.
}
outcome-left = { $count ->
    [one] 1 person left.
   *[other] { $number } people left.
}
outcome-over-limit = { $count ->
    [one] 1 person was over the limit.
   *[other] { $number } people were over the limit.
}
outcome-waiting = { $count ->
    [one] 1 person
   *[other] { $number } people
} could not be served yet and kept their place.
outcome-closed-elsewhere = Closed in the shop where buyers pay: { $number }.
outcome-removed = The shop removed { $number }.
outcome-added = { $count ->
    [one] 1 of the items was
   *[other] { $number } of the items were
} added after the opening.
outcome-withdrawn = The shop took out { $count ->
    [one] 1 item
   *[other] { $number } items
}.
outcome-to-others = { $count ->
    [one] 1 item
   *[other] { $number } items
} went to buyers outside the draw.
outcome-free = { $count ->
    [one] 1 item is
   *[other] { $number } items are
} unsold.
outcome-serving = The drop is still going on.
outcome-closed = The drop is closed.
outcome-called-off = The drop was called off.

intervention-heading = The shop intervened in this draw
intervention-mark = Intervention
intervention-none = The shop reports no intervention.
intervention-closed-elsewhere = { $count ->
    [one] 1 unpaid order was
   *[other] { $number } unpaid orders were
} closed in the shop where buyers pay. The seller or the buyer may have done that.
intervention-removed = It removed { $count ->
    [one] 1 entrant
   *[other] { $number } entrants
}, or took back their items.
intervention-passed = It withheld { $count ->
    [one] 1 item
   *[other] { $number } items
} from entrants who were waiting.
intervention-price = It changed the price: { $values }.
intervention-limit = It changed the limit per customer: { $values }.
intervention-time = It changed the time to pay: { $values }.
intervention-shipping = It changed the shipping rules.
intervention-earlier = It withheld items in { $count ->
    [one] an earlier draw
   *[other] { $number } earlier draws
} of this product:
intervention-earlier-link = draw { $number }

# The script puts the buyer's place where the # is.
word-fate-holding = Your place, number #, has an order that is not paid yet.
word-fate-paid = Your place, number #, was served and has paid.
word-fate-unpaid = Your place, number #, was served, but its order was not paid.
word-fate-left = The shop says that you gave up your place, number #.
word-fate-over_limit = Your place, number #, was passed over: you had reached the limit per customer.
word-fate-waiting = Your place, number #, was passed over: you wanted more than was free, or had another unpaid order.
word-fate-removed_or_closed = Your place, number #, has ended: its order was closed in the shop where buyers pay, or the seller removed it.
word-fate-removed_by_shop = The shop removed your place, number #, or took back its items.
word-fate-unreached = Your place, number #, has not been reached.
word-act-pause = It kept entrants waiting by a pause, or by withdrawing the product.
word-act-closing = It closed the drop while items could still come back, or set an earlier end.
word-act-units_withdrawn = Items that it took out of the draw: { $number }.
word-act-units_held_back = Items that it held back, and put in later: { $number }.
word-act-units_taken_back = Items that it took back from winners who had not asked for that: { $number }.
word-act-terms = It changed the price, the limit, the time to pay or the admission.
word-act-item = It changed the item or its terms.
word-act-shipping = It raised a shipping fee, or stopped shipping to a country.
word-act-settings = It changed a setting that buyers depend on.
word-act-order = It placed an order for somebody, or changed a winner’s.
word-act-account = It changed an entrant’s account.
room-won = You won!
room-reserved = Complete your order in time, and it is yours.
room-lost = Sold out: not this time
room-lost-hint = Everything went to people ahead of you, and you have not been charged.
