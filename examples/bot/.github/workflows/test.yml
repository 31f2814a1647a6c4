# Quorate is not in the public package index. Set the repository variable QUORATE_URL to its HTTPS
# clone URL. The variable QUORATE_REF can name a tag or a branch.
name: test
on: [push, pull_request]
jobs:
  test:
    runs-on: ubuntu-24.04
    env:
      QUORATE_URL: ${{ vars.QUORATE_URL }}
      QUORATE_REF: ${{ vars.QUORATE_REF || 'HEAD' }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        id: python
        with:
          python-version: "3.15"
      - name: Find the commit of Quorate
        id: quorate
        run: |
          git init --quiet --bare "$RUNNER_TEMP/quorate.git"
          cd "$RUNNER_TEMP/quorate.git"
          git fetch --depth 1 "${QUORATE_URL:?set this repository variable}" "$QUORATE_REF"
          echo "commit=$(git rev-parse 'FETCH_HEAD^{commit}')" >> "$GITHUB_OUTPUT"
      - uses: actions/cache/restore@v6
        id: wheel
        with:
          path: ~/wheels
          key: quorate-${{ steps.quorate.outputs.commit }}-ubuntu-24.04-${{ steps.python.outputs.python-version }}
      - uses: mamba-org/setup-micromamba@v3
        if: steps.wheel.outputs.cache-hit != 'true'
        with:
          init-shell: none
      - name: Install a C23 compiler
        if: steps.wheel.outputs.cache-hit != 'true'
        run: |
          micromamba create --yes --prefix "$RUNNER_TEMP/gcc" --channel conda-forge gcc=16
          echo "$RUNNER_TEMP/gcc/bin" >> "$GITHUB_PATH"
      - name: Compile Quorate
        if: steps.wheel.outputs.cache-hit != 'true'
        run: pip wheel --no-deps --wheel-dir ~/wheels "git+$QUORATE_URL@${{ steps.quorate.outputs.commit }}"
      # Saving here keeps the wheel even if a test fails.
      - uses: actions/cache/save@v6
        if: steps.wheel.outputs.cache-hit != 'true'
        with:
          path: ~/wheels
          key: ${{ steps.wheel.outputs.cache-primary-key }}
      - run: pip install pytest ~/wheels/quorate_venue-*.whl
      - run: pytest
