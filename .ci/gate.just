# The steps of the gate, for .ci/run and for `just STEP`. Each is a bash script with the functions of
# .ci/steps.sh. Its group is the smallest mode that runs it, and a `setup` step runs when another needs it.
set script-interpreter := ['bash', '.ci/run-step']

# The order of each mode. Builds need the CPU and most tests wait, so they run side by side. The builds of
# the workspace replace each other's program, so they stay on one side.

_quick: format build-tests _test-and-lint
[parallel]
_test-and-lint: test lint

# Each browser keeps a core busy, so nothing runs beside them.
_gate: format _program-and-linters _cells-and-build _tests-and-simulation browser
[parallel]
_program-and-linters: program _linters
_linters: scripts workflows dependencies features advisories nextest
[parallel]
_cells-and-build: _cells build-tests
_cells: demo image chaos draw bucket vanish
[parallel]
_tests-and-simulation: _tests _lint-and-simulation
_tests: test test-fault
_lint-and-simulation: lint liveness

_all: _gate _more-cells-and-builds test-next previous-verifier damage-sweep _tools-and-simulation compose _timed
[parallel]
_more-cells-and-builds: _more-cells _more-builds
_more-cells: accounts payments variants call-off other-shop withdrawal power rollback damage volume backup soak \
    upgrade upgrade-draw bucket-all bucket-hosts minio
_more-builds: build-previous build-next docs lint-other-builds
[parallel]
_tools-and-simulation: _tools simulation
_tools: test-tools prove _mail-and-bridge _hosts
[parallel]
_mail-and-bridge: postfix pretix
[parallel]
_hosts: unattended going-live live-shop
# These judge timing, so nothing runs beside them.
_timed: kubernetes bare-majority distance-80 distance-300 blip blip-300 large-packets slow-node closed-port \
    vanish-in-drop

# Checks the free space. Nodes refuse writes below 1 GiB, so tests fail in confusing ways near that.
[script, group('setup')]
disk:
    has_space "${GATE_FREE_GIB:-2}"

[script, group('setup')]
compilers: disk
    check_compilers

# Installs the browser, Node, Python and the tools for test hosts.
[script, group('setup')]
system-tools: disk
    missing=()
    for tool in chromium curl openssl shellcheck; do has "$tool" || missing+=("$tool"); done
    has pgrep || missing+=(procps)
    has npm || missing+=(nodejs npm)
    python3 -c 'import ensurepip' 2>/dev/null || missing+=(python3 python3-venv)
    [ -n "$(fc-list :lang=ko 2>/dev/null)" ] || missing+=(fontconfig fonts-noto-cjk)
    if allows_namespaces && ! { has buildah && has ip; }; then missing+=(buildah ca-certificates iproute2); fi
    install_debian "${missing[@]}"

# Installs the proxies and servers that the product is tested with.
[script, group('setup')]
servers: system-tools
    missing=()
    for tool in caddy haproxy nginx pebble; do has "$tool" || missing+=("$tool"); done
    has promtool || missing+=(prometheus)
    has systemd-analyze || missing+=(systemd)
    has dnsmasq || missing+=(dnsmasq-base)
    has certutil || missing+=(libnss3-tools)
    if ! has postfix || ! has saslpasswd2; then
        missing+=(postfix sasl2-bin libsasl2-modules)
        # This keeps the package from starting a mail server of its own.
        as_root debconf-set-selections <<<'postfix postfix/main_mailer_type select No configuration'
    fi
    install_debian "${missing[@]}"
    has weed || ! has micromamba || install_conda seaweedfs

[script, group('setup')]
cargo-tools: compilers
    for tool in cargo-deny cargo-machete; do has "$tool" || install_crate "$tool"; done

[script, group('setup')]
nextest: compilers
    has cargo-nextest || install_crate cargo-nextest

# Builds the program and the harness, with the features that all tests use.
[script, group('setup')]
program: compilers
    build_tests --test repo --test judges
    keep "$plain"
    install "$target/$profile/jepsen" "$jepsen"
    du --si "$plain"

[script, group('setup')]
build-tests: compilers
    build_tests

# Builds a program with failpoints, seeded bugs and a disk that loses what was not synced.
[script, group('setup')]
build-fault: program
    build_tests --features firstcome/debug-fault --test fault --test browser
    keep "$fault" --features fault

next := '--features firstcome/next,firstcome-storage/next,firstcome/otlp --test next --test otlp'

# Builds a program that stands in for a later release, and sends spans to a collector.
[script, group('setup')]
build-next: compilers
    build_tests {{ next }}

