"""The compiled writer of topic frames produces the same bytes as msgspec."""

import struct
from collections import Counter
from random import Random

import pytest

from oms._core.engine import Engine
from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventFlag, EventKind
from oms.messages.event_records import PLACES, unpack_events
from oms.messages.terms import TERMS
from oms.venue.node.topics.feed_frames import to_frame
from oms.wire.topic_frames import ordinary_frame
from tests.properties.test_history import random_log
from tests.support.seeds import seed_of_this_run

ORDINARY = (
    EventKind.ORDER_ACCEPTED,
    EventKind.ORDER_REPLACED,
    EventKind.ORDER_REJECTED,
    EventKind.ORDER_CANCELED,
    EventKind.ORDER_EXECUTED,
    EventKind.ORDER_RESTATED,
    EventKind.CANCEL_REJECTED,
    EventKind.TRADE,
    EventKind.BOOK_TOP,
)
# MessagePack changes an integer's format at these values.
EDGES = [
    sign * (1 << bits) + step
    for bits in (5, 7, 8, 15, 16, 31, 32, 63)
    for sign in (1, -1)
    for step in (-1, 0, 1)
]


def record(draw, names, **fixed):
    data = bytearray(EVENT_BYTES)
    for name in (*names, *fixed):
        offset, code = PLACES[name]
        size = struct.calcsize(code)
        if code.endswith("s"):
            letters = draw.choice([b"ab1 \0"] * 9 + [b"a\xe9\x80"])
            value = bytes(draw.choices(letters, k=draw.randint(0, size))).ljust(size, b"\0")
        else:
            number = fixed.get(name, draw.choice((0, draw.randrange(90), draw.choice(EDGES))))
            value = (number % 256**size).to_bytes(size, "little")
        data[offset : offset + size] = value
    return bytes(data)


@pytest.mark.parametrize("kind", ORDINARY, ids=lambda kind: kind.name)
def test_every_value_of_every_field(kind):
    print(f"QUORATE_SEED={seed_of_this_run()}")
    draw, compiled = Random(f"{seed_of_this_run()} {kind}"), 0
    fields = unpack_events(bytes(EVENT_BYTES))[0]._fields
    if kind not in ORDINARY[:3]:
        fields += ("match_id", "fee", "public_id")
    for _ in range(500):
        data = record(draw, ["client_order_id"])
        data += record(draw, [term.name for term in TERMS], link_bits=int(draw.random() < 0.1))
        data += record(draw, fields, kind=kind, flags=draw.randrange(256), lead_count=2)
        symbol = draw.choice(("", "OAK", "BRK.B", "É" * 16))
        if frame := ordinary_frame(data, 2 * EVENT_BYTES, symbol):
            assert frame == to_frame(data, 2 * EVENT_BYTES, symbol)
            compiled += 1
    assert compiled > 300


def test_the_events_of_random_logs():
    print(f"QUORATE_SEED={seed_of_this_run()}")
    compiled = Counter()
    for number in range(3):
        engine = Engine()
        for log_index, entry in enumerate(random_log(f"{seed_of_this_run()}.{number}", 400), 1):
            engine.apply(log_index, entry)
            data = bytes(engine.events())
            for place, event in enumerate(unpack_events(data)):
                offset = place * EVENT_BYTES
                if event.topic_seq and (frame := ordinary_frame(data, offset, "OAK")):
                    assert frame == to_frame(data, offset, "OAK")
                    compiled[event.kind] += 1
    assert compiled.total() > 100


@pytest.mark.parametrize("flag", [EventFlag.HAS_NAME, EventFlag.HAS_TERMS])
def test_nothing_is_read_outside_the_data(flag):
    data = record(Random(1), [], kind=EventKind.ORDER_ACCEPTED, flags=int(flag), lead_count=1)
    for offset in (-EVENT_BYTES, 0, 1, EVENT_BYTES):
        assert ordinary_frame(data, offset, "OAK") is None
    assert ordinary_frame(data * 2, EVENT_BYTES, "X" * 5_000) is None
