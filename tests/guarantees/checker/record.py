"""The checker's own record of a venue, and the questions that several checks ask about it.

`bookkeeping.py` and `administration.py` write the record. A check sees it as it was just before the
event that is checked. Each log entry has at most one command.
"""

from copy import copy
from typing import NamedTuple

from msgspec.structs import replace

from oms.bounds import EVENT_BYTES
from oms.messages import commands as c
from oms.messages.enums import (
    EventFlag,
    KillScope,
    OrdType,
    Policy,
    Restriction,
    Side,
    TimeInForce,
    Trigger,
)
from oms.messages.event_records import unpack_terms
from oms.messages.rule_versions import RULES_LESS_RISK
from tests.guarantees.checker.accounts import NO_LIMITS
from tests.guarantees.checker.market import INSTRUMENT_ID
from tests.guarantees.checker.orders import PEGS

CLOSE_ONLY = int(Restriction.CLOSE_ONLY)
HAS_TERMS = int(EventFlag.HAS_TERMS)
FORBIDDEN_BY = {
    Side.BUY: int(Restriction.NO_BUY),
    Side.SELL: int(Restriction.NO_SELL),
    Side.SELL_SHORT: int(Restriction.NO_SELL | Restriction.NO_SHORT),
}


class Violation(NamedTuple):
    kind: str  # The guarantee and the circumstances, without figures.
    detail: str


