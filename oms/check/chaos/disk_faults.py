"""Faults of disks: power cuts, full, failing and slow disks, flipped bits.

Called by `strike.py`; `forgetful_disk.py` is the disk. Functions complete and describe a fault.
"""

import asyncio
import random
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from oms.check.chaos import process_faults
from oms.check.chaos.fault_control import LOOK_S, PATIENCE_S, DueFault, FaultControl, not_whole
from oms.check.chaos.switch import Place

IO_ERROR_ATTEMPTS: Final = 6
SLOW_SYNC_MS: Final = (20, 60, 150, 400)
SYNCING_MS: Final = 150
LAGGING_MS: Final = 50
LAGGING_SYNCS: Final = 4  # The first slow sync moves the later ones to the leader's thread.
FROZEN_S: Final = 12.0  # Two long polls of a subscriber end within this time.
DAMAGED: Final = "journal damaged at log index"


async def cut_power(due: DueFault, *names: str) -> str:
    blow = partial(due.arena.cut_power, names, due.fault.seed)
    return await due.end(names, blow, due.arena.restore_power, power_cuts=1)


async def cut_power_syncing(due: DueFault) -> str:
    """Cut the power of all nodes while each waits for a sync."""
    names = due.arena.node_ids
    for name in names:
        due.arena.disks[name].slow_syncs(SYNCING_MS)
    return await cut_power(due, *names)


async def cut_power_lagging(due: DueFault) -> str:
    """Cut the leader's power while its followers commit entries that its own disk lacks."""
    due.arena.switches[due.leader].sync_delay_ms = LAGGING_MS
    await asyncio.sleep(LAGGING_SYNCS * LAGGING_MS / 1_000)
    return await cut_power(due, due.leader)


async def fill_follower(due: DueFault) -> str:
    """Fill the disk of the plain subscriber's follower, until that subscriber has left it."""
    subscriber = due.control.plain_subscriber
    await _wait_until(lambda: subscriber.node_id not in {"", due.leader})
    name = subscriber.node_id
    if name in {"", due.leader}:
        name = due.follower
    return await fill(due, name, is_over=lambda: subscriber.node_id != name)


async def _wait_until(is_over: Callable[[], bool]) -> None:
    deadline = time.monotonic() + FROZEN_S
    while not is_over() and time.monotonic() < deadline:  # noqa: ASYNC110 - a thread's state
        await asyncio.sleep(LOOK_S)


async def fill(due: DueFault, *names: str, is_over: Callable[[], bool] = lambda: True) -> str:
    """Fill the disks until the nodes have noticed, and a while longer."""
    arena, lasts_s, began = due.arena, due.fault.lasts_s, time.monotonic()
    in_flight = await due.control.aim()
    for name in names:
        arena.disks[name].limit_room(0)
        arena.switches[name].arm(Place.SEGMENT_WANTED)
    try:
        await due.control.until(
            lambda statuses: all(
                item.room != "ample" for item in statuses if item.node_id in names
            ),
            f"a node did not notice that its disk is full (filled: {' '.join(names)})",
        )
        noticed_s = time.monotonic() - began
        await asyncio.gather(asyncio.sleep(lasts_s), _wait_until(is_over))
    finally:
        for name in names:
            arena.disks[name].free_room()
            arena.switches[name].disarm()
    return (
        f"{' '.join(names)}, {in_flight} in flight, noticed after {noticed_s:.1f} s,"
        f" for {time.monotonic() - began - noticed_s:.1f} s more"
    )


async def fail_sync(due: DueFault) -> str:
    """Have a sync fail with EIO, and lose half of its data. The node ends and is started again."""
    arena, name = due.arena, due.either

    def fail_until_gone() -> None:
        """The error may hit a snapshot instead of the journal, and the node survives that."""
        for _ in range(IO_ERROR_ATTEMPTS):
            arena.disks[name].fail_next_sync(due.fault.seed)
            if arena.venue.wait_gone(name, PATIENCE_S / IO_ERROR_ATTEMPTS):
                return
        arena.wait_gone([name], 0)

    told = await due.end([name], fail_until_gone, arena.restore_power)
    return f"{told}; the node exited by itself"


