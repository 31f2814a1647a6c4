"""`oms report book`: an instrument's book at equal steps of a day, from the replayed log."""

import re
from collections.abc import Callable, Iterator
from itertools import zip_longest
from typing import Annotated, Final

import typer

from oms._core.engine import Engine
from oms.admin.names import Names
from oms.bounds import EVENT_BYTES
from oms.cli.dates import trading_date
from oms.cli.report.command import ReportCommand
from oms.cli.report.interrupts import NOTHING_WRITTEN, interruptible
from oms.cli.report.output import FORMS, output
from oms.cli.report.places import (
    Data,
    File,
    Partial,
    ReportPaths,
    in_venue_zone,
    no_day,
    warn_of,
    wrong,
)
from oms.cli.report.reports import Day, Form, Out, form_for
from oms.cli.report.tables import description_of, entries_with_progress, log_of, log_progress
from oms.cli.texts import say
from oms.messages.decimals import SCALE
from oms.messages.enums import EventKind
from oms.messages.records import BATCH_HEADER
from oms.venue.history.gaps import MissingDays
from oms.venue.history.reading.cells import Holds, Value
from oms.venue.history.reading.described import described, with_price_factor
from oms.venue.history.reading.reports import Report
from oms.venue.history.replaying import existing_entries

LEVELS_MAX: Final = 100
_EVERY: Final = re.compile(r"([1-9]\d{0,5})(ms|s|m|h)")
_UNITS_NS: Final = {"ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3_600 * 10**9}
_NOBODY: Final = (None, None)

app = typer.Typer()


@app.command(cls=ReportCommand)
def book(
    symbol: Annotated[str, typer.Option(help="The instrument's symbol.")],
    every: Annotated[
        str, typer.Option(help="The interval between rows, such as 100ms, 1s, 5m or 1h.")
    ] = "1s",
    levels: Annotated[
        int, typer.Option(min=1, max=LEVELS_MAX, help="The number of price levels on each side.")
    ] = 10,
    data: Data = None,
    file: File = None,
    date: Day = None,
    form: Form = None,
    out: Out = None,
    *,
    partial: Partial = False,
) -> None:
    """Report an instrument's spread and depth through a day.

    The report starts at the day's first order. Depth is the total quantity at the best price
    levels. CSV and JSON also contain each level.

    Example: oms report book --symbol ALDER --every 1m
    """
    form, found = form_for(form, out), _EVERY.fullmatch(every)
    if found is None:
        raise wrong(
            f"--every {every!r} is not a valid interval",
            "use a number with a unit, such as 100ms, 1s, 5m or 1h",
        )
    each = [f"{side}{what}_{nth}" for nth in range(1, levels + 1)
            for side in ("bid", "ask") for what in ("", "_quantity")]  # fmt: skip
    names = ["bid", "ask", "spread", "bid_depth", "ask_depth", *each]
    asked = Report({"time": Holds.TIME} | dict.fromkeys(names, Holds.AMOUNT), "", frozenset(each))
    places = ReportPaths(data, None, file, partial)
    with output(out) as target, log_of(places) as log:
        engine = Engine()
        with interruptible(NOTHING_WRITTEN), log_progress("replay", log) as on_progress:
            entries = entries_with_progress(log, on_progress)
            begun, instrument_id = _replay_to_day(engine, entries, symbol, date)
        every_ns = int(found[1]) * _UNITS_NS[found[2]]
        rows = _rows(engine, log.entries(begun + 1), instrument_id, every_ns, levels)
        rows = with_price_factor(asked, description_of(log), rows)
        report = described(asked, description_of(log))
        FORMS[form](target, in_venue_zone(report, places) if form == "table" else report, rows)


def _replay_to_day(
    engine: Engine, entries: Callable[[int], Iterator[tuple[int, bytes]]], symbol: str,
    date: str | None,
) -> tuple[int, int]:  # fmt: skip
    """Returns the day's first log index and the instrument's number. Raises: SettingsError."""
    day, days, state, begun = trading_date(date) if date else 0, list[int](), b"", 0
    missing: list[MissingDays] = []
    for log_index, entry in existing_entries(engine, entries, missing):
        engine.apply(log_index, entry)
        if EventKind.DAY_STARTED in engine.events()[::EVENT_BYTES]:
            days.append(engine.directory().trading_date)
            if day in (0, days[-1]):
                state, begun = engine.snapshot(), log_index
    instrument_id = Names(engine.directory()).instrument(symbol).instrument_id
    if not state:
        warn_of(missing)
        raise no_day(day, days)
    engine.restore(state)
    return begun, instrument_id


def _rows(
    engine: Engine, entries: Iterator[tuple[int, bytes]], instrument_id: int, every_ns: int,
    levels: int,
) -> Iterator[tuple[Value, ...]]:  # fmt: skip
    """A row for each step, with the book at that time."""
    next_ns = (engine.last_timestamp_ns // every_ns + 1) * every_ns
    row, has_begun = list[Value](), False
    for log_index, entry in entries:
        until_ns = BATCH_HEADER.unpack_from(entry)[4] if entry else 0  # the entry was skipped
        if next_ns < until_ns:
            row = _row(engine, instrument_id, levels)
            has_begun = has_begun or any(row)
        while next_ns < until_ns:
            if has_begun:
                yield next_ns, *row
            next_ns += every_ns
        engine.apply(log_index, entry)
        if EventKind.DAY_ENDED in engine.events()[::EVENT_BYTES]:
            break
    if not has_begun:
        say("book: no rows")


def _row(engine: Engine, instrument_id: int, levels: int) -> list[Value]:
    """The book's prices and quantities, in units of 0.0001."""
    found = engine.book(instrument_id, levels)
    if found is None:  # the instrument is added later that day
        return []
    instruments = engine.directory().instruments
    scale = next(one.quantity_scale for one in instruments if one.instrument_id == instrument_id)
    price, qty = 10**scale, 10 ** (SCALE - scale)
    bids, asks = ([(one.price * price, one.qty * qty) for one in side]
                  for side in (found.bids, found.asks))  # fmt: skip
    bid, ask = (side[0][0] if side else None for side in (bids, asks))
    spread = None if bid is None or ask is None else ask - bid
    row: list[Value] = [bid, ask, spread, *(sum(qty for _, qty in side) or None
                                            for side in (bids, asks))]  # fmt: skip
    for pair in zip_longest(bids, asks, fillvalue=_NOBODY):
        row += [*pair[0], *pair[1]]
    return row + [None] * (5 + 4 * levels - len(row))
