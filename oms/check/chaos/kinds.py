"""The kinds of faults, as `--only` names them, and their order by seed.

Called by the run, the faults, `oms chaos --help` and the report. Pure but for its generator. Each
round has every kind once, and power cuts twice, because nothing else tests syncs.
"""

import random
from collections.abc import Iterator, Sequence
from enum import StrEnum, unique
from typing import Final, NamedTuple

DOWN_S: Final = (0.0, 0.3, 1.0, 2.0)  # before a killed process is started again
PAUSE_S: Final = (0.1, 0.5, 1.5, 4.0)  # the last is longer than a gateway's lease
QUIET_S: Final = (0.2, 1.0)  # trading between two faults: from, to


@unique
class Family(StrEnum):
    """What a fault breaks."""

    PROCESS = "process"
    POWER = "power"
    DISK = "disk"
    NETWORK = "network"
    PAUSE = "pause"
    CLOCK = "clock"
    CLIENT = "client"


class Kind(NamedTuple):
    """The description of a kind."""

    family: Family
    line: str


_PROCESS, _POWER, _DISK = Family.PROCESS, Family.POWER, Family.DISK
KINDS: Final[dict[str, Kind]] = {
    "kill-leader": Kind(_PROCESS, "SIGKILL of the leader"),
    "kill-follower": Kind(_PROCESS, "SIGKILL of a follower"),
    "kill-pair": Kind(_PROCESS, "SIGKILL of the leader and a follower"),
    "kill-all": Kind(_PROCESS, "SIGKILL of all nodes"),
    "kill-after-snapshot": Kind(_PROCESS, "SIGKILL of the leader after a snapshot"),
    "kill-after-raise": Kind(_PROCESS, "SIGKILL of the leader after a raise of capacities"),
    "kill-gateway": Kind(_PROCESS, "SIGKILL of a gateway"),
    "kill-gateways": Kind(_PROCESS, "SIGKILL of all gateways"),
    "kill-leader-gateways": Kind(_PROCESS, "SIGKILL of the leader and all gateways"),
    "die-proposed": Kind(_PROCESS, "leader crash: entry proposed, not sent"),
    "die-appended": Kind(_PROCESS, "node crash: entries written, not synced"),
    "die-synced": Kind(_PROCESS, "node crash: entries synced, not acknowledged"),
    "die-voted": Kind(_PROCESS, "leader and voter crash: vote synced, not sent"),
    "die-committed": Kind(_PROCESS, "leader crash: entry committed, not applied"),
    "die-publishing": Kind(_PROCESS, "leader crash: entry applied, not published"),
    "die-in-snapshot": Kind(_PROCESS, "node crash while writing a snapshot"),
    "die-in-rotation": Kind(_PROCESS, "node crash while starting a journal segment"),
    "kill-at-midnight": Kind(_PROCESS, "SIGKILL of the leader during a change of day"),
    "miss-midnight": Kind(_PROCESS, "change of day while a node is down"),
    "change-keys": Kind(_PROCESS, "key rotation, which restarts every process"),
    "cut-power-leader": Kind(_POWER, "power cut of the leader during slow syncs"),
    "cut-power-follower": Kind(_POWER, "power cut of a follower"),
    "cut-power-all": Kind(_POWER, "power cut of all nodes at once"),
    "cut-power-appended": Kind(_POWER, "power cut: entries written, not synced"),
    "cut-power-synced": Kind(_POWER, "power cut: entries synced, not acknowledged"),
    "cut-power-in-snapshot": Kind(_POWER, "power cut while a snapshot is written"),
    "cut-power-in-rotation": Kind(_POWER, "power cut while a segment is started"),
    "cut-power-syncing": Kind(_POWER, "power cut of all nodes during slow syncs"),
    "full-disk": Kind(_DISK, "the leader's disk is temporarily full"),
    "full-follower": Kind(_DISK, "a subscriber's follower has a full disk"),
    "full-disks": Kind(_DISK, "two disks are temporarily full"),
    "io-error": Kind(_DISK, "a sync fails with EIO: the node must exit"),
    "slow-disk": Kind(_DISK, "the leader's syncs are temporarily slow"),
    "slow-disks": Kind(_DISK, "all nodes' syncs are temporarily slow"),
    "flip-journal": Kind(_DISK, "bit flip in a killed follower's journal"),
    "flip-snapshot": Kind(_DISK, "bit flip in a killed follower's snapshot"),
    "flip-outputs": Kind(_DISK, "bit flip in a killed follower's events.log"),
    "wipe-disk": Kind(_DISK, "a node's disk is lost, and the node is replaced"),
    "wrong-folder": Kind(_DISK, "a node is started in another node's directory"),
    "backup": Kind(_DISK, "a backup is made and compared with the venue"),
    "isolate-leader": Kind(Family.NETWORK, "the leader is isolated from the network"),
    "isolate-follower": Kind(Family.NETWORK, "a follower is isolated from the network"),
    "silence-leader": Kind(Family.NETWORK, "the leader's outgoing traffic is dropped"),
    "deafen-leader": Kind(Family.NETWORK, "the leader's incoming traffic is dropped"),
    "isolate-gateways": Kind(Family.NETWORK, "gateways lose all nodes: clients must leave"),
    "pause-leader": Kind(Family.PAUSE, "SIGSTOP of the leader, SIGCONT later"),
    "pause-follower": Kind(Family.PAUSE, "SIGSTOP of a follower, SIGCONT later"),
    "pause-gateway": Kind(Family.PAUSE, "SIGSTOP of a gateway, SIGCONT later"),
    "clock-ahead": Kind(Family.CLOCK, "the leader's clock jumps forward"),
    "clock-behind": Kind(Family.CLOCK, "the leader's clock jumps back"),
    "set-clocks": Kind(Family.CLOCK, "all nodes' clocks jump back, then forward"),
    "flap-clients": Kind(Family.CLIENT, "every client's connection is reset"),
    "stall-clients": Kind(Family.CLIENT, "connections stall, and deliver their data late"),
    "login-twice": Kind(Family.CLIENT, "a user logs in twice: the later login wins"),
    "kill-minority": Kind(_PROCESS, "5 nodes: SIGKILL of two; the others must trade"),
    "kill-majority": Kind(_PROCESS, "5 nodes: SIGKILL of the leader and two followers"),
    "cut-power-minority": Kind(_POWER, "5 nodes: power cut of two; the others must trade"),
    "full-majority": Kind(_DISK, "5 nodes: three disks are temporarily full"),
    "wipe-disks": Kind(_DISK, "5 nodes: two disks are lost, and both are replaced"),
    "isolate-minority": Kind(Family.NETWORK, "5 nodes: two are isolated; the others must trade"),
}

