# shellcheck shell=bash
# follows: disk-lost#join-the-shop
# follows: disk-lost#check-the-result
# follows: disk-lost#join-the-shop
# follows: disk-lost#remove-the-old-member
# follows: disk-lost#check-the-result
three_hosts
crash 3
rm -r h3/data/n3

# before: sudo firstcome join
# This host keeps its address.
at 3

# before: sudo firstcome cluster invite
has_order "$ORDER" 3
crash 2
at 1

# before: sudo firstcome join
# This one has a new address.
at 4

# before: firstcome cluster remove
await staff cluster remove n2 --dry-run

# afterwards
has_order "$ORDER" 4
