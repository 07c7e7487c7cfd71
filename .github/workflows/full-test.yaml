name: Full test
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
env:
  # For the targets that start Vitest directly.
  ANTIPODE_TEST_REPORT: test-results/vitest.json
jobs:
  make:
    name: make ${{ matrix.target }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        target: [simulate, test-all, test-faults]
    steps:
      - uses: actions/checkout@v7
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
      - if: failure() || cancelled()
        uses: ./.github/actions/upload-results
        with:
          name: ${{ matrix.target }}
  kind:
    name: kind ${{ matrix.test }}
    runs-on: ubuntu-24.04
    # The longest, databases, takes about three hours.
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        # Together they exceed a job's limit. hack/test/workflows.test.ts fails if a file is missing here.
        test:
          - add-ons
          - adopted-pair
          - block-devices
          - blocks
          - cloudnative-pg
          - databases
          - helm
          - hooks
          - everyday-restores
          - live-failover
          - cut-off
          - install
          - mover
          - one-cluster
          - packages
          - placement
          - quick-start
          - operators
          - recover
          - region
          - replicators
          - selection
          - short-rpo
          - undo
          - upgrade
          - velero
          - volsync
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The tests of upgrades install earlier commits.
          fetch-depth: 0
      - uses: ./.github/actions/setup
        with:
          cache: test-kind
      - uses: mamba-org/setup-micromamba@v3
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq acl attr fdisk jq mtools qemu-system-x86 syslinux xfsprogs
      - if: matrix.test == 'operators'
        run: |
          gh release download v2.20.1 --repo rabbitmq/cluster-operator --pattern cluster-operator.yaml --output "$RUNNER_TEMP/rabbitmq.yaml"
          echo "OPERATORS=$RUNNER_TEMP" >> "$GITHUB_ENV"
        env:
          GH_TOKEN: ${{ github.token }}
      # Loop devices and mounts need root.
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" make test-kind ARGS=test/kind/${{ matrix.test }}.test.ts
      - if: failure() || cancelled()
        run: sudo mkdir -p test-results && sudo cp -r "$HOME/.cache/antipode/kind/log" test-results/
      - if: failure() || cancelled()
        uses: ./.github/actions/upload-results
        with:
          name: kind-${{ matrix.test }}
      - name: Let the cache read the programs that root has built
        run: sudo chown -R "$USER" "$HOME/.cache/antipode"
  databases:
    name: make test-databases
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The tests use Debian's packages, and create namespaces and mounts.
    container:
      image: node:26-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
      - uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - run: apt-get update -qq && apt-get install -y -qq iproute2 libkmod2 procps zstd
      - run: make test-databases
      - if: failure() || cancelled()
        uses: ./.github/actions/upload-results
        with:
          name: test-databases
