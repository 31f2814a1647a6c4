"""Runs `oms report export`, and compares the rows in PostgreSQL with the output of `oms report`."""

import json
from datetime import date
from decimal import Decimal

from tests.support.oms_command import oms_here
from tests.support.postgres import query

_EXPRESSIONS = {
    "time": """to_char(time AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US')
        || to_char(time_ns % 1000, 'FM000') || 'Z'""",
    "user": "user_name",
    "busted": "CASE WHEN busted THEN 'BUSTED' ELSE '' END",
}
_NOT_EXPORTED = ("participant", "capacity", "parties", "isin")
_CASH = (
    "trading_date",
    "time",
    "what",
    "currency",
    "amount",
    "balance",
    "match_id",
    "posting_key",
    "per_share",
)


def oms(*words, code=0):
    done = oms_here(*map(str, words), environment={})
    assert done.returncode == code, done.stdout + done.stderr
    return done


def export(dsn, *options, code=0):
    """Return all that the command has printed."""
    done = oms("report", "export", "--to", dsn, *options, code=code)
    return done.stdout + done.stderr


def report(*words):
    done = oms("report", *words, "--from", "2000-01-01", "--format", "json")
    return [json.loads(line) for line in done.stdout.splitlines()]


def stored(dsn, columns, source):
    """Rows of PostgreSQL, in the form of a report."""
    selected = ", ".join(_EXPRESSIONS.get(name, name) for name in columns)
    rows = query(dsn, f"SELECT {selected} FROM quorate.{source}")
    return [dict(zip(columns, map(_text, row), strict=True)) for row in rows]


def exported_fills(*options):
    """The rows of the report `fills`, with the columns that the export has."""
    rows = report("fills", *options)
    return [{name: row[name] for name in row if name not in _NOT_EXPORTED} for row in rows]


def assert_equals_reports(dsn, accounts, *place):
    fills = exported_fills(*place)
    assert stored(dsn, fills[0], "fills ORDER BY event_seq") == fills
    for account in accounts:
        statement = report("statement", "--account", account, *place)
        expected = [{name: row[name] for name in _CASH} for row in statement if row["amount"]]
        source = f"cash_movements WHERE account = '{account}' ORDER BY log_index, line"
        assert stored(dsn, _CASH, source) == expected


def _text(value):
    if isinstance(value, Decimal):
        return f"{value.normalize():f}"
    return str(value) if isinstance(value, int | date) else value
