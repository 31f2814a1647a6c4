"""The compiled code leaves an order in the same state as `oms/messages/order.py` does."""

import asyncio
from collections import Counter
from random import Random

import pytest
from msgspec.structs import replace

from oms.bounds import EVENT_BYTES
from oms.gateways.api import translate
from oms.gateways.api.orders import order_states
from oms.messages.enums import EventFlag, EventKind, Side, TimeInForce
from oms.messages.event_records import lead_of, place_of, unpack_event
from oms.messages.order import Orders, apply_event, happened, new_state
from oms.wire import order_events
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.traded_market import TradedMarket

ACCEPTED, EXECUTED = EventKind.ORDER_ACCEPTED, EventKind.ORDER_EXECUTED
ORDINARY_TERMS = [
    {"post_only": "CANCEL"},
    {"time_in_force": "GTC", "note": "grid-7"},
    {"display_qty": "5"},
    {"ord_type": "STOP_LIMIT", "stop_price": "101", "price": "102"},
    {"side": "SELL", "account": "A2", "order_qty": "22", "time_in_force": "GTC"},
]
TYPES = [
    *[{}] * 8,
    {"post_only": "SLIDE"},
    {"display_qty": "3"},
    {"is_hidden": True},
    {"min_qty": "2", "time_in_force": "IOC"},
    {"ord_type": "MARKET", "price": None, "time_in_force": "IOC"},
    {"ord_type": "MARKET_TO_LIMIT", "price": None},
    {"ord_type": "STOP", "price": None, "stop_price": "100"},
    {"ord_type": "STOP_LIMIT", "stop_price": "100", "trigger": "BEST_PRICE"},
    {"ord_type": "TRAILING_STOP", "price": None, "trail": "0.01"},
    {"ord_type": "PEG_PRIMARY", "price": None, "peg_offset": "-0.01"},
    {"side": "BUY", "take_profit": "100.02"},
]
TIMES = [{}, {"time_in_force": "GTC"}, {"time_in_force": "GTT", "expire_after_ms": 10**9}]
EXTRAS = [{}, {}, {"note": "n" * 24}, {"self_trade": "DECREMENT"}]


def random_order(draw, number):
    side, account = draw.choice((("BUY", "A1"), ("SELL", "A2")))
    price, qty = draw.choice(("99.99", "100", "100.01")), str(draw.randint(4, 12))
    name = f"n{number}".ljust(draw.choice((1, 36, 64)), "x")
    fields = order(name, side=side, account=account, price=price, order_qty=qty)
    return fields | draw.choice(TIMES) | draw.choice(EXTRAS) | draw.choice(TYPES)


def random_echo(draw, own):
    """Return the API's text, that of an older ID, one with other terms, or another protocol's."""
    words = own.split(b" ")
    older, other_terms = [*words[:1], b"7", *words[2:]], [*words[:2], b"1", b"7", *words[4:]]
    changed = [b" ".join(older), b" ".join(other_terms)] if own else []
    return draw.choice([own, own, own, b"1=desk" * draw.randint(1, 15), *changed])


def without_terms(data, offset):
    """Before rule version 7, no terms precede an execution."""
    changed = bytearray(data)
    changed[offset + place_of("flags")] &= ~int(EventFlag.HAS_TERMS)
    return bytes(changed)


