"""A node serves the previous day's streams, whether or not its process has seen that day."""

import time

import pytest

from oms.bounds import EVENT_BYTES
from oms.messages.delivery import NEWS
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_stream
from oms.venue.node.events import previous_day
from oms.venue.node.events.event_file import EventFile
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.events.previous_day import StillIndexingError
from oms.venue.node.rejections import EventsDamaged
from tests.support.node_parts import event

K = EventKind
MONDAY, TUESDAY = 20261123, 20261124
YESTERDAY = [
    event(K.DAY_STARTED, 1, order_id=MONDAY),
    event(K.ORDER_ACCEPTED, 2, session_id=1, out_seq=1),
    event(K.ORDER_EXECUTED, 3, session_id=1, out_seq=2),
    event(K.ORDER_EXECUTED, 4, session_id=1, out_seq=3),
]
TODAY = [
    event(K.ORDER_CANCELED, 5, session_id=1, out_seq=4),  # It shares an entry with START_DAY.
    event(K.DAY_STARTED, 6, order_id=TUESDAY),
    event(K.ORDER_EXECUTED, 7, session_id=1, out_seq=1),
    event(K.SESSION_LOGGED_IN, 8, session_id=1, out_seq=1, order_id=1),
    event(K.CARRIED, 9, session_id=1, out_seq=5),
    event(K.ORDER_EXECUTED, 10, session_id=1, out_seq=6),
    event(K.SESSION_LOGGED_IN, 11, session_id=1, out_seq=1, order_id=1),
    event(K.CARRIED, 12, session_id=1, out_seq=6),
]


@pytest.fixture
def node(tmp_path):
    """Yield the event log, the index that has followed it, and yesterday's file."""
    log, path = EventLog(tmp_path / "events.log"), tmp_path / "archive" / str(MONDAY) / "events.log"
    index = EventIndex(log)
    log.append(b"".join(YESTERDAY))
    index.catch_up()
    log.roll(path)
    index.roll(EventFile.open(path))
    log.append(b"".join(TODAY))
    yield log, index, path
    index.roll(None)
    log.close()


def carried(index):
    index.catch_up()
    events = []
    while len(events) < 5:
        try:
            events += unpack_stream(index.carried(1, len(events) + 2)[0])
        except StillIndexingError:
            time.sleep(0.001)
    assert [one.out_seq for one in events] == [2, 3, 4, 5, 6]
    return events


@pytest.mark.parametrize("process", ["same", "restarted", "restarted after a large day"])
def test_carried_numbers_stand_for_the_last_original_events(node, process, monkeypatch):
    log, index, _ = node
    if "large" in process:
        monkeypatch.setattr(previous_day, "INLINE_RECORDS_MAX", 1)
    index = index if process == "same" else EventIndex(log)
    assert [one.event_seq for one in carried(index)] == [3, 4, 5, 7, 10]
    assert index.carried(1, 1) is None
    assert index.carried(1, 7) is None


@pytest.mark.parametrize("is_torn", [False, True])
def test_a_missing_day_is_announced_until_its_file_has_been_fetched(node, is_torn):
    log, _, path = node
    whole = path.rename(path.with_name("whole"))
    index = EventIndex(log)
    if is_torn:  # Another node has to serve the day, until the operator removes the file.
        path.write_bytes(b"".join([*YESTERDAY[:2], bytes(EVENT_BYTES), YESTERDAY[3]]))
        with pytest.raises(EventsDamaged):
            carried(index)
        path.unlink()
    news, _, *rest = carried(index)
    assert (news.kind, news.side) == (K.SESSION_MESSAGE, NEWS)
    assert [one.event_seq for one in rest] == [5, 7, 10]
    assert index.carried(1, 2)[1] == 3
    whole.replace(path)
    assert [one.event_seq for one in carried(index)] == [3, 4, 5, 7, 10]