class Record:
    def __init__(self):
        self.market = None
        self.accounts = {}
        self.default_limits = dict(NO_LIMITS)
        self.restriction = 0
        self.kills = set()
        self.disabled_sessions = set()
        self.sessions_that_cancel = set()
        self.day_ended_ns = self.rules_set_ns = 0
        self.is_day_open = False
        self.rule_version = 0
        self.awaits_upgrade = False
        self.upgraded_to = 0  # The rule version that an operator has set. It limits the checks.
        self.orders = {}  # The open orders, by order ID.
        self.links = {}
        self.fills = {}  # The orders, by match ID and side.
        self.final_matches = set()  # The trades from before a dividend or delisting.
        self.keys = {}  # The type and the amount of each dividend and delisting.
        self.begin_entry(0, None, b"", [])

    def begin_entry(self, now_ns, command, data, events):
        self.now_ns = now_ns
        self.command = command
        self.request = command.request if isinstance(command, c.Named) else command
        self.target = self._target()  # The order that the request cancels or replaces.
        self.note_target()
        self.data = data
        self.events = events
        self.offset = 0  # Where the current event is in `data`.
        self.ended = []
        self.valuing = None  # The market and the highest hidden bid before the request.
        self.action = None  # What the dividend or delisting in progress has yet to do.
        self.incoming = self.busted_order = None
        self.auction_matches = set()
        self.canceled_by_owner = []
        self.canceled_by_operator = []

    def _target(self):
        request = self.request
        if not isinstance(request, c.CancelOrder | c.ReplaceOrder):
            return None
        own = [o for o in self.orders.values() if o.session_id == self.command.session_id]
        if request is not self.command:
            return next((o for o in own if o.name == self.command.meant.client_order_id), None)
        is_cancel = isinstance(request, c.CancelOrder)
        number = request.user_ref_num if is_cancel else request.orig_user_ref_num
        return next((o for o in own if o.number == number), None)

    def note_target(self):
        """Keep a replace's order as it is now. An auction can fill it earlier in the same entry."""
        if self.target and isinstance(self.request, c.ReplaceOrder):
            self.target_before = copy(self.target)
            self.request = self._completed(self.request, self.target)

    def _completed(self, request, order):
        """The replace with the order's values in the fields that it leaves unchanged."""
        is_duration = order.time_in_force == TimeInForce.GTT
        present = {
            Policy.SAME_QUANTITY: {"order_qty": order.filled - order.busted + order.leaves},
            Policy.SAME_PRICE: {"price": order.limit if order.ord_type in PEGS else order.price},
            Policy.SAME_LIFETIME: {
                "time_in_force": order.time_in_force,
                "expire_ns": order.expires_ns - (self.now_ns if is_duration else 0),
            },
            Policy.SAME_DISPLAY: {"display": order.request.display},
            Policy.SAME_POST_ONLY: {"post_only": order.request.post_only},
            Policy.SAME_SELF_TRADE: {"self_trade": order.request.self_trade},
        }
        for bit, values in present.items():
            if request.policy & bit:
                request = replace(request, **values)
        return request

    def is_repeated(self):
        """Whether the same dividend or delisting has been applied with the same key."""
        return self.keys.get(self.command.key) == (type(self.command), self.command.amount)

    def stop_price_in(self, event):
        """The stop price that the current event reports, or 0."""
        if not event.flags & HAS_TERMS:
            return 0
        return unpack_terms(self.data, self.offset - EVENT_BYTES).stop_price

    def orders_of(self, account_id):
        """The open orders of an account, or those of all accounts for 0."""
        return [order for order in self.orders.values() if account_id in (0, order.account_id)]

    def restriction_of(self, order):
        return self.restriction | self.accounts[order.account_id].restriction

    def is_close_only(self, order):
        is_restricted = bool(self.restriction_of(order) & CLOSE_ONLY)
        return is_restricted or self.accounts[order.account_id].is_tripped

    def is_killed(self, order):
        scopes = (
            (KillScope.VENUE, 0),
            (KillScope.SESSION, order.session_id),
            (KillScope.ACCOUNT, order.account_id),
            (KillScope.INSTRUMENT, INSTRUMENT_ID),
        )
        return order.session_id in self.disabled_sessions or not self.kills.isdisjoint(scopes)

    @property
    def spares_less_risk(self):
        return self.rule_version >= RULES_LESS_RISK

    def has_own_kill(self, order):
        """Whether its account's or session's kill switch lets a stop order only close."""
        scopes = (KillScope.SESSION, order.session_id), (KillScope.ACCOUNT, order.account_id)
        return self.spares_less_risk and not self.kills.isdisjoint(scopes)

    def passes_kill(self, order):
        """Whether a stop-loss is exempt from all kill switches that are on for it."""
        others = (KillScope.VENUE, 0), (KillScope.INSTRUMENT, INSTRUMENT_ID)
        is_own = order.session_id not in self.disabled_sessions and self.kills.isdisjoint(others)
        return is_own and self.has_own_kill(order)

    def only_lowers(self):
        """Whether the request is a replace that lowers its order's quantity at the same prices."""
        request = self.request
        if not (self.spares_less_risk and self.target and isinstance(request, c.ReplaceOrder)):
            return False
        order = self.target_before
        has_price = order.limit or order.is_triggered or order.ord_type == OrdType.MARKET_TO_LIMIT
        price = order.limit if order.ord_type in PEGS else order.price
        return (
            request.order_qty < order.filled - order.busted + order.leaves
            and request.price in ((price,) if has_price else (0, price))
            and (request.stop_price in (0, order.stop_price) or order.request.trail)
        )

    def open_on_side(self, order):
        """A link counts with its larger leg, less what its entry has yet to open."""
        quantities = {}
        for other in self.orders_of(order.account_id):
            if other.sign == order.sign:
                key = other.link if other.is_leg else other
                not_opened = other.entry.leaves if other.closes_entry else 0
                quantities[key] = max(quantities.get(key, 0), other.leaves - not_opened)
        return sum(quantities.values())

    def only_closes(self, order):
        """A second leg is accepted after the first leg's fills, and is then reduced by them."""
        return self.open_on_side(order) - order.owed <= self.closable(order)

    def closable(self, order):
        """The part of the position that the order's side reduces."""
        return max(-order.sign * self.accounts[order.account_id].position, 0)

    def covered(self, order):
        """The number of shares for which the order is a stop-loss."""
        if not order.is_stop or order.trigger == Trigger.IF_TOUCHED:
            return 0
        if not order.closes_entry:
            return 0 if order.is_dormant else min(order.leaves, self.closable(order))
        shares = max(order.link.unclosed - order.link.busted_of_entry, 0)
        if self.is_close_only(order) or self.has_own_kill(order):
            shares = min(shares, self.closable(order))
        return min(order.leaves, shares)