@pytest.mark.parametrize("seed", ["1", seed_of_this_run()])
def test_random_orders_have_the_same_states(monkeypatch, seed):
    """Each event is applied to the order so far, and to an order whose entry was not seen."""
    draw, entry_echo, calls = Random(seed), translate.entry_echo, []

    def note_and_apply(state, event, data, offset):
        calls.append((replace(state), data, offset))
        return apply_event(state, event, data, offset)

    monkeypatch.setattr(order_states, "apply_event", note_and_apply)
    monkeypatch.setattr(translate, "entry_echo", lambda *call: random_echo(draw, entry_echo(*call)))

    async def scenario(api):
        await api.log_in()
        for first in range(0, 300, 10):
            orders = [random_order(draw, first + number) for number in range(10)]
            placed = await asyncio.gather(*(api.call("POST", "/v1/orders", one) for one in orders))
            for number in [one.body["order_id"] for one in placed if one.status == 201][:2]:
                method, body = draw.choice((("PATCH", {"price": "100"}), ("DELETE", None)))
                await api.call(method, f"/v1/orders/{number}", body)

    play(scenario)
    compiled_count = Counter()
    for so_far, recorded, offset in calls:
        compiled_count[recorded[offset]] += order_events.apply_ordinary(
            replace(so_far), recorded, offset
        )
        for data in (recorded, without_terms(recorded, offset)):
            event = unpack_event(data, offset)
            for state in (replace(so_far), new_state(event)):
                expected = replace(state)
                has_name = apply_event(expected, event, data, offset)
                assert order_events.apply_event(state, event, data, offset) is has_name
                assert repr(state) == repr(expected)  # This also tells True from 1.
    assert min(compiled_count[ACCEPTED], compiled_count[EXECUTED]) >= 50
    assert compiled_count[EventKind.ORDER_CANCELED] >= 10


def test_random_ouch_orders_have_the_same_states():
    print("seed", seed_of_this_run())
    draw, compiled_count = Random(seed_of_this_run()), Counter()
    states, model = order_states.OrderStates(0), Orders({})

    async def scenario(api):
        market = TradedMarket(api)
        for number in range(1, 400):
            side, price = draw.choice((Side.BUY, Side.SELL)), draw.choice(("99", "100", "101"))
            lifetime = draw.choice((TimeInForce.DAY, TimeInForce.GTC, TimeInForce.IOC))
            market.enter("OAK", (side, draw.randint(2, 9), price), time_in_force=lifetime)
            if draw.random() < 0.4:
                market.reduce(draw.randint(max(1, number - 3), number), draw.randint(0, 1))
        market.new_day()
        data = bytes(api.venue.events)
        for offset in range(0, len(data), EVENT_BYTES):
            event = unpack_event(data, offset)
            if event.topic_seq and event.kind < EventKind.TRADE:
                assert repr(states.apply(data, offset)) == repr(model.apply(data, offset))
                unseen = new_state(event)
                if order_events.apply_ordinary(unseen, data, offset):
                    compiled_count[event.kind] += 1
                    assert repr(unseen) == repr(happened(data, offset).order)

    play(scenario)
    assert dict(states.by_ref) == model.by_ref
    assert min(compiled_count[one] for one in (ACCEPTED, EXECUTED, EventKind.ORDER_CANCELED)) >= 20


def ordinary_events(monkeypatch):
    """Enter ORDINARY_TERMS, and return each event's data and offset."""
    events = []

    def note_and_apply(state, event, data, offset):
        events.append((data, offset))
        return apply_event(state, event, data, offset)

    monkeypatch.setattr(order_states, "apply_event", note_and_apply)

    async def scenario(api):
        await api.log_in()
        for number, terms in enumerate(ORDINARY_TERMS):
            await api.call("POST", "/v1/orders", order(f"n{number}", **terms))

    play(scenario)
    return events


def test_orders_with_ordinary_terms_take_the_compiled_path(monkeypatch):
    assert order_states.apply_event is order_events.apply_event
    kinds = Counter()
    for data, offset in ordinary_events(monkeypatch):
        state = new_state(unpack_event(data, offset))
        kinds[data[offset]] += order_events.apply_ordinary(state, data, offset)
    assert (kinds[ACCEPTED], kinds[EXECUTED]) == (len(ORDINARY_TERMS), 6)


def test_records_beyond_the_data_are_not_read(monkeypatch):
    data, offset = ordinary_events(monkeypatch)[0]
    state = new_state(unpack_event(data, offset))
    before, lead = replace(state), (lead_of(data, offset) - 1) * EVENT_BYTES
    cuts = (data[offset - lead :], lead), (data[: offset + EVENT_BYTES - 1], offset), (data, -1)
    for cut, at in cuts:
        assert not order_events.apply_ordinary(state, cut, at)
    assert state == before
