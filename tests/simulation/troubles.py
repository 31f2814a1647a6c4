"""What goes wrong at any moment: processes, machines, ways, disks, clocks, clients.

Each is a kind of fault: it is given the venue and its own random numbers, hits, and sees to it that
whatever it broke is whole again later.
"""

import random

from tests.simulation.disk import Order
from tests.simulation.hits import (
    Venue,
    archive,
    cut_apart,
    pause_ns,
    some_node,
    start_later,
    tolerated,
)
from tests.simulation.world import MS, SECOND, Process
from tests.simulation.zmq_sockets import NO_LIMIT


def kill_node(venue: Venue, draw: random.Random) -> None:
    """SIGKILL, and a new start."""
    node = some_node(venue, draw)
    node.kill()
    start_later(node, pause_ns(draw))


def kill_two(venue: Venue, draw: random.Random) -> None:
    """Two nodes are killed at once. Three nodes lose their majority, and five keep it."""
    for node in draw.sample(list(venue.nodes.values()), 2):
        node.kill()
        start_later(node, pause_ns(draw))


def fail_several(venue: Venue, draw: random.Random) -> None:
    """The largest minority or the smallest majority fails at once, each node in its own way."""
    first = some_node(venue, draw)
    others = [node for node in venue.nodes.values() if node is not first]
    for node in (first, *draw.sample(others, tolerated(venue) - draw.choice((1, 1, 0)))):
        blow = draw.choice(("kill", "power", "pause"))
        if blow == "pause":
            node.pause(pause_ns(draw))
        else:
            node.kill(is_power_lost=blow == "power")
            start_later(node, pause_ns(draw))


def split(venue: Venue, draw: random.Random) -> None:
    """The largest minority is cut off from the majority. Its nodes still reach each other."""
    first = some_node(venue, draw).name
    others = [name for name in venue.nodes if name != first]
    minority = [first, *draw.sample(others, tolerated(venue) - 1)]
    cut_apart(venue, minority, [name for name in others if name not in minority])
    venue.later(draw.randrange(50, 4_000) * MS, venue.seams.network.heal)


def die_at_io(venue: Venue, draw: random.Random) -> None:
    """A node is killed at one of its next calls that change its disk."""
    node = some_node(venue, draw)
    if node.is_up:
        order = Order(draw.randrange(1, 12), is_power_lost=False, is_after=draw.random() < 0.5)
        venue.seams.disk.orders[node.name] = order
        start_later(node, pause_ns(draw) + 100 * MS)


def cut_power(venue: Venue, draw: random.Random) -> None:
    """A machine loses its power at one of its next calls: what is not synced may be gone."""
    node = some_node(venue, draw)
    if node.is_up:
        order = Order(draw.randrange(1, 12), is_power_lost=True, is_after=draw.random() < 0.5)
        venue.seams.disk.orders[node.name] = order
        start_later(node, pause_ns(draw) + 100 * MS)


def cut_all_power(venue: Venue, draw: random.Random) -> None:
    """All at once, in the middle of whatever they do."""
    for node in venue.nodes.values():
        node.kill(is_power_lost=True)
        start_later(node, draw.randrange(1_000) * MS)


def kill_gateway(venue: Venue, draw: random.Random) -> None:
    """SIGKILL, and a new start."""
    gateway = draw.choice(list(venue.gateways.values()))
    gateway.kill(is_power_lost=draw.random() < 0.3)
    start_later(gateway, pause_ns(draw))


def pause(venue: Venue, draw: random.Random) -> None:
    """SIGSTOP and SIGCONT."""
    every: list[Process] = [*venue.nodes.values(), *venue.gateways.values()]
    process: Process = some_node(venue, draw) if draw.random() < 0.6 else draw.choice(every)
    process.pause(pause_ns(draw))


