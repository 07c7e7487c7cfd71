name: Set up
description: Allows user namespaces, installs Node.js and Go, and restores the lab's programs
inputs:
  cache:
    description: Names the cache, because each Make target builds different programs. Empty disables it.
    default: ""
runs:
  using: composite
  steps:
    # The lab isolates Pods with `unshare -rn`, which AppArmor denies on Ubuntu 24.04.
    - run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    - uses: actions/setup-go@v7
      with:
        go-version: stable
        cache: false
    - if: inputs.cache != ''
      uses: actions/cache@v6
      with:
        path: |
          ~/.cache/antipode/lab
          ~/.cache/antipode/prebuilt
        key: lab-${{ inputs.cache }}-${{ hashFiles('hack/lab/binaries.ts', 'hack/lab/binaries/**', 'hack/lab/prebuilt/*') }}
        restore-keys: lab-${{ inputs.cache }}-
