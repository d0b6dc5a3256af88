# Untried: actionlint accepts this file, but it has not run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    # A share of the sweeps, RabbitMQ's newest release, and the audit: releases and advisories appear without a commit.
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
    container: &hosts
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

  newest-release:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 120
    env: { RABBITCTL_INSTALL: upgrade }
    container: *hosts
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: mamba-org/setup-micromamba@v3
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Fail if the tests would skip the real nodes
        run: unshare --mount --net true && micromamba --version
      - name: Unpack RabbitMQ's newest official release
        shell: bash
        run: |
          releases=$GITHUB_SERVER_URL/rabbitmq/rabbitmq-server/releases
          latest=$(curl -fsSL -o /dev/null -w '%{url_effective}' "$releases/latest")
          version=${latest##*/v}
          curl -fsSL "$releases/download/v$version/rabbitmq-server-generic-unix-$version.tar.xz" | tar -xJ -C /opt
          echo "RABBITCTL_GENERIC_UNIX=/opt/rabbitmq_server-$version" >> "$GITHUB_ENV"
          echo "NEWEST=$version" >> "$GITHUB_ENV"
      - run: npm ci
      - name: Compare its HTTP answers, and upgrade to it
        run: npm test -- recorded-answers newest-release
      - name: Run the host scenarios on it
        if: ${{ !cancelled() }}
        run: RABBITCTL_SUITE=$NEWEST npm test -- --project hosts test/hosts
      - name: Run the parity rows on it
        if: ${{ !cancelled() }}
        run: RABBITCTL_PARITY_SUITES=$NEWEST RABBITCTL_PARITY_WAYS=rabbitctl RABBITCTL_TIER=all npm test -- test/parity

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
