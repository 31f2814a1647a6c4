"""Finds the function for each kind of fault, and the node or gateway that it hits.

Called by `run.py`, with the fault and the current leader.
"""

from collections.abc import Awaitable, Callable
from typing import Final

from oms.check.chaos import disk_faults as disk
from oms.check.chaos import minority_faults as minority
from oms.check.chaos import other_faults as other
from oms.check.chaos import process_faults as process
from oms.check.chaos.fault_control import DueFault, FaultControl
from oms.check.chaos.gateway_isolation import isolate_gateways
from oms.check.chaos.kinds import KINDS, Fault
from oms.check.chaos.process_faults import cut_power_at, die_at, kill
from oms.check.chaos.switch import Place

_SNAPSHOT: Final = (Place.SNAPSHOT_WRITTEN, Place.SNAPSHOT_NAMED)
_ROTATION: Final = (Place.SEGMENT_BEGUN, Place.SEGMENT_READY)


STRIKES: Final[dict[str, Callable[[DueFault], Awaitable[str]]]] = {
    "kill-leader": lambda s: kill(s, s.leader),
    "kill-follower": lambda s: kill(s, s.follower),
    "kill-pair": lambda s: kill(s, s.leader, s.follower),
    "kill-all": lambda s: kill(s, *s.arena.node_ids),
    "kill-after-snapshot": process.kill_after_snapshot,
    "kill-after-raise": process.kill_after_raise,
    "kill-gateway": lambda s: kill(s, s.gateway),
    "kill-gateways": lambda s: kill(s, *s.arena.gateway_names),
    "kill-leader-gateways": lambda s: kill(s, s.leader, *s.arena.gateway_names),
    "die-proposed": lambda s: die_at(s, s.leader, Place.PROPOSED),
    "die-appended": lambda s: die_at(s, s.either, Place.APPENDED),
    "die-synced": lambda s: die_at(s, s.either, Place.SYNCED),
    "die-voted": process.die_voted,
    "die-committed": lambda s: die_at(s, s.leader, Place.COMMITTED),
    "die-publishing": lambda s: die_at(s, s.leader, Place.PUBLISHING),
    "die-in-snapshot": lambda s: die_at(s, s.either, *_SNAPSHOT),
    "die-in-rotation": lambda s: die_at(s, s.either, *_ROTATION),
    "kill-at-midnight": process.kill_at_midnight,
    "miss-midnight": process.miss_midnight,
    "change-keys": other.change_keys,
    "cut-power-leader": disk.cut_power_lagging,
    "cut-power-follower": lambda s: disk.cut_power(s, s.follower),
    "cut-power-all": lambda s: disk.cut_power(s, *s.arena.node_ids),
    "cut-power-appended": lambda s: cut_power_at(s, s.either, Place.APPENDED),
    "cut-power-synced": lambda s: cut_power_at(s, s.either, Place.SYNCED),
    "cut-power-in-snapshot": lambda s: cut_power_at(s, s.either, *_SNAPSHOT),
    "cut-power-in-rotation": lambda s: cut_power_at(s, s.either, *_ROTATION),
    "cut-power-syncing": disk.cut_power_syncing,
    "full-disk": lambda s: disk.fill(s, s.leader),
    "full-follower": disk.fill_follower,
    "full-disks": lambda s: disk.fill(s, s.leader, s.follower),
    "io-error": disk.fail_sync,
    "slow-disk": lambda s: disk.slow(s, s.leader),
    "slow-disks": lambda s: disk.slow(s, *s.arena.node_ids),
    "flip-journal": disk.flip_journal,
    "flip-snapshot": disk.flip_snapshot,
    "flip-outputs": disk.flip_outputs,
    "wipe-disk": lambda s: other.wipe(s, 1),
    "wrong-folder": other.wrong_folder,
    "backup": other.back_up,
    "isolate-leader": lambda s: other.part(s, s.leader, s.arena.links.isolate),
    "isolate-follower": lambda s: other.part(s, s.follower, s.arena.links.isolate),
    "silence-leader": lambda s: other.part(s, s.leader, s.arena.links.silence),
    "deafen-leader": lambda s: other.part(s, s.leader, s.arena.links.deafen),
    "isolate-gateways": isolate_gateways,
    "pause-leader": lambda s: process.pause(s, s.leader),
    "pause-follower": lambda s: process.pause(s, s.follower),
    "pause-gateway": lambda s: process.pause(s, s.gateway),
    "clock-ahead": lambda s: other.skew(s, 1),
    "clock-behind": lambda s: other.skew(s, -1),
    "set-clocks": other.set_clocks,
    "flap-clients": other.flap,
    "stall-clients": other.stall,
    "login-twice": other.login_twice,
    "kill-minority": minority.kill,
    "kill-majority": lambda s: kill(s, s.leader, s.follower, s.follows),
    "cut-power-minority": minority.cut_power,
    "full-majority": lambda s: disk.fill(s, s.leader, s.follower, s.follows),
    "wipe-disks": lambda s: other.wipe(s, 2),
    "isolate-minority": minority.isolate,
}
assert STRIKES.keys() == KINDS.keys()


async def strike(control: FaultControl, fault: Fault, leader: str) -> str:
    """Cause a fault and complete it. Returns its description. Raises: VenueError."""
    followers = [name for name in control.arena.node_ids if name != leader]
    first = fault.choice % len(followers)
    due = DueFault(control, fault, leader, followers[first], followers[first - 1])
    told = await STRIKES[fault.name](due)
    control.done.faults[fault.name] += 1
    return told
