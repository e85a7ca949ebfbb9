## Reminders of an opening, on pages

reminder-book = Remind me
reminder-book-draw = Remind me before entries close
reminder-log-in = Log in and get ready
reminder-intent = As soon as you are logged in, we set a reminder for:
reminder-yours = Your reminder
reminder-booked = Your reminder is set
reminder-scheduled = We will mail you about an hour before the sale opens. Nothing is reserved for you.
reminder-scheduled-draw = We will mail you about an hour before entries close, unless you have entered by then. A reminder is not an entry.
reminder-sent = We have already sent you the mail. If the sale is postponed, we will remind you again shortly before the new time.
reminder-no-mail = You will not get a mail
reminder-too-late = There is less than an hour to go, so we will only write if the sale is postponed.
reminder-limit-reached = We have already reminded you of this sale three times.
reminder-no-mailbox = We have no e-mail address for you. Add the date to your calendar instead.
reminder-entered = You have already entered the draw, so you need no reminder.
reminder-none = You have no reminder
reminder-none-hint = We will not remind you of this sale.
reminder-stays-logged-in = You stay logged in on this browser until then.
reminder-login-ends = Your login ends earlier, on { $time }. Please log in again in good time.
reminder-to-sale = Go to the sale
reminder-cancel = Cancel the reminder

## The mail

reminder-mail-subject = { $name } opens soon
reminder-mail = { $name } opens on { $time }. Open the page a few minutes early, and check that you are logged in. Nothing is reserved for you.
reminder-mail-draw-subject = Entries for { $name } close soon
reminder-mail-draw = Entries for { $name } close on { $time }. You have not entered yet. Entering is free and not binding. If you win, you decide whether to order.
reminder-mail-open-subject = { $name } has opened
reminder-mail-open = { $name } is open now. Nothing is reserved for you.
reminder-mail-new-time = The time has changed since our last mail.
reminder-mail-paused = The sale is paused at the moment, so there may be a delay.
reminder-mail-code = You will need your access code.
reminder-mail-item = Your reminder is for:
reminder-plan-subject = The plan for { $name } has changed
reminder-plan-opening = The opening has changed.
reminder-plan-price = The price has changed.
reminder-plan-opens = { $name } opens on { $time }. Your reminder stays set.
reminder-plan-withdrawn = { $name } is not on offer at present. Your reminder stays set in case that changes.
reminder-mail-why = You are getting this mail because you asked { $shop } for a reminder.

## A draw on cards and in the calendar

calendar-draw-summary = Entries close for { $title } at { $shop }
calendar-draw-description = Enter the draw before this time. Entering early or late makes no difference to your chances.

## For staff

console-reminders-missed = { $count } reminders were not mailed in time, because mail.notices_per_day was used up, the relay was too slow, or the shop was down.
word-reminders = Reminders
word-reminder = Reminder
next-drop-ask = Tell me of the next drop
next-drop-intent = As soon as you are logged in, we note that you want to hear of the next drop of:
next-drop-asked = We will tell you of the next drop
next-drop-asked-hint = If there is one, you get a mail shortly before it opens, or when it does. This is good for one drop, and reserves nothing.
next-drop-to-shop = Back to the shop
next-drop-cancel = Do not tell me
next-drop-mail-why = You asked { $shop } to tell you of the next drop. That request is now used up.
next-drop-mail-draw-subject = The draw for { $name } is open for entries
