"""Renews the cached fixtures that were made for another venue than the current test's.

pytest keeps a fixture's value until its scope ends, even if a later test resolves one of the
fixture's arguments to another definition. This plugin checks those arguments before each reuse. It
changes only fixtures that depend on the venue, whether they are Quorate's or the user's.
pytest has no hook for a reuse, so this is the one place that wraps methods of its objects.
`pytest_quorate.venue` registers the plugin, which imports none of `oms`.
"""

import contextlib
from collections.abc import Generator
from typing import Final

import pytest

from pytest_quorate.configuration import SHARED, SOURCE, read_config

__tracebackhide__ = True  # The wrappers would clutter the report of every fixture that fails.

_ROOTS: Final = ("venue", "venue_admin", "venue_logins")
_DEPENDENTS: Final[pytest.StashKey[set[str]]] = pytest.StashKey()


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(
    fixturedef: "pytest.FixtureDef[object]", request: pytest.FixtureRequest
) -> Generator[None, object, object]:
    """Record which values of the venue's fixtures a fixture receives."""
    if request.scope == "function":
        return (yield)
    dependents = request.config.stash.setdefault(_DEPENDENTS, set(_ROOTS))
    watched = {SOURCE} if fixturedef.argname == SHARED else dependents
    inputs = {
        name: request.getfixturevalue(name) for name in fixturedef.argnames if name in watched
    }
    if "request" in fixturedef.argnames:
        _record_dynamic_requests(fixturedef, request, watched, inputs)
    try:
        return (yield)
    finally:  # pytest also caches a failure.
        vars(request).pop("getfixturevalue", None)
        vars(fixturedef).pop("execute", None)
        if inputs:
            dependents.add(fixturedef.argname)
            _check_before_reuse(fixturedef, inputs)


def _record_dynamic_requests(
    fixturedef: "pytest.FixtureDef[object]",
    request: pytest.FixtureRequest,
    watched: set[str],
    inputs: dict[str, object],
) -> None:
    """Treat a call of `request.getfixturevalue` as pytest treats an argument of the fixture."""
    get_value = request.getfixturevalue

    def get_and_record(argname: str) -> object:
        value = get_value(argname)
        if argname in watched and argname not in inputs:
            inputs[argname] = value
            # The fixture's teardown may still need the venue, so it must come first.
            requested = request._get_active_fixturedef(argname)  # noqa: SLF001 - no public way
            requested.addfinalizer(lambda: _tear_down(fixturedef, request))
        return value

    vars(request)["getfixturevalue"] = get_and_record


def _check_before_reuse(fixturedef: "pytest.FixtureDef[object]", inputs: dict[str, object]) -> None:
    execute = fixturedef.execute

    def renew_and_execute(request: pytest.FixtureRequest) -> object:
        if fixturedef.cached_result is not None and _is_outdated(fixturedef, request, inputs):
            _tear_down(fixturedef, request)
        return execute(request)  # type: ignore[arg-type]  # pytest does not export SubRequest.

    vars(fixturedef)["execute"] = renew_and_execute


def _is_outdated(
    fixturedef: "pytest.FixtureDef[object]",
    request: pytest.FixtureRequest,
    inputs: dict[str, object],
) -> bool:
    """Whether the current test has other inputs. Requesting them can tear the fixture down."""
    current = dict(inputs)
    for name in inputs:
        # A fixture that was requested dynamically need not be visible to this test.
        with contextlib.suppress(pytest.FixtureLookupError):
            current[name] = request.getfixturevalue(name)
    cached = fixturedef.cached_result
    if cached is None or all(current[name] is inputs[name] for name in inputs):
        return False
    if fixturedef.argname == SHARED and read_config(current[SOURCE]) == cached[0]:
        inputs.update(current)
        return False
    return True


def _tear_down(fixturedef: "pytest.FixtureDef[object]", request: pytest.FixtureRequest) -> None:
    """Tear down the fixtures that depend on a fixture, and then the fixture itself."""
    fixturedef.finish(request)  # type: ignore[arg-type]  # pytest does not export SubRequest.
