"""Sends a venue the commands that its timetable requires and its log does not have, each once.

Called by the timetable's process. Every turn begins with a login, which voids all commands that an
earlier login of the administrator still had on their way: so the log is complete. If the login ends
before a command has an outcome, the command has no effect, and the next turn checks again.
"""

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from oms.admin import halt_notes
from oms.admin.genesis import ADMIN_SESSION_ID
from oms.admin.names import BLANKS
from oms.admin.requests import Asks
from oms.admin.session import AdminSession
from oms.messages import link, views
from oms.messages.admin_commands import AdminCommand, EndDay, SetPhase, StartDay
from oms.messages.enums import CommandKind, Entitlement, EventKind, Phase, Protocol, SessionOption
from oms.messages.event_records import Event, unpack_stream
from oms.runtime.process_log import Log
from oms.venue.timetable.kept_phases import KeptPhases, delayed_phases, lasting_phases, own_phase
from oms.venue.timetable.missing_commands import (
    Given,
    VenueDay,
    backdated,
    closing,
    missing,
    scheduled,
)
from oms.venue.timetable.timetable import Timetable
from oms.venue.timetable.timetable_file import change_mark

_IDLE: Final = halt_notes.HALTS | {Phase.PRE_OPEN, Phase.CLOSED}


class LookAgain(Exception):
    """The venue has changed since it was read; the next turn reads it again."""


class Clock(NamedTuple):
    """This machine's clock, for durations only: the time of day is the venue's."""

    monotonic_ns: Callable[[], int]
    sleep: Callable[[float], None]


class _OneLogin(AdminSession):
    """A session that ends with its first login, and knows that login's log time."""

    login_ns = 0
    epoch = 0

    def login(self) -> None:
        """Raises: LookAgain for a second login; else as `execute`."""
        if self.epoch:
            raise LookAgain("the leader changed, which ended the administrator's session")
        super().login()

    def _submit(self, request: link.Submit, attempt_s: float) -> Event | None:
        event = super()._submit(request, attempt_s)
        if event is not None and event.kind == EventKind.SESSION_LOGGED_IN:
            self.login_ns, self.epoch = event.timestamp_ns, event.conn_epoch
        return event


def keep(
    asks: Asks, current: Callable[[], Timetable | None], schedule: Path, clock: Clock, say: Log
) -> int:
    """Send the missing commands. Returns the time of the last change that the venue now has, or 0.

    `current` returns the timetable in force, if any, and is called after each login, so a timetable
    withdrawn before has no more effect. Raises: LookAgain; SettingsError if the venue refuses or
    does not answer.
    """
    kept, mark = KeptPhases(schedule), change_mark(schedule)
    decided_ns = 0  # The time for which the previous round has chosen its commands.
    while True:
        session = _OneLogin(asks, monotonic_ns=clock.monotonic_ns, sleep=clock.sleep)
        session.login()
        is_changed, timetable = mark.exists(), current()
        wanted = None if timetable is None else timetable.latest(session.login_ns)
        if timetable is None or wanted is None:
            return 0
        directory = session.read(link.GetDirectory(), views.Directory)
        [here] = [one for one in directory.sessions if one.session_id == ADMIN_SESSION_ID]
        if here.conn_epoch != session.epoch:
            raise LookAgain("another administrator logged in, or the responding node is behind")
        day, phases = read_venue_day(session, directory), kept.load(wanted.trading_date)
        if decided_ns:
            day = backdated(day, decided_ns)
        if is_new := is_changed and not timetable.keeps_phases:
            # A new schedule overrides the phases that were set, other than halts.
            day = day._replace(given=_repeat_halts(session, directory))
        commands = missing(timetable, session.login_ns, day, phases)
        if is_new and not commands:
            commands = closing(timetable, session.login_ns, day)
        match commands:
            case [EndDay()] if timetable.keeps_phases:
                kept.save(lasting_phases(directory), timetable.next_date(session.login_ns))
            case [StartDay(trading_date=date)] if timetable.keeps_phases:
                kept.postpone(last_date=directory.trading_date, next_date=date)
        session.execute_independent(commands)
        for command in commands:
            _log(command, say)
        if commands and not timetable.keeps_phases:
            _log_halts(commands, directory, say)
        if is_changed and not any(isinstance(command, EndDay) for command in commands):
            mark.unlink()
        if not commands:
            return wanted.at_ns
        decided_ns = session.login_ns


