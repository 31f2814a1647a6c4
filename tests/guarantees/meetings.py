"""Counts which pairs of features have met on one order of a trader.

Only what the venue has confirmed counts. An order has the traits with which it was accepted, the
things that happened to it, and the conditions that applied to its account while it was open.
"""

from collections import Counter, defaultdict
from itertools import combinations, product
from math import inf

from oms.messages import admin_commands as ac
from oms.messages.enums import EventKind, OrdType, Phase, TimeInForce, Trigger
from oms.messages.reasons import CancelReason, RestatedReason
from tests.guarantees.checker.orders import PEGS, TRAILING
from tests.guarantees.checker.record import CLOSE_ONLY
from tests.guarantees.dice import MAKER

TIGHT_CASH_MAX = 30_000_000
TRAITS = {
    "entry": lambda order: order.link and not order.is_leg,
    "leg": lambda order: order.is_leg,
    "no reduces": lambda order: order.link and not order.link.shape.reduces,
    "no protects": lambda order: order.link and not order.link.shape.protects,
    "market": lambda order: order.ord_type in (OrdType.MARKET, OrdType.MARKET_TO_LIMIT),
    "stop": lambda order: order.is_stop,
    "trailing": lambda order: order.ord_type in TRAILING,
    "if touched": lambda order: order.trigger == Trigger.IF_TOUCHED,
    "best price": lambda order: order.trigger == Trigger.BEST_PRICE,
    "peg": lambda order: order.ord_type in PEGS,
    "iceberg": lambda order: order.request.display_qty,
    "hidden": lambda order: order.request.display == ord("N"),
    "post only": lambda order: order.request.post_only,
    "fill or kill": lambda order: order.time_in_force == TimeInForce.FOK,
    "for the open": lambda order: order.time_in_force == TimeInForce.AT_THE_OPEN,
    "for the close": lambda order: order.time_in_force == TimeInForce.AT_THE_CLOSE,
    "named": lambda order: order.name,
}
CONDITIONS = {
    "bands": lambda record, _: record.market.static_bps or record.market.dynamic_bps,
    "collar": lambda record, _: record.market.collar_bps,
    "halt": lambda record, _: record.market.phase == Phase.HALTED,
    "opening": lambda record, _: record.market.phase in (Phase.PRE_OPEN, Phase.OPENING_AUCTION),
    "closing": lambda record, _: record.market.phase == Phase.CLOSING_AUCTION,
    "volatility": lambda record, _: record.market.phase == Phase.VOLATILITY_AUCTION,
    "tripped": lambda _, account: account.is_tripped,
    "close only": lambda record, account: (record.restriction | account.restriction) & CLOSE_ONLY,
    "restricted side": lambda _, account: account.restriction & ~CLOSE_ONLY,
    "value limit": lambda _, account: account.limits["max_order_value"] < TIGHT_CASH_MAX,
    "exposure limit": lambda _, account: account.limits["max_exposure"] < inf,
    "officer": lambda _, account: account.officer_limits,
    "self-trade mode": lambda _, account: account.self_trade,
    "fees": lambda _, account: account.has_fees,
    "tight cash": lambda _, account: account.deposited < TIGHT_CASH_MAX,
}
INCIDENTS = (
    "unequal sizes", "fill", "trigger", "reduction", "replace", "split", "bust", "new day", "kill",
    "interrupted auction", "price jump", "cancel of breaches", "dividend", "delisting",
)  # fmt: skip
FEATURES = (*TRAITS, *CONDITIONS, *INCIDENTS)

