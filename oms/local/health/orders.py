"""The health check's findings that prevent every order, although a leader exists. Pure.

Each of them makes the result `not accepting`. An order that the trading rules reject, as in a
closed market, is not a matter of health.
"""

from collections.abc import Collection, Iterator, Mapping
from typing import Final

from oms.local.health.finding import Finding
from oms.messages.link import Status
from oms.venue.replication.port import ROOM_AMPLE

NO_ORDERS: Final = "no order can be accepted"
NO_GATEWAY: Final = Finding(
    NO_ORDERS, "no order gateway is available", "start a gateway that takes orders"
)


def leader_obstacles(leader: Status, statuses: Collection[Status | None]) -> Iterator[Finding]:
    """Find out why the leader cannot commit an order. `statuses` has an item for every node."""
    name = leader.node_id
    if not leader.may_lead:
        yield Finding(
            NO_ORDERS,
            f"the clock of the leader {name} is wrong, and no other node has taken over",
            f"correct the clock on the host of {name}",
        )
    if leader.room != ROOM_AMPLE:
        yield Finding(
            NO_ORDERS,
            "the log has no free disk space",
            "free space on the nodes' disks, for example by moving archived days",
        )
    absent = {*leader.unreachable, *(lost.node_id for lost in leader.lost_entries)}
    absent |= {one.node_id for one in statuses if one is not None and one.needs_admission}
    if 2 * len(absent) >= len(statuses):
        yield Finding(
            NO_ORDERS,
            f"the leader {name} cannot replicate to a majority",
            f"check {', '.join(sorted(absent))}, and their network to {name}",
        )


def gateway_obstacles(
    running: Collection[str], leader_id: str, statuses: Mapping[str, Status]
) -> Iterator[Finding]:
    """Find out whether none of the `running` order gateways reaches the leader."""
    if not running or statuses[leader_id].order_gateways:
        return
    remedy = f"check that the gateways do not hang, and can reach every port of {leader_id}"
    able = [name for name, one in statuses.items() if one.order_gateways and one.may_lead]
    if able:
        remedy = f"run `oms cluster transfer {able[0]}`, then {remedy}"
    yield Finding(NO_ORDERS, f"no order gateway reaches the leader {leader_id}", remedy)
