"""The fills of linked orders cost more, so one entry makes fewer of them."""

from oms.bounds import LINKED_MATCH_COST, MATCHES_MAX
from oms.messages import commands as c
from oms.messages.enums import EventKind
from oms.messages.links import link_policy
from tests.unit._core.venue import BUYER, NEVER, SELLER, TICK, Venue

FILLS_MAX = MATCHES_MAX // (1 + LINKED_MATCH_COST)


def test_a_sweep_of_linked_orders_stops_at_the_bound_of_an_entry():
    venue = Venue()
    for number in range(1, FILLS_MAX + 51):
        orders = (venue.new(BUYER, 1, 100 * TICK), venue.new(BUYER, 1, TICK))
        venue.apply(c.NewLink(BUYER, 1, number, NEVER, link_policy(has_entry=True), orders))
    events = venue.apply(venue.new(SELLER, FILLS_MAX + 50, 100 * TICK))
    assert sum(event.kind == EventKind.TRADE for event in events) == FILLS_MAX
