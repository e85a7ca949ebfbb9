# shellcheck shell=bash
three_hosts
crash 3

# before: sudo journalctl
LATER=$(buy bob)
at 3

# afterwards
has_order "$LATER" 3
