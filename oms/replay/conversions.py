"""Chooses the conversion for a file or a DataFrame, and checks its options.

Called by `recording.py`. The columns decide what a table is, whether it is a file or a DataFrame.
An option that the data has no use for is refused. A file is opened once, so it may be a pipe.
"""

import contextlib
import dataclasses
import re
from collections.abc import Iterator, Sequence
from os import PathLike
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from oms.replay.converted import Converted
from oms.replay.corrections import Corrections
from oms.replay.disorder import Disorder, delays_of, disorder_of
from oms.replay.formats import (
    databento_levels,
    itch,
    level_tables,
    lobster_book,
    lobster_table,
    mbo_table,
    other_forms,
    quote_tables,
    table_file,
)
from oms.replay.formats.order_table import read_orders
from oms.replay.halts import with_implied_halts
from oms.replay.level_orders import QUEUE_MODELS
from oms.replay.lobster import EPOCH_S, NS, Kind, Messages
from oms.replay.packed_file import open_packed
from oms.replay.progress import Bar
from oms.replay.refusal import printed, refusal
from oms.replay.scaling import Increments
from oms.replay.tables.columns import CellTypes
from oms.replay.tables.frames import Frame, frame_table, is_frame
from oms.replay.tables.table import Block, Table
from oms.replay.time_span import with_longest_pause
from oms.runtime.datafiles.unpacking import HEAD_BYTES, OpenedFile

FRAME: Final = "the table"  # in messages
_LEVELS: Final = re.compile(r"message_(\d+)")  # LOBSTER's file names end so
_SYMBOL: Final = re.compile(r"([A-Z][A-Z0-9.]{0,7})_(?:\d{4}-\d\d-\d\d_|message)")  # LOBSTER's
NEW_YORK: Final = "America/New_York"
_USES: Final = {
    "trades": "a table of quotes or of level updates, such as a Tardis `incremental_book_L2` file",
    "orderbook": "a LOBSTER message file",
    "queue": "price-level data; individual orders have their real places in the queue",
    "levels": "a LOBSTER message file without its order book file",
    "round_lot": "a table of quotes",
    "swap_quotes": "a table of quotes",
    "reverse_trades": "data with a separate table of trades",
    "shift_trades_ms": "data with a separate table of trades",
}


class Options(NamedTuple):
    """The data that accompanies a recording, the queue model for price levels, and corrections."""

    trades: Frame | PathLike[str] | str | None = None
    orderbook: PathLike[str] | str | None = None
    queue: str | None = None
    levels: int | None = None
    round_lot: int | None = None
    swap_quotes: bool | None = None
    reverse_trades: bool | None = None
    shift_trades_ms: float | None = None

    def allow_only(self, name: str, *allowed: str) -> None:
        """Refuse the options that the data `name` has no use for. Raises: SettingsError."""
        for option, value in self._asdict().items():
            if value is not None and option not in allowed:
                why = f"the option `{option}` applies only to {_USES[option]}"
                flag = "" if option in Corrections._fields else f" or --{option}"
                raise refusal(name, why, f"remove {option}={flag}")
        if self.queue is not None and self.queue not in list(QUEUE_MODELS):
            why = f"{printed(str(self.queue))} is not a queue model"
            raise refusal(name, why, f"choose one of {', '.join(QUEUE_MODELS)}")


def convert(
    source: Path | Frame, symbols: Sequence[str | None], options: Options,
    increments: Sequence[Increments], bar: Bar, local_zone: str,
) -> tuple[str, list[Converted]]:  # fmt: skip
    """Return the name of the innermost file and each symbol's data. Raises: SettingsError.

    A time without a zone is read in `local_zone`.
    """
    name = file_name = str(source) if isinstance(source, Path) else FRAME
    if isinstance(source, Path):
        with open_packed(source) as file:
            file_name = file.name
            found = _convert_file(file, name, symbols, options, increments, bar, local_zone)
    else:
        with _with_bar(frame_table(source, name), None, bar, "reading") as table:
            found = _convert_table(table, symbols, options, increments, bar, local_zone)
    if not all((one.messages["kind"] == Kind.NEW).any() for one in found):
        raise refusal(name, "the file has no new orders, only messages about earlier orders")
    found = list(map(with_longest_pause, found))
    if len(found) < len(symbols):
        if found[0].symbol is None:
            raise refusal(name, "the file has only one instrument", "give a file for each symbol")
        found += convert(source, symbols[1:], options, increments[1:], bar, local_zone)[1]
    return file_name, found


def _convert_file(
    file: OpenedFile, name: str, symbols: Sequence[str | None], options: Options,
    increments: Sequence[Increments], bar: Bar, local_zone: str,
) -> list[Converted]:  # fmt: skip
    if itch.is_itch(file.stream.peek(HEAD_BYTES)):
        options.allow_only(name, "levels")
        with bar("reading", file.size, "bytes") as progress:
            found = itch.read(
                file.stream, name, symbols, lambda: progress(file.position()),
                market=itch.market_of(file.name),
            )  # fmt: skip
        return [
            msgspec.structs.replace(
                one, time_zone=NEW_YORK, is_nasdaq=True, disorder=_disorder(one.messages)
            )
            for one in found
        ]
    table = table_file.recording_table(file, name, symbols, has_trades=options.trades is not None)
    with _with_bar(table, file, bar, "reading") as table:
        if lobster_table.has_columns(table.names):
            return [_convert_lobster(table, file.name, symbols[0], options, bar)]
        return _convert_table(table, symbols, options, increments, bar, local_zone)


