"""The processes of the venue and its clients: the product's own code, on the simulation's seams.

A node is `oms.venue.node.main.Node` with its `Loop`, turned by virtual time; a gateway is
`oms.gateways.binary.main.Gateway` on a virtual asyncio loop; a client is
`oms.client.aio.AsyncClient` with a tape, and a trader that uses it.
"""

import abc
import asyncio
from collections.abc import Callable
from pathlib import Path
from typing import cast

import msgspec

from oms.config import GatewaySettings, NodeSettings, SettingsError, load
from oms.gateways.binary.main import Gateway
from oms.runtime.process_log import Log
from oms.venue.node.clocks.clock import Clock
from oms.venue.node.engine import make_engine
from oms.venue.node.loop import Loop
from oms.venue.node.main import Node
from oms.venue.replication.raft_log import RaftLog
from tests.simulation.event_loop import VirtualLoop
from tests.simulation.gateway_reads import GatewayRead, read_forever
from tests.simulation.member import Committed, Member, SaidLog
from tests.simulation.seams import Seams
from tests.simulation.world import MS, NEVER, SECOND, Process, World


class TurnedLoop(Loop):
    """Turned from outside: it never sleeps in a turn, and is asked afterwards for how long."""

    def _turn(self) -> None:
        """One turn of the steady loop if it is active, and then a general turn if one is due."""
        if self._steady.is_active:
            ready = self._steady.turn()
            if ready is None:
                return
        else:
            ready = self._polling.wait(0)
        self._general_turn(ready)
        self._prepare_wait()

    def sleep_ms(self) -> int:
        """Until when nothing needs doing."""
        return self._steady.sleep_ms() if self._steady.is_active else self._sleep_ms()


class NodeClock(Clock):
    """A node's clocks."""

    def __init__(self, world: World) -> None:
        self.now_ns = world.wall_ns
        self.monotonic_ns = self.boottime_ns = world.monotonic_ns


class NodeProcess(Member):
    """One node of a venue."""

    def __init__(self, seams: Seams, name: str, settings: Path, on_commit: Committed) -> None:
        super().__init__(seams, name, on_commit)
        self._settings = settings
        self.cluster_id = int(load(settings, NodeSettings).cluster_id, 16)
        self.on_emptied: Callable[[str], None] = lambda _name: None
        self.archive_days = seams.world.stream(f"archive days {name}").choice((0, 0, 1, 2, 3))
        self.on_start: Callable[[str], None] = lambda _name: None  # before it reads its disk
        self.node: Node | None = None
        self._loop: TurnedLoop | None = None
        self.is_stopping = False
        self._hand_over_until_ns = 0

    @property
    def log(self) -> RaftLog | None:
        """Its log, while it runs."""
        return None if self.node is None else cast("RaftLog", self.node.parts.log)

    def digest(self) -> int | None:
        """Of its engine's state."""
        return None if self.node is None else self.node.parts.replica.engine.digest()

    def want_snapshot(self) -> None:
        """One is due at the next entry."""
        if self.node is not None:
            self.node.parts.snapshots._next = -(1 << 62)  # A leader adds its patience to this.

    def snapshot_index(self) -> int:
        """What its newest durable snapshot covers, 0: there is none."""
        newest = None if self.node is None else self.node.parts.snapshots.newest()
        return 0 if newest is None else newest.log_index

    def empty_volume(self, *, is_joining: bool = False) -> None:
        super().empty_volume(is_joining=is_joining)
        self.on_emptied(self.name)

    def begin(self) -> None:
        """Settings, objects, loop, as `oms.venue.node.main` does."""
        self.revive()
        self.is_stopping = False
        self.on_start(self.name)
        settings = load(self._settings, NodeSettings)
        settings = msgspec.structs.replace(settings, archive_days=self.archive_days)
        log = cast("Log", SaidLog(self.world, self.name))
        try:
            self.node = Node(settings, log, make_engine(settings.engine), NodeClock(self.world))
        except (SettingsError, OSError) as error:
            self.refuse(str(error))
            return
        self._loop = TurnedLoop(self.node.parts)

    def turn(self) -> int:
        """One turn of its loop, or what comes behind the last."""
        node, loop = self.node, self._loop
        assert node is not None
        assert loop is not None
        if node.wakeup.is_end_wanted and not self._is_handing_over(node, loop):
            self._end(node)
            return NEVER
        loop._turn()
        now_ns = self.world.now_ns
        if node.wakeup.is_end_wanted or loop._polling._poller.poll(0):
            return now_ns
        return now_ns + loop.sleep_ms() * MS

    def _is_handing_over(self, node: Node, loop: Loop) -> bool:
        """As `Loop.run` does when it ends, a turn at a time."""
        if not self.is_stopping:
            self.is_stopping = True
            if loop._status.role != "leader" or loop._is_fenced or node.parts.log.transfer(None):
                return False
            self._hand_over_until_ns = self.world.now_ns + SECOND
        return (
            loop._status.role == "leader"
            and not loop._is_fenced
            and self.world.now_ns < self._hand_over_until_ns
            and node.parts.log.status().is_transferring
        )

    def _end(self, node: Node) -> None:
        """The process ends, or replaces itself by a new one."""
        node._stop()
        self.world.note("stopped", self.name)
        is_again = node.wakeup.is_restart_wanted and not node.wakeup.is_stop_wanted
        self.kill()
        if is_again:
            self.start_again(20 * MS)

    def died(self, *, is_power_lost: bool) -> None:
        """With everything in memory."""
        self.node = self._loop = None
        super().died(is_power_lost=is_power_lost)


class LoopProcess(Process):
    """A process that is an asyncio loop."""

    def __init__(self, seams: Seams, name: str) -> None:
        super().__init__(seams.world, name)
        self.seams = seams
        self.loop: VirtualLoop | None = None
        self.graves: list[object] = []

    def begin(self) -> None:
        """A new loop."""
        self.seams.network.set_power(self.name, is_on=True)
        loop = self.loop = VirtualLoop(self, self.seams.network, self.seams.fabric)
        loop.run_as(lambda: self.begin_in(loop))

    @abc.abstractmethod
    def begin_in(self, loop: VirtualLoop) -> None:
        """What runs in it."""

    def step(self) -> int:
        """One turn."""
        assert self.loop is not None
        return self.loop.turn()

    def died(self, *, is_power_lost: bool) -> None:
        """Everything is gone; what is left of it is kept, so that no destructor runs meanwhile."""
        self.graves += [self.loop, *vars(self).values()]
        self.loop = None
        self.seams.forget(self, is_power_lost=is_power_lost)
        if is_power_lost:
            self.seams.network.set_power(self.name, is_on=False)


class GatewayProcess(LoopProcess):
    """One gateway."""

    def __init__(self, seams: Seams, name: str, settings: Path) -> None:
        super().__init__(seams, name)
        self._settings = settings
        self._task: asyncio.Task[None] | None = None
        self.gateway: Gateway | None = None
        self.reads: list[GatewayRead] | None = None  # With a list, the gateway reads the state.

    def begin_in(self, loop: VirtualLoop) -> None:
        """As `oms.gateways.binary.main` does."""
        settings = load(self._settings, GatewaySettings)
        self.gateway = Gateway(settings, cast("Log", SaidLog(self.world, self.name)))
        self._task = loop.create_task(self.gateway.run())
        if self.reads is not None:
            draw = self.world.stream(f"reads {self.name} {self.life}")
            reading = read_forever(self.name, self.gateway.link, draw, self.reads)
            self._reading = loop.create_task(reading)
