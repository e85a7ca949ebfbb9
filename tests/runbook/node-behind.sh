# shellcheck shell=bash
three_hosts
# n3 calls ports on which nothing listens, so it cannot ask the leader how far the log goes.
stop 3
LATER=$(buy bob)
start 3 --set "network.dial.n1=$(address 1):7411" --set "network.dial.n2=$(address 2):7411"

# before: firstcome health
at 3

# before: sudo firstcome doctor
restart 3

# afterwards
has_order "$LATER" 3
