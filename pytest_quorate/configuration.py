"""Gives the session fixtures the `venue_config` that pytest resolves for the current test.

`venue` and `venue_logins` depend on the private fixture of this plugin, which is renewed when the
contents of the configuration change. Only one venue therefore runs at a time, and equal definitions
share it. `pytest_quorate.venue` registers the plugin, which imports `oms` only for a fixture.
"""

from collections.abc import Generator
from typing import TYPE_CHECKING, Final

import pytest

from pytest_quorate.name_clash import fail_if_oms_is_not_quorate

if TYPE_CHECKING:
    from oms.config import VenueConfig

__tracebackhide__ = True  # The wrapper would appear in the report of every fixture that fails.

SOURCE: Final = "venue_config"
SHARED: Final = "_quorate_shared_config"


@pytest.fixture(scope="session")
def _quorate_shared_config(_quorate_renewal: None, venue_config: object) -> "VenueConfig":
    """The validated configuration of the shared venue."""
    return read_config(venue_config)


def read_config(source: object) -> "VenueConfig":
    """Validate a value of the fixture `venue_config`. Raises: oms.errors.QuorateError."""
    fail_if_oms_is_not_quorate()
    from oms.config import venue_config

    return venue_config(source)  # type: ignore[arg-type]  # It rejects other types.


@pytest.hookimpl(tryfirst=True)
def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Give session scope to a direct parameter `venue_config`, which would have function scope."""
    if SHARED not in metafunc.fixturenames:
        return
    for mark in metafunc.definition.iter_markers("parametrize"):
        arguments = dict(zip(("argnames", "argvalues", "indirect"), mark.args, strict=False))
        arguments.update(mark.kwargs)
        names = arguments.get("argnames", ())
        if isinstance(names, str):
            names = [name.strip() for name in names.split(",")]
        if SOURCE in names and not arguments.get("indirect") and isinstance(mark.kwargs, dict):
            mark.kwargs.setdefault("scope", "session")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup() -> Generator[None]:
    """Replace pytest's ScopeMismatch for `venue_config` with a message that has the remedy."""
    try:
        return (yield)
    except pytest.fail.Exception as error:
        if not all(words in str(error) for words in ("ScopeMismatch", SHARED)):
            raise
        mismatch = str(error)
    pytest.fail(
        "tests share the venue fixture, so venue_config and the fixtures that it requests must "
        f'have session scope; decorate it with @pytest.fixture(scope="session")\n\n{mismatch}',
        pytrace=False,
    )
