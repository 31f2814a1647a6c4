"""Finds the rates of a fee schedule.

Binance's dialect calls this module through `Venue.fee_rates`. No event announces a change of fees,
so the gateway's copy of the directory can be outdated. A node is asked instead, and its answer is
used for FRESH_MS, because a directory can be large.
"""

from collections.abc import Callable
from typing import Final

from oms.gateways.api.questions import Questions
from oms.messages.link import GetDirectory
from oms.messages.views import Directory, FeeView
from oms.messages.words import NS_PER_MS

FRESH_MS: Final = 1_000


class FeeRates:
    """The fee schedules as a node has last reported them. `log_ns` returns the log's time."""

    def __init__(self, questions: Questions, log_ns: Callable[[], int]) -> None:
        self._questions = questions
        self._log_ns = log_ns
        self._schedules: dict[int, FeeView] = {}
        self._fresh_until_ns = 0

    async def schedule(self, schedule_id: int, min_seq: int) -> FeeView:
        """A schedule that existed at the event `min_seq`. Raises: Refusal."""
        now_ns = self._log_ns()
        if schedule_id not in self._schedules or now_ns >= self._fresh_until_ns:
            directory, _ = await self._questions.ask(GetDirectory(), Directory, min_seq)
            self._schedules = {one.schedule_id: one for one in directory.fees}
            self._fresh_until_ns = now_ns + FRESH_MS * NS_PER_MS
        return self._schedules[schedule_id]
