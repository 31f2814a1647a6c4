"""A market in memory as a pytest fixture, fresh for each test (docs/lab.md).

Pytest finds it once the package is installed. Other modules are imported when a test uses it.

    def test_my_strategy_quotes_both_sides(market):
        my_strategy(market.client("GUEST"))
"""

from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from pytest_quorate.name_clash import fail_if_oms_is_not_quorate

if TYPE_CHECKING:
    from oms.config import VenueConfig
    from oms.lab import Market

ROBOTS = 1_000  # orders a second


@pytest.fixture
def market(venue_config: "VenueConfig | Mapping[str, object] | Path") -> "Market":
    """A market of your own, ready in milliseconds; `venue_config` decides what is in it."""
    fail_if_oms_is_not_quorate()
    from oms.lab import Market

    return Market(venue_config)


@pytest.fixture
def moving_market(venue_config: "VenueConfig | Mapping[str, object] | Path") -> "Market":
    """A market in which robots trade all the time, so every order finds a counterparty."""
    fail_if_oms_is_not_quorate()
    from oms.lab import Market

    return Market(venue_config, robots=ROBOTS)
