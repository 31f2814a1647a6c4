"""Maps a table with Databento's schema `mbo` to the records of a DBN file, for each instrument.

Called by `conversions.py` for DBN, CSV, Parquet and DataFrames. Prices are decimal numbers or
integers in units of 10^-9. Times are dates and times, or nanoseconds since 1970.
"""

import functools
import io
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from decimal import Decimal
from typing import Final

import msgspec
import numpy as np
import numpy.typing as npt

from oms.messages.decimals import in_own_context
from oms.replay.converted import Converted
from oms.replay.formats import databento
from oms.replay.formats.databento_channels import ChannelGaps, with_channel_gaps
from oms.replay.formats.databento_metadata import Symbols, read_metadata
from oms.replay.formats.us_stocks import is_us_publisher
from oms.replay.lobster import NS
from oms.replay.refusal import refusal
from oms.replay.scaling import Increments
from oms.replay.sending.packets import Integers
from oms.replay.tables.columns import CellType, CellTypes, Columns, Mask, Texts, texts_of
from oms.replay.tables.instruments import Selection
from oms.replay.tables.table import MISSING, Block, Table
from oms.replay.time_span import TimeSpan

COLUMNS: Final = {
    "ts_event": CellType.TIME, "action": CellType.TEXT, "side": CellType.TEXT,
    "price": CellType.DECIMAL, "size": CellType.UNSIGNED, "order_id": CellType.UNSIGNED,
}  # fmt: skip
IDENTIFYING_COLUMNS: Final = frozenset({"ts_event", "action", "order_id"})
_RECORD: Final = "DBN record"  # This column has complete records, which need no mapping.
_ACTIONS: Final = {one.lower(): ord(one) for one in databento.ACTIONS}
_SIDES: Final = {one.lower(): ord(one) for one in databento.SIDES}
_TIME: Final = "a date and time in UTC or with an offset, or nanoseconds since 1970"
_NAT: Final = -(1 << 63)  # NaT as an integer
_NO_TIME: Final = re.compile(r"|NaT|None|nan|<NA>|1970-01-01[T ]00:00:00[.,]?0*(Z|\+00:00)?")
# A large exponent is not accepted, because a spreadsheet has then rounded the number.
_PRICE: Final = re.compile(r"[+-]?(\d{1,19}(\.\d*)?|\.\d+)(e-\d\d?|e\+?0?[0-8])?", re.ASCII)
_NO_PRICES: Final = {*MISSING, str(databento.NO_PRICE), str(float(databento.NO_PRICE))}
_RAW_PRICE_MIN: Final = 1_000_000  # Integers from here on are in units of 10^-9.
_RAW_PRICE_STEP: Final = 100_000  # Multiples of this number are in those units too.
_PRICE_END: Final = NS * NS
_FLOAT_ERROR: Final = Decimal("1e-15")  # relative


def has_columns(names: Sequence[str]) -> bool:
    return set(names) >= IDENTIFYING_COLUMNS


def dbn_table(stream: io.BufferedReader, name: str, wanted: Sequence[str | None]) -> Table:
    """The records of a DBN file as a table. Raises: SettingsError."""
    symbols = read_metadata(stream, name, wanted)
    names = [*COLUMNS, _RECORD, "symbol", "instrument_id", "publisher_id", "channel_id", "flags"]
    return Table(name, names, functools.partial(_dbn_blocks, stream, name, symbols))


def read_mbo(
    table: Table, symbols: Sequence[str | None], increments: Sequence[Increments]
) -> list[Converted]:
    """Convert the instruments with these symbols in one pass. Raises: SettingsError."""
    table.require(COLUMNS, "export all columns of the schema `mbo`")
    is_dbn, has_flags = _RECORD in table.names, "flags" in table.names
    types = COLUMNS | ({"flags": CellType.UNSIGNED} if has_flags else {})
    selection, prices = Selection(with_channel_gaps(table), symbols, may_rename=is_dbn), _Prices()
    converters: dict[str, databento.Converter] = {}
    spans = defaultdict[str, TimeSpan](TimeSpan)
    snapshots = defaultdict[str, _UnflaggedSnapshot](_UnflaggedSnapshot)
    channels = defaultdict[str, ChannelGaps](ChannelGaps)
    for name, block in selection.blocks(types):
        if name not in converters:
            stated = increments[symbols.index(name) if name in symbols else 0]
            converters[name] = databento.Converter(table.name, stated, has_flags=has_flags)
        records = block.cells(_RECORD).view(databento.RECORD) if is_dbn else _records(block, prices)
        times_ns = records["ts_event"].astype(np.int64)  # NO_TIME becomes -1.
        is_current = records["flags"] & databento.IN_SNAPSHOT == 0
        if not has_flags:
            is_current = ~snapshots[name].is_old(records["action"], times_ns)
        spans[name].add(block, times_ns, is_current & (times_ns > 0))
        converters[name].add(
            records, follows_flag=channels[name].follows_flag(block),
            has_new_id=selection.has_new_id(block),
        )  # fmt: skip
    found = []
    for name in selection.chosen():
        if name not in converters:
            raise refusal(table.name, "the file has no messages")
        converted, symbol = converters[name].finish(), selection.symbol(name)
        publisher_id = selection.identities[name].get("publisher_id")
        rolls = converters[name].rolls.times(name, publisher_id)
        found.append(
            msgspec.structs.replace(
                converted, symbol=None if is_dbn else symbol, rolls=rolls,
                is_us_stock=is_us_publisher(publisher_id),
                named=name if selection.has_symbols else symbol,
                skipped=converted.skipped | selection.skipped("records"),
            )
        )  # fmt: skip
    return found


