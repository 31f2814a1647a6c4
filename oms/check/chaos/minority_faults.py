"""Faults that hit two of five nodes at once.

Called by `strike.py`. Each fault lasts until the other three nodes have acknowledged an order that
was sent after the fault began. Each function completes one fault and returns its description.
"""

import asyncio
from collections.abc import Callable, Sequence
from functools import partial

from oms.check.chaos.fault_control import DueFault


async def kill(due: DueFault) -> str:
    names = _victims(due)
    blow = partial(due.arena.kill, names)
    return await _stop(due, names, blow, due.arena.restart, kills=len(names))


async def cut_power(due: DueFault) -> str:
    names = _victims(due)
    blow = partial(due.arena.cut_power, names, due.fault.seed)
    return await _stop(due, names, blow, due.arena.restore_power, power_cuts=1)


async def isolate(due: DueFault) -> str:
    control, names = due.control, _victims(due)
    in_flight = await control.aim()
    control.crowd.note_kill()
    try:
        for name in names:
            due.arena.links.isolate(name)
        await control.trades_without(names)
        await asyncio.sleep(due.fault.lasts_s)
    finally:
        due.arena.links.mend()
    return f"{' '.join(names)}, {in_flight} in flight; the others traded"


def _victims(due: DueFault) -> list[str]:
    """A follower, and either the leader or a second follower, depending on the seed."""
    return [due.leader if due.fault.seed % 4 else due.follows, due.follower]


async def _stop(
    due: DueFault,
    names: Sequence[str],
    blow: Callable[[], None],
    bring_back: Callable[[Sequence[str]], None],
    *,
    kills: int = 0,
    power_cuts: int = 0,
) -> str:
    control = due.control
    in_flight = await control.aim()
    control.note(in_flight, kills=kills, power_cuts=power_cuts)
    await control.in_worker(blow)
    await control.trades_without(names)
    return f"{await due.bring_back(names, bring_back, in_flight)}; the others traded"
