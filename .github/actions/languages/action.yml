name: languages
description: Installs the languages and programs that compat/ needs.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-python@v7
      with:
        # The last one is the default. The first is for libraries that have no build for it.
        python-version: |
          3.14
          3.15
    - uses: actions/setup-go@v7
      with:
        go-version-file: compat/go/go.mod
        cache: false
    - run: rustup update stable
      shell: bash
    # The runner's Maven may be older than the one that builds the library for Java.
    - run: |
        cd "$RUNNER_TEMP"
        mvn --batch-mode --quiet dependency:copy -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=.
        tar -xzf apache-maven-*-bin.tar.gz
        echo "$PWD"/apache-maven-*/bin >> "$GITHUB_PATH"
      shell: bash
    # `.ci/run` and `make release` do not run as root, so compat/get cannot install these.
    - run: |
        sudo apt-get update
        sudo apt-get install --yes --no-install-recommends kcat libzstd-dev llvm nftables procps zlib1g-dev
      shell: bash
    # Ubuntu restricts user namespaces, without which the tests of network faults are left out.
    - run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
