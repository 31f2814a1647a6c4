"""`Counterparty` and `ControlledOrder`: the public interface (docs/counterparty.md).

It is the same for a running test venue and for an in-process market, which differ only in their
`Host`. This file finds orders and converts results. `actions.py` does the work.
"""

from collections.abc import Callable, Sequence
from decimal import Decimal
from typing import Final

from oms.config.standing_rules import REST
from oms.messages.views import InstrumentView
from oms.testvenue.counterparty import amounts
from oms.testvenue.counterparty.actions import Actions
from oms.testvenue.counterparty.results import Cause, Fill, OrderSnapshot, rejected
from oms.testvenue.counterparty.rows import instrument_of, user_of
from oms.testvenue.counterparty.tracker import Tracked

TIMEOUT_S: Final = 10.0
POLL_S: Final = 0.002
TOO_LATE: Final = "ORDER_NOT_CANCELABLE"


class Counterparty:
    """The other side of your orders, which a test controls.

    Use the fixture `venue_counterparty`, `LocalVenue.counterparty` or `Market.counterparty` to get
    one. A price is a decimal string, a `Decimal` or a `PriceUnits`. A quantity is a number of
    shares or a `QuantityUnits`, and can be a plain int unless the instrument has fractional
    quantities. Use each instance from one thread only.
    """

    def __init__(self, actions: Actions) -> None:
        self._actions = actions
        self._skipped_seq = 0
        self._returned_seq: dict[str, int] = {}  # By user, the entry of the last returned order.

    def next_order(self, user: str, *, timeout: float = TIMEOUT_S) -> ControlledOrder:
        """Wait for the next order that the venue accepts from a user, over any protocol.

        Each accepted order is returned once, oldest first, even if it is already done. A replace is
        not a new order. Orders from before a reset or a call of `skip_orders` are not returned.

        Args:
            user: The user name.
            timeout: The maximum time to wait, in seconds.

        Returns:
            The order.

        Raises:
            CounterpartyRejected: No order was accepted in time.
            oms.errors.InvalidArgument: The user does not exist.
        """
        tracker, name = self._actions.tracker, user.upper()

        def since_seq() -> int:
            return max(self._skipped_seq, tracker.reset_seq, self._returned_seq.get(name, 0))

        def find() -> Tracked | None:
            sessions = self._actions.sessions_of(user)
            new = (one for one in tracker.since(since_seq()) if one.state.first_seq)
            return next((one for one in new if one.state.session_id in sessions), None)

        order = self._wait(find, timeout)
        if order is None:
            sessions = self._actions.sessions_of(user)
            seq, reason = max(tracker.rejections.get(one, (0, "")) for one in {0, *sessions})
            rejection = f"; its last order was rejected with {reason}" if seq > since_seq() else ""
            raise rejected(
                Cause.NO_ORDER,
                what=f"there is no new order of {name}",
                why=f"the venue accepted none within {timeout:g} s{rejection}",
                do="check that the order was sent, and that it was not rejected",
            )
        self._returned_seq[name] = order.seen_seq
        return ControlledOrder(self._actions, order)

    def order(
        self, order: str | int, *, user: str = "", timeout: float = TIMEOUT_S
    ) -> ControlledOrder:
        """Find an order, and wait for it if the venue has not accepted it yet.

        Args:
            order: A client order ID as a string, or the venue's order ID as an integer. An ID from
                before a replace also finds the order.
            user: The user who entered the order. It is required if open orders of several users
                have the client order ID.
            timeout: The maximum time to wait, in seconds.

        Returns:
            The open order with this ID, or else the latest one that is done.

        Raises:
            CounterpartyRejected: There is no such order, or there are several open ones.
            oms.errors.InvalidArgument: The user does not exist.
        """
        tracker = self._actions.tracker
        kind = "order ID" if isinstance(order, int) else "client order ID"

        def find() -> Tracked | None:
            if isinstance(order, int):
                found = [tracker.by_order_id[order]] if order in tracker.by_order_id else []
            else:
                found = tracker.named(order)
            if user:
                sessions = self._actions.sessions_of(user)
                found = [one for one in found if one.state.session_id in sessions]
            still_open = [one for one in found if not one.state.is_over]
            if len(still_open) > 1:
                directory = self._actions.directory(still_open)
                names = ", ".join(
                    f"{one.state.order_id} of {user_of(one.state.session_id, directory)}"
                    for one in still_open
                )
                raise rejected(
                    Cause.AMBIGUOUS_ORDER,
                    what=f"several open orders have the {kind} {order!r}",
                    why=f"the orders are {names}",
                    do="specify the user, or use the order ID",
                )
            return (still_open or found)[-1] if found else None

        found = self._wait(find, timeout)
        if found is None:
            sender = f" from {user}" if user else ""
            raise rejected(
                Cause.NO_ORDER,
                what=f"there is no order with the {kind} {order!r}",
                why=f"the venue accepted none{sender} within {timeout:g} s",
                do="check the ID, and that the order was not rejected",
            )
        return ControlledOrder(self._actions, found)

    def open_orders(self, user: str = "") -> list[OrderSnapshot]:
        """List open orders, including the counterparty's own bids and offers.

        Args:
            user: The user whose orders are listed. The default is all users.

        Returns:
            The state of each order, oldest first.

        Raises:
            oms.errors.InvalidArgument: The user does not exist.
        """
        self._actions.refresh()
        sessions = self._actions.sessions_of(user) if user else None
        orders = [
            one
            for one in self._actions.tracker.all()
            if not one.state.is_over and (sessions is None or one.state.session_id in sessions)
        ]
        directory = self._actions.directory(orders)
        return [amounts.snapshot_of(one, directory) for one in orders]

    def skip_orders(self) -> None:
        """Make `next_order` ignore all orders that the venue has accepted so far."""
        self._skipped_seq = self._actions.last_event_seq()

    def offer(
        self, symbol: str, levels: Sequence[tuple[int | str | Decimal, int | str | Decimal]]
    ) -> list[ControlledOrder]:
        """Place sell orders that rest until they are filled or withdrawn, or the day ends.

        Use this before you send a market, IOC or FOK order, and during an auction.

        Args:
            symbol: The instrument.
            levels: Pairs of a quantity and a price, such as ``[(20, "50.00"), (80, "50.01")]``.

        Returns:
            The counterparty's orders, one for each pair.

        Raises:
            CounterpartyRejected: An order would trade at once, or cannot be entered. None rests.
            oms.errors.InvalidArgument: The instrument does not exist, or a pair is invalid.
        """
        placed = self._actions.quote(symbol, list(levels), is_buy=False)
        return [ControlledOrder(self._actions, one) for one in placed]

    def bid(
        self, symbol: str, levels: Sequence[tuple[int | str | Decimal, int | str | Decimal]]
    ) -> list[ControlledOrder]:
        """Place buy orders that rest until they are filled or withdrawn, or the day ends.

        Args:
            symbol: The instrument.
            levels: Pairs of a quantity and a price, such as ``[(20, "49.99"), (80, "49.98")]``.

        Returns:
            The counterparty's orders, one for each pair.

        Raises:
            CounterpartyRejected: An order would trade at once, or cannot be entered. None rests.
            oms.errors.InvalidArgument: The instrument does not exist, or a pair is invalid.
        """
        placed = self._actions.quote(symbol, list(levels), is_buy=True)
        return [ControlledOrder(self._actions, one) for one in placed]

    def withdraw(self, symbol: str = "") -> int:
        """Cancel the counterparty's bids and offers.

        Args:
            symbol: The instrument. The default is all instruments.

        Returns:
            The number of canceled orders.

        Raises:
            oms.errors.InvalidArgument: The instrument does not exist.
        """
        return self._actions.withdraw(symbol)

    def _wait(self, find: Callable[[], Tracked | None], timeout: float) -> Tracked | None:
        actions, host = self._actions, self._actions.host
        deadline_ns = host.monotonic_ns() + round(timeout * 1e9)
        actions.refresh()
        found = find()
        while found is None and host.monotonic_ns() < deadline_ns:
            host.sleep(POLL_S)
            if actions.catch_up():
                found = find()
        return found


