#!/usr/bin/env bash
# Builds target/pgo/firstcome with profile-guided optimisation: once with counters, which a few sales on
# this machine fill, and again with what they counted.
#
#   deploy/pgo.sh            also writes the counts, target/pgo/firstcome.profdata
#   deploy/pgo.sh PROFILE    builds from those of an earlier run of the same commit
#
# Counting needs an llvm-profdata of rustc's LLVM version: `rustup component add llvm-tools`.
set -euo pipefail
given=${1:+$(realpath -e "$1")}
cd "$(dirname "$0")/.."

platform=$(rustc --print host-tuple)
PATH=$(rustc --print sysroot)/lib/rustlib/$platform/bin:$PATH
llvm=$(rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
if [[ -z $given && $(llvm-profdata --version 2>/dev/null) != *"version $llvm."* ]]; then
  echo "llvm-profdata $llvm is missing: rustup component add llvm-tools, or install llvm-tools=$llvm from conda-forge" >&2
  exit 1
fi
if ! command -v cc >/dev/null; then
  echo "a C compiler is missing: on Debian, apt-get install build-essential" >&2
  exit 1
fi
files=$(ulimit -Hn)
if [[ -z $given && $files != unlimited && $files -lt 8192 ]]; then
  echo "the sales on this machine need 8192 open files, and ulimit -Hn allows $files" >&2
  exit 1
fi

out=$PWD/target/pgo
built=$out/$platform/release/firstcome
profile=$out/firstcome.profdata
counts=$(mktemp -d)
trap 'rm -rf "$counts"' EXIT
mkdir -p "$out"

# Link-time optimisation pays only with a profile. Both builds need it, because it changes the names of the
# functions, by which the counts are found.
export CARGO_PROFILE_RELEASE_LTO=thin

# build FLAGS: with --target, build scripts and macros do not get them.
build() {
  RUSTFLAGS="${RUSTFLAGS:-} $1" cargo build --release --locked -p firstcome --target "$platform" --target-dir "$out"
}

train() (
  export LLVM_PROFILE_FILE=$counts/%p.profraw
  bench=("$built" bench --warmup 0)
  "${bench[@]}" --seconds 8
  "${bench[@]}" --seconds 5 --real-buyers 10000
  "${bench[@]}" --seconds 2 --pay --random-buyers --sales 4
  "${bench[@]}" --seconds 1 --connections 4 --products 100 --readers 4 \
    --read-path /v1/products --read-path '/v1/sales/{sale}' --read-path '/sales/{sale}'
  "${bench[@]}" --seconds 1 --sold-out
  "${bench[@]}" --seconds 1 --tls
  "${bench[@]}" --seconds 1 --draw 5000
  "$built" bench opening --buyers 12000 --within 10s
  "$built" rehearse --pages --sign-in code --buyers 1000 --units 100
)

if [ -z "$given" ]; then
  build -Cprofile-generate
  train
  llvm-profdata merge --output "$profile" "$counts"/*.profraw
elif [ "$given" != "$profile" ]; then
  cp "$given" "$profile"
fi
build "-Cprofile-use=$profile"
cp "$built" "$out/firstcome"
echo "$out/firstcome"
