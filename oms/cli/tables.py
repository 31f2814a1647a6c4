"""Prints tables as wide as their content, which is never cut: part of a digest is of no use."""

from collections.abc import Sequence
from itertools import zip_longest
from typing import Final

lazy from rich import box
lazy from rich.cells import cell_len
lazy from rich.console import Console
lazy from rich.table import Table

WIDTH_MAX: Final = 1_000
RICH_ROWS_MAX: Final = 100  # Rich takes milliseconds to lay out each row.


def table(title: str, columns: Sequence[str], *, left: int = 1, caption: str = "") -> Table:
    """An empty table; the first `left` columns are words, the others numbers."""
    made = Table(
        title=title or None,
        caption=caption or None,
        box=box.SIMPLE_HEAD,
        show_edge=False,
        pad_edge=False,
        padding=(0, 1, 0, 0),
    )
    for number, column in enumerate(columns):
        made.add_column(column, justify="left" if number < left else "right", no_wrap=True)
    return made


def print_tables(*tables: Table) -> None:
    """Print them at full width; a narrow terminal wraps the lines. Names are text, not markup."""
    unbounded = _console(WIDTH_MAX)
    for made in tables:
        # Rich would wrap title and caption at the table's width.
        title, caption = made.title, made.caption
        made.title = made.caption = None
        if title:
            unbounded.print(title, style="table.title", highlight=False)
        if made.row_count > RICH_ROWS_MAX:
            _print_plain_rows(made, unbounded)
        else:
            _console(unbounded.measure(made).maximum).print(made)
        if caption:
            unbounded.print(caption, style="table.caption", highlight=False)


def _print_plain_rows(made: Table, console: Console) -> None:
    """Print a long table with the layout that Rich gives a short one."""
    columns = ([column.header, *column.cells] for column in made.columns)
    lines = [
        line
        for row in zip(*columns, strict=True)
        for line in zip_longest(*(str(cell).split("\n") for cell in row), fillvalue="")
    ]
    padded = [
        _pad(cells, is_left=column.justify == "left")
        for column, cells in zip(made.columns, zip(*lines, strict=True), strict=True)
    ]
    header, *rows = ("  ".join(cells) for cells in zip(*padded, strict=True))
    rule = ("-" if console.options.ascii_only else "─") * cell_len(header)
    console.print(header, style="table.header", highlight=False)
    print(rule, *rows, sep="\n", file=console.file)


def _pad(cells: Sequence[str], *, is_left: bool) -> list[str]:
    width = max(map(cell_len, cells))
    if is_left:
        return [cell + " " * (width - cell_len(cell)) for cell in cells]
    return [" " * (width - cell_len(cell)) + cell for cell in cells]


def _console(width: int) -> Console:
    return Console(width=width, markup=False, emoji=False)
