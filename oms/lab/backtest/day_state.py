"""The internals of a `RecordedDay` that the other modules of a backtest read."""

from collections.abc import Mapping
from typing import NamedTuple

from oms._core.engine import Tape
from oms.lab.backtest.timeline import Timeline
from oms.lab.backtest.undisturbed import Undisturbed
from oms.lab.venue import Venue
from oms.lab.wire import Latency


class DayState(NamedTuple):
    """The keys of `timelines` are instrument IDs."""

    venue: Venue
    tape: Tape
    latency: Latency
    timelines: Mapping[int, Timeline]
    undisturbed: Undisturbed
