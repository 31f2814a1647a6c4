"""Whatever the gateway can say is in another engine's dictionary, in every version.

An engine refuses a whole report for one field, and its program never hears of the fill. The events
are made of the venue's own lists, so that new entries are tested, too. Messages that are sent in
the other tests are checked by the same dictionaries (`fix_line.py`).
"""

import itertools
import struct
from collections.abc import Iterator

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.gateways.fix import business_rejects, head
from oms.gateways.fix.dictionary import TEXTS, load
from oms.gateways.fix.executions import EXEC_TYPES
from oms.gateways.fix.reports import Reporter
from oms.gateways.fix.versions import UNSUPPORTED_APPL_VERSION, VERSIONS
from oms.messages.enums import (
    CommandKind,
    EventFlag,
    EventKind,
    Liquidity,
    NameRole,
    OrdStatus,
    OrdType,
    Side,
    StatusFlag,
    TimeInForce,
    Trigger,
)
from oms.messages.event_records import PLACES, place_of
from oms.messages.reasons import CancelReason, NameReject, RejectReason, RestatedReason
from oms.messages.terms import TERMS
from oms.venue.link.directory import DirectoryIndex
from oms.wire.fix import encode, parse
from tests.support.foreign_dictionary import foreign_dictionary
from tests.support.link_venue import NOW_NS
from tests.unit.gateways.fix.test_fix_plain import NAMES, SESSION

K = EventKind
# By message: the reasons that it may have.
SESSION_LEVEL = dict.fromkeys(b"0125", (0,)) | {
    ord("3"): (*TEXTS, head.COMP_ID, head.SENDING_TIME, UNSUPPORTED_APPL_VERSION),
    ord("j"): (business_rejects.NOT_SUPPORTED, business_rejects.NOT_AUTHORIZED),
}


def record(kind: int, **said: object) -> bytes:
    """An event, or what leads one."""
    made = bytearray(EVENT_BYTES)
    for name, value in ({"kind": int(kind), "timestamp_ns": NOW_NS} | said).items():
        place, code = PLACES[name]
        struct.pack_into(f"<{code}", made, place, value)
    return bytes(made)


def named(kind: int, *more: bytes, status: int = OrdStatus.NEW, **said: object) -> bytes:
    """An event of an order that has a ClOrdID and had another one before."""
    terms = {"limit_type": OrdType.LIMIT, "limit_time": TimeInForce.DAY, "limit_price": 990_000}
    terms |= {name: said.pop(name) for name in tuple(terms) if name in said}
    lead = b"".join(
        record(
            K.ORDER_NAME, role=role, client_order_id=name, ord_status=status, traded=3,
            order_qty=10, value=2_970_000, **terms,
        )
        for role, name in ((NameRole.OWN, b"a-2"), (NameRole.MEANT, b"a-1"))
    ) + b"".join(more)  # fmt: skip
    usual = {
        "session_id": SESSION, "account_id": 1, "instrument_id": 1, "order_id": 7, "qty": 3,
        "leaves_qty": 7, "side": Side.BUY, "price": 990_000, "lead_count": len(lead) // EVENT_BYTES,
        "ord_type": OrdType.LIMIT, "time_in_force": TimeInForce.DAY,
    }  # fmt: skip
    said["flags"] = int(said.get("flags", 0)) | EventFlag.HAS_NAME  # type: ignore[call-overload]
    return lead + record(kind, **usual | said)


def orders() -> Iterator[bytes]:
    """Every kind of event with every type, time, side and status; each term alone and all."""
    for ord_type, time_in_force in itertools.product(OrdType, TimeInForce):
        terms = {"limit_type": ord_type, "limit_time": time_in_force}
        yield named(K.ORDER_ACCEPTED, **terms)
    asked = [{term.name: 1} for term in TERMS]
    asked.append({term.name: 1 for term in TERMS})
    asked += [{"stop_price": 1, "trigger": trigger} for trigger in Trigger]
    for terms, ord_type in itertools.product(asked, OrdType):
        yield named(
            K.ORDER_EXECUTED, record(K.ORDER_TERMS, **terms), limit_type=ord_type,
            reason=Liquidity.ADDED, flags=EventFlag.HAS_TERMS,
        )  # fmt: skip
    for kind, status, side in itertools.product(EventKind, OrdStatus, (0, *Side, ord("A"))):
        if kind in EXEC_TYPES or kind in {K.ORDER_EXECUTED, K.ORDER_STATUS, K.TRADE_BUSTED}:
            yield named(kind, status=status, side=side)


