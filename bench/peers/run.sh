#!/usr/bin/env bash
# Purchases per second of firstcome, and of the stores that a shop would use instead, in one run.
#
#   bench/peers/run.sh target/release/firstcome [SECONDS [CONNECTIONS]]
#
# Each store is behind the HTTP server of main.rs, which checks a token and parses the same JSON; firstcome
# is measured by its own bench, with three nodes and with one. Needs redis-server, postgresql, mariadb-server
# and wrk of Debian 12, and "local all postgres trust" in PostgreSQL's pg_hba.conf. PEERS="redis pg" limits which.
set -euo pipefail
binary=$(realpath "$1")
seconds=${2:-5}
connections=${3:-64}
here=$(cd "$(dirname "$0")" && pwd)
peers=${PEERS:-noop redis redis-wait pg pg-lock redis-lock-mysql}
build=${CARGO_TARGET_DIR:-$here/../../target}/peers
work=$(mktemp -d)
pids=()
finish() {
  for pid in "${pids[@]}"; do kill "$pid" 2>/dev/null || true; done
  rm -rf "$work"
}
trap finish EXIT

# until_works COMMAND...: waits until a server answers.
until_works() {
  local deadline=$((SECONDS + 20))
  until "$@" >/dev/null 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || { echo "no answer: $*" >&2; exit 1; }
    sleep 0.1
  done
}

firstcome() {
  "$binary" bench --nodes "$1" --warmup 2 --seconds "$seconds" --connections "$connections" --json |
    python3 -c 'import json, sys
bench = json.load(sys.stdin)
ms = bench["purchases"]["latency_ms"]
print("%-17s %8.0f/s  p50 %sms  p99 %sms" % (sys.argv[1], bench["per_second"], ms["p50"], ms["p99"]))' "firstcome-$1"
}

cargo build --release --quiet --locked --manifest-path "$here/Cargo.toml" --target-dir "$build"
if [[ $peers == *redis* ]]; then
  mkdir "$work/r1" "$work/r2"
  redis-server --port 7001 --appendonly yes --appendfsync always --save "" --dir "$work/r1" >/dev/null &
  pids+=($!)
  redis-server --port 7002 --appendonly yes --appendfsync always --save "" --dir "$work/r2" \
    --replicaof 127.0.0.1 7001 >/dev/null &
  pids+=($!)
  until_works sh -c 'redis-cli -p 7002 info replication | grep -q master_link_status:up'
fi
if [[ $peers == *pg* ]]; then
  pg_lsclusters --no-header | grep -q online || pg_ctlcluster --skip-systemctl-redirect 15 main start
  until_works pg_isready
fi
if [[ $peers == *mysql* ]]; then
  mariadb-install-db --no-defaults --datadir="$work/m" --auth-root-authentication-method=normal >/dev/null
  mariadbd --no-defaults --user="$(id -un)" --datadir="$work/m" --socket="$work/m.sock" --port=7003 \
    --bind-address=127.0.0.1 --innodb-flush-log-at-trx-commit=1 >/dev/null 2>&1 &
  pids+=($!)
  sql=(mariadb --no-defaults -uroot --socket="$work/m.sock" -e)
  until_works "${sql[@]}" 'select 1'
  "${sql[@]}" "create database peers; create user peers@'127.0.0.1' identified by 'peers';
    grant all on peers.* to peers@'127.0.0.1'"
fi
cat >"$work/buy.lua" <<L
wrk.method = "POST"
wrk.headers["Content-Type"] = "application/json"
wrk.headers["Authorization"] = "Bearer $("$build/release/peers" token)"
wrk.body = '{"sale":1,"quantity":1}'
L

firstcome 3
for peer in $peers; do
  "$build/release/peers" "$peer" &
  server=$!
  pids+=("$server")
  until_works bash -c 'exec 3<>/dev/tcp/127.0.0.1/8081'
  wrk -t1 -c"$connections" -d"${seconds}s" --latency -s "$work/buy.lua" http://127.0.0.1:8081/purchases >"$work/out"
  awk -v peer="$peer" '/Requests\/sec/ { rate = $2 } $1 == "50%" { half = $2 } $1 == "99%" { most = $2 }
    /Non-2xx/ { wrong = $0 } END { printf "%-17s %8.0f/s  p50 %s  p99 %s  %s\n", peer, rate, half, most, wrong }' "$work/out"
  kill "$server"
  wait "$server" 2>/dev/null || true
done
firstcome 1
