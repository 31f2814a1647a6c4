"""`oms fix log`: prints a FIX session's messages of a day from a node's events and log."""

import sys
from datetime import UTC, tzinfo
from functools import cache
from pathlib import Path
from typing import Annotated, Final

import msgspec
import typer

from oms.admin.suggestions import there_are
from oms.cli.dates import trading_date
from oms.cli.fix.day import Day
from oms.cli.fix.lines import (
    FieldLine,
    Form,
    MessageLine,
    field_text,
    line_text,
    meaning,
    print_raw,
)
from oms.cli.fix.messages import SPOKEN, TIME_DIGITS, FixMessage, Logons, Parties, names_of_tags
from oms.cli.fix.wire import print_wire_log
from oms.cli.line_times import LineTimes, venue_zone
from oms.cli.log.node_choice import best_day_file
from oms.cli.options import Folder, NodeOfOutputs, with_options
from oms.config.fix_file import read_fix_settings
from oms.datadir.folder import open_folder, settings_in_force
from oms.errors import InvalidArgument
from oms.gateways.fix.listing import Listing
from oms.messages import views
from oms.messages.enums import FixVersion, Protocol
from oms.messages.fix_versions import parse_version
from oms.venue.history.recent_results import RecentResults
from oms.venue.history.safe_text import date_text, utc_text
from oms.venue.node.events.event_file import EventFile
from oms.wire.fix import Field

_READ: Final = "docs/logs.md, FIX messages"


class MessageFilter(msgspec.Struct, frozen=True):
    """The options that select messages of a session."""

    day: Annotated[
        str | None,
        typer.Option(help="Trading day, as YYYY-MM-DD (default: the current or most recent day)."),
    ] = None
    from_number: Annotated[
        int,
        typer.Option(
            "--from",
            min=0,
            metavar="N",
            help="Start at the venue's message with MsgSeqNum N (default: the first).",
        ),
    ] = 0
    version: Annotated[
        str | None,
        typer.Option(
            help="FIX version, 4.4, 4.2 or 5.0SP2, to assume if the Logon is not in the node's log"
            " (default: the session's configured version, or else 4.4)."
        ),
    ] = None


app = typer.Typer()


@app.command("log")
@with_options
def log_verb(
    data: Folder,
    session: Annotated[
        str | None,
        typer.Argument(
            help="Name of the FIX session or of its user. With --wire it is a SenderCompID, and"
            " optional."
        ),
    ] = None,
    *,
    wanted: MessageFilter,
    node: NodeOfOutputs = None,
    from_wire: Annotated[
        bool,
        typer.Option(
            "--wire",
            help="Print the gateways' wire logs, which have both sides' messages as they were sent,"
            " and the reasons for refused Logons.",
        ),
    ] = False,
    as_json: Annotated[
        bool, typer.Option("--json", help="Print one JSON object per message.")
    ] = False,
    as_raw: Annotated[
        bool,
        typer.Option(
            "--raw",
            help="Print FIX with | separators. Without --wire, only the venue's messages are"
            " printed.",
        ),
    ] = False,
    as_soh: Annotated[
        bool,
        typer.Option(
            "--soh",
            help="Print FIX with SOH separators. Without --wire, only the venue's messages are"
            " printed.",
        ),
    ] = False,
) -> None:
    """Print a FIX session's messages with tag and value names.

    Each message is printed on one line, with its time in the venue's time zone. The venue's
    messages are exact, except for SendingTime (52). The client's messages are reconstructed from
    the commands in the log, so its heartbeats and ResendRequests are missing. --wire prints them
    too.

    Example: oms fix log GUEST --day 2026-12-21
    """
    form = Form.SOH if as_soh else Form.RAW if as_raw else Form.JSON if as_json else Form.TEXT
    if from_wire:
        if node is not None or wanted != MessageFilter():
            raise typer.BadParameter(
                "it cannot be used with --day, --from, --version or --node", param_hint="--wire"
            )
        print_wire_log(data, session, form)
        return
    if session is None:
        raise typer.BadParameter("it is required without --wire", param_hint="SESSION")
    raise typer.Exit(log(data, node, session, wanted, form, venue_zone(data)))


