"""An event and the records that lead it stay together, wherever a frame or a piece is cut.

The events are the reference engine's, from the scenarios about client order ids and numbers.
"""

from collections.abc import Iterator
from pathlib import Path

import pytest

from oms.bounds import EVENT_BYTES
from oms.messages import link
from oms.messages.enums import EventKind
from oms.messages.event_records import lead_of, unpack_event, unpack_events
from oms.reference.engine import Engine
from oms.venue.node.events.event_file import seq_at
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.serving import queries
from oms.venue.node.serving.queries import CannotAnswer, Queries
from oms.venue.node.symbols import Symbols
from oms.venue.node.topics.feed_frames import to_frame
from oms.venue.plane import node as plane
from oms.wire.transport.keys import Role
from tests.scenarios.play import SCENARIOS, Player
from tests.support.node_parts import NOW_NS
from tests.support.node_replica import OneReplica

NAMED = [path for path in SCENARIOS if path.stem.startswith(("named", "numbered", "copies"))]
GROUP_MAX = 6  # two names, two parts of an echo, terms, the event


class _Logged(Engine):
    """A reference engine whose events go into an event log."""

    def __init__(self, log: EventLog) -> None:
        super().__init__()
        self._log = log

    def apply(self, log_index: int, entry: bytes) -> int:
        made = super().apply(log_index, entry)
        if made:
            self._log.append(self.events())
        return made


class Recorded(Player):
    """A scenario's venue, and what a node answers that has its events."""

    def __init__(self, log: EventLog) -> None:
        super().__init__(_Logged(log))
        self.log = log
        self.queries = Queries(
            engine=self.engine,
            event_log=log,
            index=EventIndex(log),
            symbols=Symbols(self.engine),
            status=lambda: pytest.fail("nobody asks"),
            digest_at=lambda _index: None,
            is_left_out=lambda *_: False,
        )

    def ask(self, request: link.Request) -> link.Records:
        answer = self.queries.answer(request, Role.GATEWAY)
        assert isinstance(answer, link.Records)
        return answer


@pytest.fixture
def log(tmp_path: Path) -> Iterator[EventLog]:
    made = EventLog(tmp_path / "events.log")
    yield made
    made.close()


@pytest.fixture(params=NAMED, ids=lambda path: path.stem)
def venue(request: pytest.FixtureRequest, log: EventLog) -> Recorded:
    made = Recorded(log)
    made.play(request.param.read_text())
    return made


def groups(data: bytes) -> list[bytes]:
    """Each event, together with the records that lead it."""
    found, start = [], 0
    while start < len(data):
        end = start
        while data[end] in (EventKind.ORDER_NAME, EventKind.ORDER_TERMS):
            end += EVENT_BYTES
        assert lead_of(data, end) * EVENT_BYTES == end - start, "something is missing before it"
        end += EVENT_BYTES
        found.append(data[start:end])
        start = end
    return found


def test_engine_frames_end_behind_whole_groups(
    leader: OneReplica, venue: Recorded, monkeypatch: pytest.MonkeyPatch
) -> None:
    said = venue.log.read(venue.log.first_present, 1 << 20)
    for records in range(GROUP_MAX, 3 * GROUP_MAX):
        monkeypatch.setattr(plane, "ENGINE_FRAME_BYTES_MAX", records * EVENT_BYTES)
        leader.egress.add(said, NOW_NS)
        leader.egress.flush(NOW_NS)
        published = leader.take_engine()
        assert b"".join(body for _, body in published) == said
        assert [header.number for header, _ in published] == [seq_at(b) for _, b in published]
        assert max(len(body) for _, body in published) <= records * EVENT_BYTES
        assert [group for _, body in published for group in groups(body)] == groups(said)


