"""The compiled writer's drop copies equal Python's, live and resent, for random logs."""

import random
from collections import Counter
from random import Random

import pytest

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.copies import read_copies
from oms.gateways.fix.order_sums import sums_at
from oms.gateways.fix.outbound import Outbound
from oms.messages.enums import EventFlag, EventKind
from oms.messages.event_records import EVENT, lead_of, names_at, unpack_event, unpack_events
from oms.reference.engine import Engine
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.window import LoggedIn
from oms.wire.fix_reports import UnnamedOrders, originals
from tests.properties.copying import CopyGenerator, LinkCopyGenerator
from tests.properties.test_history import pack
from tests.support.seeds import seed_of_this_run

VERSIONS = (b"FIX.4.2", b"FIX.4.4", b"FIXT.1.1")
REPORTED = ("ORDER_ACCEPTED", "ORDER_REPLACED", "ORDER_EXECUTED", "ORDER_CANCELED")
WANTED = {(order, kind) for order in ("named", "unnamed") for kind in REPORTED} | {"sums"}
LOGS_MIN, LOGS_MAX = 6, 200  # More logs follow only while a wanted case is missing.


def naive_originals(data, copies):
    records = [data[at : at + EVENT_BYTES] for at in range(0, len(data), EVENT_BYTES)]
    own = [
        pair for pair in enumerate(unpack_events(data)) if pair[1].account_id == copies.account_id
    ]
    sums = {one.match_id: records[at] for at, one in own if one.kind == EventKind.ORDER_SUMS}
    numbered = [(at, one) for at, one in own if one.topic_seq and one.kind < EventKind.TRADE]
    assert len(numbered) == copies.many
    result = b""
    for number, (at, event) in enumerate(numbered, copies.last_out_seq - copies.many + 1):
        leading, lead_count = records[at - lead_of(data, at * EVENT_BYTES) : at], records[at][-1]
        copy = event._replace(out_seq=number)
        if event.topic_seq in sums:
            leading.insert(0, sums[event.topic_seq])
            copy, lead_count = copy._replace(flags=copy.flags | EventFlag.HAS_NAME), len(leading)
        if event.kind in {EventKind.ORDER_EXECUTED, EventKind.TRADE_BUSTED}:
            copy = copy._replace(iso=copies.is_complete)
        result += b"".join(leading) + EVENT.pack(*copy)[:-1] + bytes([lead_count])
    return result


def compare(data, offset, names, version, seen):
    copies, reader = read_copies(data, offset), unpack_event(data, offset)
    events, time_ns = originals(data, offset, data), reader.timestamp_ns
    assert events == naive_originals(data, copies)
    assert originals(data, offset, data[EVENT_BYTES:]) == b""
    assert originals(data, offset, data[: offset - EVENT_BYTES]) == b""
    noted = UnnamedOrders(), UnnamedOrders()
    compiled, python = (
        Outbound(
            LoggedIn(1, 1, 0, 0, 0),
            names,
            session_id=reader.session_id,
            head=(version, b"VENUE", b"CLIENT"),
            unnamed=unnamed,
        )
        for unnamed in noted
    )
    writer, written = compiled._plain.at(time_ns), []
    if writer is None:
        return
    for place, event in enumerate(unpack_events(events)):
        at = place * EVENT_BYTES
        if event.out_seq and (live := writer.write(events, at, time_ns)):
            report, later_ns = python._reporter.report(events, at), time_ns + 10**7
            assert live == python._encode(report, event.out_seq, time_ns)
            resent = python._encode(report, event.out_seq, later_ns, first_ns=time_ns)
            assert writer.write(events, at, later_ns, is_again=True) == resent
            written.append(live)
            seen["named" if names_at(events, at)[0] else "unnamed", EventKind(event.kind).name] += 1
            seen.update(["sums"] if sums_at(events, at) else [])
    assert set(noted[0]) == set(noted[1])
    first, run = copies.last_out_seq - copies.many + 1, []
    following, _ = writer.write_run(data, offset, offset + EVENT_BYTES, first, run, time_ns)
    assert run == (written if len(written) == copies.many else [])
    assert following == first + len(run)


@pytest.mark.property
def test_both_writers_make_the_same_copies():
    print(f"QUORATE_SEED={seed_of_this_run()}")
    seen = Counter()
    for number in range(LOGS_MAX):
        if number >= LOGS_MIN and seen.keys() == WANTED:
            break
        draw, engine = Random(f"{seed_of_this_run()}.{number}"), Engine()
        generator = (LinkCopyGenerator if number % 4 == 3 else CopyGenerator)(draw)
        for log_index in range(1, 400):
            engine.apply(log_index, pack(generator.next_step(engine._venue), engine._venue))
            data = engine.events()
            offsets = [at for at in range(0, len(data), EVENT_BYTES) if read_copies(data, at)]
            names = offsets and DirectoryIndex(engine.directory())
            for offset in offsets:
                compare(data, offset, names, draw.choice(VERSIONS), seen)
    print(number, seen)
    assert seen.keys() == WANTED


def test_the_last_reported_unnamed_orders_are_remembered():
    draw, unnamed, reported = random.Random(1), UnnamedOrders(5), []
    for order_id in draw.choices(range(12), k=200):
        unnamed.add(order_id)
        if order_id and order_id not in reported[-5:]:
            reported.append(order_id)
        assert {one for one in range(12) if b"%d" % one in unnamed} == set(reported[-5:])
    for text in (None, b"", b"NONE", b"0%d" % reported[-1], b"+%d" % reported[-1], b"9" * 5_000):
        assert text not in unnamed
