"""Applies the description of a saved log to its reporting database and to its reports.

The tables store the engine's integers as they do for a venue. For scaled data, each column of a
report gets its own number of decimal places. A price factor and contract terms change the rows.
"""

import sqlite3
from collections.abc import Callable, Iterable
from decimal import Decimal
from functools import partial
from typing import Final

import msgspec

from oms.bounds import PER_SHARE_SCALE
from oms.errors import StorageError
from oms.messages.decimals import SCALE
from oms.venue.history.contract_values import Contracts
from oms.venue.history.log_header import Description, Header, ScaledUnits
from oms.venue.history.reading.cells import Holds, Value
from oms.venue.history.reading.positions import Found, Search
from oms.venue.history.reading.reports import KEPT_QUANTITY, ORDERS, PER_SHARE, TICKET, Report
from oms.venue.history.reading.valued_rows import StoredUnits, valued_rows
from oms.venue.history.store import Store, sum_of_row

_TABLE: Final = """CREATE TABLE saved_log (
  price_decimals INTEGER NOT NULL,  -- decimal places of the prices in the _e4 columns
  quantity_decimals INTEGER NOT NULL,  -- decimal places of the quantities in the _e4 columns
  money_decimals INTEGER NOT NULL,  -- decimal places of the money in the _e4 columns
  description TEXT NOT NULL,  -- the header of the log, as JSON
  checksum INTEGER NOT NULL  -- the CRC-32 of the log's entries
) STRICT"""
_PRICES: Final = frozenset(
    ("price", "stop_price", "entry_stop_price", "high", "low", "close", "bid", "ask", "spread")
)
_QUANTITIES: Final = frozenset((
    "quantity", "ordered", "filled", "canceled", "busted", "shown", "volume", "position",
    "bid_depth", "ask_depth", "bid_quantity", "ask_quantity",
))  # fmt: skip
_MONEY: Final = frozenset(("value", "fee", "amount", "balance", "cost", "realised", "unrealised"))


def described(report: Report, description: Description) -> Report:
    """The report with the time zone, the units and the contract terms of a log."""
    found = report._replace(time_zone=description.time_zone)
    if description.units is None and not changes_rows(description):
        return found
    price, quantity, money = _stored_decimals(description.units)
    average = price
    if description.units is not None:
        # A price unit can be a whole tick, which is too coarse for an average. Scaled quantities
        # are whole numbers in the engine, so this exact division gives it four more places.
        query = report.query.replace(KEPT_QUANTITY, f"({KEPT_QUANTITY} / {10**SCALE})")
        found, average = found._replace(query=query), price + SCALE
    if changes_rows(description):
        money = Contracts(description).decimals
        found = found._replace(read=partial(_read, report, description))
    decimals = _by_column(
        report, price=price, average=average, quantity=quantity, money=money,
        per_share=price + PER_SHARE_SCALE - SCALE,
    )  # fmt: skip
    return found._replace(scaled_decimals=decimals)


def changes_rows(description: Description) -> bool:
    """Whether the amounts of reports differ from the engine's by more than the decimal point."""
    return _price_factor(description) != 1 or bool(Contracts(description).terms)


def with_price_factor(
    report: Report, description: Description, found: Iterable[tuple[Value, ...]]
) -> Found:
    """Multiply the prices in the rows of a report that `described` has not changed yet."""
    factor = _price_factor(description)
    return _multiplied(found, _by_column(report, price=factor, average=factor, per_share=factor))


def _read(report: Report, description: Description, search: Search) -> Found:
    assert report.read is not None, "every report from the tables has a reader"
    contracts, factor = Contracts(description), _price_factor(description)
    price, quantity, money = _stored_decimals(description.units)
    factors = _by_column(report, money=factor * 10 ** (contracts.decimals - money))
    found = _multiplied(report.read(search), factors)
    if contracts.terms:
        texts = f"{factor}e{-price}", f"1e{-quantity}", f"{factor}e{-money}"
        found = valued_rows(report, found, search, contracts, StoredUnits(*map(Decimal, texts)))
    return with_price_factor(report, description, found)


def _price_factor(description: Description) -> int:
    return 1 if description.units is None else description.units.price_factor


def _multiplied(found: Iterable[tuple[Value, ...]], factors: tuple[int, ...]) -> Found:
    places = [place for place, factor in enumerate(factors) if factor > 1]
    for row in found:
        values = list(row)
        for place in places:
            if isinstance(value := values[place], int):
                values[place] = value * factors[place]
        yield tuple(values)


def _by_column(
    report: Report, *, price: int = 0, average: int = 0, quantity: int = 0, money: int = 0,
    per_share: int = 0,
) -> tuple[int, ...]:  # fmt: skip
    """For each column, the argument for its kind of amount, or 0 if it has no amounts."""
    by_name = {
        **dict.fromkeys(_PRICES, price),
        **dict.fromkeys(_QUANTITIES, quantity),
        **dict.fromkeys(_MONEY, money),
        "open": quantity if report in (ORDERS, TICKET) else price,
        "average_price": average,
        PER_SHARE: per_share,
    }
    return tuple(
        by_name[name.rstrip("_0123456789")] if kind is Holds.AMOUNT else 0
        for name, kind in report.columns.items()
    )


def _stored_decimals(units: ScaledUnits | None) -> tuple[int, int, int]:
    """The decimal places of prices, quantities and money in the tables."""
    if units is None:
        return SCALE, SCALE, SCALE
    return units.price_decimals, units.quantity_decimals + SCALE, units.money_decimals


def stored_description(db: sqlite3.Connection) -> Description:
    """The description of the log from which the tables were built. Raises: sqlite3.Error."""
    return _stored(db)[0]


def _stored(db: sqlite3.Connection) -> tuple[Description, int]:
    if not db.execute("SELECT 1 FROM sqlite_schema WHERE name = 'saved_log'").fetchone():
        return Description(), 0
    text, checksum = db.execute("SELECT description, checksum FROM saved_log").fetchone() or ("", 0)
    try:
        return msgspec.json.decode(text, type=Description), checksum
    except ValueError as error:
        raise sqlite3.DatabaseError(f"the table saved_log is damaged: {error}") from error


def adopt_header(store: Store, header: Header, digest_at: Callable[[int], str]) -> None:
    """Record which log the tables follow. Raises: StorageError if they are those of another.

    Two backtests of one day have the same venue ID and often the same last entry. If the file has
    changed, `digest_at` must therefore replay it up to the log index at which the tables end.
    """
    db, description = store.db, header.description
    before, checksum = _stored(db)
    if (before, checksum) == (description, header.checksum):
        return
    if (reached := store.progress()) is not None:
        has_other_units = before.units != description.units
        if has_other_units or digest_at(reached.log_index) != reached.digest:
            other = "units" if has_other_units else "entries"
            raise StorageError(
                what=f"the reporting database {store.path} does not match this log",
                why=f"the database was built from a log with other {other}",
                do="rebuild the database with `oms report rebuild`",
                read="docs/reports.md",
            )
    text = msgspec.json.encode(description).decode()
    row = *_stored_decimals(description.units), text, header.checksum
    with db:
        db.execute("BEGIN IMMEDIATE")
        db.execute("DROP TABLE IF EXISTS saved_log")
        db.execute(_TABLE)
        db.execute("INSERT INTO saved_log VALUES (?, ?, ?, ?, ?)", row)
        db.execute("REPLACE INTO sums VALUES ('saved_log', ?)", (sum_of_row(*row),))
