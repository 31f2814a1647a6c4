"""Each compiled fast path treats every row of `TERMS` as its general path does.

The compiled code names the attributes by hand. These tests include a new row at once, so a fast
path that ignores the new attribute fails here.
"""

import struct
from itertools import product

import pytest
from msgspec.structs import replace

from oms.bounds import EVENT_BYTES
from oms.messages import commands as c
from oms.messages.enums import EventFlag, EventKind, NameRole, OrdStatus, OrdType, Side, TimeInForce
from oms.messages.event_records import PLACES, unpack_event
from oms.messages.order import apply_event, new_state
from oms.messages.packing import pack_batch
from oms.messages.reasons import CancelReason
from oms.messages.terms import TERMS, Unit
from oms.venue.plane.node import pack_entry
from oms.wire import order_events
from oms.wire.ouch_path import encode_run
from oms.wire.outbound import encode_packet
from tests.properties.client_flow import ClientFlow
from tests.properties.test_history_fast_path import compare
from tests.support.link_venue import NOW_NS
from tests.unit.gateways.fix.test_fix_plain import (
    ACCOUNT,
    SESSION,
    SHARED,
    NothingIsPlain,
    outbound,
)
from tests.unit.venue.node.test_compiled_packing import ORDER

pytestmark = pytest.mark.parametrize("term", TERMS, ids=lambda term: term.name)

AMOUNTS = {Unit.PRICE: 300, Unit.QUANTITY: 10, Unit.TIME: 3600 * 10**9}
KINDS = (
    EventKind.ORDER_ACCEPTED,
    EventKind.ORDER_REPLACED,
    EventKind.ORDER_EXECUTED,
    EventKind.ORDER_CANCELED,
)
OUT_SEQ = 2
EVENT_AT = 2 * EVENT_BYTES
STOP = {"ord_type": OrdType.STOP, "price": 0, "side": Side.SELL}
# The engine accepts these attributes only together with other fields.
REQUIRED_FIELDS = {
    "stop_price": STOP,
    "trigger": STOP | {"stop_price": 300},
    "trail": STOP | {"ord_type": OrdType.TRAILING_STOP},
    "min_qty": {"time_in_force": TimeInForce.IOC},
    "expire_ns": {"time_in_force": TimeInForce.GTT},
    "peg_offset": {"ord_type": OrdType.PEG_PRIMARY},
}


def values_of(term):
    if term.unit is Unit.CODE:
        return [code for code in term.letters if code]
    return [AMOUNTS[term.unit]]


def record_with(**fields):
    record = bytearray(EVENT_BYTES)
    for name, value in fields.items():
        offset, code = PLACES[name]
        struct.pack_into("<" + code, record, offset, value)
    return bytes(record)


def events_with(term):
    """Yield each kind of event behind its leading records, without and with a stop price."""
    name = record_with(
        kind=EventKind.ORDER_NAME, role=NameRole.OWN, ord_status=OrdStatus.NEW,
        session_id=SESSION, client_order_id=b"A-1", order_qty=100, limit_price=50_000,
        limit_type=OrdType.LIMIT, limit_time=TimeInForce.DAY,
    )  # fmt: skip
    for value, stop_price, kind in product(values_of(term), (0, 50_100), KINDS):
        terms = {"stop_price": stop_price, term.name: value}
        event = record_with(
            kind=kind, side=Side.BUY, reason=CancelReason.CLOSED,
            flags=EventFlag.HAS_NAME | EventFlag.HAS_TERMS,
            session_id=SESSION, event_seq=9, out_seq=OUT_SEQ, timestamp_ns=NOW_NS,
            account_id=ACCOUNT, instrument_id=1, user_ref_num=1, order_id=7, price=50_000, qty=100,
            ord_type=OrdType.LIMIT, time_in_force=TimeInForce.DAY, display=ord("Y"), lead_count=2,
        )  # fmt: skip
        yield name + record_with(kind=EventKind.ORDER_TERMS, **terms) + event


def test_a_node_packs_the_term(term):
    change = c.ReplaceOrder(1, 1, 1, 1, 0, 1, 2, TimeInForce.DAY, 100, 5, b"", ord("Y"), ord("N"))
    for value, request in product(values_of(term), (ORDER, change)):
        commands = [replace(request, **{term.name: value})]
        assert pack_entry(1, commands) == pack_batch(1, commands) != pack_batch(1, [request])


def test_ouch_reports_the_term(term):
    symbols = {1: b"OAK     "}
    for data in events_with(term):
        packets = []
        encode_run(data, 0, len(data), SESSION, OUT_SEQ, symbols, NOW_NS, packets)
        assert packets == [encode_packet(data, EVENT_AT, symbols, NOW_NS)]


def test_fix_reports_the_term(term):
    for data, begin_string in product(events_with(term), SHARED.dictionaries):
        fast, general = outbound(begin_string), outbound(begin_string)
        general._plain._current = general._plain._earlier = NothingIsPlain()
        expected = general.deliver(data, EVENT_AT, OUT_SEQ, NOW_NS)
        assert expected
        assert fast.deliver(data, EVENT_AT, OUT_SEQ, NOW_NS) == expected


def test_the_state_of_an_order_has_the_term(term):
    for data in events_with(term):
        event = unpack_event(data, EVENT_AT)
        found, expected = new_state(event), new_state(event)
        order_events.apply_event(found, event, data, EVENT_AT)
        apply_event(expected, event, data, EVENT_AT)
        assert found == expected


def test_the_reporting_database_stores_the_term(term, tmp_path):
    flow = ClientFlow("terms", styles=("plain",))
    flow.trade(40)  # Pegs and trailing stops need a book and a last price.
    fields = REQUIRED_FIELDS.get(term.name, {}) | {term.name: values_of(term)[0]}
    flow._enter(replace(flow._new_order("plain"), **fields))
    assert flow._last_order, f"the engine rejects {fields}: complete REQUIRED_FIELDS"
    flow._cancel(flow._sent[-1])
    compare(tmp_path, flow.entries, term.name, restart_share=0)
