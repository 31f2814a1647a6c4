"""The part of `oms status` that shows on which CPUs the processes run.

For this host, the kernel reports the CPUs of every thread. A node on another host reports the CPU
of its matching thread in its status.
"""

import textwrap
from collections.abc import Iterator, Mapping
from typing import Final

from oms.config import SettingsError
from oms.local import placement
from oms.local.placement import Placement
from oms.local.venue import LocalVenue
from oms.manual import with_full_paths
from oms.messages.link import Status
from oms.runtime.topology import format_cpus

_COLUMNS: Final = 80


def print_cores(venue: LocalVenue, statuses: Mapping[str, Status | None]) -> None:
    """Print nothing for a venue that neither reserves cores nor has a pinned thread."""
    for line in _remote_lines(statuses) if venue.folder.is_operators else _local_lines(venue):
        print(textwrap.fill(line, _COLUMNS, subsequent_indent="  ", break_long_words=False))


def as_json(found: Placement | None) -> dict[str, list[int] | None]:
    """Return the fields of one process of this host."""
    if found is None:
        return {"cpus": None, "helper_cpus": None}
    return {"cpus": sorted(found.main), "helper_cpus": sorted(found.helpers)}


def _remote_lines(statuses: Mapping[str, Status | None]) -> Iterator[str]:
    cpus = {name: status.pinned_cpu for name, status in statuses.items() if status is not None}
    if any(cpu is not None for cpu in cpus.values()):
        parts = [
            f"{name} not pinned" if cpu is None else f"{name} on CPU {cpu}"
            for name, cpu in cpus.items()
        ]
        yield f"cores: {', '.join(parts)}"


def _local_lines(venue: LocalVenue) -> Iterator[str]:
    placements = placement.observe(venue)
    pinned: list[str] = []
    others: set[int] = set()
    for name, found in placements.items():
        others |= found.helpers
        if found.pinned_cpu is None:
            others |= found.main
        else:
            pinned.append(f"{name} on CPU {found.pinned_cpu}")
    if pinned:
        yield f"cores: {', '.join(pinned)}; all other threads on CPU {format_cpus(others)}"
    try:
        deviating = placement.deviating(venue, placements)
    except SettingsError as error:
        yield f"warning: {error.what}: {error.why}"
        return
    if deviating:
        yield with_full_paths(
            f"warning: the saved choice of cores is not in effect for {', '.join(deviating)};"
            " see docs/latency.md, Check the cores"
        )
