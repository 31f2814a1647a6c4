"""A recorded day in a form that can be pickled, for the worker processes of a sweep.

The copy has the day's state and recording, but not its log, so it serves only runs without a log.
"""

from typing import Final, NamedTuple

from oms._core.engine import Tape
from oms.lab.backtest.playable import Playable
from oms.lab.broker import Broker
from oms.lab.venue import Venue

# `Market._use_venue` sets these attributes.
_MADE_WITH_THE_VENUE: Final = ("_venue", "_host", "_wires", "_faults", "_counterparty")


class PortableDay(NamedTuple):
    """What a fork of the day consists of."""

    kind: type[Playable]
    attributes: dict[str, object]
    snapshot: bytes
    tape: Tape
    broker: Broker | None
    numbers: dict[str, int]  # the venue's clocks and counters

    @classmethod
    def of(cls, day: Playable) -> PortableDay:
        fork = day.fork()
        attributes = {
            name: one for name, one in vars(fork).items() if name not in _MADE_WITH_THE_VENUE
        }
        attributes["_origin"] = None  # A worker does not open the day with other terms.
        numbers = {
            name: one for name, one in vars(fork.internals.venue).items() if isinstance(one, int)
        }
        numbers["now_ns"] = fork.internals.venue.now_ns
        snapshot = fork.internals.venue.engine.snapshot()
        return cls(
            type(fork),
            attributes,
            snapshot,
            fork.internals.tape,
            fork.internals.venue.broker,
            numbers,
        )

    def open(self) -> Playable:
        venue = Venue(0)
        venue.engine.restore(self.snapshot)
        venue.go_on()
        if self.broker is not None:
            venue.use_broker(self.broker)
        for name, number in self.numbers.items():
            setattr(venue, name, number)
        venue.tape = self.tape
        return self.kind.assemble(self.attributes, venue)
