"""An order as the client knows it, and the events of a session.

Called by `session.py`, which alone changes an Order; users read it. An Order shows what the venue
has reported so far: every state but PENDING and UNKNOWN is committed, and final or live.

Units: prices 10^-4, quantities whole shares, `timestamp_ns` nanoseconds since midnight.
"""

from dataclasses import dataclass, field
from enum import IntEnum, unique
from typing import Final

import msgspec

from oms.client.errors import OrderRejected, OrderStatusUnknown
from oms.client.prices import NO_UNITS, PriceUnits, read_in_units
from oms.client.reject_codes import reject_text
from oms.client.terms import NO_TERMS, Terms
from oms.messages.enums import Side
from oms.messages.reasons import CancelReason
from oms.wire import ouch_messages as m


@unique
class OrderState(IntEnum):
    """The state of an order. All but PENDING, LIVE and UNKNOWN are final."""

    PENDING = 1  # sent, or waiting to be sent; no answer yet
    LIVE = 2
    FILLED = 3
    CANCELED = 4  # or the rest of an IOC
    REPLACED = 5  # `replaced_by` continues it
    REJECTED = 6
    IGNORED = 7  # certain: it never took effect (its original was gone, or its number was used)
    UNKNOWN = 8  # closed, or away at the day's end, before the answer came


_CANCEL_TEXT: Final[dict[int, str]] = {
    CancelReason.CLOSED: "the trading day ended",
    CancelReason.CROSS: "the order was valid only for an auction that has ended",
    CancelReason.HALTED: "the order would have traded outside the price band",
    CancelReason.IOC_REMAINDER: "the order could not be filled immediately",
    CancelReason.COLLAR: "the market order reached its price collar",
    CancelReason.POST_ONLY: "the post-only order would have traded on entry",
    CancelReason.SELF_TRADE: "self-trade prevention canceled the order",
    CancelReason.SUPERVISORY: "the venue canceled the order",
    CancelReason.USER: "canceled on request",
    CancelReason.SYSTEM: "the replacement was rejected, or the session disconnected",
    CancelReason.TIMEOUT: "the order expired",
}


def cancel_text(code: int) -> str:
    return _CANCEL_TEXT.get(code) or f"reason {chr(code)}"


@dataclass(slots=True, eq=False, repr=False, weakref_slot=True)
class Order:
    """One order, by its UserRefNum (`urn`)."""

    urn: int
    state: OrderState = OrderState.PENDING
    symbol: str = ""
    side: Side = Side.BUY
    order_qty: int = 0  # the total, including what was executed
    price: PriceUnits = NO_UNITS  # PRICE_MARKET: a market order
    time_in_force: str = "DAY"
    firm: str = ""
    terms: Terms = NO_TERMS
    cl_ord_id: str = ""
    order_id: int = 0  # 0 until accepted
    public_id: int = 0  # its number in the market data; 0 until accepted
    cum_qty: int = 0
    kept_qty: int = 0  # of `cum_qty`, without trades that were taken back
    cum_value: int = 0  # sum of quantity times price of the executions
    leaves_qty: int = 0
    reject_reason: int = 0
    why: str = ""  # in words, why it ended without being filled
    original: "Order | None" = None
    replaced_by: "Order | None" = None
    answer: "AnyEvent | None" = None  # the event that ended PENDING
    fills: dict[int, int] = field(default_factory=dict)  # by match_id: until they are taken back
    # for the session's own use
    request_number: int = 0  # of the request that entered it, until it is answered
    cancel_numbers: list[int] = field(default_factory=list)  # of the cancels without an outcome
    replacements: "list[Order]" = field(default_factory=list)  # replaces of it without an answer
    is_leaving: bool = False  # the next confirmed cancel removes all that is open

    @property
    def is_open(self) -> bool:
        """Whether it may still execute, as far as the client knows."""
        return self.state in (OrderState.PENDING, OrderState.LIVE)

    @property
    def avg_price(self) -> float:
        """The average price of its executions, in 10^-4; 0 without any."""
        return self.cum_value / self.cum_qty if self.cum_qty else 0.0

    def result(self) -> "Accepted | Replaced | None":
        """The venue's answer to the order; None while there is none. Raises: OrderRejected,
        OrderStatusUnknown (no answer can come any more).
        """
        match self.answer:
            case Accepted() | Replaced():
                return self.answer
            case Rejected(reason=reason):
                raise OrderRejected(self.urn, reason, reject_text(reason))
            case Ignored():
                raise OrderRejected(self.urn, 0, self.why)
        if self.state is OrderState.UNKNOWN:
            raise OrderStatusUnknown(self.urn, self.why)
        return None

    def __repr__(self) -> str:
        return self.as_it_stood(
            self.state, self.price, self.order_qty, self.cum_qty, self.leaves_qty
        )

    def as_it_stood(
        self, state: OrderState, price: int, order_qty: int, cum_qty: int, leaves_qty: int
    ) -> str:
        """The order as text, with the state and the quantities of one of its events."""
        at = "market" if price == m.PRICE_MARKET else price
        what = f"{self.side.name} {order_qty} {self.symbol.strip()} @ {at}"
        if not self.symbol:  # refused, and entered by an earlier process: its terms are unknown
            what = "entered by an earlier client"
        if self.terms != NO_TERMS:
            what += f", {self.terms.shown()}"
        why = f": {self.why}" if self.why and state is self.state else ""
        done = f"cum={cum_qty}, leaves={leaves_qty}"
        return f"Order(urn={self.urn}, {what}, {state.name}, {done}{why})"