class _UnflaggedSnapshot:
    """Without flags, a snapshot is a clear and the orders that follow it with older times."""

    def __init__(self) -> None:
        self._clear_ns = 0  # 0: the last record that is not an order is not a clear either

    def is_old(self, actions: npt.NDArray[np.bytes_], times_ns: Integers) -> Mask:
        others = actions != b"A"
        clears_ns = np.append(self._clear_ns, np.where(actions == b"R", times_ns, 0)[others])
        self._clear_ns = int(clears_ns[-1])
        return np.asarray(times_ns < clears_ns[np.cumsum(others)])


class _Prices:
    """Reads prices exactly, in units of 10^-9. The first prices decide the unit of the table."""

    def __init__(self) -> None:
        self._is_raw: bool | None = None

    @in_own_context
    def read(self, block: Block, *, is_order: Mask, is_trade: Mask) -> Integers:
        texts = block.texts("price")
        cells = [one.strip().lower() for one in texts.distinct]
        prices = np.full(len(cells), databento.NO_PRICE)
        is_number = np.array([cell in _NO_PRICES for cell in cells])
        numbers = {
            code: Decimal(cells[code])
            for code in np.unique(texts.codes[is_order | is_trade]).tolist()
            if not is_number[code] and _PRICE.fullmatch(cells[code])
        }
        if self._is_raw is None and any(numbers.values()):
            self._is_raw = _are_raw(list(numbers.values()))
        for code, number in numbers.items():
            exact = number if self._is_raw else number * NS
            if abs(exact) < _PRICE_END and abs(exact - round(exact)) <= abs(exact) * _FLOAT_ERROR:
                prices[code], is_number[code] = round(exact), True
        is_price = (prices > 0) & (prices != databento.NO_PRICE)
        form = "in units of 10^-9" if self._is_raw else "with at most nine decimal places"
        is_valid = np.where(is_order, is_price[texts.codes], is_number[texts.codes] | ~is_trade)
        block.require(is_valid, "price", f"a price above 0 {form}")
        return prices[texts.codes]


def _are_raw(prices: Sequence[Decimal]) -> bool:
    """Whether the prices are in units of 10^-9. A spreadsheet saves 4800.000000000 as 4800."""
    middle = sorted(one for one in prices if one)[sum(map(bool, prices)) // 2]
    if middle % 1 == 0 and middle >= _RAW_PRICE_MIN:
        return int(middle.as_tuple().exponent) >= -1  # pandas may append .0 to integers.
    return all(one.as_tuple().exponent == 0 and one % _RAW_PRICE_STEP == 0 for one in prices)


def _records(block: Block, prices: _Prices) -> npt.NDArray[np.void]:
    records = np.zeros(len(block), databento.RECORD)
    if "flags" in block.columns:
        records["flags"] = block.unsigned("flags", 1 << 8)
    has_time = records["flags"] & databento.IN_SNAPSHOT == 0
    records["ts_event"] = databento.NO_TIME
    records["ts_event"][has_time] = _times(block.only(has_time), "ts_event")
    actions = block.words("action", _ACTIONS, "one of A, C, F, M, N, R and T")
    records["action"] = actions.astype(np.uint8).view("S1")
    records["side"] = block.words("side", _SIDES, "one of A, B and N").astype(np.uint8).view("S1")
    records["size"] = block.unsigned("size", 1 << 32)
    records["order_id"] = block.unsigned("order_id", 1 << 64)
    is_order = np.isin(actions, list(databento.PRICED.encode()))
    is_trade = np.isin(actions, list(databento.TRADED.encode()))
    records["price"] = prices.read(block, is_order=is_order, is_trade=is_trade)
    return records


def _times(block: Block, column: str) -> npt.NDArray[np.uint64]:
    """Nanoseconds since 1970, with 0 or NO_TIME for a record that has no time."""
    cells = block.columns[column]
    if isinstance(cells, Texts) or cells.dtype.kind not in "iuM":
        texts = block.texts(column)
        distinct = [one.strip() for one in texts.distinct]
        is_count = np.array([one.lstrip("+-").isdigit() for one in distinct], bool)[texts.codes]
        is_none = np.array([bool(_NO_TIME.fullmatch(one)) for one in distinct], bool)[texts.codes]
    else:
        is_count = np.full(len(block), cells.dtype.kind != "M")
        is_none = ~is_count & np.isin(cells.astype(np.int64), (0, _NAT))
    times, is_moment = np.zeros(len(block), np.uint64), ~(is_count | is_none)
    if is_count.any():
        times[is_count] = block.only(is_count).unsigned(column, 1 << 64, _TIME)
    block.require((times < databento.TIME_END) | (times == databento.NO_TIME), column, _TIME)
    times[is_moment] = block.only(is_moment).times(column, _TIME)
    return times


def _dbn_blocks(
    stream: io.BufferedReader, name: str, symbols: Symbols, _wanted: CellTypes
) -> Iterator[Block]:
    first = 1
    while data := stream.read(databento.BLOCK * databento.RECORD.itemsize):
        records = databento.records_of(data, name)
        columns: Columns = {
            _RECORD: records, "action": records["action"], "symbol": symbols.of(records),
            "instrument_id": texts_of(records["instrument_id"]),
            "publisher_id": records["publisher_id"], "channel_id": records["channel_id"],
            "flags": records["flags"],
        }  # fmt: skip
        yield Block(name, columns, np.arange(first, first + len(records)), "record")
        first += len(records)
    symbols.require_wanted()
