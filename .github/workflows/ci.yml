# Runs the stages of `./tests/run` side by side, for each push to main, each pull request and each release.
name: ci

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  stage:
    strategy:
      fail-fast: false
      matrix:
        stage: [lint, unit, server, links, cluster, faults, tools, clients]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # Warnings are errors, and each release of Rust brings new ones. The workflow `ports` builds with the newest.
      - id: rust
        run: |
          rustup toolchain install 1.100 --component clippy,rustfmt && rustup default 1.100
          echo "version=$(rustc --version | cut -d ' ' -f 2)" >> "$GITHUB_OUTPUT"
      # The stages that start processes share one build. The lints and the unit tests have their own.
      - uses: actions/cache@v6
        with:
          path: |
            ~/.cargo/registry
            target/debug
            tests/.cache
          key: >-
            ${{ (matrix.stage == 'lint' || matrix.stage == 'unit') && matrix.stage || 'tests' }}-${{ steps.rust.outputs.version }}-${{ hashFiles('Cargo.*', 'tests/run') }}
      # Power cuts, full disks and the package need root.
      - run: sudo env "PATH=$PATH" "RUSTUP_HOME=$HOME/.rustup" "CARGO_HOME=$HOME/.cargo" .ci/run ${{ matrix.stage }}
      - name: Let the cache read what root has built
        run: sudo chown -R "$USER" . ~/.cargo
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: reports-${{ matrix.stage }}
          path: |
            target/nextest/sample/*.xml
            target/failed-logs
