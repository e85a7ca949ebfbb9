# shellcheck shell=bash
# follows: restore#recover-from-one-node
# follows: restore#join-the-other-hosts
three_hosts
has_order "$ORDER" 1
crash 2 3

# before: sudo -u firstcome firstcome recover apply
answer --yes

# before: sudo firstcome join
at 4

# before: sudo firstcome doctor
add_host 5 1
log_in

# afterwards
has_order "$ORDER" 5
reopen
