"""Requests and events, which `Client` and `AsyncClient` share; each carries the bytes its way."""

import ssl
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable, Sequence
from typing import Final, Generic, TypeVar, Unpack, cast

from oms.bounds import CLIENT_EVENTS_MAX, CLIENT_SILENT_NS
from oms.client.addresses import Address, read_addresses
from oms.client.amendments import Changes
from oms.client.errors import ClientError, ConnectionLost, EventsOverrun, LoginShared, none_verified
from oms.client.links import ENTRY_NAME, Link, OrderRequest, bracket_legs, link_requests
from oms.client.orders import AnyEvent, Order
from oms.client.prices import Price
from oms.client.quantities import Quantity
from oms.client.retrying import Retrying
from oms.client.session import CLOSED, SHARED, Session, SessionState
from oms.client.terms import NO_TERMS, Terms
from oms.messages.enums import Side

NS: Final = 1_000_000_000
CLIENT_SILENT_S: Final = CLIENT_SILENT_NS / NS
TICK_S: Final = 0.1
_Order = TypeVar("_Order", bound=Order)
_Link = TypeVar("_Link", bound=Link[Order])


class Requesting(ABC, Generic[_Order, _Link]):
    """The methods that `Client` and `AsyncClient` share. None of them waits for a response."""

    def __init__(
        self, addresses: Address | Sequence[Address], user: str, password: str,
        make_order: Callable[[int], _Order], make_link: type[Link[_Order]], *, from_seq: int,
        reconnect: bool, silent_s: float,
    ) -> None:  # fmt: skip
        self.session = Session(
            user, password, make_order=make_order, make_link=make_link, from_seq=from_seq,
            silent_ns=int(silent_s * NS), goes_on=reconnect,
        )  # fmt: skip
        self._addresses = read_addresses(addresses)
        self._reconnect = reconnect
        self._retrying = Retrying(len(self._addresses))
        self._why_lost = ""  # why the last connection ended, or could not be made
        self._unverified: list[str] = []  # The certificate errors of the latest attempts in a row.
        self._events: deque[AnyEvent] = deque()
        self._lost_events = 0
        self._failure: ClientError | None = None

    @abstractmethod
    def _flush(self) -> None:
        """Write the session's waiting bytes."""

    @abstractmethod
    def _now_ns(self) -> int:
        """The monotonic time that the session receives."""

    def _be_ready(self) -> None:
        """Check that requests are possible. Raises: ClientError."""
        if self._failure is not None:
            raise self._failure

    @abstractmethod
    def _read_arrived(self) -> None:
        """Process the messages that have already arrived, without waiting."""

    def _prepare_entry(self) -> None:
        """Check that a new order is possible. Raises: ClientError."""
        self._be_ready()

    def enter(
        self, symbol: str, side: Side | str, qty: Quantity, price: Price | None, *,
        tif: str = "DAY", firm: str = "", cl_ord_id: str = "", terms: Terms = NO_TERMS,
    ) -> _Order:  # fmt: skip
        """Send a new order, and return it without waiting for the acknowledgment.

        Call `outcome()` on the result to wait for acceptance, or `wait()` to wait until the order
        is done.

        Args:
            symbol: The instrument, for example "ALDER".
            side: "BUY", "SELL", "SELL_SHORT" or "SELL_SHORT_EXEMPT", or a `Side`.
            qty: The number of shares. For an instrument with fractional quantities, it must be a
                string such as "1.25", or a `QuantityUnits`.
            price: The limit price of one share as a string or Decimal, such as "90.00", or as
                `PriceUnits`. None creates a market order. A price is never rounded, and cannot be a
                plain int.
            tif: The time in force: "DAY", "IOC", "FOK", "AT_THE_OPEN" or "AT_THE_CLOSE". A market
                order with "DAY" is sent as "IOC", unless it is a stop order.
            firm: The account, up to 4 characters. The default is the session's default account.
            cl_ord_id: Your own order ID, up to 14 ASCII characters.
            terms: Further attributes, such as a stop price or a display quantity.

        Returns:
            The order, in state PENDING. The client updates this object as events arrive.

        Raises:
            ValueError: An argument is invalid. Nothing was sent.
            ClientError: The client is closed, cannot reconnect, or has too many unacknowledged
                requests.
        """
        self._prepare_entry()
        order = self.session.enter(
            symbol, side, qty, price, tif=tif, firm=firm, cl_ord_id=cl_ord_id, terms=terms
        )
        self._flush()
        return order

    def bracket(
        self, symbol: str, side: Side | str, qty: Quantity, price: Price | None, *,
        take_profit: Price | None = None, stop_loss: Price | None = None,
        stop_limit: Price | None = None, legs_live_s: int = 0, tif: str = "DAY", firm: str = "",
        cl_ord_id: str = "", terms: Terms = NO_TERMS,
    ) -> _Link:  # fmt: skip
        """Send an entry order with a take-profit, a stop-loss or both, without waiting.

        The legs are on the opposite side, and are dormant until the entry has ended. They are then
        released for the quantity that the entry has filled. A fill of one leg reduces the other.

        Args:
            symbol: The instrument, for example "ALDER".
            side: The side of the entry, as for `enter`.
            qty: The quantity of each order, as for `enter`.
            price: The limit price of the entry as for `enter`, or None for a market order.
            take_profit: The limit price of the take-profit leg.
            stop_loss: The stop price of the stop-loss leg.
            stop_limit: The limit price of the stop-loss leg. By default, it is a stop market order.
            legs_live_s: The number of seconds after acceptance at which the legs expire. By
                default, they last for ten years, so that the position stays protected overnight.
            tif: The time in force of the entry, as for `enter`.
            firm: The account of all orders. The default is the session's default account.
            cl_ord_id: Your own order ID for the entry, up to 14 ASCII characters.
            terms: Further attributes of the entry.

        Returns:
            The link, whose orders are PENDING. Call its `outcome()` to wait for acceptance.

        Raises:
            ValueError: An argument is invalid. Nothing was sent.
            ClientError: The client is closed, cannot reconnect, or has too many unacknowledged
                requests.
        """
        self._prepare_entry()
        scales = self.session.drafts.scales
        prices = {"take_profit": take_profit, "stop_loss": stop_loss, "stop_limit": stop_limit}
        take_profit, stop_loss, stop_limit = (
            None if value is None else scales.price(symbol, name, value)
            for name, value in prices.items()
        )
        entry = OrderRequest(
            symbol, side, qty, price, tif=tif, firm=firm, cl_ord_id=cl_ord_id, terms=terms
        )
        legs = bracket_legs(
            entry, take_profit=take_profit, stop_loss=stop_loss, stop_limit=stop_limit,
            lives_s=legs_live_s,
        )  # fmt: skip
        link = self.session.link(
            [entry, *legs.values()], has_entry=True, reduces=True, protects=True,
            names=[ENTRY_NAME, *legs],
        )  # fmt: skip
        self._flush()
        return cast("_Link", link)

    def link(
        self, entry: OrderRequest | None, legs: Sequence[OrderRequest], *, reduces: bool = True,
        protects: bool = True,
    ) -> _Link:  # fmt: skip
        """Send linked orders, which the venue accepts or rejects as a whole, without waiting.

        Args:
            entry: The order whose end releases the legs, or None for a one-cancels-other pair.
            legs: One or two orders. Without an entry, two are required.
            reduces: Whether a fill of one leg reduces the other leg. Otherwise it cancels it.
            protects: Whether the legs outlive an entry that ends partly filled, and a leg that the
                venue cancels. Otherwise they are canceled too.

        Returns:
            The link, whose orders are PENDING. Call its `outcome()` to wait for acceptance.

        Raises:
            ValueError: An argument is invalid. Nothing was sent.
            ClientError: The client is closed, cannot reconnect, or has too many unacknowledged
                requests.
        """
        self._prepare_entry()
        link = self.session.link(
            link_requests(entry, legs), has_entry=entry is not None, reduces=reduces,
            protects=protects,
        )  # fmt: skip
        self._flush()
        return cast("_Link", link)

    def replace(
        self, order: Order, qty: Quantity, price: Price | None, *, terms: Terms | None = None
    ) -> _Order:
        """Send a request to change an order's quantity and price, without waiting.

        The replacement keeps the order's other attributes, its expiry time and its `cl_ord_id`, but
        loses its time priority. It cannot have another order type, except that a market order for
        an auction becomes a limit order if you pass a price.

        Args:
            order: The order to change, or any earlier version of it.
            qty: The new total quantity as for `enter`, including what has already been filled.
            price: The limit price as for `enter`, or None for a market order for an auction or a
                stop market order.
            terms: New attributes. They must include all that the order has, except for its stop
                and its peg. To change or remove a single attribute, use `amend`.

        Returns:
            The replacement, which is a new order object. Its state becomes IGNORED if the venue
            rejects it, which leaves the original order unchanged, or if the original order is done.
            `why` contains the cause. If the client already knows that the original order is done,
            the replacement is IGNORED at once: nothing is sent, and no event follows.

        Raises:
            ValueError: An argument is invalid, asks for another order type, or would drop an
                attribute. Nothing was sent.
            ClientError: The client is closed, cannot reconnect, or has too many unacknowledged
                requests.
        """
        self._be_ready()
        replacement = self.session.replace(order, qty, price, terms=terms, now_ns=self._now_ns())
        self._flush()
        return replacement

    def amend(
        self, order: Order, *, qty: Quantity | None = None, price: Price | None = None,
        **changes: Unpack[Changes],
    ) -> _Order:  # fmt: skip
        """Send a request to change only the named attributes of an order, without waiting.

        The order keeps its other attributes, its expiry time and its `cl_ord_id`. It loses its time
        priority, which a reduction with `cancel` keeps. The venue takes the other values from the
        order at the moment of the change.

        Args:
            order: The order to change, or any earlier version of it.
            qty: The new total quantity, including what has already been filled.
            price: The new limit price, as for `enter`.
            changes: New values for `stop_price`, `trail`, `trail_percent`, `peg_offset`,
                `display_qty`, `is_hidden`, `is_post_only`, `lives_s` or `self_trade`, as in
                `Terms`.

        Returns:
            The replacement, as for `replace`.

        Raises:
            ValueError: An argument is invalid or unknown, or nothing is named. Nothing was sent.
            ClientError: The client is closed, cannot reconnect, or has too many unacknowledged
                requests.
        """
        self._be_ready()
        self._read_arrived()
        replacement = self.session.replace_partly(order, qty, price, changes, self._now_ns())
        self._flush()
        return replacement

    def cancel(self, order: Order, qty: Quantity = 0) -> None:
        """Send a request to cancel or reduce an order, without waiting for the acknowledgment.

        Nothing is sent if the order is already done. If the venue rejects the request, the client
        receives a `CancelRejected` event. The request follows `replace` and `amend` to the open
        order, whether they are accepted, rejected or still pending.

        Args:
            order: The order to cancel.
            qty: The new total quantity, including what has already been filled. The default, 0,
                cancels all of the open quantity.

        Raises:
            ValueError: The quantity is invalid. Nothing was sent.
            ClientError: The client is closed, cannot reconnect, or has too many unacknowledged
                requests.
        """
        self._be_ready()
        self.session.cancel(order, qty)
        self._flush()

    def cancel_all(self) -> list[_Order]:
        """Send a cancel request for every order in `open_orders()`, without waiting.

        The number of orders has no limit. Call `settle` to wait for the outcomes.

        Returns:
            The orders for which a cancel request was sent.

        Raises:
            ClientError: The client is closed or cannot reconnect.
        """
        self._be_ready()
        wanted = self.session.cancel_all()
        self._flush()
        return wanted

    def open_orders(self) -> list[_Order]:
        """List the orders that can still be filled, according to the events received so far.

        The OUCH orders of the user's earlier clients and of earlier trading days are included,
        whatever `from_seq` is.

        Returns:
            The orders in state PENDING or LIVE, oldest first.
        """
        return self.session.open_orders()

    @property
    def quantity_scales(self) -> dict[str, int]:
        """The number of decimals of each instrument's quantities, by symbol, for printing.

        The gateway sends the scales at login and after a change. A symbol that is missing has the
        scale 0. If a relay drops the gateway's Debug packets, you can add entries yourself. Your
        entries do not affect how arguments are read.
        """
        return self.session.drafts.quantity_scales

    @property
    def is_live(self) -> bool:
        """Whether the client is logged in. Otherwise, requests wait until it has reconnected."""
        return self.session.state is SessionState.LIVE

    def _not_connected(self, address: tuple[str, int], error: OSError) -> str:
        """Note that an attempt to connect has failed, and return the reason for `_lost`."""
        reason = f"cannot connect to {address[0]}:{address[1]}: {error}"
        if isinstance(error, ssl.SSLCertVerificationError):
            self._unverified.append(reason)
        return reason

    def _lost(self, reason: str, now_ns: int) -> int:
        """The connection is lost. Returns the pause before the next attempt, if any."""
        delay_ns = self._retrying.lost(now_ns)
        # A client that has been logged in may have open orders, so it waits for a renewal.
        if reason not in self._unverified or self._retrying.has_been_live:
            self._unverified.clear()
        if not self._reconnect:
            self._fail(ConnectionLost(reason), reason)
        elif len(self._unverified) == len(self._addresses):
            self._fail(none_verified(self._unverified), reason)
        elif self._retrying.is_thrown_out:
            self._fail(LoginShared(self.session.user), SHARED)
        return delay_ns

    def _fail(self, failure: ClientError | None, why: str = CLOSED) -> None:
        """Close the session for good, because of `failure` or on request."""
        self._failure = failure
        self.session.close(why)

    def _keep(self, events: list[AnyEvent]) -> None:
        """Queue events for the program. When it reads none, the oldest are dropped."""
        self._events.extend(events)
        while len(self._events) > CLIENT_EVENTS_MAX:
            self._events.popleft()
            self._lost_events += 1

    def _next_event(self) -> AnyEvent:
        """Take the oldest event. Raises: EventsOverrun, once, when events were dropped."""
        if self._lost_events:
            lost, self._lost_events = self._lost_events, 0
            raise EventsOverrun(lost)
        return self._events.popleft()
