# A cluster to rehearse the runbook on. In bash, in an empty directory: source PATH/TO/rehearsal.sh
#
# Starts n1, n2 and n3 with one sale ($SALE) and one order ($ORDER). They end with this shell.

LOOPBACK=${LOOPBACK:-127.0.0.1}
RUNBOOK=$(dirname "${BASH_SOURCE[0]}")
export FIRSTCOME_MASTER_KEY_FILE=$PWD/master.key
export FIRSTCOME_URL=http://$LOOPBACK:8081,http://$LOOPBACK:8082,http://$LOOPBACK:8083
declare -A PIDS

# on NODE COMMAND...: runs a command in the background, as if on that node's machine.
on() {
  "${@:2}" >>"$1.log" 2>&1 &
  PIDS[$1]=$!
}

# What a supervisor does. `start NODE` takes more arguments for `serve`.
start() { on "$1" firstcome serve --config cluster.toml --node "$@"; }
stop() { signal TERM "$@"; }
crash() { signal KILL "$@"; }
finish() { crash "${!PIDS[@]}"; }

signal() {
  local node
  for node in "${@:2}"; do
    { kill "-$1" "${PIDS[$node]}" && wait "${PIDS[$node]}"; } 2>/dev/null || true
    unset "PIDS[$node]"
  done
}

# await COMMAND: repeats it until it succeeds, for up to a minute, and shows its last output.
await() {
  local output deadline=$((SECONDS + 60))
  until output=$(eval "$*" 2>&1); do
    if ((SECONDS > deadline)); then
      printf 'timed out:\n%s\n' "$output"
      return 1
    fi
    sleep 0.2
  done
  echo "$output"
}

# settings NUMBER...: a settings file with these nodes.
settings() {
  local n
  echo 'autopilot.promote_after = "1s"'
  echo 'disk.slow = "1s"'
  echo 'cluster.nodes = ['
  for n in "$@"; do
    echo "  { name = \"n$n\", api = \"$LOOPBACK:808$n\", peer = \"$LOOPBACK:909$n\" },"
  done
  echo ']'
}

if [ -e cluster.toml ] || [ -e master.key ]; then
  echo "rehearse in an empty directory" >&2
  return 1
fi
trap finish EXIT
settings 1 2 3 >cluster.toml
settings 4 >n4.toml
firstcome keys init master.key >/dev/null 2>&1
for n in 1 2 3; do start n$n --bootstrap; done
for n in 1 2 3; do await firstcome health --url "http://$LOOPBACK:808$n" >/dev/null; done
PRODUCT=$(firstcome product create --name Lamp --price 15000KRW --stock 100 --no-shipping --quiet)
SALE=$(firstcome sale create --product "$PRODUCT" --title Spring --units 50 --quiet)
ORDER=$(firstcome order create --sale "$SALE" --quiet)
