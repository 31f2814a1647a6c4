"""The demo: robots trade on a venue, its leaders are killed, and an audit compares the results.

Called by `oms demo` (which writes to the terminal) and by tests. One event loop for the robots, one
worker thread for all that blocks: status, audit, start of a node. Promises: the reported numbers of
lost and duplicated events come from comparing the robots' own records with the streams that every
node replays from the log.
"""

import asyncio
import contextlib
import random
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Final, TypeVar

from oms.admin.requests import NoAnswer, NodeRequests, NotTheLeader, RequestRefused
from oms.config import VenueConfig
from oms.local.demo.killer import Killer
from oms.local.health.verdict import leader_of
from oms.local.venue import LocalVenue, VenueError
from oms.messages.link import Status
from oms.testvenue.robots.auditor import Auditor, Judgement
from oms.testvenue.robots.crowd import Crowd
from oms.testvenue.robots.directory_watch import watch_directory
from oms.testvenue.robots.tally import spread

LOOK_S: Final = 0.5  # between two requests for the nodes' status
GLANCE_S: Final = 1.0  # between two audits
LINE_S: Final = 0.25  # between two updates of the live line
TELL_POLL_S: Final = 0.05
SETTLE_S: Final = 30.0
EQUAL_S: Final = 30.0
LAG_MAX: Final = 2_000  # a leader is killed only when followers are at most so many entries behind

_T = TypeVar("_T")


@dataclass(frozen=True, slots=True)
class Plan:
    """The options of the demo."""

    seconds: float | None
    kill_leader_every: float | None
    seed: int
    rate: float


@dataclass(slots=True)
class Line:
    """The content of the live line."""

    seconds: float = 0.0
    orders: int = 0
    trades: int = 0
    p50_us: float = 0.0
    p99_us: float = 0.0
    leader: str | None = None
    log_index: int = 0
    kills: int = 0
    lost: int = 0
    duplicated: int = 0
    last_kill: str = ""  # the result of the last kill, when it is known
    ending: str = ""  # what the end is waiting for


@dataclass(slots=True)
class Ending:
    """The results after the last outcome."""

    is_settled: bool = False
    nodes: list[Status] = field(default_factory=list)
    nodes_differ: str = ""
    judgement: Judgement = field(default_factory=Judgement)


