# Builds and tests on the systems beside Linux on x86-64, every night and on request.
name: ports

on:
  schedule:
    - cron: "47 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  linux-arm64:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup update stable && rustup default stable
      # Power cuts and full disks need root. The stage of the clients needs Chromium, which Ubuntu has only as a snap.
      - run: sudo env "PATH=$PATH" "RUSTUP_HOME=$HOME/.rustup" CI=true ./tests/run unit server links cluster faults tools

  # The package `tests`, with the process tests and the bench, needs Linux: it uses /proc, epoll and network namespaces.
  macos:
    runs-on: macos-15
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup update stable && rustup default stable
      - run: cargo check --locked --workspace --exclude tests --all-targets
      - run: cargo test --locked --package nats-rs-disk --package nats-rs-store --package nats-rs-store-scan --package nats-rs-platform
      - name: Store a message, and read it after a kill
        run: |
          cargo build --locked --package nats-rs
          PATH=$PWD/target/debug:$PATH
          nats-rs serve -js -sd "$RUNNER_TEMP/store" & server=$!
          nats-rs wait server
          nats-rs stream add ORDERS --subjects 'orders.>' --defaults
          nats-rs pub --jetstream orders.new first
          kill -9 "$server"
          wait "$server" || true
          nats-rs serve -js -sd "$RUNNER_TEMP/store" & server=$!
          nats-rs wait server
          nats-rs stream get ORDERS 1 | grep first
          kill "$server"
