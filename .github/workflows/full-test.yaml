name: Full test
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  make:
    name: make ${{ matrix.target }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        target: [simulate, test-all, test-faults, test-kind]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          cache: ${{ matrix.target }}
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq acl attr jq postgresql
      - run: make ${{ matrix.target }}
        env:
          ANTIPODE_TEST_DATABASES: "off"
          # Three labs would fill the runner's memory.
          ANTIPODE_E2E_LABS: "2"
  databases:
    name: make test-databases
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The tests use Debian's packages, and create namespaces and mounts.
    container:
      image: node:24-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/setup-go@v5
        with:
          go-version: stable
          cache: false
      - run: apt-get update -qq && apt-get install -y -qq iproute2 libkmod2 procps zstd
      - run: make test-databases
