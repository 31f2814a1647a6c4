"""`oms report export`: copies fills, busts and cash movements to PostgreSQL.

The driver is optional, so the modules that need it are imported only after `require_driver`.
"""

import contextlib
import importlib
from pathlib import Path
from typing import Annotated

import typer

from oms.cli.metrics_address import check_metrics_address
from oms.cli.progress import progress
from oms.cli.report.interrupts import exiting_at_signal
from oms.cli.report.places import Data, Partial, ReportPaths, Where, path_of, warn_of
from oms.cli.texts import say
from oms.errors import InvalidArgument, InvalidConfiguration
from oms.runtime import hangup
from oms.venue.history.postgres.errors import cannot_export
from oms.venue.history.store import is_older
lazy from oms.cli.report.postgres_follow import keep_copying
lazy from oms.cli.report.tables import for_reading
lazy from oms.venue.history.postgres.connection import SECRETS, Connection, parse_dsn
lazy from oms.venue.history.postgres.copying import copy_batch

app = typer.Typer()


# Typer's own error would print the extra arguments, one of which may be a password.
@app.command(context_settings={"allow_extra_args": True})
def export(
    context: typer.Context,
    *,
    to: Annotated[
        str,
        typer.Option(
            metavar="DSN",
            help="The PostgreSQL connection string, such as postgresql://USER@HOST/DATABASE. Put"
            " the password in ~/.pgpass or PGPASSWORD.",
        ),
    ],
    data: Data = None,
    store: Where = None,
    follow: Annotated[
        bool, typer.Option("--follow", help="Keep copying new rows until the process is stopped.")
    ] = False,
    after_restore: Annotated[
        bool,
        typer.Option(
            "--after-restore",
            help="Continue with a restored venue, and move the fills that it has lost to"
            " quorate.lost_fills.",
        ),
    ] = False,
    metrics: Annotated[
        str | None,
        typer.Option(
            metavar="HOST:PORT",
            help="With --follow, serve /metrics, /livez and /readyz at this address (default: a"
            " free port on 127.0.0.1).",
        ),
    ] = None,
    partial: Partial = False,
) -> None:
    """Copy fills, busts and cash movements to PostgreSQL.

    The first run creates the schema quorate. Later runs copy only the new rows.

    Example: oms report export --to postgresql://quorate@localhost/trading --follow
    """
    if context.args:
        do = "put a connection string that contains spaces in quotes"
        raise cannot_export("the command has unexpected arguments", do, InvalidArgument)
    if data is None and store is None:
        raise cannot_export(
            "no venue was specified", "add --data DIR, or set OMS_DATA", InvalidArgument
        )
    if metrics is not None:
        if not follow:
            raise typer.BadParameter("it requires --follow", param_hint="--metrics")
        check_metrics_address(metrics)
    if follow:
        hangup.ignore_unless_in_terminal()
    require_driver()
    if parse_dsn(to).keys() & SECRETS:
        raise cannot_export(
            "--to contains a password, which other users of this host can see in the process list",
            "remove the password from --to, and put it in ~/.pgpass, PGPASSWORD or PGSERVICEFILE",
            InvalidArgument,
        )
    places = ReportPaths(data, store, None, partial)
    path = path_of(places)
    with contextlib.closing(Connection(to)) as connection:
        if follow:
            keep_copying(
                path, connection, data, metrics, accepts_restore=after_restore, is_partial=partial
            )
        if data is not None or is_older(path):
            for_reading(places).close()
        with exiting_at_signal(lambda: say("interrupted; the next run resumes the export")):
            _copy_once(path, connection, accepts_restore=after_restore, is_partial=partial)


def require_driver() -> None:
    """Raises: InvalidConfiguration."""
    try:
        importlib.import_module("psycopg")
    except ImportError as error:
        raise cannot_export(
            f"the driver psycopg cannot be loaded: {str(error).splitlines()[0]}",
            "install the extra `postgres`, or run `pip install 'psycopg[binary]'`",
            InvalidConfiguration,
        ) from error


def _copy_once(
    path: Path, connection: Connection, *, accepts_restore: bool, is_partial: bool
) -> None:
    """Copy at least what the reporting database contains at the start."""
    fills = busts = movements = end_index = 0
    with progress("export", "entries") as on_progress:
        while True:
            step = copy_batch(
                path, connection, accepts_restore=accepts_restore, is_partial=is_partial
            )
            warn_of(step.missing)
            end_index = end_index or step.source_index
            fills += step.fills
            busts += step.busts
            movements += step.movements
            if step.lost is not None:
                accepts_restore = False
                print(
                    f"the restore lost {_counted(step.lost.fills, 'fill')} and"
                    f" {_counted(step.lost.movements, 'other cash movement')}; see"
                    " quorate.lost_fills and quorate.lost_cash_movements"
                )
            if step.log_index >= min(end_index, step.source_index):
                break
            on_progress(step.log_index, end_index)
    if accepts_restore:
        say("--after-restore had no effect, because there is no new restore")
    if step.log_index > step.source_index:
        say(f"PostgreSQL is ahead of the reporting database, which ends at {step.source_index:,}")
    print(
        f"copied {_counted(fills, 'fill')}, {_counted(busts, 'bust')} and"
        f" {_counted(movements, 'other cash movement')}, up to log index {step.log_index:,}"
    )


def _counted(count: int, noun: str) -> str:
    return f"{count:,} {noun}{'' if count == 1 else 's'}"
