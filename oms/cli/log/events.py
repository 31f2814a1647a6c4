"""`oms log events`: prints the events of a day from a node's files, piece by piece."""

import csv
import sys
from bisect import bisect_left
from collections.abc import Callable, Iterator
from datetime import UTC, tzinfo
from enum import Enum
from operator import ne
from pathlib import Path
from typing import Annotated, Final

import msgspec
import typer

from oms.admin.names import Names
from oms.bounds import EVENT_BYTES
from oms.cli.dates import trading_date
from oms.cli.line_times import LineTimes, venue_zone
from oms.cli.log.directory import RECORDS, Rescaled, rescalings
from oms.cli.log.event_lines import FILLS, WORDS, EventLine, LogNames, event_line, row, text_line
from oms.cli.log.node_choice import best_day_file
from oms.cli.options import Folder, JsonLines, NodeOfOutputs, with_options
from oms.cli.texts import say
from oms.messages import views
from oms.messages.enums import EventKind
from oms.messages.event_records import place_of, unpack_event, whole_end
from oms.venue.history.safe_text import date_text
from oms.venue.node.events.event_file import EventFile

_DAY_STARTED: Final = int(EventKind.DAY_STARTED)
# Where numbers stand in a record: in words of 8 bytes, then of 4.
_SEQ_AT: Final = place_of("event_seq") // 8
_SESSION_AT: Final = place_of("session_id") // 4
_ACCOUNT_AT: Final = place_of("account_id") // 4
_INSTRUMENT_AT: Final = place_of("instrument_id") // 4


class Form(Enum):
    """How a line is printed."""

    TEXT = "text"
    JSON = "json"
    CSV = "csv"


class EventFilter(msgspec.Struct, frozen=True):
    """The options that select events. An event is printed when it matches all of them."""

    day: Annotated[
        str | None,
        typer.Option(
            help="The trading date, such as 2026-12-21 (default: the current or last trading day)."
        ),
    ] = None
    user: Annotated[str | None, typer.Option(help="Include only this user.")] = None
    account: Annotated[str | None, typer.Option(help="Include only this account.")] = None
    symbol: Annotated[str | None, typer.Option(help="Include only this instrument.")] = None
    fills: Annotated[bool, typer.Option("--fills", help="Include only executions and busts.")] = (
        False
    )


app = typer.Typer()


@app.command("events")
@with_options
def events_verb(
    data: Folder,
    *,
    wanted: EventFilter,
    node: NodeOfOutputs = None,
    as_json: JsonLines = False,
    as_csv: Annotated[bool, typer.Option("--csv", help="Print CSV instead of text.")] = False,
) -> None:
    """Print a day's orders, fills, rejections and phase changes.

    Times are in the venue's time zone, and with --json or --csv in UTC. The command exits with code
    1 if the node lacks some of the day's events.

    Example: oms log events --fills --account GST
    """
    form = Form.JSON if as_json else Form.CSV if as_csv else Form.TEXT
    raise typer.Exit(events(data, node, wanted, form, venue_zone(data)))


def events(
    data: Path, node: str | None, wanted: EventFilter, form: Form, there: tzinfo = UTC
) -> int:
    """Returns 1 when some of them are not in the node's files (yet). Raises: SettingsError."""
    found = best_day_file(data, node, trading_date(wanted.day) if wanted.day else 0)
    folder, directory, day, path, *_ = found
    faults = found.faults
    file = EventFile.open(path)
    try:
        lines = _Lines(file, directory, wanted, rescalings(folder, file.base + 1, faults))
        put = _printer(form, LineTimes(there))
        count = 0
        for line in lines.of(day, is_all=found.is_archived, is_for_text=form is Form.TEXT):
            put(line)
            count += 1
    finally:
        file.close()
    if lines.missing:
        faults = [f"{lines.missing:,} events are still missing on this node; try another --node"]
    for fault in faults:
        say(f"{folder.node_id}: {fault}")
    if faults:
        return 1
    if not lines.has_day:
        raise found.no_day()
    if not count:
        say(f"{folder.node_id}: no matching events on {date_text(day)}")
    return 0


class _Lines:
    """The lines of one file."""

    def __init__(
        self,
        file: EventFile,
        directory: views.Directory,
        wanted: EventFilter,
        rescaled: list[Rescaled],
    ) -> None:
        names = Names(directory)
        self._file = file
        self._names = LogNames.of(directory)
        self._scales = {one.instrument_id: one.quantity_scale for one in directory.instruments}
        self._rescaled: dict[int, list[Rescaled]] = {}
        for change in rescaled:
            self._rescaled.setdefault(change.instrument_id, []).append(change)
        self._is_fills_only = wanted.fills
        self._kinds = frozenset(FILLS if wanted.fills else WORDS) | {_DAY_STARTED}
        self._ids: list[tuple[int, frozenset[int]]] = []  # where a number is, and which will do
        if wanted.user is not None:
            self._ids.append(
                (_SESSION_AT, frozenset(one.session_id for one in names.sessions(wanted.user)))
            )
        if wanted.account is not None:
            self._ids.append((_ACCOUNT_AT, frozenset({names.account(wanted.account).account_id})))
        if wanted.symbol is not None:
            self._ids.append(
                (_INSTRUMENT_AT, frozenset({names.instrument(wanted.symbol).instrument_id}))
            )
        self.missing = 0  # how many records are missing
        self.has_day = False

    def of(self, day: int, *, is_all: bool, is_for_text: bool) -> Iterator[EventLine]:
        """The events of a day. `is_all`: the file has no other day."""
        is_day = self.has_day = is_all
        at = self._file.base + 1
        while data := self._file.read(at, RECORDS):
            data = data[: whole_end(data, len(data))] or data
            count = len(data) // EVENT_BYTES
            numbers = memoryview(data).cast("Q")[_SEQ_AT :: EVENT_BYTES // 8].tolist()
            self.missing += sum(map(ne, numbers, range(at, at + count)))
            ids = memoryview(data).cast("I")
            instruments = ids[_INSTRUMENT_AT :: EVENT_BYTES // 4].tolist()
            for position, kind in enumerate(data[::EVENT_BYTES]):
                if kind not in self._kinds or numbers[position] != at + position:
                    continue
                start = position * EVENT_BYTES
                if kind == _DAY_STARTED:
                    is_day = is_all or unpack_event(data, start).order_id == day
                    self.has_day = self.has_day or is_day
                    if self._is_fills_only:
                        continue
                if is_day and (not self._ids or self._is_selected(ids, start // 4)):
                    scale = self._scale_at(instruments[position], at + position)
                    yield event_line(data, start, self._names, scale, is_for_text=is_for_text)
            at += count

    def _is_selected(self, ids: "memoryview[int]", start: int) -> bool:
        return all(ids[start + at] in numbers for at, numbers in self._ids)

    def _scale_at(self, instrument_id: int, event_seq: int) -> int:
        changes = self._rescaled.get(instrument_id)
        if changes:
            later = bisect_left(changes, event_seq, key=lambda change: change.event_seq)
            if later < len(changes):
                return changes[later].scale_before
        return self._scales.get(instrument_id, 0)


def _printer(form: Form, times: LineTimes) -> Callable[[EventLine], object]:
    out = sys.stdout
    if form is Form.JSON:
        encode = msgspec.json.Encoder().encode
        return lambda line: out.write(f"{encode(line).decode()}\n")
    if form is Form.CSV:
        write = csv.writer(out, lineterminator="\n").writerow
        write(EventLine.__struct_fields__)
        return lambda line: write(row(line))
    return lambda line: out.write(f"{text_line(line, times.text(line.time))}\n")
