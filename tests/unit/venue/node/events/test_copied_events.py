"""A drop copy's replay has the same events, however much of it the node has replaced."""

from random import Random

import pytest

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.copies import read_copies
from oms.messages.event_records import unpack_event
from oms.reference.engine import Engine
from oms.venue.node.events import copied_events
from tests.properties.copying import CopyGenerator
from tests.properties.test_history import pack
from tests.unit.gateways.fix.test_fix_compiled_copies import naive_originals


@pytest.fixture(scope="module")
def log():
    """Return all events, and each COPIES record with the records that it stands for."""
    engine, generator, events, originals = Engine(), CopyGenerator(Random(1)), b"", {}
    for log_index in range(1, 400):
        engine.apply(log_index, pack(generator.next_step(engine._venue), engine._venue))
        data = bytes(engine.events())
        events += data
        for at in range(0, len(data), EVENT_BYTES):
            if copies := read_copies(data, at):
                originals[data[at : at + EVENT_BYTES]] = naive_originals(data, copies)
    assert len(originals) > 20
    return events, originals


@pytest.mark.parametrize(
    ("limit", "value"),
    [("COPIES_MAX", 3), ("READ_RECORDS_MAX", 12), ("REPLAY_BYTES_MAX", 8 * EVENT_BYTES)],
)
def test_a_limit_ends_a_response_after_a_whole_entry(log, monkeypatch, limit, value):
    events, originals = log
    monkeypatch.setattr(copied_events, limit, value)

    def read(first_seq, count):
        return events[(first_seq - 1) * EVENT_BYTES :][: count * EVENT_BYTES]

    left, shortened = list(originals), 0
    while left:
        records = b"".join(left)
        data, is_whole = copied_events.with_copied_events(records, read)
        if data == records:  # The first entry exceeds the limit, so the gateway fetches it.
            assert is_whole
            left.pop(0)
            continue
        assert unpack_event(data, len(data) - EVENT_BYTES).out_seq
        while data:
            expected = originals[left.pop(0)]
            assert data.startswith(expected)
            data = data[len(expected) :]
        assert not (is_whole and left)
        shortened += not is_whole
    assert shortened


def test_events_that_cannot_be_read_are_left_to_the_gateway(log):
    records = b"".join(log[1])
    assert copied_events.with_copied_events(records, lambda *_: b"") == (records, True)
