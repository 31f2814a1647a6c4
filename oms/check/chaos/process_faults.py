"""Faults of processes: killed or paused, at a random moment, at a named point or at midnight.

Called by `strike.py`. Each function completes one fault and returns its description.
"""

import asyncio
import contextlib
import random
import signal
import time
from functools import partial
from typing import Final

from oms.admin.requests import NoAnswer, RequestRefused
from oms.admin.session import AdminRejected, AdminSession, AdminUnavailable
from oms.admin.trading_day import next_trading_day
from oms.check.chaos.fault_control import AIM_BURST, PATIENCE_S, DueFault, FaultControl, not_whole
from oms.check.chaos.switch import Blow, Place
from oms.local.venue import LocalVenue
from oms.messages import link, views
from oms.messages.admin_commands import AdminCommand, EndDay, SetPhase, StartDay
from oms.messages.enums import Phase

SNAPSHOT_S: Final = 20.0
PLACE_S: Final = 10.0  # until a node reaches a point, with orders under way
PLACE_POLL_S: Final = 0.002
PLACE_BURST: Final = 4
ASK_S: Final = 0.1
ROLL_S: Final = 0.3  # the leader is killed within this time
LOOK_S: Final = 0.02
_UNSIGNED: Final = (0, 0, 0, 0)  # the session fills in its own fields


async def kill(due: DueFault, *names: str) -> str:
    blow = partial(due.arena.kill, names)
    return await due.end(names, blow, due.arena.restart, kills=len(names))


async def kill_after_snapshot(due: DueFault) -> str:
    await make_snapshot(due.control, due.leader)
    return await kill(due, due.leader)


async def pause(due: DueFault, name: str) -> str:
    control, lasts_s = due.control, due.fault.lasts_s
    in_flight = await control.aim()
    control.crowd.note_kill()
    control.venue.kill(name, signal.SIGSTOP)
    try:
        await asyncio.sleep(lasts_s)
    finally:
        control.venue.kill(name, signal.SIGCONT)
    return f"{name}, {in_flight} in flight, for {lasts_s:.1f} s"