def test_all_events_come_in_whole_groups(venue: Recorded, monkeypatch: pytest.MonkeyPatch) -> None:
    """From wherever they are asked for, and however long the pieces are."""
    first, last = venue.log.first_present, venue.log.event_seq
    whole = groups(venue.log.read(first, 1 << 20))
    for records in range(GROUP_MAX, 2 * GROUP_MAX):
        monkeypatch.setattr(queries, "RECORDS_MAX", records)
        for asked in range(first, last + 1):
            piece = venue.ask(link.ReplayEvents(asked))
            found = groups(piece.data)
            number = sum(seq_at(group[-EVENT_BYTES:]) < asked for group in whole)
            assert found == whole[number : number + len(found)]
            assert piece.is_end == (found[-1] == whole[-1])


def test_a_sessions_stream_is_the_one_that_has_its_numbers(
    venue: Recorded, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also if the stream has begun anew, or one event takes several numbers."""
    monkeypatch.setattr(queries, "RECORDS_MAX", GROUP_MAX)
    told = venue.log.read(venue.log.first_present, 1 << 20)
    for session in venue.engine.directory().sessions:
        numbered = [(unpack_event(group[-EVENT_BYTES:]), group) for group in groups(told)]
        mine = [
            group
            for event, group in numbered
            if event.out_seq and event.session_id == session.session_id
        ]
        for asked in range(1, session.out_seq + 2):
            data, is_end, number = b"", False, asked
            while not is_end:
                piece = venue.ask(link.ReplaySession(session.session_id, number))
                data, is_end = data + piece.data, piece.is_end
                if piece.data:
                    number = unpack_event(piece.data[-EVENT_BYTES:]).out_seq + 1
            assert number == session.out_seq + 1
            found = groups(data)
            assert found == mine[len(mine) - len(found) :]
            if found:
                first = unpack_event(found[0][-EVENT_BYTES:])
                taken = first.qty if first.kind == EventKind.COPIES else 1
                assert first.out_seq - taken < asked <= first.out_seq


def test_an_accounts_topic_is_fetched_as_it_was_published(venue: Recorded) -> None:
    told = venue.log.read(venue.log.first_present, 1 << 20)
    symbols, events = Symbols(venue.engine), unpack_events(told)
    starts = [at for at, event in enumerate(events) if event.kind == EventKind.DAY_STARTED]
    older = events[: starts[-2]] if len(starts) > 2 else []  # Nodes serve two trading days.
    for account in venue.engine.directory().accounts:
        expired = sum(bool(one.topic_seq) for one in older if one.account_id == account.account_id)
        published = [
            to_frame(told, at * EVENT_BYTES, symbols.symbol(event.instrument_id))
            for at, event in enumerate(events)
            if event.topic_seq and event.account_id == account.account_id
        ]
        for asked in range(1, len(published) + 2):
            request = link.ReplayTopic(f"exec.{account.account_id}|", asked)
            answer = venue.queries.answer(request, Role.FEED)
            assert isinstance(answer, link.Frames)
            assert answer.frames == published[max(asked - 1, expired) :]


def test_a_stream_that_began_at_another_time_is_refused(log: EventLog) -> None:
    """Its numbers are the same, and what they say is something else."""
    venue = Recorded(log)
    venue.play("session alice protocol=FIX numbers_logins=1\nalice says 0 msg=1\n")
    alice = 2
    began: list[int] = []
    for line in (
        "alice logs in nonce=800 msg=1 anew=1",
        "alice logs in nonce=801 msg=1 anew=1",
        "admin ends day",
        "tick",
        "admin starts day 20260106",
        "alice logs in nonce=802 msg=1",
    ):
        venue.play(line)
        login = unpack_event(venue.engine.events())
        if login.kind == EventKind.SESSION_LOGGED_IN:
            began.append(int.from_bytes(login.cl_ord_id[8:16], "little"))
            assert venue.ask(link.ReplaySession(alice, 1, began_ns=began[-1])).data
            for old in began[:-1]:
                with pytest.raises(CannotAnswer, match=f"did not begin at {old}"):
                    venue.ask(link.ReplaySession(alice, 1, began_ns=old))
    assert len(set(began)) == 3
