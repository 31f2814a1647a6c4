"""`oms report itch`: writes a trading day as an ITCH 5.0 file, from the replayed log.

The file ends with the day, so that it never changes afterwards. The live stream of a day continues
until the next day has started.
"""

from pathlib import Path
from typing import Annotated, BinaryIO

import typer

from oms._core.engine import Engine
from oms.bounds import EVENT_BYTES
from oms.cli.dates import trading_date
from oms.cli.report.command import ReportCommand
from oms.cli.report.interrupts import NOTHING_WRITTEN, interruptible
from oms.cli.report.output import output
from oms.cli.report.places import (
    Data,
    File,
    Partial,
    ReportPaths,
    no_day,
    refuse_scaled,
    warn_of,
    wrong,
)
from oms.cli.report.reports import Day
from oms.cli.report.tables import description_of, entries_with_progress, log_of, log_progress
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_event
from oms.venue.history.gaps import MissingDays
from oms.venue.history.replaying import existing_entries
from oms.venue.node.symbols import Symbols
from oms.wire.itch_stream import ItchStream

app = typer.Typer()


@app.command(cls=ReportCommand)
def itch(
    out: Annotated[Path, typer.Option(help="The file to write. It must not exist.")],
    data: Data = None, file: File = None, date: Day = None, *, partial: Partial = False,
) -> None:  # fmt: skip
    """Export a day's orders and trades as an ITCH 5.0 file.

    Example: oms report itch --out day.itch
    """
    with output(out) as target:
        write_day(target.buffer, ReportPaths(data, None, file, partial), date)


def write_day(target: BinaryIO, places: ReportPaths, date: str | None) -> None:
    """Write that day, or the last one. Raises: SettingsError."""
    wanted, days = trading_date(date) if date else 0, list[int]()
    with (
        interruptible(NOTHING_WRITTEN),
        log_of(places) as log,
        log_progress("replay", log) as on_progress,
    ):
        refuse_scaled(description_of(log))
        engine, stream, has_ended = Engine(), None, False
        symbols = Symbols(engine).symbol
        entries, missing = entries_with_progress(log, on_progress), list[MissingDays]()
        for log_index, entry in existing_entries(engine, entries, missing):
            if stream is not None and missing and missing[-1].from_date == days[-1]:
                raise wrong(missing[-1].sentence(), "choose another --date")
            if not engine.apply(log_index, entry):
                continue
            events = engine.events()
            started = events[::EVENT_BYTES].find(EventKind.DAY_STARTED)
            if started >= 0:
                day = unpack_event(events, started * EVENT_BYTES)
                days.append(day.order_id)
                if wanted in {0, day.order_id}:
                    target.seek(0)  # only the end of the log shows which day is the last
                    target.truncate()
                    stream = ItchStream(lambda number: symbols(number).encode().ljust(8), day.price)
                    has_ended = False
            if stream is not None and not has_ended:
                # The entry that starts a day can also have the end of the previous day.
                ended = events[::EVENT_BYTES].find(EventKind.DAY_ENDED, max(started, 0))
                has_ended = ended >= 0
                target.write(stream.take(events[: (ended + 1) * EVENT_BYTES or None]))
                if has_ended and wanted:
                    break
        if stream is None:
            warn_of(missing)
            raise no_day(wanted, days)
        target.write(stream.end())
