"""A market in memory as a pytest fixture, fresh for each test (docs/lab.md).

Pytest finds it once the package is installed. Other modules are imported when a test uses it.

    def test_my_strategy_quotes_both_sides(market):
        my_strategy(market.client("GUEST"))
"""

from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from pytest_quorate.prerequisites import check_prerequisites

if TYPE_CHECKING:
    from oms.config import VenueConfig
    from oms.lab import Market

pytest_plugins = ["pytest_quorate.precedence", "pytest_quorate.unused_faults"]
ROBOTS = 1_000  # orders a second


@pytest.fixture
def market(
    venue_config: "VenueConfig | Mapping[str, object] | Path", request: pytest.FixtureRequest
) -> "Market":
    """A new in-process market for each test, which starts no processes.

    Override the `venue_config` fixture to define its instruments, accounts and users.

    Returns:
        An `oms.lab.Market`.
    """
    check_prerequisites(request)
    from oms.lab import Market

    return _watched(Market(venue_config), request)


@pytest.fixture
def moving_market(
    venue_config: "VenueConfig | Mapping[str, object] | Path", request: pytest.FixtureRequest
) -> "Market":
    """A new in-process market in which simulated traders send 1,000 orders per second.

    Override the `venue_config` fixture to define its instruments, accounts and users.

    Returns:
        An `oms.lab.Market`, in which an order can always find a counterparty.
    """
    check_prerequisites(request)
    from oms.lab import Market

    return _watched(Market(venue_config, robots=ROBOTS), request)


def _watched(made: "Market", request: pytest.FixtureRequest) -> "Market":
    from pytest_quorate import unused_faults

    unused_faults.watch(request.node, made.waiting_faults)
    return made
