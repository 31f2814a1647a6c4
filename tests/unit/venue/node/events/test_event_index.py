"""The index: a session's day, an account's topic, an instrument's."""

from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from random import Random

import pytest

from oms.messages.enums import EventFlag, EventKind
from oms.messages.event_records import unpack_events
from oms.venue.node.events import event_index
from oms.venue.node.events.event_file import EventFile
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.events.event_log import EventLog
from tests.support.node_parts import NOW_NS, event
from tests.support.seeds import seed_of_this_run

K = EventKind


@pytest.fixture
def log(tmp_path: Path) -> Iterator[EventLog]:
    made = EventLog(tmp_path / "events.log")
    yield made
    made.close()


@pytest.fixture
def index(log: EventLog) -> EventIndex:
    return EventIndex(log)


def numbers(data: bytes) -> list[int]:
    """event_seq of each record."""
    return [event.event_seq for event in unpack_events(data)]


def session(index: EventIndex, session_id: int, first: int, most: int) -> tuple[list[int], bool]:
    """event_seq of each record of a piece of its stream; whether that is the end."""
    data, is_end = index.session(session_id, first, most)
    return numbers(data), is_end


def accepted(number: int, *, session_id: int = 1, out_seq: int, at: int = NOW_NS) -> bytes:
    """An acceptance in a session's stream, on no topic."""
    return event(K.ORDER_ACCEPTED, number, session_id=session_id, out_seq=out_seq, timestamp_ns=at)


def test_a_sessions_records_are_found_by_out_seq(log: EventLog, index: EventIndex) -> None:
    log.append(accepted(1, session_id=1, out_seq=1) + accepted(2, session_id=2, out_seq=1))
    index.catch_up()
    log.append(accepted(3, session_id=1, out_seq=2) + accepted(4, session_id=1, out_seq=3))
    index.catch_up()
    assert session(index, 1, 1, 10) == ([1, 3, 4], True)
    assert session(index, 1, 2, 1) == ([3], False)
    assert session(index, 1, 4, 10) == ([], True)
    assert session(index, 3, 1, 10) == ([], True)


def test_a_new_day_begins_every_stream_again(log: EventLog, index: EventIndex) -> None:
    """The day's first record of a session stands before DAY_STARTED, in the same entry. A session
    without events today has an empty stream: not yesterday's, nor events that the day's first
    entry led to before the day began."""
    morning = NOW_NS + 10
    log.append(
        accepted(1, session_id=1, out_seq=1)
        + accepted(2, session_id=1, out_seq=2)
        + accepted(3, session_id=2, out_seq=1)
        + accepted(4, session_id=2, out_seq=2, at=morning)
        + event(K.SYSTEM_EVENT, 5, session_id=1, out_seq=1, timestamp_ns=morning)
        + event(K.DAY_STARTED, 6, timestamp_ns=morning, order_id=20261122)
        + accepted(7, session_id=1, out_seq=2, at=morning + 1)
    )
    index.catch_up()
    assert session(index, 1, 1, 10) == ([5, 7], True)
    assert session(index, 2, 1, 10) == ([], True)