async def slow(due: DueFault, *names: str) -> str:
    delay_ms = SLOW_SYNC_MS[due.fault.choice % len(SLOW_SYNC_MS)]
    in_flight, lasts_s = await due.control.aim(), due.fault.lasts_s
    switches = [due.arena.switches[name] for name in names]
    for switch in switches:
        switch.sync_delay_ms = delay_ms
    try:
        await asyncio.sleep(lasts_s)
    finally:
        for switch in switches:
            switch.sync_delay_ms = 0
    return f"{' '.join(names)}, {in_flight} in flight, {delay_ms} ms for {lasts_s:.1f} s"


class _Bit(NamedTuple):
    path: Path
    offset: int
    mask: int

    def flip(self) -> None:
        with self.path.open("r+b") as file:
            file.seek(self.offset)
            byte = file.read(1)[0]
            file.seek(self.offset)
            file.write(bytes([byte ^ self.mask]))

    def __str__(self) -> str:
        return f"{self.path.name}, byte {self.offset:,}"


async def flip_journal(due: DueFault) -> str:
    """Flip a bit in the journal: the node must refuse to start until it is restored."""
    control, name = due.control, due.follower
    folder = control.venue.folder.path / name / "journal"
    await _kill_follower(due)
    segments = sorted(path for path in folder.glob("segment-*") if not path.suffix)
    newest = next(path for path in reversed(segments) if _written_bytes(path))
    bit = _flip_bit(newest, due.fault.seed)
    log = control.venue.log_file(name)
    said = len(log.read_text())
    if await _does_start(control, name):
        return f"{name}, {bit}: the node started, because the bit was not in synced data"
    if DAMAGED not in log.read_text()[said:]:
        raise not_whole(f"{name} did not start, and did not report that its journal is damaged")
    bit.flip()
    await control.in_worker(lambda: control.arena.restart([name]))
    return f"{name}, {bit}: the node refused to start; the bit was restored"


async def flip_snapshot(due: DueFault) -> str:
    """Flip a bit in the newest snapshot. The node must start with an older one."""
    control, name = due.control, due.follower
    await process_faults.make_snapshot(control, name)
    await _kill_follower(due)
    found = sorted((control.venue.folder.path / name / "snapshots").glob("*.snapshot"))
    if found:
        return await _expect_start(due, found[-1])
    await control.in_worker(lambda: control.arena.restart([name]))
    return f"{name} has no snapshot"


async def flip_outputs(due: DueFault) -> str:
    """Flip a bit in events.log. The node must make its events again, or fetch them."""
    await _kill_follower(due)
    return await _expect_start(due, due.control.venue.folder.path / due.follower / "events.log")


async def _expect_start(due: DueFault, path: Path) -> str:
    bit, name = _flip_bit(path, due.fault.seed), due.follower
    if not await _does_start(due.control, name):
        raise not_whole(f"{name} did not start, although only {path.name} is damaged")
    return f"{name}, {bit}: the node started"


async def _kill_follower(due: DueFault) -> None:
    due.control.note(await due.control.aim(), kills=1)
    await due.control.in_worker(lambda: due.arena.kill([due.follower]))
    await asyncio.sleep(due.fault.lasts_s)


async def _does_start(control: FaultControl, name: str) -> bool:
    """Start a node. Returns True when it answers, False when it has ended."""
    await control.in_worker(lambda: control.arena.restart([name]))
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        if (await control.in_worker(control.venue.statuses))[name] is not None:
            return True
        if (await control.in_worker(control.venue.pids))[name] is None:
            return False
        await asyncio.sleep(LOOK_S)
    raise not_whole(f"{name} neither started nor exited")


def _written_bytes(path: Path) -> int:
    """The size of a file without the zeros at its end."""
    return len(path.read_bytes().rstrip(b"\0"))


def _flip_bit(path: Path, seed: int) -> _Bit:
    """Flip a random bit in the written part of a file."""
    draw = random.Random(seed)  # noqa: S311 - repeatable decisions, not a secret
    bit = _Bit(path, draw.randrange(_written_bytes(path) or 1), 1 << draw.randrange(8))
    bit.flip()
    return bit
