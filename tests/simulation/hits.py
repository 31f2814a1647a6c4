"""Whom faults can hit, and what all kinds of them need."""

import random
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Protocol

from oms.venue.replication.port import ReplicatedLog
from tests.simulation.member import Member
from tests.simulation.node_clients import Administrator
from tests.simulation.parties import GatewayProcess
from tests.simulation.seams import Seams
from tests.simulation.traders import TraderProcess, Visitor
from tests.simulation.world import MS, Process, World


class Venue(Protocol):
    """Whom faults can hit."""

    world: World
    seams: Seams
    nodes: dict[str, Member]
    gateways: dict[str, GatewayProcess]
    traders: list[TraderProcess]
    administrator: Administrator | None

    def later(self, delay_ns: int, call: Callable[[], object]) -> None:
        """Call it after a while, unless everything is to be well by then."""

    def visitor(self, user: str) -> Visitor:
        """Somebody who will log in as this user."""

    def leader(self) -> Member | None:
        """The node that leads, if there is one."""


def some_node(venue: Venue, draw: random.Random) -> Member:
    """The leader more often than not: what happens to it matters most."""
    leader = venue.leader()
    if leader is not None and draw.random() < 0.6:
        return leader
    return draw.choice(list(venue.nodes.values()))


def tolerated(venue: Venue) -> int:
    """The number of nodes that may fail at once: one of three, or two of five."""
    return len(venue.nodes) // 2


def cut_apart(venue: Venue, some: Sequence[str], others: Sequence[str]) -> None:
    """Cut the network between two groups of processes, in both directions."""
    for one in some:
        for other in others:
            venue.seams.network.cut(one, other)
            venue.seams.network.cut(other, one)


def start_later(process: Process, delay_ns: int) -> None:
    """Start the process after a while, unless it runs again by then."""

    def start() -> None:
        if not process.is_up:
            process.start()

    process.world.after(delay_ns, start)


def pause_ns(draw: random.Random) -> int:
    """Short, or longer than any time-out."""
    return draw.choice((draw.randrange(200) * MS, draw.randrange(200, 3_000) * MS))


def archive(venue: Venue, node: Member) -> None:
    """The log before this node's newest durable snapshot leaves its journal."""
    log, up_to_index = node.log, node.snapshot_index()
    folder = venue.seams.disk.root / node.name / "archive" / "1"
    if log is not None and up_to_index and up_to_index <= log.status().applied_index:
        node.guard(lambda: _archive(venue, log, folder, up_to_index))


def _archive(venue: Venue, log: ReplicatedLog, folder: Path, up_to_index: int) -> None:
    try:
        moved = log.archive(folder, up_to_index)
    except OSError as error:  # as the product does: tried again another time
        venue.world.note("not archived", str(error))
    else:
        venue.world.seen["segments archived"] += len(moved)
