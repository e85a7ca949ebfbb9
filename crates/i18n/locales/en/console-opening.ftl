### The console: how a sale admits buyers, its line, and its access codes.

console-admission-title = Who gets a turn
console-admission-draw-needs-time = A draw needs an opening in the future, so that buyers can enter before it.
console-admission-entries-late = Choose a time before the opening.
console-admission-entries-need-draw = Only a draw takes entries. Choose a draw, or leave this empty.
console-admission-waitlist-needed = A sale with a draw always has a waitlist.

console-pace-proposal = Proposed: { $pace }. { $provider } allows { $rate } requests a second ({ $setting }), and a payment uses { $calls } of them. The shop stays 3% below that limit.
console-pace-no-limit = No payment provider has a rate limit here (payments.*.rate), so there is no value to propose.

console-edit-access-note = From now on, orders and entries need a code. Make the codes on the page of the sale.
console-edit-limit-by-note = This counts for later orders and entries. Existing ones stay.

console-line-draw-title = The draw and the line
console-line-check = Public check page
console-line-of-variant = Draw of { $variant }
console-line-show-draw = Show its draw
console-line-unavailable = The line cannot be read right now.
console-line-awaits-beacon = The list is fixed. Nothing is sold until drand has published round { $round } and a relay has delivered it.

console-codes-create = Make access codes
console-codes-note = Up to 10,000 at a time. They are shown once, and you can then download them as a CSV file.
console-codes-title = New access codes
console-codes-summary = Codes: { $count }. Uses of each: { $uses }.
console-codes-once = Download or copy them now. They will not be shown again.
console-codes-download = Download as CSV

## Labels of fields, their values and their hints

word-opening-mode = How it opens
word-opening-mode-first_come = First come, first served
word-opening-mode-beacon = Draw
word-opening-mode-local = Draw without internet access
word-hint-opening-mode = A draw shuffles all who enter before the opening, and buyers can check that it was fair. Without internet access they cannot, and are told so.
word-opening-entries_open_at = Entries open at
word-hint-opening-entries_open_at = Only for a draw. Empty: at once.
word-admit_per_second = Turns per second
word-hint-admit_per_second = How fast the line is served, at most.
word-limit_by = What counts as one person
word-limit_by-default = As in the settings
word-limit_by-account = Account
word-limit_by-mailbox = Account and mailbox
word-limit_by-claim = Account and token claim
word-limit_by-mailbox-claim = Account, mailbox and claim
word-hint-limit_by = For the limit per customer, and the one entry in a draw. ann@gmail.com and a.nn+2@gmail.com are one mailbox. A claim comes from your own login tokens.
word-access = Who may buy
word-access-open = Anybody
word-access-code = Buyers with an access code
word-hint-access = You make the codes on the page of the sale.
word-count = Number of codes
word-uses = Uses of each code

## The line

word-line-draw = Draw
word-line-entries = Entries
word-line-cursor = Places reached
word-line-collecting = Taking entries
word-line-frozen = List fixed
word-line-drawn = Drawn
word-line-beacon = Draw, with drand
word-line-local = Draw, with local randomness

console-line-outcome = The outcome, as buyers see it:
console-line-local = This draw uses local randomness. Buyers are told that you could pick the winner by adding entries. A draw with drand avoids that.

console-entries-title = People in line
console-entries-search = Customer id or e-mail address
console-entries-export = Download as CSV
console-entries-remove = Remove
console-entries-remove-note = The entry ends for good, and its owner is mailed your reason (up to 200 characters).

word-entry-place = Place in the draw
word-entry-by_customer = Left
word-entry-bought = Bought directly
word-entry-sale_closed = Sale closed
word-entry-user_blocked = Blocked at their turn
word-entry-already_holding = Had another unpaid order
word-entry-too_many_pending_orders = Too many unpaid orders
word-entry-limit_reached = Over the limit
word-entry-not_orderable = Could not be ordered
word-entry-removed_by_shop = Removed by the shop

## The warning before an intervention

console-intervention-title = Buyers will see this
console-intervention-intro = Nothing has changed yet. If you go ahead, the draw's public page will say this, at once or when a buyer's turn comes:
console-intervention-hint = There can be good reasons, such as removing bots. The page names nobody, but what it says cannot be taken back.
console-intervention-go-ahead = Go ahead
console-intervention-back = Leave it as it is
word-intervention-removed_by_shop = It removed entrants, or took back their units.
word-intervention-past_entrants = It withheld units from entrants who were waiting.
word-intervention-changes = It changed the price, the limit, the time to pay or the shipping rules.
word-intervention-earlier_draws = It withheld units in an earlier draw of this product.
word-intervention-acts = It did something that could cost an entrant their unit.
