"""Converts the filter options of a report to the numbers and dates that select its rows."""

import sqlite3
from typing import NamedTuple

from oms.admin.suggestions import there_are
from oms.cli.dates import trading_date
from oms.cli.report.places import wrong
from oms.venue.history.queries.reference_data import account_names, symbols
from oms.venue.history.reading.reports import Report, Selection, complete_period, default_date
from oms.venue.history.safe_text import date_text


class Filters(NamedTuple):
    """The options as they were typed. None means that an option was not given."""

    date: str | None
    from_: str | None
    to: str | None
    account: str | None
    symbol: str | None


class Catalog(NamedTuple):
    """The names that filters can refer to, by their IDs, and the date of a report without one."""

    accounts: dict[int, str]
    symbols: dict[int, str]
    default_date: int


def catalog_of(db: sqlite3.Connection, report: Report) -> Catalog:
    return Catalog(account_names(db), symbols(db), default_date(db, report))


def selection(catalog: Catalog, name: str, filters: Filters) -> Selection:
    """Select the rows of the report `name`. Raises: SettingsError, with the existing names."""
    if filters.date is not None and (filters.from_ or filters.to):
        raise wrong(
            "--date cannot be combined with --from or --to",
            "use --date for one day, or --from and --to for a range",
        )
    begin, end = filters.date or filters.from_, filters.date or filters.to
    first, last = (trading_date(text) if text else 0 for text in (begin, end))
    first, last = complete_period(first, last, catalog.default_date)
    if first > last:
        raise wrong(
            f"--from {date_text(first)} is later than --to {date_text(last)}", "swap the two dates"
        )
    account_id = _id_of("account", filters.account, catalog.accounts)
    if name == "statement" and not account_id:
        known = there_are(list(catalog.accounts.values()), "")
        do = f"add --account NAME, or --out DIR for all members; {known}"
        raise wrong("a statement requires an account", do)
    instrument_id = _id_of("instrument", filters.symbol, catalog.symbols)
    return Selection(first, last, account_id, instrument_id, is_open_ended=not end)


def _id_of(kind: str, name: str | None, names: dict[int, str]) -> int:
    if name is None:
        return 0
    for number, known in names.items():
        if known == name:
            return number
    raise wrong(f"there is no {kind} {name!r}", there_are(list(names.values()), name))


def period_note(wanted: Selection, dates: list[int], source: str = "reporting database") -> str:
    """Name the days of an empty report, and those of its source if it does not cover them."""
    if not dates or not wanted.from_date:
        return ""
    asked, first, last = _period(wanted.from_date, wanted.to_date), min(dates), max(dates)
    if first <= wanted.from_date and wanted.to_date <= last:
        return f" for {asked}"
    return f" for {asked}; the {source} covers {_period(first, last)}"


def _period(first: int, last: int) -> str:
    return date_text(first) if first == last else f"{date_text(first)} to {date_text(last)}"
