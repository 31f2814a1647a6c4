"""A shared venue costs a tenth of a core while it runs: it rests while others have their turn.

Called by tests/conftest.py before each test.
"""

import pytest

from oms.local.venue import LocalVenue
from pytest_quorate.venue import _RUNNING

_resting: list[LocalVenue] = []


def rest(config: pytest.Config) -> None:
    """Stop it; the product's fixture does not miss it."""
    venue = config.stash.get(_RUNNING, None)
    if venue is not None:
        config.stash[_RUNNING] = None
        _resting.append(venue)
        venue.stop()


def wake(config: pytest.Config) -> None:
    """Start it again, if it rests."""
    if _resting:
        config.stash[_RUNNING] = _resting.pop()
        config.stash[_RUNNING].start()
