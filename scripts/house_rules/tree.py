"""Checks the shape of the source tree: its packages, the sizes of its directories and its tests.

Called by scripts/tidy.py with the paths of all files, relative to the root of the repository.
"""

from collections import Counter
from collections.abc import Collection, Iterator
from pathlib import Path, PurePosixPath
from typing import Final

from scripts.house_rules.findings import Finding, finding
from scripts.house_rules.sources import CYTHON_SUFFIXES, TOP_FOLDERS

PACKAGES_MAX: Final = 20
DIRECTORY_FILES_MAX: Final = 55
_SUFFIXES: Final = CYTHON_SUFFIXES | {".py", ".pyi", ".h", ".js", ".css", ".html", ".sql"}
_UNIT_TESTS: Final = PurePosixPath("tests/unit")
_LIMITED: Final = ("oms", "gateways", "pytest_quorate", "tests/unit")
# A directory of unit tests has the path of its subject below one of these directories.
_SUBJECT_ROOTS: Final = (PurePosixPath("oms"), PurePosixPath(), PurePosixPath("tests"))


def read_paths(root: Path) -> list[PurePosixPath]:
    """Return the paths of all source files."""
    return [
        PurePosixPath(path.relative_to(root))
        for top in TOP_FOLDERS
        for path in (root / top).rglob("*")
        if path.suffix in _SUFFIXES
    ]


def check_packages(paths: Collection[PurePosixPath]) -> Iterator[Finding]:
    """`oms` has at most PACKAGES_MAX packages, including `gateways`."""
    packages = {path.parts[1] for path in paths if path.parts[0] == "oms" and len(path.parts) > 2}
    if (count := len(packages | {"gateways"})) > PACKAGES_MAX:
        yield finding("oms", 1, "packages", count=count, most=PACKAGES_MAX)


def check_directories(paths: Collection[PurePosixPath]) -> Iterator[Finding]:
    """A directory of the product or its unit tests has at most DIRECTORY_FILES_MAX source files."""
    for directory, count in Counter(path.parent for path in paths).items():
        if count > DIRECTORY_FILES_MAX and any(map(directory.is_relative_to, _LIMITED)):
            yield finding(str(directory), 1, "directory", count=count, most=DIRECTORY_FILES_MAX)


def check_mirror(paths: Collection[PurePosixPath]) -> Iterator[Finding]:
    """Each directory of unit tests is named after the directory or module that it tests."""
    subjects = {one for path in paths for one in (path.with_suffix(""), *path.parents)}
    tests = [path for path in paths if path.is_relative_to(_UNIT_TESTS) and path.match("test_*")]
    for directory in {path.parent for path in tests}:
        subject = directory.relative_to(_UNIT_TESTS)
        if not any(root / subject in subjects for root in _SUBJECT_ROOTS):
            yield finding(str(directory), 1, "mirror", name=subject)