def reasons() -> Iterator[bytes]:
    """Every reason that an event may have."""
    for reason in (*RejectReason, *NameReject):
        yield named(K.ORDER_REJECTED, status=OrdStatus.REJECTED, reason=reason)
        for status, flags in itertools.product(OrdStatus, (0, StatusFlag.REPEATED)):
            kind = CommandKind.REPLACE_ORDER if flags else CommandKind.CANCEL_ORDER
            yield named(K.CANCEL_REJECTED, status=status, reason=reason, refused_kind=kind)
            is_refused = status == OrdStatus.REJECTED
            yield named(K.ORDER_STATUS, status=status, flags=flags, reason=reason * is_refused)
    for reason, leaves, why in itertools.product(CancelReason, (0, 4), (0, RejectReason.ENTRY_OFF)):
        yield named(K.ORDER_CANCELED, reason=reason, leaves_qty=leaves, reject_reason=why)
    yield named(K.ORDER_CANCELED, reason=CancelReason.SYSTEM, flags=EventFlag.DISCONNECTED)
    for liquidity in Liquidity:
        yield named(K.ORDER_EXECUTED, reason=liquidity)
    for restated in RestatedReason:
        yield named(K.ORDER_RESTATED, reason=restated)
        yield named(K.ORDER_RESTATED, reason=restated, status=OrdStatus.PARTIALLY_FILLED)


def others() -> Iterator[bytes]:
    """Answers about many orders, what has no name, copies, and what belongs to the session."""
    yield named(K.MASS_CANCEL_ACCEPTED)
    yield named(K.ORDER_REJECTED, ord_type=0, reason=RejectReason.NOT_OFFERED)
    for order_id, qty in ((7, 3), (0, 0), (0, 2)):
        question = record(K.ORDER_NAME, role=NameRole.OWN, client_order_id=b"\x01question")
        event = named(K.ORDER_STATUS, order_id=order_id, qty=qty)
        yield question + event[EVENT_BYTES:]
    for kind, session_id in itertools.product(EventKind, (SESSION, SESSION - 1)):
        event = named(kind, session_id=session_id, reason=0 if kind == K.ORDER_STATUS else ord("U"))
        if kind in {K.ORDER_REJECTED, K.CANCEL_REJECTED}:
            event = named(kind, session_id=session_id, reason=RejectReason.HALTED)
        if kind != K.SESSION_MESSAGE:
            yield event
            unnamed = bytearray(event[-EVENT_BYTES:])
            unnamed[place_of("flags")] = unnamed[place_of("lead_count")] = 0
            yield bytes(unnamed)  # by OUCH
    for msg_type, reasons_of in SESSION_LEVEL.items():
        for reason in reasons_of:
            yield record(
                K.SESSION_MESSAGE, msg_type=msg_type, reason=reason, session_id=SESSION,
                text=b"" if msg_type == ord("2") else b"why", ref_msg_seq=3, ref_msg_type=b"D",
                ref_tag=38 if msg_type == ord("3") else 0,
            )  # fmt: skip


@pytest.mark.parametrize("version", ["FIX.4.2", "FIX.4.4", "FIXT.1.1"])
@pytest.mark.parametrize("events", [orders, reasons, others])
def test_every_message_is_one_of_its_version(version: str, events: object) -> None:
    foreign = foreign_dictionary(version.encode())
    if foreign is None:
        pytest.skip(
            "no dictionary of QuickFIX/J in build/quickfixj (scripts/test), nor quickfixgo's"
        )
    spoken = VERSIONS[version.encode()]
    own = load(spoken.name.lower(), {})
    names = DirectoryIndex(
        msgspec.structs.replace(
            NAMES.views, rules_9_since_ns=1, rules_10_since_ns=1, rules_14_since_ns=1
        )
    )
    security_ids = {b"OAK": (b"US0000000001", b"4")}
    reporter = Reporter(
        names, session_id=SESSION, version=spoken, time_digits=3, security_ids=security_ids
    )
    told = set()
    for data in events():  # type: ignore[operator]
        message = reporter.report(data, len(data) - EVENT_BYTES)
        if message is None:
            continue
        time = reporter.time(NOW_NS)
        header = [(b"35", message[0]), (b"34", b"2"), (b"49", b"Q"), (b"52", time), (b"56", b"u")]
        fields = parse(encode(version.encode(), [*header, *message[1]]))
        assert fields is not None
        assert foreign.faults(fields) == [], fields
        assert own.check(message[0], fields) is None, fields
        told.add(message[0])
    assert told


def test_the_dictionary_finds_what_an_engine_refuses() -> None:
    foreign = foreign_dictionary(b"FIX.4.2")
    if foreign is None:
        pytest.skip("no dictionary of another engine")
    header = [(b"35", b"1"), (b"34", b"2"), (b"49", b"Q"), (b"52", b"20260921"), (b"56", b"u")]
    message = parse(encode(b"FIX.4.2", [*header, (b"59", b"7"), (b"851", b"1")]))
    assert message is not None
    assert foreign.faults(message) == [
        "112 is missing", "52=20260921 is not written so", "59=7 is none of that message",
        "851=1 is none of that message",
    ]  # fmt: skip
