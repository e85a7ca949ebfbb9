# Each recipe here is one plain command. The steps of the gate are imported.
import '.ci/gate.just'

# All checks that a change must pass. Writes only build output.
[group('everyday')]
check:
    .ci/run

# Format, clippy and the tests that need no other tools: for each commit.
[group('everyday')]
quick:
    .ci/run --quick

# Applies clippy's automatic fixes and formats the code.
[group('everyday')]
fix:
    cargo clippy --workspace --all-targets --fix --allow-dirty --allow-staged && cargo fmt --all

# Starts three nodes on this machine, runs a sale with the leader killed, and keeps the nodes up.
[group('everyday')]
cluster:
    cargo run --release -- demo --keep-running

# Kills real nodes with SIGKILL for 30 s and checks the recorded history.
[group('everyday')]
jepsen:
    cargo build --release --workspace && target/release/jepsen run

# Checks the code of the simulation alone.
[group('everyday')]
sim-lint:
    cd jepsen/sim && cargo clippy --all-targets --locked -- -D warnings

# Simulates whole clusters in one process and virtual time: 64 seeds.
[group('everyday')]
sim:
    cd jepsen/sim && cargo run -p firstcome-sim -- sweep --short --seeds 1..65 --jobs 2

# Builds the product with the harness, the fault build, the next build, and the simulation.
[group('long')]
builds:
    cargo build --release --workspace && cargo build --release --features fault --target-dir target/fault && cargo build --release --features next --target-dir target/next && cd jepsen/sim && cargo build

# All long jobs need `just builds` first. The matrix also needs root, iproute2 and iptables.

# Runs the next three recipes, then ten workloads under nine nemeses: over two hours on two cores.
[group('long')]
long-matrix: long-hosts long-operations long-upgrade
    target/release/jepsen matrix --seconds 60 --fault-binary target/fault/release/firstcome --alternate '--network proxy' --alternate '--network netns' --alternate '--network proxy --certs' --workloads flash_sale,orders_once,order_set,conservation,sessions,accounts,variants,call_off,withdrawal,other_shop --nemeses kill,pause,partition,link,power,disk,clock,membership,abuse

# Measures what each fault of distant hosts costs, three times.
[group('long')]
long-hosts:
    target/release/jepsen matrix --seconds 30 --times 3 --workloads clicks --nemeses distance,blip,closed_port,large_packets,slow_node,vanish

# Backs up, recovers, replaces members and rotates certificates under load.
[group('long')]
long-operations:
    target/release/jepsen matrix --seconds 60 --alternate='--nodes 3' --alternate=--certs --workloads flash_sale,orders_once,order_set,sessions --nemeses backup,recover,replace,certs

# Rolls between this build and the next build under load, then raises the feature level.
[group('long')]
long-upgrade:
    target/release/jepsen matrix --seconds 60 --binary target/next/release/firstcome --alternate='--nodes 3' --alternate=--certs --workloads flash_sale,orders_once,sessions,accounts --nemeses upgrade -- --previous target/release/firstcome

# Runs five nodes under chaos for half an hour; each segment continues on the data of the last one.
[group('long')]
long-soak:
    target/release/jepsen soak --minutes 30 --nodes 5 --nemesis chaos --fault-binary target/fault/release/firstcome

# Measures what 10 000 connections that misuse the API leave of one buyer's purchases.
[group('long')]
long-abuse:
    cargo run --release -- bench --connections 1 --products 1000 --readers 3333 --seconds 6 --abuse

# Runs three nodes at full rate for an hour, and shows what grows.
[group('long')]
long-growth:
    cargo build --release && bench/soak.sh target/release/firstcome 60 target/soak

# Restarts three nodes in turn, twenty times, while buyers order.
[group('long')]
long-restarts:
    ROUNDS=20 cargo test --workspace --test cli rolling_restart -- --nocapture

# Restarts a follower 30 times while the third node is down, and shows how soon the shop sold again.
[group('long')]
long-bare-majority:
    target/release/jepsen run --workload register --nemesis bare_majority --seconds 310

# Builds the release files twice, and checks that they are identical. Needs cargo-cyclonedx.
[group('long')]
long-release:
    deploy/dist.sh --twice

# Simulates a thousand seeds.
[group('long')]
long-sim:
    cd jepsen/sim && cargo run --release -p firstcome-sim -- sweep --seeds 1000..2000 --jobs 2

# Checks that every seeded bug is found by every test layer that must find it.
[group('long')]
long-prove:
    target/release/jepsen prove --fault-binary target/fault/release/firstcome

# Runs all fuzz targets for five minutes each. Needs cargo-fuzz.
[group('long')]
long-fuzz:
    for t in $(ls jepsen/fuzz/corpus); do mkdir -p target/fuzz/$t && cargo fuzz run --sanitizer none --fuzz-dir jepsen/fuzz --features libfuzzer $t target/fuzz/$t jepsen/fuzz/corpus/$t -- -max_total_time=300 || exit 1; done

# Checks the property tests on 20 000 histories each.
[group('long')]
long-properties:
    PROPTEST_CASES=20000 cargo test --release -p firstcome-domain --test rules properties

# Has payment providers fail in 10 000 different ways.
[group('long')]
long-payments:
    PROPTEST_CASES=10000 cargo test -p firstcome-api --test api money_and_stock_stay_consistent_under_random_provider_faults

# Mutation tests of the domain rules: every mutant must fail a test. Needs cargo-mutants.
[group('long')]
long-mutants:
    cargo mutants --jobs 2 --package firstcome-domain

# Mutation tests of the harness's checkers. Needs cargo-mutants.
[group('long')]
long-mutants-judges:
    cargo mutants --jobs 2 --package firstcome-jepsen -- --lib --test judges -- --skip rehearsal --skip proxy

# Measures purchases per second on three local nodes.
[group('everyday')]
bench:
    cargo run --release -- bench

# Replaces the viewer of /docs by another version of Swagger UI, from npm.
[group('everyday')]
swagger-ui version:
    cd api/src/route/meta/assets/swagger-ui && npm pack --silent swagger-ui-dist@{{version}} && tar xzf *.tgz --strip-components=1 package/NOTICE package/swagger-ui-bundle.js package/swagger-ui-bundle.js.LICENSE.txt package/swagger-ui.css && gzip -9nf swagger-ui-bundle.js swagger-ui.css && rm *.tgz && echo {{version}} >VERSION
