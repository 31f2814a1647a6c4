"""A gateway reports the previous day as complete, or as missing, only when the nodes prove it."""

import msgspec
import pytest

from oms.gateways.binary.session import LINGER_NS
from oms.messages.link import Records, ReplaySession, Request
from oms.venue.link.asker import UNAVAILABLE_NS
from oms.wire import soupbin
from tests.support.link_venue import NODES, SESSION, LinkVenue
from tests.unit.gateways.binary import ouch_session as rig

LONG_S = 3 * UNAVAILABLE_NS / 1e9


def piece(*numbers: int, last: int) -> Records:
    data = b"".join(map(rig.record, numbers))
    return Records(data, 1, 1, last in numbers, 1, midnight_ns=rig.MIDNIGHT_NS, last_out_seq=last)


class Nodes(LinkVenue):
    """Each node that neither refuses nor is down returns `records`."""

    records = piece(1, last=1)

    def _answer(self, node_id: str, request: Request) -> list[bytes]:
        if isinstance(request, ReplaySession) and node_id not in self.refusing:
            return [b"1", msgspec.msgpack.encode(self.records)]
        return super()._answer(node_id, request)

    def request(self, *, refusing: list[str]) -> list[Records | None]:
        self.start()
        self.refusing.update(refusing)
        found: list[Records | None] = []
        self.link.events.replay_previous_day(ReplaySession(SESSION, 1, rig.DATE), found.append)
        return found


@pytest.mark.parametrize(("refusing", "expected"), [(NODES[:2], Nodes.records), (NODES, None)])
def test_one_node_with_the_day_is_enough(refusing: list[str], expected: Records | None) -> None:
    nodes = Nodes()
    found = nodes.request(refusing=refusing)
    nodes.pass_time(0.3)
    assert found == [expected]


def test_a_node_that_is_down_only_delays_the_rejection() -> None:
    nodes = Nodes()
    found = nodes.request(refusing=NODES[:2])
    nodes.down.add("n3")
    nodes.pass_time(1)
    assert not found
    nodes.pass_time(LONG_S)
    assert found == [None]


@pytest.mark.parametrize("is_end", [False, True])
def test_a_node_that_is_indexing_or_still_in_that_day_is_awaited(*, is_end: bool) -> None:
    nodes = Nodes()
    nodes.records = Records(b"", 1, 1, is_end)
    found = nodes.request(refusing=NODES[:2])
    nodes.pass_time(LONG_S)
    assert not found
    nodes.records = Nodes.records
    nodes.pass_time(0.3)
    assert found == [Nodes.records]


def test_an_unfinished_replay_gets_no_end_of_session() -> None:
    today, _ = rig.checked(rig.login())
    today.logged_in(rig.logged_in(5), rig.S, rig.NOT_AFTER_NS)
    previous, _ = rig.checked(rig.login(session=b"20261121"))
    assert rig.sent_numbers(previous.previous_day_replayed(piece(1, 2, last=5))) == [1, 2]
    for actions in today.deliver(rig.day_start(), 0, 1), previous.previous_day_replayed(None):
        assert actions == [rig.close_of(actions)]


def test_the_connection_stays_open_briefly_after_end_of_session() -> None:
    session, _ = rig.checked(rig.login(session=b"20261121"))
    sent = [one for one in session.previous_day_replayed(piece(1, last=1)) if type(one) is bytes]
    assert sent[-1].endswith(soupbin.END_OF_SESSION_PACKET)
    session.sent(rig.S)
    assert session.receive(rig.ORDER, rig.S, rig.NOT_AFTER_NS) == []
    assert session.tick(rig.S + LINGER_NS - 1) == []
    assert not rig.close_of(session.tick(rig.S + LINGER_NS)).is_fault
