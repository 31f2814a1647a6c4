"""Reads a recording in any of its formats for `oms replay`.

Called by the verb. It unpacks the file, finds its format, reads the messages, and removes orders
that left a file with few price levels. An unusable file is refused before a venue starts.
"""

import contextlib
import re
from datetime import UTC, datetime
from os import PathLike
from pathlib import Path
from typing import Final

import msgspec
import numpy as np

from oms.bounds import SYMBOL_BYTES_MAX
from oms.replay import conversions, databento, databento_csv, itch, text_file
from oms.replay.converted import Converted
from oms.replay.frames import Frame
from oms.replay.leftovers import take_out_leftovers
from oms.replay.lobster import DAY_S, DOLLAR, EPOCH_S, NS, Kind, Messages, Quotes
from oms.replay.packed_file import HEAD_BYTES, OpenedFile, open_packed, refusing_unreadable
from oms.replay.packets import Integers
from oms.replay.progress import Bar, no_bar
from oms.replay.refusal import refusal
from oms.replay.units import USUAL_DECIMALS, Units

_LEVELS: Final = re.compile(r"message_(\d+)")  # LOBSTER's file names end so
_DATES: Final = (  # in file names of LOBSTER, Databento and the exchange
    re.compile(r"(?<!\d)(?P<y>\d{4})-?(?P<m>\d\d)-?(?P<d>\d\d)(?!\d)"),
    re.compile(r"(?<!\d)(?P<m>\d\d)(?P<d>\d\d)(?P<y>\d{4})(?!\d)"),
)
_VENUE_SYMBOL: Final = re.compile(rf"[!-~]{{1,{SYMBOL_BYTES_MAX}}}")
_YEARS: Final = range(1980, 2100)


class Recording(msgspec.Struct, frozen=True):
    """The recording of one instrument. `levels`: price levels in the file; 0: all; None: unknown.

    Times are nanoseconds after `midnight_ns`. Sizes have `quantity_scale` decimal places, and
    prices have that many fewer than four.
    """

    messages: Messages
    symbol: str | None = None  # None: the file has none
    levels: int | None = 0
    midnight_ns: int = 0  # of the recorded day; 0: unknown
    taken_out: int = 0  # orders that left the file's levels without a message
    tick: int | None = None  # in the units of the prices; None: derive it from the prices
    time_zone: str = "UTC"  # of `midnight_ns` and of times of day
    quantity_scale: int = 0
    skipped: dict[str, int] = {}  # the file's records that have no message, by reason
    remarks: tuple[str, ...] = ()  # what else the user should know about the file
    executions: int | None = None  # in the file; None: as many as there are messages for
    best: Quotes | None = None  # the best prices and sizes according to the file, if it has them
    queue_model: str = ""  # how orders were inferred from price levels, as a sentence
    units: Units = Units()  # what the integer prices and sizes mean in the data

    def notes(self) -> list[str]:
        notes = list(self.remarks)
        highest = int(self.messages["price"][self.messages["kind"] == Kind.NEW].max())
        if highest < DOLLAR and self.tick is None:  # A tick comes with decimal prices.
            meant = "if the file has prices in whole dollars, multiply them by 10,000"
            notes.append(f"no price is above {highest / DOLLAR:.4f}; {meant}")
        if self.levels:
            gone = f"stale orders canceled: {self.taken_out:,}"
            notes.append(f"price levels in the file: {self.levels}; {gone}")
        by_order = np.argsort(self.messages["order_id"], kind="stable")
        ids, kinds = self.messages["order_id"][by_order], self.messages["kind"][by_order]
        is_again = (ids[1:] == ids[:-1]) & (kinds[1:] == Kind.NEW) & (kinds[:-1] != Kind.DELETE)
        again = ids[1:][is_again]
        if len(again):
            count = f"{len(np.unique(again)):,} duplicate IDs in total"
            meant = "later messages apply to the second order"
            notes.append(f"order {again[0]} was entered twice ({count}); {meant}")
        back = int((np.diff(self.messages["time_ns"]) < 0).sum())
        if back:
            notes.append(f"timestamps that go backward: {back:,}; check that the file is sorted")
        return notes


