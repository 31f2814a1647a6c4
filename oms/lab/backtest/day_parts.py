"""The parts from which a `RecordedDay` is made. `open_day.py` and `read_log.py` return them."""

from collections.abc import Mapping
from typing import NamedTuple

from oms._core.engine import Tape
from oms.config import VenueConfig
from oms.lab.backtest.day_venue import DayInstrument
from oms.lab.backtest.terms import Terms
from oms.lab.backtest.timeline import Timeline
from oms.lab.backtest.undisturbed import Undisturbed
from oms.lab.venue import Venue
from oms.replay.units import Units
from oms.venue.history.log_header import Description


class DayParts(NamedTuple):
    """Only a recording has `timelines`, and only a log has a `description`."""

    venue: Venue
    tape: Tape
    config: VenueConfig
    latency_ms: float | tuple[float, float]
    instruments: tuple[DayInstrument, ...]
    undisturbed: Undisturbed
    units: Units
    terms: tuple[Terms, ...]
    timelines: Mapping[int, Timeline] | None = None
    description: Description | None = None  # The description covers all instruments.
