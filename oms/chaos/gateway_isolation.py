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
    """Return the seconds until other gateways have served all clients. Raises: VenueError.

    On a busy host, a client can be far behind its stream, and sees the stream's end only after the
    events that precede it. Each of these events restarts the time limit. An isolated gateway has no
    new events, and its heartbeats do not count.
    """
    began = progressed = time.monotonic()
    event_count = _streamed_event_count(control, isolated)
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
        now = time.monotonic()
        if not problems:
            return now - began
        previous_count, event_count = event_count, _streamed_event_count(control, isolated)
        if event_count > previous_count:
            progressed = now
        if now - progressed > PATIENCE_S:
            raise VenueError(
                what=f"clients have not moved {PATIENCE_S:.0f} s after the gateways were isolated",
                why=", ".join(problems),
                do="read the gateways' logs in `logs/` in the venue's directory",
                read=READ,
            )
        await asyncio.sleep(LOOK_S)


def _streamed_event_count(control: FaultControl, isolated: dict[str, str]) -> int:
    """Return how many events the remaining clients of the isolated gateways have read."""
    addresses = {control.arena.links.door_of[name].address for name in isolated.values()}
    return sum(
        trader.stream_seq
        for traders in control.crowd.others.values()
        for trader in traders
        if trader.served_by in addresses
    )


def _busiest_gateway(control: FaultControl, protocol: str) -> str:
    names = [one.name for one in control.venue.folder.venue.gateways if one.protocol == protocol]
    return max(names, key=lambda name: _client_count(control, protocol, name))


def _client_count(control: FaultControl, protocol: str, gateway: str) -> int:
    """Only OUCH clients are counted by connection, because a gRPC channel outlasts its streams."""
    door = control.arena.links.door_of[gateway]
    if protocol == "binary":
        return door.connection_count
    return sum(trader.served_by == door.address for trader in control.crowd.others[protocol])
