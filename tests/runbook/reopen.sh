# shellcheck shell=bash
echo sk_test_1 >stripe.key
three_hosts --provider stripe --provider-secret-file stripe.key --provider-client-key pk_test_1 \
  --set "payments.stripe.url=http://$(address 7):9000"
crash 2 3
stop 1
without_login recover apply --config h1/cluster.toml --yes
start 1
ready 1
log_in

# before: firstcome payment reconcile
if staff order create --sale "$SALE" --for-subject bob; then false; fi
means 2026-12-01 "$(date -u +%F)"

# afterwards
buy cat
