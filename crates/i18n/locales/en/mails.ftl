### Mails about accounts. crates/services/src/mail/render.rs puts each one together from these messages.
### An empty line starts a new paragraph. $shop is the name of the shop.

mail-greeting = Hello,

# Labels of buttons. Without the shop's URL, they are left out.
mail-link-home = Visit { $shop }
mail-link-login = Log in
mail-link-forgot-password = Reset your password

# The footer. $contact is the seller's e-mail address and phone number.
mail-contact = Contact: { $contact }
mail-legal-terms = Terms
mail-legal-privacy = Privacy notice
mail-legal-returns = Returns policy

mail-test-subject = Test mail from { $shop }
mail-test-body =
    This is a test mail from { $shop }. It reached you, so the shop can send mail.

    If it was in your spam folder, check the SPF and DKIM records of the sender's domain.

mail-sign-up-code-subject = Your code for { $shop }: { $code }
mail-sign-up-code-intro = Use this code to sign up at { $shop }:
# Follows the code.
mail-sign-up-code-outro =
    It is valid for 10 minutes. Please keep it to yourself: nobody from { $shop } will ever ask you for it.

    If you did not want to sign up, you can ignore this mail. Nothing happens without the code.

mail-sign-in-code-subject = Your sign-in code for { $shop }: { $code }
mail-sign-in-code-intro = Use this code to sign in at { $shop }:
# Follows the code.
mail-sign-in-code-outro =
    It is valid for 10 minutes. Please keep it to yourself: nobody from { $shop } will ever ask you for it.

    If you did not ask for it, you can ignore this mail. Nothing happens without the code.

mail-connection-subject = The connection { $name } of { $shop } was changed
mail-connection-body = Somebody who holds the master key of { $shop } has changed or removed its connection { $name }. Connections decide where payments and mail go.
mail-joined-subject = A host has joined { $shop }
mail-joined-body = A new host has used an invitation, and has received the master key of { $shop }. Its node is called { $name }.
mail-names-subject = The names of { $shop } were changed
mail-names-added = The name { $name } was added to { $shop }. Its pages lead to the shop’s address.
mail-names-used = The address of { $shop } is now { $name }. Links in mails lead there, and everyone has to sign in again.
mail-names-removed = The name { $name } was removed from { $shop }. Links that use it no longer work.
mail-key-outro = If nobody on your team did this, check the audit log now, and replace the master key.
mail-instructions-subject = The payment instructions of { $shop } were changed
mail-instructions-body = The instructions for paying { $shop } by transfer were changed. If nobody on your team did this, check them and the audit log now.

mail-use-password-subject = Sign in at { $shop } with your password
mail-use-password-body = Someone, probably you, asked for a sign-in code at { $shop }. Your account needs more protection than a code gives, so please sign in with your password.
mail-authorization-lost-subject = { $shop } has canceled your payment
mail-authorization-lost-body = Because of a technical failure, { $shop } has lost a recent order of yours, and cannot fulfil it. We are sorry. You have not been charged. The { $amount } that were reserved on your card have been released, which may take some days to appear.
mail-order-lost-time = You placed that order on { $time }. This message does not concern your other orders.
mail-order-lost-subject = { $shop } has refunded your payment
mail-order-lost-body = Because of a technical failure, { $shop } has lost a recent order of yours, and cannot fulfil it. We are sorry. Your payment of { $amount } has been refunded to the card or account that you paid with, where it may take some days to appear.

mail-already-registered-subject = You already have an account at { $shop }
mail-already-registered-body =
    Someone, probably you, tried to sign up at { $shop } with this e-mail address, or to move another account to it. It already has an account, so nothing was changed.

    If it was you, just log in. If you have forgotten your password, you can reset it there.

    If it was not you, there is nothing to do: nobody got into your account.

mail-password-reset-subject = Reset your password at { $shop }
mail-password-reset-intro = Someone, probably you, asked to reset the password of your account at { $shop }. Use this to choose a new one:
# Follows the link, or the bare token.
mail-password-reset-outro =
    It works once, within 10 minutes. Please do not pass it on.

    If you did not ask for it, you can ignore this mail: your password stays as it is.

mail-password-changed-subject = Your password at { $shop } was changed
mail-password-changed-body =
    The password of your account at { $shop } was just changed, and your other devices were logged out.

    If it was you, there is nothing to do.

    If it was not you, reset your password at once, and tell { $shop }.
mail-password-changed-keys = These API keys act with your permissions, and keep working. Have any that you do not know revoked:

mail-api-key-subject = An API key was made for your account at { $shop }
mail-api-key-intro = This API key was just made for your account at { $shop }. It acts with your permissions:
mail-api-key-outro = If you did not expect it, reset your password with the link on the login page, and do not keep this key.

mail-email-change-code-subject = Confirm your new e-mail address at { $shop }: { $code }
mail-email-change-code-intro = Use this code to make this the e-mail address of your account at { $shop }:
# Follows the code.
mail-email-change-code-outro =
    It is valid for 10 minutes. Please keep it to yourself: nobody from { $shop } will ever ask you for it.

    If you did not ask for it, you can ignore this mail. Nothing happens without the code.

mail-email-changed-subject = Your e-mail address at { $shop } was changed
mail-email-changed-body =
    Your account at { $shop } now has another e-mail address. Mails about your orders go there, and you can no longer log in with this one.

    If it was you, there is nothing to do.

    If it was not you, someone knows your password. Please tell { $shop } at once.

mail-session-reuse-subject = You were logged out of a device at { $shop }
mail-session-reuse-body =
    An old login token of one of your devices was used again at { $shop }. That can mean that someone has copied it, so we logged that device out.

    If you notice nothing else unusual, just log in again.

    If you are not sure, change your password: that logs out all your other devices, too.
mail-withdrawal-code-subject = Your code for a withdrawal at { $shop }: { $code }
mail-withdrawal-code-intro = Use this code to withdraw from an order at { $shop }:
mail-withdrawal-code-outro = It works once, for 10 minutes, and allows nothing else. If you did not ask for it, ignore this mail.
mail-digest-subject = Today at { $shop }
mail-digest-heading = This is waiting for you:
mail-digest-withdrawals = Withdrawals to decide
mail-digest-to-ship = Orders to ship
mail-digest-returns = Requested returns
mail-digest-reviews = Payments to review
mail-digest-owed = Orders with money to pay back
mail-digest-listed = Other orders that need attention
mail-digest-transfers = Transfers that you are waiting for, those that expire soonest first:
mail-digest-transfer = { $order }: { $amount }, until { $time }
mail-digest-link = Open the console
mail-digest-outro = You get this mail only on days when something is waiting. To stop it, turn off the daily mail in the console’s settings.
