"""The fault `isolate-gateways`, which cuts one gateway of each protocol off from all nodes.

`strike.py` calls it. The clients still reach these gateways, so only the gateways can tell them to
leave. The cut lasts until another gateway serves every client, and the run fails if one stays.
"""

import asyncio
import time

from oms.chaos.arena import GATEWAYS, READ
from oms.chaos.fault_control import LOOK_S, PATIENCE_S, DueFault, FaultControl
from oms.local.venue import VenueError


async def isolate_gateways(due: DueFault) -> str:
    """Inject the fault, and return its description. Raises: VenueError."""
    control, links = due.control, due.arena.links
    protocols = ["binary", *control.crowd.others]
    in_flight = await control.aim()
    isolated = {protocol: _busiest_gateway(control, protocol) for protocol in protocols}
    names = list(isolated.values())
    client_count = sum(_client_count(control, *gateway) for gateway in isolated.items())
    control.crowd.note_kill()
    try:
        for name in names:
            links.isolate_gateway(name)
        seconds = await _wait_until_left(control, isolated)
        await control.trades_without(names)
    finally:
        links.mend()
    gateway_count = GATEWAYS * len(protocols)
    await control.until(
        lambda statuses: any(
            one.accepting and (one.order_gateways or 0) >= gateway_count for one in statuses
        ),
        "an isolated gateway has not returned to the leader",
    )
    return (
        f"{' '.join(names)}, {in_flight} in flight:"
        f" {client_count} clients had moved after {seconds:.1f} s"
    )


async def _wait_until_left(control: FaultControl, isolated: dict[str, str]) -> float:
    """Return the seconds until other gateways have served all clients. Raises: VenueError."""
    began = time.monotonic()
    while True:
        problems = [
            f"{name} still has a client"
            for protocol, name in isolated.items()
            if _client_count(control, protocol, name)
        ]
        problems += [
            f"{robot.name} is not logged in"
            for robot in control.crowd.robots
            if not robot.client.is_live
        ]
        seconds = time.monotonic() - began
        if not problems:
            return seconds
        if seconds > PATIENCE_S:
            raise VenueError(
                what=f"clients have not moved {PATIENCE_S:.0f} s after the gateways were isolated",
                why=", ".join(problems),
                do="read the gateways' logs in `logs/` in the venue's directory",
                read=READ,
            )
        await asyncio.sleep(LOOK_S)


def _busiest_gateway(control: FaultControl, protocol: str) -> str:
    names = [one.name for one in control.venue.folder.venue.gateways if one.protocol == protocol]
    return max(names, key=lambda name: _client_count(control, protocol, name))


def _client_count(control: FaultControl, protocol: str, gateway: str) -> int:
    """Only OUCH clients are counted by connection, because a gRPC channel outlasts its streams."""
    door = control.arena.links.door_of[gateway]
    if protocol == "binary":
        return door.connection_count
    return sum(trader.served_by == door.address for trader in control.crowd.others[protocol])
