name: languages
description: Installs the languages and programs that compat/ needs.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v6
      with:
        node-version: 26
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 17
    - uses: actions/setup-python@v6
      with:
        python-version: '3.11'
    - uses: actions/setup-go@v6
      with:
        go-version: '1.26'
        cache: false
    # `.ci/run` and `make release` do not run as root, so compat/get cannot install these.
    - run: |
        sudo apt-get update
        sudo apt-get install --yes --no-install-recommends kcat libzstd-dev llvm nftables procps python3-venv zlib1g-dev
      shell: bash
    # Ubuntu restricts user namespaces, without which the tests of network faults are left out.
    - run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
