"""The option `--pin/--no-pin`, for the commands that create, start or install a venue.

A running process keeps its CPUs until it is restarted. A command therefore either restarts the
processes, rejects the option, or prints the command that restarts them.
"""

import shlex
from pathlib import Path
from typing import Annotated

import typer

from oms.cli import up_service
from oms.datadir import reserved_cores
from oms.datadir.folder import DataFolder, is_of_several
from oms.datadir.reserved_cores import READ, Reservation
from oms.errors import CommandRejected
from oms.local import pinning, placement
from oms.local.venue import LocalVenue
from oms.runtime.topology import format_cpus
from oms.service import installed
from oms.service.units import TARGET

Pin = Annotated[
    bool | None,
    typer.Option(
        "--pin/--no-pin",
        help="Reserve a physical core for the matching thread of each node on this host, and keep"
        " the venue's other threads off those cores (Linux only). The choice is saved for later"
        " starts (default for a new venue: --no-pin).",
    ),
]


def choose(folder: DataFolder, *, pins: bool) -> Reservation | None:
    """Return the cores for --pin, or None for --no-pin. Raises: SettingsError."""
    pinning.require_nodes(folder)
    return pinning.choose_for(folder) if pins else None


def save(folder: DataFolder, reservation: Reservation | None) -> None:
    """Save the result of `choose`, and print it unless it was saved before."""
    if pinning.is_saved(folder.path, reservation):
        return
    with up_service.services_files(folder.path):
        pinning.save(folder.path, reservation)
    if reservation is None:
        print("released the reserved cores")
        return
    pairs = zip(folder.venue.nodes, reservation.matching, strict=True)
    nodes = ", ".join(f"CPU {cpu} for {node.node_id}" for node, cpu in pairs)
    print(f"reserved {nodes}; all other threads use CPU {format_cpus(reservation.shared)}")


def before_start(venue: LocalVenue, *, pins: bool | None) -> None:
    """Apply the option of `oms up`. With None, check the saved choice. Raises: SettingsError."""
    if pins is None:
        check_saved(venue.folder.path)
        return
    reservation = choose(venue.folder, pins=pins)
    if needs_restart(venue, reservation):
        option, data = "--pin" if pins else "--no-pin", shlex.quote(str(venue.folder.path))
        raise CommandRejected(
            what=f"{option} cannot move the processes that are already running",
            why="a process gets its cores when it starts; nothing was changed",
            do=f"run `oms cluster restart {option} --data {data}`, or stop the venue with"
            " `oms down` and repeat the command",
            read=READ,
        )
    save(venue.folder, reservation)


def check_saved(data: Path) -> None:
    """Raises: SettingsError if processes could not start with the saved choice."""
    if installed.is_service(data):  # A service's cpuset can differ from that of this command.
        reserved_cores.read(data)
    else:
        reserved_cores.read_usable(data)


def needs_restart(venue: LocalVenue, reservation: Reservation | None) -> bool:
    """Whether processes are running for which this choice is not in effect."""
    if not venue.is_running:
        return False
    if not pinning.is_saved(venue.folder.path, reservation):
        return True
    return bool(placement.deviating(venue, placement.observe(venue)))


def restart_command(data: Path) -> str:
    """Return the shell command that restarts the services of this host."""
    if is_of_several(data):
        return f"systemctl restart {TARGET}"
    return f"oms cluster restart --data {shlex.quote(str(data))}"
