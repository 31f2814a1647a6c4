name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+", "[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  wheel:
    name: Build and test the wheel
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/build-tools
      - name: Check that the tag names the version
        run: |
          version=$(python -c 'import tomllib; print(tomllib.load(open("pyproject.toml", "rb"))["project"]["version"])')
          if [ "${GITHUB_REF_NAME#v}" != "$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but pyproject.toml has the version $version." >&2
            exit 1
          fi
      - run: scripts/setup --test --install-system-packages
      - run: scripts/release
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
          name: wheel
          path: dist/*.whl
          if-no-files-found: error
      - uses: actions/upload-artifact@v7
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
