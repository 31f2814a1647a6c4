"""One run of `oms chaos`: clients trade and record, faults are caused, the checker compares.

Called by `oms chaos` and by tests. One event loop for the clients, one worker thread for all that
blocks. Promises: only the checker (`oms.check`) decides about lost, repeated and reordered events,
from the clients' histories and the nodes' log on disk. A run with few acceptances, or without
orders under way at the kills, proves nothing and does not pass.
"""

import asyncio
import contextlib
import itertools
import os
import platform
import random
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Final

from oms.check import log_source
from oms.check.chaos.arena import READ, Arena
from oms.check.chaos.clients import HTTP_TRADERS, SIGNS, Clients
from oms.check.chaos.fault_control import Done, FaultControl, GuestLogins
from oms.check.chaos.http_identity import CERTIFICATE, give_key, trusting
from oms.check.chaos.kinds import NEEDS_DISKS, round_of, schedule
from oms.check.chaos.plain_subscriber import PlainSubscriber
from oms.check.chaos.read_checks import ReadResults
from oms.check.chaos.record import Mark, RunRecord, Timeline
from oms.check.chaos.rest_reader import RestReader
from oms.check.chaos.strike import strike
from oms.check.chaos.subscriber import Booking, Subscriber
from oms.check.chaos.trader import Gateways
from oms.check.history import HISTORIES, SUFFIX, Clock, Recorder
from oms.check.judge import check
from oms.check.log_source import LOG_FILE
from oms.check.verdict import Verdict
from oms.config import VenueConfig
from oms.local.venue import VenueError
from oms.testvenue.robots.auditor import Auditor
from oms.testvenue.robots.tally import spread

ORDERS_A_MINUTE_MIN: Final = 1_000
SETTLE_S: Final = 60.0
EQUAL_S: Final = 60.0
SPOKEN: Final = {"fix": "FIX", "http": "HTTP", "grpc": "gRPC"}  # gRPC where it is installed


@dataclass(frozen=True, slots=True)
class Plan:
    """The options of a run."""

    seconds: float  # infinite with `rounds`
    seed: int
    rate: float
    names: Sequence[str]
    folder: Path  # for histories and log
    rounds: int = 0  # ends after so many; 0: after `seconds`


@dataclass(slots=True)
class Outcome:
    """The results of a run."""

    done: Done = field(default_factory=Done)
    timeline: Timeline = field(default_factory=Timeline)
    acknowledged: int = 0
    others: dict[str, dict[str, int]] = field(default_factory=dict)  # counters by protocol
    unknown_resolved: int = 0
    seconds: float = 0.0  # of trading
    unsettled: int = 0  # orders without a known outcome at their client
    not_whole: str = ""  # why the venue did not recover, if so
    nodes_differ: str = ""
    verdict: Verdict = field(default_factory=Verdict)
    booking: Booking = field(default_factory=Booking)
    reads: ReadResults = field(default_factory=ReadResults)

    def broken(self) -> list[str]:
        violations, unsettled = self.verdict.violations, self.unsettled
        found = [
            f"{violations:,} violations, see above" if violations else "",
            self.not_whole,
            self.nodes_differ,
            *self.booking.problems,
            *self.reads.problems,
            f"{unsettled:,} orders have no outcome at their clients" if unsettled else "",
        ]
        return [why for why in found if why]

    def proves_nothing(self) -> list[str]:
        """Why a clean run is no proof; empty: it is one."""
        found = []
        least = ORDERS_A_MINUTE_MIN * self.seconds / 60
        if self.acknowledged < least:
            found.append(
                f"{self.acknowledged:,} orders were acknowledged in {self.seconds:.0f} s, "
                f"but at least {ORDERS_A_MINUTE_MIN:,} per minute are required"
            )
        for protocol, figures in self.others.items():
            if not figures["acknowledged"]:
                found.append(f"no order was acknowledged by {SPOKEN[protocol]}")
        idle = self.done.in_flight.count(0)
        if self.done.in_flight and idle * 2 > len(self.done.in_flight):
            found.append(
                f"no order was in flight at {idle} of the {len(self.done.in_flight)} "
                "times at which processes were killed"
            )
        if not (self.booking.fills or self.not_whole):
            found.append("the subscriber's account had no fill")
        if not self.not_whole:
            found += self.reads.omissions()
        if not self.done.faults:
            found.append("no fault was injected")
        return found

    def report(self) -> dict[str, object]:
        """The figures, as `--json` prints them."""
        return {
            "acknowledged": self.acknowledged,
            "lost": self.verdict.lost,
            "duplicated": self.verdict.duplicated,
            "reordered": self.verdict.reordered,
            "unknown_resolved": self.unknown_resolved,
            "kills": self.done.kills,
            "power_cuts": self.done.power_cuts,
            "faults": dict(sorted(self.done.faults.items())),
            "failover_ms": spread(self.done.failover_ms),
            **{protocol: self.others.get(protocol) for protocol in SPOKEN},
            "subscriber": self.booking.figures(),
            "reads": self.reads.figures(),
        }

    def record(self, plan: Plan, arena: Arena, command: str) -> RunRecord:
        verdict, done = self.verdict, self.done
        named = verdict.lost + verdict.duplicated + verdict.reordered
        return RunRecord(
            command=command,
            seed=plan.seed,
            ended=datetime.now(UTC).strftime("%Y-%m-%d %H:%M UTC"),
            machine=f"{os.cpu_count()} cores, {platform.system()} {platform.release()}",
            why_no_power=arena.why_no_power,
            networks=arena.networks,
            trading_s=round(self.seconds, 1),
            acknowledged=self.acknowledged,
            lost=verdict.lost,
            duplicated=verdict.duplicated,
            reordered=verdict.reordered,
            other_violations=verdict.violations - named,
            unknown_resolved=self.unknown_resolved,
            kills=done.kills,
            power_cuts=done.power_cuts,
            faults=dict(sorted(done.faults.items())),
            in_flight=done.in_flight,
            failover_ms=[round(value, 1) for value in done.failover_ms],
            broken=self.broken(),
            proves_nothing=self.proves_nothing(),
            seconds=self.timeline.seconds(),
            marks=self.timeline.marks,
            nodes=len(arena.node_ids),
        )


