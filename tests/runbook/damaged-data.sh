# shellcheck shell=bash
three_hosts
stop 3
truncate --size 8192 h3/data/n3/state.redb
at 3

# before: firstcome login
at 1

# before: sudo mkdir
at 3

# afterwards
await staff verify hash
has_order "$ORDER" 3
test -s h3/data/old/n3/state.redb
