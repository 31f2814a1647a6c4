"""Finds the folders of the nodes that were named, for the verbs over log and snapshots."""

from pathlib import Path

from oms.config import NodeSettings, SettingsError, load
from oms.local.folder import DataFolder, open_folder
from oms.node.snapshot_shelf import NodeFolder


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


def one_node(data: Path, node_id: str | None) -> NodeFolder:
    """The named node's folder, or the first that exists. Raises: SettingsError."""
    venue = open_folder(data)
    names = [node.node_id for node in venue.venue.nodes]
    there = (name for name in names if not venue.is_lost(name))
    return _node_folder(venue, node_id or next(there, names[0]))


def _node_folder(venue: DataFolder, node_id: str) -> NodeFolder:
    if venue.is_operators:
        raise SettingsError(
            what="no node's log or snapshot is read from here",
            why=f"{venue.path} is an operator's folder: each node has its own on its machine",
            do="give the command there, with --data and the node's folder",
            read="docs/machines.md",
        )
    known = [node.node_id for node in venue.venue.nodes]
    if node_id not in known:
        raise SettingsError(
            what=f"there is no node {node_id!r}",
            why=f"the venue in {venue.path} has {', '.join(known)}",
            do="name one of them with --node",
            read="docs/operating.md, The data folder",
        )
    if venue.is_lost(node_id):
        raise SettingsError(
            what=f"the folder of {node_id} is gone",
            why=f"there is no {venue.node_settings(node_id)}",
            do="name another node with --node; replace this one with `oms cluster replace`",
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
