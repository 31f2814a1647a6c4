"""Connects the commands of `oms admin` to a venue, and prints the results of operations."""

import contextlib
import io
from collections.abc import Iterator, Sequence
from contextvars import ContextVar
from pathlib import Path
from typing import TypeVar

from typer.main import get_command

from oms.admin.invalid import READ
from oms.admin.names import Names
from oms.admin.operation import Operation, Query, Result
from oms.admin.performer import Host, Performer
from oms.admin.session import AdminSession
from oms.admin.wanted import rows_named_by
from oms.errors import InvalidArgument
from oms.local.venue import LocalVenue
from oms.local.venue_host import VenueHost
from oms.messages import views
from oms.messages.directory_parts import Also, RowSelection

_R = TypeVar("_R", bound=Result)
_A = TypeVar("_A")
_here: ContextVar[Host | None] = ContextVar("here", default=None)


@contextlib.contextmanager
def speaking_to(venue: Host) -> Iterator[None]:
    """Within this context the verbs use `venue`, whatever folder they are given."""
    token = _here.set(venue)
    try:
        yield
    finally:
        _here.reset(token)


def typed(data: Path | str, *words: object) -> str:
    """Run `oms admin WORDS` in this process; returns what it prints. Raises: SettingsError."""
    from oms.cli.main import app

    line = ["admin", *map(str, words)]
    end = line.index("--") if "--" in line else len(line)
    if not asks_for_help(line):  # A group of commands has no option --data.
        line[end:end] = ["--data", str(data)]
    said, complaint = io.StringIO(), io.StringIO()
    with contextlib.redirect_stdout(said), contextlib.redirect_stderr(complaint):
        try:
            get_command(app).main(line, prog_name="oms")
        except SystemExit as end_of_verb:
            if not end_of_verb.code:
                return said.getvalue()
    raise InvalidArgument(
        what=f"invalid command: oms admin {' '.join(map(str, words))}",
        why=" ".join(complaint.getvalue().split()),
        do="pass each word as a separate argument; `oms admin --help` lists the commands",
        read=READ,
    )


def asks_for_help(words: Sequence[str]) -> bool:
    """Return whether `--help` is the first option, so that it cannot be another option's value."""
    return next((word for word in words if word.startswith("-")), None) in {"--help", "-h"}


@contextlib.contextmanager
def host_of(data: Path) -> Iterator[Host]:
    if (here := _here.get()) is not None:
        yield here
        return
    with contextlib.closing(LocalVenue.open(data)) as venue:
        yield VenueHost(venue)


@contextlib.contextmanager
def administrator(data: Path) -> Iterator[AdminSession]:
    """The venue's session, logged in when needed. Raises: SettingsError, AdminUnavailable."""
    with host_of(data) as host:
        yield host.session()


def perform(data: Path, operation: Operation[_R], sentence: str = "") -> _R:
    """Perform an operation, and print its steps and notes. `sentence` replaces a step's own."""
    with host_of(data) as host:
        result = Performer(host).perform(
            operation, lambda event_seq, own: applied(event_seq, sentence or own)
        )
    if getattr(result, "is_repeat", False):
        print(result.message)
    for note in result.notes:
        print(note)
    return result


def ask(data: Path, query: Query[_A], *, linearizable: bool = False) -> _A:
    with host_of(data) as host:
        return Performer(host).ask(query, linearizable=linearizable)


def directory_of(data: Path, wanted: RowSelection) -> views.Directory:
    with administrator(data) as session:
        return session.directory(wanted)


def names_of(session: AdminSession, user: str) -> Names:
    """Read at least a user and the user's accounts. Raises: InvalidField for an unknown user."""

    def checked(directory: views.Directory) -> Names:
        names = Names(directory)
        names.user(user)
        return names

    return session.with_directory(rows_named_by(None, users=[user], also=Also.ACCOUNTS), checked)


def applied(event_seq: int, text: str) -> None:
    """Print that a command was applied, with its event's number."""
    print(f"applied (event {event_seq}): {text}")