def _repeat_halts(session: _OneLogin, directory: views.Directory) -> list[Given]:
    """Before halts are lasting, only a command in the log keeps the due phase from ending one."""
    halted = [] if halt_notes.are_lasting(directory) else halt_notes.halted(directory)
    session.execute_independent([scheduled(one.instrument_id, own_phase(one)) for one in halted])
    return [Given(session.login_ns, CommandKind.SET_PHASE, one.instrument_id) for one in halted]


def _log(command: AdminCommand, say: Log) -> None:
    phase, concerned = None, 0
    if isinstance(command, SetPhase):
        phase, concerned = Phase(command.phase).name, command.instrument_id
    elif isinstance(command, StartDay):
        concerned = command.trading_date
    say.info("given", command=type(command).__name__, phase=phase, concerned=concerned)


def _log_halts(commands: Sequence[AdminCommand], directory: views.Directory, say: Log) -> None:
    """Name the halts that the commands have reached. `directory` is from before them."""
    reached = {one.instrument_id if isinstance(one, SetPhase) else 0 for one in commands}
    halted = [one for one in halt_notes.halted(directory) if reached & {0, one.instrument_id}]
    if kept := [one for one in halted if one.halt_rank]:
        say.info("halt_kept", symbols=halt_notes.symbols_of(kept))
    if halted and not halt_notes.are_lasting(directory):
        say.warning("halt_ended", symbols=halt_notes.symbols_of(halted))


def read_venue_day(session: AdminSession, directory: views.Directory) -> VenueDay:
    """Read what the owner and the administrators have done today.

    Raises: LookAgain, SettingsError.
    """
    given = [
        one
        for session_id in (ADMIN_SESSION_ID, *_sessions_of_administrators(directory))
        for one in _read_given(session, session_id, directory)
    ]
    listed = (one for one in directory.instruments if not one.is_delisted)
    symbols = {one.instrument_id: one.symbol.strip(BLANKS) for one in listed}
    return VenueDay(
        directory.trading_date,
        directory.is_day_open,
        symbols,
        given,
        delayed=delayed_phases(directory),
        opened=[one.instrument_id for one in directory.instruments if own_phase(one) not in _IDLE],
    )


def _sessions_of_administrators(directory: views.Directory) -> list[int]:
    """The API sessions whose streams can contain the answers to acts.

    A role can have been removed since, so only the long streams of plain traders are left out.
    """
    traders = {
        user.user_id
        for user in directory.users
        if not user.entitlements.get(0)
        and any(bits & Entitlement.ENTER for bits in user.entitlements.values())
    }
    return [
        one.session_id
        for one in directory.sessions
        if one.protocol == Protocol.HTTP
        and not one.options & SessionOption.ASKS_FOR_OTHERS
        and one.user_id not in traders
        and one.out_seq
    ]


def _read_given(session: AdminSession, session_id: int, directory: views.Directory) -> list[Given]:
    given: list[Given] = []
    from_out_seq, is_end = 1, False
    while not is_end:
        request = link.ReplaySession(session_id, from_out_seq, directory.trading_date)
        records = session.read(request, link.Records)
        if records.applied_index < directory.applied_index:
            raise LookAgain("the responding node is behind")
        events = unpack_stream(records.data)
        given += [
            Given(event.timestamp_ns, event.qty, event.order_id)
            for event in events
            if event.kind == EventKind.ADMIN_APPLIED
        ]
        is_end = records.is_end or not events
        from_out_seq = events[-1].out_seq + 1 if events else from_out_seq
    return given
