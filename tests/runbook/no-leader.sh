# shellcheck shell=bash
three_hosts
crash 2 3

# before: sudo systemctl start
at 2

# afterwards
buy bob
