"""Orders and links, as their owner can follow them from requests and events.

The record updates these objects, and the checks only read them.
"""

from dataclasses import dataclass, field

from oms.messages.commands import NewOrder, ReplaceOrder
from oms.messages.enums import OrdType, Side, Trigger
from oms.messages.links import Membership

TRAILING = frozenset((OrdType.TRAILING_STOP, OrdType.TRAILING_STOP_LIMIT))
STOPS = TRAILING | {OrdType.STOP, OrdType.STOP_LIMIT}
PEGS = frozenset((OrdType.PEG_PRIMARY, OrdType.PEG_MARKET, OrdType.PEG_MIDPOINT))
FIXED_LIMITS = PEGS | {OrdType.LIMIT, OrdType.STOP_LIMIT}


def sign_of(side):
    return 1 if side == Side.BUY else -1


@dataclass(eq=False, slots=True)
class Order:
    account_id: int
    session_id: int
    side: int
    sign: int  # A purchase has 1, and a sale has -1.
    trigger: int
    link: Link | None = None
    is_leg: bool = False

    # The acceptance and each replace set these fields.
    request: NewOrder | ReplaceOrder | None = None
    order_id: int = 0
    number: int = 0
    name: bytes = b""
    ord_type: int = 0
    time_in_force: int = 0
    accepted_ns: int = 0
    expires_ns: int = 0
    limit: int = 0  # The owner's limit price, or 0 if there is none.
    loosest: dict = field(default_factory=dict)  # The highest value of each risk limit since.
    value: int = 0  # The value of the fills since.

    price: int = 0  # The price that the venue has given the order.
    valued: tuple = (0, 0)  # The lowest and the highest price that a sale can have kept.
    protection_price: int = 0  # The worst price of a market order in an auction.
    stop_price: int = 0
    prices_seen: list = field(default_factory=list)  # The prices that a waiting stop has followed.
    reached_by: list = field(default_factory=list)  # The trades that have reached the stop price.
    last_at_release: int = 0  # The last price when a dormant leg was released.
    leaves: int = 0
    filled: int = 0  # This includes busted fills.
    busted: int = 0  # These fills do not count toward the quantity of a replace.
    owed: int = 0  # The fills of the other leg by which this leg has not been reduced yet.
    position_limit: float = 0  # The loosest one since its quantity was accepted.
    sized_ns: int = 0  # When its quantity was accepted.
    is_dormant: bool = False
    is_queued: bool = False  # It was triggered together with a stop order that entered first.
    is_triggered: bool = False
    is_protection: bool = False  # At its trigger, it was a stop-loss for its whole quantity.
    is_decremented: bool = False  # Self-trade prevention has reduced it.
    is_split: bool = False
    has_met_dividend: bool = False
    is_cut_short: bool = False  # It has ended with an unfilled quantity.
    is_reduced_away: bool = False  # A reduction or a replace has left nothing open.
    precedes_restriction: bool = False

    def __str__(self):
        return f"#{self.number} of account {self.account_id}"

    @property
    def is_stop(self):
        return self.ord_type in STOPS

    @property
    def is_reached(self):
        return bool(self.reached_by)

    @property
    def is_waiting(self):
        return self.ord_type in STOPS and not (self.is_triggered or self.is_dormant)

    @property
    def is_ordinary(self):
        return not (self.is_leg or self.is_stop or self.ord_type in PEGS)

    @property
    def entry(self):
        """The entry of a leg, if it has one."""
        return self.link.entry if self.is_leg else None

    @property
    def closes_entry(self):
        return self.entry is not None and self.entry.sign != self.sign

    @property
    def other_leg(self):
        legs = self.link.legs if self.is_leg else ()
        return next((leg for leg in legs if leg is not self), None)


@dataclass(eq=False, slots=True)
class Link:
    shape: Membership
    expected_price: int
    entry: Order | None = None
    legs: list[Order] = field(default_factory=list)
    entry_price: int = 0  # The price of the entry's last fill.
    unclosed: int = 0  # The entry's fills minus the legs' fills, including busted ones.
    restorable: int = 0  # The largest position, with open orders, that its entry has reduced.
    busted_of_entry: int = 0
    busted_of_legs: int = 0
    has_unrecorded_fills: bool = False  # Its entry has ended or was busted under rule version 9.


def reaches(price, order):
    """Whether a market price triggers a stop order, or the request for one."""
    direction = sign_of(order.side) * (-1 if order.trigger == Trigger.IF_TOUCHED else 1)
    return direction * (price - order.stop_price) >= 0
