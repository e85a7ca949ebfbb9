# The variables and functions that the steps of .ci/gate.just share. In a step, $0 is its name.
# shellcheck shell=bash disable=SC2034 # The steps use the variables.

target="$(realpath -m "${CARGO_TARGET_DIR:-target}")"
tools="$target/tools"
export PATH="${CARGO_HOME:-$HOME/.cargo}/bin:$PATH:/usr/sbin:$tools/bin"

release=$(git describe --tags --abbrev=0 --match 'v[0-9]*' HEAD^ 2>/dev/null || cat .ci/previous-commit)
previous_commit=$(git rev-parse --quiet --verify "$release^{commit}" 2>/dev/null || true)

# Each build replaces target/debug/firstcome, so steps that run beside a build use these copies.
plain="$target/kept/plain" fault="$target/kept/fault" previous="$target/kept/$previous_commit"
jepsen="$target/kept/jepsen" sim="$target/simulation/debug/sim"
profile="${GATE_PROFILE:-debug}"

has() { command -v "$1" >/dev/null; }
as_root() { if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo env PATH="$PATH" "$@"; fi; }
allows_namespaces() { as_root unshare --net --pid --fork --mount-proc true 2>/dev/null; }

# has_space GIB: whether the build folder and the folder for temporary files have that much free.
has_space() {
  mkdir -p "$target"
  df -Pm "$target" "${TMPDIR:-/tmp}" |
    awk -v gib="$1" 'NR > 1 && $4 < gib * 1024 { print "low disk:", $6, "has", $4, "MiB free, and needs", gib, "GiB"; exit 1 }'
}

# stop_processes NAME=VALUE: ends the processes with that variable, and their descendants. The variable
# also finds those whose parent has ended. They get five seconds to obey SIGTERM.
stop_processes() {
  local round ids more
  for round in {0..60}; do
    ids="" more=$(grep -slzxF "$1" /proc/[0-9]*/environ | cut -d / -f 3 | paste -sd ,) || true
    while [ -n "$more" ]; do ids+=" ${more//,/ }" more=$(pgrep -d , -P "$more" 2>/dev/null) || true; done
    [ -n "$ids" ] || break
    # shellcheck disable=SC2086 # One argument for each process.
    if ((round == 0)); then kill $ids; elif ((round >= 50)); then kill -KILL $ids; fi 2>/dev/null || true
    sleep 0.1
  done
}

# Installing tools

install_debian() {
  [ "$#" -gt 0 ] || return 0
  as_root apt-get update -q &&
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$@"
}

install_conda() {
  micromamba create --yes --quiet --prefix "$tools/$1" --channel conda-forge "$@" &&
    mkdir -p "$tools/bin" && ln -sf "$tools/$1"/bin/* "$tools/bin"
}

# This takes seconds from conda-forge, and minutes from source.
install_crate() {
  if has micromamba; then install_conda "$1"; else cargo install --locked --root "$tools" "$1"; fi
}

check_compilers() {
  has cargo || { echo "cargo is missing: install it from https://rustup.rs" && return 1; }
  has cc || install_debian gcc libc6-dev
}

# Ending a step that this machine cannot run

not_run() { echo "NOT RUN: $0: $*" && exit 0; }
need_namespaces() { allows_namespaces || not_run "this machine does not allow new namespaces"; }
need_previous() { [ -n "$previous_commit" ] || not_run "this clone lacks the previous release, $release"; }

# need_conda PROGRAM PACKAGE...: installs the packages if the program is missing.
need_conda() {
  has "$1" || has micromamba || not_run "$1 is missing, and so is micromamba, which installs it"
  has "$1" || install_conda "${@:2}"
}

# Building and testing. With `-p` instead of `--workspace`, cargo would build the dependencies again with
# fewer features.

# Gives a command only the CPU time that others leave. That suits builds, and the simulation, whose time is virtual.
idle() { nice -n 19 "$@"; }
build_tests() { idle cargo test --workspace --locked --no-run --quiet "$@"; }
nextest() { cargo nextest run --workspace --locked "$@"; }

# keep FILE RELEASE-FLAG...: copies the program that was just built.
keep() {
  [ "$profile" = debug ] || idle cargo build --release --locked -p firstcome -p firstcome-jepsen "${@:2}"
  install -D "$target/$profile/firstcome" "$1"
}

# harness COMMAND FLAG...: runs `jepsen`, by default on the plain program.
harness() { "$jepsen" "$1" --store "$target/jepsen/$0" --binary "${binary:-$plain}" "${@:2}"; }

# cell SECONDS WORKLOAD NEMESIS FLAG...: runs clients and faults on real processes, and judges the history.
cell() { harness run --calm 2 --seconds "$1" --workload "$2" --nemesis "${@:3}"; }

# distant_cell WORKLOAD NEMESIS FLAG...: runs a cell on three distant hosts.
distant_cell() {
  need_namespaces
  as_root "$jepsen" run --calm 2 --store "$target/jepsen-hosts/$0" --seconds 25 --binary "$plain" \
    --workload "$1" --nemesis "${@:2}"
}

# sweep SEEDS: simulates a cluster for each seed. The seeds are fixed, so a failure is a bug of the change.
sweep() { idle "$sim" sweep --short --seeds "$1" --jobs 2 --store "$target/sim-store"; }

# systemd_hosts SCRIPT ARGUMENT...: runs a browser script on hosts in namespaces of its own.
systemd_hosts() {
  need_namespaces
  as_root test -w "$(findmnt -t cgroup2 -fno TARGET)" || not_run "this machine does not allow new control groups"
  as_root tests/browser/run.sh "$1" "$plain" "${@:2}"
}
