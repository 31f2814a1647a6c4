name: test
on: [push, pull_request]
jobs:
  test:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: "3.12"
      # Or install a wheel. Quorate is not in the public package index.
      - run: pip install pytest "quorate-venue @ git+https://HOST/quorate.git"
      - run: pytest
