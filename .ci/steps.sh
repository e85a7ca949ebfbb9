# The steps of the gate. .ci/run reads this file, whose end lists them in order.
# shellcheck shell=bash disable=SC2154 # .ci/run sets the variables.

# shellcheck source=.ci/tools.sh
source .ci/tools.sh

# Free space in GiB. Nodes refuse writes below 1 GiB, so tests fail in confusing ways near that.
low_disk_gib=2
full_gate_gib=10

[ "$mode" != all ] || export FULL_TOUR=1

release=$(git describe --tags --abbrev=0 --match 'v[0-9]*' HEAD^ 2>/dev/null || cat .ci/previous-commit)
previous_commit=$(git rev-parse --quiet --verify "$release^{commit}" 2>/dev/null || true)
plain="$target/kept/plain" fault="$target/kept/fault" previous="$target/kept/$previous_commit"
jepsen="$target/kept/jepsen"

# has_space GIB: whether the build folder and the folder for temporary files have that much free.
has_space() {
  local folder free_mib
  for folder in "$target" "$log"; do
    free_mib=$(df -Pk "$folder" | awk 'NR == 2 { print int($4 / 1024) }')
    if [ "$free_mib" -lt $(($1 * 1024)) ]; then
      echo "low disk: $folder has $free_mib MiB free, and needs $1 GiB"
      return 1
    fi
  done
}

# A few steps need less space than the whole gate. The command that repeats a gate after this check has
# failed names the check itself, and needs as much as that gate did.
check_disk() {
  if [ "$mode" = quick ] || [[ "${#named[@]}" -gt 0 && " ${named[*]} " != *" disk "* ]]; then
    has_space "$low_disk_gib"
  else
    has_space "$full_gate_gib"
  fi
}

# .ci/run calls this with the name of each step that fails.
explain_failure() {
  [ "$1" = disk ] || has_space "$low_disk_gib" || echo "this is the likely cause: nodes refuse writes below 1 GiB"
}

# Each of the next four functions runs a command if this machine can, and otherwise reports why not.
with_namespaces() {
  if allows_namespaces; then "$@"; else not_run "this machine does not allow new namespaces"; fi
}

with_control_groups() {
  if as_root test -w "$(findmnt -t cgroup2 -fno TARGET)"; then
    "$@"
  else
    not_run "this machine does not allow new control groups"
  fi
}

with_previous() {
  if [ -n "$previous_commit" ]; then "$@"; else not_run "this clone lacks the previous release, $release"; fi
}

with_s3() {
  if has weed; then "$@"; else not_run "SeaweedFS is missing, and so is micromamba, which installs it"; fi
}

workflows() {
  if has actionlint || has micromamba; then
    { has actionlint || from_conda actionlint actionlint; } && actionlint
  else
    not_run "actionlint is missing, and so is micromamba, which installs it"
  fi
}

advisories() {
  if timeout 20 git ls-remote --quiet https://github.com/rustsec/advisory-db HEAD >/dev/null 2>&1; then
    cargo deny check advisories
  else
    not_run "their database on github.com cannot be reached"
  fi
}

# Nothing comes from an unknown source or under an unknown licence, and nothing is unused.
dependencies() {
  cargo deny --log-level error check bans licenses sources && cargo machete
}

# features CARGO-FLAG...: each crate of a build, with its features.
features() {
  cargo tree --locked --prefix none --format '{p} {f}' "$@" | sed 's/ (\*)$//' | sort -u
}

# None of our test crates is in the program. The tests turn on no further feature of any crate, because that
# would make them compile again what `cargo run` has built.
same_features() {
  features --edges normal,build >"$log/program" &&
    features --workspace --edges normal,build,dev >"$log/tested" &&
    ! grep -E 'firstcome-(testing|sim-disk)' "$log/program" &&
    ! comm -23 "$log/program" <(sort -u "$log/tested") | sed 's/^/tests have other features of /' | grep .
}

