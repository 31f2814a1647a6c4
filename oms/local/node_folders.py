"""Finds the folders of the nodes that were named, for the verbs over log and snapshots."""

from pathlib import Path

from oms.config import NodeSettings, load
from oms.datadir.folder import DataFolder, open_folder
from oms.errors import InvalidArgument, StorageError
from oms.venue.node.recovery.snapshot_shelf import NodeFolder


def chosen_nodes(data: Path, node_id: str | None) -> list[NodeFolder]:
    """The named node's folder, or those of all nodes. Raises: SettingsError."""
    venue = open_folder(data)
    if node_id is not None:
        return [_node_folder(venue, node_id)]
    return [_node_folder(venue, node.node_id) for node in venue.venue.nodes]


def present_nodes(data: Path) -> list[NodeFolder]:
    """The folders of all nodes that have not been lost. Raises: SettingsError if all are."""
    venue = open_folder(data)
    names = [node.node_id for node in venue.venue.nodes]
    present = [name for name in names if not venue.is_lost(name) and name not in venue.unusable]
    return [_node_folder(venue, name) for name in present or names]


def _node_folder(venue: DataFolder, node_id: str) -> NodeFolder:
    if venue.is_operators:
        raise InvalidArgument(
            what="cannot read a node's log or snapshots on this host",
            why=f"{venue.path} is an operator's directory, and each node's files are on its own"
            " host",
            do="run the command on the node's host, with --data set to its data directory",
            read="docs/machines.md",
        )
    known = [node.node_id for node in venue.venue.nodes]
    if node_id not in known:
        raise InvalidArgument(
            what=f"there is no node {node_id!r}",
            why=f"the venue in {venue.path} has the nodes {', '.join(known)}",
            do="specify one of these nodes with --node",
            read="docs/operating.md, The data directory",
        )
    if venue.is_lost(node_id):
        raise StorageError(
            what=f"the directory of {node_id} is missing",
            why=f"{venue.node_settings(node_id)} does not exist",
            do="specify another node with --node, and replace the lost node with `oms cluster"
            " replace`",
            read="docs/trouble.md, Replace a node",
        )
    return folder_of(load(venue.node_settings(node_id), NodeSettings))


def folder_of(settings: NodeSettings) -> NodeFolder:
    return NodeFolder(
        path=Path(settings.data),
        node_id=settings.node_id,
        cluster_id=int(settings.cluster_id, 16),
        engine=settings.engine,
    )