def partition(venue: Venue, draw: random.Random) -> None:
    """Nothing gets from here to there; back, it may."""
    names = [*venue.nodes, *venue.gateways]
    one = some_node(venue, draw).name
    network = venue.seams.network
    others = [name for name in names if name != one]
    for other in draw.sample(others, draw.randrange(1, len(others) + 1)):
        which = draw.randrange(3)
        if which != 1:
            network.cut(one, other)
        if which != 2:
            network.cut(other, one)
    venue.later(draw.randrange(50, 4_000) * MS, network.heal)


def slow_way(venue: Venue, draw: random.Random) -> None:
    """Everything between two of them takes longer."""
    names = [*venue.nodes, *venue.gateways]
    one, other = draw.sample(names, 2)
    network = venue.seams.network
    network.slow_ns[one, other] = draw.choice((5, 50, 400)) * MS
    venue.later(draw.randrange(50, 3_000) * MS, network.heal)


def slow_disk(venue: Venue, draw: random.Random) -> None:
    """Every sync takes long. The power may fail meanwhile, also just after a snapshot."""
    node = some_node(venue, draw)
    name, slow = node.name, venue.seams.disk.slow
    slow[name] = draw.choice((10, 60, 400)) * MS

    def end() -> None:
        slow.pop(name, None)

    def cut() -> None:
        node.kill(is_power_lost=True)
        start_later(node, pause_ns(draw))

    lasts_ms = draw.randrange(100, 3_000)
    venue.later(lasts_ms * MS, end)
    if draw.random() < 0.5:
        cut_ms = draw.randrange(lasts_ms)
        venue.later(cut_ms * MS, cut)
        if draw.random() < 0.5:
            venue.later(max(0, cut_ms - draw.randrange(300)) * MS, node.want_snapshot)


def stop_node(venue: Venue, draw: random.Random) -> None:
    """SIGTERM: a leader hands over first."""
    node = some_node(venue, draw)
    if node.node is not None:
        node.node.wakeup.is_stop_wanted = True
        node.wake()
        start_later(node, pause_ns(draw) + SECOND)


def transfer(venue: Venue, draw: random.Random) -> None:
    """The leader is asked to hand over."""
    leader = venue.leader()
    if leader is not None:
        to = draw.choice([None, *(name for name in venue.nodes if name != leader.name)])
        refusal = leader.guard(lambda: leader.log.transfer(to))
        venue.world.note("transfer", refusal)
        venue.world.seen["handed over"] += refusal == ""
        leader.wake()


def snapshot_now(venue: Venue, draw: random.Random) -> None:
    """A snapshot is due on one or all of them, at this very moment."""
    for node in draw.sample(list(venue.nodes.values()), draw.choice((1, len(venue.nodes)))):
        node.want_snapshot()


def full_disk(venue: Venue, draw: random.Random) -> None:
    """No space for a while, on one of them or on most."""
    disk = venue.seams.disk
    count = draw.choice((1, tolerated(venue), tolerated(venue) + 1, len(venue.nodes)))
    for node in draw.sample(list(venue.nodes.values()), count):
        disk.full[node.name] = None
    venue.later(draw.randrange(200, 4_000) * MS, disk.full.clear)


def io_error(venue: Venue, draw: random.Random) -> None:
    """The next sync fails: the node must not go on."""
    node = some_node(venue, draw)
    if node.is_up:
        venue.seams.disk.broken[node.name] = None
        start_later(node, pause_ns(draw) + 200 * MS)


def clock_jump(venue: Venue, draw: random.Random) -> None:
    """One machine's wall clock is wrong for a while."""
    process: Process = some_node(venue, draw)
    if draw.random() < 0.3:
        process = draw.choice(list(venue.gateways.values()))
    process.skew_ns = draw.choice((-1, 1)) * draw.choice((20, 70, 1_000, 30_000)) * MS

    def end() -> None:
        process.skew_ns = 0

    venue.later(draw.randrange(100, 5_000) * MS, end)


