"""A seeded log of the orders that real clients send, with their cancels, replaces and fills.

Used by the comparison of the projector's two paths. The flow follows its orders in an engine, so
its requests are valid unless `disturb` sends them. Orders have the names and echoed texts that the
OUCH, FIX and REST gateways give them.
"""

from dataclasses import dataclass
from random import Random

import pytest
from msgspec.structs import replace

from oms._core.engine import Engine
from oms.bounds import EVENT_BYTES
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages import kept_terms, words
from oms.messages.enums import (
    OUCH_POLICY,
    EventKind,
    OrdType,
    Phase,
    Policy,
    PostOnly,
    SelfTrade,
    TimeInForce,
    Trigger,
)
from oms.messages.order import Orders, OrderState
from oms.messages.records import RULES_KNOWN
from oms.messages.terms import asked_by
from tests.support.older_rules import begin_with_rules
from tests.unit.venue.history.days_by_hand import BUY, MEMBERS, SELL, DaysByHand, ns

STYLES = (
    "plain", "post-only", "sliding", "GTC", "GTD", "GTT", "stop", "stop-limit", "GTC stop",
    "iceberg", "minimum", "hidden", "self-trade",
)  # fmt: skip
PROTOCOLS = ("OUCH", "FIX", "FIX with Parties", "REST", "REST with a note")
PARTIES = (b"453=1\x01448=DESK\x01447=D\x01452=11\x01", b"453=1\x01448=%s\x01" % (b"T" * 70))
TICK = 100
LOT = 10
SIGNATURE = ("session_id", "conn_epoch", "client_seq", "not_after_ns")


@dataclass
class Sent:
    """The client's record of an order."""

    request: c.NewOrder
    protocol: str
    state: OrderState


