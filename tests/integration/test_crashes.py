"""What clients receive when parts of the venue die: real processes, robots trading, real kills.

Every test ends with the same evidence: what came to each client over all its connections is,
byte for byte, what every node replays; the robots' own records agree with the state; and the
committed log, read from the journals and played to both engines, explains every event.
"""

import asyncio
import signal

import pytest

from oms.bounds import EVENT_BYTES
from tests.support.crash_evidence import run
from tests.support.crash_load import BURST, PATIENCE_S
from tests.support.node_rig import Rig, replay_events

pytestmark = [
    pytest.mark.integration, pytest.mark.timeout(180),
    pytest.mark.usefixtures("witnessed"),
]  # fmt: skip


async def a_follower_dies(load):
    """Two of three go on without a pause; the third comes back to the same state."""
    leader = await load.leader()
    follower = load.draw.choice([n.node_id for n in load.venue.nodes if n.node_id != leader])
    await load.kill(follower)
    await load.acknowledged(300)
    await load.restart(follower)


async def each_leader_dies(load):
    """In turn, with orders on their way to it."""
    for _ in range(3):
        leader = await load.leader()
        assert await load.kill(leader) > 0
        await load.acknowledged(150)
        await load.restart(leader)


async def a_leader_without_followers_dies(load):
    """It acknowledges nothing; the others go on without its last entries, and it gives them up."""
    leader = await load.leader()
    followers = [node.node_id for node in load.venue.nodes if node.node_id != leader]
    await load.kill(*followers)
    await asyncio.sleep(load.draw.random())
    await load.kill(leader)
    for name in followers:
        load.venue.start_node(name)
    await load.acknowledged(200)
    await load.restart(leader)


async def all_nodes_die(load):
    """At one instant: what a client has received is in the journals of a majority."""
    names = [node.node_id for node in load.venue.nodes]
    assert await load.kill(*names) > 0
    await load.blocking(lambda: load.venue.start(PATIENCE_S))
    await load.acknowledged(200)


DEATHS = [a_follower_dies, each_leader_dies, a_leader_without_followers_dies, all_nodes_die]


def test_killed_nodes_lose_and_repeat_nothing(venue, config, seed):
    """One death after the other, in an order that the seed draws."""

    async def script(load):
        for death in load.draw.sample(DEATHS, len(DEATHS)):
            print(death.__name__)
            await death(load)

    run(venue, config, seed, script)


def test_a_frozen_leader_wakes_up_and_tells_nothing_twice(venue, config, seed):
    """It still believes that it leads, and the other nodes have another leader."""

    published: dict[int, bytes] = {}

    async def script(load):
        with Rig(venue) as rig:  # which itself refuses two truths about one event
            listening = asyncio.create_task(listen(rig))
            await load.wait(lambda: len(rig.roles) == len(venue.nodes), "a word of every node")
            leader = await load.leader()
            await load.aim()
            venue.kill(leader, signal.SIGSTOP)
            try:
                await load.acknowledged(300)
            finally:
                venue.kill(leader, signal.SIGCONT)
            await load.acknowledged(200)
            listening.cancel()
            await asyncio.gather(listening, return_exceptions=True)
            published.update(rig.engine)

    run(venue, config, seed, script)
    written = replay_events(venue, "n1")
    assert len(published) > 500
    for event_seq, record in published.items():
        assert written[(event_seq - 1) * EVENT_BYTES : event_seq * EVENT_BYTES] == record


async def listen(rig):
    """Read what every node publishes."""
    while True:
        rig.read(0)
        await asyncio.sleep(0.01)


def test_a_frozen_gateway_loses_its_sessions_to_the_other_one(venue, config, seed):
    """Silent beyond its lease, it is logged out; awake, it must not go on as if nothing was."""

    async def script(load):
        before = gateways_lost(venue)  # by other tests
        await load.aim()
        venue.kill("g1", signal.SIGSTOP)
        try:
            await load.wait(lambda: gateways_lost(venue) > before, "the lease's end")
            load.crowd.burst(BURST)
        finally:
            venue.kill("g1", signal.SIGCONT)
        await load.wait(
            lambda: all(len(client.resent) > 1 for client in load.clients.values()), "new logins"
        )
        await load.acknowledged(200)

    load = run(venue, config, seed, script)
    assert sum(client.resent[1] for client in load.clients.values()) > 0


def gateways_lost(venue):
    """How often a leader has given a gateway up."""
    logs = [venue.log_file(node.node_id).read_text() for node in venue.nodes]
    return sum(log.count("gateway_lost") for log in logs)


def test_killed_gateways_hand_their_sessions_over_exactly(venue, config, seed):
    """Clients ask the other gateway for the next message and send again what has no outcome."""

    async def script(load):
        clients = load.clients.values()
        for logins, name in enumerate(("g1", "g2", "g1"), start=2):
            assert await load.kill(name) > 0
            await load.wait(
                lambda: all(len(client.resent) >= logins for client in clients),  # noqa: B023
                f"logins beside {name}",
            )
            await load.acknowledged(100)
            await load.blocking(lambda: venue.start(PATIENCE_S))

    load = run(venue, config, seed, script)
    assert sum(sum(client.resent) for client in load.clients.values()) > 0


def test_a_leader_that_is_stopped_under_load_leaves_no_gap(venue, config, seed):
    """Every node is restarted once, as for maintenance: nothing is lost or repeated."""

    async def script(load):
        for _ in range(3):
            leader = await load.leader()
            said = venue.log_file(leader).read_text().count("not_handed_over")
            await load.aim()
            venue.kill(leader, signal.SIGTERM)
            assert await load.blocking(lambda: venue.wait_gone(leader, PATIENCE_S))  # noqa: B023
            # Terms are not counted: a machine that is busy elsewhere may elect once more.
            assert venue.log_file(leader).read_text().count("not_handed_over") == said
            await load.acknowledged(50)
            await load.restart(leader)

    run(venue, config, seed, script)
