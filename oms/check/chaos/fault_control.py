"""What all faults share: choosing the moment, counting, and waiting until the venue is whole.

Called by the faults (`process_faults.py` and others). Promises: processes are killed, and power is
cut, while orders are under way (the robots send a burst, and a random moment follows); `whole`
returns when all nodes run, are connected and have nearly the same log.
"""

import asyncio
import random
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final, NamedTuple, TypeVar

from oms.check.chaos.arena import READ, Arena
from oms.check.chaos.clients import Clients
from oms.check.chaos.kinds import Fault
from oms.check.chaos.plain_subscriber import PlainSubscriber
from oms.check.history import SUFFIX, Clock, Recorder
from oms.local.venue import LocalVenue, VenueError
from oms.messages.link import Status

AIM_MAX_S: Final = 0.004  # a kill follows the robots' burst within this time
AIM_BURST: Final = 4
AIM_TRIES: Final = 200
LOOK_S: Final = 0.05
LAG_MAX: Final = 500  # entries that a node may be behind when the next fault begins
PATIENCE_S: Final = 30.0  # time for a venue without a fault to be whole again

_T = TypeVar("_T")


@dataclass(slots=True)
class Done:
    """The counters of a run."""

    faults: Counter[str] = field(default_factory=Counter)
    kills: int = 0  # processes ended by SIGKILL; power cuts are not counted
    power_cuts: int = 0  # of one or several nodes
    in_flight: list[int] = field(default_factory=list)  # orders without an answer at each kill
    failover_ms: list[float] = field(default_factory=list)  # after the death of a leader alone


@dataclass(slots=True)
class GuestLogins:
    """The passwords and histories for second logins as one of the robots."""

    passwords: dict[str, str]
    folder: Path
    clock: Clock
    count: int = 0

    def record(self, user: str) -> Recorder:
        """A recorder for a second login, apart from the robot's own."""
        self.count += 1
        return Recorder(self.folder / f"{user}-{self.count}{SUFFIX}", user, self.clock)


@dataclass(eq=False)
class FaultControl:
    """The state of one run, on its event loop. Blocking calls are made by the worker thread."""

    arena: Arena
    crowd: Clients
    worker: ThreadPoolExecutor
    draw: random.Random
    guest_logins: GuestLogins
    plain_subscriber: PlainSubscriber
    done: Done = field(default_factory=Done)
    midnight_ns: int = 0
    _struck_at: float = 0.0  # perf_counter at the start of a fail-over
    _dead_from_ns: int = 0  # wall clock: later stamps are not the old leader's
    _failed_over: asyncio.Event = field(default_factory=asyncio.Event)

    @property
    def venue(self) -> LocalVenue:
        return self.arena.venue

    def on_accepted(self, timestamp_ns: int) -> None:
        """A client has received an acceptance that the venue stamped so long after midnight."""
        if self._dead_from_ns and self.midnight_ns + timestamp_ns > self._dead_from_ns:
            self.done.failover_ms.append((time.perf_counter() - self._struck_at) * 1000)
            self._dead_from_ns = 0
            self._failed_over.set()

    async def whole(self) -> str:
        """Wait until the venue is whole again. Returns the leader. Raises: VenueError."""

        def is_whole(statuses: list[Status]) -> bool:
            indexes = [item.applied_index for item in statuses]
            return (
                any(item.accepting for item in statuses)
                and max(indexes) - min(indexes) <= LAG_MAX
                and all(item.room == "ample" and not item.is_joining for item in statuses)
            )

        statuses = await self.until(
            is_whole,
            "there is no leader, or a node is unresponsive, far behind or out of disk space",
            is_everybody_wanted=True,
        )
        return max((item.accepting, item.term, item.node_id) for item in statuses)[2]

    async def until(
        self, is_so: Callable[[list[Status]], bool], why: str, *, is_everybody_wanted: bool = False
    ) -> list[Status]:
        """Wait until `is_so` is true for the answering nodes, or for all. Raises: VenueError."""
        deadline = time.monotonic() + PATIENCE_S
        while time.monotonic() < deadline:
            statuses = list((await self.in_worker(self.venue.statuses)).values())
            known = [item for item in statuses if item is not None]
            if known and (len(known) == len(statuses) or not is_everybody_wanted) and is_so(known):
                return known
            await asyncio.sleep(LOOK_S)
        raise not_whole(why)

    async def trades_without(self, names: Sequence[str]) -> None:
        """Wait until an order that is sent from now on is acknowledged. Raises: VenueError."""
        earlier = self.crowd.tally.acknowledged + self.crowd.in_flight
        deadline = time.monotonic() + PATIENCE_S
        while self.crowd.tally.acknowledged <= earlier:
            if time.monotonic() > deadline:
                raise not_whole(f"no new order was acknowledged without {' and '.join(names)}")
            await asyncio.sleep(LOOK_S)

    async def aim(self) -> int:
        """Have the robots send orders. Returns how many are under way."""
        for _ in range(AIM_TRIES):
            self.crowd.burst(AIM_BURST)
            await asyncio.sleep(self.draw.random() * AIM_MAX_S)
            if self.crowd.in_flight:
                break
        return self.crowd.in_flight

    def in_worker(self, work: Callable[[], _T]) -> Awaitable[_T]:
        return asyncio.get_running_loop().run_in_executor(self.worker, work)

    def note(self, in_flight: int, *, kills: int = 0, power_cuts: int = 0) -> None:
        """Count processes that are killed now."""
        self.crowd.note_kill()
        self._struck_at = time.perf_counter()
        self.done.in_flight.append(in_flight)
        self.done.kills += kills
        self.done.power_cuts += power_cuts

    def leader_is_gone(self) -> None:
        """The leader is dead: later acceptances are a new leader's."""
        self._failed_over.clear()
        self._dead_from_ns = time.time_ns()

    async def failed_over(self) -> str:
        """Wait until a new leader has accepted an order. Returns the time as text."""
        try:
            await asyncio.wait_for(self._failed_over.wait(), PATIENCE_S)
        except TimeoutError:
            raise not_whole("no order has been accepted since the leader failed") from None
        return f", orders resumed after {self.done.failover_ms[-1]:.0f} ms"


