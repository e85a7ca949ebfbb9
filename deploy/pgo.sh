#!/usr/bin/env bash
# Builds target/pgo/firstcome with profile-guided optimisation: once with counters, which a few sales on
# this machine fill, and again with what they counted. docs/performance.md says what that gains.
#
# Needs an llvm-profdata of rustc's LLVM version: `rustup component add llvm-tools`, or one on the PATH.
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

# train ARGUMENTS: bench kills its nodes, so %c has them count straight into their files.
train() {
  LLVM_PROFILE_FILE=$counts/%p%c.profraw "$built" "$@" >/dev/null
}

build "-Cprofile-generate -Cllvm-args=-runtime-counter-relocation"
train bench --seconds 10
train bench --seconds 5 --random-buyers --sales 4
train bench --seconds 2 --connections 4 --products 100 --readers 2
train demo
llvm-profdata merge --output "$counts/all.profdata" "$counts"/*.profraw
build "-Cprofile-use=$counts/all.profdata"
cp "$built" "$out/firstcome"
echo "$out/firstcome"
