"""Prints what a selection of tests needs, so that scripts/test installs nothing else.

python scripts/selection.py extra ARGUMENT...  Print the extra of pyproject.toml, quick or test.
python scripts/selection.py tools ARGUMENT...  Print the third-party programs.

The arguments are those of pytest. A file's needs follow from its text and from the test modules
that it imports. This script uses only the standard library, because it runs before the setup.
"""

import argparse
import os
import re
import subprocess
import sys
from functools import cache
from pathlib import Path
from typing import Final

# Each program that scripts/test can get, and the texts by which a module shows that it is used.
TOOLS: Final = {
    "chromedriver": ['"chromedriver"'],
    "curl": ["curl"],
    "docker-compose": ['"docker-compose"'],
    "dropbear": ['"dropbear"'],
    "faketime": ['"faketime"'],
    "initdb": ['"initdb"'],
    "ip": ['"ip"', "networks.why_not", "can_have_networks"],
    "nginx": ['"haproxy"'],  # The two proxies are downloaded together.
    "openssl": ['"openssl'],
    "promtool": [f"prometheus import {name}" for name in ("Prometheus", "complaints", "program")],
    "quickfix": ["import build_quickfixcpp"],  # This is a library, which only a release test uses.
    "ssh": ['"dropbear"'],
    "sudo": ['"dropbear"'],
    "systemd-nspawn": ['"systemd-nspawn"', '"systemd-analyze"'],
    "tshark": ['"tshark"'],
}
# These texts show that a module uses a package of the extra `test`, perhaps through the product.
OPTIONAL_PACKAGES: Final = (
    "auditwheel", "cloudpickle", "dask", "doctest", "grpc_tools", "gym", "importorskip", "nbclient",
    "numba", "oms.lab.backtest", "oms.lab.compiled", "page_examples", "pandas", "parquet", "polars",
    "postgres", "psycopg", "pyarrow", "schemathesis", "scripts.reference", "yaml",
)  # fmt: skip
# The tests in these directories run programs whose packages their text does not show.
WITH_OPTIONAL_PACKAGES: Final = ("tests/portability/", "tests/unit/lab/", "tests/unit/replay/")
_IMPORT: Final = re.compile(r" (tests\.[\w.]+)(?: import (\([^)]*\)|.*))?")
_TEST_ROOTS: Final = {("tests",), ("examples",)}
_NO_TESTS_COLLECTED: Final = 5


def main() -> None:
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("question", choices=["extra", "tools"])
    parser.add_argument("-k", dest="keywords")
    # The values of these options can look like paths, but select nothing.
    parser.add_argument("-m", "-p", "--deselect", "--ignore", "--ignore-glob", "--rootdir")
    options, words = parser.parse_known_args()
    files = selected_files(words)
    if options.question == "extra":
        print("test" if any(map(needs_test_extra, files)) else "quick")
        return
    files = [file for file in files if tools_of(file)]
    if files and options.keywords:
        files = _matching(files, options.keywords)
    print(*sorted({tool for file in files for tool in tools_of(file)}))


def selected_files(words: list[str]) -> list[Path]:
    """Return the test files that pytest collects for its arguments."""
    names = [word.partition("::")[0] for word in words if not word.startswith("-")]
    paths = [Path(os.path.relpath(name)) for name in names if name]
    # Any other word is the value of an option, such as the file of --junitxml.
    paths = [path for path in paths if path.suffix == ".py" or path.parts[:1] in _TEST_ROOTS]
    files: set[Path] = set()
    for path in paths or [Path("tests")]:
        files.update([path] if path.is_file() else path.rglob("test_*.py"))
    return sorted(files)


def needs_test_extra(file: Path) -> bool:
    if _is_quick(file):
        return False
    if str(file).startswith(WITH_OPTIONAL_PACKAGES):
        return True
    return any(map(_names_optional_package, _with_imports(file)))


def tools_of(file: Path) -> set[str]:
    if _is_quick(file) or file.is_relative_to("tests/unit/scripts"):  # These only imitate tools.
        return set()
    return {tool for module in _with_imports(file) for tool in _tools_named_in(module)}


def _matching(files: list[Path], keywords: str) -> list[Path]:
    """Return the files in which `-k` selects a test, or all of them if pytest reports an error."""
    options = ["--collect-only", "--verbosity=-1", "-k", keywords]
    command = [sys.executable, "-m", "pytest", *options, *map(str, files)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603
    if done.returncode not in {0, _NO_TESTS_COLLECTED}:
        return files
    return [file for file in files if f"{file}::" in done.stdout]


def _is_quick(file: Path) -> bool:
    """CI checks that the quick list needs no tool, and only the extra `quick`."""
    return str(file) in _text(Path("tests/quick.txt")).splitlines()


def _with_imports(file: Path) -> set[Path]:
    found: set[Path] = set()
    pending = {file}
    while pending:
        found |= pending
        pending = {imported for module in pending for imported in _imports(module)} - found
    return found


@cache
def _imports(module: Path) -> list[Path]:
    candidates = []
    for parent, names in _IMPORT.findall(_text(module)):
        path = Path(*parent.split("."))
        candidates.append(path.with_suffix(".py"))
        candidates += [path / f"{name}.py" for name in re.findall(r"\w+", names)]
    return [path for path in candidates if path.is_file()]


@cache
def _tools_named_in(module: Path) -> list[str]:
    text = _text(module)
    return [tool for tool, signs in TOOLS.items() if any(sign in text for sign in signs)]


@cache
def _names_optional_package(module: Path) -> bool:
    return any(sign in _text(module) for sign in OPTIONAL_PACKAGES)


@cache
def _text(path: Path) -> str:
    return path.read_text("utf-8", errors="replace")


if __name__ == "__main__":
    main()
