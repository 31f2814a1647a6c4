"""Gives each process of a venue a fixed address for its metrics, and lists them for Prometheus.

Called by `up.py`. The address is in the settings of each process. Where these leave the port open,
one is chosen before the process starts: for nodes and gateways it is written into their settings,
for the others, whose settings people write, only into the list of all:

    <data>/metrics.json          as Prometheus reads it (file_sd_configs)
"""

import json
import textwrap
from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

import msgspec

from oms.config import SettingsError
from oms.datadir import listening
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import (
    DataFolder,
    is_of_several,
    load_gateway,
    load_node,
    to_toml,
    write_if_changed,
)
from oms.datadir.ports import free_ports
from oms.datadir.processes import COMPANIONS, HISTORY, TIMETABLE
from oms.datadir.venue_ports import cluster_ports, port_of, venue_ports
from oms.local.venue import LocalVenue
from oms.runtime.addresses import split_address
from oms.runtime.atomic_files import write_whole
from oms.venue.metrics.companion import TARGETS_FILE, address_file, place_of

NOWHERE: Final[Mapping[str, str]] = MappingProxyType({})
_CHANCE: Final = ":0"
_COLUMNS: Final = 80


def keep(venue: LocalVenue, wanted_at: Mapping[str, str] = NOWHERE) -> None:
    """Fix the ports of stopped processes, and write the list. `wanted_at`: addresses by name."""
    folder = venue.folder
    with venue.locked():
        for name, place in wanted_at.items():
            _write_address(folder, name, place)
        pids, places = venue.pids(), _places(folder)
        wanted = [
            name for name, place in places.items() if place.endswith(_CHANCE) and not pids[name]
        ]
        ports = free_ports(len(wanted), besides=_taken(folder)) if wanted else []
        for name, port in zip(wanted, ports, strict=True):
            places[name] = f"{places[name].removesuffix(_CHANCE)}:{port}"
            if name not in COMPANIONS:
                _write_address(folder, name, places[name])
        targets = json.dumps(_targets(folder, places), indent=1)
        write_if_changed(folder.path / TARGETS_FILE, f"{targets}\n")


def addresses(folder: DataFolder) -> dict[str, str]:
    """The processes' metrics addresses for programs on this machine, without unknown ones."""
    return _reachable_addresses(_places(folder))


def _reachable_addresses(places: dict[str, str]) -> dict[str, str]:
    found: dict[str, str] = {}
    for name, place in places.items():
        if place and not place.endswith(_CHANCE):
            host, port = split_address(place)
            found[name] = listening.shown(listening.reached_at(host), int(port))
    return found


def line(folder: DataFolder) -> str:
    found = ", ".join(f"{name} {address}" for name, address in addresses(folder).items())
    return textwrap.fill(
        f"metrics: {found or 'the addresses are in the log of each process'}",
        _COLUMNS,
        subsequent_indent="  ",
    )


def _places(folder: DataFolder) -> dict[str, str]:
    """The addresses in the processes' settings; a node with a lost folder has none."""
    names = [node.node_id for node in folder.venue.nodes if not folder.is_lost(node.node_id)]
    names += [gateway.name for gateway in folder.venue.gateways]
    names += [
        name
        for name in COMPANIONS
        if (folder.path / f"{name}.toml").exists() or address_file(folder.path, name).exists()
    ]
    if TIMETABLE in names and not folder.may_ask:  # It is a copy for the gateways.
        names.remove(TIMETABLE)
    return {name: _place(folder, name) for name in names}


def _place(folder: DataFolder, name: str) -> str:
    """The address in a process' settings; empty if unreadable, which the process reports."""
    try:
        if name in COMPANIONS:
            return place_of(folder.path, name)
        if name in {gateway.name for gateway in folder.venue.gateways}:
            return load_gateway(folder, name).metrics
        return load_node(folder, name).metrics
    except (SettingsError, OSError, ValueError):
        return ""


def _taken(folder: DataFolder) -> set[int]:
    """Ports in any process' settings, whether it runs or not."""
    for_metrics = {port_of(place) for place in _places(folder).values() if place}
    of_hosts = cluster_ports(read_cluster(folder.path)) if is_of_several(folder.path) else set()
    return venue_ports(folder.venue) | for_metrics | of_hosts


def _write_address(folder: DataFolder, name: str, place: str) -> None:
    if name == HISTORY:  # The address is its only setting.
        write_if_changed(folder.path / f"{name}.toml", f"metrics = {json.dumps(place)}\n")
    elif name == TIMETABLE:
        write_if_changed(address_file(folder.path, name), f"{place}\n")
    elif place == _place(folder, name):  # A restart must not need space on the disk.
        return
    elif name in {gateway.name for gateway in folder.venue.gateways}:
        gateway = msgspec.structs.replace(load_gateway(folder, name), metrics=place)
        write_whole(folder.gateway_settings(name), to_toml(gateway))
    else:
        node = msgspec.structs.replace(load_node(folder, name), metrics=place)
        write_whole(folder.node_settings(name), to_toml(node))


def _targets(folder: DataFolder, places: dict[str, str]) -> list[dict[str, object]]:
    cluster = folder.venue.cluster_id
    if is_of_several(folder.path):
        places = places | _advertised(folder, places)
    return [
        {"targets": [address], "labels": {"cluster": cluster, "process": name}}
        for name, address in _reachable_addresses(places).items()
    ]


def _advertised(folder: DataFolder, places: dict[str, str]) -> dict[str, str]:
    """Return where other hosts reach the processes that listen on all interfaces."""
    hosts = read_cluster(folder.path).hosts
    own_host = next((hosts[name] for name in places if name in hosts), None)
    if folder.is_operators or own_host is None:
        return {}
    return {
        name: listening.shown(hosts.get(name, own_host), port_of(place))
        for name, place in places.items()
        if split_address(place)[0] in listening.EVERYWHERE
    }
