"""Makes the prices in market data's tables `PriceUnits`, so that they can be sent back.

The values stay plain integers in memory, so NumPy and pandas handle them at their usual speed.
A price gets its type only when a program reads it.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from oms.client.prices import PriceUnits

Records = npt.NDArray[np.void]
_PRICE: Final = "price"


def record_type(*columns: tuple[str, str]) -> np.dtype[np.void]:
    """Return the type of a table's rows. The column `price` must be among the columns."""
    return np.dtype((_Row, list(columns)))


def table_of(buffer: bytes | bytearray | memoryview, rows: np.dtype[np.void]) -> Records:
    return np.frombuffer(buffer, rows).view(_Table)


if TYPE_CHECKING:  # For the type checker, these are the classes of NumPy that they extend.
    _Row = np.void
    _Table = np.ndarray[tuple[int], np.dtype[np.void]]
else:

    class _Row(np.void):
        def __getitem__(self, key: str | int) -> object:
            value = super().__getitem__(key)
            name = self.dtype.names[key] if isinstance(key, int) else key
            return PriceUnits(value) if name == _PRICE else value

        def __repr__(self) -> str:
            return str(self.item())

    class _Table(np.ndarray):
        def __getitem__(self, key: object) -> object:
            found = super().__getitem__(key)
            if not isinstance(key, str):
                return found
            return found.view(_Prices if key == _PRICE else np.ndarray)

        def __repr__(self) -> str:
            return repr(self.view(self.dtype.descr, np.ndarray))

    class _Prices(np.ndarray):
        """The column of prices. The result of a calculation is an ordinary array or number."""

        def __getitem__(self, key: object) -> object:
            found = super().__getitem__(key)
            return found if isinstance(found, np.ndarray) else PriceUnits(found)

        def __iter__(self) -> Iterator[PriceUnits]:
            return map(PriceUnits, self.tolist())

        def __array_wrap__(self, result: np.ndarray, *_: object) -> object:
            return result.view(np.ndarray)[()]

        def __repr__(self) -> str:
            return repr(self.view(np.ndarray))

        def __str__(self) -> str:
            return str(self.view(np.ndarray))