class Event(msgspec.Struct, frozen=True, kw_only=True):
    """The base of all events. `seq`: the message's number in the stream; 0: it has none."""

    seq: int
    timestamp_ns: int


class EventOfOrder(Event, frozen=True, kw_only=True):
    """An event of an order. `order` continues to change; `state`, `order_qty`, `cum_qty`,
    `leaves_qty` and `price` of the event keep their values from right after it.
    """

    order: Order | None
    stood: tuple[OrderState, PriceUnits, int, int, int] | None = None  # copied from the order

    def __post_init__(self) -> None:
        one = self.order
        if one is not None and self.stood is None:
            stood = (one.state, one.price, one.order_qty, one.cum_qty, one.leaves_qty)
            msgspec.structs.force_setattr(self, "stood", stood)

    @property
    def state(self) -> OrderState:
        """The order's state at the event; UNKNOWN without an order."""
        return OrderState.UNKNOWN if self.stood is None else self.stood[0]

    @property
    def price(self) -> PriceUnits:
        """The order's limit at the event."""
        return NO_UNITS if self.stood is None else self.stood[1]

    @property
    def order_qty(self) -> int:
        """The order's total quantity at the event."""
        return 0 if self.stood is None else self.stood[2]

    @property
    def cum_qty(self) -> int:
        """The executed quantity at the event."""
        return 0 if self.stood is None else self.stood[3]

    @property
    def leaves_qty(self) -> int:
        """The open quantity at the event."""
        return 0 if self.stood is None else self.stood[4]

    def __repr__(self) -> str:
        fields = []
        for name in self.__struct_fields__:
            value = repr(getattr(self, name))
            if name == "order" and self.order is not None and self.stood is not None:
                value = self.order.as_it_stood(*self.stood)
            if name != "stood":
                fields.append(f"{name}={value}")
        return f"{type(self).__name__}({', '.join(fields)})"


class EventOfKnownOrder(EventOfOrder, frozen=True, kw_only=True):
    """An event of an order in the client's table."""

    order: Order


class Accepted(EventOfKnownOrder, frozen=True, kw_only=True):
    """The order was accepted, and is committed."""


class Replaced(EventOfKnownOrder, frozen=True, kw_only=True):
    """`order` has replaced `original`."""

    original: Order


class Canceled(EventOfKnownOrder, frozen=True, kw_only=True):
    """`qty` of the order was canceled; `reason` is OUCH's character."""

    qty: int
    reason: str


class Executed(EventOfKnownOrder, frozen=True, kw_only=True):
    """The order was executed once."""

    last_qty: int
    last_price: int
    liquidity: str
    match_id: int


class TradeBroken(EventOfOrder, frozen=True, kw_only=True):
    """The venue took back an execution of the order `urn`: shares, money and fee. The order is not
    reopened. `kept_qty` of the order is reduced, even if the order is done; `cum_qty` is not.
    """

    urn: int
    order: Order | None  # None: the order is not open any more
    match_id: int  # as in `Executed`
    reason: str


class Restated(EventOfKnownOrder, frozen=True, kw_only=True):
    """The order now shows `display_qty` at `display_price`, last in the queue, as `public_id`.

    A displayed peg reports each new price; 0 and 0 mean that it is not in the book. A very large
    order shows 0 while smaller ones are handled.
    """

    public_id: int
    display_qty: int
    display_price: int  # 10^-4


class Elected(EventOfKnownOrder, frozen=True, kw_only=True):
    """The stop price was reached: the order enters the book, and trades up to its limit."""


class Rejected(EventOfKnownOrder, frozen=True, kw_only=True):
    """The order was refused; `reason` is OUCH's code."""

    reason: int


class Ignored(EventOfKnownOrder, frozen=True, kw_only=True):
    """The order certainly never took effect; `order.why` has the reason."""


class Unresolved(EventOfKnownOrder, frozen=True, kw_only=True):
    """The order is UNKNOWN for good: its trading day ended while the client was disconnected."""


class CancelRejected(EventOfKnownOrder, frozen=True, kw_only=True):
    """A cancel was refused; the order is unchanged."""


class QueryAnswered(Event, frozen=True, kw_only=True):
    """The venue's next expected UserRefNum. `number`: the query's; 0: not of this client."""

    number: int
    next_user_ref_num: int


class SystemEvent(Event, frozen=True, kw_only=True):
    """Start (`S`) or end (`E`) of the trading day."""

    code: str


class DayBegan(Event, frozen=True, kw_only=True):
    """The client has logged in to a new trading day; `seq` counts from 1 again."""

    session: str  # the trading date, as yyyymmdd


class OtherMessage(Event, frozen=True, kw_only=True):
    """A decoded message that does not change the client's orders."""

    message: m.Message


class LoggedIn(Event, frozen=True, kw_only=True):
    """The session is current; `resent` requests were sent again."""

    resent: int


class Disconnected(Event, frozen=True, kw_only=True):
    """The connection is lost; `unacknowledged` requests wait for the next one."""

    reason: str
    unacknowledged: int


read_in_units(Executed, "last_price")
read_in_units(Restated, "display_price")

AnyEvent = (
    Accepted | Replaced | Canceled | Executed | TradeBroken | Restated | Elected | Rejected
    | Ignored | Unresolved | CancelRejected | QueryAnswered | SystemEvent | DayBegan | OtherMessage
    | LoggedIn | Disconnected
)  # fmt: skip
