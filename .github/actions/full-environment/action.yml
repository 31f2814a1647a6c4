name: Full environment
description: Installs the toolchains that are required to run all tests and that scripts/test does not get.

runs:
  using: composite
  steps:
    - uses: actions/setup-python@v7
      with:
        python-version: "3.15"
    - uses: actions/setup-go@v7
      with:
        go-version-file: tests/fix_peers/quickfixgo/go.mod
        cache-dependency-path: tests/**/go.sum
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: "25"
    # setup-java does not install Maven, so the runner's own Maven downloads the required release.
    - run: |
        mvn -q -B dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=.
        echo "$PWD/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
      working-directory: ${{ runner.temp }}
      shell: bash
    - uses: actions/setup-node@v7
      with:
        node-version: "26"
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - run: |
        micromamba create --yes --prefix /opt/gcc16 --channel conda-forge gcc=16 sysroot_linux-64=2.34
        echo /opt/gcc16/bin >> "$GITHUB_PATH"
      shell: bash
    # The tests run as root in a checkout that belongs to the runner's user.
    - run: sudo git config --system --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash
    # Ubuntu restricts the user namespaces that `oms run-bot` uses.
    - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