class Demo:
    """One demo."""

    def __init__(self, venue: LocalVenue, config: VenueConfig, plan: Plan) -> None:
        self._venue = venue
        self._plan = plan
        draw = random.Random(plan.seed + 1)  # noqa: S311 - repeatable decisions, not a secret
        self.killer = Killer(venue, draw)
        self.crowd = Crowd(
            config, seed=plan.seed, rate=plan.rate, on_accepted=self.killer.on_accepted
        )
        self._worker = ThreadPoolExecutor(max_workers=1, thread_name_prefix="audit")
        self._auditor = Auditor(venue.requests(), self.crowd.robots)
        self._statuses: dict[str, Status | None] = {}
        self._started = time.monotonic()
        self._killing: asyncio.Task[None] | None = None  # kills a leader now and then
        self._kill_task: asyncio.Task[None] | None = None  # the current kill
        self._telling: asyncio.Task[None] | None = None  # finds out the result of the last kill
        self._has_begun = asyncio.Event()  # A kill that is requested earlier waits for the robots.
        self._last_kill = ""
        self._ending = ""
        self._judging_since = 0.0  # monotonic; 0: not yet

    async def run(self, stop: asyncio.Event, show: Callable[[Line], None]) -> Ending:
        """Trade until `stop` or the plan's end, then audit. Raises: the error of a robot."""
        await self.crowd.connect(self._venue.gateway_addresses)
        leader = await self._blocking(self._venue.leader)
        node_id = leader or self._venue.nodes[0].node_id
        directory = await self._blocking(lambda: self._auditor.learn(node_id))
        self.crowd.go_on(directory.instruments)
        self.killer.midnight_ns = self._auditor.midnight_ns
        self._has_begun.set()
        reading = asyncio.create_task(self.crowd.read())
        stop_trading = asyncio.Event()
        trading = asyncio.create_task(self.crowd.trade_singly(stop_trading))
        requests = NodeRequests(self._venue.nodes, self._venue.keys)
        watching = asyncio.create_task(watch_directory(self.crowd, requests))
        looking = [
            watching,
            asyncio.create_task(self._look()),
            asyncio.create_task(self._glance()),
            asyncio.create_task(self._show(show)),
        ]
        if self._plan.kill_leader_every is not None:
            self._killing = asyncio.create_task(self._kill_often(self._plan.kill_leader_every))
            looking.append(self._killing)
        try:
            await self._wait_for_end(stop, [reading, trading, *looking])
            stop.set()  # Also when the time is up, the next key skips the audit.
            self._ending = "waiting for the last responses"
            stop_trading.set()
            watching.cancel()
            await trading
            await self._end_killing()
            return await self._end(reading)
        finally:
            for task in [reading, trading, *looking, *filter(None, [self._telling])]:
                task.cancel()
            await asyncio.gather(reading, trading, *looking, return_exceptions=True)
            with contextlib.suppress(OSError):
                await self.crowd.close()
            self._worker.shutdown()

    def kill_leader(self) -> None:
        """Kill the leader, unless the last killed one is still down."""
        if self._kill_task is None or self._kill_task.done():
            self._kill_task = asyncio.create_task(self._kill_one())

    def hurry(self) -> None:
        """End without the final audit: `run` raises AuditError."""
        self._auditor.is_hurried = True

    def line(self) -> Line:
        """The current content of the live line."""
        tally = self.crowd.tally
        known = [item for item in self._statuses.values() if item is not None]
        leader = leader_of(known)
        p50_us, p99_us = tally.recent_us(0.5, 0.99)
        return Line(
            seconds=time.monotonic() - self._started,
            orders=tally.acknowledged,
            trades=tally.trades,
            p50_us=p50_us,
            p99_us=p99_us,
            leader=None if leader is None else leader.node_id,
            log_index=max((item.applied_index for item in known), default=0),
            kills=self.killer.kills.count,
            lost=self._auditor.lost,
            duplicated=self._auditor.duplicated,
            last_kill=self._last_kill,
            ending=self._comparing() if self._judging_since else self._ending,
        )

    def _comparing(self) -> str:
        """What is being compared, and how long it will take."""
        facts = sum(len(robot.seen) for robot in self.crowd.robots)
        judged = self._auditor.judged
        text = f"comparing {facts:,} received events with the logs of all nodes"
        if not judged:
            return text
        left_s = (time.monotonic() - self._judging_since) * (facts - judged) / judged
        return f"{text}: {left_s:.0f} s left"

    def report(self, ending: Ending) -> dict[str, object]:
        """The figures that `--json` prints."""
        tally, kills, judgement = self.crowd.tally, self.killer.kills, ending.judgement
        finding = judgement.finding
        return {
            "acknowledged": tally.acknowledged,
            "in_flight_at_kill": kills.in_flight,
            "lost": finding.lost,
            "duplicated": finding.duplicated,
            "unknown_resolved": tally.unknown_resolved,
            "leader_kills": kills.count,
            "failover_ms": spread(kills.failover_ms),
            "ack_us": tally.latency.summary_us(),
            "undelivered": finding.undelivered,
            "disordered": finding.disordered,
            "unresolved": finding.unresolved + self.crowd.in_flight,
            "live_mismatched": finding.live_mismatched,
            "streams_differ": judgement.streams_differ,
            "facts_compared": finding.facts_compared,
            "conserved": judgement.is_conserved,
            "digests_equal": not ending.nodes_differ,
            "nodes": [
                {"id": item.node_id, "log_index": item.applied_index, "digest": item.digest}
                for item in ending.nodes
            ],
            "rate": self._plan.rate,
            "traders": len(self.crowd.robots),
            "sent": tally.sent,
            "rejected": tally.rejected,
            "replaces_too_late": tally.ignored,
            "trades": tally.trades,
            "seconds": round(time.monotonic() - self._started, 1),
            "examples": [*finding.examples, *filter(None, [ending.nodes_differ])],
        }

    def is_clean(self, ending: Ending) -> bool:
        """Whether all promises were kept."""
        return (
            ending.is_settled
            and not ending.nodes_differ
            and ending.judgement.is_clean
            and not self.crowd.in_flight
        )

    async def _wait_for_end(self, stop: asyncio.Event, tasks: list[asyncio.Task[None]]) -> None:
        stopping = asyncio.create_task(stop.wait())
        try:
            done, _ = await asyncio.wait(
                [stopping, *tasks], timeout=self._plan.seconds, return_when=asyncio.FIRST_COMPLETED
            )
        finally:
            stopping.cancel()
        for task in done:
            if task is not stopping:
                task.result()  # raises the error that ended it

    async def _look(self) -> None:
        while True:
            self._statuses = await self._blocking(self._venue.statuses)
            await asyncio.sleep(LOOK_S)

    async def _glance(self) -> None:
        turn = 0
        while True:
            await asyncio.sleep(GLANCE_S)
            running = [name for name, item in self._statuses.items() if item is not None]
            if running:
                node_id = running[turn % len(running)]
                turn += 1
                # The node may die during the request; the next one goes to another node.
                with contextlib.suppress(NoAnswer, NotTheLeader, RequestRefused):
                    await self._blocking(lambda: self._auditor.glance(node_id))  # noqa: B023

    async def _show(self, show: Callable[[Line], None]) -> None:
        while True:
            show(self.line())
            await asyncio.sleep(LINE_S)

    async def _kill_often(self, every: float) -> None:
        while True:
            await asyncio.sleep(every)
            self.kill_leader()

    async def _kill_one(self) -> None:
        """Kill the leader when all nodes run and are close to each other."""
        await self._has_begun.wait()
        while True:
            statuses = list((await self._blocking(self._venue.statuses)).values())
            known = [item for item in statuses if item is not None]
            leader = leader_of(known)
            if leader is not None and len(known) == len(statuses):
                indexes = [item.applied_index for item in known]
                if max(indexes) - min(indexes) <= LAG_MAX:
                    if self._telling is not None:
                        self._telling.cancel()
                    self._telling = asyncio.create_task(self._tell(leader.node_id))
                    await self.killer.kill(leader.node_id, self.crowd)
                    return
            await asyncio.sleep(LOOK_S)

    async def _tell(self, killed: str) -> None:
        """Find out the result of a kill, when the new leader has accepted an order."""
        self.killer.has_recovered.clear()
        await self.killer.has_recovered.wait()
        failover_ms = self.killer.kills.failover_ms[-1]
        while True:
            with contextlib.suppress(NoAnswer, NotTheLeader, RequestRefused):
                leader = await self._blocking(self._venue.leader)
                if leader is not None:
                    for _ in range(2):  # what was seen before the first is in the log by the second
                        await self._blocking(lambda: self._auditor.glance(leader))  # noqa: B023
                    break
            await asyncio.sleep(TELL_POLL_S)
        self.killer.remember(killed, self.crowd.tally.recent_ns)
        self._last_kill = (
            f"{killed} was killed: orders were accepted again after {failover_ms:.0f} ms,"
            f" {self._auditor.lost} lost, {self._auditor.duplicated} duplicated"
        )

    async def _end_killing(self) -> None:
        """Stop killing leaders. A kill under way is completed, so that all nodes run."""
        for task in (self._killing, self._kill_task):
            if task is not None and not (task is self._kill_task and self.killer.is_busy):
                task.cancel()
        if self._kill_task is not None:
            await asyncio.gather(self._kill_task, return_exceptions=not self.killer.is_busy)

    async def _end(self, reading: asyncio.Task[None]) -> Ending:
        ending = Ending(is_settled=await self.crowd.settle(SETTLE_S))
        if reading.done():
            reading.result()
        try:
            ending.nodes = await self._blocking(lambda: self._venue.wait_equal(EQUAL_S))
        except VenueError as error:
            ending.nodes_differ = str(error)
        self._judging_since = time.monotonic()
        ending.judgement = await self._blocking(self._auditor.judge)
        return ending

    async def _blocking(self, work: Callable[[], _T]) -> _T:
        return await asyncio.get_running_loop().run_in_executor(self._worker, work)
