"""Gives the nodes of a venue slow disks, and computes the lowest latency that such disks allow."""

import math
import mmap
import os
import random
import statistics
import struct
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

NODES: Final = ("n1", "n2", "n3")
SIGMA: Final = 0.25  # Of the logarithm of a sync's duration.
_DISK: Final = struct.Struct("4d")  # As in slow_syncs.c.


class Disk(NamedTuple):
    """The median of a sync, and the pause at the start of each second."""

    sync_ms: float
    pause_ms: float = 0


class SlowDisks:
    """The disks of a data directory with the name `venue`."""

    def __init__(self, shared: mmap.mmap) -> None:
        self._shared = shared

    def set(self, node: str, disk: Disk) -> None:
        """Change a node's disk, and forget its longest sync."""
        offset = NODES.index(node) * _DISK.size
        _DISK.pack_into(self._shared, offset, disk.sync_ms / 1e3, SIGMA, disk.pause_ms / 1e3, 0)

    def longest_sync_ms(self) -> float:
        return 1e3 * max(float(disk[-1]) for disk in _DISK.iter_unpack(self._shared[:]))


@contextmanager
def slow_disks() -> Iterator[SlowDisks]:
    """Affect the processes that are started in the block."""
    with TemporaryDirectory() as folder:
        library, path = Path(folder, "slow_syncs.so"), Path(folder, "disks")
        source = Path(__file__).with_name("slow_syncs.c")
        flags = ["-std=gnu23", "-O2", "-shared", "-fPIC"]
        subprocess.run(["cc", *flags, "-o", library, source, "-lm"], check=True)
        path.write_bytes(bytes(len(NODES) * _DISK.size))
        os.environ.update(LD_PRELOAD=str(library), SLOW_SYNCS=str(path))
        try:
            with path.open("r+b") as file, mmap.mmap(file.fileno(), 0) as shared:
                yield SlowDisks(shared)
        finally:
            del os.environ["LD_PRELOAD"], os.environ["SLOW_SYNCS"]


def limits_ms(times_s: Sequence[float], disks: Sequence[Disk], round_trip_ms: float) -> list[float]:
    """Return each order's latency without any CPU time. The first disk is the leader's.

    Any majority commits, any number of entries is in flight, and a disk runs one sync at a time.
    """
    draw = random.Random(1)
    own, *others = (_waits_ms(times_s, disk, draw) for disk in disks)
    confirmed = [[wait + round_trip_ms for wait in waits] for waits in others]
    return [statistics.median_high(waits) for waits in zip(own, *confirmed, strict=True)]


def _waits_ms(times_s: Sequence[float], disk: Disk, draw: random.Random) -> list[float]:
    waits, start_ms, end_ms = [], -1.0, -1.0
    for time_s in times_s:
        at_ms = 1e3 * time_s
        if at_ms > start_ms:
            start_ms = max(at_ms, end_ms)
            end_ms = start_ms + disk.sync_ms * math.exp(draw.gauss(0, SIGMA))
            end_ms += max(0, disk.pause_ms - end_ms % 1e3)
        waits.append(end_ms - at_ms)
    return waits
