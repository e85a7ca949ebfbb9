# shellcheck shell=bash
three_hosts
crash 2 3
stop 1
without_login recover apply --config h1/cluster.toml --yes
start 1
ready 1
log_in

# afterwards
buy cat
