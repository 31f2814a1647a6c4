"""Renews the cached fixtures that were made for another venue than the current test's.

pytest keeps a fixture's value until its scope ends, even if a later test resolves one of the
fixture's arguments to another definition. This plugin checks those arguments before each reuse. It
renews a fixture only if the present test, or the one that set it up, uses Quorate's own venue.
pytest has no hook for a reuse, so this is the one place that wraps methods of its objects.
`pytest_quorate.venue` registers the plugin, which imports none of `oms`.
"""

import contextlib
import inspect
from collections.abc import Generator
from typing import Final

import pytest

from pytest_quorate.compatibility import fail_for_changed_interface
from pytest_quorate.configuration import SHARED, SOURCE, read_config
from pytest_quorate.prerequisites import check_prerequisites

__tracebackhide__ = True  # The wrappers would clutter the report of every fixture that fails.

_ROOTS: Final = ("venue", "venue_admin", "venue_logins")
_MARKER: Final = "_quorate_renewal"
_STATE: Final[pytest.StashKey[_State]] = pytest.StashKey()


class _State:
    """What the plugin has recorded in one run."""

    def __init__(self) -> None:
        self.watched = set(_ROOTS)  # A fixture with one of these names may depend on the venue.
        self.inputs: dict[pytest.FixtureDef[object], dict[str, object]] = {}
        self.made_with_venue: set[pytest.FixtureDef[object]] = set()
        self.changed_interface: str | None = None  # It is None until the interfaces are checked.
        self.is_configuration_checked = False  # This applies to the present test.


@pytest.fixture(scope="session")
def _quorate_renewal(request: pytest.FixtureRequest) -> None:
    """Marks the tests that use Quorate's venue, because only Quorate's definitions request it."""
    check_prerequisites(request)
    if name := _state_of(request.config).changed_interface:
        fail_for_changed_interface(name)


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(
    fixturedef: "pytest.FixtureDef[object]", request: pytest.FixtureRequest
) -> Generator[None, object, object]:
    """Record which values of the venue's fixtures a fixture receives."""
    state = _state_of(request.config)
    if state.changed_interface is None:
        state.changed_interface = _find_changed_interface(fixturedef, request)
    if request.scope == "function" or state.changed_interface:
        return (yield)
    watched = {SOURCE} if fixturedef.argname == SHARED else state.watched
    state.is_configuration_checked |= fixturedef.argname == SHARED
    inputs = {
        name: request.getfixturevalue(name) for name in fixturedef.argnames if name in watched
    }
    patch = pytest.MonkeyPatch()
    if "request" in fixturedef.argnames:
        _record_dynamic_requests(fixturedef, request, watched, inputs, patch)
    try:
        return (yield)
    finally:  # pytest also caches a failure.
        patch.undo()
        if inputs and fixturedef not in state.inputs:
            _check_before_reuse(fixturedef, state)
        if inputs or fixturedef in state.inputs:
            state.watched.add(fixturedef.argname)
            state.inputs[fixturedef] = inputs
            if _uses_venue(request):
                state.made_with_venue.add(fixturedef)
            else:
                state.made_with_venue.discard(fixturedef)


def pytest_fixture_post_finalizer(
    fixturedef: "pytest.FixtureDef[object]", request: pytest.FixtureRequest
) -> None:
    """Release the recorded values, which must not live longer than pytest keeps them."""
    inputs = _state_of(request.config).inputs
    if inputs and fixturedef in inputs:
        inputs[fixturedef] = {}


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None, object, object]:
    """Fail a test for which pytest has reused the venue without calling the wrapper."""
    state = _state_of(item.config)
    state.is_configuration_checked = False
    result = yield
    if SHARED in getattr(item, "fixturenames", ()) and not state.is_configuration_checked:
        fail_for_changed_interface("FixtureDef.execute")
    return result


def _state_of(config: pytest.Config) -> _State:
    return config.stash.setdefault(_STATE, _State())


def _uses_venue(request: pytest.FixtureRequest) -> bool:
    return _MARKER in request.fixturenames


def _find_changed_interface(fixturedef: object, request: object) -> str:
    """Return the name of a private interface that cannot be used, or an empty string."""
    attributes = [(fixturedef, name) for name in ("argname", "argnames", "cached_result")]
    for owner, name in [*attributes, (fixturedef, "__dict__"), (request, "__dict__")]:
        if not hasattr(owner, name):
            return f"{type(owner).__name__}.{name}"
    for owner, name, parameter in (
        (fixturedef, "execute", "request"),
        (fixturedef, "finish", "request"),
        (fixturedef, "addfinalizer", "finalizer"),
        (request, "_get_active_fixturedef", "argname"),
    ):
        try:
            inspect.signature(getattr(owner, name)).bind(**{parameter: None})
        except AttributeError, TypeError, ValueError:
            return f"{type(owner).__name__}.{name}"
    return ""


def _record_dynamic_requests(
    fixturedef: "pytest.FixtureDef[object]",
    request: pytest.FixtureRequest,
    watched: set[str],
    inputs: dict[str, object],
    patch: pytest.MonkeyPatch,
) -> None:
    """Treat a call of `request.getfixturevalue` as pytest treats an argument of the fixture."""
    get_value = request.getfixturevalue

    def get_and_record(argname: str, *given: object, **named: object) -> object:
        value = get_value(argname, *given, **named)
        if argname in watched and argname not in inputs:
            inputs[argname] = value
            if _uses_venue(request):
                # The fixture's teardown may still need the venue, so it must come first.
                requested = request._get_active_fixturedef(argname)  # noqa: SLF001 - no public way
                requested.addfinalizer(lambda: fixturedef.finish(request))  # type: ignore[arg-type]
        return value

    patch.setitem(vars(request), "getfixturevalue", get_and_record)


def _check_before_reuse(fixturedef: "pytest.FixtureDef[object]", state: _State) -> None:
    execute = fixturedef.execute

    def renew_and_execute(
        request: pytest.FixtureRequest, *given: object, **named: object
    ) -> object:
        def proceed() -> object:
            return execute(request, *given, **named)  # type: ignore[arg-type]  # a SubRequest

        state.is_configuration_checked |= fixturedef.argname == SHARED
        if fixturedef.cached_result is None:
            return proceed()
        if fixturedef not in state.made_with_venue and not _uses_venue(request):
            value = proceed()
            if not _uses_venue(request):  # The fixture's arguments have not led to it either.
                return value
        if _is_outdated(fixturedef, request, state.inputs[fixturedef]):
            _tear_down(fixturedef, request)
        return proceed()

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
    if fixturedef.cached_result is not None:
        fail_for_changed_interface("FixtureDef.finish")
