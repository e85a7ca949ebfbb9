# shellcheck shell=bash
three_hosts
crash 2 3
stop 1
without_login recover apply --config h1/cluster.toml --yes
start 1
ready 1
log_in

# before: firstcome reopen
# The restore has lost the order with this number, and the account of its buyer.
NUMBER=B001PM
enter() {
  staff order create --lost --sale "$SALE" --quiet \
    --address '{"recipient":"Bob","line1":"Beispielweg 7","country":"DE"}' "$@"
}
prints 'names no user' enter --number $NUMBER --for usr_01MBG8ZDJFER6SEBM5AVP5H70Z
prints 'value is required' enter --number '' --for-email bob@example.com
LOST=$(enter --number $NUMBER --for-email bob@example.com)
prints 'entered already' enter --number $NUMBER --for-email eve@example.com
prints 'already_holding' enter --for-email bob@example.com
staff order transfer $NUMBER --amount 15000 --reference "Statement 3, line 4"
if staff order create --sale "$SALE" --for-subject dan; then false; fi

# afterwards
prints "$NUMBER +paid" staff order list --staff --email bob@example.com
prints "$LOST" staff order list --staff --number $NUMBER --quiet
prints Beispielweg staff order reveal $NUMBER --reason test
[[ -z $(staff customer list --email eve@example.com --quiet) ]]
buy cat
