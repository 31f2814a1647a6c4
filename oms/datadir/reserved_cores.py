"""The file `cores.toml`, which reserves a core for each node of a data directory.

`--pin` writes the file (oms/local/pinning.py), and every start of a process applies it. A process
starts on the shared CPUs, so all of its threads and children inherit those. A node then moves only
its matching thread to its own CPU. Releases without `--pin` never open the file.
"""

import contextlib
import os
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Annotated, Final

import msgspec

from oms.config import SettingsError, load
from oms.errors import InvalidConfiguration
from oms.runtime import affinity, system
from oms.runtime.topology import format_cpus

FILE_NAME: Final = "cores.toml"
READ: Final = "docs/latency.md, Pin the matching threads"
_CPU_MAX: Final = 65_535

_Cpus = Annotated[list[Annotated[int, msgspec.Meta(ge=0, le=_CPU_MAX)]], msgspec.Meta(min_length=1)]


class Reservation(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The content of the file.

    Attributes:
        matching: The CPU of each node's matching thread, in the order of `venue.toml`. A node that
            replaces another takes its position there, and therefore its CPU.
        shared: The CPUs of all other threads.
    """

    matching: _Cpus
    shared: _Cpus


class _Node(msgspec.Struct):
    node_id: str


class _Venue(msgspec.Struct):
    """The part of `venue.toml` that is needed here. The complete type is slow to import."""

    nodes: list[_Node] = []


def read(data: Path) -> Reservation | None:
    """Return None if the directory reserves no cores. Raises: SettingsError."""
    path = data / FILE_NAME
    if not path.exists():
        return None
    try:
        return load(path, Reservation)
    except SettingsError as error:
        if isinstance(error.__cause__, PermissionError):
            raise
        raise _unusable(data, error.why) from error


def read_usable(data: Path) -> Reservation | None:
    """Like `read`, but also check that this process may use the CPUs. Raises: SettingsError."""
    reservation = read(data)
    if reservation is not None:
        _require_any(data, reservation.shared)
        for cpu in reservation.matching:
            _require_any(data, [cpu])
    return reservation


def on_shared_cpus(data: Path) -> AbstractContextManager[None]:
    """Return a context in which new processes start on the shared CPUs. Raises: SettingsError."""
    reservation = read(data)
    if reservation is None:
        return contextlib.nullcontext()
    _require_any(data, reservation.shared)
    return affinity.running_on(reservation.shared)


def move_to_shared_cpus(data: Path) -> None:
    """Take all threads of this process off the reserved cores. Raises: SettingsError."""
    reservation = read(data)
    if reservation is not None:
        _require_any(data, reservation.shared)
        affinity.move_process(os.getpid(), reservation.shared)


def matching_cpu(data: Path, node_id: str) -> int | None:
    """Return the CPU that is reserved for a node, if there is one. Raises: SettingsError."""
    reservation = read(data)
    if reservation is None:
        return None
    node_ids = [node.node_id for node in load(data / "venue.toml", _Venue).nodes]
    cpu = dict(zip(node_ids, reservation.matching, strict=False)).get(node_id)
    if cpu is None:
        raise _unusable(data, f"it reserves no core for {node_id}")
    _require_any(data, [cpu])
    return cpu


def _require_any(data: Path, cpus: list[int]) -> None:
    if not system.can_pin():
        raise _unusable(data, "this system cannot pin a thread to a core")
    if not affinity.permitted(cpus):
        listed = format_cpus(cpus)
        raise _unusable(data, f"CPU {listed} is offline, or outside the cpuset of this process")


def _unusable(data: Path, why: str) -> InvalidConfiguration:
    return InvalidConfiguration(
        what=f"cannot use the cores in {data / FILE_NAME}",
        why=why,
        do="choose the cores again with --pin, or release them with --no-pin; in an operator's"
        " directory, delete the file",
        read=READ,
    )
