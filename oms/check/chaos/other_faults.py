"""Faults of networks, clients, clocks and folders.

Called by `strike.py`. Each function completes one fault and describes it for the report.
"""

import asyncio
import contextlib
import os
import shutil
import subprocess
from collections.abc import Callable
from functools import partial
from typing import Final

import msgspec

from oms.bounds import CLOCK_STEP_LIMIT_S
from oms.check.chaos.arena import GATEWAYS
from oms.check.chaos.fault_control import LOOK_S, PATIENCE_S, DueFault, FaultControl, not_whole
from oms.check.chaos.http_trader import ANSWER_S
from oms.check.chaos.relay import Way
from oms.client.aio import AsyncClient
from oms.client.errors import ClientError
from oms.config import NodeSettings, load
from oms.datadir.folder import to_toml
from oms.datadir.guardian import marked
from oms.datadir.programs import PROGRAMS
from oms.local import new_keys
from oms.messages.link import Status
from oms.runtime.children import module_command

SKEW_MS: Final = (60, 200, 2_000, 60_000)  # the smallest is more than a leader may be wrong
# A node can refuse a forward step at the limit. It then keeps the right time, and may still lead.
AHEAD_MAX_MS: Final = CLOCK_STEP_LIMIT_S * 1_000 // 2
STATUS_LINKS_HEAL_S: Final = 6.0  # ZeroMQ replaces a stalled connection after five seconds.
MISTAKEN_S: Final = 1.0
SECOND_LOGIN_S: Final = 10.0
STALL_S: Final = ANSWER_S + 1.5  # Every client gives up its connection within this time.
_STALLED: Final = (
    ("requests", (Way.UP,)),
    ("responses", (Way.DOWN,)),
    ("both directions", (Way.UP, Way.DOWN)),
)
_CANNOT_START: Final = (os.EX_CONFIG, os.EX_TEMPFAIL)  # exit codes of a node


async def part(due: DueFault, name: str, cut: Callable[[str], None]) -> str:
    """Cut a node off in some way for a while."""
    control, fault = due.control, due.fault
    in_flight = await control.aim()
    control.crowd.note_kill()
    cut(name)
    try:
        await asyncio.sleep(fault.lasts_s)
    finally:
        control.arena.links.mend()
    return f"{name}, {in_flight} in flight, for {fault.lasts_s:.1f} s"


async def flap(due: DueFault) -> str:
    control = due.control
    in_flight = await control.aim()
    control.crowd.note_kill()
    control.arena.links.flap()
    return f"every client's connection, {in_flight} in flight"


async def stall(due: DueFault) -> str:
    """Stall connections until their clients have turned to other gateways, and then deliver."""
    control, fault = due.control, due.fault
    what, ways = _STALLED[fault.seed % len(_STALLED)]
    relays = control.arena.links.one_of_each(fault.choice)
    in_flight = await control.aim()
    control.crowd.note_kill()
    try:
        for relay in relays:
            for way in ways:
                relay.stall(way)
        await asyncio.sleep(STALL_S)
    finally:
        for relay in relays:
            relay.mend()
    return f"{what} at one gateway of each protocol, {in_flight} in flight, for {STALL_S:.1f} s"


async def login_twice(due: DueFault) -> str:
    """Log in a second time as one of the robots, which then takes its session back."""
    control, fault = due.control, due.fault
    robot = control.crowd.robots[fault.choice % len(control.crowd.robots)]
    doors = control.arena.links.doors()
    turned = doors if fault.seed % 2 else doors[::-1]
    in_flight = await control.aim()
    control.crowd.note_kill()
    with control.guest_logins.record(robot.name) as recorder:
        try:
            client = await AsyncClient.connect(
                turned,
                robot.name,
                control.guest_logins.passwords[robot.name],
                from_seq=0,
                reconnect=False,
                timeout_s=SECOND_LOGIN_S,
                recorder=recorder,
            )
        except ClientError as error:
            return f"{robot.name}, {in_flight} in flight: the second login failed ({error})"
        with contextlib.suppress(ClientError, TimeoutError):
            async with asyncio.timeout(fault.lasts_s):
                async for _ in client.events():
                    pass
        is_out = not client.is_live
        await client.close()
    how = "was disconnected" if is_out else "left"
    return f"{robot.name}, {in_flight} in flight: the second login {how}"


async def set_clocks(due: DueFault) -> str:
    """Set all nodes' clocks back, and forward again. No node may give up leading."""
    control, fault = due.control, due.fault
    skew_ms = SKEW_MS[fault.choice % len(SKEW_MS)]
    # After a network fault, a node may not receive its peers' status yet. It would then rightly
    # distrust a step of its own clock.
    await asyncio.sleep(STATUS_LINKS_HEAL_S)
    await control.until(
        _all_may_lead, "a node reports that its clock is wrong", is_everybody_wanted=True
    )
    in_flight = await control.aim()
    try:
        _set_all_clocks(control, -skew_ms)
        await _watch_clocks(control, fault.lasts_s)
    finally:
        _set_all_clocks(control, 0)
    await _watch_clocks(control, fault.lasts_s)
    return f"by {-skew_ms:+,} ms and back, {in_flight} in flight"


def _set_all_clocks(control: FaultControl, skew_ms: int) -> None:
    for switch in control.arena.switches.values():
        switch.skew_ns = skew_ms * 1_000_000


