"""Reserves this host's cores for the nodes of a data directory, and releases them.

Called by the commands that have the option `--pin`. Choosing changes nothing, so a command can
choose before it creates or stops anything. A saved choice applies to processes that start later.
"""

import contextlib
from collections.abc import Mapping, Sequence
from pathlib import Path

from oms.config import SettingsError
from oms.datadir import reserved_cores
from oms.datadir.folder import DataFolder, load_gateway, load_node
from oms.datadir.reserved_cores import FILE_NAME, READ, Reservation
from oms.errors import CommandRejected, InvalidArgument
from oms.local.core_choice import choose
from oms.runtime import system, topology
from oms.runtime.atomic_files import sync_folder, write_whole


def choose_for(folder: DataFolder, new_nodes: Sequence[str] = ()) -> Reservation:
    """Choose for a directory's nodes, and any that are about to be added. Raises: SettingsError."""
    nodes = {
        node.node_id: None if folder.is_lost(node.node_id) else load_node(folder, node.node_id).core
        for node in folder.venue.nodes
    }
    nodes |= {name: None for name in new_nodes if name not in nodes}
    gateways = {one.name: load_gateway(folder, one.name).core for one in folder.venue.gateways}
    return choose_here(nodes=nodes, gateways=gateways)


def choose_for_new(node_count: int) -> Reservation:
    """Choose for a venue that is about to be created. Raises: SettingsError."""
    nodes = dict.fromkeys(f"n{number}" for number in range(1, node_count + 1))
    return choose_here(nodes=nodes, gateways={})


def choose_here(
    *, nodes: Mapping[str, int | None], gateways: Mapping[str, int | None]
) -> Reservation:
    """Choose among the CPUs of this process, given each `core` key. Raises: SettingsError."""
    if not system.can_pin():
        raise CommandRejected(
            what="--pin requires Linux",
            why="this system cannot pin a thread to a core",
            do="omit --pin, or run the venue on a Linux host",
            read="docs/installation.md, macOS",
        )
    try:
        cores = topology.read_cores()
    except (OSError, ValueError) as error:
        raise CommandRejected(
            what="--pin cannot determine which CPUs share a physical core",
            why=str(error),
            do=f"make {topology.SYSFS} readable, or omit --pin",
            read=READ,
        ) from error
    return choose(cores, system.allowed_cores(), nodes=nodes, gateways=gateways)


def require_nodes(folder: DataFolder) -> None:
    """Raises: SettingsError if no node runs from this directory."""
    if folder.is_operators or not folder.venue.nodes:
        raise InvalidArgument(
            what=f"--pin and --no-pin do not apply to {folder.path}",
            why="no node runs from this directory",
            do="run `oms node format --pin` or `oms node format --no-pin` on each node's host",
            read=READ,
        )


def is_saved(data: Path, reservation: Reservation | None) -> bool:
    """Whether the directory already has this choice. None stands for no reserved cores."""
    with contextlib.suppress(SettingsError):
        return reserved_cores.read(data) == reservation
    return False


def save(data: Path, reservation: Reservation | None) -> None:
    """Write the choice, or remove the saved one if `reservation` is None."""
    if reservation is None:
        (data / FILE_NAME).unlink(missing_ok=True)
        sync_folder(data)
        return
    write_whole(
        data / FILE_NAME,
        "# The CPU of each node's matching thread, in the order of venue.toml.\n"
        f"matching = {reservation.matching}\n"
        "# The CPUs of all other threads.\n"
        f"shared = {reservation.shared}\n",
    )
