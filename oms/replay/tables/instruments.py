"""Selects the rows of the requested instruments from a table of any format.

Called by every reader of a table. Pure. An instrument's name is its symbol, or else its ID. The
rows of one name must also agree in their ID, publisher and exchange, so that the data of two
instruments never becomes one book.
"""

import dataclasses
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

import numpy as np

from oms.replay.lobster import DAY_S, NS
from oms.replay.refusal import LISTED_MAX, choose_symbol, of_other_symbols, printed, refusal
from oms.replay.tables.columns import CellType, CellTypes, Mask, Texts, encoded, usual_types
from oms.replay.tables.table import Block, Table

# The first of these columns that a table has names the instrument.
_SYMBOLS: Final = ("symbol", "ticker", "instrument", "sym_root", "sym")
_ID: Final = "instrument_id"
_PLURALS: Final = {
    _ID: "instrument IDs", "publisher_id": "publishers", "publisher": "publishers",
    "exchange": "exchanges", "sym_suffix": "share classes",
}  # fmt: skip
IDENTIFIERS: Final = (*_SYMBOLS, *_PLURALS)
NAMING_COLUMNS: Final = (*_SYMBOLS, _ID)
_BLANKS: Final = frozenset({"None", "nan", "<NA>"})  # NAN is a stock.


