"""Replays a market's log to take snapshots of an order book, for `Run.book`."""

from collections.abc import Iterator

import numpy as np

from oms._core.engine import Engine, Tape
from oms.lab.lookup import number_of
from oms.lab.performance import Nanoseconds, Performance
from oms.lab.tables import Column, Table, Times
from oms.lab.venue import Venue


def book_table(
    venue: Venue, performance: Performance, times_ns: Nanoseconds, levels: int, symbol: str
) -> Table:
    instrument = performance.instruments[0]
    if symbol:
        known = {one.instrument_id: one for one in performance.instruments}
        names = {name: one for name, one in venue.directory.instruments.items() if one in known}
        instrument = known[number_of(symbol, names, "instrument")]
    found = np.zeros((2, levels, 2, len(times_ns)))  # by side, level, price or quantity, and time
    for row, engine in enumerate(_states_at(venue, times_ns)):
        book = engine.book(instrument.instrument_id, levels)
        for side, shown in enumerate((book.bids, book.asks) if book else ()):
            if shown:
                found[side, : len(shown), :, row] = [(one.price, one.qty) for one in shown]
    columns: dict[str, Column | Times] = {"time": Times(times_ns, performance.time_zone)}
    for level in range(levels):
        for name, (prices, quantities) in zip(("bid", "ask"), found[:, level], strict=True):
            prices[quantities == 0] = np.nan
            columns[f"{name}_{level + 1}"] = instrument.units.price(prices)
            columns[f"{name}_qty_{level + 1}"] = instrument.units.quantity(quantities)
    return Table(columns)


def _states_at(venue: Venue, times_ns: Nanoseconds) -> Iterator[Engine]:
    """One engine, after all entries up to each time."""
    engine, at = Engine(is_embedded=True), 0
    if near := venue.moments.last_before(int(times_ns[0])):
        near.restore(engine)
        at = near.end
    before = Tape(venue.before, at=min(at, len(venue.before)))
    later = Tape(venue.log, at=max(at - len(venue.before), 0))
    try:
        for time_ns in times_ns.tolist():
            engine.play(before, time_ns)
            if before.is_over:
                engine.play(later, time_ns)
            yield engine
    finally:
        del later  # The log cannot grow while a traceback keeps a tape of it.
