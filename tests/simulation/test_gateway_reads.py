"""The simulation finds a gateway that trusts a node's last status instead of its response."""

from oms.venue.link.asker import Asker
from oms.venue.link.freshness import Freshness
from tests.simulation.faults import Fault
from tests.simulation.simulation import play
from tests.simulation.world import SECOND


def test_a_state_that_is_older_than_it_claims_is_found(monkeypatch):
    credited, answered = [0], Asker.answered

    def answered_with_credit(asker, frames, now_ns):
        question = asker._open.get(frames[0])
        credited[0] = question.event_seq if question else 0
        answered(asker, frames, now_ns)

    def accept_by_credit(_freshness, state, min_seq, **_):
        event_seq = max(state.event_seq, credited[0])
        return event_seq if event_seq >= min_seq else None

    monkeypatch.setattr(Asker, "answered", answered_with_credit)
    monkeypatch.setattr(Freshness, "accept", accept_by_credit)
    result = play(1, planned=[Fault(0, SECOND, "all nodes restarted")])
    assert any("returned the state at event" in fault for fault in result.faults)
