"""A gateway announces its release to every node, once per period."""

from types import SimpleNamespace

import msgspec

from oms.messages import link
from oms.venue.link.announcer import PERIOD_NS, Announcer

ANNOUNCEMENT = link.AnnounceGateway(7, "g1", "1.2.3", 12)


class Wires:
    """Records which of the connected nodes receive the announcement."""

    def __init__(self) -> None:
        self.connected = {"n1"}
        self.sent: list[str] = []

    def push(self, node_id: str, frame: bytes) -> bool:
        raise AssertionError((node_id, frame))

    def ask(self, node_id: str, _request_id: bytes, body: bytes) -> bool:
        assert msgspec.msgpack.decode(body, type=link.Request) == ANNOUNCEMENT
        if node_id in self.connected:
            self.sent.append(node_id)
        return node_id in self.connected


def test_a_node_that_connects_later_receives_the_announcement_at_once() -> None:
    wires = Wires()
    announcer = Announcer(wires, ANNOUNCEMENT, lambda _node_id: True)
    announcer.tick(["n1", "n2"], 0)
    wires.connected.add("n2")
    announcer.tick(["n1", "n2"], 1)
    assert wires.sent == ["n1", "n2"]
    announcer.tick(["n1", "n2"], PERIOD_NS)
    assert wires.sent == ["n1", "n2", "n1"]


def test_a_node_learns_at_once_whether_the_other_connections_work() -> None:
    sent, connected = [], set()

    def ask(_node_id, _request_id, body):
        sent.append(msgspec.msgpack.decode(body, type=link.Request).is_connected)
        return True

    announcer = Announcer(SimpleNamespace(ask=ask), ANNOUNCEMENT, connected.__contains__)
    for now_ns in range(6):
        announcer.tick(["n1"], now_ns)
        if now_ns % 2:
            connected ^= {"n1"}
    assert sent == [False, True, False]
