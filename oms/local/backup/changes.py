"""Describes how the settings of a restored venue differ from those in the backup.

The restore commands print these lines. Nothing is written here.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path

from oms.config import METRICS_ANYWHERE, GatewaySettings, NodeSettings, load
from oms.datadir.folder import load_gateway, open_folder
from oms.local import administering
from oms.local.backup.checking import Verified
from oms.local.backup.kept import SETTINGS, VENUE
from oms.local.backup.node_settings import warnings_for
from oms.local.backup.selection import ADMINISTERS, tls_files


def changes_on_one_host(backup: Verified, data: Path) -> Iterator[str]:
    """`data` is the restored data directory. Raises: SettingsError."""
    folder = open_folder(data)
    for old, new in zip(backup.kept.gateways, folder.venue.gateways, strict=True):
        if old.listen != new.listen:
            yield (
                f"warning: gateway {new.name} listens on {new.listen} instead of {old.listen};"
                " its TLS settings are kept"
            )
    gateways = [load_gateway(folder, one.name) for one in folder.venue.gateways]
    yield from warnings_for(backup, backup.kept.nodes)
    yield from _of_each_layout(backup, [one.name for one in gateways])
    for path in dict.fromkeys(tls_files(data, gateways)):
        if not path.is_file():
            yield f"warning: the TLS file {path} is missing; its gateway does not start without it"
    for name in administering.http_gateways(folder):
        state = "on, with a new key" if administering.is_on(folder, name) else "off"
        yield f"remote administration at gateway {name} is {state}"


def changes_on_hosts(
    backup: Verified, *, nodes: Sequence[str], gateways: Sequence[str]
) -> Iterator[str]:
    """`nodes` and `gateways` are the names in the restored venue. Raises: SettingsError."""
    content = backup.kept.content(backup.path)
    yield from warnings_for(backup, nodes)
    yield from _of_each_layout(backup, gateways)
    files = [content / SETTINGS / f"{name}.toml" for name in gateways]
    known = [load(file, GatewaySettings) for file in files if file.exists()]
    for path in dict.fromkeys(tls_files(content / VENUE, known)):
        yield f"TLS stays on: install {path} on the gateway's host before you start the gateway"
    for file in files:
        if file.with_suffix(ADMINISTERS).exists():
            yield (
                f"remote administration was on at {file.stem}; it needs a new key from"
                " --administers or `oms gateway administration`"
            )


def _of_each_layout(backup: Verified, gateways: Sequence[str]) -> Iterator[str]:
    settings = backup.kept.content(backup.path) / SETTINGS
    if lacking := [name for name in gateways if not (settings / f"{name}.toml").exists()]:
        yield (
            f"warning: the backup has no settings for {', '.join(lacking)}; the defaults apply,"
            " including the CompID and an issued TLS certificate"
        )
    moved = []
    for name in (*backup.kept.nodes, *gateways):
        if (file := settings / f"{name}.toml").exists():
            old = load(file, GatewaySettings) if name in gateways else load(file, NodeSettings)
            if old.metrics not in {"", METRICS_ANYWHERE}:
                moved.append(name)
    if moved:
        yield f"the metrics addresses of {', '.join(moved)} are reset to their defaults"
