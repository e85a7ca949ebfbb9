# shellcheck shell=bash
# follows: restore#reopen-the-shop
echo sk_test_1 >stripe.key
found --provider stripe --provider-secret-file stripe.key --provider-client-key pk_test_1 \
  --set "payments.stripe.url=http://$(address 7):9000"
connect_bucket
cp h1/master.key .
stop 1
at 2
as_root init --from "$BUCKET" --key-id id --secret-file s3.secret --key-file master.key \
  --address "$(address 2)" --connections keep
log_in

# before: firstcome reopen
if staff order create --sale "$SALE" --for-subject bob; then false; fi

# afterwards
buy cat
