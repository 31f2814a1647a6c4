"""The form in which a backtest returns its results: named columns that data frames accept.

NumPy has no times with a zone, so a column of times is a list of `datetime` objects. pandas and
Polars both take the zone from such a list. Neither library is imported unless it is asked for.
"""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from html import escape
from typing import Final, NamedTuple
from zoneinfo import ZoneInfo

import numpy as np
import numpy.typing as npt
lazy import pandas as pd
lazy import polars as pl

Column = npt.NDArray[np.generic] | Sequence[object]  # type: ignore[explicit-any]  # any dtype

ROWS_SHOWN: Final = 20
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)
_NO_TIME: Final = np.iinfo(np.int64).min  # NumPy's NaT


class Times(NamedTuple):
    """A column of times, in nanoseconds since 1970. The value 0 means that there is no time."""

    ns: npt.NDArray[np.int64]
    zone: str

    def datetimes(self) -> list[datetime | None]:
        zone = ZoneInfo(self.zone)
        return [
            (_EPOCH + timedelta(0, 0, us)).astimezone(zone) if us else None
            for us in (self.ns // 1_000).tolist()
        ]

    def column(self) -> Column:
        """A list without any time would have no type, so an array takes its place."""
        return self.datetimes() if self.ns.any() else self.in_utc().astype("datetime64[us]")

    def in_utc(self) -> npt.NDArray[np.datetime64[int]]:
        return np.where(self.ns == 0, _NO_TIME, self.ns).view("datetime64[ns]")


class Table(dict[str, Column]):
    """A result of a backtest, as a dictionary of columns of equal length.

    `pandas.DataFrame(table)` and `polars.DataFrame(table)` load it, with times in microseconds.
    `to_pandas` and `to_polars` keep the nanoseconds, and the time zone of an empty column.

    A column of times is a list of `datetime` objects in the time zone of the recording. One that
    has no time at all is a NumPy array without a zone. The columns of numbers and texts are NumPy
    arrays.
    """

    def __init__(self, columns: Mapping[str, Column | Times]) -> None:
        self._times = {name: one for name, one in columns.items() if isinstance(one, Times)}
        super().__init__(
            (name, one.column() if isinstance(one, Times) else one) for name, one in columns.items()
        )

    def to_pandas(self) -> "pd.DataFrame":  # noqa: UP037 - the signature must not need pandas
        """Convert the table to pandas, which must be installed.

        Returns:
            A `pandas.DataFrame` with times in nanoseconds.
        """
        times = {
            name: pd.DatetimeIndex(one.in_utc(), tz="UTC").tz_convert(one.zone)
            for name, one in self._times.items()
        }
        return pd.DataFrame({name: times.get(name, one) for name, one in self.items()})

    def to_polars(self) -> "pl.DataFrame":  # noqa: UP037 - the signature must not need Polars
        """Convert the table to Polars, which must be installed.

        Returns:
            A `polars.DataFrame` with times in nanoseconds.
        """
        times = {
            name: pl.Series(one.in_utc()).dt.replace_time_zone("UTC").dt.convert_time_zone(one.zone)
            for name, one in self._times.items()
        }
        return pl.DataFrame({name: times.get(name, one) for name, one in self.items()})

    def __repr__(self) -> str:
        rows = self._texts()
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        lines = ["  ".join(map(str.rjust, row, widths, strict=True)).rstrip() for row in rows]
        return "\n".join([*lines, *self._footer()])

    def _repr_html_(self) -> str:
        names, *rows = ([escape(text) for text in row] for row in self._texts())
        head = "".join(f"<th>{name}</th>" for name in names)
        body = "".join(f"<tr><td>{'</td><td>'.join(row)}</td></tr>" for row in rows)
        footer = "".join(f"<p>{text}</p>" for text in self._footer())
        return f"<table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>{footer}"

    def _texts(self) -> list[Sequence[str]]:
        columns = [[name, *map(_cell_text, one[:ROWS_SHOWN])] for name, one in self.items()]
        return list(zip(*columns, strict=True))

    def _footer(self) -> list[str]:
        count = len(next(iter(self.values()), ()))
        return [f"These are the first {ROWS_SHOWN} of {count:,} rows."] * (count > ROWS_SHOWN)


def _cell_text(value: object) -> str:
    if isinstance(value, float):
        return f"{value:.10g}"
    is_missing = value is None or (isinstance(value, np.datetime64) and np.isnat(value))
    return "" if is_missing else str(value)
