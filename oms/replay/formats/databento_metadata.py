"""Reads the metadata of a DBN file, and finds the symbol of each record.

Called by the readers of `mbo` and `mbp-10`. An instrument ID can have another symbol on each date.
As in Databento's libraries, the date of a record is that of its `ts_recv` in UTC. An ID and a
symbol that are mapped only to each other also belong together on the dates that the metadata omits.
"""

import contextlib
import io
import struct
from collections.abc import Iterator, Sequence
from datetime import date, timedelta
from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

from oms.replay.formats.databento import AGAIN, AS_CSV, SIGN
from oms.replay.lobster import DAY_S, NS
from oms.replay.refusal import choose_symbol, refusal
from oms.replay.tables.columns import Texts, encoded
from oms.runtime.datafiles.limits import LOADED_BYTES_MAX, BeyondLimit, check_size

_VERSIONS: Final = range(1, 4)
_SCHEMA_AT: Final = 24  # after the sign, the version, the length and the name of the data set
# The symbol types of the request and of the result, `ts_out`, and the length of a symbol.
_OPTIONS: Final = struct.Struct("<42xBB?H")
_OPTIONS_V1: Final = struct.Struct("<50xBB?")
_SYMBOL_BYTES_V1: Final = 22
_LISTS_AT: Final = 100
_BY_ID: Final = 0  # the symbol type `instrument_id`
_DAY_NS: Final = DAY_S * NS
_ID_BITS: Final = 32


class _Period(NamedTuple):
    """The dates of a symbol have the form 20240314. The end is excluded."""

    start: int
    end: int
    symbol: str


class _Use(NamedTuple):
    """The records of an instrument ID on one date. `first` and `last` are their numbers."""

    first: int
    last: int
    day: date
    symbol: str


class Symbols:
    """The symbols of one file. A `wanted` symbol is preferred where an instrument has several."""

    def __init__(self, name: str, wanted: Sequence[str | None]) -> None:
        self._name, self._wanted = name, wanted
        self._periods: dict[int, list[_Period]] = {}  # by instrument ID
        self._ids: dict[str, set[int]] = {}  # by symbol
        self._seen: set[str] = set()
        self._last_uses: dict[int, _Use] = {}  # by instrument ID
        self._count = 0  # of the records so far

    def add_unresolved(self, symbols: Sequence[str]) -> None:
        for symbol in symbols:
            self._ids.setdefault(symbol, set())

    def add_period(self, instrument_id: int, period: _Period) -> None:
        self._periods.setdefault(instrument_id, []).append(period)
        self._ids.setdefault(period.symbol, set()).add(instrument_id)

    def of(self, records: npt.NDArray[np.void]) -> Texts:
        """The symbol of each record, which is empty if it has none. Raises: SettingsError."""
        keys = records["ts_recv"] // np.uint64(_DAY_NS) << np.uint64(_ID_BITS)
        keys |= records["instrument_id"]
        if (keys == keys[:1]).all():
            distinct, codes = keys[:1], np.zeros(len(keys), np.intp)
            firsts, lasts = codes[:1], codes[:1] + len(keys) - 1
        else:
            distinct, firsts, codes = np.unique(keys, return_index=True, return_inverse=True)
            lasts = firsts.copy()
            np.maximum.at(lasts, codes, np.arange(len(keys)))
        found, start = [""] * len(distinct), self._count + 1
        for code in np.argsort(firsts).tolist():
            days, instrument_id = divmod(int(distinct[code]), 1 << _ID_BITS)
            day = date(1970, 1, 1) + timedelta(days)
            found[code] = self._symbol(day, instrument_id)
            use = _Use(start + int(firsts[code]), start + int(lasts[code]), day, found[code])
            self._require_order(instrument_id, use)
        self._count += len(keys)
        symbols = encoded(found)
        return Texts(symbols.distinct, symbols.codes[codes])

    def require_wanted(self) -> None:
        """Reject a stated symbol without records, which must not rename another instrument."""
        for symbol in self._wanted:
            if symbol in self._ids:
                choose_symbol(self._seen, symbol, self._name)

    def _require_order(self, instrument_id: int, use: _Use) -> None:
        """A wrong `ts_recv` must not move a record to another symbol, or leave it without one."""
        before = self._last_uses.get(instrument_id, use)
        self._last_uses[instrument_id] = use
        is_in_order = before.day < use.day and before.last < use.first
        if before.symbol != use.symbol and not (is_in_order and before.symbol and use.symbol):
            why = (
                f"the ts_recv of record {before.last} is on {before.day}, when the instrument ID "
                f"{instrument_id} has {before.symbol or 'no symbol'}, but that of record "
                f"{use.first} is on {use.day}, when it has {use.symbol or 'no symbol'}"
            )
            raise refusal(self._name, why, "download the file again, because it is damaged")

    def _symbol(self, day: date, instrument_id: int) -> str:
        number = day.year * 10_000 + day.month * 100 + day.day
        periods = self._periods.get(instrument_id, ())
        symbols = [one.symbol for one in periods if one.start <= number < one.end]
        if not symbols and len({one.symbol for one in periods}) == 1:
            symbols = [one.symbol for one in periods if self._ids[one.symbol] == {instrument_id}]
        wanted = sorted({one for one in symbols if one in self._wanted})
        if len(wanted) > 1:
            why = f"{' and '.join(wanted)} are the same instrument on {day}"
            raise refusal(self._name, why, "choose only one of these symbols")
        symbol = (wanted or symbols or [""])[-1]
        self._seen.add(symbol or str(instrument_id))
        return symbol


