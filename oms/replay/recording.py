"""Reads a recording in any of its formats for `oms replay`.

Called by the verb. It unpacks the file, finds its format, reads the messages, and removes orders
that left a file with few price levels. An unusable file is refused before a venue starts.
"""

import re
from collections.abc import Sequence
from operator import attrgetter
from os import PathLike
from pathlib import Path
from typing import Final

import msgspec
import numpy as np

from oms.admin import trading_day
from oms.bounds import SYMBOL_BYTES_MAX
from oms.errors import InvalidArgument
from oms.replay import conversions
from oms.replay.converted import Converted
from oms.replay.dating import count_from_midnight
from oms.replay.leftovers import take_out_leftovers
from oms.replay.lobster import DOLLAR, EPOCH_S, NS, Kind, Messages
from oms.replay.progress import Bar, no_bar
from oms.replay.rescaling import in_finer_units, with_increments
from oms.replay.scaling import INFERRED, Increments
from oms.replay.tables.frames import Frame
from oms.replay.units import Units

_VENUE_SYMBOL: Final = re.compile(rf"[!-~]{{1,{SYMBOL_BYTES_MAX}}}")
_ALL_BUYS_SINCE_NS: Final = 1_405_296_000 * NS  # 2014-07-14, according to Nasdaq's ITCH 5.0
_SHORTEST_DAY_NS: Final = 23 * 3_600 * NS  # when the clocks go forward
_BLOCK: Final = 1 << 18  # messages


class Recording(Converted, frozen=True):
    """The recording of one instrument. Times are nanoseconds after `midnight_ns`."""

    midnight_ns: int = 0  # of the recorded day in `time_zone`; 0: unknown
    taken_out: int = 0  # orders that left the file's levels without a message
    executions: int | None = None  # in the file; None: as many as there are messages for
    has_hidden_sides: bool = True  # False: only from the first hidden execution of a sell order

    @property
    def quantity_scale(self) -> int:
        """Sizes have this many decimal places, and prices have that many fewer than four."""
        return self.units.quantity_scale

    @property
    def end_ns(self) -> int:
        """The time at which the recording ends, in nanoseconds since 1970."""
        last_ns = int(self.messages["time_ns"].max())
        if self.lasts_to_final_quote and self.best is not None:
            last_ns = max(last_ns, int(self.best["time_ns"][-1]))
        return self.midnight_ns + last_ns

    def notes(self) -> list[str]:
        notes = list(self.remarks)
        # A tick comes with decimal prices.
        if self.tick is None and (highest := _highest_price(self.messages)) < DOLLAR:
            meant = "if the file has prices in whole dollars, multiply them by 10,000"
            notes.append(f"no price is above {highest / DOLLAR:.4f}; {meant}")
        if self.levels:
            gone = f"stale orders canceled: {self.taken_out:,}"
            notes.append(f"price levels in the file: {self.levels}; {gone}")
        again = [] if self.queue_model else _entered_twice(self.messages)
        if again:
            count = f"{len(set(again)):,} duplicate IDs in total"
            meant = "later messages apply to the second order"
            notes.append(f"order {again[0]} was entered twice ({count}); {meant}")
        if self.units != Units():
            notes.append(
                f"the engine counts prices in units of {self.units.price_text(1)} and quantities "
                f"in units of {self.units.quantity_text(1)}"
            )
        if self.disorder.delayed:
            notes.append(self.disorder.text())
        return notes


def read(
    path: Path | Frame, *, symbol: str | None = None, levels: int | None = None,
    time_zone: str | None = None, bar: Bar = no_bar,
    trades: Frame | PathLike[str] | str | None = None,
    orderbook: PathLike[str] | str | None = None, queue: str | None = None,
    increments: Increments = INFERRED,
) -> Recording:  # fmt: skip
    """Read a file or a table. `symbol`, `levels`: if its content or name has none.

    Raises: SettingsError.
    """
    options = conversions.Options(trades, orderbook, queue, levels)
    return read_several(
        path, [symbol], options, time_zone=time_zone, bar=bar, increments=[increments]
    )[0]


def read_several(
    path: Path | Frame, symbols: Sequence[str | None], options: conversions.Options, *,
    time_zone: str | None = None, bar: Bar = no_bar, keeps_passed: bool = False,
    increments: Sequence[Increments] | None = None,
) -> list[Recording]:  # fmt: skip
    """Read the instruments with these symbols; a file of orders in one pass.

    `keeps_passed`: see leftovers.py. Raises: SettingsError.
    """
    local_zone = known_zone(time_zone)
    increments = increments or [INFERRED] * len(symbols)
    name, instruments = conversions.convert(path, symbols, options, increments, bar, local_zone)
    recordings = []
    for stated in increments:
        # The list must not keep the messages in memory after they have been replaced.
        one = _dated(_of_converted(instruments.pop(0)), name, time_zone)
        one = _without_leftovers(one, bar, keeps_passed=keeps_passed, stated=stated)
        one = msgspec.structs.replace(one, has_hidden_sides=_has_hidden_sides(one, stated))
        recordings.append(with_increments(one, stated, name))
    return recordings


