"""Writes every member's statements and fees into a new directory.

Called by `reports.py`, for `oms report statement --out DIR`. The directory gets its name only when
it is complete, and only its owner can read it. The fees are the sums of the statements' own rows.
"""

import contextlib
import os
import sqlite3
import tempfile
from collections import Counter
from collections.abc import Iterator
from itertools import chain, groupby
from operator import itemgetter
from pathlib import Path
from typing import Final, cast
from urllib.parse import quote

from oms.cli.report.output import FORMS, Rows, output
from oms.cli.report.places import wrong
from oms.venue.history.queries.reference_data import member_accounts
from oms.venue.history.reading.cells import Holds, Value
from oms.venue.history.reading.reports import STATEMENT, Report, Selection, rows

FEES: Final = Report(
    {
        "trading_date": Holds.DATE, "participant": Holds.TEXT, "account": Holds.TEXT,
        "currency": Holds.WORD, "fee": Holds.AMOUNT,
    },
    "",
)  # fmt: skip
_DATE, _WHAT, _CURRENCY, _AMOUNT = map(
    list(STATEMENT.columns).index, ("trading_date", "what", "currency", "amount")
)

Row = tuple[Value, ...]


def write_members(
    db: sqlite3.Connection, statement: Report, period: Selection, folder: Path, form: str
) -> int:
    """Write the files, and return the number of statements. Raises: SettingsError, OSError."""
    decimals = (statement.decimals[_AMOUNT],) * len(FEES.columns)
    fees, all_fees, count = FEES._replace(scaled_decimals=decimals), list[Row](), 0
    for participant, accounts in groupby(member_accounts(db), itemgetter(0)):
        own_folder, own_fees, count_before = folder / _file_name(participant), list[Row](), count
        for _, account, account_id in accounts:
            found = rows(db, statement, period._replace(account_id=account_id))
            if (first := next(found, None)) is None:  # The account was created later.
                continue
            if count == count_before:
                own_folder.mkdir(mode=0o700)
            paid = Counter[tuple[Value, Value]]()
            path = own_folder / f"statement-{_file_name(account)}.{form}"
            _write(path, form, statement, _adding_fees(chain((first,), found), paid))
            own_fees += (
                (day, participant, account, code, fee) for (day, code), fee in paid.items()
            )
            count += 1
        if count > count_before:
            _write(own_folder / f"fees.{form}", form, fees, iter(own_fees))
        all_fees += own_fees
    _write(folder / f"fees.{form}", form, fees, iter(all_fees))
    return count


def _adding_fees(found: Rows, paid: Counter[tuple[Value, Value]]) -> Rows:
    """Pass a statement's rows on, and add up its fees by date and currency."""
    for row in found:
        if row[_WHAT] == "FEE":
            paid[row[_DATE], row[_CURRENCY]] -= cast("int", row[_AMOUNT])
        yield row


def _write(path: Path, form: str, report: Report, found: Rows) -> None:
    with output(path) as file:
        FORMS[form](file, report, found)


def _file_name(name: str) -> str:
    """Percent-encode a name, so that it is neither a path nor a hidden file."""
    return quote(name, safe="").replace(".", "%2E")


@contextlib.contextmanager
def new_folder(out: Path) -> Iterator[Path]:
    """A private directory that is renamed to `out` when it is complete. Raises: SettingsError."""
    if os.path.lexists(out):
        raise wrong(f"{out} already exists", "name a new directory with --out")
    try:
        with tempfile.TemporaryDirectory(".unfinished", "statements.", out.parent) as parent:
            folder = Path(parent, "statements")
            folder.mkdir(mode=0o700)
            yield folder
            folder.rename(out)  # This can replace only an empty directory.
    except OSError as error:
        do = "name another directory with --out"
        raise wrong(f"{out}: {error.strerror or error}", do) from error