class Selection:
    """Divides a table among the `wanted` names. None stands for the table's only instrument.

    A table with one instrument is read under any name, unless it has values in a column `symbol`
    and `may_rename` is false. The columns `may_vary` do not identify a book in this table.
    `remedies` replaces the usual advice for a column that has several values.
    """

    def __init__(
        self,
        table: Table,
        wanted: Sequence[str | None],
        *,
        may_rename: bool = False,
        may_vary: Sequence[str] = (),
        remedies: Mapping[str, str] | None = None,
    ) -> None:
        self._remedies = remedies or {}
        self._table = table
        self._wanted = wanted
        self._symbol = table.first_of(*_SYMBOLS)
        self._may_rename = may_rename or self._symbol != "symbol"
        identifying = [one for one in (self._symbol, *_PLURALS) if one not in may_vary]
        self._columns = [one for one in identifying if one and one in table.names]
        self._counts = Counter[str]()
        self.identities: dict[str, dict[str, str]] = {}  # the identifying values of each name
        self.has_symbols = False
        self._new_ids: list[int] = []  # the places of the rows at which a name gets another ID
        self._last_rows: dict[str, Block] = {}  # the time of each name's last `mbp-10` record

    def blocks(self, types: CellTypes) -> Iterator[tuple[str, Block]]:
        """Yield the rows of each name that `chosen` may return. Raises: SettingsError."""
        self._table.require([*types, *self._columns], "add the columns")
        for block in self._table.blocks({**types, **dict.fromkeys(self._columns, CellType.TEXT)}):
            if not len(block):
                continue
            names = self._names(block)
            counts = np.bincount(names.codes, minlength=len(names.distinct)).tolist()
            present = {name: code for code, name in enumerate(names.distinct) if counts[code]}
            self._counts.update({name: counts[code] for name, code in present.items()})
            if "" in present and len(self._counts) > 1:
                is_named = names.codes != present[""]
                block.require(is_named, self._symbol or _ID, "the name of an instrument")
            for name, code in present.items():
                if name in self._wanted or self._accepts_any():
                    rows = block if len(present) == 1 else block.only(names.codes == code)
                    self._require_one_book(name, rows)
                    self._keep_last_row(name, rows)
                    yield name, rows

    def has_new_id(self, block: Block) -> Mask:
        """Whether the instrument ID changes at each row of a block that `blocks` has yielded."""
        return np.isin(block.places, self._new_ids)

    def chosen(self) -> list[str]:
        """The name of each wanted instrument, after all rows were read. Raises: SettingsError."""
        if self._accepts_any():
            return list(self._counts) or [""]
        if not any(self._counts):
            why = "the file has only one instrument" if self._counts else "the file has no messages"
            raise refusal(self._table.name, why, "give a file for each symbol")
        return [choose_symbol(self._counts, one, self._table.name) for one in self._wanted]

    def symbol(self, name: str) -> str | None:
        """The name if it is binding, or None if the caller may give the instrument any symbol."""
        is_binding = len(self._counts) > 1 or (self.has_symbols and not self._may_rename)
        return name if is_binding else None

    def skipped(self, rows: str) -> dict[str, int]:
        """The count of the other instruments' rows, which have the name `rows` in the report."""
        return of_other_symbols(self._counts, self.chosen(), rows)

    def _accepts_any(self) -> bool:
        is_free = self._wanted[0] is None or self._may_rename or not self.has_symbols
        return is_free and len(self._wanted) == 1 and len(self._counts) <= 1

    def _names(self, block: Block) -> Texts:
        """The name of each row. It is the ID if the row has no symbol, or if the ID is wanted."""
        symbols, ids = _values(block, self._symbol), _values(block, _ID)
        self.has_symbols |= any(symbols.distinct)
        if not any(ids.distinct):
            return symbols
        is_blank = _rows_with(symbols, [""])
        if is_blank.any():
            is_lost = is_blank & np.isin(ids.codes, ids.codes[~is_blank])
            block.require(~is_lost, self._symbol, "the name of an instrument")
        wanted_ids = [one for one in self._wanted if one not in symbols.distinct]
        uses_id = is_blank | _rows_with(ids, wanted_ids)
        names = encoded([*symbols.distinct, *ids.distinct])
        codes = np.where(uses_id, ids.codes + len(symbols.distinct), symbols.codes)
        return Texts(names.distinct, names.codes[codes])

    def _require_one_book(self, name: str, block: Block) -> None:
        identity = self.identities.setdefault(name, {})
        for column in self._columns:
            values = _values(block, column)
            first = values.distinct[values.codes[0]]
            before = identity.get(column, first)
            identity[column] = values.distinct[values.codes[-1]]
            if values.distinct == [before]:
                continue
            changes = np.append(first != before, values.codes[1:] != values.codes[:-1])
            if column == _ID and changes.any() and "action" in block.columns:
                self._new_ids += block.places[changes].tolist()
                changes &= ~self._begins_book(name, block)
            if changes.any():
                found = sorted({before, *(values.distinct[one] for one in np.unique(values.codes))})
                listed = ", ".join(map(printed, found[:LISTED_MAX]))
                why = (
                    f"the data{name and ' of '}{name} has the books of {len(found)} "
                    f"{_PLURALS.get(column, 'symbols')}: {listed}; the column {column} changes in "
                    f"{block.place_word} {block.places[np.argmax(changes)]}"
                )
                choice = ", or give that ID as the symbol" if column == _ID else ""
                usual = f"keep the records of one {column}{choice}"
                raise refusal(block.name, why, self._remedies.get(column, usual))

    def _begins_book(self, name: str, block: Block) -> Mask:
        """A Databento symbol can get another ID on each day, which in `mbo` begins with a clear.

        Every `mbp-10` record states the whole book, so the first one of a UTC date is sufficient.
        """
        is_clear = _rows_with(_values(block, "action"), ["R", "r"])
        if not (clock := _clock_of_levels(block)) or is_clear[self.has_new_id(block)].all():
            return is_clear
        times_ns = np.append(self._last_rows.get(name, block).times(clock)[0], block.times(clock))
        return is_clear | (np.diff(times_ns // (DAY_S * NS)) > 0)

    def _keep_last_row(self, name: str, block: Block) -> None:
        if clock := _clock_of_levels(block):
            times = dataclasses.replace(block, columns={clock: block.columns[clock]}, origin=None)
            self._last_rows[name] = times.only(block.places == block.places[-1])


class OneSymbol:
    """Reads the rows of one instrument.

    Afterward, `symbol` is its name if that is binding, and `named` is any name that a column gives
    it. `identity` has the values of the columns that identify the instrument.

    With `keeps_origins`, `Block.labels` works for all blocks.
    """

    def __init__(
        self,
        table: Table,
        wanted: str | None,
        *,
        may_vary: Sequence[str] = (),
        remedies: Mapping[str, str] | None = None,
        keeps_origins: bool = False,
    ) -> None:
        self._keeps_origins = keeps_origins
        self._selection = Selection(table, [wanted], may_vary=may_vary, remedies=remedies)
        self._wanted = wanted
        self.symbol: str | None = None
        self.named: str | None = None
        self.identity: dict[str, str] = {}

    def skipped(self, rows: str) -> dict[str, int]:
        return self._selection.skipped(rows)

    def has_new_id(self, block: Block) -> Mask:
        return self._selection.has_new_id(block)

    def blocks(self, names: Sequence[str]) -> Iterator[Block]:
        """The blocks that are not empty. Raises: SettingsError, which lists the symbols."""
        held: list[Block] = []
        passed: str | None = None
        for name, block in self._selection.blocks(usual_types(names)):
            if self._may_appear_after(name):
                origin = block.origin if self._keeps_origins else None
                held.append(dataclasses.replace(block, origin=origin))
                continue
            if passed not in (None, name):
                why = f"the rows before {block.place_word} {block.places[0]} have no symbol"
                raise refusal(block.name, why, "give every row the symbol of its instrument")
            passed = name
            held.clear()
            yield block
        (name,) = self._selection.chosen()
        self.symbol = self._selection.symbol(name)
        self.named = name if self._selection.has_symbols else None
        self.identity = self._selection.identities.get(name, {})
        yield from held

    def _may_appear_after(self, name: str) -> bool:
        """Whether the wanted name could be that of later rows, instead of a new name for these."""
        if self._wanted is None or name in ("", self._wanted):
            return False
        return self._wanted.isdigit() or not name.isdigit()


def partitions_of(path: str) -> dict[str, str]:
    """The identifying values that a file's directories state, as in `symbol=AAPL/0.parquet`."""
    pairs = (part.partition("=") for part in Path(path).parent.parts if "=" in part)
    return {column.lower(): value for column, _, value in pairs if column.lower() in IDENTIFIERS}


def _clock_of_levels(block: Block) -> str:
    """The column that dates the records of `mbp-10`. It is empty for any other format."""
    if "bid_px_00" not in block.columns:
        return ""
    return "ts_recv" if "ts_recv" in block.columns else "ts_event"


def _values(block: Block, column: str) -> Texts:
    """The cells of an identifying column in one spelling. They are empty without the column."""
    if column not in block.columns:
        return Texts([""], np.zeros(len(block), np.intp))
    texts = block.texts(column)
    values = ["" if one in _BLANKS else one.strip() for one in texts.distinct]
    if column.endswith("_id"):  # pandas may append .0 to integers.
        values = [one.removesuffix(".0") for one in values]
    elif column in _PLURALS:
        values = [one.lower() for one in values]
    if len(set(values)) == len(values):
        return Texts(values, texts.codes)
    merged = encoded(values)
    return Texts(merged.distinct, merged.codes[texts.codes])


def _rows_with(texts: Texts, wanted: Sequence[str | None]) -> Mask:
    return np.array([one in wanted for one in texts.distinct], bool)[texts.codes]
