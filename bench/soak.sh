#!/usr/bin/env bash
# Does anything grow with time? Three nodes at full rate, with a line after every round of two minutes.
#
#   bench/soak.sh target/release/firstcome [MINUTES] [DIRECTORY]
#
# DIRECTORY has to be new, and needs 1.1 KiB for each order of each node: 31 GB in an hour on one core.
# Nobody pays, so every order expires after a minute. Receipts and events are kept for an hour, and log time
# moves by ten minutes in each round, so that an hour is over after six. Orders are kept for good: the
# state grows with them. All nodes are stopped and started again after the first round and after the last.
set -euo pipefail
binary="$(realpath "$1")"
minutes="${2:-60}"
dir="$(realpath -m "${3:-soak}")"
mkdir -p "$dir"
cd "$dir"
export FIRSTCOME_MASTER_KEY_FILE="$dir/master.key" FIRSTCOME_URL=http://127.0.0.1:8091
urls=http://127.0.0.1:8091,http://127.0.0.1:8092,http://127.0.0.1:8093
pids=()

"$binary" keys init master.key >/dev/null
cat >cluster.toml <<'TOML'
cluster.name = "soak"
cluster.nodes = [
  { name = "n1", api = "127.0.0.1:8091", peer = "127.0.0.1:9091" },
  { name = "n2", api = "127.0.0.1:8092", peer = "127.0.0.1:9092" },
  { name = "n3", api = "127.0.0.1:8093", peer = "127.0.0.1:9093" },
]
TOML

ready() { for url in ${urls//,/ }; do curl -sf --max-time 1 "$url/readyz" >/dev/null || return 1; done; }

start() {
  local began=$EPOCHREALTIME deadline=$((SECONDS + 300))
  pids=()
  for node in n1 n2 n3; do
    "$binary" serve --config cluster.toml --node "$node" --data-dir "$node" --bootstrap --test-clock 2>>"$node.log" &
    pids+=($!)
  done
  until ready; do
    [ "$SECONDS" -lt "$deadline" ] || { echo "the nodes are not ready" >&2; exit 1; }
    sleep 0.05
  done
  awk -v a="$began" -v b="$EPOCHREALTIME" 'BEGIN { printf "all nodes are ready after %.1f s\n", b - a }'
}

stop() {
  [ "${#pids[@]}" -eq 0 ] || { kill -TERM "${pids[@]}" && wait "${pids[@]}" || true; }
  pids=()
}
trap stop EXIT

start
"$binary" settings set receipt_retention_seconds=3600 event_retention_seconds=3600 >/dev/null
echo "minute  orders/s  p50 ms  p99 ms  max ms  memory MiB  log MiB  state MiB  revision"
end=$((SECONDS + minutes * 60))
is_first=yes
while [ "$SECONDS" -lt "$end" ]; do
  "$binary" clock advance 8m >/dev/null
  "$binary" bench --url "$urls" --key-file master.key --seconds 110 --warmup 0 --pay-within 60 --json \
    >round.json || { cat round.json >&2; exit 1; }
  # Of the node that has most.
  memory="$(for pid in "${pids[@]}"; do awk '/^VmRSS/ { print int($2 / 1024) }' "/proc/$pid/status"; done | sort -n | tail -1)"
  log="$(for node in n1 n2 n3; do du -cm "$node"/log.* | tail -1 | cut -f1; done | sort -n | tail -1)"
  state="$(du -m n?/state.redb | sort -n | tail -1 | cut -f1)"
  revision="$(curl -s "$FIRSTCOME_URL/metrics" | awk '$1 == "firstcome_raft_applied_index" { print $2 }')"
  python3 - "$((SECONDS / 60))" "$memory" "$log" "$state" "$revision" <<'P'
import json, sys
minute, memory, log, state, revision = sys.argv[1:]
bench = json.load(open("round.json"))
ms = bench["purchases"]["latency_ms"]
print(f"{minute:>6}  {bench['per_second']:>8.0f}  {ms['p50']:>6}  {ms['p99']:>6}  {ms['max']:>6}  "
      f"{memory:>10}  {log:>7}  {state:>9}  {revision:>8}", flush=True)
P
  if [ "$is_first" = yes ]; then
    is_first=no
    stop
    start
  fi
done
stop
start
