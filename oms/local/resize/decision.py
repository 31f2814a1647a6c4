"""Turns the reports of sealed nodes into a decision, with keys for the new nodes.

Only the directory with the owner's key decides: the operator's, or that of a venue on one host.
"""

from collections.abc import Sequence

import msgspec

from oms.datadir.cluster_file import ClusterFile, read_cluster
from oms.datadir.folder import DataFolder
from oms.local.resize.files import NEW_NODES
from oms.local.resize.plan import Decision, Report, Resize, choose_source, rejected
from oms.runtime.atomic_files import sync_folder
from oms.venue.replication.journal_archive import make_folder
from oms.wire.transport import keys
from oms.wire.transport.published_keys import CLUSTER_FILE, FORMER, PublicKey


def decided(folder: DataFolder, resize: Resize, reports: Sequence[Report]) -> Resize:
    """The result takes effect only when the caller has stored it. Raises: SettingsError."""
    check_keys_settled(folder)
    source, term = choose_source(resize, reports)
    public_keys = {}
    for node in resize.added:
        make_folder(folder.path / NEW_NODES)
        public = keys.generate_node(folder.path / NEW_NODES, node.node_id)
        sync_folder(folder.path / NEW_NODES)
        public_keys[node.node_id] = public.decode()
    nodes = [node for node in folder.venue.nodes if node.node_id in resize.staying]
    nodes += [node.address for node in resize.added]
    cluster = None
    if (folder.path / CLUSTER_FILE).exists():
        cluster = _resized(read_cluster(folder.path), resize, public_keys)
        if folder.is_operators and resize.added:  # `oms node format` then installs the copied log.
            copied = [*(cluster.restored or ()), *public_keys]
            cluster = msgspec.structs.replace(cluster, restored=copied)
    decision = Decision(source, term, nodes, cluster, public_keys)
    return msgspec.structs.replace(resize, decision=decision)


def check_keys_settled(folder: DataFolder) -> None:
    """Raises: CommandRejected during a key rotation, whose former keys new nodes would lack."""
    if any(name.endswith(FORMER) for name in keys.KeyFolder(folder.keys).allowed().values()):
        raise rejected(
            "a key rotation is in progress", "finish it first with `oms cluster keys --end`"
        )


def _resized(cluster: ClusterFile, resize: Resize, public_keys: dict[str, str]) -> ClusterFile:
    removed_keys = {keys.node_name(name) for name in resize.removed}
    added_keys = [PublicKey(keys.node_name(name), key) for name, key in public_keys.items()]
    return msgspec.structs.replace(
        cluster,
        nodes=[*(one for one in cluster.nodes if one.node_id in resize.staying), *resize.added],
        keys=[*(one for one in cluster.keys if one.name not in removed_keys), *added_keys],
        retired=[*cluster.retired, *resize.removed],
    )
