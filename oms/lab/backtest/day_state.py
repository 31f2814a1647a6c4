"""The internals of a `RecordedDay` that the other modules of a backtest read."""

from collections.abc import Mapping
from typing import NamedTuple

from oms._core.engine import Seat, Tape
from oms.lab.backtest.day_venue import DayInstrument
from oms.lab.backtest.midpoints import Midpoints
from oms.lab.backtest.timeline import Timeline
from oms.lab.backtest.undisturbed import Undisturbed
from oms.lab.backtest.valuation import Contract
from oms.lab.day_clock import DayClock
from oms.lab.venue import Venue
from oms.lab.wire import Latency
from oms.messages.views import InstrumentView


class DayState(NamedTuple):
    """The keys of `timelines` are instrument IDs."""

    venue: Venue
    tape: Tape
    latency: Latency
    timelines: Mapping[int, Timeline]
    undisturbed: Undisturbed
    contracts: tuple[Contract, ...]
    as_opened: tuple[InstrumentView, ...]  # The venue's instruments when the day was loaded.
    time_zone: str

    @property
    def seat(self) -> Seat:
        assert self.tape.seat is not None, "the day has a strategy"
        return self.tape.seat

    @property
    def instruments(self) -> tuple[DayInstrument, ...]:
        return tuple(one.instrument for one in self.contracts)

    def midpoints(self, instrument_id: int) -> Midpoints:
        return self.undisturbed.midpoints(instrument_id, self.tape)

    def dated_text(self, time_ns: int) -> str:
        """The date, the time of day and the zone."""
        return DayClock(self.venue.directory.midnight_ns, self.time_zone).dated_text(time_ns)

    def time_text(self, time_ns: int) -> str:
        """The time of day, after its date if the recording has several dates."""
        midnight_ns = self.venue.directory.midnight_ns
        clock = DayClock(midnight_ns, self.time_zone)
        date, text = clock.reading(time_ns).date(), clock.text(time_ns)
        dates = {clock.reading(one).date() for one in (midnight_ns, self.undisturbed.end_ns)}
        return text if dates == {date} else f"{date} {text}"