class ClientFlow(DaysByHand):
    """`entries` is the log so far."""

    def __init__(self, seed, rule_version=RULES_KNOWN, styles=STYLES, protocols=PROTOCOLS):
        self._rng, self._styles, self._protocols = Random(seed), styles, protocols
        self._engine, self._orders, self._sent = Engine(), Orders({}), []
        self._last_order, self._last_prices = None, {}
        self._match_id, self._day = 0, 2
        with pytest.MonkeyPatch.context() as monkeypatch:
            begin_with_rules(monkeypatch, rule_version)
            super().__init__("2026-03-02T09:00:00", maker="0.1", taker="0.2")

    def say(self, command):
        super().say(command)
        while (log_index := self._engine.applied_index + 1) <= len(self.entries):
            self._engine.apply(log_index, self.entries[log_index - 1])
            data = self._engine.events()
            for offset in range(0, len(data), EVENT_BYTES):
                if data[offset] in words.ORDER_EVENTS:
                    self._follow(self._orders.apply(data, offset))

    def _follow(self, happened):
        if happened.event.kind == EventKind.ORDER_ACCEPTED:
            self._last_order = happened.order
        elif happened.event.kind == EventKind.ORDER_EXECUTED:
            self._match_id = happened.event.match_id
            self._last_prices[happened.event.instrument_id] = happened.event.price

    # ---- clients

    def trade(self, count):
        """Send this many valid requests."""
        rng = self._rng
        for _ in range(count):
            self._sent = [sent for sent in self._sent if not sent.state.is_over]
            sent, draw = rng.choice(self._sent) if self._sent else None, rng.random()
            if sent is None or draw < 0.55:
                self._enter(self._new_order(rng.choice(self._styles)))
            elif draw < 0.8 and not sent.state.is_triggered:
                self._replace(sent)
            else:
                self._cancel(sent)

    def rest(self, count):
        """Enter this many small orders that are too far from the market to trade."""
        for _ in range(count):
            order = self._new_order(self._rng.choice(("plain", "GTC")))
            away = 12 * TICK * (-1 if order.side == BUY else 1)
            self._enter(replace(order, order_qty=3 * LOT, price=order.price + away))

    def _new_order(self, style):
        rng = self._rng
        instrument = rng.choice(self._engine.directory().instruments)
        side, account_id = rng.choice((BUY, SELL)), rng.randint(1, len(MEMBERS))
        tick = TICK // 10**instrument.quantity_scale
        step = tick if side == BUY else -tick  # It leads toward the other side.
        middle = instrument.reference_price // tick * tick
        last_price = self._last_prices.get(instrument.instrument_id, middle) // tick * tick
        stop = {"stop_price": last_price + step * rng.randint(1, 3)}
        if rng.random() < 0.2:  # No quote has reached this price.
            stop = {"stop_price": middle + step * 50, "trigger": Trigger.BEST_PRICE}
        stop_limit = {**stop, "ord_type": OrdType.STOP_LIMIT, "price": stop["stop_price"]}
        lifetime_ns = rng.randint(3_600, 200_000) * 10**9
        fields = {
            "plain": {},
            "post-only": {"post_only": PostOnly.CANCEL},
            "sliding": {"post_only": PostOnly.SLIDE},
            "GTC": {"time_in_force": TimeInForce.GTC},
            "GTD": {"time_in_force": TimeInForce.GTD, "expire_ns": self._time_ns + lifetime_ns},
            "GTT": {"time_in_force": TimeInForce.GTT, "expire_ns": lifetime_ns // 10},
            "stop": {**stop, "ord_type": OrdType.STOP, "price": 0},
            "stop-limit": stop_limit,
            "GTC stop": {**stop_limit, "time_in_force": TimeInForce.GTC},
            "iceberg": {"display_qty": rng.choice((10, 20))},
            "minimum": {"min_qty": 10, "time_in_force": TimeInForce.IOC},
            "hidden": {"display": ord("N")},
            "self-trade": {"self_trade": rng.choice(tuple(SelfTrade))},
        }[style]
        plain = c.NewOrder(
            0, 0, 0, 0, 0, 0, account_id, instrument.instrument_id, side, OrdType.LIMIT,
            TimeInForce.DAY, rng.randint(3, 9) * LOT, middle + step * rng.randint(-8, 3), b"", b"",
            ord("Y"), ord("A"), ord("N"), ord("N"),
        )  # fmt: skip
        return replace(plain, **fields)

    def _enter(self, request):
        protocol, self._last_order = self._rng.choice(self._protocols), None
        self._send(request, request.account_id, protocol)
        if self._last_order is not None:
            self._sent.append(Sent(request, protocol, self._last_order))

    def _replace(self, sent, **changes):
        """Reduce an order in place, or change its quantity, its price and some of its terms."""
        rng, state, entered = self._rng, sent.state, sent.request
        terms, price = asked_by(state.terms), state.limit
        if state.time_in_force == TimeInForce.GTT:
            terms["expire_ns"] = entered.expire_ns
        order_qty = max(state.order_qty - LOT, state.traded + LOT, terms["display_qty"] + LOT)
        if rng.random() < 0.7:
            tick = TICK // 10 ** self._quantity_scale(state.instrument_id)
            order_qty += 2 * LOT
            move = tick * rng.randint(-1, 1)
            if terms["stop_price"]:  # It moves away from the market.
                move = abs(move) if state.side == BUY else -abs(move)
                terms["stop_price"] += move
            price += move if price else 0
            terms["self_trade"] = rng.choice((0, terms["self_trade"]))
        request = c.ReplaceOrder(
            0, 0, 0, 0, 0, 0, 0, state.time_in_force, order_qty, price, b"", entered.display,
            ord("N"), **terms,
        )  # fmt: skip
        self._send(replace(request, **changes), state.account_id, sent.protocol, state)

    def _quantity_scale(self, instrument_id):
        return self._engine.directory().instruments[instrument_id - 1].quantity_scale

    def _cancel(self, sent):
        request = c.CancelOrder(0, 0, 0, 0, 0, 0, 0)
        self._send(request, sent.state.account_id, sent.protocol, sent.state)

    def _send(self, request, account_id, protocol, state=None, echo=None):
        """Send a request as the protocol's gateway does. `state` is the order that it changes."""
        sign = self._sign(account_id + 1)
        self._ref += 1
        if protocol == "OUCH":
            fields = dict(zip(SIGNATURE, sign, strict=True), user_ref_num=self._ref)
            if isinstance(request, c.ReplaceOrder):
                fields["orig_user_ref_num"] = state.user_ref_num
            elif isinstance(request, c.CancelOrder):
                fields["user_ref_num"] = state.user_ref_num
            self.say(replace(request, policy=OUCH_POLICY, **fields))
            return
        name = f"order-{self._ref}"
        meant = None if state is None else c.Meant(state.client_order_id.encode())
        request = replace(request, policy=Policy.KEEPS_PRIORITY_ON_REDUCE)
        if echo is None:
            echo = self._echo(request, name, protocol)
        self.say(c.Named(*sign, request, name.encode(), meant=meant, echo=echo))

    def _echo(self, request, name, protocol):
        if protocol == "FIX with Parties":
            return self._rng.choice(PARTIES)
        is_fix_replace = protocol == "FIX" and isinstance(request, c.ReplaceOrder)
        if is_fix_replace or isinstance(request, c.CancelOrder):
            return b""
        note = self._rng.choice(("", "hedge", "rebalance")) if "note" in protocol else ""
        return kept_terms.text_of(request, name, log_ns=lambda: self._time_ns, note=note)

    # ---- the venue

    def upgrade(self):
        """Enable the next rule version."""
        self.say(ac.SetRules(*self._sign(1), self._engine.directory().rule_version + 1))

    def next_day(self):
        self.end_day()
        self._day += 1
        self.at(f"2026-03-{self._day:02}T09:00:00")
        self.say(ac.StartDay(*self._sign(1), 20260300 + self._day, ns(f"2026-03-{self._day:02}")))
        for instrument_id in (1, 2):
            self.say(ac.SetPhase(*self._sign(1), instrument_id, Phase.CONTINUOUS))

    def rescale(self):
        """Give MAR1 other decimals, so that the same numbers in terms mean other amounts."""
        for sent in self._sent:
            if sent.state.instrument_id == 2 and not sent.state.is_over:
                self._cancel(sent)
        scale = self._quantity_scale(2) + 1
        self.say(ac.SetPhase(*self._sign(1), 2, Phase.HALTED))
        self.say(ac.SetScales(*self._sign(1), 2, 4 - scale, scale))
        self.say(ac.SetPhase(*self._sign(1), 2, Phase.CONTINUOUS))
        if 2 in self._last_prices:
            self._last_prices[2] //= 10

    def split_shares(self):
        """Split ALDER two for one."""
        self.set_phase(Phase.HALTED)
        self.split(2, 1)
        self._last_prices.pop(1, None)
        self.set_phase(Phase.CONTINUOUS)

    def disturb(self):
        """Bust the last trade, and send requests that the fast path has to decline."""
        rng = self._rng
        self.bust(self._match_id)
        self._enter(replace(self._new_order(rng.choice(self._styles)), order_qty=0))
        for sent in [sent for sent in self._sent if sent.state.is_triggered]:
            self._replace(sent, stop_price=0, trigger=0)
        if self._sent:
            self._replace(rng.choice(self._sent), price=1)
        for term in ("stop_price", "trail", "trigger"):  # The text has a term that the order lacks.
            request = self._new_order("GTC")
            echo = kept_terms.text_of(replace(request, **{term: 1}), f"order-{self._ref + 1}")
            self._send(request, request.account_id, "FIX", echo=echo)
