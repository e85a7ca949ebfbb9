# shellcheck shell=bash
# follows: damaged-data#the-shop-is-out-of-date
found
stop 1
cp -a h1/data/n1 snapshot
restart 1
buy bob
mkdir -p h1/backups
staff backup save h1/backups/later.backup
crash 1
rm -r h1/data/n1
mv snapshot h1/data/n1
restart 1
log_in
prints shop_closed staff order create --sale "$SALE" --for-subject eve --json

# before: sudo -u firstcome
answer --yes

# afterwards
log_in
has_order "$ORDER" 1
reopen
