"""The client returns within a second of the venue, even if only one of its gateways is up."""

import pytest

from oms.client.retrying import Retrying

SECOND = 1_000_000_000


@pytest.mark.parametrize("address_count", [1, 2, 3, 10])
def test_each_address_is_tried_once_a_second_in_a_long_outage(address_count):
    retrying = Retrying(address_count)
    pauses_ns = [retrying.lost(now_ns=0) for _ in range(100)]
    assert pauses_ns == sorted(pauses_ns)
    assert 0.99 * SECOND < sum(pauses_ns[-address_count:]) <= SECOND
