name: Build tools
description: Installs Python and the C23 compiler with which Quorate is built.

runs:
  using: composite
  steps:
    - uses: actions/setup-python@v7
      with:
        python-version: "3.15"
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    # This compiler links against glibc 2.34, whichever version the runner has.
    - run: |
        micromamba create --yes --prefix /opt/gcc16 --channel conda-forge gcc=16 sysroot_linux-64=2.34
        echo /opt/gcc16/bin >> "$GITHUB_PATH"
      shell: bash
