"""Applies an issued directory's `NAME.settings.toml` to a formatted node or gateway.

Called at every start with `--from`, so that the settings outlast the loss of a volume. An invalid
file changes nothing, and prevents the start.
"""

import os
from collections.abc import Collection
from pathlib import Path
from typing import Final

import msgspec

from oms.config import GatewaySettings, NodeSettings, plain_path
from oms.config.toml_files import convert, parse_toml, read_utf8
from oms.datadir.cluster_file import HostedGateway
from oms.datadir.folder import DataFolder, load_gateway, load_node, to_toml
from oms.errors import InvalidConfiguration
from oms.local.issued import READ
from oms.runtime.atomic_files import write_whole

_SUFFIX: Final = ".settings.toml"
_PATHS: Final = ("tls_certificate", "tls_key")
# The keys that cannot be set in the file, and where their values come from.
_SET_BY: Final = {
    **dict.fromkeys(("node_id", "name", "cluster_id", "nodes"), "cluster.toml"),
    **dict.fromkeys(("data", "keys", "genesis", "has_journal"), "the data directory"),
    "listen": "--listen",
    "metrics": "--metrics",
}


def apply_to_node(issued: Path, folder: DataFolder, node_id: str) -> None:
    """Raises: SettingsError."""
    present = load_node(folder, node_id)
    wanted = _overridden(present, issued / f"{node_id}{_SUFFIX}")
    if wanted != present:
        write_whole(folder.node_settings(node_id), to_toml(wanted))


def apply_to_gateway(issued: Path, folder: DataFolder, gateway: HostedGateway) -> None:
    """An HTTP gateway keeps its own name in `hosts`. Raises: SettingsError."""
    present = load_gateway(folder, gateway.name)
    wanted = _overridden(present, issued / f"{gateway.name}{_SUFFIX}")
    if gateway.host in present.hosts and gateway.host not in wanted.hosts:
        wanted = msgspec.structs.replace(wanted, hosts=[*wanted.hosts, gateway.host])
    if wanted != present:
        write_whole(folder.gateway_settings(gateway.name), to_toml(wanted))


def unused_files(issued: Path, processes: Collection[str]) -> list[Path]:
    """Return the settings files that are named after none of the venue's processes."""
    files = sorted(issued.glob(f"*{_SUFFIX}"))
    return [file for file in files if file.name.removesuffix(_SUFFIX) not in processes]


def _overridden[Settings: (NodeSettings, GatewaySettings)](
    present: Settings, file: Path
) -> Settings:
    if not os.path.lexists(file):
        return present
    try:
        return convert(msgspec.to_builtins(present) | _read_values(file), type(present))
    except (OSError, ValueError) as error:
        raise InvalidConfiguration(
            what=f"cannot use the settings in {file}",
            why=str(error),
            do="correct the file, and start the process again",
            read=f"{READ}, Settings",
        ) from error


def _read_values(file: Path) -> dict[str, object]:
    """Raises: OSError, ValueError."""
    values = parse_toml(read_utf8(file))
    for key, value in values.items():
        if key in _SET_BY:
            raise ValueError(f"`{key}` cannot be set here, because {_SET_BY[key]} determines it")
        if key in _PATHS and isinstance(value, str) and value:
            values[key] = str(plain_path(file.parent / value))
    return values
