# shellcheck shell=bash
three_hosts
# tests/tools/full_disks.sh fills real disks.
restart 3 --set disk.low=1000000GiB
buy bob
at 3

# before: sudo firstcome doctor
# The first one shows the alarm.

# before: sudo firstcome doctor
restart 3
