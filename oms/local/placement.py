"""Finds the CPUs on which a venue's processes run, and compares them with the reserved cores.

Called by `oms status`, and by commands that must not report a choice of cores that is not in
effect. The CPUs are those that the kernel reports for each thread, not those in any file.
"""

import contextlib
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from oms.config import SettingsError
from oms.datadir import reserved_cores
from oms.datadir.folder import load_node
from oms.local.venue_layout import VenueLayout
from oms.runtime import affinity, topology
from oms.runtime.topology import Core


class Placement(NamedTuple):
    """The CPUs of a process's main thread, and those of all its other threads together."""

    main: frozenset[int]
    helpers: frozenset[int]

    @property
    def pinned_cpu(self) -> int | None:
        """The only CPU of the main thread, unless the complete process is confined to that CPU."""
        return min(self.main) if len(self.main) == 1 and self.helpers - self.main else None


def observe(venue: VenueLayout) -> dict[str, Placement]:
    """Return the placement of each process that runs on this host."""
    found: dict[str, Placement] = {}
    for name, pid in venue.pids().items():
        threads = {} if pid is None else affinity.cpus_by_thread(pid)
        if pid in threads:
            main = frozenset(threads.pop(pid))
            found[name] = Placement(main, frozenset[int]().union(*threads.values()))
    return found


def deviating(venue: VenueLayout, placements: Mapping[str, Placement]) -> list[str]:
    """Name the processes that do not run as `cores.toml`, or its absence, specifies.

    Raises: SettingsError if the file cannot be read.
    """
    if venue.folder.is_operators:
        return []
    node_ids = [node.node_id for node in venue.nodes]
    reservation = reserved_cores.read(venue.folder.path)
    if reservation is None:
        return [name for name in node_ids if _is_pinned_without_key(venue, name, placements)]
    try:
        cores = topology.read_cores()
    except OSError, ValueError:  # The reserved CPUs can still be compared, without siblings.
        cores = []
    matching = dict(zip(node_ids, reservation.matching, strict=False))
    return misplaced(placements, matching, cores)


def misplaced(
    placements: Mapping[str, Placement], matching: Mapping[str, int], cores: Sequence[Core]
) -> list[str]:
    """Name the nodes that are not on their CPU, and whatever else may run on a reserved core."""
    reserved = set(matching.values())
    reserved |= {cpu for core in cores if reserved.intersection(core.cpus) for cpu in core.cpus}
    return [
        name
        for name, (main, helpers) in placements.items()
        if helpers & reserved or (main != {matching[name]} if name in matching else main & reserved)
    ]


def _is_pinned_without_key(
    venue: VenueLayout, node_id: str, placements: Mapping[str, Placement]
) -> bool:
    if node_id in placements and placements[node_id].pinned_cpu is not None:
        with contextlib.suppress(SettingsError):  # Unusable settings have their own report.
            return load_node(venue.folder, node_id).core is None
    return False