# `--all-targets` leaves out the tests that run only when named. The second call checks just those.
lint() {
  # Clippy locks the build folder, so it lets a `cargo test` beside it find its programs first.
  sleep 3
  cargo clippy --workspace --all-targets --locked -- -D warnings &&
    cargo clippy --workspace --test tools --locked -- -D warnings
}

lint_other_builds() {
  cargo clippy --workspace --all-targets --locked \
    --features firstcome/debug-fault,firstcome/next,firstcome/otlp,firstcome-micro/run -- -D warnings
}

# Tests are chosen by name in the whole workspace: with `-p`, cargo would build the dependencies again
# with fewer features.
tests() {
  cargo test --workspace --locked --no-fail-fast --config "target.'cfg(unix)'.runner = '.ci/time-tests'" "$@" 2>&1 |
    record_tests
}

build_tests() {
  cargo test --workspace --locked --no-run --quiet "$@"
}

test_tools() {
  local skipped=()
  has weed || { skipped=(--skip bucket::) && not_run "the tests of S3 need SeaweedFS, or micromamba to install it"; }
  tests --test tools -- --test-threads "$(($(nproc) + 1))" "${skipped[@]}"
}

# A build with failpoints, seeded bugs and a disk that loses what was not synced.
fault_build=(--features firstcome/debug-fault)

# A build that stands in for a later release, alone on files of both, and in one cluster with the
# plain build. It also sends spans to a collector.
next_tests=(--features "firstcome/next,firstcome-storage/next,firstcome/otlp" --test next --test otlp)

test_next() {
  PLAIN_BINARY="$plain" tests "${next_tests[@]}"
}

damage_sweep() {
  DAMAGE_CASES=0..320 tests --test cli damage_sweep
}

previous_verifier() {
  PREVIOUS_BINARY="$previous" tests --test cli -- --ignored the_previous_release
}

# keep FILE RELEASE-FLAG...: copies the program that was just built to where no other build overwrites it.
keep() {
  if [ "$profile" = release ]; then
    cargo build --release --locked -p firstcome -p firstcome-jepsen "${@:2}" || return
  fi
  cp "$target/$profile/firstcome" "$1"
}

# Naming a test of each package builds its program with the features that all tests use.
build_program() {
  build_tests --test repo --test judges && keep "$plain" && cp "$target/$profile/jepsen" "$jepsen"
}

build_fault() {
  build_tests "${fault_build[@]}" --test fault --test browser && keep "$fault" --features fault
}

# A debug build of the previous release. With our profiles, which end both manifests, and with a test named,
# it shares the dependencies of our tests. The wrapper makes cargo cache its crates apart from ours,
# which it would otherwise mistake them for.
build_previous() (
  [ ! -x "$previous" ] || return 0
  git clone --quiet --shared --no-checkout . "$log/previous" &&
    git -C "$log/previous" checkout --quiet --detach "$previous_commit" &&
    sed -i '/^\[profile\./,$d' "$log/previous/Cargo.toml" &&
    sed -n '/^\[profile\./,$p' Cargo.toml >>"$log/previous/Cargo.toml" &&
    cd "$log/previous" &&
    RUSTC_WORKSPACE_WRAPPER="env" cargo build --workspace --locked --target-dir "$target" \
      --bin firstcome --test repo &&
    cp "$target/debug/firstcome" "$previous"
)

# With the examples, the docs have the features of the tests, and share the dependencies with clippy.
build_docs() {
  RUSTDOCFLAGS="-D warnings" cargo doc --no-deps --workspace --locked --lib --bins --examples
}

sim="$target/simulation/debug/sim"

# The simulation is a workspace of its own, and shares no build with the rest. Clippy would compile all
# of it once more: `just sim-lint`.
build_simulation() (
  cd jepsen/sim && cargo fmt --check &&
    RUSTFLAGS="--cfg simulation --cfg tokio_unstable -D warnings" \
      cargo build --locked --target-dir "$target/simulation"
)

