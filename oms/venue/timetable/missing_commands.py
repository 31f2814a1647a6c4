"""Computes the commands that bring a venue to the day and the phases of its timetable. Pure.

Only the log decides which commands are missing, so a new process continues where another one died.
Promises: a change is made once; what an administrator has done by hand after it was due stays.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from oms.admin.halt_notes import HALTS
from oms.admin.instruments import UNSIGNED
from oms.admin.names import BLANKS
from oms.admin.trading_day import date_of, midnight_ns
from oms.messages import admin_commands as ac
from oms.messages.enums import CommandKind, HaltRank, Phase
from oms.messages.views import Directory
from oms.venue.timetable.timetable import Change, Timetable

_DAY_S: Final = 86_400
_NO_PHASES: Final[Mapping[int, Phase]] = frozendict()


class Given(NamedTuple):
    """An administrator's command that was applied on this trading day."""

    timestamp_ns: int
    kind: int
    concerned: int  # The instrument of SET_PHASE or ADD_INSTRUMENT, or 0 for all.


class VenueDay(NamedTuple):
    """The venue's day, its listed instruments and what the administrator has done today."""

    trading_date: int
    is_day_open: bool
    symbols: Mapping[int, str]  # by instrument ID
    given: Sequence[Given]
    # The phases that a volatility auction or an extension delays. The schedule lets those finish.
    delayed: Mapping[int, Phase] = _NO_PHASES
    opened: Sequence[int] = ()  # The instruments in continuous trading or in an auction.


def scheduled(instrument_id: int, phase: Phase, call_ns: int = 0) -> ac.SetPhase:
    """Return a command that leaves an operator's halt in force."""
    return ac.SetPhase(*UNSIGNED, instrument_id, phase, call_ns, is_scheduled=1)


def missing(
    timetable: Timetable, now_ns: int, venue_day: VenueDay, kept: Mapping[int, Phase] = _NO_PHASES
) -> list[ac.AdminCommand]:
    """The next commands to send; empty if the venue is as it should be.

    A day that has ended is not opened again, whether it ended by plan or by hand. A day whose date
    is still to come is not changed before that. `kept` has the phases, by instrument ID, to which
    a timetable with `keeps_phases` returns.
    """
    wanted, date, is_open = timetable.latest(now_ns), venue_day.trading_date, venue_day.is_day_open
    if wanted is None:
        return []
    if wanted.phase is None:
        return [ac.EndDay(*UNSIGNED)] if is_open and date <= wanted.trading_date else []
    if date < wanted.trading_date:
        if is_open:
            return [ac.EndDay(*UNSIGNED)]
        # An instrument that was opened at night would trade from the start of the day.
        if venue_day.opened and not timetable.keeps_phases:
            return [scheduled(number, Phase.PRE_OPEN) for number in venue_day.opened]
        midnight = midnight_ns(date_of(wanted.trading_date), timetable.time_zone)
        return [ac.StartDay(*UNSIGNED, wanted.trading_date, midnight)]
    if date > wanted.trading_date or not is_open:
        return []
    due = timetable.due(now_ns, venue_day.symbols)
    if timetable.keeps_phases:
        due = {number: wanted._replace(phase=kept[number]) for number in due if number in kept}
    return list(_missing_phases(due, venue_day))


def backdated(venue_day: VenueDay, decided_ns: int) -> VenueDay:
    """Date the latest commands at the time of their choice.

    A phase that is logged after the next change has become due would else pass for that change.
    """
    given = [
        one._replace(timestamp_ns=min(one.timestamp_ns, decided_ns)) for one in venue_day.given
    ]
    return venue_day._replace(given=given)


def closing(timetable: Timetable, now_ns: int, venue_day: VenueDay) -> list[ac.AdminCommand]:
    """Close a market whose open day a new timetable neither ends nor has phases for at present."""
    if not venue_day.is_day_open or timetable.due(now_ns, venue_day.symbols):
        return []
    halted = {one.concerned for one in venue_day.given}
    return [scheduled(number, Phase.CLOSED) for number in venue_day.symbols if number not in halted]


def cuts_day_short(old: Timetable, new: Timetable, now_ns: int) -> bool:
    """Whether a new timetable ends at once a day whose hours the old one is still running."""
    before, after = old.latest(now_ns), new.latest(now_ns)
    if before is None or after is None or before.phase is None or after.phase is not None:
        return False
    plan = old.plan_of(old.date_at(now_ns))
    has_hours = plan[-1][0] - plan[0][0] < _DAY_S
    return has_hours and after.trading_date == before.trading_date


def resuming(timetable: Timetable, now_ns: int, directory: Directory) -> list[ac.SetPhase]:
    """Return the commands that end a halt of the market, each in its scheduled phase."""
    halted = (one for one in directory.instruments if one.halt_rank == HaltRank.ALL)
    symbols = {one.instrument_id: one.symbol.strip(BLANKS) for one in halted}
    phases = dict.fromkeys(symbols, Phase.CLOSED)
    for number, change in timetable.due(now_ns, symbols).items():
        if directory.is_day_open and change.trading_date == directory.trading_date:
            phases[number] = change.phase or Phase.CLOSED
    commands = []
    for number, phase in phases.items():
        if phase in HALTS:  # The halt is handed over to the schedule, which then ends it.
            commands += [ac.SetPhase(*UNSIGNED, number, Phase.CLOSED), scheduled(number, phase)]
        else:
            commands.append(ac.SetPhase(*UNSIGNED, number, phase))
    return commands


def _missing_phases(due: Mapping[int, Change], venue_day: VenueDay) -> list[ac.SetPhase]:
    """Return a command for all, or one for each instrument not set since its change was due."""
    set_ns: defaultdict[int, int] = defaultdict(int)
    started_ns = 0
    for one in venue_day.given:
        if one.kind in (CommandKind.SET_PHASE, CommandKind.ADD_INSTRUMENT):
            set_ns[one.concerned] = max(set_ns[one.concerned], one.timestamp_ns)
        elif one.kind == CommandKind.START_DAY:
            started_ns = one.timestamp_ns
    left = {
        number: change.phase
        for number, change in due.items()
        if change.phase is not None
        and max(set_ns[0], set_ns[number]) < change.at_ns
        and venue_day.delayed.get(number) is not change.phase
        and not (change.phase is Phase.PRE_OPEN and started_ns >= change.at_ns)  # A day begins so.
    }
    phases = set(left.values())
    if len(phases) == 1 and len(left) == len(venue_day.symbols):
        return [scheduled(0, phases.pop())]
    return [scheduled(number, phase) for number, phase in left.items()]
