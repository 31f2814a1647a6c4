"""Faults that lead a healthy cluster into a state that random faults seldom reach.

Each fault is named after the state's counter in `World.seen`. It must reach that state with every
seed, so that a change of the product's timing never requires a search for a new seed.
"""

from collections.abc import Callable, Sequence
from random import Random
from typing import Final, TypeVar

from oms.venue.replication.packed_file import PACKED
from tests.simulation import ambushes, real_hosts, troubles
from tests.simulation.hits import Venue, cut_apart, start_later
from tests.simulation.member import Member
from tests.simulation.parties import GatewayProcess
from tests.simulation.world import MS, SECOND

_T = TypeVar("_T")


class LastChoice(Random):
    """Gives a random fault its longest duration, its last option and none of its complications."""

    def random(self) -> float:
        return 0.99

    def randrange(self, *bounds: int) -> int:
        return range(*bounds)[-1]

    def choice(self, options: Sequence[_T]) -> _T:
        return options[-1]

    def sample(self, options: Sequence[_T], count: int) -> list[_T]:
        return list(options[len(options) - count :])


def install_snapshot(venue: Venue, _draw: Random) -> None:
    """A follower returns after the other nodes have archived the entries that it lacks."""
    ambushes.left_behind(venue, LastChoice())


def cut_power_in_compression(venue: Venue, draw: Random) -> None:
    def strike(node: Member) -> None:
        node.kill(is_power_lost=True)
        start_later(node, 100 * MS)

    _during_compression(venue, draw, strike)


def fill_disk_in_compression(venue: Venue, draw: Random) -> None:
    def strike(node: Member) -> None:
        venue.seams.disk.full[node.name] = None
        venue.later(SECOND, venue.seams.disk.full.clear)

    _during_compression(venue, draw, strike)


def _during_compression(venue: Venue, draw: Random, strike: Callable[[Member], None]) -> None:
    """End three days, and strike the first node that has a compressed file open for writing."""
    for node in venue.nodes.values():  # A node that keeps only one day compresses nothing.
        node.archive_days = 0
        node.kill()
        start_later(node, MS)
    for seconds in (3, 6, 9):
        venue.later(seconds * SECOND, lambda: troubles.roll_day(venue, draw))

    def watch(name: str) -> bool:
        node = venue.nodes[name]
        if not any(path.match(f"*{PACKED}.making") for path in venue.seams.disk.open_files(node)):
            return False
        venue.later(0, lambda: strike(node))
        return True

    venue.seams.on_old_days_step.append(watch)


def empty_witness(venue: Venue, _draw: Random) -> None:
    real_hosts.empty_witness(venue, LastChoice())


def cut_power_after_snapshot(venue: Venue, draw: Random) -> None:
    """A leader whose disk is far behind writes a snapshot, and loses its power at once."""
    leader, slow = venue.leader(), venue.seams.disk.slow
    if leader is None or slow:
        return

    def strike() -> None:
        venue.world.seen["power cut after a lagging snapshot"] += 1
        slow.clear()
        troubles.cut_all_power(venue, draw)

    def watch(name: str, event: str) -> bool:
        is_due = (name, event) == (leader.name, "snapshot_written")
        if is_due:
            venue.later(0, strike)
        return is_due

    def take_snapshot() -> None:
        venue.world.on_said.append(watch)
        leader.want_snapshot()

    slow[leader.name] = 50 * MS
    venue.later(SECOND, lambda: slow.update({leader.name: 2 * SECOND}))
    venue.later(1_350 * MS, take_snapshot)


def restart_all_nodes(venue: Venue, draw: Random) -> None:
    """All nodes crash and return several times, while the gateways continue to read."""

    def crash() -> None:
        venue.world.seen["all nodes restarted"] += 1
        for node in venue.nodes.values():
            node.kill()
            start_later(node, draw.randrange(100, 400) * MS)

    for number in range(8):
        venue.later(number * 1_500 * MS, crash)


def fail_over_on_standby(venue: Venue, _draw: Random) -> None:
    """The leader fails in three ways, each time while a gateway on standby awaits an outcome."""

    def kill(leader: Member) -> None:
        leader.kill()
        start_later(leader, 500 * MS)

    def isolate(leader: Member) -> None:
        others = [name for name in (*venue.nodes, *venue.gateways) if name != leader.name]
        cut_apart(venue, [leader.name], others)
        venue.later(2 * SECOND, venue.seams.network.heal)

    blows = [kill, lambda leader: leader.pause(2 * SECOND), isolate]

    def watch() -> None:
        leader = venue.leader()
        if leader is None or not any(map(_awaits_outcome_on_standby, venue.gateways.values())):
            venue.later(MS, watch)
            return
        blows.pop(0)(leader)
        if blows:
            venue.later(3 * SECOND, watch)
        else:
            venue.world.seen["failovers on standby"] += 1

    watch()


def _awaits_outcome_on_standby(process: GatewayProcess) -> bool:
    link = process.gateway.link
    return link.standby.is_active and any(one.in_flight for one in link._courier.windows.values())


RARE_STATES: Final = {
    "all nodes restarted": restart_all_nodes,
    "failovers on standby": fail_over_on_standby,
    "power cut after a lagging snapshot": cut_power_after_snapshot,
    "volume emptied": empty_witness,
    "archive_not_tidied": fill_disk_in_compression,
    "power cut in compression": cut_power_in_compression,
    "snapshot installed": install_snapshot,
}
