"""Applies the changes of a timetable when they are due, and measures the market's state.

Called by the process `main.py`, whose metrics show both. The time is the leader's log time, not
this machine's clock. An administrator's login is made only when a change is due, at the start, and
when the timetable was set or resumed.
"""

import contextlib
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from typing import Final, NamedTuple, NoReturn

from oms.admin.requests import Asks, NoAnswer, RequestRefused
from oms.admin.session import leading
from oms.admin.trading_day import NS
from oms.config import SettingsError
from oms.messages import link, views
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.enums import Phase
from oms.messages.views import Directory
from oms.runtime.process_log import Log
from oms.venue.metrics.sheet import Sheet
from oms.venue.timetable.keeper import Clock, LookAgain, keep
from oms.venue.timetable.kept_phases import KeptPhases
from oms.venue.timetable.timetable import Change, Timetable
from oms.venue.timetable.timetable_file import change_mark, followed

LOOK_S: Final = 1.0  # between two looks at the file
PAUSE_S: Final = 0.05  # before a second attempt; doubled before each further one
ANSWER_S: Final = 1.0
MARKET_NS: Final = 5_000_000_000  # between two looks at days and phases
PAUSE_MAX_S: Final = 4.0  # the init system expects regular signs of life
_PHASES: Final = {phase.name: 0 for phase in Phase}


class Follower:
    """Follows one timetable file for one venue."""

    def __init__(self, settings: Path, venue_zone: str, asks: Asks, clock: Clock, say: Log) -> None:
        self._settings = settings
        self._venue_zone = venue_zone
        self._asks = asks
        self._clock = clock
        self._say = say
        self._timetable: Timetable | None = None
        self._phases = KeptPhases(settings)
        self._kept_ns = 0  # time of the last change that the venue has
        self._pause_s = PAUSE_S
        self._leader: str | None = None
        self._market: Market | None = None
        self._market_until_ns = 0  # when to read it again
        self._plan = Plan()

    def run(self) -> NoReturn:
        """Follow the timetable. Raises: SettingsError when the file cannot be used any more."""
        self._say.info("started")
        while True:
            self._clock.sleep(self.turn())

    def turn(self) -> float:
        """Apply what is due. Returns the seconds until the next turn. Raises: as `run`."""
        timetable = self._timetable_in_force()
        if timetable != self._timetable:
            self._timetable, self._kept_ns, self._pause_s = timetable, 0, PAUSE_S
            self._say.info("timetable", is_followed=timetable is not None)
        leader = leading(self._asks, self._leader)
        if leader is None:
            if self._leader is not None:
                self._say.warning("no_leader")
            self._leader = None
            return min(self._doubling_pause_s(), LOOK_S)
        self._leader, now_ns = leader.node_id, link.log_time_ns(leader)
        self._look_at_market(leader.node_id)
        if timetable is None:
            self._plan = Plan()
            return LOOK_S
        latest = timetable.latest(now_ns)
        coming = next(timetable.coming(now_ns), None)
        next_ns = 0 if coming is None else coming.at_ns
        if latest is None:
            change_mark(self._settings).unlink(missing_ok=True)
        elif change_mark(self._settings).exists():
            self._kept_ns = 0
        if latest is not None and self._kept_ns < latest.at_ns and self._may_lack(latest, leader):
            try:
                self._kept_ns = keep(
                    self._asks, self._timetable_in_force, self._settings, self._clock, self._say
                )
            except (LookAgain, SettingsError, OSError) as error:
                self._say.warning("not_given", reason=str(error))
            self._market_until_ns = 0
            if self._kept_ns < latest.at_ns:
                self._plan = Plan(next_ns, now_ns - latest.at_ns)
                return self._doubling_pause_s()
        self._plan, self._pause_s = Plan(next_ns), PAUSE_S
        return min(LOOK_S, (next_ns - now_ns) / 1e9) if next_ns else LOOK_S

    def _may_lack(self, change: Change, leader: link.Status) -> bool:
        """A needless login could end the operator's first login to a new venue."""
        if change_mark(self._settings).exists():
            return True
        has_day = change.phase is not None and leader.trading_date >= change.trading_date
        return not (change.keeps_phases and has_day) or bool(self._phases.load(change.trading_date))

    def describe(self, sheet: Sheet) -> None:
        """Add the day, the phases and the next change to the metrics; called by another thread."""
        for known in (self._market, self._plan):
            if known is not None:
                known.describe(sheet)

    def _look_at_market(self, leader_id: str) -> None:
        """Read days and phases every few seconds, if possible not from the leader."""
        now_ns = self._clock.monotonic_ns()
        if now_ns < self._market_until_ns:
            return
        self._market_until_ns = now_ns + MARKET_NS
        asked = next((one for one in self._asks.node_ids if one != leader_id), leader_id)
        with contextlib.suppress(NoAnswer, RequestRefused):
            request = link.GetDirectory(wanted=RowSelection(also=Also.ALL_INSTRUMENTS))
            found = self._asks.ask(asked, request, views.Directory, ANSWER_S)
            self._market = market(found)

    def _doubling_pause_s(self) -> float:
        pause_s, self._pause_s = self._pause_s, min(2 * self._pause_s, PAUSE_MAX_S)
        return pause_s

    def _timetable_in_force(self) -> Timetable | None:
        return followed(self._settings, self._venue_zone)


class Market(NamedTuple):
    """The market's state, as a node has reported it."""

    trading_date: int  # yyyymmdd
    is_day_open: bool
    phases: Mapping[str, Phase]  # by symbol

    def describe(self, sheet: Sheet) -> None:
        sheet.gauge(
            "quorate_trading_date", "The current trading date, as yyyymmdd.", self.trading_date
        )
        sheet.gauge(
            "quorate_day_open", "1 if a trading day is open, otherwise 0.", self.is_day_open
        )
        counts = _PHASES | Counter(phase.name for phase in self.phases.values())
        sheet.gauges(
            "quorate_instruments", "The number of instruments in each phase.", "phase", counts
        )
        means = "The phase of each instrument, as a number."
        sheet.gauges("quorate_instrument_phase", means, "symbol", self.phases)


class Plan(NamedTuple):
    """What the timetable has next; 0: nothing."""

    next_ns: int = 0  # when the next change is due
    late_ns: int = 0  # since when a change is overdue

    def describe(self, sheet: Sheet) -> None:
        means = "The Unix time of the next scheduled change, or 0 if there is none."
        sheet.gauge("quorate_timetable_next_change_timestamp_seconds", means, self.next_ns // NS)
        means = "The time by which a scheduled change is overdue, in seconds."
        sheet.gauge("quorate_timetable_late_seconds", means, self.late_ns / NS)


def market(directory: Directory) -> Market:
    phases = {one.symbol: Phase(one.phase) for one in directory.instruments}
    return Market(directory.trading_date, directory.is_day_open, phases)
