# Runs `./tests/run soak` every week and on request. No release waits for it.
name: soak

on:
  schedule:
    - cron: "43 5 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    # One after another, the stages would exceed the time limit of a job.
    strategy:
      fail-fast: false
      matrix:
        stages:
          - unit
          - server links tools
          - cluster
          - faults
          - clients manual embed
          - loads largest
          - upgrade hour slow
    runs-on: ubuntu-24.04
    timeout-minutes: 360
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
      - run: sudo env "PATH=$PATH" "RUSTUP_HOME=$HOME/.rustup" .ci/run soak ${{ matrix.stages }}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: reports-${{ strategy.job-index }}
          path: |
            target/nextest/long/*.xml
            target/failed-logs
