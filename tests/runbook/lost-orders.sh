# shellcheck shell=bash
three_hosts
crash 2 3
stop 1
without_login recover apply --config h1/cluster.toml --yes
start 1
ready 1
log_in

# before: firstcome reopen
LOST=$(staff order create --lost --sale "$SALE" --for-subject bob --key K0F3QZ --quiet)
[[ $(staff order create --lost --sale "$SALE" --for-subject bob --key K0F3QZ --quiet) == "$LOST" ]]
staff order transfer "$LOST" --amount 15000 --reference "Statement 3, line 4"
if staff order create --sale "$SALE" --for-subject dan; then false; fi

# afterwards
prints '"status": ?"paid"' staff order show "$LOST" --staff --json
buy cat