_STOPS = ("stop", "trailing", "if touched", "best price", "trigger")
_LINKS = ("entry", "leg", "no reduces", "no protects", "unequal sizes")
_SINGLE_USE = ("fill or kill", "for the open", "for the close")
_WHILE_RESTING = (
    "halt", "opening", "closing", "volatility", "reduction", "replace", "split", "new day", "kill",
    "interrupted auction", "cancel of breaches", "iceberg", "post only", "dividend", "delisting",
)  # fmt: skip
IMPOSSIBLE = {
    "An order has one role in its link.": [("entry", "leg")],
    "An order has one type.": [("market", "peg"), *product(("market", "peg"), _STOPS)],
    "An order has one trigger.": [("if touched", "best price")],
    "An order has one time in force.": combinations(_SINGLE_USE, 2),
    "An if-touched order cannot trail.": [("if touched", "trailing")],
    "A pegged order cannot be linked.": product(("peg",), _LINKS),
    "A leg is a limit order or a stop order.": [("leg", "market")],
    "Legs, stops and pegs must be able to last.": product(("leg", "peg", *_STOPS), _SINGLE_USE),
    "Legs, stops and icebergs cannot be hidden.": product(("leg", "iceberg", *_STOPS), ("hidden",)),
    "These attributes require a limit order.": product(
        ("peg", "market", *_STOPS), ("iceberg", "post only")
    ),
    "An auction takes no post-only order.": product(("post only",), _SINGLE_USE[1:]),
    "An order for the close expires with its day.": [("for the close", "new day")],
    "A fill-or-kill order never rests.": product(("fill or kill",), _WHILE_RESTING),
}
POSSIBLE_PAIRS = set(combinations(sorted(FEATURES), 2)) - {
    tuple(sorted(pair)) for pairs in IMPOSSIBLE.values() for pair in pairs
}
AUCTIONS = (Phase.PRE_OPEN, Phase.OPENING_AUCTION, Phase.CLOSING_AUCTION, Phase.VOLATILITY_AUCTION)
CHANGES = (EventKind.ADMIN_APPLIED, EventKind.PHASE_CHANGED, EventKind.ACCOUNT_TRIPPED)
JUMP = 0.04


class Meetings:
    def __init__(self):
        self.pairs = Counter()
        self._features = defaultdict(set)
        self._phase = self._last = 0

    def end_sequence(self):
        for order, features in self._features.items():
            if order.account_id != MAKER:
                self.pairs.update(combinations(sorted(features), 2))
        self._features.clear()
        self._phase = self._last = 0

    def observe(self, record, order, event):
        if order is not None:
            if order.account_id != MAKER:
                self._features[order].update(_of_order(record, order, event))
            if event.kind == EventKind.ORDER_REPLACED:
                self._drop_lost_traits(order)
        elif event.kind in CHANGES:
            self._note_conditions(record)
        elif event.kind == EventKind.CORPORATE_ACTION:
            action = "delisting" if record.market.is_delisted else "dividend"
            self._add(action, record.orders.values())
        elif event.kind == EventKind.TRADE_BUSTED:
            self._add("bust", [record.busted_order, *record.orders_of(event.account_id)])
        elif event.kind == EventKind.TRADE:
            if self._last and abs(event.price - self._last) > JUMP * self._last:
                self._add("price jump", [record.incoming, *record.orders.values()])
            self._last = event.price

    def _drop_lost_traits(self, order):
        """A trait that a replace has removed meets nothing that happens later."""
        features = self._features[order]
        lost = {name for name, applies in TRAITS.items() if not applies(order)}
        self.pairs.update(filter(lost.intersection, combinations(sorted(features), 2)))
        features -= lost

    def _note_conditions(self, record):
        orders = record.orders.values()
        for account_id, account in record.accounts.items():
            if account_id != MAKER and (own := record.orders_of(account_id)):
                for condition in _conditions(record, account):
                    self._add(condition, own)
        if self._phase in AUCTIONS and record.market.phase in (Phase.HALTED, Phase.CANCEL_ONLY):
            self._add("interrupted auction", orders)
        self._phase = record.market.phase
        match record.command:
            case ac.StartDay():
                self._add("new day", orders)
            case ac.SetKill():
                self._add("kill", filter(record.is_killed, orders))
            case (
                ac.SetRisk(scope_id=whose, options=1)
                | ac.SetRestriction(account_id=whose, options=1)
            ):
                self._add("cancel of breaches", record.orders_of(whose))

    def _add(self, feature, orders):
        for order in orders:
            self._features[order].add(feature)


def _conditions(record, account):
    return [name for name, applies in CONDITIONS.items() if applies(record, account)]


def _of_order(record, order, event):
    match event.kind, event.reason:
        case EventKind.ORDER_ACCEPTED, _:
            yield from (name for name, applies in TRAITS.items() if applies(order))
            yield from _conditions(record, record.accounts[order.account_id])
            if order.link and len({member.order_qty for member in record.command.orders}) > 1:
                yield "unequal sizes"
        case EventKind.ORDER_EXECUTED, _:
            yield "fill"
        case EventKind.ORDER_REPLACED, _:
            yield "replace"
        case EventKind.ORDER_CANCELED, CancelReason.USER:
            if order is record.target and record.request.order_qty:
                yield "reduction"
        case EventKind.ORDER_RESTATED, RestatedReason.ELECTED:
            yield "trigger"
        case EventKind.ORDER_RESTATED, RestatedReason.SPLIT:
            yield "split"