NODE_COUNTS: Final = (3, 5)  # The cluster sizes of a run. The first is the default.
NEEDS_FIVE: Final = frozenset(
    {
        "kill-minority", "kill-majority", "cut-power-minority", "full-majority", "wipe-disks",
        "isolate-minority",
    }
)  # fmt: skip

# They need disks that obey commands (`forgetful_disk.py`).
NEEDS_DISKS: Final = frozenset(name for name, kind in KINDS.items() if kind.family is _POWER) | {
    "full-disk",
    "full-follower",
    "full-disks",
    "full-majority",
    "io-error",
    "slow-disk",
    "slow-disks",
}


def kinds_for(node_count: int) -> list[str]:
    """The faults that apply to a cluster of this size."""
    return [name for name in KINDS if node_count > NODE_COUNTS[0] or name not in NEEDS_FIVE]


def help_lines() -> str:
    width = max(len(name) for name in KINDS)
    return "\n".join(f"{name:<{width}}  {kind.line}" for name, kind in KINDS.items())


class Fault(NamedTuple):
    """A fault that is due. `choice` selects among the suitable nodes."""

    name: str
    quiet_s: float  # trading before the fault
    lasts_s: float
    choice: int
    seed: int  # for random decisions of the fault


def round_of(names: Sequence[str]) -> list[str]:
    return [*names, *(name for name in names if KINDS[name].family is Family.POWER)]


def schedule(seed: int, names: Sequence[str]) -> Iterator[Fault]:
    """Faults without end; the same for the same seed and names."""
    draw = random.Random(seed)  # noqa: S311 - repeatable decisions, not a secret
    while True:
        bag = round_of(names)
        draw.shuffle(bag)
        for name in bag:
            is_ended = KINDS[name].family in {Family.PROCESS, Family.POWER}
            yield Fault(
                name,
                quiet_s=round(draw.uniform(*QUIET_S), 3),
                lasts_s=draw.choice(DOWN_S if is_ended else PAUSE_S),
                choice=draw.randrange(1 << 16),
                seed=draw.randrange(1 << 31),
            )
