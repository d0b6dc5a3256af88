# Untried: actionlint accepts this file, but it has not run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    # A share of the sweeps, and the audit: new advisories appear without a commit.
    - cron: '17 1 * * *'

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  unit:
    if: github.event_name != 'schedule'
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest]
        tests: [unit]
        include:
          - { os: macos-latest, tests: unit }
          - { os: windows-latest, tests: portable }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version: 26 }
      - run: npm ci
      - run: npm run test:${{ matrix.tests }}

  real-nodes:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event_name == 'schedule' && 300 || 100 }}
    env: { RABBITCTL_INSTALL: upgrade }
    # The test hosts need root on Debian, namespaces, and a directory that is not on overlayfs.
    container:
      image: node:26-bookworm
      options: --privileged --init --cgroupns=host
      volumes: [/var/cache/rabbitctl-lab]
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: mamba-org/setup-micromamba@v3
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Fail if the tests would skip the real nodes
        run: unshare --mount --net true && micromamba --version
      - if: github.event_name != 'schedule'
        run: .ci/run
      - if: github.event_name == 'schedule'
        name: Run this weekday's seventh of the sweeps
        run: npm ci && npm run test:sweeps -- "$(date +%u)/7"
      - if: failure() && github.event_name == 'schedule'
        uses: actions/upload-artifact@v7
        with: { name: sweeps, path: .cache/sweeps, include-hidden-files: true }

  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version: 26 }
      # The bundled libraries are devDependencies, so the audit must include those.
      - run: npm audit --include=dev --audit-level=moderate
