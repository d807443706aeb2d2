# Runs `./tests/run long` and checks the advisories of dependencies, every night, for each release and on request.
name: long

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
        with:
          # The tests of upgrades build the last release.
          fetch-depth: 0
          persist-credentials: false
      - run: rustup toolchain install 1.100 --component clippy,rustfmt && rustup default 1.100
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # Power cuts, full disks and the package need root.
      - run: sudo env "PATH=$PATH" "RUSTUP_HOME=$HOME/.rustup" .ci/run long
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: reports-long
          path: |
            target/nextest/long/*.xml
            target/failed-logs

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install 1.100 && rustup default 1.100
      - run: .ci/run advisories