def log(
    data: Path, node: str | None, name: str, wanted: MessageFilter, form: Form, there: tzinfo = UTC
) -> int:
    """Returns 1 when some of the client's messages cannot be read. Raises: SettingsError."""
    date = trading_date(wanted.day) if wanted.day else 0
    assumed = parse_version(wanted.version or "")
    if wanted.version and not assumed:
        raise InvalidArgument(
            what=f"FIX.{wanted.version.removeprefix('FIX.')} is not a supported FIX version",
            why="the venue supports FIX.4.2, FIX.4.4 and FIX.5.0SP2",
            do="omit --version to use the version that is recorded in the log",
            read=_READ,
        )
    source = best_day_file(data, node, date)
    folder, directory, day, path, *_ = source
    session = find_session(directory, name)
    usual = assumed or FixVersion(session.version)
    parties = Parties(
        venue=_comp_id(data).encode(),
        client=_name_of(directory, session).encode(),
        time_digits=session.time_digits or TIME_DIGITS,
        listing=Listing(read_fix_settings(data)),
    )
    file = EventFile.open(path)
    try:
        found = Day(
            folder,
            file,
            day,
            is_all=source.is_archived,
            session=session,
            directory=directory,
            parties=parties,
            logons=Logons(usual or FixVersion.FIX44),
        )
        if not found.has_day:
            raise source.no_day()
        found.faults += source.faults
        printer = _Printer(parties, form, LineTimes(there))
        for message in found.messages(
            wanted.from_number, has_client=form in {Form.TEXT, Form.JSON}
        ):
            printer.print(message)
    finally:
        file.close()
    if not printer.count:
        print(f"{folder.node_id}: no messages on {date_text(day)}", file=sys.stderr)
    for fault in found.faults:
        print(f"{folder.node_id}: {fault}", file=sys.stderr)
    return 1 if found.faults else 0


def find_session(directory: views.Directory, name: str) -> views.SessionView:
    """One with this name, or of this user. Raises: SettingsError."""
    sessions = [one for one in directory.sessions if one.protocol == Protocol.FIX]
    called = [one for one in sessions if one.name.strip("\0 ") == name]
    users = {one.user_id: one.name.strip("\0 ") for one in directory.users}
    found = called or [one for one in sessions if users[one.user_id] == name.upper()]
    unnamed = [one for one in found if not one.name.strip("\0 ")]
    if len(found) == 1 or unnamed:
        return (unnamed or found)[0]
    names = [one.name.strip("\0 ") or users[one.user_id] for one in found or sessions]
    raise InvalidArgument(
        what=f"{name!r} has several FIX sessions" if found else f"there is no FIX session {name!r}",
        why=there_are(names, name),
        do="specify a session name; `oms gateway add --protocol fix` creates one for every user",
        read=_READ,
    )


def _name_of(directory: views.Directory, session: views.SessionView) -> str:
    users = {one.user_id: one.name.strip("\0 ") for one in directory.users}
    return session.name.strip("\0 ") or users[session.user_id]


def _comp_id(data: Path) -> str:
    folder = open_folder(data)
    named = [one.name for one in folder.venue.gateways if one.protocol == "fix"]
    return settings_in_force(folder, named[0]).comp_id if named else "QUORATE"


class _Printer:
    """Prints messages. Texts of users have no effect in a terminal."""

    def __init__(self, parties: Parties, form: Form, times: LineTimes) -> None:
        self.count = 0
        self._parties = parties
        self._form = form
        self._times = times
        self._encode = msgspec.json.Encoder().encode

    def print(self, message: FixMessage) -> None:
        self.count += 1
        if self._form is Form.RAW or self._form is Form.SOH:
            print_raw(self._parties.encode(message), self._form)
            return
        names, kind = _names_of(message.begin_string), message.msg_type.decode("latin-1")
        is_json = self._form is Form.JSON
        line = MessageLine(
            utc_text(message.time_ns),
            "client" if message.by_client else "venue",
            message.number,
            kind,
            names.of_messages.get(kind, ""),
            list(map(names.field_line, message.body)) if is_json else [],
        )
        if is_json:
            text = self._encode(line).decode()
        else:
            text = line_text(line, list(map(names.field_text, message.body)), self._times)
        sys.stdout.write(f"{text}\n")


class _Names:
    """Describes the fields of one FIX version. Most fields repeat, so the results are cached."""

    def __init__(self, begin_string: bytes) -> None:
        self._of_fields, self.of_messages = names_of_tags(SPOKEN[begin_string])
        self.field_line = RecentResults(self._describe).__getitem__
        self.field_text = RecentResults(self._text).__getitem__

    def _text(self, field: Field) -> str:
        return field_text(self._describe(field))

    def _describe(self, field: Field) -> FieldLine:
        tag, value = field[0].decode(), field[1].decode("latin-1")
        return FieldLine(int(tag), self._of_fields.get(tag, ""), value, meaning(tag, value))


_names_of: Final = cache(_Names)