async def die_at(due: DueFault, name: str, *places: Place) -> str:
    arena, place = due.arena, places[due.fault.seed // 2 % len(places)]
    in_flight = await _bring_to(due.control, name, place, Blow.KILL)
    told = await due.end([name], lambda: arena.wait_gone([name]), arena.restart, in_flight, kills=1)
    return f"{_in_words(place)}: {told}"


async def cut_power_at(due: DueFault, name: str, *places: Place) -> str:
    arena, place = due.arena, places[due.fault.seed // 2 % len(places)]
    in_flight = await _bring_to(due.control, name, place, Blow.STOP)
    blow = partial(arena.cut_power, [name], due.fault.seed)
    told = await due.end([name], blow, arena.restore_power, in_flight, power_cuts=1)
    return f"{_in_words(place)}: {told}"


async def die_voted(due: DueFault) -> str:
    """Kill the leader, and a follower whose vote is on disk but not sent."""
    control, leader, follower = due.control, due.leader, due.follower
    control.arena.switches[follower].arm(Place.VOTED)
    in_flight = await control.aim()
    control.note(in_flight, kills=2)
    await control.in_worker(lambda: control.arena.kill([leader]))
    try:
        await _wait_until_at(control, follower, Place.VOTED)
        await control.in_worker(lambda: control.arena.wait_gone([follower]))
    finally:
        control.arena.switches[follower].disarm()
    return await due.bring_back([leader, follower], control.arena.restart, in_flight)


def _in_words(place: Place) -> str:
    return place.name.lower().replace("_", " ")


async def _bring_to(control: FaultControl, name: str, place: Place, blow: Blow) -> int:
    """Wait until the node reaches the point. Returns how many orders are under way then."""
    await control.aim()
    switch = control.arena.switches[name]
    switch.arm(place, blow)
    is_in_snapshot = place in {Place.SNAPSHOT_WRITTEN, Place.SNAPSHOT_NAMED}
    asking = asyncio.create_task(_ask_for_snapshots(control, name)) if is_in_snapshot else None
    try:
        await _wait_until_at(control, name, place)
        return control.crowd.in_flight
    finally:
        switch.disarm()
        if asking is not None:
            asking.add_done_callback(asyncio.Task.exception)


async def _ask_for_snapshots(control: FaultControl, name: str) -> None:
    """Request snapshots until the point is reached; a node that has just started may miss one."""
    while control.arena.switches[name].place != Place.NOWHERE:
        await make_snapshot(control, name, timeout_s=ASK_S)


async def _wait_until_at(control: FaultControl, name: str, place: Place) -> None:
    deadline = time.monotonic() + PLACE_S
    while control.arena.switches[name].place == place:
        if time.monotonic() > deadline:
            raise not_whole(f"{name} did not reach the crash point: {_in_words(place)}")
        if not control.crowd.in_flight:
            control.crowd.burst(PLACE_BURST)
        await asyncio.sleep(PLACE_POLL_S)


async def make_snapshot(control: FaultControl, name: str, timeout_s: float = SNAPSHOT_S) -> None:
    with contextlib.suppress(NoAnswer, RequestRefused):
        await control.in_worker(
            lambda: control.venue.requests().ask(
                name, link.CreateSnapshot(), link.SnapshotMade, timeout_s
            )
        )


async def kill_after_raise(due: DueFault) -> str:
    """Have every node rebuild its state under load. The killed leader then replays that entry."""
    control = due.control
    in_flight = await control.aim()
    await control.in_worker(lambda: _raise_capacities(control.venue, 1 + due.fault.choice % 100))
    return f"raised with {in_flight} in flight; {await kill(due, await control.whole())}"


def _raise_capacities(venue: LocalVenue, increase: int) -> None:
    administrator = venue.administrator
    size = {one.table: one.capacity + increase for one in administrator.capacity().tables}
    administrator.set_capacity(
        orders=size["orders"], users=size["users"], positions=size["positions"], now=True
    )


async def kill_at_midnight(due: DueFault) -> str:
    """Kill the leader between the old day's end and the new one's first trade."""
    control, fault, leader = due.control, due.fault, due.leader
    await control.aim()
    rolling = asyncio.ensure_future(control.in_worker(lambda: roll(control.venue)))
    await asyncio.sleep(random.Random(fault.seed).random() * ROLL_S)  # noqa: S311  # repeatable
    control.crowd.burst(AIM_BURST)
    in_flight = control.crowd.in_flight
    control.note(in_flight, kills=1)
    control.venue.kill(leader)
    date = await rolling
    await control.in_worker(lambda: control.arena.wait_gone([leader]))
    told = await due.bring_back([leader], control.arena.restart, in_flight)
    return f"{told}; {date} began meanwhile"


async def miss_midnight(due: DueFault) -> str:
    """Have a node down while the day ends."""
    control, [name] = due.control, due.expendable(1)
    in_flight = await control.aim()
    control.note(in_flight, kills=1)
    await control.in_worker(lambda: control.arena.kill([name]))
    date = await control.in_worker(lambda: roll(control.venue))
    told = await due.bring_back([name], control.arena.restart, in_flight)
    return f"{told}; {date} began without it"


def roll(venue: LocalVenue) -> int:
    """End the day and begin the next one, whichever node leads. Returns its date."""
    session = AdminSession(venue.requests(), timeout_s=PATIENCE_S)
    wanted = 0
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        with contextlib.suppress(AdminRejected, AdminUnavailable):
            directory = session.read(link.GetDirectory(linearizable=True), views.Directory)
            wanted = wanted or next_trading_day(0, last=directory.trading_date)[0]
            step = _step_of_roll(directory, wanted)
            if step is None:
                return wanted
            session.execute(step)  # refused while the old day's orders still expire
        time.sleep(LOOK_S)
    raise not_whole("the next trading day could not be started")


def _step_of_roll(directory: views.Directory, wanted: int) -> AdminCommand | None:
    if directory.trading_date < wanted:
        if directory.is_day_open:
            return EndDay(*_UNSIGNED)
        return StartDay(*_UNSIGNED, wanted, directory.midnight_ns)
    listed = [item for item in directory.instruments if not item.is_delisted]
    if any(item.phase != Phase.CONTINUOUS for item in listed):
        return SetPhase(*_UNSIGNED, 0, Phase.CONTINUOUS)
    return None