class ControlledOrder:
    """An order whose outcome a test decides. It follows the order through its replaces.

    A method returns when its effect is committed. The order's owner receives the report shortly
    afterwards. A method that raises `CounterpartyRejected` has changed no order.
    """

    def __init__(self, actions: Actions, order: Tracked) -> None:
        self._actions = actions
        self._order = order

    def __repr__(self) -> str:
        return f"<ControlledOrder {self._order.state.order_id}>"

    def fill(self, qty: int | str | Decimal = REST, *, triggers_stops: bool = False) -> list[Fill]:
        """Trade with this order at the price at which it rests.

        Args:
            qty: A number of shares, "rest", or a percentage of the order's quantity such as "20%".
                A percentage is rounded down to whole lots.
            triggers_stops: Whether the trade may trigger stop orders, which can then trade with
                this order or with others.

        Returns:
            The new fills. There is one, except that an iceberg order has one for each displayed
            part.

        Raises:
            CounterpartyRejected: The fill is not possible, or would affect another order.
            oms.errors.InvalidArgument: The quantity is invalid.
        """
        fills = self._actions.fill(self._order, qty, triggers_stops=triggers_stops)
        instrument = self._instrument()
        return [amounts.fill_of(one, instrument) for one in fills]

    def cancel(self) -> None:
        """Cancel the order as an operator does, so that its owner receives an unsolicited cancel.

        Raises:
            CounterpartyRejected: The order is done.
        """
        self._actions.cancel(self._order)

    def bust(self, fill: int = -1) -> Fill:
        """Bust one of the order's trades with the counterparty. Its quantity does not reopen.

        Args:
            fill: The index in `OrderSnapshot.fills`. 0 is the first fill, and -1 is the last.

        Returns:
            The busted fill.

        Raises:
            CounterpartyRejected: There is no such fill, or it cannot be busted.
        """
        busted = self._actions.bust(self._order, fill)
        return amounts.fill_of(busted, self._instrument())

    def reject_cancel(self, reason: str = TOO_LATE) -> None:
        """Reject the next request to cancel this order. The order stays open.

        Args:
            reason: The reject reason. FIX reports the default as too late to cancel.

        Raises:
            CounterpartyRejected: The order is done.
            oms.errors.QuorateError: The reason is invalid, or the fault cannot be injected.
        """
        self._actions.reject_request(self._order, of="cancel", reason=reason)

    def reject_replace(self, reason: str = TOO_LATE) -> None:
        """Reject the next request to replace this order. The order stays open.

        Args:
            reason: The reject reason. FIX reports the default as too late to cancel.

        Raises:
            CounterpartyRejected: The order is done.
            oms.errors.QuorateError: The reason is invalid, or the fault cannot be injected.
        """
        self._actions.reject_request(self._order, of="replace", reason=reason)

    def state(self) -> OrderSnapshot:
        """Read the order's present state from the venue.

        Returns:
            The state, which includes everything that was committed before the call.
        """
        self._actions.refresh()
        return amounts.snapshot_of(self._order, self._actions.directory([self._order]))

    def _instrument(self) -> InstrumentView:
        instrument_id = self._order.state.instrument_id
        return instrument_of(instrument_id, self._actions.directory((), instrument_id))
