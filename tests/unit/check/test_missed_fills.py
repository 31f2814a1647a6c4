"""A replace may open less than requested only if the client can have missed a fill."""

import pytest

from oms.check.evidence import Day, Evidence, Written
from oms.check.order_rules import OrderRules
from oms.check.verdict import Verdict
from oms.wire import ouch
from oms.wire import ouch_messages as m

PRICE = 1_000_000
TIMED = ord("6")
REST = (m.CAPACITY_PRINCIPAL, m.ISO_NO, m.CROSS_CONTINUOUS, m.STATE_LIVE, b"")


def exchange(day, request, response):
    day.note_sent(ouch.encode(request), 1, Written())
    day.messages.append(ouch.encode(response))
    day.times.append(2)


@pytest.mark.parametrize("open_qty", [97, 100, 101])
@pytest.mark.parametrize("missed", ["nothing", "a message", "a day"])
def test_open_quantity_after_a_replace(missed, open_qty):
    evidence = Evidence("A")
    day = evidence.days[b"20260925"] = Day()
    terms = (b"OAK", PRICE, TIMED, m.DISPLAY_VISIBLE)
    exchange(
        day,
        m.EnterOrder(1, m.SIDE_BUY, 100, *terms),
        m.Accepted(1, 1, m.SIDE_BUY, 100, *terms, 7, *REST),
    )
    if missed == "a message":
        day.grow_to(2)
    elif missed == "a day":
        day = evidence.days[b"20260927"] = Day()
    exchange(
        day,
        m.ReplaceRequest(1, 2, 100, PRICE, TIMED),
        m.Replaced(2, 1, 2, m.SIDE_BUY, open_qty, *terms, 8, *REST),
    )
    verdict = Verdict()
    OrderRules(verdict).judge(evidence)
    possible = {100} if missed == "nothing" else {97, 100}
    assert verdict.contradicted == (0 if open_qty in possible else 1)
