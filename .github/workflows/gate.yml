# Runs the gate, .ci/run, for every pull request.
name: Gate

on: pull_request

permissions:
  contents: read

# A new push ends the run for the previous one.
concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: true

jobs:
  gate:
    runs-on: ubuntu-24.04
    # The gate installs Debian's packages. Some steps need namespaces, and a first process that reaps.
    container:
      image: rust:1.100-bookworm
      options: --init --privileged
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Run the gate
        run: |
          # The checkout belongs to the runner's user, and the container runs as root.
          git config --global --add safe.directory '*'
          rustup component add clippy rustfmt
          .ci/run
