"""Connects the compiled `Strategy` objects (oms/_core/backtest/strategy.pxi) to a venue.

Called by `RecordedDay.strategy`, and by the compiled code for everything that needs Python objects:
arrays, texts, the venue's log, and a step during which other connections must be served.
"""

from collections.abc import Sequence
from typing import Final

import numpy as np
import numpy.typing as npt

from oms._core.engine import Seat, Strategy
from oms.errors import CommandRejected, InvalidArgument
from oms.lab.backtest.valuation import Contract, Ledger, in_currency
from oms.lab.venue import Member, Venue
from oms.lab.wire import Latency
from oms.messages.enums import OUCH_POLICY
from oms.messages.refusals import refusal_at
from oms.messages.views import SessionView
lazy from oms.lab.compiled import STRATEGY  # numba is optional.

PRINT: Final = np.dtype([(name, "<i8") for name in ("time_ns", "id", "side", "price", "qty")])
ORDER: Final = np.dtype(  # `SentOrder` of oms/_core/backtest/seat.pxi
    [
        (name, "<i8")
        for name in (
            "id", "sent_ns", "time_ns", "instrument_id", "side", "price", "qty", "tif", "post_only",
            "filled", "state", "ended_ns", "reason", "order_id", "cancel_ns", "kept_qty",
            "reduced_to",
        )
    ]
)  # fmt: skip
FILL: Final = np.dtype(  # `OwnFill` of oms/_core/backtest/seat.pxi
    [
        (name, "<i8")
        for name in (
            "time_ns", "id", "instrument_id", "side", "price", "qty", "fee", "is_passive",
            "match_id",
        )
    ]
)  # fmt: skip
READ: Final = "docs/backtesting.md"


class SeatHost(Member):
    """The login of a strategy. A day has at most one.

    With `is_kept`, the seat keeps what the log and the report of a run are later made from.
    """

    def __init__(
        self, venue: Venue, user: str, session: SessionView,
        contracts: Sequence[Contract], latency: Latency, *, has_log: bool, is_kept: bool,
    ) -> None:  # fmt: skip
        assert venue.tape is not None, "a strategy trades in a recorded day"
        if venue.tape.seat is not None:
            raise InvalidArgument(
                what="this day already has a strategy",
                why="the orders and the position of a day belong to one strategy",
                do="use day.fork().strategy() or day.backtest(...) for each run",
                read=READ,
            )
        has_log = has_log and venue.has_log
        calls, members = venue.others()
        if not has_log and (calls or members):
            raise InvalidArgument(
                what="a strategy with log=False must be alone in its day",
                why="the day has a client or a trader, which reads the events of the log",
                do="pass log=True, or use day.fork().strategy(log=False)",
                read=READ,
            )
        self._venue = venue
        self._contracts = {one.instrument.instrument_id: one for one in contracts}
        self._units, self._ledger = contracts[0].units, Ledger(contracts)
        self.user = user
        self.start_ns = venue.now_ns
        venue.log_in(session.session_id, self)
        self.seat = Seat(
            venue.engine, venue.tape, venue, self, calls, members,
            session_id=session.session_id, account_id=session.default_account_id,
            policy=OUCH_POLICY, round_trip_ns=latency.to_venue_ns + latency.back_ns,
            back_ns=latency.back_ns, has_log=has_log,
        )  # fmt: skip
        self.seat.strategies = tuple(map(self._strategy_in, contracts))
        if not all(one.is_valued_by_venue for one in contracts):
            self.seat.book_fills = self.book_fills
        venue.strategy_host = self
        if is_kept:
            self.seat.start_keeping(venue.events.open())
        if not has_log:
            venue.stop_logging()

    def _strategy_in(self, contract: Contract) -> Strategy:
        instrument, units = contract.instrument, self._units
        return Strategy(
            self.seat, instrument.instrument_id, instrument.symbol, instrument.tick,
            tick=units.price(float(instrument.tick)),
            money_scale=10.0**units.money_decimals / units.price_factor,
            lot_size=contract.lot_size, lot=float(contract.terms.lot),
        )  # fmt: skip

    def book_fills(self, rows: bytearray, *, is_first: bool) -> tuple[int, float]:
        """Add new fills, or begin again. Returns the venue's cash for all, and their true cash."""
        if is_first:
            self._ledger = Ledger(self._contracts.values())
        self._ledger.book(np.frombuffer(rows, FILL))
        return self._ledger.venue_cash, in_currency(self._ledger.cash, self._units)

    def voided(self, reason: str) -> None:
        self.seat.failure = CommandRejected(
            what=f"the strategy is no longer logged in as {self.user}",
            why=reason,
            do="log in clients and traders as another user, or in a fork of the day",
            read=READ,
        )

    def run_with_others(self, until_ns: int) -> None:
        self._venue.run(until_ns, self.seat.is_step_over)

    def open_log(self) -> tuple[bytearray, bytearray]:
        """The arrays to which the compiled loop appends entries and events."""
        return self._venue.log, self._venue.events.open()

    def close_log(self) -> None:
        self._venue.events.event_seq = self._venue.engine.event_seq
        self._venue.keep_moment()

    def describe_first_rejection(self) -> str:
        if self.seat.first_rejection is None:
            return ""
        number, events, offset = self.seat.first_rejection
        orders = np.frombuffer(self.seat.orders(), ORDER)
        order = orders[number - orders["id"][0]]
        contract, units = self._contracts[int(order["instrument_id"])], self._units
        instrument, lots = contract.instrument, order["qty"] // contract.lot_size
        refusal = refusal_at(
            events, offset, (units.price_decimals, units.quantity_decimals),
            money_digits=units.money_decimals, price_factor=units.price_factor,
        )  # fmt: skip
        side = "BUY" if order["side"] > 0 else "SELL"
        price = f"{order['price'] // instrument.tick:,} ticks" if order["price"] else "the market"
        return (
            f"order {number} ({side} {lots:,} {instrument.symbol} at {price}) was rejected "
            f"with {refusal.reason}: {refusal.text}"
        )

    @staticmethod
    def new_depth(levels: int) -> npt.NDArray[np.int64]:
        return np.zeros((4, levels), np.int64)

    @staticmethod
    def read_prints(rows: bytearray) -> npt.NDArray[np.void]:
        return np.frombuffer(rows, PRINT)

    @staticmethod
    def numba_type() -> object:
        return STRATEGY
