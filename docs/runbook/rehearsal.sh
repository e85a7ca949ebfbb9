# shellcheck shell=bash
# A cluster to rehearse the runbook on. In bash, in an empty directory: source PATH/TO/rehearsal.sh
#
# Starts n1, n2 and n3 in production mode, with certificates, and logs in as their admin. There is one
# product ($PRODUCT), one sale ($SALE) and one order ($ORDER). The nodes end with this shell.
# shellcheck disable=SC2034 # The pages use these variables.

LOOPBACK=${LOOPBACK:-127.0.0.1}
RUNBOOK=$(dirname "${BASH_SOURCE[0]}")
export FIRSTCOME_MASTER_KEY_FILE=$PWD/master.key
export FIRSTCOME_SESSION_FILE=$PWD/session.json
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

# deliver FILES NODE: copies FILES.pem and FILES.key to a node. tls/NODE stands for a directory there.
deliver() { cp "$1.pem" "tls/$2/node.pem" && cp -p "$1.key" "tls/$2/node.key"; }

# certify NODE ID: gives a node the certificate for a member id, and that of the authority.
certify() {
  firstcome certs issue --node "$2" --quiet &&
    mkdir -p "tls/$1" && cp certs/ca.pem "tls/$1" && deliver "certs/node-$2" "$1"
}

# settings NUMBER...: a settings file with these nodes.
settings() {
  local n
  cat <<END
node.production = true
payments.sandbox = false
beacon.relays = ""
mail.transport = "smtp"
mail.from = "Shop <shop@example.com>"
mail.smtp.host = "$LOOPBACK"
mail.smtp.port = 2525
tls.ca = "tls/{name}/ca.pem"
tls.cert = "tls/{name}/node.pem"
tls.key = "tls/{name}/node.key"
autopilot.promote_after = "1s"
disk.slow = "1s"
cluster.nodes = [
END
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
firstcome certs init --quiet
for n in 1 2 3; do certify n$n $n && start n$n --bootstrap; done
for n in 1 2 3; do await firstcome health --url "http://$LOOPBACK:808$n" >/dev/null; done
(umask 077 && od -An -N16 -tx8 /dev/urandom | tr -d ' ' >password)
ADMIN='--email ann@example.com --password-file password'
await "firstcome admin create $ADMIN --name Ann --phone 010-1234-5678 --quiet 2>&1 |
  grep -E '^usr_|an admin already'" >/dev/null
await "firstcome login $ADMIN" >/dev/null
PRODUCT=$(firstcome product create --name Lamp --price 15000KRW --stock 100 --no-shipping --quiet)
SALE=$(firstcome sale create --product "$PRODUCT" --title Spring --units 50 --quiet)
ORDER=$(firstcome order create --sale "$SALE" --for-subject amy --quiet)
