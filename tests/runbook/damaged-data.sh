# shellcheck shell=bash
three_hosts
stop 3
configure 3 'storage.repair = false'
truncate --size 8192 h3/data/n3/state.redb
start 3

# before: sudo systemctl
at 3

# afterwards
await staff verify hash
has_order "$ORDER" 3
test -s h3/data/old/n3/state.redb
grep -q '^storage.repair = true' h1/cluster.toml
grep -q '^storage.repair = true' h2/cluster.toml
