# shellcheck shell=bash
# follows: restore#restore-from-the-bucket
# follows: restore#join-the-other-hosts
# follows: restore#rehearse-a-restore
three_hosts
connect_bucket
cp h1/master.key .
crash 1 2 3
rm -r h1 h2 h3
at 4

# before: sudo firstcome join
at 5

# before: sudo firstcome doctor
at 6
as_root join

# before: sudo firstcome init
log_in
has_order "$ORDER" 6
reopen
# The real shop is running meanwhile.
at 3