def schema_of(head: bytes) -> int:
    """The number of the schema of a DBN file that begins so. That of `mbo` is 0."""
    return int.from_bytes(head[_SCHEMA_AT:][:2], "little")


def read_metadata(stream: io.BufferedReader, name: str, wanted: Sequence[str | None]) -> Symbols:
    """Read up to the first record. Raises: SettingsError."""
    head = stream.read(8)
    length = int.from_bytes(head[4:], "little")
    try:
        check_size(length, LOADED_BYTES_MAX, "the metadata of the DBN file")
    except BeyondLimit as error:
        raise refusal(name, str(error), AGAIN) from None
    described = stream.read(length)
    if len(described) < max(length, _LISTS_AT):
        why = "the DBN file is incomplete, because it ends within its metadata"
        raise refusal(name, why, AGAIN)
    version = head[len(SIGN)]
    if version not in _VERSIONS:
        why = f"the DBN file has version {version}, and only versions 1 to {_VERSIONS[-1]} are read"
        raise refusal(name, why, AS_CSV)
    if version == 1:
        type_in, type_out, has_send_times = _OPTIONS_V1.unpack_from(described)
        width = _SYMBOL_BYTES_V1
    else:
        type_in, type_out, has_send_times, width = _OPTIONS.unpack_from(described)
    if has_send_times:
        raise refusal(name, "the records of the DBN file have the extra field `ts_out`", AS_CSV)
    lists, symbols = _Lists(described[_LISTS_AT:], width), Symbols(name, wanted)
    with contextlib.suppress(struct.error):  # The metadata may end before the mappings.
        lists.skip(1)  # the definition of the schema
        lists.skip(width)  # the requested symbols, which can stand for groups of instruments
        symbols.add_unresolved(lists.texts())  # the symbols that were not found on some dates
        symbols.add_unresolved(lists.texts())  # the symbols that were not found at all
        for given, start, end, found in lists.mappings():
            symbol, number = (given, found) if type_out == _BY_ID else (found, given)
            if _BY_ID in (type_in, type_out) and symbol and number.isdigit():
                symbols.add_period(int(number), _Period(start, end, symbol))
    return symbols


class _Lists:
    """Reads the lists at the end of the metadata. Raises: struct.error at its end."""

    def __init__(self, data: bytes, width: int) -> None:
        self._stream = io.BytesIO(data)
        self._text_layout = struct.Struct(f"{max(width, 1)}s")

    def skip(self, width: int) -> None:
        self._stream.read(self._number() * width)

    def texts(self) -> list[str]:
        return [self._text() for _ in range(self._number())]

    def mappings(self) -> Iterator[tuple[str, int, int, str]]:
        """Yield the given symbol, the start date, the end date and the result of each period."""
        for _ in range(self._number()):
            given = self._text()
            for _ in range(self._number()):
                yield given, self._number(), self._number(), self._text()

    def _number(self) -> int:
        return int(struct.unpack("<I", self._stream.read(4))[0])

    def _text(self) -> str:
        (text,) = self._text_layout.unpack(self._stream.read(self._text_layout.size))
        return bytes(text).partition(b"\0")[0].decode("ascii", "replace")
