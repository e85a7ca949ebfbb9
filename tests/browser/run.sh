#!/usr/bin/env bash
# Runs a script of this folder with chromium and the packages that it needs.
#
#   run.sh SCRIPT PROGRAM [ARGUMENT...]      for example: run.sh minute target/release/firstcome
set -euo pipefail

unavailable() {
  echo "$1"
  exit 69
}

SCRATCH="$(mktemp -d)"
trap 'rm -rf "$SCRATCH"' EXIT
CHROMIUM="$(command -v chromium || command -v chromium-browser || command -v google-chrome)" ||
  unavailable "chromium is missing"
npm install --prefix "$SCRATCH" --silent --no-audit --no-fund --ignore-scripts --fetch-retries=0 \
  --prefer-offline playwright-core@1.66 axe-core@4.14 ||
  unavailable "npm is missing, or cannot install playwright-core"
PROGRAM="$(realpath "$2")"
export SCRATCH CHROMIUM PROGRAM NODE_PATH="$SCRATCH/node_modules"
unset "${!FIRSTCOME_@}"
ulimit -n hard
node "$(dirname "$0")/$1.js" "${@:3}"
