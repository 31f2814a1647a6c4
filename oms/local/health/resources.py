"""The health check's warnings about nodes that are running out of disk space or memory. Pure.

All nodes store the same data and fill up together, so replication does not protect against either.
"""

from collections.abc import Iterator, Mapping
from typing import Final

from msgspec import structs

from oms.local.health.finding import Finding
from oms.messages.link import Resources

FREE_PERCENT_MIN: Final = 5  # The alert DiskFillsUp comes earlier.
FREE_BYTES_MIN: Final = 64 << 20  # On a small disk, that percentage is less than a few segments.
MEMORY_PERCENT_MAX: Final = 50  # A snapshot needs the rest. MemoryFillsUp has the same limit.
_SIZES: Final = "docs/machines.md, Host sizes"


def resource_warnings(reports: Mapping[str, Resources]) -> list[Finding]:
    """Nodes with the same shortage, as on a shared disk, are named in one warning."""
    names: dict[tuple[str, str], list[str]] = {}
    for name, report in reports.items():
        for shortage in _shortages(report):
            names.setdefault(shortage, []).append(name)
    return [Finding(", ".join(nodes), *shortage) for shortage, nodes in names.items()]


def on_one_host(reports: Mapping[str, Resources]) -> dict[str, Resources]:
    """Add up the nodes' memory, because all nodes take a snapshot at once when a day starts."""
    measured = {name: one for name, one in reports.items() if one.memory_limit_bytes}
    used = sum(one.memory_used_bytes for one in measured.values())
    available = min(
        (one.memory_limit_bytes - one.memory_used_bytes for one in measured.values()), default=0
    )
    return dict(reports) | {
        name: structs.replace(one, memory_used_bytes=used, memory_limit_bytes=used + available)
        for name, one in measured.items()
    }


def _shortages(report: Resources) -> Iterator[tuple[str, str]]:
    """Yield each text with its remedy. A figure that was not measured is 0."""
    free, size = report.disk_free_bytes, report.disk_size_bytes
    if is_disk_short(free=free, size=size):
        yield (
            f"the disk has only {100 * free // size}% free ({size_text(free)})",
            "enlarge the disk, or move archived days to another disk",
        )
    used, limit = report.memory_used_bytes, report.memory_limit_bytes
    if 100 * used > MEMORY_PERCENT_MAX * limit:
        sizes = f"{size_text(used)} of {size_text(limit)}"
        yield (
            f"memory is {100 * used // limit}% used ({sizes}), and a snapshot needs more",
            f"add memory or raise the memory limit ({_SIZES})",
        )


def is_disk_short(*, free: int, size: int) -> bool:
    return size > 0 and (100 * free < FREE_PERCENT_MIN * size or free < FREE_BYTES_MIN)


def size_text(size: int) -> str:
    return f"{size / (1 << 30):,.1f} GiB" if size >= 1 << 30 else f"{size >> 20:,} MiB"
