"""The expiry of a GTT order is read correctly from the rows of this and earlier releases."""

import pytest

from oms.messages.enums import TimeInForce
from oms.messages.order import OrderState, StoredOrder
from oms.messages.terms import NO_TERMS
from oms.venue.history.standings import rest_of, standing_of

ENTERED_NS = 1_767_605_400_013_000_001


@pytest.mark.parametrize("lives_s", [1, 500_000, 2**32 - 1])
@pytest.mark.parametrize("counted_from_ns", [ENTERED_NS, 0], ids=["lifetime", "split by 0.34.3"])
def test_the_expiry_is_restored(lives_s, counted_from_ns):
    expires_ns, other_columns = ENTERED_NS + lives_s * 10**9, [0] * 15
    order = OrderState(1, 1, 1, 1, 1, 1, time_in_force=TimeInForce.GTT, entered_ns=counted_from_ns)
    order.terms = NO_TERMS._replace(expire_ns=expires_ns - counted_from_ns)
    rest = rest_of(StoredOrder(4, 0, order), *other_columns, counted_from_ns)
    assert standing_of(rest, "", *other_columns, ENTERED_NS).order.expires_ns == expires_ns