def _convert_table(
    table: Table, symbols: Sequence[str | None], options: Options,
    increments: Sequence[Increments], bar: Bar, local_zone: str,
) -> list[Converted]:  # fmt: skip
    """Convert all symbols if the format allows that in one pass, and otherwise the first one."""
    table = table.in_zone(local_zone)
    if table_file.has_levels(table.names):
        found = [_convert_levels(table, symbols[0], options, increments[0], bar, local_zone)]
    elif mbo_table.has_columns(table.names) and not {"time", "type"} <= set(table.names):
        options.allow_only(table.name, "levels")
        found = mbo_table.read_mbo(table, symbols, increments)
    else:
        other_forms.refuse_partial_schema(table.names, table.name)
        if "order_id" not in table.names:
            other_forms.refuse_columns(
                table.names, table.name, has_trades=options.trades is not None
            )
        found = [read_orders(table, symbols[0], increments[0])]
        options.allow_only(table.name)
    return [msgspec.structs.replace(one, time_zone=table.time_zone) for one in found]


def _convert_lobster(
    table: Table, file_name: str, symbol: str | None, options: Options, bar: Bar
) -> Converted:
    options.allow_only(table.name, "levels" if options.orderbook is None else "orderbook")
    read = lobster_table.read_messages(table, symbol)
    disorder = _disorder(read.messages)
    if options.orderbook is None:
        levels = options.levels
        if levels is None and (in_name := _LEVELS.search(file_name)):
            levels = int(in_name[1])
        converted = msgspec.structs.replace(read, levels=levels)
    else:
        with _opened(options.orderbook, "orderbook") as file:
            book = table_file.orderbook_table(file, str(options.orderbook))
            with _with_bar(book, file, bar, "reading the order book") as book:
                converted = lobster_book.complete(read.messages, book)
    named = _SYMBOL.match(file_name)
    return msgspec.structs.replace(
        converted, messages=with_implied_halts(converted.messages), symbol=read.symbol,
        named=named[1] if named and not read.symbol else None,
        time_zone="UTC" if read.messages["time_ns"][0] >= EPOCH_S * NS else NEW_YORK,
        skipped=converted.skipped | read.skipped, is_nasdaq=True, disorder=disorder,
    )  # fmt: skip


def _disorder(messages: Messages) -> Disorder:
    return disorder_of(delays_of(messages["time_ns"]))


def _convert_levels(
    table: Table,
    symbol: str | None,
    options: Options,
    increments: Increments,
    bar: Bar,
    local_zone: str,
) -> Converted:
    if databento_levels.has_columns(table.names):
        options.allow_only(table.name, "queue")
        return databento_levels.read_mbp(table, symbol, options.queue, bar, increments)
    has_quotes = not level_tables.has_columns(table.names)
    allowed = Corrections._fields if has_quotes else ("reverse_trades", "shift_trades_ms")
    options.allow_only(table.name, "queue", "trades", *allowed)
    corrections = Corrections._make(getattr(options, one) for one in Corrections._fields)
    corrections.check(table.name)
    if options.trades is None:
        rows = "quotes" if has_quotes else "level updates"
        why = f"{rows} need their trades, because otherwise no resting order would be filled"
        do = "give the `trades` file or table of the same day with trades= or --trades"
        if not has_quotes and "is_snapshot" not in table.names:
            why = f"a table without the columns type and order_id is read as levels, and {why}"
            do = f"if the rows are orders, name those two columns; otherwise, {do}"
        raise refusal(table.name, why, do)
    trades = _trades_table(options.trades, bar, local_zone)
    if has_quotes:
        return quote_tables.read_quotes(
            table, trades, symbol, options.queue, bar, increments, corrections, local_zone
        )
    return level_tables.read_levels(
        table, trades, symbol, options.queue, bar, increments, corrections
    )


@contextlib.contextmanager
def _trades_table(
    source: Frame | PathLike[str] | str, bar: Bar, local_zone: str
) -> Iterator[Table]:
    with contextlib.ExitStack() as stack:
        if is_frame(source):
            file, table = None, frame_table(source, "the table of trades")
        else:
            file = stack.enter_context(_opened(source, "trades"))
            table = table_file.trades_table(file, str(source))
        table = table.in_zone(local_zone)
        yield stack.enter_context(_with_bar(table, file, bar, "reading the trades"))


def _opened(path: object, option: str) -> contextlib.AbstractContextManager[OpenedFile]:
    if not isinstance(path, str | PathLike):
        why = f"`{option}` is a {type(path).__name__}, not a path"
        raise refusal("the recording", why, f"pass the path of the `{option}` file")
    return open_packed(Path(path), member=option)


@contextlib.contextmanager
def _with_bar(table: Table, file: OpenedFile | None, bar: Bar, step: str) -> Iterator[Table]:
    """The same table, which shows its progress. The bar also ends if the reader fails."""
    file = None if table.rows else file
    total, unit = (file.size, "bytes") if file else (table.rows, "rows")

    def blocks(types: CellTypes) -> Iterator[Block]:
        progress, rows = shown.enter_context(bar(step, total, unit)), 0
        for block in table.blocks(types):
            yield block
            rows += len(block)
            progress(file.position() if file else rows)
        shown.close()

    with contextlib.ExitStack() as shown:
        yield dataclasses.replace(table, blocks=blocks)
