#!/usr/bin/env bash
# Builds the release files of the last commit into target/dist: an archive with the program, the profile
# that guided its optimisation, a software bill of materials (SBOM), and their checksums. Uncommitted
# changes are left out.
#
#   deploy/dist.sh                   builds once
#   deploy/dist.sh --twice           builds again in another directory, and fails if a byte differs
#   deploy/dist.sh --profile FILE    reproduces a release from its .profdata
#
# Needs git, GNU tar, cargo-cyclonedx, and what deploy/pgo.sh needs.
set -euo pipefail

fail() { echo "$1" >&2; exit 1; }
[[ "$*" =~ ^(--twice|--profile\ .+)?$ ]] || fail "usage: deploy/dist.sh [--twice | --profile FILE]"
given=${2:+$(realpath -e "$2")}
cd "$(dirname "$0")/.."
cargo cyclonedx --version >/dev/null 2>&1 ||
  fail "cargo-cyclonedx is missing: cargo install --locked cargo-cyclonedx"

commit=$(git rev-parse HEAD)
platform=$(rustc --print host-tuple)
cargo_home=${CARGO_HOME:-$HOME/.cargo}
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH LC_ALL=C CARGO_INCREMENTAL=0
umask 022
work=$(realpath "$(mktemp -d)")
trap 'rm -rf "$work"' EXIT

# build NAME [PROFILE]: from a fresh clone, into target/NAME.
build() (
  source=$work/$1 out=$PWD/target/$1
  git clone --quiet --shared --no-checkout . "$source"
  cd "$source"
  git checkout --quiet --detach "$commit"
  # Panics and assertions name their source files.
  RUSTFLAGS="--remap-path-prefix=$source=/firstcome --remap-path-prefix=$cargo_home=/cargo" \
    CFLAGS="-ffile-prefix-map=$source=/firstcome -ffile-prefix-map=$cargo_home=/cargo" \
    deploy/pgo.sh "${2:-}"
  cargo cyclonedx --quiet --format json --spec-version 1.5 --target "$platform"

  name=firstcome-$(target/pgo/firstcome --version | cut -d ' ' -f 2)-$platform
  rm -rf "$out"
  mkdir -p "$name" "$out"
  cp target/pgo/firstcome cluster.toml README.md CHANGELOG.md LICENSE-* "$name"
  tar --create --format=ustar --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 \
    --numeric-owner "$name" | gzip -9 --no-name >"$out/$name.tar.gz"
  sed "s|$source|/firstcome|g" firstcome.cdx.json >"$out/$name.cdx.json"
  cp target/pgo/firstcome.profdata "$out/$name.profdata"
  cd "$out"
  sha256sum "$name".* | tee SHA256SUMS
)

build dist "$given"
if [ "$*" = --twice ]; then
  build dist-again "$PWD"/target/dist/*.profdata
  diff --brief --recursive target/dist target/dist-again || fail "the build is not reproducible"
  rm -r target/dist-again
  echo "both builds are identical"
fi
