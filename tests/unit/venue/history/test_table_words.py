"""The schema explains each column; the manual names the views, and columns of reports."""

import re
import sqlite3
from contextlib import closing
from importlib.resources import files
from pathlib import Path

from oms.venue.history.reading.reports import REPORTS

SCHEMA = files("oms.venue.history").joinpath("schema.sql").read_text("utf-8")
PAGE = Path("docs/reports.md").read_text("utf-8")
CONTENTS = Path("docs/reference/report-contents.md").read_text("utf-8")
MADE = re.compile(
    r"^-- (?P<words>[^\n]+)\nCREATE (?:TABLE|VIEW) (?P<name>\w+) \(\n(?P<columns>.*?)^\)",
    re.MULTILINE | re.DOTALL,
)
COLUMN = re.compile(r"^  (?P<name>[a-z]\w*)[^\n]*?  ?-- (?P<words>[^\n]+)$", re.MULTILINE)


def test_each_table_and_column_has_its_words() -> None:
    told = {
        made["name"]: [column["name"] for column in COLUMN.finditer(made["columns"])]
        for made in MADE.finditer(SCHEMA)
    }
    with closing(sqlite3.connect(":memory:")) as db:
        db.executescript(SCHEMA)
        names = db.execute(
            "SELECT name FROM sqlite_master WHERE type IN ('table', 'view')"
            " AND name NOT LIKE 'sqlite_%'"
        )
        there = {
            name: [row[1] for row in db.execute(f"PRAGMA table_info({name})")]
            for (name,) in names.fetchall()
        }
    db.close()
    assert told == there


def test_the_page_names_views_that_there_are() -> None:
    section = PAGE.partition("\n## SQL queries\n")[2]
    named = section.partition("Query the views ")[2].partition(".")[0]
    views = set(re.findall(r"^CREATE VIEW (\w+) ", SCHEMA, re.MULTILINE))
    assert set(re.findall(r"`(\w+)`", named)) == views - {"cash_moves", "share_moves"}


def test_the_page_explains_columns_that_there_are() -> None:
    section = CONTENTS.partition("\n## Columns\n")[2].partition("\n## ")[0]
    rows = re.findall(r"^\* (`.+?): ", section, re.MULTILINE)
    explained = set(re.findall(r"`([a-z_]+)`", " ".join(rows)))
    explained -= {"bid_depth", "ask_depth"}  # of `book`, which has no table
    assert explained
    assert explained <= {name for report in REPORTS.values() for name in report.columns}
