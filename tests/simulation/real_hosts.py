"""The faults of separate hosts: an emptied volume, long distances and a narrow link.

They have their own random numbers in a run's plan, so they do not move a seed's other faults.
"""

import itertools
from random import Random
from typing import Final

from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.vote_file import read_vote
from tests.simulation.hits import Venue, pause_ns, some_node, start_later, tolerated
from tests.simulation.member import Member
from tests.simulation.world import MS


def without_log(venue: Venue) -> set[str]:
    """Return the nodes that do not count as having kept their disks."""
    return {name for name, node in venue.nodes.items() if node.is_given_up or is_empty(node)}


def is_empty(node: Member) -> bool:
    """Return whether a node has no vote, or has never taken part in a term."""
    try:
        vote = read_vote(node.folder / "journal" / "vote", node.cluster_id)
    except FileNotFoundError, JournalDamagedError:
        return True
    return vote.is_joining or vote.needs_admission or not vote.term


def _empty(venue: Venue, node: Member, draw: Random) -> bool:
    """Stop a node and format it again, unless a majority would then be without a log."""
    if node is not venue.nodes.get(node.name):
        return False
    if len(without_log(venue) | {node.name}) > tolerated(venue):
        return False
    node.kill(is_power_lost=draw.random() < 0.3)
    node.empty_volume()
    venue.world.seen["volume emptied"] += 1
    return True


def empty_volume(venue: Venue, draw: Random) -> None:
    """A node returns with an empty volume, now or directly after it has made a promise."""
    node = some_node(venue, draw)

    def strike(victim: Member) -> None:
        if _empty(venue, victim, draw):
            start_later(victim, draw.choice((MS, pause_ns(draw))))

    promise = draw.choice(("sends Vote", "confirms", ""))
    if not promise:
        strike(node)
        return

    def watch(name: str, event: str) -> bool:
        victim = venue.nodes.get(name)
        if event != promise or victim is None:
            return False
        venue.later(MS, lambda: strike(victim))
        return True

    venue.world.on_said.append(watch)


def empty_witness(venue: Venue, draw: Random) -> None:
    """A bare majority commits entries, and one of its nodes is emptied.

    That node and the nodes that missed the entries then start long before the others.
    """
    leader = venue.leader()
    if leader is None:
        return
    followers = [node for node in venue.nodes.values() if node is not leader]
    witness, *absent = draw.sample(followers, 1 + tolerated(venue))
    for node in absent:
        node.kill()

    def restart() -> None:
        _empty(venue, witness, draw)
        for node in venue.nodes.values():
            node.kill()
            is_early = node is witness or node in absent
            start_later(node, MS if is_early else draw.randrange(500, 2_500) * MS)

    venue.later(draw.randrange(100, 800) * MS, restart)


def long_delay(venue: Venue, draw: Random) -> None:
    """One host or all hosts are far away, with round trips of up to 300 ms."""
    network, names = venue.seams.network, [*venue.nodes, *venue.gateways]
    distant = draw.choice(([some_node(venue, draw).name], names))
    one_way_ns = draw.choice((30, 60, 150)) * MS
    for source, target in itertools.permutations(names, 2):
        if source in distant or target in distant:
            network.slow_ns[source, target] = one_way_ns
    venue.later(draw.randrange(500, 6_000) * MS, network.heal)


def narrow_link(venue: Venue, draw: Random) -> None:
    """All connections to one node share a few bytes a second, while it may have to catch up."""
    node, network = some_node(venue, draw), venue.seams.network
    network.bytes_per_s[node.name] = draw.choice((10_000, 50_000, 250_000))
    if draw.random() < 0.5:
        node.kill()
        start_later(node, pause_ns(draw))
    venue.later(draw.randrange(500, 6_000) * MS, network.heal)


KINDS: Final = {
    "emptied volume": empty_volume,
    "emptied witness": empty_witness,
    "long delay": long_delay,
    "narrow link": narrow_link,
}
