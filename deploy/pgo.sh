#!/usr/bin/env bash
# Builds target/pgo/firstcome with profile-guided optimisation: once with counters, which a few sales on
# this machine fill, and again with what they counted. docs/performance.md says what that gains.
#
# Needs pgrep, and an llvm-profdata of rustc's LLVM version: `rustup component add llvm-tools`.
set -euo pipefail
cd "$(dirname "$0")/.."

platform=$(rustc --print host-tuple)
PATH=$(rustc --print sysroot)/lib/rustlib/$platform/bin:$PATH
llvm=$(rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
if [[ $(llvm-profdata --version 2>/dev/null) != *"version $llvm."* ]]; then
  echo "llvm-profdata $llvm is missing: rustup component add llvm-tools" >&2
  exit 1
fi

out=$PWD/target/pgo
built=$out/$platform/release/firstcome
counts=$(mktemp -d)
trap 'rm -rf "$counts"' EXIT

# build FLAGS: with --target, build scripts and macros do not get them.
build() {
  RUSTFLAGS=$1 cargo build --release --locked -p firstcome --target "$platform" --target-dir "$out"
}

train() (
  cd "$counts"
  export LLVM_PROFILE_FILE=$counts/%p.profraw
  "$built" cluster start >cluster.log 2>&1 &
  cluster=$!
  trap 'kill -INT "$cluster" 2>/dev/null && wait' EXIT
  urls=()
  until [ "${#urls[@]}" -eq 3 ]; do
    kill -0 "$cluster" || { cat cluster.log >&2; exit 1; }
    sleep 1
    mapfile -t urls < <(grep -o 'http://[0-9.:]*' cluster.log | sort -u)
  done
  bench=("$built" bench --key-file cluster/master.key "${urls[@]/#/--url=}")
  "${bench[@]}" --seconds 10
  "${bench[@]}" --seconds 5 --random-buyers --sales 4
  "${bench[@]}" --seconds 2 --connections 4 --products 100 --readers 2
  "${bench[@]}" --seconds 1 --sold-out
  # A node writes its counts when it exits in order.
  pkill -P "$cluster"
  while pgrep -P "$cluster" --runstates R,S,D >/dev/null; do sleep 1; done
)

build -Cprofile-generate
train
llvm-profdata merge --output "$counts/all.profdata" "$counts"/*.profraw
build "-Cprofile-use=$counts/all.profdata"
cp "$built" "$out/firstcome"
echo "$out/firstcome"
