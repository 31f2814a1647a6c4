"""A restarted node serves the whole previous day, and never calls a retained message expired."""

import threading

import numpy as np
import pytest

from oms.messages import link
from oms.messages.enums import EventKind
from oms.messages.event_dtype import EVENT_DTYPE
from oms.messages.event_records import unpack_events
from oms.venue.node.events import archive_fetch, previous_day
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.serving.queries import CannotAnswer
from tests.unit.venue.node.test_trading_days import Venue

TOPIC = "exec.1|"


def join_indexing():
    for thread in threading.enumerate():
        if thread.name == "previous day":
            thread.join()


@pytest.fixture
def restarted(one):
    """Return the queries of a node with a new index, and the topic from before the restart."""
    venue = Venue(one)
    venue.trade()
    venue.roll(20261124)
    venue.trade()
    before = one.queries.replay_topic(TOPIC, 1, 100)
    assert type(before) is link.Frames
    one.queries.index = EventIndex(one.event_log)
    return one.queries, before


def test_the_first_event_of_a_day_with_over_a_million_is_found(tmp_path):
    count = (1 << 20) + 5
    events = np.zeros(count, EVENT_DTYPE)
    events["kind"], events["account_id"] = EventKind.ORDER_EXECUTED, 7
    events["event_seq"] = events["topic_seq"] = np.arange(1, count + 1)
    path = tmp_path / "archive" / "20261120" / "events.log"
    path.parent.mkdir(parents=True)
    events.tofile(path)
    log = EventLog(tmp_path / "events.log")
    log.begin_at(count)
    index = EventIndex(log)
    index.previous.prepare()
    join_indexing()
    assert [one.topic_seq for one in unpack_events(index.accounts.read(7, 1, 2))] == [1, 2]
    log.close()
    path.unlink()


def test_only_requests_for_that_day_wait_for_its_index(restarted, monkeypatch):
    queries, before = restarted
    may_index, index_day = threading.Event(), previous_day.index_day
    monkeypatch.setattr(previous_day, "INLINE_RECORDS_MAX", 1)
    monkeypatch.setattr(previous_day, "index_day", lambda day: may_index.wait() and index_day(day))
    try:
        with pytest.raises(CannotAnswer, match="still loading the previous day"):
            queries.replay_topic(TOPIC, 1, 100)
        assert queries.replay_topic(TOPIC, before.topic_seq, 100).frames == before.frames[-1:]
    finally:
        may_index.set()
    join_indexing()
    assert queries.replay_topic(TOPIC, 1, 100) == before


def test_a_day_that_is_being_fetched_has_not_expired(restarted):
    queries, before = restarted
    folder = queries.event_log.folder
    (folder / "archive").rename(folder / "elsewhere")
    assert isinstance(queries.replay_topic(TOPIC, 1, 100), link.FramesAfterGap)
    (folder / archive_fetch.MARKER).touch()
    with pytest.raises(CannotAnswer, match="still loading the previous day"):
        queries.replay_topic(TOPIC, 1, 100)
    (folder / "elsewhere").rename(folder / "archive")
    assert queries.replay_topic(TOPIC, 1, 100) == before
