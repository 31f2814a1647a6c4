"""The fault `isolate-gateways`, which cuts one gateway of each protocol off from all nodes.

`strike.py` calls it. The clients still reach these gateways, so only the gateways can tell them to
leave. The cut lasts until another gateway serves every client, and the run fails if one stays.
"""

import asyncio
import time
from typing import Final

from oms.check.chaos.arena import GATEWAYS, READ
from oms.check.chaos.fault_control import LOOK_S, PATIENCE_S, DueFault, FaultControl
from oms.local.venue import VenueError

BACKLOG_MAX_S: Final = 120.0  # A gateway whose events last longer is not really isolated.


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
            one.accepting and one.order_gateways >= gateway_count for one in statuses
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
    events that precede it. Each of these events restarts the time limit of its gateway, but a
    heartbeat does not.
    """
    began = time.monotonic()
    event_counts = {name: _event_count(control, one, name) for one, name in isolated.items()}
    progressed = dict.fromkeys(event_counts, began)
    while True:
        now = time.monotonic()
        problems_since = {
            f"{robot.name} is not logged in": began
            for robot in control.crowd.robots
            if not robot.client.is_live
        }
        for protocol, name in isolated.items():
            event_count = _event_count(control, protocol, name)
            if event_count > event_counts[name] and now - began < BACKLOG_MAX_S:
                progressed[name] = now
            event_counts[name] = event_count
            if _client_count(control, protocol, name):
                problems_since[f"{name} still has a client"] = progressed[name]
        if not problems_since:
            return now - began
        if overdue := [text for text, since in problems_since.items() if now - since > PATIENCE_S]:
            raise VenueError(
                what=f"clients have not moved {now - began:.0f} s after the gateways were isolated",
                why=", ".join(overdue),
                do="read the gateways' logs in `logs/` in the venue's directory",
                read=READ,
            )
        await asyncio.sleep(LOOK_S)


def _event_count(control: FaultControl, protocol: str, gateway: str) -> int:
    """Return how many events the gateway's remaining clients have read from their streams."""
    address = control.arena.links.door_of[gateway].address
    traders = control.crowd.others.get(protocol, ())
    return sum(trader.stream_seq for trader in traders if trader.served_by == address)


def _busiest_gateway(control: FaultControl, protocol: str) -> str:
    names = [one.name for one in control.venue.folder.venue.gateways if one.protocol == protocol]
    return max(names, key=lambda name: _client_count(control, protocol, name))


def _client_count(control: FaultControl, protocol: str, gateway: str) -> int:
    """Only OUCH clients are counted by connection, because a gRPC channel outlasts its streams."""
    door = control.arena.links.door_of[gateway]
    if protocol == "binary":
        return door.connection_count
    return sum(trader.served_by == door.address for trader in control.crowd.others[protocol])
