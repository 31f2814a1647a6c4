"""Prepares the keys and files for a host whose gateways are new, or have lost their disk.

Called by `oms gateway add` and `oms cluster replace`, with the operator's directory. Nothing here
needs a running process. A host that does not respond is neither relied on nor locked out.
"""

import itertools
import shutil
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from oms.datadir.cluster_file import ClusterFile
from oms.datadir.cluster_revision import publish_cluster
from oms.datadir.folder import DataFolder
from oms.local import authority, gateway_files
from oms.local.new_venue import write_folder
from oms.local.site import administering_keys
from oms.runtime.atomic_files import write_whole
from oms.wire.transport import keys
from oms.wire.transport.published_keys import FORMER, PublicKey

STAGED: Final = "new-gateways"  # The path is relative to the operator's directory.
SHARED_SECRET: Final = keys.secret_file(keys.Role.GATEWAY)


class NewFolder(NamedTuple):
    """A directory that the operator must copy to a host."""

    path: Path
    host: str
    processes: list[str]  # These must be formatted on the host.
    elsewhere: dict[str, str]  # The secrets that the directory lacks, each with a host that has it.
    has_new_gateway_key: bool = False


class GatewayKeys(NamedTuple):
    """The cluster with any new public keys, and where a host gets its secrets, by file name."""

    cluster: ClusterFile
    created: dict[str, bytes]
    elsewhere: dict[str, str]


def keys_for(
    cluster: ClusterFile, gateways: Sequence[str], responding: Collection[str]
) -> GatewayKeys:
    """Provide keys for gateways that have none. `cluster` lists them all on one host."""
    if not gateways:
        return GatewayKeys(cluster, {}, {})
    (host,) = cluster.hosts_of(gateways)
    holders = [one.host for one in cluster.gateways if one.name not in gateways]
    sources = [one for one in holders if one in cluster.hosts_of(responding)]
    names, elsewhere = administering_keys(cluster, gateways), {}
    if host not in holders:
        if sources:
            elsewhere[SHARED_SECRET] = sources[0]
        else:
            names.append(str(keys.Role.GATEWAY))
            cluster = _keeping_shared_key(cluster) if holders else without_earlier_keys(cluster)
    pairs = keys.generate_apart(names)
    listed = [one for one in cluster.keys if one.name.removesuffix(FORMER) not in pairs]
    listed += [PublicKey(name, pair.public.decode()) for name, pair in pairs.items()]
    created = {keys.secret_file(name): pair.secret for name, pair in pairs.items()}
    return GatewayKeys(msgspec.structs.replace(cluster, keys=listed), created, elsewhere)


def _keeping_shared_key(cluster: ClusterFile) -> ClusterFile:
    """Rename the gateways' key, because a silent host may still be trading with it."""
    taken = {one.name for one in cluster.keys}
    names = (f"{keys.EARLIER_GATEWAY}{number}" for number in itertools.count(1))
    free = (name for name in names if name not in taken)
    listed = [
        PublicKey(next(free), one.key)
        if one.name.removesuffix(FORMER) == keys.Role.GATEWAY
        else one
        for one in cluster.keys
    ]
    return msgspec.structs.replace(cluster, keys=listed)


def without_earlier_keys(cluster: ClusterFile) -> ClusterFile:
    kept = [one for one in cluster.keys if not one.name.startswith(keys.EARLIER_GATEWAY)]
    return msgspec.structs.replace(cluster, keys=kept)


def withdraw_shared_keys(folder: DataFolder, cluster: ClusterFile) -> ClusterFile:
    """Remove the keys of a venue's last gateways, which no rotation would replace."""
    names = str(keys.Role.GATEWAY), keys.Role.GATEWAY + FORMER
    for name in names:
        (folder.keys / keys.public_file(name)).unlink(missing_ok=True)
    kept = [one for one in without_earlier_keys(cluster).keys if one.name not in names]
    return msgspec.structs.replace(cluster, keys=kept)


def moved(cluster: ClusterFile, gateways: Collection[str], host: str, port: int = 0) -> ClusterFile:
    """Return the cluster with these gateways on another host. Port 0 keeps their ports."""
    listed = [
        msgspec.structs.replace(one, host=host, port=port or one.port)
        if one.name in gateways
        else one
        for one in cluster.gateways
    ]
    return msgspec.structs.replace(cluster, gateways=listed)


def issue(
    folder: DataFolder, cluster: ClusterFile, gateways: list[str], responding: Collection[str]
) -> NewFolder:
    """Write the directory for these gateways' host, and then the operator's `cluster.toml`."""
    cluster, created, elsewhere = keys_for(cluster, gateways, responding)
    protocols = [one.protocol for one in cluster.gateways if one.name in gateways]
    if "http" in protocols:
        keys.newest_api_keys(folder.keys)  # This creates the first secret.
    created |= authority.issue_for_hosts(folder.path, cluster, gateways)
    shared = gateway_files.needed_from(folder.path, protocols)
    out = folder.path / STAGED / gateways[0]
    if out.exists():  # An earlier attempt has left it.
        shutil.rmtree(out)
    write_folder(out, cluster, {one: (folder.path / one).read_bytes() for one in shared}, created)
    publish_cluster(cluster, out, folder.path)
    update_public_files(folder, cluster)
    (host,) = cluster.hosts_of(gateways)
    return NewFolder(out, host, gateways, elsewhere, SHARED_SECRET in created)


def update_public_files(folder: DataFolder, cluster: ClusterFile) -> None:
    """Update the gateways' public key as a file, which subscribers copy."""
    for one in cluster.keys:
        if one.name == keys.Role.GATEWAY:
            write_whole(folder.keys / keys.public_file(one.name), one.key)
