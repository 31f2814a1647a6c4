"""Writes the log of a backtest when it is first needed.

Writing the log and the events takes longer than the run itself, and most runs never read them. A
run therefore keeps only its commands. The market is deterministic, so the same commands in another
fork of the day give the log that the run would have written. The strategy is not called again.
"""

from functools import cached_property

from oms.admin.samples import GUEST
from oms.lab.backtest.playable import Playable
from oms.lab.backtest.runner import REST_STEP_S, Record
from oms.replay.lobster import NS


class DeferredLog[Day: Playable]:
    """`start` is a fork of the day from before the run, and the run has kept its commands."""

    def __init__(self, start: Day, record: Record[Day]) -> None:
        self._start, self._engine = start, start.internals.venue.engine
        self._snapshot = self._engine.snapshot()
        self._engine.abandon()  # An engine reserves far more address space than its snapshot has.
        self._commands = record.day.internals.seat.kept_commands()
        self._end_ns = record.end_ns

    @cached_property
    def day(self) -> Day:
        """The day after the run, with its log."""
        self._engine.restore(self._snapshot, is_short_lived=True)
        try:
            day = self._start.fork()  # An interrupted attempt can be repeated.
        finally:
            self._engine.abandon()
        s, venue = day.seated(GUEST, log=True, is_kept=False), day.internals.venue
        day.internals.seat.resend(self._commands)
        # The venue takes the snapshots for `why` between steps.
        while not day.internals.tape.is_over:
            until_ns = min(day.internals.tape.next_ns + REST_STEP_S * NS, self._end_ns)
            s.step(ns=max(until_ns - venue.now_ns, 1))
        if venue.now_ns < self._end_ns:
            s.step(ns=self._end_ns - venue.now_ns)
        return day
