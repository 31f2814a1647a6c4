"""Stores rows in the buffers of Arrow's columnar format, in C. Called by `parquet.py`."""

from collections.abc import Callable, Iterable
from typing import final

def add_rows(columns: list[Column], rows: Iterable[tuple[int | str | None, ...]]) -> None:
    """Append each value to its column. After an exception, the columns must be discarded.

    Raises: TypeError or OverflowError if a value does not fit its column, and ValueError if a row
    has another number of values.
    """

@final
class Column:
    """The values of one column. None is stored as a null."""

    def __init__(
        self, layout: str, convert: Callable[[int | str | None], int | None] | None = None
    ) -> None:
        """`layout` is "int32", "int64", "decimal128" or "string". `convert` changes each value."""

    @property
    def length(self) -> int: ...
    @property
    def exceeds_64_bits(self) -> bool:
        """Whether the integer of any decimal does."""

    def buffers(self) -> list[bytearray]:
        """The buffers, in the order of `pyarrow.Array.from_buffers`."""