def _of_converted(converted: Converted) -> Recording:
    recording = Recording(**msgspec.structs.asdict(converted))
    symbol = converted.symbol
    if symbol is None or _VENUE_SYMBOL.fullmatch(symbol):
        return recording
    short = re.sub(r"[^A-Za-z0-9]", "", symbol)[:SYMBOL_BYTES_MAX] or None
    remarks = (f"the venue's symbol for {symbol} is {short}",) if short else ()
    return msgspec.structs.replace(
        recording, symbol=short, named=symbol, remarks=recording.remarks + remarks
    )


def _has_hidden_sides(recording: Recording, stated: Increments) -> bool:
    """Whether the directions of hidden executions are known to be true from the start."""
    if not recording.is_nasdaq or 0 < recording.midnight_ns < _ALL_BUYS_SINCE_NS:
        return True
    directions = recording.messages["direction"][recording.messages["kind"] == Kind.EXECUTE_HIDDEN]
    return not stated.are_stated and bool((directions < 0).any())


def _without_leftovers(
    recording: Recording, bar: Bar, *, keeps_passed: bool, stated: Increments
) -> Recording:
    if not recording.levels:
        return recording
    with bar("finding stale orders", len(recording.messages), "messages") as progress:
        messages, taken_out = take_out_leftovers(
            recording.messages, recording.levels, progress, keeps_passed=keeps_passed,
            looks_ahead=not stated.are_stated,
        )  # fmt: skip
    return msgspec.structs.replace(recording, messages=messages, taken_out=taken_out)


def are_of_one_day(one: Recording, other: Recording) -> bool:
    """Whether they have the same date, or most of the shorter one lies within the longer one."""
    if abs(one.midnight_ns - other.midnight_ns) < _SHORTEST_DAY_NS:
        return True
    starts_ns, ends_ns = np.transpose(
        [each.midnight_ns + each.messages["time_ns"][[0, -1]] for each in (one, other)]
    )
    return bool(2 * (ends_ns.min() - starts_ns.max()) > (ends_ns - starts_ns).min())


def in_common_units(recordings: Sequence[Recording]) -> list[Recording] | None:
    """Scale the recordings to the same units, as one account needs. None: there are none."""
    if len({one.units for one in recordings}) == 1:
        return list(recordings)
    # Prices that need a factor fit no decimal unit, so the others must adopt their unit.
    common = msgspec.structs.replace(
        max((one.units for one in recordings), key=attrgetter("price_factor", "price_decimals")),
        quantity_decimals=max(one.units.quantity_decimals for one in recordings),
    )
    scaled = []
    for one in recordings:
        finer = in_finer_units(one, common)
        if finer is None:
            return None
        scaled.append(finer)
    return scaled


def known_zone(time_zone: str | None) -> str:
    """The name of a time zone, by default UTC. Raises: SettingsError if it is unknown."""
    try:
        trading_day.zone(str(time_zone or "UTC"))
    except ValueError as error:
        raise InvalidArgument(
            what="cannot use the time zone",
            why=str(error),
            do="give the name of a time zone that this machine knows",
            read="docs/reference/backtest-instruments.md, The instrument",
        ) from error
    return str(time_zone or "UTC")


def _dated(recording: Recording, name: str, time_zone: str | None) -> Recording:
    """Find the start of the recorded day by its times or the file's name, and count from it."""
    time_zone = known_zone(time_zone or recording.time_zone)
    has_times_of_day = int(recording.messages["time_ns"][0]) < EPOCH_S * NS
    midnight_ns = count_from_midnight(recording, name, time_zone)
    return msgspec.structs.replace(
        recording, midnight_ns=midnight_ns, time_zone=time_zone,
        has_market_zone=recording.has_market_zone or has_times_of_day,
    )  # fmt: skip


def _highest_price(messages: Messages) -> int:
    return int(messages["price"][messages["kind"] == Kind.NEW].max())


def _entered_twice(messages: Messages) -> list[int]:
    """The ids with which an order is entered while another order with that id is open."""
    ids = messages["order_id"][messages["kind"] == Kind.NEW]
    if (ids[1:] > ids[:-1]).all():
        return []
    ids.sort()
    repeated = np.unique(ids[1:][ids[1:] == ids[:-1]])
    left: dict[int, int] = {}
    again = []
    for start in range(0, len(messages) if len(repeated) else 0, _BLOCK):
        block = messages[start : start + _BLOCK]
        places = np.minimum(np.searchsorted(repeated, block["order_id"]), len(repeated) - 1)
        block = block[(repeated[places] == block["order_id"]) & (block["kind"] <= Kind.EXECUTE)]
        for kind, size, order_id in block[["kind", "size", "order_id"]].tolist():
            before = left.pop(order_id, 0)
            if kind == Kind.NEW:
                again += [order_id] * (before > 0)
                left[order_id] = size
            elif kind != Kind.DELETE and before > size:
                left[order_id] = before - size
    return again
