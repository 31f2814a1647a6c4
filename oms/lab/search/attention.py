"""Compares what a program believes to have with the venue, at moments when it can know.

Called by `play.py` with every call of the program and before each wait. The comparison is made when
all events have reached the program, it has made another call since, and then nothing has happened
to it for five seconds. Earlier ones would accuse correct programs, which read their events after
other work.
"""

from collections.abc import Callable
from typing import Final, NamedTuple, ParamSpec, TypeVar

from oms.lab.search.program import Failure
from oms.lab.search.surroundings import ACCOUNT_ID, SYMBOL
from oms.lab.venue import Venue

PATIENCE_NS: Final = 5_000_000_000
Belief = dict[str, int | tuple[int, int]]  # by symbol: shares, or shares and open quantity
P = ParamSpec("P")
T = TypeVar("T")


class Holding(NamedTuple):
    """The program's account at the venue. Every fill changes it, even one that nets to zero."""

    shares: int
    cost: int
    realised: int
    open_qty: int


class Attention:
    """See the module's header."""

    def __init__(self, venue: Venue) -> None:
        self.checks = 0  # comparisons so far
        self.believes: Callable[[], Belief] | None = None
        self.is_async = False  # asyncio programs: each wait counts as a call and as idle
        self._venue = venue
        self._is_idle = False
        self._deadline: float | None = -1.0
        self._turn = self._turn_then = 0  # calls of the program: now, and at the last event
        self._heard_ns = 0  # when the last event had reached it; 0: it has not
        self._is_checked = False
        self._log_size = 0
        self._first = self._last = self.holding()

    def call(self) -> None:
        """The program makes another call."""
        self._turn += 1

    def rest(self, call: Callable[P, T], *arguments: P.args, **named: P.kwargs) -> T:
        """The program waits for any event."""
        self._turn += 1
        self._is_idle = True
        try:
            return call(*arguments, **named)
        finally:
            self._is_idle = False

    def pump(self, pump: Callable[[float | None], None], deadline: float | None = None) -> None:
        """The program waits for an answer. A wait with another deadline counts as another call."""
        if deadline != self._deadline:
            self._deadline = deadline
            self._turn += 1
        pump(deadline)

    def stir(self) -> None:
        """Something has happened to the program."""
        self._turn_then, self._heard_ns, self._is_checked = self._turn, 0, False

    def holding(self) -> Holding:
        account = self._venue.engine.account(ACCOUNT_ID)
        assert account is not None, "the venue has it"
        has = account.positions[0]
        open_qty = has.open_buy_qty + has.open_sell_qty
        return Holding(has.qty, has.cost, has.realised, open_qty)

    @property
    def shares(self) -> int:
        """The change of its shares since the beginning."""
        return self.holding().shares - self._first.shares

    def look(self, *, is_in_touch: bool, is_end: bool) -> bool:
        """Compare before a wait, if possible. Returns whether it was right. Raises: Failure."""
        if self.is_async:
            self._turn += 1
        if len(self._venue.log) != self._log_size:
            self._log_size = len(self._venue.log)
            holding = self.holding()
            if holding[:3] != self._last[:3]:
                self._last = holding
                self.stir()
        now_ns = self._venue.now_ns
        if not self._heard_ns and self._turn > self._turn_then and is_in_touch:
            self._heard_ns = now_ns
        is_asked = self._is_idle or self.is_async or is_end
        if not (is_asked and self._heard_ns and now_ns - self._heard_ns >= PATIENCE_NS):
            return False
        if not self._is_checked and is_in_touch:
            self.compare()
        return self._is_checked

    def compare(self) -> None:
        """Compare now. Raises: Failure when the program's belief is wrong."""
        self._is_checked = True
        if self.believes is None:
            return
        self.checks += 1
        shares, open_qty = self.belief()
        if shares != self.shares:
            text = f"the program reports a position of {shares:+,} {SYMBOL}, but the venue has"
            raise Failure("shares", f"{text} {self.shares:+,}")
        if open_qty is not None and open_qty != self.holding().open_qty:
            text = f"the program reports {open_qty:,} {SYMBOL} in open orders, but the venue has"
            raise Failure("open", f"{text} {self.holding().open_qty:,}")

    def belief(self) -> tuple[int, int | None]:
        """The result of the program's `believes()`. Raises: Failure when it is unusable."""
        assert self.believes is not None, "who has none is not asked"
        said: object = self.believes()
        match said.get(SYMBOL, 0) if isinstance(said, dict | frozendict) else None:
            case int(shares):
                return shares, None
            case (int(shares), int(open_qty)):
                return shares, open_qty
        raise Failure(
            "no belief",
            f"believes() returned {said!r}, but must return the position by symbol, such as "
            f"{{{SYMBOL!r}: 100}}, or the position and the open quantity, such as "
            f"{{{SYMBOL!r}: (100, 50)}}",
        )
