"""Keeps Quorate's launchers for a whole run, so that every venue after the first starts faster.

A launcher has imported the programs of a venue, and would otherwise end with that venue.
`pytest_quorate.venue` registers this plugin, which imports none of `oms`.
"""

import sys
from contextlib import ExitStack
from typing import Final

import pytest

_IS_KEEPING: Final[pytest.StashKey[bool]] = pytest.StashKey()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    launchers = sys.modules.get("oms.datadir.launchers")
    if launchers is not None and _IS_KEEPING not in item.config.stash:
        item.config.stash[_IS_KEEPING] = True
        stack = ExitStack()
        stack.enter_context(launchers.kept())
        item.config.add_cleanup(stack.close)
