"""Which node is asked: one known to have what is wanted comes first, then one after another."""

from types import SimpleNamespace

import pytest

from oms.messages.link import ANSWER, GetTotals
from oms.venue.link.asker import ATTEMPT_NS, Asker

NODES = ["n1", "n2", "n3"]


class Wires:
    """Remembers which nodes were asked."""

    def __init__(self) -> None:
        self.asked: list[str] = []

    def ask(self, node_id: str, *_: bytes) -> bool:
        self.asked.append(node_id)
        return True


@pytest.mark.parametrize(
    ("min_seq", "is_for_followers", "order"),
    [
        (0, False, "n2 n3 n1 n2"),
        (0, True, "n3 n1 n2 n3"),
        (8, True, "n1 n2 n3 n1"),  # n3 is only known to have 7
        (9, True, "n2 n3 n1 n2"),  # what has just happened the leader has
        (10, True, "n3 n1 n2 n3"),  # nobody is known to have it
    ],
)
def test_who_has_the_event_comes_first(min_seq: int, order: str, *, is_for_followers: bool) -> None:
    wires, seqs = Wires(), {"n1": 8, "n2": 9, "n3": 7}
    asker = Asker(wires, NODES, lambda: "n2", seqs)
    asker.ask(GetTotals(), lambda *_: True, 0, is_for_followers=is_for_followers, min_seq=min_seq)
    for attempt in range(1, 4):
        asker.tick(attempt * ATTEMPT_NS)
    assert " ".join(wires.asked) == order


def test_a_late_response_is_used_once():
    sent, used, seqs = [], [], {"n1": 8, "n2": 9}
    wires = SimpleNamespace(ask=lambda _node, request_id, _body: not sent.append(request_id))
    asker = Asker(wires, NODES, lambda: "n1", seqs)
    asker.ask(GetTotals(), lambda *reply: not used.append(reply), 0)
    asker.tick(ATTEMPT_NS)
    asker.tick(2 * ATTEMPT_NS)
    for request_id, body in zip(sent, (b"first", b"second", b"third"), strict=True):
        asker.answered([request_id, ANSWER, body], 2 * ATTEMPT_NS)
    assert used == [(b"first",)]
    assert not asker.is_waiting


def test_a_request_is_not_repeated_while_its_response_may_be_arriving():
    sent = []
    wires = SimpleNamespace(ask=lambda _node, request_id, _body: not sent.append(request_id))
    asker = Asker(wires, NODES, lambda: "n1", {})
    asker.is_receiving = lambda *_: True
    asker.ask(GetTotals(), lambda *_: True, 0)
    asker.ask(GetTotals(), lambda *_: True, 1)
    asker.tick(20 * ATTEMPT_NS)
    assert len(sent) == 2
    asker.answered([sent[1], ANSWER, b""], 20 * ATTEMPT_NS)
    asker.tick(20 * ATTEMPT_NS)
    assert len(sent) == 3, "the first response was lost, because the second has overtaken it"
