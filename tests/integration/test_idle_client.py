"""A blocking client that is idle while the trading day changes."""

import pytest

from oms.client import OrderState

pytestmark = pytest.mark.integration

WITHIN_S = 20


def test_its_first_order_of_the_new_day_is_entered_once(venue_client, venue_admin):
    client = venue_client()
    old = client.enter("ALDER", "BUY", 1, "100.00").outcome(timeout=WITHIN_S).order
    venue_admin("day", "end")
    venue_admin("day", "start")
    venue_admin("phase", "all", "CONTINUOUS")
    venue_client("MAKE1").settle()  # The gateway has begun the new day.
    new = client.enter("ALDER", "BUY", 2, "100.00").outcome(timeout=WITHIN_S).order
    client.close()
    assert old.state is OrderState.CANCELED
    assert [order.order_id for order in venue_client(from_seq=1).open_orders()] == [new.order_id]
