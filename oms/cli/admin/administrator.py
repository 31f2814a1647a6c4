"""Opens the administrator's session; converts typed names to ids and typed amounts to units."""

import contextlib
import io
from collections.abc import Iterator, Sequence
from contextvars import ContextVar
from pathlib import Path
from typing import Final, Protocol

from typer.main import get_command

from oms.admin.decimals import to_price, to_quantity, to_text, to_units
from oms.admin.requests import NodeRequests
from oms.admin.session import AdminSession
from oms.admin.suggestions import there_are
from oms.cli.one_machine import check_majority
from oms.config import SettingsError
from oms.errors import CommandRejected, InvalidArgument
from oms.local.folder import open_folder
from oms.local.participants import participants
from oms.local.venue import LocalVenue
from oms.messages import link, views
from oms.messages.event_records import Event

UNSIGNED: Final = (0, 0, 0, 0)  # filled in by the session
_READ: Final = "docs/administration.md, Admin commands"


class VenueHere(Protocol):
    """A venue in this process (oms.lab), which has no folder."""

    session: AdminSession
    time_zone: str

    def participants(self) -> dict[int, str]:
        """Participants' names by number."""


_here: ContextVar[VenueHere | None] = ContextVar("here", default=None)


@contextlib.contextmanager
def speaking_to(venue: VenueHere) -> Iterator[None]:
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
        read=_READ,
    )


@contextlib.contextmanager
def administrator(data: Path) -> Iterator[AdminSession]:
    """The venue's session, logged in when needed. Raises: SettingsError, AdminUnavailable."""
    if (here := _here.get()) is not None:
        yield here.session
        return
    venue = LocalVenue.open(data)
    check_majority(venue)
    with NodeRequests(venue.nodes, venue.keys) as requests:
        yield AdminSession(requests)


def participants_of(data: Path, numbers: Sequence[int] = ()) -> dict[int, str]:
    """Participants' names by number; earlier days are read if one of `numbers` is missing."""
    here = _here.get()
    return participants(open_folder(data), numbers) if here is None else here.participants()


def time_zone_of(data: Path) -> str:
    here = _here.get()
    return open_folder(data).venue.time_zone if here is None else here.time_zone


class Names:
    """Looks up names in the venue's directory. Raises: AdminRejected for an unknown one."""

    def __init__(self, directory: views.Directory) -> None:
        self.directory = directory

    def account(self, name: str) -> views.FirmView:
        """An account by either of its names."""
        found = {item.firm.strip("\0 "): item for item in self.directory.accounts}
        longer = {item.name.strip("\0 "): item for item in self.directory.accounts if item.name}
        return longer.get(name) or found[_known_name(name, list(found), "account")]

    def instrument(self, symbol: str) -> views.InstrumentView:
        found = {item.symbol.strip("\0 "): item for item in self.directory.instruments}
        return found[_known_name(symbol, list(found), "instrument")]

    def currency(self, code: str | None) -> views.CurrencyView:
        """A currency; without a code the venue's first."""
        if code is None:
            return self.directory.currencies[0]
        found = {item.code: item for item in self.directory.currencies if item.code}
        return found[_known_name(code.upper(), list(found), "currency")]

    def user(self, name: str) -> views.UserView:
        found = {item.name.strip("\0 "): item for item in self.directory.users}
        return found[_known_name(name.upper(), list(found), "user")]

    def sessions(self, name: str) -> list[views.SessionView]:
        user = self.user(name)
        found = [one for one in self.directory.sessions if one.user_id == user.user_id]
        if not found:
            raise wrong(
                f"user {name} has no session", "a session can be added with `oms admin session add`"
            )
        return found


def names_of(session: AdminSession) -> Names:
    return Names(session.read(link.GetDirectory(), views.Directory))


def _known_name(name: str, names: list[str], kind: str) -> str:
    if name not in names:
        raise wrong(f"there is no {kind} {name!r}", there_are(names, name))
    return name


def applied(event: Event, text: str) -> None:
    """Print that a command was applied, with its event's number."""
    print(f"applied (event {event.event_seq}): {text}")


def money_text(amount: int, currency: views.CurrencyView) -> str:
    return f"{to_text(amount)} {currency.code}".rstrip()


@contextlib.contextmanager
def usable(what: str) -> Iterator[None]:
    """Convert a ValueError about an argument to a SettingsError."""
    try:
        yield
    except ValueError as error:
        raise wrong(what, str(error)) from error


def units(text: str, what: str) -> int:
    """Decimal text as 10^-4 units. Raises: SettingsError."""
    with usable(f"invalid {what}"):
        return to_units(text, what)


def quantity_of(text: str, one: views.InstrumentView) -> int:
    with usable("invalid quantity"):
        return to_quantity(text, "quantity", one.quantity_scale)


def price_of(text: str, one: views.InstrumentView) -> int:
    with usable("invalid price"):
        return to_price(text, "price", one.quantity_scale)


def wrong(what: str, why: str) -> SettingsError:
    return InvalidArgument(
        what=what,
        why=why,
        do="correct the command and run it again; nothing was changed",
        read=_READ,
    )


def needs_rules(names: Names, version: int) -> None:
    """Raises: SettingsError when the venue's rule version is older: it would not answer."""
    now = names.directory.rule_version
    if now < version:
        raise CommandRejected(
            what=f"this command requires rule version {version}, but the venue has version {now}",
            why="the venue was created by an older release, and its rule version was not raised",
            do=f"raise the version one step at a time, starting with `oms admin rules {now + 1}`",
            read=_READ,
        )


def nothing_named(verb: str) -> SettingsError:
    return wrong(
        "no change was specified",
        f"at least one option is required; `{verb} --help` lists the options",
    )