# sweep SEEDS: simulates a cluster for each seed. The seeds are the same every time, so a failure is a
# bug of the change.
sweep() {
  "$sim" sweep --short --seeds "$1" --jobs 2 --store "$target/sim-store"
}

# In seed 463, a follower's disk fails between a write's commit and its response.
simulate() {
  "$sim" meta --count 3 && "$sim" distance && sweep 9..65 && sweep 463..464
}

postfix_cases() {
  as_root python3 tests/tools/postfix.py "$plain" 2>&1 | record_tests
}

pretix_case() {
  python3 tests/tools/pretix.py "$plain" "$target/pretix" 2>&1 | record_tests
}

# cell SECONDS WORKLOAD NEMESIS PROGRAM FLAG...: runs clients and faults on real processes, and judges
# the history with every checker.
cell() {
  "$jepsen" run --calm 2 --store "$target/jepsen/$step_name" --seconds "$1" --workload "$2" --nemesis "$3" \
    --binary "${@:4}"
}

# bucket_runs FLAG...: loses, clones, restores and reopens a shop whose bucket misbehaves.
bucket_runs() {
  "$jepsen" bucket --store "$target/jepsen/$step_name" --binary "$plain" "$@"
}

# Two segments of a soak, to check that a run can continue on the data of another.
short_soak() {
  "$jepsen" soak --minutes 1 --segments 2 --nodes 3 --calm 2 --store "$target/jepsen/$step_name" --binary "$plain"
}

minio_runs() {
  if ! has minio && ! has micromamba; then
    not_run "MinIO is missing, and so is micromamba, which installs it"
    return
  fi
  has minio || from_conda minio minio-server || return
  jepsen/minio.sh "$jepsen" --store "$target/jepsen/$step_name" --binary "$plain" --stride 5
}

kubernetes_cases() {
  if ! has kube-apiserver && ! has micromamba; then
    not_run "Kubernetes is missing, and so is micromamba, which installs it"
    return
  fi
  has kube-apiserver || from_conda kubernetes kubernetes-server kubernetes-client etcd || return
  as_root env PATH="$PATH" tests/containers/kubernetes.py "$plain" "$previous" "$previous_commit" 2>&1 | record_tests
}

compose_cases() {
  if ! has docker-compose && ! has micromamba; then
    not_run "Compose is missing, and so is micromamba, which installs it"
    return
  fi
  has docker-compose || from_conda compose docker-compose || return
  has podman || install podman crun netavark aardvark-dns iptables || return
  as_root env PATH="$PATH" tests/containers/compose.py "$plain" 2>&1 | record_tests
}

# distant_cell WORKLOAD NEMESIS FLAG...: runs a cell on three distant hosts.
distant_cell() {
  with_namespaces as_root "$jepsen" run --calm 2 --store "$target/jepsen-hosts/$step_name" --seconds 25 \
    --binary "$plain" --workload "$1" --nemesis "${@:2}"
}

# systemd_hosts SCRIPT ARGUMENT...: runs a browser script on hosts in namespaces of its own. PATH is passed
# on because sudo would reset it.
systemd_hosts() {
  with_namespaces with_control_groups as_root env PATH="$PATH" tests/browser/run.sh "$1" "$plain" "${@:2}"
}

# With this niceness, a step gets only the CPU time that others leave. That suits work which may be delayed
# at any point: builds, and the simulation, whose time is virtual.
idle=19

step disk setup "" check_disk
step compilers setup disk compilers
step format quick compilers cargo fmt --all --check
step system-tools setup disk system_tools
step servers setup system-tools servers
step cargo-tools setup compilers cargo_tools
step scripts gate system-tools .ci/check-scripts "$target/script-tools"
step workflows gate system-tools workflows
step dependencies gate cargo-tools dependencies
step features gate compilers same_features
step advisories gate cargo-tools advisories

