# shellcheck shell=bash
three_hosts
for _ in 1 2; do
  crash 3
  start 3
  ready 3
done
at 3
