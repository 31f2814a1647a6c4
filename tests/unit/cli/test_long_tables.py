"""A long table is printed without Rich's layout, and looks like a short one."""

import pytest
from rich.table import Table

from oms.cli import tables

ROWS = [
    ("ALDER", "[bold]", "1,000.25"),
    ("株式会社", "", "7"),
    ("two\nlines", "é", "-"),
    ("short",),
]


@pytest.mark.parametrize("left", [0, 1, 3])
def test_a_long_table_has_the_layout_of_a_short_one(capsys, monkeypatch, left):
    def printed(repeats):
        made = tables.table("title", ("name", "a long heading", "n"), left=left, caption="caption")
        for row in ROWS * repeats:
            made.add_row(*row)
        tables.print_tables(made)
        return capsys.readouterr().out.splitlines()

    title, header, rule, *rows, caption = printed(1)
    monkeypatch.delattr(Table, "__rich_console__")
    assert printed(500) == [title, header, rule, *rows * 500, caption]
