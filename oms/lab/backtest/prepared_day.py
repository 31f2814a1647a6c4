"""A converted recording, before latency, fees and contract terms are applied.

A prepared day is what the cache stores, and what all runs of a sweep share. It contains only plain
values and arrays, and nothing changes it.
"""

from collections.abc import Mapping
from decimal import Decimal

import msgspec
import numpy as np
import numpy.typing as npt

from oms.config import VenueConfig
from oms.lab.backtest.agreement import Agreement
from oms.lab.backtest.day_venue import Listed, day_config
from oms.lab.backtest.timeline import Timeline
from oms.lab.broker import broker_for
from oms.lab.steps import EXCHANGE_SESSION_ID, SESSION_ID
from oms.lab.tape import Alone
from oms.lab.venue import GATEWAY_ID, Venue, open_venue
from oms.messages.commands import Login
from oms.replay.own_venue import with_means_for
from oms.replay.units import Units


class VenuePlan(msgspec.Struct, frozen=True):
    """The facts about the recordings from which their venue is created."""

    listed: tuple[Listed, ...]
    units: Units
    time_zone: str
    opens_ns: int

    def open(self, fees: Mapping[str, Decimal]) -> tuple[Venue, VenueConfig]:
        """Create the venue, and log in the senders of the recorded messages."""
        config = day_config(self.listed, self.time_zone, fees)
        config = with_means_for(config, self.units)
        venue = open_venue(config, self.opens_ns)
        broker = broker_for(venue.directory)
        assert broker is not None, "the configuration is that of a backtest"
        venue.use_broker(broker)
        sessions = SESSION_ID, EXCHANGE_SESSION_ID
        venue.submit([Login(one, venue.next_number(), GATEWAY_ID) for one in sessions])
        return venue, config


class PreparedDay(msgspec.Struct, frozen=True):
    """The tape of a day, and the outcome of its replay without a strategy."""

    plan: VenuePlan
    steps: npt.NDArray[np.uint8]
    first_ns: int  # The time of the first recorded message.
    last_ns: int
    alone: Alone
    agreements: tuple[Agreement, ...]
    timelines: dict[int, Timeline]
    knows_zone: bool  # Whether the day's zone is that of the market, or the user has chosen it.
