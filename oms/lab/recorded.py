"""A recorded day in which a strategy trades: the recorded orders are sent again around it.

Made by `Market.day`. When the strategy takes an execution that another order had in the recording,
that order would stay in the book for ever and trade with later ones. So one rule is applied after
each recorded message: no order has more left than it had in the recording, and the excess is
canceled at once. An order may have less, where the strategy traded with it.
"""

from collections.abc import Callable
from types import FrameType
from typing import Final, NoReturn

from oms._core.engine import Tape
from oms.admin.samples import GUEST
from oms.client.blocking import Client
from oms.config import VenueConfig
from oms.errors import CommandRejected
from oms.lab.awake import awake
from oms.lab.day_report import Report, report_of
from oms.lab.day_venue import DayInstrument
from oms.lab.market import Market, read_latency
from oms.lab.past import clock
from oms.lab.trader import Trader
from oms.lab.undisturbed import Undisturbed
from oms.lab.venue import Venue

HOUR_S: Final = 3_600
STILL_S: Final = 20.0  # of computing between two waits


class DayOver(BaseException):
    """The recording has ended. It passes through the strategy, which need not handle it."""


class RecordedDay(Market):
    """A market that replays a recorded day, in which you backtest a strategy.

    Create it with `Market.day`. It has all methods of `Market`. The recorded orders arrive at their
    original times, and your orders queue and trade among them. If you take the counterparty of a
    recorded order, the quantity that this order could not trade is canceled. The recorded orders do
    not react to your orders in any other way.

    Attributes:
        instruments: The recorded instruments. The first one is the default wherever a symbol is
            optional.
    """

    def __init__(
        self, venue: Venue, tape: Tape, config: VenueConfig,
        latency_ms: float | tuple[float, float], instruments: tuple[DayInstrument, ...],
        undisturbed: Undisturbed,
    ) -> None:  # fmt: skip
        self.config = config
        self._latency = read_latency(latency_ms)
        self.instruments = instruments
        self._undisturbed = undisturbed
        venue.tape = tape
        self._use_venue(venue)

    @property
    def is_over(self) -> bool:
        """Whether all recorded messages have been replayed."""
        return self._tape.is_over

    @property
    def _tape(self) -> Tape:
        assert self._venue.tape is not None, "it was given one"
        return self._venue.tape

    @property
    def best(self) -> tuple[int, int]:
        """The best bid and the best ask, in units of 0.0001, not counting your own orders.

        The price of an empty side is 0.
        """
        return self._tape.bid, self._tape.ask

    def trader(self, user: str = GUEST) -> Trader:
        """Log in and return a trader, which enters orders faster than a client does.

        Args:
            user: The user name.

        Returns:
            A trader for the recorded instrument. It receives no responses and has no network delay.

        Raises:
            InvalidArgument: The user does not exist.
        """
        self._check_user(user)
        views = self._venue.engine.directory()
        user_id = next(one.user_id for one in views.users if one.name.strip("\0 ") == user.upper())
        session = next(one for one in views.sessions if one.user_id == user_id)
        return Trader(
            self._venue, session_id=session.session_id, account_id=session.default_account_id,
            instrument_id=self._tape.instrument_id,
        )  # fmt: skip

    def play(self, strategy: Callable[[Client], object]) -> Report:
        """Run a strategy as the user GUEST until the recording ends.

        The strategy may loop forever, because it is stopped at its first wait after the end. If it
        returns earlier, the rest of the day is replayed with its open orders in the book. An
        exception from the strategy is raised again, with the report so far attached as a note.

        Args:
            strategy: A function that takes a connected `oms.client.Client`.

        Returns:
            The report for the complete recording.

        Raises:
            CommandRejected: The strategy used 20 seconds of CPU time without waiting.
        """
        client = self.client()
        self._venue.before_wait = self._end_if_over
        try:
            with awake(self._venue, STILL_S, self._refuse_to_stand_still):
                strategy(client)
        except DayOver:
            pass
        except Exception as error:
            now = clock(self._venue.now_ns - self._venue.engine.directory().midnight_ns)
            error.add_note(f"Backtest report up to {now}:\n{self.report()}")
            raise
        finally:
            self._venue.before_wait = None
        while not self.is_over:
            self.sleep(HOUR_S)
        return self.report()

    def _end_if_over(self) -> None:
        if self.is_over:
            raise DayOver

    def _refuse_to_stand_still(self, frame: FrameType | None) -> NoReturn:
        """Report the line in which the strategy keeps time from passing. Raises: SettingsError."""
        caller = frame
        while caller is not None and caller.f_code is not RecordedDay.play.__code__:
            if caller.f_globals.get("__name__", "").startswith("oms."):
                frame = caller.f_back  # the product's caller: at last that is the strategy
            caller = caller.f_back
        now = clock(self._venue.now_ns - self._venue.directory.midnight_ns)
        at = f"{frame.f_code.co_filename}, line {frame.f_lineno}" if frame else "an unknown line"
        raise CommandRejected(
            what=f"the strategy stopped making progress at {now} of the recorded day",
            why=f"it used {STILL_S:.0f} s of CPU time without letting simulated time pass, at {at}",
            do="add a wait to the loop, for example `client.sleep(0.1)`",
            read="docs/lab.md, Simulated time",
        )

    def report(self) -> Report:
        """Compute the result of the backtest.

        Returns:
            The report up to the current simulated time, for all users that you have logged in.
        """
        return report_of(self._venue, self._undisturbed)
