"""The outcome in the log decides whether a `refuse` fault has happened to the command it marked."""

import pytest

from oms.lab import Market
from oms.messages.enums import EventKind
from oms.messages.event_records import Event
from oms.testvenue.faults.refusals import Sent

SENT = Sent(session_id=4, conn_epoch=2, client_seq=7)
NOTHING = Event._make([0] * len(Event._fields))


@pytest.mark.parametrize(
    ("kind", "numbers", "is_decided"),
    [
        (EventKind.COMMAND_IGNORED, (4, 2, 7), True),
        (EventKind.ORDER_ACCEPTED, (4, 2, 8), True),
        (EventKind.ORDER_ACCEPTED, (4, 2, 6), False),
        (EventKind.ORDER_ACCEPTED, (4, 1, 7), False),
        (EventKind.ORDER_ACCEPTED, (5, 2, 7), False),
        (EventKind.GAP, (4, 2, 7), False),
        (EventKind.COMMAND_EXPIRED, (4, 2, 7), False),
        (EventKind.SESSION_LOGGED_OUT, (4, 2, 0), True),
        (EventKind.SESSION_LOGGED_IN, (4, 3, 99), True),
        (EventKind.SESSION_LOGGED_IN, (4, 2, 99), False),
    ],
)
def test_a_command_is_decided_by_its_outcome_or_by_the_end_of_its_login(kind, numbers, is_decided):
    event = NOTHING._replace(kind=kind, **Sent(*numbers)._asdict())
    assert SENT.is_decided_by(event) == is_decided


def test_a_cancel_that_comes_too_late_leaves_the_fault_waiting_in_a_market():
    market = Market()
    client = market.client("GUEST")
    filled, resting = (client.enter("ALDER", "BUY", 10, price) for price in ("108.00", "107.00"))
    order = market.counterparty.next_order("GUEST")
    market.provoke("GUEST", "refuse", reason="HALTED", of="cancel")
    market.provoke("GUEST", "stall", ms=50)  # The client does not know of the fill yet.
    order.fill()
    client.cancel(filled)
    assert filled.wait(timeout=1).name == "FILLED"
    assert len(market.waiting_faults()) == 1
    client.cancel(resting)
    market.sleep(1)
    assert market.waiting_faults() == []
    assert market.counterparty.next_order("GUEST").state().status == "NEW"