def set_clocks(venue: Venue, draw: random.Random) -> None:
    """The clock that all processes of a machine share is set, and set right again."""
    everybody: list[Process] = [*venue.nodes.values(), *venue.gateways.values()]
    skew_ns = draw.choice((-1, -1, 1)) * draw.choice((20, 70, 1_000, 30_000)) * MS

    def set_all(skew_ns: int) -> None:
        for process in everybody:
            process.skew_ns = skew_ns

    set_all(skew_ns)
    venue.later(draw.randrange(100, 5_000) * MS, lambda: set_all(0))


def small_buffers(venue: Venue, draw: random.Random) -> None:
    """Every queue of messages is short for a while: senders block, publications drop."""
    fabric = venue.seams.fabric
    fabric.limit = draw.choice((0, 1, 3, 10))

    def end() -> None:
        fabric.limit = NO_LIMIT

    venue.later(draw.randrange(50, 2_500) * MS, end)


def flap(venue: Venue, draw: random.Random) -> None:
    """A client's connections break, a few times in a row."""
    trader = draw.choice(venue.traders)
    for number in range(draw.randrange(1, 4)):
        when_ns = number * draw.randrange(5, 400) * MS
        venue.later(when_ns, lambda: venue.seams.network.reset(trader))


def break_links(venue: Venue, draw: random.Random) -> None:
    """All connections of a node or a gateway break at once; it lives."""
    every: list[Process] = [*venue.nodes.values(), *venue.gateways.values()]
    venue.seams.network.reset(draw.choice(every))


def restart_client(venue: Venue, draw: random.Random) -> None:
    """A client's process dies; the next one reads everything from the first message on."""
    trader = draw.choice(venue.traders)
    trader.kill(is_power_lost=draw.random() < 0.3)
    start_later(trader, draw.randrange(10, 1_500) * MS)


def flip_bit(venue: Venue, draw: random.Random) -> None:
    """A node is killed, and one bit of its files is another when it starts again. One node in a
    run: never all good copies. If it refuses to start, its owner puts the bit back.
    """
    node, disk = some_node(venue, draw), venue.seams.disk
    if venue.world.seen["bit flipped"]:
        return
    node.kill()
    if disk.flip(node.name, draw):
        venue.world.seen["bit flipped"] += 1
    start_later(node, pause_ns(draw))


def archive_logs(venue: Venue, draw: random.Random) -> None:
    """The log before a durable snapshot leaves the journals, on most of them: a node that was away
    too long is brought up by a snapshot, and fetches the outputs.
    """
    for node in venue.nodes.values():
        if draw.random() >= 0.2:
            archive(venue, node)


def repeat_messages(venue: Venue, draw: random.Random) -> None:
    """For a while messages between gateways and nodes come twice."""
    fabric = venue.seams.fabric
    fabric.repeats = draw.choice((0.02, 0.2, 1.0))

    def end() -> None:
        fabric.repeats = 0.0

    venue.later(draw.randrange(50, 2_500) * MS, end)


def swap_messages(venue: Venue, draw: random.Random) -> None:
    """For a while messages between gateways and nodes overtake each other."""
    fabric = venue.seams.fabric
    fabric.swaps = draw.choice((0.02, 0.2, 0.8))

    def end() -> None:
        fabric.swaps = 0.0

    venue.later(draw.randrange(50, 2_500) * MS, end)


def log_in_twice(venue: Venue, draw: random.Random) -> None:
    """Somebody else logs in as a user who is logged in, reads all, and is gone again."""
    visitor = venue.visitor(draw.choice(venue.traders).user)
    visitor.start()
    venue.later(draw.randrange(1, 1_500) * MS, visitor.kill)


def raise_capacities(venue: Venue, draw: random.Random) -> None:
    """The nodes rebuild their state at one log entry, in the middle of everything."""
    if venue.administrator is not None:
        venue.administrator.enlarge(draw)


def roll_day(venue: Venue, _draw: random.Random) -> None:
    """The day ends and the next begins, in the middle of everything."""
    if venue.administrator is not None:
        venue.administrator.roll()