# Builds the previous release.
[script, group('setup')]
build-previous: compilers
    need_previous
    [ ! -x "$previous" ] || exit 0
    clone=$(mktemp -d)
    trap 'rm -rf "$clone"' EXIT
    git clone --quiet --shared --no-checkout . "$clone"
    git -C "$clone" checkout --quiet --detach "$previous_commit"
    # With our profiles, which end both manifests, our settings and a test named, it shares our tests' dependencies.
    sed -i '/^\[profile\./,$d' "$clone/Cargo.toml"
    sed -n '/^\[profile\./,$p' Cargo.toml >>"$clone/Cargo.toml"
    cp .cargo/config.toml "$clone/.cargo"
    cd "$clone"
    # The wrapper makes cargo cache its crates apart from ours, which it would otherwise mistake them for.
    RUSTC_WORKSPACE_WRAPPER=env idle cargo build --workspace --locked --target-dir "$target" --bin firstcome --test repo
    install -D "$target/debug/firstcome" "$previous"

# Builds the simulation. Clippy would compile all of it once more: `just sim-lint`.
[script, group('setup')]
build-simulation: compilers
    cd jepsen/sim
    cargo fmt --check
    RUSTFLAGS="--cfg simulation --cfg tokio_unstable -D warnings" idle cargo build --locked --target-dir "$target/simulation"

[script, group('quick')]
format: compilers
    cargo fmt --all --check

# Runs the README's `cargo test --workspace`.
[script, group('quick')]
test: build-tests
    cargo test --workspace --locked --no-fail-fast

[script, group('quick')]
lint: compilers
    # Clippy locks the build folder, so it lets a `cargo test` beside it find its programs first.
    sleep 3
    idle cargo clippy --workspace --all-targets --locked -- -D warnings
    # `--all-targets` leaves out the tests that run only when named. This checks just those.
    idle cargo clippy --workspace --test tools --locked -- -D warnings

# Lints Python, JavaScript and shell.
[script, group('gate')]
scripts: system-tools
    .ci/check-scripts "$target/script-tools"

[script, group('gate')]
workflows: system-tools
    need_conda actionlint actionlint
    actionlint

# Checks that no crate has an unknown source or licence, and that none is unused.
[script, group('gate')]
dependencies: cargo-tools
    cargo deny --log-level error check bans licenses sources
    cargo machete

# Checks that the program has no test crate, and that the tests reuse what `cargo run` has built.
[script, group('gate')]
features: compilers
    crates() { cargo tree --locked --prefix none --format '{p} {f}' "$@" | sed 's/ (\*)$//' | sort -u; }
    shipped=$(crates --edges normal,build)
    tested=$(crates --workspace --edges normal,build,dev)
    if grep -E 'firstcome-(testing|sim-disk)' <<<"$shipped"; then exit 1; fi
    ! comm -23 <(echo "$shipped") <(echo "$tested") | sed 's/^/tests have other features of /' | grep .

[script, group('gate')]
advisories: cargo-tools
    timeout 20 git ls-remote --quiet https://github.com/rustsec/advisory-db HEAD &>/dev/null ||
        not_run "their database on github.com cannot be reached"
    cargo deny check advisories

[script, group('gate')]
demo: program
    "$plain" demo --buyers 600 --units 150

# Builds the container image, and runs it.
[script, group('gate')]
image: program system-tools
    need_namespaces
    as_root deploy/check-image.sh "$plain"

[script, group('gate')]
chaos: program
    cell 60 flash_sale chaos
[script, group('gate')]
draw: program
    cell 20 draw kill
[script, group('gate')]
vanish: program system-tools
    distant_cell clicks vanish

# Loses, clones, restores and reopens a shop whose bucket misbehaves.
[script, group('gate')]
bucket: program
    harness bucket --nemesis lose_all,older_backup,clone,interrupted --stride 9

[script, group('gate')]
test-fault: build-fault nextest
    nextest --features firstcome/debug-fault --test fault

# Simulates a few seeds, to find stalls.
[script, group('gate')]
liveness: build-simulation
    sweep 1..9

[script, group('gate')]
browser: build-fault nextest system-tools
    nextest --features firstcome/debug-fault --test browser --profile browser

[script, group('all')]
accounts: program
    cell 20 accounts kill
[script, group('all')]
payments: program
    cell 20 payments kill
[script, group('all')]
variants: program
    cell 20 variants kill
[script, group('all')]
call-off: program
    cell 20 call_off kill
[script, group('all')]
other-shop: program
    cell 20 other_shop kill
[script, group('all')]
withdrawal: program
    cell 20 withdrawal kill
[script, group('all')]
power: build-fault
    binary="$fault" cell 60 orders_once chaos --fault-binary "$fault"
