name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+", "[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  wheel:
    name: Wheel for Python ${{ matrix.python }}
    runs-on: ubuntu-24.04
    # A wheel can require the glibc of the system that builds it, so the build runs on Debian 12.
    # The image provides Python, because that of actions/setup-python requires the runner's glibc.
    container:
      image: python:${{ matrix.python }}-bookworm
      options: --init # It reaps the processes of the venues that the tests start.
    timeout-minutes: 45
    strategy:
      matrix:
        python: ["3.11", "3.12", "3.13", "3.14"]
    steps:
      - uses: actions/checkout@v7
      - name: Check that the tag names the version
        run: |
          version=$(python -c 'import tomllib; print(tomllib.load(open("pyproject.toml", "rb"))["project"]["version"])')
          if [ "${GITHUB_REF_NAME#v}" != "$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but pyproject.toml has the version $version." >&2
            exit 1
          fi
      - run: scripts/setup --test --install-system-packages
      - run: scripts/release "$(command -v python)"
      - name: Check that the wheel installs with glibc 2.34
        run: find dist -name '*.whl' | grep -E 'manylinux_2_([12]?[0-9]|3[0-4])_x86_64'
      - name: Test the wheel outside the clone
        run: |
          cd "$(mktemp -d)"
          python -m venv venv
          venv/bin/pip install pytest "$GITHUB_WORKSPACE"/dist/*.whl
          cp -r "$GITHUB_WORKSPACE/examples/bot" "$GITHUB_WORKSPACE/tests/portability/exercise.py" .
          venv/bin/oms version
          venv/bin/python exercise.py
          venv/bin/pytest bot
      - uses: actions/upload-artifact@v7
        with:
          name: wheel-${{ matrix.python }}
          path: dist/*.whl
          if-no-files-found: error
      - uses: actions/upload-artifact@v7
        if: matrix.python == '3.11'
        with:
          name: source
          path: dist/*.tar.gz
          if-no-files-found: error

  attach:
    name: Attach the files to the release
    needs: wheel
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          path: dist
          merge-multiple: true
      - name: Create the release unless it exists
        run: |
          gh release view "$GITHUB_REF_NAME" ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --notes "CHANGELOG.md lists the changes and the upgrade steps."
      - run: gh release upload "$GITHUB_REF_NAME" dist/* --clobber
