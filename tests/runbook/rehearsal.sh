# shellcheck shell=bash
# Hosts for the pages of docs/runbook, and stand-ins for the tools that an operator uses on them.
#
# tests/cli/runbook.rs sources this file in an empty directory, and passes each command of a page to
# `typed`. Each script beside this file stages one incident: its first part runs before the page, and the
# part below `# before: COMMAND` runs before the next command that begins with those words. The part
# below `# afterwards` checks the result. Its lines `# follows: PAGE#SECTION` say what the operator
# reads, unless that is just the page with the script's name.
#
# Host 1 is the folder h1 and the loopback address `address 1`; the pages call it 203.0.113.1. It is
# made by the real `init --address` or `join`, but serves no browsers and orders no certificate.
#
# The test sets PAGE to a file with that text, and NETWORK to a loopback address whose next seven are free.
# At `address 7` it runs a mail relay on port 2525, and a payment provider on port 9000. BUCKET is the
# URL of an empty bucket.
# shellcheck disable=SC2034 # The scripts of the pages use these variables.

ROOT=$PWD
# The host that the operator is on.
HOST=1
# By host: the process of its node.
declare -A PIDS
# What the placeholders of a page, such as sal_..., stand for.
declare -A MEANS
# Flags in place of what the operator answers when the next command asks.
ANSWERS=()
# Nothing leaves this machine, and a busy machine causes no election, timeout or alarm. `init` insists on a
# name, but a restore calls the shop's address, so that is one of this test's own.
SETTINGS=(
  --url https://localhost --set "setup.url=https://$NETWORK"
  --set tls.acme.name= --set node.listen.https= --set node.listen.http= --set beacon.relays=
  --set autopilot.promote_after=0s --set disk.slow=10s
  --set raft.election_min=1500ms --set raft.election_max=2500ms --set network.timeout.connect=5s
)

address() { echo "${NETWORK%.*}.$((${NETWORK##*.} + $1))"; }
api() { echo "http://$(address "$1"):7400"; }
node_of() { sed -n 's/^node.name = "\(.*\)"$/\1/p' "$ROOT/h$1/cluster.toml"; }
at() { HOST=$1; }
means() { MEANS[$1]=$2; }
answer() { ANSWERS=("$@"); }

# await COMMAND...: repeats it until it succeeds, for up to a minute, and shows its last output.
await() {
  local output deadline=$((SECONDS + 60))
  until output=$("$@" 2>&1); do
    if ((SECONDS > deadline)); then
      printf 'timed out: %s\n%s\n' "$*" "$output" >&2
      return 1
    fi
    sleep 0.2
  done
  echo "$output"
}

# prints PATTERN COMMAND...: whether its output matches, whatever its exit code.
prints() {
  local output
  output=$("${@:2}" 2>&1) || true
  echo "$output"
  grep -qE -- "$1" <<<"$output"
}

# Processes.

# start HOST [FLAG...]: starts its node, and does not wait.
start() {
  local file=$ROOT/h$1/cluster.toml
  if grep -q '^tls.acme.name = "[^"]' "$file" && ! grep -q '^tls.acme.url = "https://127\.' "$file" ||
    ! grep -q '^beacon.relays = ""' "$file"; then
    echo "$file names a server on the internet" >&2
    return 1
  fi
  command firstcome serve --config "$file" --form-once "${@:2}" \
    >>"$ROOT/h$1.$(node_of "$1").log" 2>&1 </dev/null &
  PIDS[$1]=$!
}

stop() { signal TERM "$@"; }
crash() { signal KILL "$@"; }
finish() { crash "${!PIDS[@]}"; }

signal() {
  local host
  for host in "${@:2}"; do
    [[ -v PIDS[$host] ]] || continue
    { kill "-$1" "${PIDS[$host]}" && wait "${PIDS[$host]}"; } 2>/dev/null || true
    unset "PIDS[$host]"
  done
}

ready() { await command firstcome health --url "$(api "$1")" >/dev/null; }
restart() { stop "$1" && start "$@" && ready "$1"; }

# configure HOST LINE...: puts `key = value` lines into its settings, in place of those with that key.
configure() {
  local line file=$ROOT/h$1/cluster.toml
  for line in "${@:2}"; do
    sed -i "/^${line%% *} = /d" "$file"
    echo "$line" >>"$file"
  done
}