def possible_faults(names: Sequence[str], arena: Arena) -> list[str]:
    found = [name for name in names if not arena.why_no_power or name not in NEEDS_DISKS]
    if not found:
        raise VenueError(
            what="none of these faults can be injected on this host",
            why=arena.why_no_power,
            do="run the command as root, or select other faults with --only",
            read=READ,
        )
    return found


class Run:
    """One run in a running arena."""

    def __init__(
        self, arena: Arena, config: VenueConfig, plan: Plan, tell: Callable[[str], None]
    ) -> None:
        """`tell` gets a line after each fault."""
        self._arena = arena
        self._plan = plan
        self._tell = tell
        self._worker = ThreadPoolExecutor(max_workers=1, thread_name_prefix="chaos")
        self._timeline = Timeline()
        self._crowd = Clients(
            config, seed=plan.seed, rate=plan.rate, on_accepted=self._accepted, tally=self._timeline
        )
        draw = random.Random(plan.seed + 1)  # noqa: S311 - repeatable decisions, not a secret
        self._clock = Clock()
        self._histories = plan.folder / HISTORIES
        passwords = {user.name: user.password for user in config.users}
        guest_logins = GuestLogins(passwords, self._histories, self._clock)
        self._subscriber = Subscriber(arena, config)
        self._plain_subscriber = PlainSubscriber(self._subscriber.key, self._subscriber.account)
        self._rest_reader = RestReader(config, HTTP_TRADERS[0])
        self._control = FaultControl(
            arena, self._crowd, self._worker, draw, guest_logins, self._plain_subscriber
        )

    async def run(self, stop: asyncio.Event) -> Outcome:
        """Trade and cause faults until `stop` or the plan's end, then stop the venue."""
        outcome = Outcome(
            done=self._control.done, timeline=self._timeline, booking=self._subscriber.booking
        )
        with ExitStack() as histories:
            self._histories.mkdir()
            recorders = {
                robot.name: histories.enter_context(
                    Recorder(self._histories / f"{robot.name}{SUFFIX}", robot.name, self._clock)
                )
                for robot in self._crowd.robots
            }
            try:
                await self._crowd.connect(self._arena.links.doors(), recorders)
                await self._control.in_worker(self._give_key)
                await self._control.in_worker(self._subscriber.start)
                self._plain_subscriber.start()
                for protocol in self._crowd.others:
                    gateways = self._gateways(protocol)
                    self._crowd.connect_others(protocol, gateways, self._histories, self._clock)
                await self._trade(stop, outcome)
            finally:
                await self._control.in_worker(self._subscriber.stop)
                await self._control.in_worker(self._plain_subscriber.stop)
                with contextlib.suppress(OSError):
                    await self._crowd.close()
                await self._control.in_worker(self._arena.close)
                self._worker.shutdown()
        outcome.acknowledged = self._crowd.tally.acknowledged
        outcome.unknown_resolved = self._crowd.tally.unknown_resolved
        outcome.others = self._crowd.figures()
        return outcome

    def judge(self, outcome: Outcome) -> None:
        """Run the checker after `run`, and save the log beside the histories."""
        log = log_source.choose(self._arena.venue.folder.path)
        with (self._plan.folder / LOG_FILE).open("xb") as file:
            for _, batch in log_source.entries(log):
                file.write(batch)
        outcome.verdict = check([self._histories], log)
        outcome.reads.check_rest(self._rest_reader.reads, log_source.entries(log))
        outcome.reads.check_feed(self._plain_subscriber.updates, self._rest_reader.reads)
        if not outcome.not_whole:  # Such a run has failed before the subscriber could catch up.
            self._subscriber.compare(log_source.entries(log))

    def _give_key(self) -> None:
        [signer] = [one for one in self._crowd.others["http"] if one.name == SIGNS]
        signer.key = give_key(self._arena.venue, SIGNS)

    def _gateways(self, protocol: str) -> Gateways:
        doors, folder = self._arena.links.doors(protocol), self._arena.venue.folder
        if protocol == "fix":
            return Gateways(doors)
        certificate = (folder.path / CERTIFICATE).read_bytes()
        return Gateways(doors, folder.venue.cluster_id, trusting(self._arena.venue), certificate)

    async def _trade(self, stop: asyncio.Event, outcome: Outcome) -> None:
        leader = await self._control.whole()
        auditor = Auditor(self._arena.venue.requests(), self._crowd.robots)
        await self._control.in_worker(lambda: auditor.learn(leader))
        self._control.midnight_ns = auditor.midnight_ns
        self._timeline.begin()
        stop_trading = asyncio.Event()
        reading = asyncio.create_task(self._crowd.read())
        trading = asyncio.create_task(self._crowd.trade(stop_trading))
        striking = asyncio.create_task(self._cause_faults(stop))
        polling = asyncio.create_task(self._rest_reader.run(self._gateways("http")))
        tasks = [reading, trading, striking, polling]
        try:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            outcome.seconds = self._timeline.now_s
            stop_trading.set()
            await trading
            try:
                await striking
            except VenueError as error:
                outcome.not_whole = str(error)
            else:
                await self._wait_until_settled(outcome)
            for task in (reading, polling):
                if task.done():
                    task.result()  # This raises the error that ended the task.
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    async def _cause_faults(self, stop: asyncio.Event) -> None:
        names = possible_faults(self._plan.names, self._arena)
        limit = self._plan.rounds * len(round_of(names)) or None
        for fault in itertools.islice(schedule(self._plan.seed, names), limit):
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(stop.wait(), fault.quiet_s)
            await self._control.in_worker(partial(self._subscriber.prepare_for, fault.name))
            leader = await self._control.whole()
            from_s = self._timeline.now_s
            if stop.is_set() or from_s >= self._plan.seconds:
                return
            await self._control.in_worker(partial(self._subscriber.kill_if_due, fault.name))
            told = await strike(self._control, fault, leader)
            mark = Mark(fault.name, from_s=from_s, to_s=self._timeline.now_s, told=told)
            self._timeline.marks.append(mark)
            orders = self._timeline.acknowledged
            self._tell(f"{mark.to_s:6.1f} s {orders:>9,} orders  {fault.name:<21} {told}")
            await self._control.whole()
            await self._control.in_worker(self._subscriber.start)

    async def _wait_until_settled(self, outcome: Outcome) -> None:
        await self._crowd.settle(SETTLE_S)
        outcome.unsettled = self._crowd.in_flight
        try:
            await self._control.in_worker(lambda: self._arena.venue.wait_equal(EQUAL_S))
        except VenueError as error:
            outcome.nodes_differ = str(error)
        await self._control.in_worker(self._subscriber.finish)

    def _accepted(self, timestamp_ns: int) -> None:
        self._control.on_accepted(timestamp_ns)