async def _watch_clocks(control: FaultControl, lasts_s: float) -> None:
    """Wait as long as a node takes to notice a wrong clock, and `lasts_s`."""
    loop = asyncio.get_running_loop()
    until_s = loop.time() + MISTAKEN_S + lasts_s
    while loop.time() < until_s:
        found = (await control.in_worker(control.venue.statuses)).values()
        if not _all_may_lead([status for status in found if status is not None]):
            raise not_whole("a leader stepped down, although all clocks were changed equally")
        await asyncio.sleep(LOOK_S)


def _all_may_lead(statuses: list[Status]) -> bool:
    return all(item.may_lead for item in statuses)


async def skew(due: DueFault, sign: int) -> str:
    """Make the leader's clock wrong for a while: another node must lead."""
    control, fault, leader = due.control, due.fault, due.leader
    switch = control.arena.switches[leader]
    skew_ms = SKEW_MS[fault.choice % len(SKEW_MS)]
    if sign > 0:
        skew_ms = min(skew_ms, AHEAD_MAX_MS)
    await control.until(
        _all_may_lead, "a node reports that its clock is wrong", is_everybody_wanted=True
    )
    in_flight = await control.aim()
    switch.skew_ns = sign * skew_ms * 1_000_000
    try:
        statuses = await control.until(
            lambda statuses: (
                any(s.accepting and s.node_id != leader for s in statuses)
                and not any(s.accepting and s.node_id == leader for s in statuses)
            ),
            f"{leader} is still the leader, although its clock is wrong by {skew_ms} ms",
        )
        await asyncio.sleep(fault.lasts_s)
    finally:
        switch.skew_ns = 0
    await control.until(
        _all_may_lead,
        f"{leader} still reports a wrong clock after the clock was corrected",
        is_everybody_wanted=True,
    )
    second = next(item.node_id for item in statuses if item.accepting)
    return f"{leader} by {sign * skew_ms:+,} ms, {in_flight} in flight: {second} became the leader"


async def wipe(due: DueFault, count: int) -> str:
    """Lose the disks of `count` nodes at once, and replace the nodes."""
    control, arena = due.control, due.arena
    lost = due.expendable(count)
    every = [*arena.node_ids, *arena.gateway_names]
    in_flight = await control.aim()
    control.note(in_flight, kills=len(every))
    await control.in_worker(lambda: arena.kill(every))
    new = await control.in_worker(lambda: arena.replace(lost))
    await control.in_worker(lambda: arena.restart([*arena.node_ids, *arena.gateway_names]))
    return f"{' '.join(lost)}, {in_flight} in flight: replaced by {' '.join(new)}"


async def change_keys(due: DueFault) -> str:
    """Change every key. Machine by machine, each process is started anew twice."""
    control, arena, venue = due.control, due.arena, due.control.venue
    machines = [[name] for name in arena.node_ids]
    for at in range(GATEWAYS):
        machines[at] += arena.gateway_names[at::GATEWAYS]
    in_flight: list[int] = []
    for step in (new_keys.change, new_keys.drop_former):
        await control.in_worker(partial(step, venue.folder))
        for names in machines:
            in_flight.append(await control.aim())
            await control.in_worker(partial(venue.stop, names=names))
            await control.in_worker(venue.close)  # from now on it asks by its new key
            await control.in_worker(venue.start)
            await control.whole()
    return f"{' '.join(map(str, in_flight))} in flight when processes were stopped"


async def back_up(due: DueFault) -> str:
    """Copy the venue while it trades; `oms backup` compares the copy's digest with the venue's."""
    copy = due.control.venue.folder.path.with_name("backup")
    in_flight = await due.control.aim()
    # The node may still be fetching the days that another fault has cost it.
    said = await due.control.in_worker(lambda: due.arena.oms("backup", str(copy), "--partial"))
    shutil.rmtree(copy)
    return f"{in_flight} in flight: {said.splitlines()[0].partition(': ')[2]}"


async def wrong_folder(due: DueFault) -> str:
    """Start a node on a follower's folder: it must refuse, and change nothing there."""
    control, arena, is_running = due.control, due.arena, bool(due.fault.seed % 2)
    other, follower = due.follows, due.follower
    in_flight = await control.aim()
    if not is_running:
        control.note(in_flight, kills=1)
        await control.in_worker(lambda: arena.kill([follower]))
    said = await control.in_worker(lambda: _start_on_wrong_folder(control, other, follower))
    if not is_running:
        await control.in_worker(lambda: arena.restart([follower]))
    how = "in use" if is_running else "of a killed node"
    return f"{other} in the directory of {follower}, {how}, {in_flight} in flight: {said}"


def _start_on_wrong_folder(control: FaultControl, node_id: str, follower: str) -> str:
    venue = control.venue.folder
    settings = load(venue.node_settings(node_id), NodeSettings)
    wrong = msgspec.structs.replace(settings, data=str(venue.path / follower))
    folder = venue.path / f"{node_id}.wrong"
    folder.mkdir()
    file = folder / "node.toml"
    file.write_text(to_toml(wrong))
    try:
        done = subprocess.run(  # noqa: S603  # our own program
            [*module_command(PROGRAMS["node"]), "--settings", str(file)],
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
            check=False,
            env=marked(venue.path),
        )
    except subprocess.TimeoutExpired as error:
        raise not_whole(f"{node_id} is running in the directory of {follower}") from error
    finally:
        file.unlink()
        folder.rmdir()
    if done.returncode not in _CANNOT_START:
        raise not_whole(
            f"{node_id} in the directory of {follower} exited with code {done.returncode}"
        )
    return "it refused to start"