def read(
    path: Path | Frame, *, symbol: str | None = None, levels: int | None = None,
    bar: Bar = no_bar, trades: Frame | PathLike[str] | str | None = None,
    orderbook: PathLike[str] | str | None = None, queue: str | None = None,
) -> Recording:  # fmt: skip
    """Read a file or a table. `symbol`, `levels`: if its content or name has none.

    Raises: SettingsError.
    """
    options = conversions.Options(trades, orderbook, queue, levels)
    if isinstance(path, Path):
        with refusing_unreadable(str(path)), open_packed(path) as file:
            name = file.name
            if converted := conversions.convert_file(file, str(path), symbol, options, bar):
                recording = _of_converted(converted)
            else:
                recording = _read_orders(file, str(path), symbol, options, bar)
    else:
        name = conversions.FRAME
        recording = _of_converted(conversions.convert_frame(path, symbol, options, bar))
    messages = recording.messages
    if not (messages["kind"] == Kind.NEW).any():
        source = str(path) if isinstance(path, Path) else name
        raise refusal(source, "the file has no new orders, only messages about earlier orders")
    midnight_ns = _take_midnight(messages["time_ns"], name)
    if recording.best is not None and recording.best["time_ns"][0] >= EPOCH_S * NS:
        recording.best["time_ns"] -= midnight_ns
    recording = msgspec.structs.replace(recording, midnight_ns=midnight_ns)
    if not recording.levels:
        return recording
    with bar("finding stale orders", len(messages), "messages") as progress:
        messages, taken_out = take_out_leftovers(messages, recording.levels, progress)
    return msgspec.structs.replace(recording, messages=messages, taken_out=taken_out)


def _read_orders(
    file: OpenedFile, name: str, symbol: str | None, options: conversions.Options, bar: Bar
) -> Recording:
    with bar("reading", file.size, "bytes") as progress:

        def on_block() -> None:
            progress(file.position())

        head = file.stream.peek(HEAD_BYTES)
        if itch.is_itch(head):
            options.allow_only(name, "levels")
            symbol, messages = itch.read(file.stream, name, symbol, on_block)
            return Recording(messages, symbol)
        if head.startswith(databento.SIGN):
            options.allow_only(name, "levels")
            return Recording(databento.read_dbn(file.stream, name, on_block))
        encoding = text_file.encoding_of(head)
        if not encoding:
            raise refusal(name, "the file is neither text nor a supported binary format")
        text = file.text(encoding)
        if any(map(databento_csv.header_of, head.decode(encoding, "replace").splitlines())):
            options.allow_only(name, "levels")
            symbol, messages = databento_csv.read_csv(text, name, symbol, on_block)
            return Recording(messages, symbol)
        messages = text_file.parse(text, name, on_block)
    if options.orderbook is not None:
        options.allow_only(name, "orderbook")
        return _of_converted(conversions.add_orderbook(messages, options.orderbook, bar))
    options.allow_only(name, "levels")
    levels = options.levels
    if levels is None and (found := _LEVELS.search(file.name)):
        levels = int(found[1])
    return Recording(messages, levels=levels)


def _of_converted(converted: Converted) -> Recording:
    units = converted.units
    is_usual = (
        units.money_decimals == USUAL_DECIMALS and 0 <= units.price_decimals <= USUAL_DECIMALS
    )
    scale = units.quantity_decimals if is_usual else 0
    recording = Recording(**msgspec.structs.asdict(converted), quantity_scale=scale)
    symbol = converted.symbol
    if symbol is None or _VENUE_SYMBOL.fullmatch(symbol):
        return recording
    short = re.sub(r"[^A-Za-z0-9]", "", symbol)[:SYMBOL_BYTES_MAX] or None
    remarks = (f"the venue's symbol for {symbol} is {short}",) if short else ()
    return msgspec.structs.replace(recording, symbol=short, remarks=recording.remarks + remarks)


def _take_midnight(times_ns: Integers, name: str) -> int:
    """The start of the recorded day, by its times or the file's name; 0: unknown."""
    if times_ns[0] >= EPOCH_S * NS:
        midnight_ns = int(times_ns[0]) // (DAY_S * NS) * DAY_S * NS
        times_ns -= midnight_ns
        return midnight_ns
    for form in _DATES:
        for found in form.finditer(name):
            year, month, day = (int(found[part]) for part in "ymd")
            with contextlib.suppress(ValueError):
                if year in _YEARS:
                    return round(datetime(year, month, day, tzinfo=UTC).timestamp()) * NS
    return 0
