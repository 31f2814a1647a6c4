"""`oms admin trader import`: adds the traders of a CSV file."""

import functools
from pathlib import Path
from typing import Annotated

import typer

from oms.cli.admin.administrator import host_of
from oms.cli.options import Data
lazy from oms.admin.importing.running import run_import


def import_traders(
    file: Annotated[Path, typer.Argument(help="The CSV file, with one row for each trader.")],
    data: Data,
    *,
    passwords: Annotated[
        Path,
        typer.Option(
            metavar="OUT",
            help="The CSV file for the generated passwords, which only its owner can read."
            " Specify the same file to continue an import.",
        ),
    ],
    dry_run: Annotated[
        bool, typer.Option("--dry-run", help="Check and list the traders, but change nothing.")
    ] = False,
) -> None:
    """Add the traders of a CSV file.

    The header row names the columns: name, and optionally account, participant, cash, shares,
    short_limit, short_collateral, password and cancel_on_disconnect. They are the options of
    `oms admin trader add`.

    All rows and the venue's capacities are checked first, and nothing is changed if there is an
    error. After an interruption, run the same command again. Nobody is paid twice.

    Example: oms admin trader import traders.csv --passwords passwords.csv
    """
    report = functools.partial(print, flush=True)
    with host_of(data) as host:
        run_import(host, file, passwords=passwords, is_dry_run=dry_run, report=report)
