# A pushed tag vX.Y.Z becomes a draft release with the files of deploy/dist.sh, for x86-64 and arm64.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # The program needs the C library that it was built with, or a newer one.
    container: rust:1.100-bookworm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Check that the tag names the version
        run: |
          version=$(cargo pkgid --locked firstcome | sed 's/.*[#@]//')
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "Cargo.toml has version $version" >&2; exit 1; }
      - name: Install the tools
        run: |
          rustup component add llvm-tools
          cargo install --locked cargo-cyclonedx
      - name: Build
        run: |
          # The checkout belongs to the runner's user, and the container runs as root.
          git config --global --add safe.directory '*'
          deploy/dist.sh
      - name: Sell out with the packed program
        run: |
          tar --extract --file target/dist/*.tar.gz --directory "$RUNNER_TEMP" --strip-components 1
          "$RUNNER_TEMP/firstcome" demo
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: target/dist/firstcome-*
          if-no-files-found: error

  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum firstcome-* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "$GITHUB_REF_NAME" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)." \
            firstcome-* SHA256SUMS
