# shellcheck shell=bash
three_hosts
# n3 calls a port of n2's host on which nothing listens.
restart 3 --set "network.dial.n2=$(address 2):7411"

# before: sudo firstcome doctor
# The first one shows the alarm.

# before: sudo firstcome doctor
restart 3