# Each build replaces target/debug/firstcome, so only steps that use the kept copies may run beside one.
step program setup compilers build_program && beside system-tools $idle
step build-fault setup program build_fault

step demo gate program "$plain" demo --buyers 600 --units 150
step image gate "program system-tools" with_namespaces as_root deploy/check-image.sh "$plain"
step chaos gate program cell 60 flash_sale chaos "$plain"
step draw gate program cell 20 draw kill "$plain"
step bucket gate program bucket_runs --nemesis lose_all,older_backup,clone,interrupted --stride 9
step vanish gate "program system-tools" distant_cell clicks vanish
step build-tests setup compilers build_tests && beside demo $idle

step test quick "build-tests program" tests
step lint quick compilers lint && beside test $idle
step test-fault gate build-fault tests "${fault_build[@]}" --test fault
step build-simulation setup compilers build_simulation && beside test-fault $idle
step liveness gate build-simulation sweep 1..9
# Each browser keeps a core busy.
step browser gate "build-fault system-tools" tests "${fault_build[@]}" --test browser -- --test-threads "$(nproc)"

for workload in accounts payments variants call_off other_shop withdrawal; do
  step "${workload/_/-}" all program cell 20 "$workload" kill "$plain"
done
step build-previous setup compilers with_previous build_previous && beside accounts $idle
step power all build-fault cell 60 orders_once chaos "$fault" --fault-binary "$fault"
step upgrade all "program build-previous" with_previous cell 20 flash_sale upgrade "$plain" --previous "$previous"
step upgrade-draw all "program build-previous" with_previous cell 20 draw upgrade "$plain" --previous "$previous"
step build-next setup compilers build_tests "${next_tests[@]}" && beside power $idle
step rollback all program cell 40 flash_sale rollback "$plain"
step damage all program cell 60 orders_once damage "$plain"
step volume all program cell 60 orders_once volume "$plain"
step backup all program cell 20 orders_once backup "$plain"
step soak all program short_soak
step bucket-all all program bucket_runs
step bucket-hosts all program bucket_runs --hosts 3 --nemesis flaky,lose_all,old_host,refused_reopening
step minio all "program system-tools" minio_runs
step test-next all "program build-next" test_next
step previous-verifier all build-previous with_previous previous_verifier
step damage-sweep all build-tests damage_sweep
step test-tools all "compilers servers" test_tools
step prove all program "$jepsen" prove --quick --target-dir "$target" --out "$target/jepsen/prove.json"
step postfix all "program servers" postfix_cases
step pretix all "program system-tools" pretix_case && beside postfix
step docs all compilers build_docs && beside postfix $idle

# These three spend most of their time waiting.
step unattended all "program servers" with_s3 systemd_hosts unattended
step going-live all "program servers" systemd_hosts hosts && beside unattended
step live-shop all "program servers build-previous" with_previous systemd_hosts live-shop "$previous" && beside unattended
step lint-other-builds all compilers lint_other_builds && beside unattended $idle
step simulation all build-simulation simulate && beside test-tools $idle

step compose all "program system-tools" with_namespaces compose_cases

# These judge timing, so nothing runs beside them.
step kubernetes all "program system-tools build-previous" with_previous with_namespaces kubernetes_cases
step bare-majority all program cell 50 register bare_majority "$plain"
step distance-80 all "program system-tools" distant_cell clicks distance --round-trip 80
step distance-300 all "program system-tools" distant_cell clicks distance --round-trip 300
step blip all "program system-tools" distant_cell clicks blip
step blip-300 all "program system-tools" distant_cell clicks blip --round-trip 300
step large-packets all "program system-tools" distant_cell clicks large_packets
step slow-node all "program system-tools" distant_cell clicks slow_node
step closed-port all "program system-tools" distant_cell clicks closed_port
step vanish-in-drop all "program system-tools" distant_cell pages vanish
