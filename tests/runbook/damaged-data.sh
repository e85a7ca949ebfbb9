# shellcheck shell=bash
# follows: damaged-data#data-is-damaged-or-out-of-date
# follows: disk-lost#move-the-old-data-aside
# follows: disk-lost#join-the-shop
# follows: disk-lost#check-the-result
three_hosts
stop 3
configure 3 'storage.repair = false'
truncate --size 8192 h3/data/n3/state.redb
start 3

# before: sudo systemctl
at 3

# before: sudo firstcome cluster invite
at 1

# before: sudo firstcome join
at 3

# afterwards
await staff verify hash
has_order "$ORDER" 3
test -s h3/data/old/n3/state.redb
grep -q '^storage.repair = true' h1/cluster.toml
grep -q '^storage.repair = true' h2/cluster.toml
