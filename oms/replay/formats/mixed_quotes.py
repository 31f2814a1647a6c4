"""Finds an unused column that divides a table of quotes into several stocks or exchanges.

Called by `quote_tables.py`. Pure. A quote usually changes only one side, and by little. In a table
with one book, a row therefore resembles the row before it more than any earlier row. In a table
with several books, it resembles the last row of its own book.

Reading every unused cell would slow down each load, so only the two most suspicious windows of rows
are examined.
"""

import re
from collections.abc import Sequence
from typing import Final, NamedTuple

import numpy as np

from oms.replay.formats.stated_quotes import SIDES
from oms.replay.lobster import Quotes
from oms.replay.refusal import LISTED_MAX, printed, refusal
from oms.replay.sending.packets import Integers
from oms.replay.tables.columns import Texts
from oms.replay.tables.table import Block, Floats

WINDOW: Final = 2_000  # rows
EXCHANGE_CODE: Final = "ex"  # TAQ and kdb+ have this name for the exchange.
BEST_QUOTES: Final = (
    "compute the best quotes of all exchanges first (docs/market-data-files.md, Quotes of each "
    "exchange)"
)
_SIZE_CHANGE: Final = 1e-12  # Any change of the price, as a share of the price, is larger.
_FLOAT_ERROR: Final = 1e-13
_DEVIATIONS_MIN: Final = 5  # Chance gives such a lead in fewer than one of a million columns.
_LEAD_MIN: Final = 3  # This is the ratio of the two counts in `_Votes`.
_WHOLE_NUMBER: Final = re.compile(r"[-+]?\d+(\.0*)?")
_FRACTION: Final = re.compile(r"[-+]?\d*[.,]\d*[1-9]\d*(e[-+]?\d+)?", re.IGNORECASE)


class _Window(NamedTuple):
    """Consecutive quotes that have both sides. `score` is higher for a more suspicious window."""

    score: float
    block: Block
    quotes: Quotes


class _Votes(NamedTuple):
    """The rows at which a column returns to an earlier value, by the row that they resemble more.

    `own` counts the last row with the same value, and `previous` the directly preceding row.
    """

    own: int
    previous: int

    @property
    def is_conclusive(self) -> bool:
        deviation = (self.own + self.previous) ** 0.5
        lead = self.own - self.previous
        return self.own > _LEAD_MIN * self.previous and lead >= _DEVIATIONS_MIN * deviation


class MixedQuotes:
    """Follows the quotes of one instrument, and then checks the table's unused `columns`."""

    def __init__(self, columns: Sequence[str]) -> None:
        self._columns = columns
        # Exchanges differ in many rows, whereas a rare second stock differs by much in a few.
        self._windows: dict[str, _Window] = {}

    def add(self, block: Block, quotes: Quotes) -> None:
        """Take the quotes of a block's rows."""
        if not self._columns:
            return
        rows = np.flatnonzero((quotes["bid"] > 0) & (quotes["ask"] > 0))
        if len(rows) < 2:
            return
        quotes = quotes if len(rows) == len(quotes) else quotes.take(rows)
        distances = _distances(quotes[1:], quotes[:-1])
        starts = np.arange(0, len(distances), WINDOW)
        for measure, values in (("count", np.sign(distances)), ("sum", distances)):
            scores = np.add.reduceat(values, starts)
            kept = self._windows.get(measure)
            if scores.max() > (kept.score if kept else 0):
                start = int(starts[scores.argmax()])
                part = slice(start, start + WINDOW + 1)
                self._windows[measure] = _Window(
                    score=scores.max(), block=block.only(rows[part]), quotes=quotes[part].copy()
                )

    def check(self) -> None:
        """Reject the table if a column divides its rows into streams. Raises: SettingsError."""
        for window in {one.block.places[0]: one for one in self._windows.values()}.values():
            leads: dict[str, int] = {}
            labels = window.block.labels(self._columns)
            for column, texts in labels.items():
                votes = _votes(window.quotes, texts)
                # The name is evidence too, so a table that is too short for statistics counts.
                if votes.is_conclusive or (column == EXCHANGE_CODE and votes.own > votes.previous):
                    leads[column] = votes.own - votes.previous
            if leads:
                column = max(leads, key=leads.__getitem__)
                raise refusal(window.block.name, _cause(column, labels[column]), _remedy(column))


def _distances(quotes: Quotes, others: Quotes) -> Floats:
    """How far the less changed side of each quote is from the same side of another quote."""
    bids, asks = (
        np.abs(quotes[side] - others[side]) / quotes[side]
        + _SIZE_CHANGE * (quotes[f"{side}_size"] != others[f"{side}_size"])
        for side in SIDES
    )
    return np.asarray(np.minimum(bids, asks))


def _votes(quotes: Quotes, labels: Texts) -> _Votes:
    order = np.argsort(labels.codes, kind="stable")
    rows, earlier = order[1:], order[:-1]
    returns = (labels.codes[rows] == labels.codes[earlier]) & (rows != earlier + 1)
    rows, earlier = rows[returns], earlier[returns]
    if not len(rows) or _is_measurement(quotes, labels, rows, earlier):
        return _Votes(own=0, previous=0)
    to_own, to_previous = (
        _distances(quotes.take(rows), quotes.take(others)) for others in (earlier, rows - 1)
    )
    return _Votes(own=int((to_own < to_previous).sum()), previous=int((to_own > to_previous).sum()))


def _is_measurement(quotes: Quotes, labels: Texts, rows: Integers, earlier: Integers) -> bool:
    """Whether a column has fractions, or restates a price, a size or the midpoint in other units.

    Rows with equal values in such a column resemble each other, although they have one book.
    """
    if any(map(_FRACTION.fullmatch, labels.distinct)):
        return True
    if len(labels.distinct) <= 2 or not all(map(_WHOLE_NUMBER.fullmatch, labels.distinct)):
        return False
    fields = [quotes[name] for side in SIDES for name in (side, f"{side}_size")]
    for values in (*fields, quotes["bid"] + quotes["ask"]):
        is_own, is_previous = (
            np.isclose(values[rows], values[others], rtol=_FLOAT_ERROR, atol=0)
            for others in (earlier, rows - 1)
        )
        if is_own.all() and not is_previous.any():
            return True
    return False


def _cause(column: str, labels: Texts) -> str:
    listed = ", ".join(map(printed, sorted(labels.distinct)[:LISTED_MAX]))
    return (
        f"the column {column} divides the rows into separate streams of quotes, such as {listed}, "
        "so the table has the books of several exchanges or stocks"
    )


def _remedy(column: str) -> str:
    if column == EXCHANGE_CODE:
        return BEST_QUOTES
    return (
        f"if {column} identifies the stock, rename it to symbol in the quotes and the trades, and "
        f"select one with symbol=; if it identifies the exchange, {BEST_QUOTES}; drop the "
        "column only if it identifies neither"
    )
