"""Starts the episodes of a Gymnasium environment at any time of a day, and values their positions.

Forks are kept at a few times of the day, so that the start of an episode replays only a small part
of the recording. Where an episode starts does not depend on which forks exist already.
"""

from typing import Final

from oms._core.engine import Strategy
from oms.lab.backtest.recorded import RecordedDay
from oms.lab.backtest.run_of import priced_instruments
from oms.lab.events import Events
from oms.lab.moments import KeptMoments
from oms.runtime.memory_limit import ReportingMemory

FORKS_MAX: Final = 16
_NS: Final = 1_000_000_000
_PIECE_NS: Final = 60 * _NS  # of the recording, whose log is in memory at once


class Episodes:
    """The episodes of one length in a day. One episode runs at a time."""

    def __init__(self, day: RecordedDay, length_ns: int) -> None:
        """Raises: ValueError if the rest of the recording is shorter than an episode."""
        first = day.fork()
        with ReportingMemory():
            self._instruments = priced_instruments(day.internals)
        priced_ns = max(
            (int(one.best["time_ns"][:1].sum()) for one in self._instruments), default=0
        )
        self._first_ns = max(day.internals.venue.now_ns, priced_ns)
        self.latest_ns = day.internals.undisturbed.end_ns - self._first_ns - length_ns  # of a start
        if self.latest_ns < 0:
            raise ValueError(
                f"an episode of {length_ns / _NS:g} s is longer than the recording, which has "
                f"{max(self.latest_ns + length_ns, 0) / _NS:.3f} s left"
            )
        self._between_ns = self.latest_ns // FORKS_MAX + 1
        self._forks = [_played_to(first, self._first_ns)]
        self._round_trip_ns = day.internals.latency.to_venue_ns + day.internals.latency.back_ns
        self._venue = first.internals.venue
        self._strategies: list[Strategy] = []

    def begin(self, offset_ns: int) -> Strategy:
        """Start an episode so long after the first price."""
        number = offset_ns // self._between_ns
        while len(self._forks) <= number:
            time_ns = self._first_ns + len(self._forks) * self._between_ns
            self._forks.append(_played_to(self._forks[-1].fork(), time_ns))
        day = _played_to(self._forks[number].fork(), self._first_ns + offset_ns)
        s = day.strategy(log=False)
        self._venue, self._strategies = day.internals.venue, [s[nth] for nth in range(len(s))]
        return s

    def profit(self) -> float:
        """The cash plus the positions at the undisturbed midpoints, in currency."""
        total = self._strategies[0].cash
        for nth, one in enumerate(self._strategies):
            if position := one.position:
                total += self.value(position, nth)
        return total

    def value(self, qty: int, nth: int = 0) -> float:
        """The `Contract.worth` of `qty` lots of the `nth` instrument, at its present midpoint."""
        instrument = self._instruments[nth]
        contract, (times_ns, prices) = instrument.contract, instrument.midpoints
        price = float(prices[max(int(times_ns.searchsorted(self._venue.now_ns, "right")) - 1, 0)])
        return instrument.units.money(contract.worth(qty * contract.lot_size, price))

    def wait_for_responses(self) -> None:
        """Step until everything that was sent has arrived."""
        self._strategies[0].step(ns=self._round_trip_ns + 1_000)


def _played_to(day: RecordedDay, time_ns: int) -> RecordedDay:
    """Let time pass, and discard the log, which every fork would copy and no episode reads."""
    venue = day.internals.venue
    while True:
        venue.log, venue.moments = bytearray(), KeptMoments()
        venue.events = Events(event_seq=venue.events.event_seq)
        if venue.now_ns >= time_ns:
            return day
        venue.wait(min(time_ns - venue.now_ns, _PIECE_NS))
