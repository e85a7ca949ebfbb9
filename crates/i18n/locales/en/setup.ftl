# The page for the first admin, and the checklist for going live.

word-checklist = Checklist

setup-title = Welcome to your shop
setup-intro = Create the first admin. You will log in with this e-mail address and password.
setup-name = Name
setup-email = E-mail
setup-phone = Phone
setup-password = Password (at least 8 characters)
setup-create = Create the admin
setup-used-title = This shop has an admin
setup-used = The link works only once. Log in with the account that was created.
setup-invalid-title = This link does not work
setup-invalid = It is incomplete, or more than an hour old. Restart a node: it prints a new link as long as the shop has no admin.
setup-open-console = Open the console

checklist-title = Before you sell
checklist-progress = { $done } of { $all } done.
checklist-complete = Everything on this list is set. Buy something yourself before the first drop.
checklist-done = Done
checklist-to-do = To do
checklist-payments = Payments
checklist-mail = Mail
checklist-backups = Backups
checklist-shop = Web address and time zone
checklist-seller = Seller
checklist-legal-pages = Legal pages
checklist-timers = Timers
checklist-second-factor = Second factor for admins

checklist-no-provider = Buyers cannot pay with real money. Set up Stripe or Toss Payments, or write in the shop’s profile how to pay by transfer.
checklist-no-client-key = A provider has no key for the browser, so its payment form cannot open.
checklist-no-relay = No mail leaves this server, so real buyers cannot sign up.
checklist-no-sender = Mail has no sender address of your own.
checklist-no-mail-cap = One message to buyers can use up the relay’s quota, and then no sign-in code leaves. Set a cap below the quota with “firstcome connection set smtp --notices-per-day COUNT”, or with mail.notices_per_day.
checklist-mail-held = The relay does not take the shop’s mail. A test mail shows why.
checklist-no-backups = No backups are scheduled.
checklist-no-bucket = Backups stay on the shop’s own hosts, and would be lost with them. Connect a bucket.
checklist-master-key = Master key
checklist-no-key-copy = Without the master key, no backup can be restored. Save a copy away from the hosts, and check it with “firstcome keys check”.
checklist-no-url = The shop has no web address, so mails cannot link to an order.
checklist-no-time-zone = The shop has no time zone, so times are typed and shown in UTC.
checklist-no-legal-name = The legal name is missing.
checklist-no-address = The postal address is missing.
checklist-no-email = The e-mail address is missing.
checklist-no-phone = The phone number is missing.
checklist-no-registration = The register or tax number is missing.
checklist-no-terms = The terms are missing.
checklist-no-privacy = The privacy notice is missing.
checklist-no-returns = The returns policy is missing.
checklist-no-dns = Set up SPF, DKIM and DMARC for the sender’s domain, and check that a test mail passes all three. Without them, Gmail and Outlook reject your mail. Then run “firstcome connection set smtp --dns-checked”, or set mail.dns_checked.
checklist-delivers-early = An order counts as delivered after less than 7 days, perhaps while it is on its way.
checklist-short-returns = Buyers have less than 14 days to return an order.
checklist-password-only = An admin can log in with a password alone.

checklist-see-connections = See the connections
checklist-edit-shop = Edit the shop’s profile
checklist-edit-settings = Edit the settings
checklist-add-second-factor = Set up a second factor
checklist-test-to = Send a test mail to
checklist-test-send = Send test mail
checklist-test-accepted = The relay accepted the mail. Check that it arrives, and not as spam.
checklist-test-file = The mail was only written to a file on node { $node }.
checklist-test-no-relay = The mail was not sent: no relay is set.
checklist-test-failed = The mail was not accepted.