# configure_as_shown HOST NUMBER: the same with the lines of that `toml` block of the page.
configure_as_shown() {
  local lines
  mapfile -t lines < <(awk -v n="$2" '/^```/ { on = /toml/ && ++seen == n; next } on' "$PAGE")
  ((${#lines[@]} > 0)) && configure "$1" "${lines[@]//\/etc\/firstcome/$ROOT/h$1}"
}

# The shop.

# staff ARGUMENT...: a command of an admin who is not the operator, at any host that answers.
staff() {
  local host urls=()
  for host in "${!PIDS[@]}"; do urls+=("$(api "$host")"); done
  FIRSTCOME_SESSION_FILE=$ROOT/staff.session FIRSTCOME_URL=$(IFS=, && echo "${urls[*]}") \
    command firstcome "$@"
}

log_in() { await staff login --email ann@example.com --password-file "$ROOT/password" >/dev/null; }
alarm() { await prints "alarm $1" staff alarm list >/dev/null; }
voters() { await prints "^$1 of $1 voters" staff doctor >/dev/null; }
# buy BUYER: prints the id of the order.
buy() { await staff order create --sale "$SALE" --for-subject "$1" --key "$1" --quiet; }
has_order() { await staff order show "$1" --staff --quiet --url "$(api "$2")" >/dev/null; }

# found [FLAG...]: a shop on host 1, with an admin, a product, a sale and an order.
found() {
  local admin=(--email ann@example.com --password-file "$ROOT/password")
  command firstcome init --json --dir "$ROOT/h1" --address "$(address 1)" \
    --accept-acme-terms "${SETTINGS[@]}" "$@" >/dev/null
  start 1
  ready 1
  (umask 077 && od -An -N16 -tx8 /dev/urandom | tr -d ' ' >"$ROOT/password")
  await prints '^usr_|an admin already' staff admin create "${admin[@]}" --name Ann \
    --phone 010-1234-5678 --key-file "$ROOT/h1/master.key" --quiet >/dev/null
  log_in
  staff shop set --tax 0 >/dev/null
  PRODUCT=$(staff product create --name Lamp --price 15000KRW --stock 100 --no-shipping --quiet)
  SALE=$(staff sale create --product "$PRODUCT" --title Spring --units 50 --quiet)
  ORDER=$(buy amy)
  means prd_... "$PRODUCT"
  means sal_... "$SALE"
}

# add_host HOST MEMBER: lets it join with a token from the host MEMBER.
add_host() {
  HOST=$2 await with_key cluster invite --json | grep -oE 'fcj_[^"]+' >"$ROOT/tokens"
  HOST=$1 as_root join
}

# three_hosts [FLAG...]: the shop of `found` with n1, n2 and n3, of which n1 leads.
three_hosts() {
  found "$@"
  add_host 2 1
  add_host 3 1
  voters 3
}

# Reopens the shop, and makes a purchase.
reopen() {
  await staff reopen --yes
  buy cat
}

# Lets the pages' bucket stand for that of the test.
has_bucket() {
  means https://s3.eu-west-1.amazonaws.com/my-bucket/shop "$BUCKET"
  means AKIA... id
  (umask 077 && echo secret >"$ROOT/s3.secret")
}

# Connects the shop to that bucket, and waits until it has a backup and the claim.
connect_bucket() {
  has_bucket
  await with_key connection set backup --bucket-url "$BUCKET" --key-id id --secret-file "$ROOT/s3.secret"
  await prints '\.claim<' curl --silent --noproxy '*' "$BUCKET/?list-type=2"
}

# The operator's tools.

# typed COMMAND: runs a line of a page on the current host, and prints its output in the page's terms.
typed() {
  local line=$1 text word number status=0 own=$ROOT/h$HOST
  local -A paths=([/var/lib/firstcome]=$own/data [/var/backups/firstcome]=$own/backups)
  for word in "${!MEANS[@]}"; do line=${line//"$word"/${MEANS[$word]}}; done
  line=${line//\/etc\/firstcome/$own}
  for word in "${!paths[@]}"; do line=${line//$word/${paths[$word]}}; done
  for number in 1 2 3 4 5 6; do line=${line//203.0.113.$number/$(address $number)}; done
  eval "$line" >"$ROOT/output" 2>&1 || status=$?
  text=$(<"$ROOT/output")
  for word in "${!paths[@]}"; do text=${text//"${paths[$word]}"/$word}; done
  text=${text//"$own"//etc/firstcome}
  for number in 1 2 3 4 5 6; do text=${text//"$(address $number)"/203.0.113.$number}; done
  echo "$text"
  return $status
}

# Without sudo, the program has the operator's login on this host, and cannot read the master key.
firstcome() {
  local input=/dev/null
  [[ $1 != login ]] || input=$ROOT/password
  FIRSTCOME_SESSION_FILE=$ROOT/h$HOST.session FIRSTCOME_URL=$(api "$HOST") \
    command firstcome "$@" <"$input"
}

sudo() {
  case $1 in
  -u) [[ $2 == firstcome && $3 == firstcome ]] && without_login "${@:4}" ;;
  firstcome) as_root "${@:2}" ;;
  # The test has no user firstcome.
  install) [[ $2 == --owner=firstcome ]] && install "${@:3}" ;;
  systemctl | journalctl | cp | du | ls | mkdir | mv) "$@" ;;
  *) echo "sudo $1 has no stand-in" && false ;;
  esac
}

without_login() {
  local answers=("${ANSWERS[@]}")
  ANSWERS=()
  FIRSTCOME_SESSION_FILE=$ROOT/no.session FIRSTCOME_URL=$(api "$HOST") \
    command firstcome "$@" "${answers[@]}"
}

as_root() {
  local token status=0
  case "$1 ${2-}" in
  init*) set_up "$@" "${SETTINGS[@]}" </dev/null ;;
  join*)
    # The operator pastes the first unused token.
    token=$(head -n 1 "$ROOT/tokens") && sed -i 1d "$ROOT/tokens"
    set_up "$@" --address "$(address "$HOST")" <<<"$token"
    ;;
  "cluster invite")
    with_key "$@" >"$ROOT/printed" 2>&1 || status=$?
    keep_tokens
    cat "$ROOT/printed"
    return $status
    ;;
  # These look for /etc/firstcome/master.key by themselves.
  doctor* | "alarm list" | connection* | "certs status" | "certs renew") with_key "$@" ;;
  *) without_login "$@" ;;
  esac
}

