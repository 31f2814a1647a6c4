"""The warnings about fills that the recorded market would not have given. Pure.

Called by `run_of.py`. The fills and orders have the columns of `runner.Record`.
"""

from datetime import datetime
from typing import TYPE_CHECKING, Final
from zoneinfo import ZoneInfo

import numpy as np

from oms.lab.backtest.day_venue import DayInstrument
from oms.lab.performance import is_self_trade
from oms.lab.tape import Rows

if TYPE_CHECKING:
    from oms.lab.backtest.recorded import RecordedDay

_NS: Final = 1_000_000_000
AFTER_END_NS: Final = _NS  # The last book counts as current for so long, plus the round trip.
REOPENING_NS: Final = _NS  # The orders that waited during a halt arrive within this time.


def fill_warnings(day: "RecordedDay", fills: Rows, orders: Rows) -> list[str]:
    is_own = is_self_trade(fills)
    texts = []
    if count := int(is_own.sum()) // 2:
        texts.append(
            f"your orders traded with each other {_counted(count, 'time')}; turnover and markouts "
            "leave these fills out, but the profit includes their fees and rebates"
        )
    for one in day.instruments:
        others = fills[~is_own & (fills["instrument_id"] == one.instrument_id)]
        texts += _after_the_end(day, one, others)
        texts += _at_reopenings(day, one, others, orders)
    return texts


def _after_the_end(day: "RecordedDay", instrument: DayInstrument, fills: Rows) -> list[str]:
    end_ns = day.internals.timelines[instrument.instrument_id].end_ns
    count = int(
        (fills["time_ns"] > end_ns + day.internals.latency.to_venue_ns + AFTER_END_NS).sum()
    )
    if not count:
        return []
    text = (
        f"{_counted(count, 'fill')} took place after the recording of {instrument.symbol} had "
        f"ended at {_time_text(day, end_ns)}, against its last book"
    )
    return [text]


def _at_reopenings(
    day: "RecordedDay", instrument: DayInstrument, fills: Rows, orders: Rows
) -> list[str]:
    """Find the orders that rested through a halt, and were filled beyond the new midpoint."""
    count = first_ns = 0
    for resumed_ns in day.internals.timelines[instrument.instrument_id].resumed_ns:
        settled_ns = resumed_ns + REOPENING_NS
        soon = fills[(resumed_ns <= fills["time_ns"]) & (fills["time_ns"] <= settled_ns)]
        rested = soon[np.isin(soon["id"], orders["id"][orders["time_ns"] < resumed_ns])]
        midpoint = day.internals.undisturbed.midpoints(instrument.instrument_id, settled_ns)
        if stale := int((rested["side"] * (rested["price"] - midpoint) > 0).sum()):
            count, first_ns = count + stale, first_ns or resumed_ns
    if not count:
        return []
    text = (
        f"{_counted(count, 'fill')} had a limit price from before a halt of {instrument.symbol}, "
        f"first at {_time_text(day, first_ns)}; a reopening auction would have given a better price"
    )
    return [text]


def _counted(count: int, noun: str) -> str:
    return f"{count:,} {noun}{'s' * (count != 1)}"


def _time_text(day: "RecordedDay", time_ns: int) -> str:
    return f"{datetime.fromtimestamp(time_ns // _NS, ZoneInfo(day.config.time_zone)):%H:%M:%S}"
