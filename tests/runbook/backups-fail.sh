# shellcheck shell=bash
three_hosts --set backup.every=2s
# A file takes the place of each directory. This fails, and is repeated, if the node has just made it again.
block() { rm -rf "h$1/backups" && true >"h$1/backups"; }
for host in 1 2 3; do await block "$host"; done
at 2

# before: sudo firstcome doctor
# The first one shows the alarm.

# before: sudo firstcome doctor
for host in 1 2 3; do rm "h$host/backups" && mkdir -p "h$host/backups"; done

# before: sudo firstcome connection set
has_bucket
