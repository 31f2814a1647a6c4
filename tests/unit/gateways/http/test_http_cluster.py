"""`GET /v1/cluster` is right while nodes are down, without a login."""

import pytest
from msgspec.structs import replace

from oms.messages.node_status import Replaced
from tests.unit.gateways.served_api import play

HOUR_NS = 3_600_000_000_000


async def seen(api):
    """Return the leader, the nodes that are up, and the nodes that count toward a majority."""
    body = (await api.call("GET", "/v1/cluster")).body
    up, counted = (
        [one["name"] for one in body["members"] if one[field]]
        for field in ("is_up", "is_in_quorum")
    )
    return body["leader"], up, counted


def change_status(venue, node_id, **changes):
    original = venue.status_of
    venue.status_of = lambda name: replace(original(name), **(changes if name == node_id else {}))
    venue.statuses()


def test_a_silent_leader_is_not_reported_as_the_leader():
    async def scenario(api):
        venue = api.venue
        assert await seen(api) == ("n1", ["n1", "n2", "n3"], ["n1", "n2", "n3"])
        venue.down.update(("n1", "n2"))
        api.pass_time(3_000_000_000)
        assert await seen(api) == (None, ["n3"], ["n3"])
        venue.down.remove("n1")
        venue.statuses()
        assert await seen(api) == ("n1", ["n1", "n3"], ["n1", "n3"])

    play(scenario)


@pytest.mark.parametrize(
    ("node_id", "changes"),
    [
        ("n2", {"role": "fenced"}),
        ("n2", {"is_joining": True}),
        ("n2", {"room": "low"}),
        ("n1", {"unreachable": ("n2",)}),
    ],
)
def test_a_node_can_be_up_without_counting(node_id, changes):
    async def scenario(api):
        change_status(api.venue, node_id, **changes)
        assert await seen(api) == ("n1", ["n1", "n2", "n3"], ["n1", "n3"])

    play(scenario)


def test_a_node_whose_clock_is_behind_is_not_silent():
    async def scenario(api):
        change_status(api.venue, "n2", timestamp_ns=api.venue.clock.wall_ns() - HOUR_NS)
        assert (await seen(api))[1] == ["n1", "n2", "n3"]

    play(scenario)


def test_a_replaced_node_gives_way_to_its_successor():
    async def scenario(api):
        api.venue.link.events.asker.node_ids = ["n1", "n2", "n3", "n4"]
        change_status(api.venue, "n1", replaced=(Replaced("n2", "n4", "", "", "", "", "", ""),))
        body = (await api.call("GET", "/v1/cluster")).body
        assert ([one["name"] for one in body["members"]], body["unheard"]) == (["n1", "n3"], ["n4"])

    play(scenario)
