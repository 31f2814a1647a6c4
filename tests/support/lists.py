"""Reads the quick list and the release list, and leaves their tests out of a run on request.

The CI list has no file, because it is every test that is not in the release list. The release list
is the tests marked `slow` and those in `tests/release.txt`. tests/conftest.py registers this
plugin, and `scripts/test --all` passes its options.
"""

import re
from functools import cache
from pathlib import Path
from typing import Final

import pytest

ROOT: Final = Path(__file__).parents[2]
QUICK_LIST: Final = "tests/quick.txt"
RELEASE_LIST: Final = "tests/release.txt"
COLLECTED: Final = pytest.StashKey[list[str]]()  # Test IDs, including the deselected ones.


def file_of(test_id):
    return test_id.partition("::")[0]


@cache
def entries(path):
    """Return the lines of a list, without comments and empty lines."""
    lines = (line.partition("#")[0].strip() for line in path.read_text("utf-8").splitlines())
    return tuple(filter(None, lines))


def is_quick(test_id, quick_entries):
    """As on pytest's command line, an entry is a file, a function or one case of a function."""
    return any(one in quick_entries for one in (file_of(test_id), test_id.split("[")[0], test_id))


def matches(pattern, test_id):
    return _compiled(pattern).fullmatch(test_id) is not None


@cache
def _compiled(pattern):
    return re.compile(re.escape(pattern).replace(r"\*", ".*").replace(r"\?", "."))


def stale_patterns(config):
    """Return the release list's patterns that match no test, as far as this run can know."""
    test_ids = config.stash[COLLECTED]
    partly_collected = {Path(file_of(one)).name for one in config.args if "::" in one}
    collected = {one for one in map(file_of, test_ids) if Path(one).name not in partly_collected}
    return [
        pattern
        for pattern in entries(config.rootpath / RELEASE_LIST)
        if not (config.rootpath / file_of(pattern)).is_file()
        or (file_of(pattern) in collected and not any(matches(pattern, one) for one in test_ids))
    ]


def pytest_addoption(parser):
    parser.addoption(
        "--without-quick", action="store_true", help=f"Leave out the tests in {QUICK_LIST}."
    )
    parser.addoption(
        "--without-release", action="store_true", help=f"Leave out the tests in {RELEASE_LIST}."
    )


def pytest_ignore_collect(collection_path, config):
    """Save the time to import a file whose tests are all in the quick list."""
    if config.getoption("--without-quick") and collection_path.is_relative_to(config.rootpath):
        file = str(collection_path.relative_to(config.rootpath))
        return file in entries(config.rootpath / QUICK_LIST) or None
    return None


def pytest_itemcollected(item):
    item.config.stash.setdefault(COLLECTED, []).append(item.nodeid)


def pytest_collection_modifyitems(config, items):
    left_out = set()
    if config.getoption("--without-quick"):
        quick_entries = set(entries(config.rootpath / QUICK_LIST))
        left_out.update(item for item in items if is_quick(item.nodeid, quick_entries))
    if config.getoption("--without-release"):
        for pattern in entries(config.rootpath / RELEASE_LIST):
            left_out.update(item for item in items if matches(pattern, item.nodeid))
    if left_out:
        config.hook.pytest_deselected(items=[item for item in items if item in left_out])
        items[:] = [item for item in items if item not in left_out]
