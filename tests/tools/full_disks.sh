# shellcheck shell=bash
# Each host has a small disk of its own. Runs in a mount namespace: see runbook.rs.
set -eE
trap 'echo "failed: $BASH_COMMAND"; tail -n 5 h?.n?.log' ERR
for host in 1 2 3; do
  mkdir -p h$host/data
  mount -t tmpfs -o size=160m,mode=700 tmpfs h$host/data
done
# shellcheck source=/dev/null
source "$STAGING/rehearsal.sh"
three_hosts --set disk.low=48MiB

# The node may or may not need another block while it runs; either way it must start again.
fill() {
  await prints reserve find "h$1/data/n$1/reserve" -size 32M
  cat /dev/zero >"h$1/data/ballast" 2>/dev/null || true
  crash "$1"
  start "$1"
  alarm "disk_low on n$1"
}

fill 1
buy first
for host in 2 3; do
  fill $host
  await prints 'nothing new is taken' staff health
  await prints disk_low staff order create --sale "$SALE" --for-subject second --key second
done

rm h?/data/ballast
buy second
staff sale show "$SALE" | grep 'held  *3$'
await staff verify hash
