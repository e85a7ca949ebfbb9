#!/usr/bin/env bash
# Builds the Debian package with the profile-guided program, into target/debian.
#
#   deploy/deb.sh [PROFILE]    takes the same argument as deploy/pgo.sh
set -euo pipefail
profile=${1:+$(realpath -e "$1")}
cd "$(dirname "$0")/.."

if ! cargo deb --version >/dev/null 2>&1; then
  echo "cargo-deb is missing: cargo install --locked cargo-deb" >&2
  exit 1
fi
deploy/pgo.sh "$profile"
mkdir -p target/debian
CARGO_TARGET_DIR=target/pgo cargo deb --no-build --target "$(rustc --print host-tuple)" --output target/debian/
