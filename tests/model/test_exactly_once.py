"""Every state of the model of exactly-once within small bounds, and that the checks can fail.

tests/model/README.md describes it; `python -m tests.model.exactly_once` prints its figures.
"""

from dataclasses import replace

import pytest

from tests.model.exactly_once import MISTAKES, ORDERS, SMALL, Case, line, mistake_line, run
from tests.model.search import Graph, explore
from tests.model.state import Budget, Fault, Rules

pytestmark = pytest.mark.model

STATES_MAX = 1_000_000
EXPLORED = (  # of SMALL, one by one: states, transitions, depth. Fewer would prove less
    (239_301, 640_684, 35),
    (40_702, 123_138, 31),
    (11_230, 36_653, 23),
    (55_173, 168_774, 35),
    (42_151, 111_725, 34),
    (22_067, 59_342, 37),
    (19_000, 49_836, 31),
    (36_691, 96_340, 49),
)


@pytest.mark.parametrize("case", SMALL, ids=lambda case: case.name)
def test_every_promise_holds_in_every_state(case: Case) -> None:
    """Whatever dies, sleeps or is lost: no command is lost, doubled or misreported."""
    report, seconds = run(case, STATES_MAX)
    print(line(case, report, seconds))
    assert report.found is None, report.found
    assert report.decided > 0
    explored = (report.states, report.transitions, report.depth)
    assert explored == EXPLORED[SMALL.index(case)]


@pytest.mark.parametrize("case", MISTAKES, ids=lambda case: case.name)
def test_built_in_mistake_is_found(case: Case) -> None:
    """A checker that finds nothing proves something only if it finds what is there."""
    report, _ = run(case, STATES_MAX)
    print(mistake_line(case, report))
    assert report.found is not None
    assert report.found.promise == case.promise


def test_every_mistake_and_every_promise_is_tried() -> None:
    """A promise that no mistake can break would be no check."""
    assert {case.rules.fault for case in MISTAKES} == set(Fault)
    assert {case.promise for case in MISTAKES} == {
        "submit", "once", "acknowledged", "stream", "stale", "late", "repeat", "order", "decided",
        "undisturbed",
    }  # fmt: skip


def test_mistakes_need_their_faults() -> None:
    """Without a fault in the budget the right rules are explored to the end, and are short."""
    report = explore(Rules(items=ORDERS))
    assert report.found is None
    assert report.states < 100


@pytest.mark.parametrize(
    "budget",
    [
        Budget(expiry=1, early_resend=1),
        Budget(pipe_loss=1, lease=1),
        Budget(gateway_crash=(1, 0)),
        Budget(disconnect=1),
    ],
    ids=lambda budget: str(tuple(budget)),
)
@pytest.mark.parametrize("is_eager", [False, True])
def test_smaller_graph_leaves_nothing_out(budget: Budget, *, is_eager: bool) -> None:
    """Steps taken at once must not hide what the log, or the client, can come to."""
    rules = Rules(items=ORDERS, budget=budget, is_eager=is_eager)
    reached = []
    for is_reduced in (True, False):
        graph = Graph(replace(rules, is_reduced=is_reduced))
        assert graph.explore(STATES_MAX).found is None
        reached.append({(state.engine.stream, state.client.seen) for state in graph.states})
    assert reached[0] == reached[1]
