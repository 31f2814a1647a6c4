"""Lets another plugin's fixture take precedence over Quorate's fixture of the same name.

pytest prefers the plugin that was registered last, so installing Quorate could replace a suite's
`venue` or `market`. This plugin must also work if pytest is too old for the fixtures.
`pytest_quorate.venue` and `pytest_quorate.lab` register the plugin, which imports none of `oms`.
"""

import contextlib
import weakref
from types import ModuleType
from typing import Final

import pytest

from pytest_quorate.compatibility import fail_for_changed_interface

_REORDERED: Final["weakref.WeakSet[pytest.Config]"] = weakref.WeakSet()


@pytest.hookimpl(tryfirst=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Move Quorate to the start of the registrations, from which pytest then reads the fixtures."""
    registered = session.config.hook.pytest_plugin_registered
    # `fail_if_another_fixture_is_hidden` reports a failure, to only the tests that it concerns.
    with contextlib.suppress(AttributeError, LookupError, TypeError):
        calls = registered._call_history  # noqa: SLF001 - no public way
        calls.sort(key=lambda call: not _is_ours(call[0]["plugin"]))  # type: ignore[union-attr]
        _REORDERED.add(session.config)


def fail_if_another_fixture_is_hidden(request: pytest.FixtureRequest) -> None:
    """Fail the test if the order is unchanged, and an earlier plugin has one of its fixtures."""
    if request.config in _REORDERED:
        return
    earlier: set[str] = set()
    for _, plugin in request.config.pluginmanager.list_name_plugin():
        names = set(dir(plugin)).intersection(request.fixturenames)
        if not _is_ours(plugin):
            earlier |= names
        elif names & earlier:
            fail_for_changed_interface("HookCaller._call_history")


def _is_ours(plugin: object) -> bool:
    return isinstance(plugin, ModuleType) and plugin.__name__.startswith("pytest_quorate.")
