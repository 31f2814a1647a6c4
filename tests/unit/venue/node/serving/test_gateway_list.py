"""A node lists the gateways that announce themselves, and the leader counts those that do not."""

import msgspec
import pytest

from oms.bounds import GATEWAYS_MAX
from oms.messages import link
from oms.venue.node.leases import Leases
from oms.venue.node.serving.gateway_list import GatewayList
from tests.support.node_replica import OneReplica
from tests.unit.venue.node.serving.test_requests import answer, ask, refusal

VALID_NS = 6_000_000_000


def announcement(gateway_id: int) -> link.AnnounceGateway:
    return link.AnnounceGateway(gateway_id, f"g{gateway_id}", "1.2.3", 12, key_name="gateway")


def test_a_gateway_receives_the_lease(leader):
    leader.leases.lease_ns = 20 * 10**9
    ask(leader, announcement(1))
    assert msgspec.msgpack.decode(answer(leader)[1], type=link.Announced).lease_ns == 20 * 10**9


def test_a_node_lists_the_announced_gateways(leader: OneReplica) -> None:
    leader.leases.restart([1, 2], 0)
    ask(leader, announcement(1))
    assert answer(leader)[0] == link.ANSWER
    ask(leader, link.GetGateways(), role="admin")
    found = msgspec.msgpack.decode(answer(leader)[1], type=link.Gateways)
    assert found == link.Gateways([announcement(1)])


@pytest.mark.parametrize(
    ("request_", "role"),
    [
        (announcement(1), "feed"),
        (announcement(1), "admin"),
        (link.GetGateways(), "feed"),
        (link.GetGateways(), "gateway"),
    ],
)
def test_other_roles_are_rejected(leader: OneReplica, request_: link.Request, role: str) -> None:
    ask(leader, request_, role=role)
    assert f"role {role} may not" in refusal(leader)


def test_an_announcement_expires_unless_it_is_repeated() -> None:
    gateways = GatewayList(Leases())
    for gateway_id, now_ns in ((1, 0), (2, 0), (1, 5)):
        gateways.add(announcement(gateway_id), now_ns)
    assert gateways.current(5).announced == [announcement(2), announcement(1)]
    [late] = gateways.current(VALID_NS + 1).announced
    assert (late.gateway_id, late.is_connected) == (1, False)


def test_a_full_list_drops_the_oldest_announcement() -> None:
    gateways = GatewayList(Leases())
    for gateway_id in range(GATEWAYS_MAX + 1):
        gateways.add(announcement(gateway_id), 0)
    kept = [one.gateway_id for one in gateways.current(0).announced]
    assert kept == list(range(1, GATEWAYS_MAX + 1))


def test_only_signaled_and_replaced_gateways_get_the_default_lease():
    leases = Leases(10 * 10**9)
    gateways = GatewayList(leases)
    for gateway_id, name in [(1, "stalled"), (2, "killed"), (3, "restarted"), (4, "restarted")]:
        gateways.add(link.AnnounceGateway(gateway_id, name, "1.2.3", 12), 0)
        leases.heard(gateway_id, 0)
    failed = gateways.failed({"killed"})
    lost_at_ms = {
        gateway_id: now_ms
        for now_ms in range(0, 11_000, 100)
        for gateway_id in leases.expired(now_ms * 10**6, is_reading=True, failed=failed)
    }
    assert lost_at_ms == {1: 10_100, 2: 3_100, 3: 3_100, 4: 10_100}