class DueFault(NamedTuple):
    """A fault that is due, with the present leader and followers."""

    control: FaultControl
    fault: Fault
    leader: str
    follower: str  # chosen by the fault
    follows: str  # another follower

    @property
    def arena(self) -> Arena:
        return self.control.arena

    @property
    def either(self) -> str:
        """The leader or the chosen follower, by the seed."""
        return self.leader if self.fault.seed % 2 else self.follower

    def expendable(self, count: int) -> list[str]:
        """Nodes that may lose the start of their log. The checker needs the last node's log."""
        names = self.arena.node_ids[:-1]
        return [names[(self.fault.choice + at) % len(names)] for at in range(count)]

    @property
    def gateway(self) -> str:
        names = self.arena.gateway_names
        return names[self.fault.choice % len(names)]

    async def end(
        self,
        names: Sequence[str],
        blow: Callable[[], None],
        bring_back: Callable[[Sequence[str]], None],
        in_flight: int | None = None,
        *,
        kills: int = 0,
        power_cuts: int = 0,
    ) -> str:
        """End processes by `blow` and start them again; `in_flight` None: with new orders first."""
        if in_flight is None:
            in_flight = await self.control.aim()
        self.control.note(in_flight, kills=kills, power_cuts=power_cuts)
        await self.control.in_worker(blow)
        if list(names) != [self.leader]:
            return await self.bring_back(names, bring_back, in_flight)
        self.control.leader_is_gone()
        told = await self.bring_back(names, bring_back, in_flight)
        return told + await self.control.failed_over()

    async def bring_back(
        self, names: Sequence[str], bring_back: Callable[[Sequence[str]], None], in_flight: int
    ) -> str:
        """Start ended processes again after a while. Returns a description."""
        await asyncio.sleep(self.fault.lasts_s)
        await self.control.in_worker(lambda: bring_back(names))
        return f"{' '.join(names)}, {in_flight} in flight, back after {self.fault.lasts_s:.1f} s"


def not_whole(why: str) -> VenueError:
    """The error for a venue that does not recover from a fault."""
    return VenueError(
        what=f"the venue has not recovered {PATIENCE_S:.0f} s after the last fault",
        why=why,
        do="read the nodes' logs in `logs/` in the venue's directory",
        read=READ,
    )
