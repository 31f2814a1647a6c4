"""The loop reads new events back soon, so that later damage affects only the requests for them."""

from oms.bounds import STATUS_PERIOD_NS
from tests.support.node_parts import order


def test_a_single_order_is_indexed_within_a_status_period(leading):
    leading.push(order(1))
    leading.turn()
    assert leading.one.index.lag
    leading.clock.elapsed_ns += STATUS_PERIOD_NS
    leading.turn()
    assert not leading.one.index.lag
