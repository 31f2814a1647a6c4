"""Measures a node's disk space and memory, for the health check and the metrics."""

import shutil
from pathlib import Path

from oms.messages.link import Resources
from oms.runtime import memory


def measure_resources(data: Path) -> Resources:
    """Return the free and total disk space, and the node's memory use and limit.

    The memory limit excludes what other processes use, because the node cannot get that memory.

    Raises: OSError.
    """
    disk, used = shutil.disk_usage(data), memory.private_bytes()
    return Resources(
        disk_free_bytes=disk.free,
        disk_size_bytes=disk.total,
        memory_used_bytes=used,
        memory_limit_bytes=used + memory.available_bytes(),
    )
