"""Creates an operator's directory with a new owner's key, after the old directory was lost.

Called by `oms cluster keys --owner`. The input is two files that every node's host has. The new key
grants nothing until someone with root access has copied `cluster.toml` to the nodes' hosts.
"""

from pathlib import Path

import msgspec

from oms.datadir.cluster_file import ClusterFile, read_cluster
from oms.datadir.cluster_revision import publish_cluster
from oms.datadir.folder import check_genesis, is_formatted, is_operators
from oms.errors import InvalidArgument
from oms.local.new_venue import GENESIS
from oms.runtime.atomic_files import write_whole
from oms.wire.transport import keys
from oms.wire.transport.published_keys import FORMER, PublicKey


def replace_owner_key(path: Path) -> ClusterFile:
    """Raises: SettingsError."""
    cluster, folder, name = read_cluster(path), path / "keys", str(keys.Role.ADMIN)
    if not is_operators(path) and (is_formatted(path) or any(folder.glob(keys.secret_file("*")))):
        raise InvalidArgument(
            what="no key was changed",
            why=f"{path} belongs to a node or gateway, and cannot become an operator's directory",
            do=f"on several hosts, copy only cluster.toml and {GENESIS} into a new directory",
            read="docs/lost-hosts.md, Replace the operator host",
        )
    check_genesis(path / GENESIS, cluster.cluster_id)
    pair = keys.generate_apart([name])[name]
    listed = [one for one in cluster.keys if one.name.removesuffix(FORMER) != name]
    listed.append(PublicKey(name, pair.public.decode()))
    cluster = msgspec.structs.replace(cluster, keys=listed)
    folder.mkdir(mode=0o700, exist_ok=True)
    for withdrawn in (name, name + FORMER):
        (folder / keys.public_file(withdrawn)).unlink(missing_ok=True)
    write_whole(folder / keys.secret_file(name), pair.secret)
    publish_cluster(cluster, path)
    return cluster
