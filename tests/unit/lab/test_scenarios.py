"""The rule book (tests/scenarios) through the lab's door: its people are clients of OUCH.

A file is played whole, or not at all: what one of its steps asks for that no client can send, or
that a market does by itself, is the reason.
"""

import re

from msgspec.structs import replace

from oms.client import Client, OrderState, PriceUnits, QuantityUnits, Terms
from oms.client.replace_checks import is_waiting_stop
from oms.config import VenueConfig
from oms.lab.market import ADDRESS, Market
from oms.lab.venue import Venue
from oms.lab.wire import Latency
from oms.messages import commands as c
from oms.messages.enums import (
    UNCHANGED_FIELDS,
    OrdType,
    Policy,
    PostOnly,
    SelfTrade,
    Side,
    TimeInForce,
    Trigger,
)
from oms.messages.trails import percent_of
from tests.scenarios import render, world
from tests.scenarios.play import SCENARIOS, Player

PLAYED_MIN = 130  # of some 300
KEEPING = Policy.INVALID_REPLACE_CANCELS | UNCHANGED_FIELDS  # The client's replace differs in them.
CLIENTS = range(2, 5)  # sessions of alice, bob and carol
TIMES = {TimeInForce.DAY: "DAY", TimeInForce.IOC: "IOC", TimeInForce.FOK: "FOK"}
AT_MARKET = (OrdType.MARKET, OrdType.STOP, OrdType.TRAILING_STOP)
PEGS = {
    OrdType.PEG_PRIMARY: "primary", OrdType.PEG_MARKET: "market", OrdType.PEG_MIDPOINT: "midpoint",
}  # fmt: skip
SELF = {
    SelfTrade.CANCEL_NEWEST: "newest", SelfTrade.CANCEL_OLDEST: "oldest",
    SelfTrade.DECREMENT: "decrement",
}  # fmt: skip


class CannotSayError(Exception):
    """The reason why a scenario is not played."""


class Door(Market):
    """A market on a venue that is there."""

    def __init__(self, venue):
        self.config = VenueConfig(instruments=[], participants=[], accounts=[], users=[])
        self._latency = Latency()
        self._use_venue(venue)