def test_chunks_make_no_difference(
    log: EventLog, index: EventIndex, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An entry may be cut anywhere by the chunks in which the index is built."""
    monkeypatch.setattr(event_index, "CHUNK_RECORDS", 2)
    test_a_new_day_begins_every_stream_again(log, index)


def test_topics_are_numbered_from_what_is_kept(log: EventLog, index: EventIndex) -> None:
    log.append(
        event(K.ORDER_ACCEPTED, 1, account_id=7, topic_seq=1)
        + event(K.TRADE, 2, instrument_id=7, topic_seq=1)
        + event(K.ORDER_EXECUTED, 3, account_id=7, topic_seq=2)
        + event(K.BOOK_TOP, 4, instrument_id=7, topic_seq=2)
        + event(K.ORDER_REJECTED, 5, account_id=7, topic_seq=0)
    )
    index.catch_up()
    assert numbers(index.accounts.read(7, 1, 10)) == [1, 3]
    assert numbers(index.accounts.read(7, 1, 1)) == [1]
    assert numbers(index.instruments.read(7, 2, 10)) == [4]
    assert numbers(index.accounts.read(7, 3, 10)) == []
    assert (index.accounts.known(), index.instruments.known()) == ([7], [7])


def test_topics_keep_the_day_before_and_say_what_is_too_old(
    log: EventLog, index: EventIndex
) -> None:
    """The end of a day is read after the next has begun; what is older is refused, not empty."""
    for number, day in zip((0, 2, 4), (1, 2, 3), strict=True):
        if day > 1:
            index.catch_up()
            archived = log.folder / f"{day}"
            log.roll(archived)
            index.roll(EventFile.open(archived))
            assert index.accounts.known() == [7]
        at = NOW_NS + day * 1_000
        log.append(
            event(K.DAY_STARTED, number + 1, timestamp_ns=at, order_id=20261100 + day)
            + event(K.ORDER_ACCEPTED, number + 2, account_id=7, topic_seq=day, timestamp_ns=at + 1)
        )
    index.catch_up()
    assert numbers(index.accounts.read(7, 2, 10)) == [4, 6]
    assert numbers(index.accounts.read(7, 2, 1)) == [4]
    assert numbers(index.accounts.read(7, 3, 10)) == [6]
    with pytest.raises(LookupError, match="the oldest is 2"):
        index.accounts.read(7, 1, 10)


def test_terms_come_with_their_order_also_from_the_day_before(
    log: EventLog, index: EventIndex
) -> None:
    """A reader that repairs a gap would take the order for one that asks for nothing."""
    terms = EventFlag.HAS_TERMS

    def day(number: int, seq: int) -> bytes:
        at = NOW_NS + number * 1_000
        return (
            event(K.DAY_STARTED, seq, timestamp_ns=at, order_id=20261100 + number)
            + event(K.ORDER_TERMS, seq + 1, timestamp_ns=at)
            + event(K.ORDER_ACCEPTED, seq + 2, account_id=7, topic_seq=number, flags=terms)
        )

    log.append(day(1, 1))
    index.catch_up()
    archived = log.folder / "1"
    log.roll(archived)
    index.roll(EventFile.open(archived))
    log.append(day(2, 4))
    index.catch_up()
    assert numbers(index.accounts.read(7, 1, 10)) == [2, 3, 5, 6]
    assert numbers(index.accounts.read(7, 1, 1)) == [2, 3], "the count is of numbered records"


def test_random_streams_and_topics_match_a_naive_model(log, index):
    seed = seed_of_this_run()
    print(f"seed {seed}")
    draw = Random(seed)
    streams, accounts, instruments = (defaultdict(list) for _ in range(3))
    for number in range(1, 5_001):
        session_id, owner, chance = draw.randint(1, 300), draw.randint(1, 20), draw.random()
        if chance < 0.05:
            streams[session_id].clear()
            kind = draw.choice([K.SEQUENCE_RESET, K.SESSION_LOGGED_IN])
            fields = {"session_id": session_id}
        elif chance < 0.3:
            instruments[owner].append(number)
            kind, fields = K.TRADE, {"topic_seq": len(instruments[owner])}
        else:
            streams[session_id].append(number)
            accounts[owner].append(number)
            kind, fields = K.ORDER_ACCEPTED, {"topic_seq": len(accounts[owner])}
            fields |= {"session_id": session_id, "out_seq": len(streams[session_id])}
        log.append(event(kind, number, account_id=owner, instrument_id=owner, **fields))
        if draw.random() < 0.002:
            index.catch_up()
    index.catch_up()
    for session_id, expected in streams.items():
        assert session(index, session_id, 1, 9_999) == (expected, True)
    for found, model in ((index.accounts, accounts), (index.instruments, instruments)):
        for owner, expected in model.items():
            first, count = draw.randrange(len(expected)), draw.randint(1, 99)
            assert numbers(found.read(owner, first + 1, count)) == expected[first : first + count]