with_key() { FIRSTCOME_MASTER_KEY_FILE=$ROOT/h$HOST/master.key without_login "$@"; }
keep_tokens() { grep -oE 'fcj_[^ ]+' "$ROOT/printed" >"$ROOT/tokens" || true; }

# set_up ARGUMENT...: runs `init` or `join`, and starts the node when systemd would.
set_up() {
  local pid status=0 ask='^Start the node with this command'
  : >"$ROOT/printed"
  command firstcome "$@" --dir "$ROOT/h$HOST" >>"$ROOT/printed" 2>&1 <&0 &
  pid=$!
  while kill -0 $pid 2>/dev/null && ! grep -q "$ask" "$ROOT/printed"; do sleep 0.1; done
  if grep -q "$ask" "$ROOT/printed"; then start "$HOST" || kill $pid; fi
  wait $pid || status=$?
  [[ $1 == join ]] || keep_tokens
  sed "/$ask/,+3d" "$ROOT/printed"
  return $status
}

# The unit has Type=notify, so a start returns when the node is ready.
systemctl() {
  if [[ ${*: -1} != "firstcome@$(node_of "$HOST")" ]]; then
    echo "${*: -1} is not the service of host $HOST"
    return 1
  fi
  case ${*:1:$#-1} in
  stop | "disable --now") stop "$HOST" ;;
  start) { kill -0 "${PIDS[$HOST]-}" 2>/dev/null || start "$HOST"; } && ready "$HOST" ;;
  restart) restart "$HOST" ;;
  "start --no-block") start "$HOST" ;;
  *) echo "systemctl $* has no stand-in" && false ;;
  esac
}

# journalctl -u UNIT -o cat [-n LINES]
journalctl() {
  [[ $1 == -u && "$3 $4" == "-o cat" && ${5--n} == -n ]] &&
    tail -n "${6-+1}" "$ROOT/h$HOST.${2#firstcome@}.log"
}

trap finish EXIT
