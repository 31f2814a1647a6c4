"""The types in which the sources of a table deliver its columns.

Used by `table.py` and by every source. Pure. A format states the type that it expects of each
column. A source may still deliver any column as text, which `table.py` interprets cell by cell.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from itertools import accumulate
from typing import Final, overload

import numpy as np
import numpy.typing as npt

Column = npt.NDArray[np.generic]  # type: ignore[explicit-any]  # of any element type
Mask = npt.NDArray[np.bool_]

_NUMBERS: Final = re.compile(r"price|size|amount|flags|(bid|ask)_((px|sz)_\d+|price|size)")
_TIMES: Final = re.compile(r"time|(local_)?timestamp|ts_event|ts_recv")


class CellType(Enum):
    """What the cells of a column contain in a clean file."""

    TEXT = auto()
    INTEGER = auto()
    UNSIGNED = auto()
    FLOAT = auto()
    DECIMAL = auto()  # The number stays text, so that no digit is lost.
    TIME = auto()  # The cells are either integers or text.


CellTypes = Mapping[str, CellType]


class PackedTexts(Sequence[str]):
    """ASCII texts between adjacent `bounds` of one buffer, which saves an object for each text."""

    def __init__(self, data: bytes, bounds: npt.NDArray[np.int64]) -> None:
        self.data = data
        self.bounds = bounds

    def __len__(self) -> int:
        return len(self.bounds) - 1

    @overload
    def __getitem__(self, index: int) -> str: ...
    @overload
    def __getitem__(self, index: slice[int | None]) -> list[str]: ...
    def __getitem__(self, index: int | slice[int | None]) -> str | list[str]:
        place = range(len(self))[index]
        if isinstance(place, range):
            return [self[one] for one in place]
        return self.data[self.bounds[place] : self.bounds[place + 1]].decode()


def packed(texts: Sequence[str]) -> PackedTexts:
    """Pack the texts. Outer whitespace may be lost, and characters beyond ASCII become `?`."""
    if isinstance(texts, PackedTexts):
        return texts
    if not (joined := "".join(texts)).isascii():
        texts = [text.strip() for text in texts]
        joined = "".join(texts)
    bounds = np.fromiter(accumulate(map(len, texts), initial=0), np.int64, len(texts) + 1)
    return PackedTexts(joined.encode("ascii", "replace"), bounds)


@dataclass(frozen=True, slots=True)
class Texts:
    """A dictionary-encoded column, so that each distinct text is interpreted only once."""

    distinct: Sequence[str]  # Some may not occur in any row, and `PackedTexts` may repeat some.
    codes: npt.NDArray[np.intp]

    def __getitem__(self, rows: Mask | npt.NDArray[np.int64]) -> Texts:
        return Texts(self.distinct, self.codes[rows])

    @property
    def length_max(self) -> int:
        if isinstance(self.distinct, PackedTexts):
            return int(np.diff(self.distinct.bounds).max())
        return max(map(len, self.distinct))


Columns = dict[str, Column | Texts]


def usual_types(names: Iterable[str]) -> dict[str, CellType]:
    """The types of columns with these names in tables of orders, price levels and trades."""
    types = dict.fromkeys(names, CellType.TEXT)
    types |= {name: CellType.FLOAT for name in types if _NUMBERS.fullmatch(name)}
    return types | {name: CellType.TIME for name in types if _TIMES.fullmatch(name)}


def texts_of(cells: Column | Texts) -> Texts:
    """Encode the cells as the texts that they print as."""
    if isinstance(cells, Texts):
        return cells
    if cells.dtype == object:
        if len(cells) and isinstance(cells[0], bytes):
            return encoded([_decoded(cell) for cell in cells.tolist()])
        return encoded([str(cell) for cell in cells.tolist()])
    if (cells == cells[:1]).all():
        return Texts(cells[:1].astype(str).tolist(), np.zeros(len(cells), np.intp))
    if cells.dtype.kind == "U":
        return encoded(cells.tolist())
    distinct, codes = np.unique(cells, return_inverse=True)
    return Texts(distinct.astype(str).tolist(), codes)


def encoded(texts: Sequence[str]) -> Texts:
    codes = {text: code for code, text in enumerate(dict.fromkeys(texts))}
    return Texts(list(codes), np.fromiter(map(codes.__getitem__, texts), np.intp, len(texts)))


def _decoded(cell: object) -> str:
    return cell.decode(errors="backslashreplace") if isinstance(cell, bytes) else str(cell)
