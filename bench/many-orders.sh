#!/usr/bin/env bash
# Fills one node with unpaid orders, and prints its rate, its memory, and how long it takes to restart.
#
#   bench/many-orders.sh target/release/firstcome [ORDERS [FLAGS OF BENCH]]
#
# Needs curl, python3, port 7490, and about 1.5 GB of disk per million orders.
set -euo pipefail
binary=$(realpath "$1")
wanted=${2:-5000000}
url=http://127.0.0.1:7490
work=$(mktemp -d)
trap 'kill -KILL "$pid"; rm -rf "$work"' EXIT
cd "$work"

start() {
  "$binary" serve --listen "${url#http://}" >>log 2>&1 &
  pid=$!
  until curl -sfo /dev/null "$url/readyz"; do
    kill -0 "$pid" || { cat log >&2; exit 1; }
    sleep 0.1
  done
}

orders() {
  curl -sf "$url/metrics" | awk '/table_rows.*"orders"/ { print $2 }'
}

show() {
  echo "$1: $(orders) orders, $(awk '/VmRSS/ { print int($2 / 1024) }' "/proc/$pid/status") MiB"
}

buy() {
  "$binary" bench --url "$url" --warmup 0 --json "$@" |
    python3 -c 'import json, sys; print(round(json.load(sys.stdin)["per_second"]), "a second")'
}

start
while [ "$(orders)" -lt "$wanted" ]; do
  rate=$(buy --seconds 20 "${@:3}")
  show "$rate"
done
for signal in TERM KILL; do
  TIMEFORMAT="SIG$signal: gone after %1R s"
  time { kill "-$signal" "$pid" && wait "$pid" || true; }
  TIMEFORMAT="ready after %1R s"
  time start
  rate=$(buy --seconds 20 "${@:3}")
  show "$rate"
done
