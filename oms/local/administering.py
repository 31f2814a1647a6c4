"""Turns administration on and off for an HTTP gateway, by creating or removing its own key.

Called by `oms gateway`, `oms up`, `oms cluster init` and `LocalVenue`. Running nodes and gateways
notice the change (oms/wire/transport/administering_keys.py). Repeating an interrupted change
finishes it. On several hosts, the operator copies the changed files.
"""

from collections.abc import Sequence
from pathlib import Path
from typing import Final

import msgspec

from oms.datadir.cluster_file import read_cluster
from oms.datadir.cluster_revision import publish_cluster
from oms.datadir.folder import DataFolder
from oms.errors import InvalidArgument
from oms.runtime.atomic_files import sync_folder, write_whole
from oms.wire.transport import keys
from oms.wire.transport.administering_keys import key_name
from oms.wire.transport.published_keys import CLUSTER_FILE, FORMER, PublicKey

READ: Final = "docs/remote-administration.md, Turn administration on"


def check_gateway(name: str, http_gateways: Sequence[str]) -> None:
    """Raise InvalidArgument unless `name` is one of the venue's HTTP gateways."""
    if name not in http_gateways:
        raise InvalidArgument(
            what=f"{name} is not an HTTP gateway of this venue",
            why="only an HTTP gateway can administer, and the venue's HTTP gateways are:"
            f" {', '.join(http_gateways) or 'none'}",
            do="specify an HTTP gateway, or add one with `oms gateway add --protocol http"
            " --administers`",
            read=READ,
        )


def http_gateways(folder: DataFolder) -> list[str]:
    return [one.name for one in folder.venue.gateways if one.protocol == "http"]


def is_on(folder: DataFolder, gateway: str) -> bool:
    return key_name(gateway) in keys.KeyFolder(folder.keys).allowed().values()


def secret_path(folder: DataFolder, gateway: str) -> Path:
    return folder.keys / keys.secret_file(key_name(gateway))


def turn_on(folder: DataFolder, gateway: str) -> None:
    """Give the gateway a key, unless this directory already has its published and secret keys."""
    check_gateway(gateway, http_gateways(folder))
    name = key_name(gateway)
    if is_on(folder, gateway) and secret_path(folder, gateway).exists():
        return
    pair = keys.generate_apart([name])[name]
    _withdraw(folder, name)
    # The secret is written first, so that a published key is always complete.
    write_whole(secret_path(folder, gateway), pair.secret)
    if (folder.path / CLUSTER_FILE).exists():
        _write_keys(
            folder, [*read_cluster(folder.path).keys, PublicKey(name, pair.public.decode())]
        )
    else:
        write_whole(folder.keys / keys.public_file(name), pair.public)


def turn_off(folder: DataFolder, gateway: str) -> None:
    check_gateway(gateway, http_gateways(folder))
    _withdraw(folder, key_name(gateway))
    secret_path(folder, gateway).unlink(missing_ok=True)
    sync_folder(folder.keys)


def _withdraw(folder: DataFolder, name: str) -> None:
    """Remove a public key, and its former key, from every place where it can be published."""
    names = name + FORMER, name
    for one in names:
        (folder.keys / keys.public_file(one)).unlink(missing_ok=True)
    if (folder.path / CLUSTER_FILE).exists():
        published = read_cluster(folder.path).keys
        if any(one.name in names for one in published):
            _write_keys(folder, [one for one in published if one.name not in names])


def _write_keys(folder: DataFolder, published: list[PublicKey]) -> None:
    cluster = msgspec.structs.replace(read_cluster(folder.path), keys=published)
    publish_cluster(cluster, folder.path)