class AtTheDoor(Player):
    """Sends the commands of a scenario's clients through `oms.client`."""

    def __init__(self):
        self.venue = Venue(world.START_NS - 2)
        super().__init__(self.venue.engine)
        self.clients, self.orders, self.sent = {}, {}, []

    def _open(self):
        if self._is_open:
            return
        self._is_open = True
        self.venue.play(enumerate(world.opening_entries(self._setup), 1))
        door, submit = Door(self.venue), self.venue.submit

        def note(commands):
            self.sent += commands
            submit(commands)

        for session_id in CLIENTS:
            name = world.PEOPLE[session_id - 1].upper()
            if self._setup.sessions[name.lower()].protocol:
                raise CannotSayError("another protocol")
            self.clients[session_id] = Client.connect(ADDRESS, name, "", outside=door)
        self.venue.submit = note

    def _start_entry(self, said):
        if said.split()[0] in {"at", "bytes", "tick", "raw", "gateway"}:
            raise CannotSayError(said.split()[0])
        super()._start_entry(said)

    def _flush(self):
        if len(self._pending) > 1:
            raise CannotSayError("several in one entry")
        for command in self._pending:
            before = self.venue.events.event_seq
            self.venue.now_ns = max(self.venue.now_ns, self._now_ns)
            if command.session_id in self.clients:
                self._say(command)
            else:
                self.venue.administer(command)
            for client in self.clients.values():
                client.poll(timeout=0)
            events = self.venue.events.read(before + 1, self.venue.events.event_seq - before)
            self._events += [
                line for line in render.events(events)
                if not self._hidden.intersection(line.split()[:2])
            ]  # fmt: skip
        self._pending = []

    def _say(self, command):
        client, session_id = self.clients[command.session_id], command.session_id
        self.sent.clear()
        match command:
            case c.NewOrder() | c.ReplaceOrder():
                number = command.user_ref_num
                if number < client.session._next_urn:
                    raise CannotSayError("a number that is not above the last")
                client.session._next_urn = number
                order = self._enter(client, command)
                self.orders[session_id, number] = order
            case c.CancelOrder():
                client.cancel(
                    self._known(session_id, command.user_ref_num), QuantityUnits(command.order_qty)
                )
            case _:
                raise CannotSayError(type(command).__name__)
        if [as_said(one) for one in self.sent] != [as_said(command)]:
            raise CannotSayError("other terms")

    def _replace(self, client, original, qty, price, terms):
        """The client asks the venue to keep an order, which OUCH's plain replace does not."""
        if not original.is_open:
            raise CannotSayError("a replace of an outdated version")
        try:
            replacement = client.replace(original, qty, price, terms=terms)
        except ValueError as error:
            if "name both price and stop_price" in str(error):
                raise CannotSayError("a trailing limit without its stop price") from error
            if not re.search("to change its type|the terms lack|cannot set min_qty", str(error)):
                raise
            raise CannotSayError("a replace with another type or fewer attributes") from error
        client.poll(timeout=0)
        if replacement.state is OrderState.IGNORED and not is_waiting_stop(original):
            raise CannotSayError("a rejected replace that cancels its order")
        return replacement

    def _known(self, session_id, number):
        if (session_id, number) not in self.orders:
            raise CannotSayError("an order that never was")
        return self.orders[session_id, number]

    def _enter(self, client, command):
        is_new = isinstance(command, c.NewOrder)
        ord_type = command.ord_type if is_new else OrdType.LIMIT
        percent = percent_of(command.trail)
        terms = Terms(
            min_qty=QuantityUnits(command.min_qty * (command.time_in_force != TimeInForce.FOK)),
            display_qty=QuantityUnits(command.display_qty), is_hidden=command.display == ord("N"),
            is_post_only=command.post_only == PostOnly.CANCEL,
            stop_price=PriceUnits(command.stop_price),
            is_if_touched=command.trigger == Trigger.IF_TOUCHED,
            is_stop_on_best=command.trigger == Trigger.BEST_PRICE,
            trail=PriceUnits(0 if percent else command.trail), trail_percent=percent,
            peg=PEGS.get(ord_type, ""), peg_offset=PriceUnits(command.peg_offset),
            self_trade=SELF.get(command.self_trade, ""),
        )  # fmt: skip
        price = None if ord_type in AT_MARKET else PriceUnits(command.price)
        if not is_new:
            original = self._known(command.session_id, command.orig_user_ref_num)
            return self._replace(client, original, QuantityUnits(command.order_qty), price, terms)
        if not 0 < command.instrument_id <= len(world.SYMBOLS):
            raise CannotSayError("an unknown instrument")
        if command.side not in set(Side):
            raise CannotSayError("no side")
        symbol, side = world.SYMBOLS[command.instrument_id - 1], Side(command.side)
        tif = TIMES.get(command.time_in_force)
        if tif is None:
            raise CannotSayError("another time in force")
        return client.enter(
            symbol, side, QuantityUnits(command.order_qty), price, tif=tif, terms=terms
        )


def as_said(command):
    """A command's fields, without those that the gateway adds or that are only echoed."""
    free = {"conn_epoch", "client_seq", "not_after_ns", "cl_ord_id", "firm", "capacity"}
    if getattr(command, "ord_type", OrdType.LIMIT) in AT_MARKET:
        free.add("price")
    if isinstance(command, c.ReplaceOrder):
        command = replace(command, policy=command.policy & ~KEEPING)
    fields = command.__struct_fields__
    return [getattr(command, name) for name in fields if name not in free]


def test_the_rule_book_holds_at_the_door():
    """The events are those in the scenario's file."""
    played, skipped = 0, {}
    for path in SCENARIOS:
        said = path.read_text()
        if "ignored seq" in said:
            skipped.setdefault("a number that the gateway gives", []).append(path.stem)
            continue
        try:
            happened = AtTheDoor().play(said)
        except CannotSayError as error:
            skipped.setdefault(str(error), []).append(path.stem)
            continue
        played += 1
        assert happened == said, path
    assert played >= PLAYED_MIN, skipped
