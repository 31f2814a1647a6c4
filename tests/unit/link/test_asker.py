"""Which node is asked: one known to have what is wanted comes first, then one after another."""

from types import SimpleNamespace

import pytest

from oms.link.asker import ATTEMPT_NS, Asker
from oms.messages.link import ANSWER, GetTotals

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


@pytest.mark.parametrize("accepts_late", [False, True])
def test_a_late_response_is_used_once_and_only_if_the_question_accepts_it(accepts_late):
    sent, used, seqs = [], [], {"n1": 8, "n2": 9}
    wires = SimpleNamespace(ask=lambda _node, request_id, _body: not sent.append(request_id))
    asker = Asker(wires, NODES, lambda: "n1", seqs)
    asker.ask(GetTotals(), lambda *reply: not used.append(reply), 0, accepts_late=accepts_late)
    asker.tick(ATTEMPT_NS)
    asker.tick(2 * ATTEMPT_NS)
    for request_id, body in zip(sent, (b"first", b"second", b"third"), strict=True):
        asker.answered([request_id, ANSWER, body], 2 * ATTEMPT_NS)
    assert used == [(b"first", 8) if accepts_late else (b"third", 0)]
    assert not asker.is_waiting