[script, group('all')]
rollback: program
    cell 40 flash_sale rollback
[script, group('all')]
damage: program
    cell 60 orders_once damage
[script, group('all')]
volume: program
    cell 60 orders_once volume
[script, group('all')]
backup: program
    cell 20 orders_once backup
[script, group('all')]
upgrade: program build-previous
    need_previous && cell 20 flash_sale upgrade --previous "$previous"
[script, group('all')]
upgrade-draw: program build-previous
    need_previous && cell 20 draw upgrade --previous "$previous"

# Checks that a run can continue on the data of another.
[script, group('all')]
soak: program
    harness soak --minutes 1 --segments 2 --nodes 3 --calm 2

[script, group('all')]
bucket-all: program
    harness bucket
[script, group('all')]
bucket-hosts: program
    harness bucket --hosts 3 --nemesis flaky,lose_all,old_host,refused_reopening
[script, group('all')]
minio: program system-tools
    need_conda minio minio-server
    jepsen/minio.sh "$jepsen" --store "$target/jepsen/minio" --binary "$plain" --stride 5

[script, group('all')]
docs: compilers
    # With the examples, the docs have the features of the tests, and share the dependencies with clippy.
    RUSTDOCFLAGS="-D warnings" idle cargo doc --no-deps --workspace --locked --lib --bins --examples

[script, group('all')]
lint-other-builds: compilers
    idle cargo clippy --workspace --all-targets --locked \
        --features firstcome/debug-fault,firstcome/next,firstcome/otlp,firstcome-micro/run -- -D warnings

# Runs the next build on the files of both builds, and in one cluster with the plain build.
[script, group('all')]
test-next: program build-next nextest
    PLAIN_BINARY="$plain" nextest {{ next }}

# Checks that the previous release can verify this one's draws.
[script, group('all')]
previous-verifier: build-previous nextest
    need_previous
    PREVIOUS_BINARY="$previous" nextest --test cli --run-ignored only the_previous_release

[script, group('all')]
damage-sweep: build-tests nextest
    DAMAGE_CASES=0..320 nextest --test cli damage_sweep

# Runs the tests that need third-party tools.
[script, group('all')]
test-tools: nextest servers
    has weed || skipped=(--skip bucket::)
    nextest --test tools --test-threads "$(($(nproc) + 1))" -- "${skipped[@]}"
    has weed || not_run "the tests of S3 need SeaweedFS, or micromamba to install it"

# Checks that the tests find the seeded bugs.
[script, group('all')]
prove: program
    "$jepsen" prove --quick --target-dir "$target" --out "$target/jepsen/prove.json"

[script, group('all')]
simulation: build-simulation
    idle "$sim" meta --count 3
    idle "$sim" distance
    sweep 9..65
    # In this seed, a follower's disk fails between a write's commit and its response.
    sweep 463..464

[script, group('all')]
postfix: program servers
    as_root python3 tests/tools/postfix.py "$plain"
[script, group('all')]
pretix: program system-tools
    python3 tests/tools/pretix.py "$plain" "$target/pretix"

[script, group('all')]
unattended: program servers
    need_conda weed seaweedfs
    systemd_hosts unattended
[script, group('all')]
going-live: program servers
    systemd_hosts hosts
[script, group('all')]
live-shop: program servers build-previous
    need_previous && systemd_hosts live-shop "$previous"

[script, group('all')]
compose: program system-tools
    need_namespaces
    need_conda docker-compose docker-compose
    has podman || install_debian podman crun netavark aardvark-dns iptables
    as_root tests/containers/compose.py "$plain"

[script, group('all')]
kubernetes: program system-tools build-previous
    need_previous && need_namespaces
    need_conda kube-apiserver kubernetes-server kubernetes-client etcd
    as_root tests/containers/kubernetes.py "$plain" "$previous" "$previous_commit"

[script, group('all')]
bare-majority: program
    cell 50 register bare_majority
[script, group('all')]
distance-80: program system-tools
    distant_cell clicks distance --round-trip 80
[script, group('all')]
distance-300: program system-tools
    distant_cell clicks distance --round-trip 300
[script, group('all')]
blip: program system-tools
    distant_cell clicks blip
[script, group('all')]
blip-300: program system-tools
    distant_cell clicks blip --round-trip 300
[script, group('all')]
large-packets: program system-tools
    distant_cell clicks large_packets
[script, group('all')]
slow-node: program system-tools
    distant_cell clicks slow_node
[script, group('all')]
closed-port: program system-tools
    distant_cell clicks closed_port
[script, group('all')]
vanish-in-drop: program system-tools
    distant_cell pages vanish
