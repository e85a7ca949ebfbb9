# shellcheck shell=bash
three_hosts
crash 2 3

# before: sudo systemctl start
at 2

# before: sudo firstcome doctor
buy bob
stop 1 2
start 1
# Only a node outside production can shift its clock.
start 2 --set node.production=false --clock-offset-ms=3000

# afterwards
restart 2
buy cat
